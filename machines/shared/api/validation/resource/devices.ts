/** Validation of DeviceClasses, DeviceTaintRules and ResourceSlices (pkg/apis/resource/validation). */

import type { resource } from '#protocol/objects'
import type { Features } from '../../versions/features.ts'
import { validateDns1123Subdomain, validateLabelValue } from '../common/formats.ts'
import { validateLabelName } from '../common/labels.ts'
import { checkNodeSelector } from '../core/pod/affinity.ts'
import type { ErrorList } from '../field-errors.ts'
import {
  addInvalidFieldErrors,
  elideGoStruct,
  fieldInvalid,
  fieldRequired,
  fieldTooLong,
  validateImmutableField,
  validateRequiredEnum,
} from '../field-errors.ts'
import { validateCsiDriverName } from '../storage/csi-drivers.ts'
import {
  validateAttributeName,
  validateBoundedList,
  validateDeviceConfiguration,
  validateDeviceSelectors,
  validateLabelFormat,
  validatePoolName,
} from './device-parts.ts'

type DeviceClass = Partial<resource.DeviceClass>

export function validateDeviceClass(errors: ErrorList, { spec = {} }: DeviceClass, features: Features): void {
  validateDeviceSelectors(errors, 'spec.selectors', spec.selectors, features)
  validateBoundedList(errors, 'spec.config', spec.config, (field, entry) =>
    validateDeviceConfiguration(errors, field, entry),
  )
}

export function validateDeviceTaintRule(errors: ErrorList, { spec }: resource.DeviceTaintRule): void {
  const { driver, pool, device } = spec.deviceSelector ?? {}
  if (driver !== undefined) validateCsiDriverName(errors, 'spec.deviceSelector.driver', driver)
  if (pool !== undefined) validatePoolName(errors, 'spec.deviceSelector.pool', pool)
  if (device !== undefined) validateLabelFormat(errors, 'spec.deviceSelector.device', device)
  const { key, value = '', effect } = spec.taint
  validateLabelName(errors, 'spec.taint.key', key)
  addInvalidFieldErrors(errors, 'spec.taint.value', value, validateLabelValue(value))
  validateRequiredEnum(errors, 'spec.taint.effect', effect, ['NoExecute', 'NoSchedule', 'None'])
}

type Device = Partial<resource.Device>
interface ResourceSlice {
  readonly spec?: Partial<resource.ResourceSliceSpec>
}

export function validateResourceSlice(errors: ErrorList, { spec = {} }: ResourceSlice, features: Features): void {
  const { name, generation = 0, resourceSliceCount: count = 0 } = spec.pool ?? {}
  validateCsiDriverName(errors, 'spec.driver', spec.driver ?? '')
  validatePoolName(errors, 'spec.pool.name', name)
  if (count <= 0) errors.push(fieldInvalid('spec.pool.resourceSliceCount', count, 'must be greater than zero'))
  if (generation < 0)
    errors.push(fieldInvalid('spec.pool.generation', generation, 'must be greater than or equal to zero'))
  validateNodeSelection(errors, spec, features)
  validateBoundedList(errors, 'spec.devices', spec.devices, (field, device) => validateDevice(errors, field, device), {
    max: 128,
    key: 'name',
  })
}

export function validateResourceSliceUpdate(
  errors: ErrorList,
  next: ResourceSlice,
  previous: ResourceSlice,
  features: Features,
): void {
  validateResourceSlice(errors, next, features)
  validateImmutableField(errors, 'spec.pool.name', next.spec?.pool?.name, previous.spec?.pool?.name)
  for (const name of ['driver', 'nodeName'] as const)
    validateImmutableField(errors, `spec.${name}`, next.spec?.[name], previous.spec?.[name])
}

const NODE_FIELDS = ['nodeName', 'nodeSelector', 'allNodes', 'perDeviceNodeSelection'] as const
const EXACTLY_ONE_MESSAGE = `exactly one of ${NODE_FIELDS.map((name) => `\`${name}\``).join(', ')} is required`

function validateNodeSelection(errors: ErrorList, spec: NonNullable<ResourceSlice['spec']>, features: Features): void {
  const { nodeName, nodeSelector } = spec
  if (nodeName !== undefined)
    addInvalidFieldErrors(errors, 'spec.nodeName', nodeName, validateDns1123Subdomain(nodeName))
  if (nodeSelector !== undefined) {
    checkNodeSelector(errors, 'spec.nodeSelector', nodeSelector, features)
    if (nodeSelector.nodeSelectorTerms?.length !== 1) {
      const terms = elideGoStruct('[]core.NodeSelectorTerm')
      errors.push(
        fieldInvalid('spec.nodeSelector.nodeSelectorTerms', terms, 'must have exactly one node selector term'),
      )
    }
  }
  for (const name of NODE_FIELDS)
    if (spec[name] === false) errors.push(fieldInvalid(`spec.${name}`, false, 'must be either unset or set to true'))
  const chosen = NODE_FIELDS.filter((name) => spec[name]).map((name) => `\`${name}\``)
  if (chosen.length === 0) errors.push(fieldRequired('spec', EXACTLY_ONE_MESSAGE))
  if (chosen.length > 1)
    errors.push(fieldInvalid('spec', `{${chosen.join(', ')}}`, `${EXACTLY_ONE_MESSAGE}, but multiple fields are set`))
}

const MAX_ATTRIBUTES = 32
const MAX_VALUE_LENGTH = 64
const IS_SEMANTIC_VERSION = /^(0|[1-9]\d*)(\.(0|[1-9]\d*)){2}(-[\da-z-]+(\.[\da-z-]+)*)?(\+[\da-z-]+(\.[\da-z-]+)*)?$/i

function validateDevice(errors: ErrorList, field: string, { name, attributes = {}, capacity = {} }: Device): void {
  validateLabelFormat(errors, `${field}.name`, name)
  const total = Object.keys(attributes).length + Object.keys(capacity).length
  if (total > MAX_ATTRIBUTES)
    errors.push(
      fieldInvalid(field, total, `the total number of attributes and capacities must not exceed ${MAX_ATTRIBUTES}`),
    )
  for (const [key, attribute] of Object.entries(attributes)) {
    const childPath = `${field}.attributes[${key}]`
    validateAttributeName(errors, childPath, key)
    const { version } = attribute
    if (version !== undefined && !IS_SEMANTIC_VERSION.test(version))
      errors.push(
        fieldInvalid(`${childPath}.version`, version, 'must be a string compatible with semver.org spec 2.0.0'),
      )
    for (const type of ['string', 'version'] as const)
      if ((attribute[type]?.length ?? 0) > MAX_VALUE_LENGTH)
        errors.push(fieldTooLong(`${childPath}.${type}`, MAX_VALUE_LENGTH))
    const detail = 'exactly one value must be specified'
    const count = Object.keys(attribute).length
    if (count === 0) errors.push(fieldRequired(childPath, detail))
    if (count > 1) errors.push(fieldInvalid(childPath, elideGoStruct('resource.DeviceAttribute'), detail))
  }
  for (const key in capacity) validateAttributeName(errors, `${field}.capacity[${key}]`, key)
}
