/**
 * Warns of a reference in the manifests that has never resolved, such as an Ingress that names a missing Service. All
 * of the work is done after the run.
 */
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { resolveReferences } from '#runtime/cluster-state/references/index'
import { flattenManifestLists, getNodesFromClusterDump } from '#runtime/cluster-state/topology/dump'
import type { Monitor, RunContext } from '../run-context.ts'

export function monitorReferences(run: RunContext): Monitor | undefined {
  if (!run.isWarningOn('broken-reference')) return undefined
  // The mirror of a real cluster has only the resources that the test has read.
  if (run.cluster.real !== undefined) return undefined
  return { finish: () => requireReferences(run) }
}

/**
 * Requires each reference to have resolved in some run of the test. One path of a model may end before another one
 * creates the target.
 */
function requireReferences({ cluster, names, diagnostics }: RunContext): void {
  const { objects } = cluster.options
  // A dump of a cluster is not under test, and is rarely complete.
  const dumped = new Set(getNodesFromClusterDump(objects).size > 0 ? flattenManifestLists(objects).map(getId) : [])
  for (const reference of resolveReferences(names.readHistory(), cluster.options)) {
    const { object, description, message, fix, missingService } = reference
    if (dumped.has(object)) continue
    const warning = {
      id: `broken-reference:${object}`,
      kind: 'name',
      property: description,
      object,
      missingService,
      why: 'Kubernetes accepts such an object without an error, so the mistake shows only when something depends on the reference.',
      fix: fix.charAt(0).toLowerCase() + fix.slice(1),
    } as const
    diagnostics.require(description, message === undefined ? undefined : { ...warning, message })
  }
}
