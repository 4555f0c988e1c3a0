/** Validation of a ResourceClaim's status (`ValidateResourceClaimStatusUpdate`). */

import { formatIpNetwork, isIpv4Mapped, parseIpNetwork } from '#base/net/ip-address'
import type { resource } from '#protocol/objects'
import type { Features } from '../../versions/features.ts'
import { validateConditions } from '../common/conditions.ts'
import { checkNodeSelector } from '../core/pod/affinity.ts'
import type { ErrorList } from '../field-errors.ts'
import {
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldTooLong,
  validateImmutableField,
  validateRequiredEnum,
  validateRequiredFields,
} from '../field-errors.ts'
import { validateCsiDriverName } from '../storage/csi-drivers.ts'
import type { ResourceClaimSpec } from './claims.ts'
import { validateRequestReference, validateRequestReferences } from './claims.ts'
import {
  validateBoundedList,
  validateDeviceConfiguration,
  validateLabelFormat,
  validatePoolName,
  validateRawObject,
} from './device-parts.ts'

type DeviceId = Partial<Pick<resource.AllocatedDeviceStatus, 'driver' | 'pool' | 'device'>>
type Allocation = resource.AllocationResult
type DeviceStatus = resource.AllocatedDeviceStatus
interface ResourceClaim {
  readonly spec?: ResourceClaimSpec
  readonly status?: resource.ResourceClaimStatus
}

export function validateResourceClaimStatus(
  errors: ErrorList,
  next: ResourceClaim,
  previous: ResourceClaim,
  features: Features,
): void {
  const { allocation, devices = [], reservedFor } = next.status ?? {}
  validateBoundedList(
    errors,
    'status.reservedFor',
    reservedFor,
    (field, consumer) => validateRequiredFields(errors, field, consumer, ['resource', 'name', 'uid']),
    { max: 256, key: 'uid' },
  )
  const allocated = (allocation?.devices?.results ?? []).map(formatDeviceId)
  for (const [i, device] of devices.entries()) {
    const field = `status.devices[${i}]`
    const id = formatDeviceId(device)
    validateDeviceStatus(errors, field, device)
    if (!allocated.includes(id)) errors.push(fieldInvalid(field, id, 'must be an allocated device in the claim'))
    if (devices.map(formatDeviceId).indexOf(id) < i) errors.push(fieldDuplicate(`${field}.deviceID`, id))
  }
  if (reservedFor !== undefined && allocation === undefined)
    errors.push(fieldForbidden('status.reservedFor', 'may not be specified when `allocated` is not set'))
  if (allocation === undefined) return
  const old = previous.status?.allocation
  if (old === undefined) validateAllocation(errors, allocation, next.spec ?? {}, features)
  else validateImmutableField(errors, 'status.allocation', allocation, old, 'resource.AllocationResult')
}

const formatDeviceId = ({ driver, pool, device }: DeviceId): string => [driver, pool, device].join('/')

function validateDeviceId(errors: ErrorList, field: string, { driver = '', pool, device }: DeviceId): void {
  validateCsiDriverName(errors, `${field}.driver`, driver)
  validatePoolName(errors, `${field}.pool`, pool)
  validateLabelFormat(errors, `${field}.device`, device)
}

function validateDeviceStatus(errors: ErrorList, field: string, status: DeviceStatus): void {
  validateDeviceId(errors, field, status)
  validateConditions(errors, `${field}.conditions`, status.conditions)
  if (status.data !== undefined) validateRawObject(errors, `${field}.data`, status.data)
  const { interfaceName = '', hardwareAddress = '', ips } = status.networkData ?? {}
  if (interfaceName.length > 256) errors.push(fieldTooLong(`${field}.networkData.interfaceName`, 256))
  if (hardwareAddress.length > 128) errors.push(fieldTooLong(`${field}.networkData.hardwareAddress`, 128))
  const validateAddress = (path: string, address: string): void => {
    const network = parseIpNetwork(address)
    if (network === undefined || isIpv4Mapped(network.address) || formatIpNetwork(network) !== address)
      errors.push(
        fieldInvalid(path, address, 'must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)'),
      )
  }
  validateBoundedList(errors, `${field}.networkData.ips`, ips, validateAddress, { max: 16, key: '' })
}

function validateAllocation(
  errors: ErrorList,
  { devices, nodeSelector }: Allocation,
  spec: ResourceClaimSpec,
  features: Features,
): void {
  validateBoundedList(errors, 'status.allocation.devices.results', devices?.results, (field, result) => {
    validateRequestReference(errors, `${field}.request`, result.request ?? '', spec)
    validateDeviceId(errors, field, result)
  })
  validateBoundedList(
    errors,
    'status.allocation.devices.config',
    devices?.config,
    (field, entry) => {
      validateRequiredEnum(errors, `${field}.source`, entry.source, ['FromClaim', 'FromClass'])
      validateRequestReferences(errors, `${field}.requests`, entry.requests, spec)
      validateDeviceConfiguration(errors, field, entry)
    },
    { max: 64 },
  )
  if (nodeSelector !== undefined) checkNodeSelector(errors, 'status.allocation.nodeSelector', nodeSelector, features)
}
