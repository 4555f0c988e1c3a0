/**
 * Warns of a scheduling rule whose `topologyKey` no node has as a label. The default nodes have no zone, so four replicas
 * that must not share a zone all start, although one of them would stay Pending on a cluster with three zones.
 * It also warns of pods that share a ReadWriteOnce claim only because an assumed StorageClass puts them on one node.
 */

import { groupBy } from '#actor-model/base/collections'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { listRulesWithoutLabel } from '#runtime/cluster-state/queries/topology-rules'
import { flattenManifestLists, getNodesFromClusterDump } from '#runtime/cluster-state/topology/dump'
import { listPodTemplates } from '#runtime/lint/references/reference'
import type { Monitor, RunContext } from '../run-context.ts'
import { listSharedClaims } from './shared-claims.ts'

/** The labels that the option `zones` gives to each node. */
const ZONE_LABELS = ['topology.kubernetes.io/zone', 'topology.kubernetes.io/region']
const MAX_LISTED_WORKLOADS = 3

export function monitorTopologyKeys(run: RunContext): Monitor | undefined {
  // The nodes of a real cluster are no default that the user might have overlooked.
  if (!run.isWarningOn('missing-topology') || run.cluster.real !== undefined) return undefined
  return {
    finish() {
      warnOfMissingKeys(run)
      warnOfSharedClaims(run)
    },
  }
}

/** Gives one warning for each key. It is no requirement, because it must also explain a run that has failed. */
function warnOfMissingKeys({ cluster, names, diagnostics }: RunContext): void {
  const { objects } = cluster.options
  const isDump = getNodesFromClusterDump(objects).size > 0
  const dumped = new Set(isDump ? flattenManifestLists(objects).map(getId) : [])
  const history = names.readHistory()
  const workloads = listPodTemplates(history)
    .map(({ workload }) => workload)
    .filter((workload) => !dumped.has(getId(workload)))
  const unmatched = listRulesWithoutLabel(workloads, history.listVersions('nodes'))
  for (const group of groupBy(unmatched, ({ topologyKey }) => topologyKey)) {
    const [{ topologyKey, object }] = group
    const effects = new Set(group.map(({ effect }) => effect))
    diagnostics.warn({
      id: `missing-topology:${topologyKey}`,
      property: `a node has the label ${topologyKey}`,
      object,
      message: `No node has the label ${topologyKey}, which is a topologyKey of ${formatWorkloads(group)}.`,
      why: `Without the label, ${[...effects].join(', and ')}. The verdict may differ on a cluster that has the label.`,
      fix: adviseOnKey(topologyKey, isDump),
    })
  }
}

function warnOfSharedClaims({ names, diagnostics }: RunContext): void {
  for (const { claim, workload, className, isDefaultClass } of listSharedClaims(names.readHistory()))
    diagnostics.warn({
      id: `missing-topology:${claim}`,
      property: `the pods of ${workload} can share ${claim}`,
      object: claim,
      message: `Several pods of ${workload} used ${claim} at once, although it is ReadWriteOnce.`,
      why: `The simulator assumed that the StorageClass ${className} keeps each volume on one node, which puts all of these pods on that node. With a cloud's disk, a pod on another node cannot start (Multi-Attach error).`,
      fix: isDefaultClass
        ? "if your cluster has such disks, set the cluster option cloud, such as cloud: 'aws' or --cloud aws. Otherwise, turn this warning off for the claim."
        : 'add your StorageClass to the manifests. If it is a class of a cloud, also set the cluster option cloud.',
    })
}

function formatWorkloads(rules: readonly { readonly object: string }[]): string {
  const ids = [...new Set(rules.map(({ object }) => object))]
  const omittedCount = ids.length - MAX_LISTED_WORKLOADS
  return ids.slice(0, MAX_LISTED_WORKLOADS).join(', ') + (omittedCount > 0 ? ` and ${omittedCount} more` : '')
}

function adviseOnKey(key: string, isDump: boolean): string {
  // Neither `zones` nor `nodePools` can be combined with exported Nodes.
  if (isDump) return 'correct the topologyKey, or add the label to the exported Nodes.'
  if (ZONE_LABELS.includes(key))
    return 'set the cluster option zones to the number of zones that your cluster has, such as zones: 3 or --zones 3.'
  return 'correct the topologyKey, or give the nodes that label with `labels` in the cluster option nodePools.'
}
