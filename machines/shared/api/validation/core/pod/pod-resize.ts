/** Validation of `resizePolicy` and of the `resize` subresource (`ValidatePodResize`). */
import { deepEqual } from '#base/collections/equality'
import type { core, Pod } from '#protocol/objects'
import { MIRROR_POD_ANNOTATION } from '#protocol/static-pods'
import { hasPodLevelResources } from '../../../quota/pod.ts'
import { parseQuantityOrZero } from '../../../quota/resource-list.ts'
import { computePodQosClass } from '../../../scheduling/quality-of-service.ts'
import { omitFields } from '../../../schema/omit-fields.ts'
import { type Features, isEnabled } from '../../../versions/features.ts'
import {
  type ErrorList,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  validateRequiredEnum,
} from '../../field-errors.ts'

export function validateResizePolicies(errors: ErrorList, field: string, spec: core.PodSpec, features: Features): void {
  for (const list of ['containers', 'initContainers'] as const) {
    for (const [i, container] of (spec[list] ?? []).entries()) {
      const path = `${field}.${list}[${i}].resizePolicy`
      const { resizePolicy: policies = [] } = container
      const mayNotRestart =
        list === 'initContainers' &&
        container.restartPolicy !== 'Always' &&
        isEnabled(features, 'InPlacePodVerticalScalingInitContainers')
      for (const [j, { resourceName, restartPolicy }] of policies.entries()) {
        if (policies.findIndex((other) => other.resourceName === resourceName) < j)
          errors.push(fieldDuplicate(`${path}[${j}]`, resourceName))
        validateRequiredEnum(errors, path, resourceName, ['cpu', 'memory'])
        validateRequiredEnum(errors, path, restartPolicy, ['NotRequired', 'RestartContainer'])
        if (spec.restartPolicy === 'Never' && restartPolicy !== 'NotRequired')
          errors.push(fieldInvalid(path, restartPolicy, "must be 'NotRequired' when `restartPolicy` is 'Never'"))
        if (mayNotRestart && restartPolicy === 'RestartContainer') {
          const detail = "must not be set to 'RestartContainer' for non-sidecar initContainers"
          errors.push(fieldInvalid(`${path}[${j}].restartPolicy`, restartPolicy, detail))
        }
      }
    }
  }
}

/**
 * The caller validates the new pod first. The registry has already reverted changes to other fields. If the pod cannot
 * be resized at all, that error replaces those in `errors`.
 */
export function validatePodResize(errors: ErrorList, next: Pod, previous: Pod, features: Features): void {
  const refusal = explainUnresizable(next, previous, features)
  if (refusal !== undefined) {
    errors.splice(0, errors.length, fieldForbidden('[]', refusal))
    return
  }
  const qosClass = previous.status?.qosClass ?? computePodQosClass(previous)
  if (qosClass !== computePodQosClass(next))
    errors.push(fieldInvalid('spec', qosClass, 'Pod QOS Class may not change as a result of resizing'))
  const running = previous.status?.containerStatuses?.find(({ state }) => state?.running !== undefined)
  if (running !== undefined && running.resources === undefined)
    errors.push(fieldForbidden('spec', 'Pod running on node without support for resize'))
  if (previous.spec.resources !== undefined && next.spec.resources === undefined)
    errors.push(fieldForbidden('spec.resources', 'pod-level resources cannot be removed'))
  else validateNoneRemoved(errors, 'spec.resources', next.spec, previous.spec, 'pod-level resource')
  if (changesOtherResources(next.spec, previous.spec))
    errors.push(fieldForbidden('spec', 'only cpu and memory resources are mutable at pod-level'))
  const previousCount = errors.length
  validateContainerOrder(errors, 'containers', next.spec, previous.spec)
  validateContainerOrder(errors, 'initContainers', next.spec, previous.spec)
  if (errors.length > previousCount) return
  for (const list of ['initContainers', 'containers'] as const)
    for (const [i, container] of (next.spec[list] ?? []).entries())
      validateContainerResize(errors, list, i, container, previous.spec[list]?.[i] ?? container, features)
}

function explainUnresizable(next: Pod, { metadata, spec }: Pod, features: Features): string | undefined {
  const isPodLevel = hasPodLevelResources(spec) || hasPodLevelResources(next.spec)
  if (isPodLevel && !isEnabled(features, 'InPlacePodLevelResourcesVerticalScaling'))
    return 'pods with pod-level resources cannot be resized'
  if (metadata.annotations?.[MIRROR_POD_ANNOTATION] !== undefined) return 'static pods cannot be resized'
  return spec.os?.name === 'windows' ? 'windows pods cannot be resized' : undefined
}

type ContainerList = 'containers' | 'initContainers'
type ResourceOwner = Pick<core.Container, 'resources'>

function validateContainerOrder(
  errors: ErrorList,
  list: ContainerList,
  next: core.PodSpec,
  previous: core.PodSpec,
): void {
  const containers = next[list] ?? []
  if (containers.length !== (previous[list] ?? []).length) {
    errors.push(fieldForbidden(`spec.${list}`, `${list} may not be added or removed on resize`))
    return
  }
  for (const [i, { name }] of containers.entries())
    if (name !== previous[list]?.[i]?.name)
      errors.push(fieldForbidden(`spec.${list}[${i}].name`, `${list} may not be renamed or reordered on resize`))
}

function validateContainerResize(
  errors: ErrorList,
  list: ContainerList,
  index: number,
  next: core.Container,
  previous: core.Container,
  features: Features,
): void {
  const isInit = list === 'initContainers'
  if (isInit && next.restartPolicy !== 'Always' && !isEnabled(features, 'InPlacePodVerticalScalingInitContainers')) {
    if (!deepEqual(next, previous))
      errors.push(fieldForbidden('spec', 'resources for non-sidecar init containers are immutable'))
    return
  }
  const field = `spec.${list}[${index}].resources`
  validateNoneRemoved(errors, field, next, previous, 'resource')
  if (!isEnabled(features, 'ResizeLowersMemoryLimit')) validateMemoryLimitNotLowered(errors, field, next, previous)
  if (changesOtherResources(next, previous) || !deepEqual(next.resizePolicy, previous.resizePolicy))
    errors.push(
      fieldForbidden('spec', `only cpu and memory resources ${isInit ? 'for sidecar containers ' : ''}are mutable`),
    )
}

function validateNoneRemoved(
  errors: ErrorList,
  field: string,
  next: ResourceOwner,
  previous: ResourceOwner,
  subject: string,
): void {
  for (const part of ['requests', 'limits'] as const)
    if (Object.keys(previous.resources?.[part] ?? {}).some((name) => next.resources?.[part]?.[name] === undefined))
      errors.push(fieldForbidden(`${field}.${part}`, `${subject} ${part} cannot be removed`))
}

function changesOtherResources(next: ResourceOwner, previous: ResourceOwner): boolean {
  const getImmutable = ({ resources: { requests = {}, limits = {}, claims } = {} }: ResourceOwner) => [
    omitFields(requests, 'cpu', 'memory'),
    omitFields(limits, 'cpu', 'memory'),
    claims,
  ]
  return !deepEqual(getImmutable(next), getImmutable(previous))
}

function validateMemoryLimitNotLowered(
  errors: ErrorList,
  field: string,
  next: core.Container,
  previous: core.Container,
): void {
  const policy = next.resizePolicy?.find(({ resourceName }) => resourceName === 'memory')
  const limit = next.resources?.limits?.['memory']
  if (policy?.restartPolicy === 'RestartContainer' || limit === undefined) return
  const oldLimit = previous.resources?.limits?.['memory']
  if (oldLimit !== undefined && parseQuantityOrZero(limit).nano >= parseQuantityOrZero(oldLimit).nano) return
  const detail = `memory limits cannot be ${oldLimit === undefined ? 'added' : 'decreased'} unless resizePolicy is RestartContainer`
  errors.push(fieldForbidden(`${field}.limits[memory]`, detail))
}
