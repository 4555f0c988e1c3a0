/**
 * Warns of a reference in the manifests that has never resolved, such as an Ingress that names a missing Service, and of
 * a Flux or Argo CD application that was not rendered. All of the work is done after the run.
 */
import { getNotRenderedReason } from '#manifests/applications'
import type { Cluster } from '#runtime/cluster/cluster'
import { createObjectHistory, type ObjectHistory } from '#runtime/cluster-state/queries/object-history'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { isProvided } from '#runtime/cluster-state/queries/provided-objects'
import { findReferenceSource } from '#runtime/cluster-state/queries/reference-sources'
import { PLATFORM_RULES, type ReferenceResult, resolveReferences } from '#runtime/cluster-state/references/index'
import { listCustomHistory } from '#runtime/cluster-state/references/suppliers'
import { flattenManifestLists, getNodesFromClusterDump } from '#runtime/cluster-state/topology/dump'
import type { Monitor, RunContext } from '../run-context.ts'
import type { WarningInput } from '../verdict.ts'

export function monitorReferences(run: RunContext): Monitor | undefined {
  // The mirror of a real cluster has only the resources that the test has read.
  if (run.cluster.real !== undefined) return undefined
  return { finish: () => requireReferences(run) }
}

/**
 * Requires each reference to have resolved in some run of the test. One path of a model may end before another one
 * creates the target.
 */
function requireReferences(run: RunContext): void {
  const { cluster, names, diagnostics } = run
  const history = names.readHistory()
  for (const warning of listUnrenderedWarnings(history)) diagnostics.warn(warning)
  if (!run.isWarningOn('broken-reference')) return
  for (const reference of omitDumped(cluster, resolveReferences(history, cluster.options))) {
    const { target = '' } = reference
    // A provided IngressClass is never stored.
    const isDeclaredClass = target.startsWith('IngressClass/') && isProvided(cluster.system, target)
    const isRepeated = diagnostics.reportedAsMissing.has(target)
    if (!isRepeated && !isDeclaredClass) diagnostics.require(reference.description, toWarning(cluster, reference))
  }
}

/** Lists the warnings about missing objects and applications for a cluster that runs no test, as in `orrery serve`. */
export function listMissingObjectWarnings(cluster: Cluster): WarningInput[] {
  const { store, profile } = cluster.reader
  const history = createObjectHistory(store === undefined ? [] : [store], profile)
  const references = omitDumped(cluster, resolveReferences(history, cluster.options, PLATFORM_RULES))
  return [...references.flatMap((each) => toWarning(cluster, each) ?? []), ...listUnrenderedWarnings(history)]
}

/** A dump of a cluster is not under test, and is rarely complete. */
function omitDumped({ options: { objects } }: Cluster, references: readonly ReferenceResult[]): ReferenceResult[] {
  const dumped = new Set(getNodesFromClusterDump(objects).size > 0 ? flattenManifestLists(objects).map(getId) : [])
  return references.filter(({ object }) => !dumped.has(object))
}

function toWarning(
  { system }: Cluster,
  { object, description, message, fix, missingService, target }: ReferenceResult,
) {
  if (message === undefined) return undefined
  const source = target === undefined ? undefined : findReferenceSource(system, object, target)
  return {
    id: `broken-reference:${object}`,
    kind: 'name',
    property: description,
    object,
    message: source === undefined ? message : `${source.file}:${source.line}:${source.column}: ${message}`,
    missingService,
    why: 'Kubernetes accepts such an object without an error, so the mistake shows only when something depends on the reference.',
    fix: fix.charAt(0).toLowerCase() + fix.slice(1),
  } as const
}

const listUnrenderedWarnings = (history: ObjectHistory): WarningInput[] =>
  listCustomHistory(history).flatMap((application) => {
    const reason = getNotRenderedReason(application)
    if (reason === undefined) return []
    const object = getId(application)
    return {
      id: 'untested-object',
      property: `${object} is rendered`,
      object,
      message: `${object} was not rendered: ${reason}`,
      why: 'The objects that Flux or Argo CD would install from it are missing from the simulated cluster.',
      fix: 'supply the file or the flag that the warning names, if any. Otherwise render those objects yourself, as with "helm template", and add the output to your manifests.',
    }
  })
