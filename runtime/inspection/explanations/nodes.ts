/**
 * Finds the changes of nodes that explain why a pod cannot be scheduled, for `cluster.why`. For example, if the only
 * node with the label that the pod selects has been tainted, this finds the write that added the taint. A node that
 * never suited the pod explains nothing. Start with `listNodeExclusions`.
 */

import { parseQuantityValue } from '#api/meta/quantity'
import { tolerationsTolerateTaint } from '#api/scheduling/tolerations'
import { matchesRequiredNodeAffinity } from '#machines/control-plane/kube-scheduler/framework/node-selector'
import type { Node, Pod } from '#protocol/objects'
import type { Change } from '../changes/types.ts'
import type { TraceSnapshot } from './trace-snapshot.ts'

const MAX_BLAMED_NODES = 2

/** Returns whether a version of a node has one particular reason to exclude a pod. */
type NodeBlocker = (node: Node) => boolean

function listTopologyKeys({ spec }: Pod): string[] {
  const spread = spec.topologySpreadConstraints?.filter((each) => each.whenUnsatisfiable === 'DoNotSchedule') ?? []
  const affinity = spec.affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []
  return [...spread, ...affinity].map(({ topologyKey }) => topologyKey)
}

/** Lists what keeps a pod from a node, apart from other pods. */
export function listNodeBlockers(pod: Pod, node: Node): NodeBlocker[] {
  const requests = [pod.spec, ...pod.spec.containers].flatMap(({ resources }) =>
    Object.entries(resources?.requests ?? {}),
  )
  const taints = (node.spec?.taints ?? []).filter(
    (taint) => taint.effect !== 'PreferNoSchedule' && !tolerationsTolerateTaint(pod.spec.tolerations, taint),
  )
  const blockers: NodeBlocker[] = [
    (each) => !matchesRequiredNodeAffinity(pod, each),
    ({ metadata }) => listTopologyKeys(pod).some((key) => metadata.labels?.[key] === undefined),
    ({ status }) =>
      requests.some(([name, request]) => parseQuantityValue(request) > parseQuantityValue(status?.allocatable?.[name])),
    ...taints.map(
      ({ key, effect }) =>
        ({ spec }: Node) =>
          (spec?.taints ?? []).some((taint) => taint.key === key && taint.effect === effect),
    ),
  ]
  return blockers.filter((blocker) => blocker(node))
}

/** Lists the changes without which a node would suit the pod: its deletion, a new taint or a lost label, for example. */
export function listNodeExclusions(snapshot: TraceSnapshot, pod: Pod): Change[] {
  const latestWrites = new Map(
    snapshot.changes
      .filter(({ key, kind }) => kind === 'write' && key.startsWith('nodes/'))
      .map((each) => [each.key, each]),
  )
  const getLastId = (changes: readonly Change[]): number => Math.max(...changes.map(({ id }) => id))
  return [...latestWrites.values()]
    .map((write) => explainExclusion(snapshot, pod, write))
    .filter(({ length }) => length > 0)
    .sort((a, b) => getLastId(a) - getLastId(b))
    .slice(-MAX_BLAMED_NODES)
    .flat()
}

/** Lists the changes that made a node unsuitable for the pod. The list is empty if the node was never suitable. */
function explainExclusion(snapshot: TraceSnapshot, pod: Pod, latestWrite: Change): Change[] {
  const { before, after } = snapshot.readVersions<Node>(latestWrite)
  const node = after ?? before
  const blockers = node === undefined ? [] : listNodeBlockers(pod, node)
  const onsets = blockers
    .flatMap((blocker) => snapshot.findOnset(latestWrite.key, blocker) ?? [])
    .filter(({ topic }) => topic !== 'create')
  // An onset is the change with which a blocker began. If a blocker has none, the node has never suited the pod.
  if (onsets.length < blockers.length) return []
  return after === undefined ? [latestWrite] : onsets
}
