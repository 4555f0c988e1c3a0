/**
 * Decides whether a node should run a DaemonSet's pod (`NodeShouldRunDaemonPod` and `predicates` in
 * daemon_controller.go).
 */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { findUntoleratedTaint } from '#api/scheduling/tolerations'
import { matchesNodeSelectorAndAffinity } from '#api/selectors/selector'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { core, DaemonSet, Node } from '#protocol/objects'
import { getDaemonPodTolerations } from './default-tolerations.ts'

/**
 * - `should-run`: the node should have a daemon pod.
 * - `may-keep-running`: a taint prevents a new pod, but an existing pod may stay.
 * - `must-not-run`: any daemon pod on the node is deleted.
 */
export type NodeEligibility = 'should-run' | 'may-keep-running' | 'must-not-run'

export const getNodeEligibility = ({ spec }: DaemonSet, node: Node): NodeEligibility =>
  memoizedEligibility(spec.template)(node)

/**
 * Returns the eligibility of every node by name. Memoized, because nodes rarely change and each sync needs it several
 * times.
 */
export const getEligibilityByNode = (
  { spec }: DaemonSet,
  nodes: SortedMap<Node>,
): ReadonlyMap<string, NodeEligibility> => memoizedEligibilityByNode(spec.template)(nodes)

const memoizedEligibilityByNode = memoizeByIdentity((template: core.PodTemplateSpec) =>
  memoizeByIdentity(
    (nodes: SortedMap<Node>) =>
      new Map(nodes.entries().map(([name, node]) => [name, memoizedEligibility(template)(node)])),
  ),
)
const memoizedEligibility = memoizeByIdentity(({ spec }: core.PodTemplateSpec) =>
  memoizeByIdentity(
    (node: Node): NodeEligibility => (spec === undefined ? 'must-not-run' : computeEligibility(spec, node)),
  ),
)

function computeEligibility(spec: core.PodSpec, node: Node): NodeEligibility {
  if (!matchesNode(spec, node)) return 'must-not-run'
  const tolerations = getDaemonPodTolerations(spec)
  const taints = node.spec?.taints ?? []
  if (findUntoleratedTaint(tolerations, taints) === undefined) return 'should-run'
  const evicting = taints.filter(({ effect }) => effect === 'NoExecute')
  return findUntoleratedTaint(tolerations, evicting) === undefined ? 'may-keep-running' : 'must-not-run'
}

const matchesNode = (spec: core.PodSpec, node: Node): boolean =>
  (!spec.nodeName || spec.nodeName === node.metadata.name) && matchesNodeSelectorAndAffinity(spec, node)
