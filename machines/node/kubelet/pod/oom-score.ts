/** Models `GetContainerOOMScoreAdjust` in pkg/kubelet/qos/policy.go. */
import { formatQuantity, parseQuantityValue } from '#api/meta/quantity'
import { sumContainerResources } from '#api/quota/pod'
import { computePodQosClass } from '#api/scheduling/quality-of-service'
import type { core, Pod } from '#protocol/objects'
import { isSidecar } from './runtime-state.ts'

const GUARANTEED_OOM_SCORE_ADJ = -997
const BEST_EFFORT_OOM_SCORE_ADJ = 1_000

const getRequestBytes = ({ resources }: Pick<core.Container, 'resources'>): number =>
  parseQuantityValue(resources?.requests?.['memory'])

/** What a pod-level request leaves over is divided equally among the containers. */
function getPodShareBytes({ spec }: Pod): number {
  const podBytes = getRequestBytes(spec)
  if (podBytes === 0) return 0
  const { containers, initContainers = [] } = spec
  const requested = sumContainerResources(spec, 'requests').get('memory')
  const remainingBytes = podBytes - parseQuantityValue(requested && formatQuantity(requested))
  return Math.floor(remainingBytes / (containers.length + initContainers.length))
}

/** @param nodeMemory The node's capacity, as a quantity. */
export function getContainerOomScoreAdjust(
  pod: Pod,
  container: core.Container,
  nodeMemory: string | undefined,
): number {
  const qosClass = pod.status?.qosClass ?? computePodQosClass(pod)
  if (pod.spec.priorityClassName === 'system-node-critical' || qosClass === 'Guaranteed')
    return GUARANTEED_OOM_SCORE_ADJ
  if (qosClass === 'BestEffort') return BEST_EFFORT_OOM_SCORE_ADJ
  let requestBytes = getRequestBytes(container)
  // A sidecar must not be killed before the containers that it serves.
  if (isSidecar(container)) requestBytes = Math.max(requestBytes, Math.min(...pod.spec.containers.map(getRequestBytes)))
  const capacityBytes = Math.max(1, parseQuantityValue(nodeMemory))
  const adjustment = 1_000 - Math.floor((1_000 * (requestBytes + getPodShareBytes(pod))) / capacityBytes)
  // A Burstable container comes after a BestEffort one, and before a Guaranteed one that uses the whole node.
  return Math.min(BEST_EFFORT_OOM_SCORE_ADJ - 1, Math.max(1_000 + GUARANTEED_OOM_SCORE_ADJ, adjustment))
}
