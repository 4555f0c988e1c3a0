/** Finds the nodes that could take an unscheduled pod, if its volumes did not matter. */

import { groupBy } from '#actor-model/base/collections'
import { findUntoleratedTaint } from '#api/scheduling/tolerations'
import { matchesNodeSelectorAndAffinity } from '#api/selectors/selector'
import {
  addPodToNodeInfo,
  createEmptyNodeInfo,
  setNodeObject,
} from '#machines/control-plane/kube-scheduler/cache/node-info'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { findInsufficientResources } from '#machines/control-plane/kube-scheduler/plugins/node-resources-fit'
import type { Node, Pod } from '#protocol/objects'
import type { DiagnosisReader } from './blocker.ts'

const holdsResources = ({ status }: Pod): boolean => status?.phase !== 'Succeeded' && status?.phase !== 'Failed'

/** Lists the nodes that are not cordoned, that the pod tolerates and selects, and that have the resources for it. */
export function listNodesWithRoom(reader: DiagnosisReader, pod: Pod): Node[] {
  const groups = groupBy(reader.list('pods').filter(holdsResources), ({ spec }) => spec.nodeName)
  const podsByNode = new Map(groups.map((pods) => [pods[0].spec.nodeName, pods]))
  return reader.list('nodes').filter((node) => {
    const { name = '' } = node.metadata
    const isClosed = node.spec?.unschedulable || findUntoleratedTaint(pod.spec.tolerations, node.spec?.taints ?? [])
    if (isClosed || !matchesNodeSelectorAndAffinity(pod.spec, node)) return false
    const info = (podsByNode.get(name) ?? []).reduce(
      (sum, other) => addPodToNodeInfo(sum, toPodInfo(other)),
      setNodeObject(createEmptyNodeInfo(name), node),
    )
    return findInsufficientResources(toPodInfo(pod), info).length === 0
  })
}
