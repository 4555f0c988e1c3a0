/**
 * Applies the overhead and scheduling constraints of a RuntimeClass to a new Pod (plugin/pkg/admission/runtimeclass).
 */

import { areResourceListsEqual, type ResourceList } from '#api/quota/resource-list'
import { getOwnProperty } from '#base/collections/own-property'
import type { ApiObject, Pod, runtimes } from '#protocol/objects'
import type { RegistryWriteAttempt, WriteRejection } from '../registry/attempt.ts'
import { getResourceCache } from '../watch-cache/watch-cache.ts'
import { isCreateRequestFor, type MutatingAdmissionPlugin, rejectAdmission } from './plugin.ts'
import { mergeTolerations } from './tolerations.ts'

type RuntimeClass = ApiObject & runtimes.RuntimeClass

export const runtimeClassPlugin: MutatingAdmissionPlugin = (attempt, object) => {
  if (!isCreateRequestFor(attempt, 'pods')) return object
  const pod = object as Pod
  const { runtimeClassName: name = '', overhead } = pod.spec ?? {}
  // Decoding drops an empty map, which upstream still tells from a missing one here.
  const sentOverhead = (attempt.request.body as Partial<Pod> | undefined)?.spec?.overhead
  if (name === '' && sentOverhead) return rejectAdmission(attempt, pod, UNEXPECTED_OVERHEAD_MESSAGE)
  if (name === '' && overhead === undefined) return object
  const cachedClass =
    name === '' ? undefined : getResourceCache(attempt.cache, 'runtimeclasses.node.k8s.io').objects.get(name)
  if (name !== '' && cachedClass === undefined)
    return rejectAdmission(attempt, pod, `pod rejected: RuntimeClass "${name}" not found`)
  return applyRuntimeClass(attempt, pod, (cachedClass ?? {}) as RuntimeClass)
}

function applyRuntimeClass(
  attempt: RegistryWriteAttempt,
  pod: Pod,
  { overhead, scheduling = {} }: RuntimeClass,
): Pod | WriteRejection {
  const classOverhead = overhead?.podFixed
  const podOverhead = pod.spec.overhead as ResourceList | undefined
  if (podOverhead !== undefined && classOverhead === undefined)
    return rejectAdmission(attempt, pod, UNEXPECTED_OVERHEAD_MESSAGE)
  if (podOverhead !== undefined && classOverhead !== undefined && !areResourceListsEqual(podOverhead, classOverhead))
    return rejectAdmission(attempt, pod, OVERHEAD_MISMATCH_MESSAGE)
  const nodeSelector = { ...scheduling.nodeSelector, ...pod.spec.nodeSelector }
  const conflict = Object.entries(scheduling.nodeSelector ?? {}).find(
    ([key, value]) => getOwnProperty(nodeSelector, key) !== value,
  )
  if (conflict !== undefined) {
    const [key, value] = conflict
    const detail = `runtimeClass.scheduling.nodeSelector[${key}] = ${value}; pod.spec.nodeSelector[${key}] = ${getOwnProperty(nodeSelector, key)}`
    return rejectAdmission(attempt, pod, `conflict: ${detail}`)
  }
  const specChanges = {
    ...(classOverhead === undefined ? {} : { overhead: classOverhead }),
    ...(scheduling.nodeSelector === undefined ? {} : { nodeSelector }),
    ...(scheduling.tolerations === undefined
      ? {}
      : { tolerations: mergeTolerations(pod.spec.tolerations ?? [], scheduling.tolerations) }),
  }
  return { ...pod, spec: { ...pod.spec, ...specChanges } } as Pod
}
const UNEXPECTED_OVERHEAD_MESSAGE = 'pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead'
const OVERHEAD_MISMATCH_MESSAGE = "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead"
