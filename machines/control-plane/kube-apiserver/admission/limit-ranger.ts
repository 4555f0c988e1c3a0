/**
 * The LimitRanger admission plugin: applies LimitRange defaults to Pods and enforces the limits on Pods and PVCs
 * (plugin/pkg/admission/limitranger).
 */

import type { LimitRange, LimitRangeItem } from '#api/validation/core/limit-ranges'
import { getOwnProperty } from '#base/collections/own-property'
import type { ApiObject, core, Pod } from '#protocol/objects'
import type { RegistryWriteAttempt } from '../registry/attempt.ts'
import { getResourceCache } from '../watch-cache/watch-cache.ts'
import {
  findPodLimitRangeViolations,
  findPvcLimitRangeViolations,
  type PvcWithRequests,
} from './limit-range-constraints.ts'
import {
  isCreateRequestFor,
  type MutatingAdmissionPlugin,
  rejectAdmission,
  type ValidatingAdmissionPlugin,
} from './plugin.ts'

/** Fills in a new Pod's missing requests and limits from the LimitRanges of its namespace. */
export const applyLimitRangeDefaults: MutatingAdmissionPlugin = (attempt, object) => {
  if (!isCreateRequestFor(attempt, 'pods')) return object
  return listLimitRanges(attempt).reduce(mergePodResourceRequirements, object as Pod)
}

/** Rejects a new or resized Pod, or a new PVC, with the errors of the first LimitRange that it violates. */
export const enforceLimitRanges: ValidatingAdmissionPlugin = (attempt, object) => {
  const isPod = isCreateRequestFor(attempt, 'pods') || attempt.request.subresource === 'resize'
  if (!isPod && !isCreateRequestFor(attempt, 'persistentvolumeclaims')) return undefined
  for (const range of listLimitRanges(attempt)) {
    const violations = isPod
      ? findPodLimitRangeViolations(range, object as Pod)
      : findPvcLimitRangeViolations(range, object as PvcWithRequests)
    if (violations.length === 0) continue
    const uniqueViolations = [...new Set(violations)]
    const reason = uniqueViolations.length === 1 ? (uniqueViolations[0] as string) : `[${uniqueViolations.join(', ')}]`
    return rejectAdmission(attempt, object, reason)
  }
  return undefined
}

const NO_LIMIT_RANGES: readonly LimitRange[] = []
function listLimitRanges({ cache, request }: RegistryWriteAttempt): readonly LimitRange[] {
  const { objects } = getResourceCache(cache, 'limitranges')
  if (objects.size === 0) return NO_LIMIT_RANGES
  const { namespace } = request
  return objects.values().filter((range: ApiObject) => range.metadata.namespace === namespace) as readonly LimitRange[]
}

/** Applies one LimitRange's defaults to a Pod and lists them in the limit-ranger annotation. */
function mergePodResourceRequirements(pod: Pod, { spec }: LimitRange): Pod {
  const limits = (spec?.limits ?? []).filter(({ type }) => type === 'Container')
  const notes: string[] = []
  const add = (containerType: string) => (container: core.Container) =>
    mergeContainerResources(container, containerType, limits, notes)
  const containers = (pod.spec?.containers ?? []).map(add('container'))
  const initContainers = (pod.spec?.initContainers ?? []).map(add('init container'))
  if (notes.length === 0) return pod
  const annotations = {
    ...pod.metadata.annotations,
    [LIMIT_RANGER_ANNOTATION]: `LimitRanger plugin set: ${notes.join('; ')}`,
  }
  const specChanges = initContainers.length === 0 ? { containers } : { containers, initContainers }
  return {
    ...pod,
    metadata: { ...pod.metadata, annotations },
    spec: { ...pod.spec, ...specChanges },
  } as Pod
}
const LIMIT_RANGER_ANNOTATION = 'kubernetes.io/limit-ranger'

/** Whether the plugin has given a container its memory limit. Its annotation is the only record of that. */
export function hasDefaultedMemoryLimit({ metadata }: Pod, container: string): boolean {
  const notes = metadata.annotations?.[LIMIT_RANGER_ANNOTATION]?.split(/[:;] /) ?? []
  return notes.some((note) => {
    const [, resources = '', name] = /^(.+) limit for (?:init )?container (.+)$/.exec(note) ?? []
    return name === container && resources.split(', ').includes('memory')
  })
}

function mergeContainerResources(
  container: core.Container,
  containerType: string,
  limits: readonly LimitRangeItem[],
  notes: string[],
): core.Container {
  let { resources = {} } = container
  for (const [field, defaultField] of DEFAULTED_FIELDS) {
    const specified = resources[field] ?? {}
    const added = Object.fromEntries(
      limits
        .flatMap((limit) => Object.entries(limit[defaultField] ?? {}))
        .filter(([name]) => getOwnProperty(specified, name) === undefined),
    )
    const names = Object.keys(added).sort()
    if (names.length === 0) continue
    resources = { ...resources, [field]: { ...specified, ...added } }
    notes.push(
      `${names.join(', ')} ${field === 'requests' ? 'request' : 'limit'} for ${containerType} ${container.name}`,
    )
  }
  return resources === container.resources ? container : { ...container, resources }
}
const DEFAULTED_FIELDS = [
  ['requests', 'defaultRequest'],
  ['limits', 'default'],
] as const
