/** Validation of Nodes. */

import { deepEqual } from '#base/collections/equality'
import { parseCidrSloppy } from '#base/net/ip-address'
import type { core, Node } from '#protocol/objects'
import type { Features } from '../../versions/features.ts'
import { isDualStack, validateCidr } from '../common/addresses.ts'
import { validateLabelValue } from '../common/formats.ts'
import { validateLabelName } from '../common/labels.ts'
import {
  type ErrorList,
  elideGoStruct,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  validateRequiredEnum,
} from '../field-errors.ts'
import { toGoStringSlice, toGoTaint } from '../go-values.ts'
import { TAINT_EFFECTS } from './pod/affinity.ts'
import { validateResourceQuantityValue } from './resources.ts'

export function validateNode(errors: ErrorList, node: Node, features: Features): void {
  validateTaints(errors, node.spec?.taints ?? [])
  validateNodeResources(errors, node)
  const { capacity: swap = 1 } = node.status?.nodeInfo?.swap ?? {}
  if (swap <= 0) errors.push(fieldInvalid('metadata.nodeSwapStatus.capacity', swap, 'must be greater than zero'))
  const ranges = (node.spec as { podCIDRs?: readonly string[] } | undefined)?.podCIDRs ?? []
  for (const [i, range] of ranges.entries()) validateCidr(errors, `spec.podCIDRs[${i}]`, range, features)
  if (ranges.length > 1 && !isDualStack(ranges.map((range) => parseCidrSloppy(range)?.address)))
    errors.push(
      fieldInvalid('spec.podCIDRs', toGoStringSlice(ranges), 'may specify no more than one CIDR for each IP family'),
    )
}

function validateTaints(errors: ErrorList, taints: readonly core.Taint[]): void {
  const seen = new Set<string>()
  for (const [i, taint] of taints.entries()) {
    const childPath = `metadata.taints[${i}]`
    validateLabelName(errors, `${childPath}.key`, taint.key)
    const messages = validateLabelValue(taint.value ?? '')
    if (messages.length > 0) errors.push(fieldInvalid(`${childPath}.value`, taint.value, messages.join(';')))
    validateRequiredEnum(errors, `${childPath}.effect`, taint.effect, TAINT_EFFECTS)
    const key = `${taint.key} ${taint.effect}`
    if (seen.has(key))
      errors.push(fieldDuplicate(childPath, toGoTaint(taint), 'taints must be unique by key and effect pair'))
    seen.add(key)
  }
}

function validateNodeResources(errors: ErrorList, { status }: Node): void {
  for (const kind of ['capacity', 'allocatable'] as const) {
    const resourceList = (status?.[kind] ?? {}) as Readonly<Record<string, string>>
    for (const name in resourceList)
      validateResourceQuantityValue(errors, `status.${kind}.${name}`, name, resourceList[name] as string)
  }
}

/** Ports `ValidateNodeUpdate`. The caller validates ObjectMeta first. */
export function validateNodeUpdate(errors: ErrorList, next: Node, previous: Node): void {
  validateNodeResources(errors, next)
  const addresses = (next.status?.addresses ?? []).map(({ type, address }) => `${type} ${address}`)
  for (const [i, address] of addresses.entries())
    if (addresses.indexOf(address) < i)
      errors.push(fieldDuplicate(`status.addresses[${i}]`, elideGoStruct('core.NodeAddress')))
  if (next.spec?.externalID !== previous.spec?.externalID)
    errors.push(fieldForbidden('spec.externalID', 'may not be updated'))
  const [newSpec, oldSpec] = [next.spec ?? {}, previous.spec ?? {}] as {
    podCIDRs?: readonly string[]
    providerID?: string
  }[]
  const ranges = oldSpec?.podCIDRs ?? []
  if (ranges.length > 0 && !deepEqual(newSpec?.podCIDRs ?? [], ranges)) {
    errors.push(fieldForbidden('spec.podCIDRs', 'node updates may not change podCIDR except from "" to valid'))
  }
  if (oldSpec?.providerID && newSpec?.providerID !== oldSpec.providerID) {
    errors.push(fieldForbidden('spec.providerID', 'node updates may not change providerID except from "" to valid'))
  }
}

/** An update of the spec is also validated like a new Node. */
export function validateNodeSpecUpdate(errors: ErrorList, next: Node, previous: Node, features: Features): void {
  validateNode(errors, next, features)
  validateNodeUpdate(errors, next, previous)
}
