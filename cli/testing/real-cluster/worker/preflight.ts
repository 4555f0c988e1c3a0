/** What is read and checked before the first write. */

import type { meta, Namespace } from '#protocol/objects'
import type { DiscoveredResource } from '#runtime/cluster/real-connection/connection'
import { DISPOSABLE_LABEL } from '../names.ts'
import { NAMESPACES_PATH, toGroupPath } from '../paths.ts'
import type { SessionOptions } from '../protocol.ts'
import type { ApiClient } from './api-client.ts'
import { KubectlProcess, suggestCommand } from './kubectl-process.ts'

const COMMAND_NOT_FOUND = 127

/** Returns the `cluster` entry of the context: the server's address and certificate, without any credentials. */
export async function readClusterEntry({ context, timeoutMs }: SessionOptions): Promise<object> {
  const view = ['config', 'view', '--minify', '--flatten', '--output=jsonpath={.clusters[0].cluster}']
  const kubectl = new KubectlProcess([`--context=${context}`, ...view])
  kubectl.killAfter(timeoutMs)
  const { exitCode, stdout, stderr } = await kubectl.output
  if (exitCode === COMMAND_NOT_FOUND)
    throw new Error('kubectl is not on the PATH. Install it: https://kubernetes.io/docs/tasks/tools/')
  if (exitCode === 0 && stdout.startsWith('{')) return JSON.parse(stdout)
  const cause = stderr.trim() || 'it has no cluster'
  throw new Error(
    `kubectl cannot use this context (${cause}). Check KUBECONFIG, and choose one from: kubectl config get-contexts`,
  )
}

export async function requireDisposable(api: ApiClient): Promise<void> {
  const { metadata } = await api.get<Namespace>(`${NAMESPACES_PATH}/kube-system`)
  if (metadata.labels?.[DISPOSABLE_LABEL] === 'true') return
  const command = suggestCommand(
    api.options.context,
    `label namespace kube-system ${DISPOSABLE_LABEL}=true --overwrite`,
  )
  throw new Error(
    `the cluster is not marked as one for tests, so nothing was written. If it is disposable, run: ${command}`,
  )
}

export interface Discovery {
  readonly resources: DiscoveredResource[]
  /** All groups but the core group. */
  readonly groups: readonly string[]
  /** The namespaced resources and subresources of the core group, such as `pods/exec`. */
  readonly coreResources: readonly string[]
}

export async function discover(api: ApiClient): Promise<Discovery> {
  const { groups } = await api.get<meta.APIGroupList>('/apis')
  const core = await api.get<meta.APIResourceList>('/api/v1')
  const readVersion = async (group: string, { groupVersion, version }: meta.GroupVersionForDiscovery) => {
    // Like kubectl, this does without an aggregated API whose server is down.
    const list = await api.get<meta.APIResourceList>(toGroupPath(groupVersion)).catch(() => undefined)
    return listWatchable(group, version, list?.resources ?? [])
  }
  // The versions of a group are in the order of preference.
  const lists = await Promise.all(
    groups.flatMap(({ name, versions }) => versions.map((each) => readVersion(name, each))),
  )
  const resources = new Map<string, DiscoveredResource>()
  for (const resource of [...listWatchable('', 'v1', core.resources), ...lists.flat()]) {
    const key = `${resource.plural}.${resource.group}`
    const preferred = resources.get(key)
    if (preferred === undefined) resources.set(key, resource)
    else resources.set(key, { ...preferred, otherVersions: [...(preferred.otherVersions ?? []), resource.version] })
  }
  return {
    resources: [...resources.values()],
    groups: groups.map(({ name }) => name),
    coreResources: core.resources.filter(({ namespaced }) => namespaced).map(({ name }) => name),
  }
}

const listWatchable = (group: string, version: string, resources: readonly meta.APIResource[]): DiscoveredResource[] =>
  resources
    .filter(({ name, verbs }) => !name.includes('/') && verbs?.includes('watch'))
    .map(({ name, kind, singularName, shortNames = [], namespaced }) => ({
      group,
      version,
      kind,
      plural: name,
      singular: singularName || kind.toLowerCase(),
      shortNames,
      namespaced,
    }))
