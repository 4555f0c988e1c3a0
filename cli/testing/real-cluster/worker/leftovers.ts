/**
 * Tells the user what tests have left on a real cluster: the namespaces of other runs, and the finalizers that keep
 * this run's namespace from going away. It suggests commands for the cleanup, but deletes nothing itself.
 */

import { isTerminating, type Namespace } from '#protocol/objects'
import type { DiscoveredResource } from '#runtime/cluster/real-connection/connection'
import { BUILT_IN_FINALIZERS } from '#runtime/cluster-state/diagnosis/finalizers'
import { RUN_LABEL } from '../names.ts'
import { NAMESPACES_PATH } from '../paths.ts'
import type { ApiClient } from './api-client.ts'
import { suggestCommand } from './kubectl-process.ts'
import { listMetadata } from './resource-watch.ts'
import { poll } from './waiting.ts'

const NORMAL_DELETION_MS = 120_000

export async function describeOtherRuns(api: ApiClient): Promise<string[]> {
  const { items } = await api.get<{ items: Namespace[] }>(`${NAMESPACES_PATH}?labelSelector=${RUN_LABEL}`)
  const lines: string[] = []
  const active = items.filter((each) => !isTerminating(each))
  if (active.length > 0) {
    const names = active.map(({ metadata }) => `${metadata.name} (created ${metadata.creationTimestamp})`)
    // A command with these names could be pasted without thought, and would then end the tests of other people.
    const command = suggestCommand(api.options.context, 'delete namespace NAME')
    lines.push(
      `Other runs have namespaces that may still be in use: ${names.join(', ')}. Remove a leftover with: ${command}`,
    )
  }
  for (const { metadata, status } of items.filter(isTerminating)) {
    if (Date.now() - Date.parse(metadata.deletionTimestamp as string) < NORMAL_DELETION_MS) continue
    const causes = status?.conditions?.filter((each) => each.status === 'True').map(({ message }) => message) ?? []
    lines.push([`The namespace ${metadata.name} of an earlier run is still being deleted`, ...causes].join('. '))
  }
  return lines
}

/** Names the finalizers that hold the deleted namespace. Without any, it does not wait for the pods to stop. */
export async function describeFinalizers(api: ApiClient, resources: readonly DiscoveredResource[]): Promise<string[]> {
  const listHeld = async (resource: DiscoveredResource) => {
    const { items } = await listMetadata(api, resource).catch(() => ({ items: [] }))
    return items.flatMap(({ metadata }) => {
      const finalizers = metadata.finalizers?.filter((name) => !BUILT_IN_FINALIZERS.has(name)) ?? []
      return finalizers.length > 0 ? [{ resource, name: metadata.name, finalizers }] : []
    })
  }
  const listAllHeld = async (kinds: readonly DiscoveredResource[]) =>
    (await Promise.all([...new Set(kinds)].map(listHeld))).flat()
  let held = await listAllHeld(resources.filter(({ namespaced, kind }) => namespaced && kind !== 'Event'))
  await poll(async () => {
    held = await listAllHeld(held.map(({ resource }) => resource))
    return held.length === 0
  }, api.options.finalizerWaitMs)
  const { context, namespace } = api.options
  return held.map(({ resource, name, finalizers }) => {
    const target = `${[resource.plural, resource.group].filter(Boolean).join('.')}/${name}`
    const command = suggestCommand(
      context,
      `-n ${namespace} patch ${target} --type=merge -p '{"metadata":{"finalizers":null}}'`,
    )
    return `The namespace ${namespace} is held by the finalizers of ${target}: ${finalizers.join(', ')}. If no controller will remove them, run: ${command}`
  })
}
