/** Validation of a pod's `spec.resources` (`validatePodResources`). */
import { getOwnProperty } from '#base/collections/own-property'
import type { core } from '#protocol/objects'
import { compareQuantities, formatQuantity, type Quantity } from '../../../meta/quantity.ts'
import { isPodLevelResource, sumContainerResources } from '../../../quota/pod.ts'
import { parseQuantityOrZero } from '../../../quota/resource-list.ts'
import { type ErrorList, fieldForbidden, fieldInvalid, fieldNotSupported } from '../../field-errors.ts'
import { validateRequirements, validateResourceName } from '../resources.ts'

export function validatePodResources(errors: ErrorList, field: string, spec: core.PodSpec): void {
  const { resources } = spec
  if (resources === undefined) return
  if (spec.os?.name === 'windows') {
    errors.push(fieldForbidden(field, 'may not be set for a windows pod'))
    return
  }
  if (resources.claims !== undefined)
    errors.push(fieldForbidden(`${field}.claims`, 'claims may not be set for Resources at pod-level'))
  validateRequirements(errors, field, resources, validatePodResourceName)
  for (const part of ['requests', 'limits'] as const) {
    for (const [name, sum] of sumContainerResources(spec, part)) {
      // The containers' limits may add up to more than the pod's, except for huge pages.
      if (part === 'limits' && !name.startsWith('hugepages-')) continue
      const exceeded = findExceeded(resources[part], name, sum)
      const detail = `must be greater than or equal to aggregate container ${part} of ${formatQuantity(sum)}`
      if (exceeded !== undefined) errors.push(fieldInvalid(`${field}.${part}[${name}]`, exceeded, detail))
    }
  }
  for (const [i, container] of (spec.containers ?? []).entries()) {
    for (const [name, limit] of Object.entries(container.resources?.limits ?? {})) {
      const exceeded = findExceeded(resources.limits, name, parseQuantityOrZero(limit))
      const detail = `must be less than or equal to pod limits of ${exceeded}`
      if (exceeded !== undefined) errors.push(fieldInvalid(`${field}.containers[${i}][${name}].limits`, limit, detail))
    }
  }
}

/** Returns the pod-level value of a resource if `amount` is above it. */
function findExceeded(podLevel: core.ResourceRequirements['limits'], name: string, amount: Quantity) {
  const text = getOwnProperty(podLevel, name)
  return text !== undefined && compareQuantities(amount, parseQuantityOrZero(text)) > 0 ? text : undefined
}

function validatePodResourceName(errors: ErrorList, field: string, name: string): void {
  const previousCount = errors.length
  validateResourceName(errors, field, name, name)
  if (errors.length === previousCount && !isPodLevelResource(name))
    errors.push(fieldNotSupported(field, name, ['cpu', 'hugepages-', 'memory']))
}
