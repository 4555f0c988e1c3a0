/** The checks of `ValidatePodStatusUpdate` that do not depend on the previous status. */

import { parseIpSloppy } from '#base/net/ip-address'
import type { core, Pod } from '#protocol/objects'
import type { Features } from '../../../versions/features.ts'
import { isEnabled } from '../../../versions/features.ts'
import { isDualStack, validateIp } from '../../common/addresses.ts'
import { validateDns1123Subdomain } from '../../common/formats.ts'
import { validateLabelName } from '../../common/labels.ts'
import type { ErrorList } from '../../field-errors.ts'
import {
  addInvalidFieldErrors,
  elideGoStruct,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  validateOptionalEnum,
} from '../../field-errors.ts'
import { validateId } from './security-context.ts'

const SYSTEM_CONDITIONS = ['PodScheduled', 'Ready', 'Initialized', 'ContainersReady', 'PodReadyToStartContainers']

export function validatePodStatus(errors: ErrorList, { spec, status = {} }: Pod, features: Features): void {
  const hasCorrectPaths = isEnabled(features, 'CorrectValidationPaths')
  for (const [i, { type = '' }] of (status.conditions ?? []).entries())
    if (!SYSTEM_CONDITIONS.includes(type))
      validateLabelName(errors, `${hasCorrectPaths ? 'status' : 'metadata'}.conditions[${i}].Type`, type)
  const validateGeneration = (
    field: string,
    { observedGeneration = 0 }: { readonly observedGeneration?: number },
  ): void => {
    if (observedGeneration < 0)
      errors.push(fieldInvalid(`${field}.observedGeneration`, observedGeneration, 'must be a non-negative integer'))
  }
  validateGeneration('status', status)
  for (const [i, condition] of (status.conditions ?? []).entries())
    validateGeneration(`status.conditions[${i}]`, condition)
  validateClaimStatuses(errors, spec, status.resourceClaimStatuses ?? [])
  validateIps(errors, 'status.podIPs', status.podIPs ?? [], features)
  const [first] = status.hostIPs ?? []
  if (first !== undefined && (first.ip ?? '') !== (status.hostIP ?? ''))
    errors.push(fieldInvalid('status.hostIPs[0].ip', first.ip ?? '', 'must be equal to `hostIP`'))
  validateIps(errors, 'status.hostIPs', status.hostIPs ?? [], features)
  for (const list of ['containerStatuses', 'initContainerStatuses', 'ephemeralContainerStatuses'] as const)
    for (const [i, container] of (status[list] ?? []).entries()) {
      validateContainerUser(errors, `status.${list}[${i}]${hasCorrectPaths ? '.user' : ''}.linux`, container)
      validateContainerStatus(errors, list, i, container, spec)
    }
}

function validateIps(
  errors: ErrorList,
  field: string,
  list: readonly { readonly ip?: string }[],
  features: Features,
): void {
  const previousCount = errors.length
  for (const [i, { ip = '' }] of list.entries()) validateIp(errors, `${field}[${i}]`, ip, features)
  if (list.length < 2 || errors.length > previousCount || isDualStack(list.map(({ ip = '' }) => parseIpSloppy(ip))))
    return
  errors.push(fieldInvalid(field, elideGoStruct('[]core.PodIP'), 'may specify no more than one IP for each IP family'))
}

function validateClaimStatuses(
  errors: ErrorList,
  spec: core.PodSpec,
  statuses: readonly core.PodResourceClaimStatus[],
): void {
  for (const [i, { name = '', resourceClaimName: claim }] of statuses.entries()) {
    const field = `status.resourceClaimStatuses[${i}].name`
    if (!spec.resourceClaims?.some((declared) => declared.name === name))
      errors.push(fieldInvalid(field, name, 'must match the name of an entry in `spec.resourceClaims`'))
    if (statuses.findIndex((other) => other.name === name) < i) errors.push(fieldDuplicate(field, name))
    if (claim !== undefined) addInvalidFieldErrors(errors, field, claim, validateDns1123Subdomain(claim))
  }
}

function validateContainerUser(errors: ErrorList, field: string, { user }: core.ContainerStatus): void {
  if (user?.linux === undefined) return
  const { uid, gid, supplementalGroups = [] } = user.linux
  validateId(errors, `${field}.uid`, uid)
  validateId(errors, `${field}.gid`, gid)
  for (const [i, group] of supplementalGroups.entries()) validateId(errors, `${field}.supplementalGroups[${i}]`, group)
}

function validateContainerStatus(
  errors: ErrorList,
  list: string,
  index: number,
  { name, allocatedResourcesStatus = [] }: core.ContainerStatus,
  spec: core.PodSpec,
): void {
  if (allocatedResourcesStatus.length === 0) return
  const field = `status.${list}[${index}].allocatedResourcesStatus`
  if (list === 'ephemeralContainerStatuses')
    return void errors.push(fieldForbidden(field, 'must not be specified in container status'))
  const container = spec[list === 'containerStatuses' ? 'containers' : 'initContainers']?.find(
    (each) => each.name === name,
  )
  for (const [i, resource] of allocatedResourcesStatus.entries()) {
    const isRequested =
      Object.hasOwn(container?.resources?.requests ?? {}, resource.name) || resource.name.startsWith('claim:')
    if (container !== undefined && !isRequested)
      errors.push(
        fieldInvalid(`${field}[${i}].name`, resource.name, "must match one of the container's resource requests"),
      )
    for (const [j, { health = '' }] of (resource.resources ?? []).entries())
      validateOptionalEnum(errors, `${field}[${i}].resources[${j}].health`, health, ['Healthy', 'Unhealthy', 'Unknown'])
  }
}
