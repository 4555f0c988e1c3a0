/**
 * The Priority admission plugin: resolves a Pod's PriorityClass to a numeric priority (plugin/pkg/admission/priority).
 */

import { SYSTEM_PRIORITIES } from '#api/validation/scheduling/priority-classes'
import { getOwnProperty } from '#base/collections/own-property'
import type { ApiObject, Pod, scheduling } from '#protocol/objects'
import { getResourceCache, type WatchCache } from '../watch-cache/watch-cache.ts'
import {
  isCreateRequestFor,
  type MutatingAdmissionPlugin,
  rejectAdmission,
  type ValidatingAdmissionPlugin,
} from './plugin.ts'

type PriorityClass = ApiObject & scheduling.PriorityClass
const DEFAULT_PREEMPTION_POLICY = 'PreemptLowerPriority'

export const priorityAdmissionPlugin: MutatingAdmissionPlugin = (attempt, object, previous) => {
  const isPodUpdate =
    attempt.resourceInfo.name === 'pods' && attempt.request.subresource === undefined && !attempt.isNew
  if (isPodUpdate && previous !== undefined) return preservePriority(object as Pod, previous as Pod)
  if (!isCreateRequestFor(attempt, 'pods')) return object
  const pod = object as Pod
  if (pod.spec === undefined) return object
  const className = pod.spec.priorityClassName ?? ''
  const resolved = className === '' ? getDefaultPriority(attempt.cache) : resolvePriorityClass(attempt.cache, className)
  if (resolved === undefined && className !== '') {
    return rejectAdmission(attempt, pod, `no PriorityClass with name ${className} was found`)
  }
  const { name, value, preemptionPolicy } = resolved ?? {
    name: '',
    value: 0,
    preemptionPolicy: DEFAULT_PREEMPTION_POLICY,
  }
  if (pod.spec.priority !== undefined && pod.spec.priority !== value) {
    return rejectAdmission(attempt, pod, formatPriorityMismatch(pod.spec.priority, value))
  }
  const policy = pod.spec.preemptionPolicy ?? preemptionPolicy
  if (policy !== preemptionPolicy) {
    const reason = `the string value of PreemptionPolicy (${policy}) ${MISMATCH_MESSAGE} ${preemptionPolicy} ${MISMATCH_SUFFIX}`
    return rejectAdmission(attempt, pod, reason)
  }
  const priorityFields = { priority: value, preemptionPolicy }
  const specChanges = name === '' ? priorityFields : { priorityClassName: name, ...priorityFields }
  return { ...pod, spec: { ...pod.spec, ...specChanges } } as Pod
}

/** An update that omits the computed fields keeps them. */
function preservePriority(pod: Pod, previous: Pod): Pod {
  const omitted = (['priority', 'preemptionPolicy'] as const).filter(
    (name) => pod.spec[name] === undefined && previous.spec[name] !== undefined,
  )
  return omitted.reduce((result, name) => ({ ...result, spec: { ...result.spec, [name]: previous.spec[name] } }), pod)
}

const formatPriorityMismatch = (specified: number, computed: number): string =>
  `the integer value of priority (${specified}) ${MISMATCH_MESSAGE} ${computed} ${MISMATCH_SUFFIX}`
const MISMATCH_MESSAGE = 'must not be provided in pod spec; priority admission controller computed'
const MISMATCH_SUFFIX = 'from the given PriorityClass name'

/** Ensures that at most one PriorityClass has `globalDefault` set (upstream's `validatePriorityClass`). */
export const rejectSecondDefaultPriorityClass: ValidatingAdmissionPlugin = (attempt, object) => {
  const { resourceInfo, request, isNew, cache } = attempt
  const isWrite = ['create', 'update', 'patch'].includes(request.verb)
  if (resourceInfo.name !== 'priorityclasses.scheduling.k8s.io' || !isWrite) return undefined
  const existingDefault = (object as PriorityClass).globalDefault === true ? getDefaultPriority(cache) : undefined
  if (existingDefault === undefined || (!isNew && existingDefault.name === object.metadata.name)) return undefined
  const reason = `PriorityClass ${existingDefault.name} is already marked as default. Only one default can exist`
  return rejectAdmission(attempt, object, reason)
}

interface ResolvedPriority {
  readonly name: string
  readonly value: number
  readonly preemptionPolicy: string
}

function resolvePriorityClass(cache: WatchCache, name: string): ResolvedPriority | undefined {
  const priorityClass = getResourceCache(cache, 'priorityclasses.scheduling.k8s.io').objects.get(name) as
    | PriorityClass
    | undefined
  if (priorityClass !== undefined) return toResolvedPriority(priorityClass)
  // The system PriorityClasses resolve even before their objects are created.
  const value = getOwnProperty(SYSTEM_PRIORITIES, name)
  return value === undefined ? undefined : { name, value, preemptionPolicy: DEFAULT_PREEMPTION_POLICY }
}
/** Resolves the default PriorityClass, or the lowest if there are several. Classes are few, so a scan is cheap. */
function getDefaultPriority(cache: WatchCache): ResolvedPriority | undefined {
  let lowest: PriorityClass | undefined
  getResourceCache(cache, 'priorityclasses.scheduling.k8s.io').objects.forEach((object) => {
    const candidate = object as PriorityClass
    if (candidate.globalDefault === true && (lowest === undefined || candidate.value < lowest.value)) lowest = candidate
  })
  return lowest === undefined ? undefined : toResolvedPriority(lowest)
}
const toResolvedPriority = ({ metadata, value, preemptionPolicy }: PriorityClass): ResolvedPriority => ({
  name: metadata.name,
  value,
  preemptionPolicy: preemptionPolicy ?? DEFAULT_PREEMPTION_POLICY,
})
