/**
 * Validation of PersistentVolumes, PersistentVolumeClaims and StorageClasses (pkg/apis/core/validation,
 * pkg/apis/storage/validation).
 */

import { deepEqual } from '#base/collections/equality'
import type { ApiObject, core, storage } from '#protocol/objects'
import { compareQuantities, formatQuantity, parseQuantity, parseQuantityValue } from '../../meta/quantity.ts'
import type { Features } from '../../versions/features.ts'
import { isEnabled } from '../../versions/features.ts'
import { validateDns1123Subdomain, validateQualifiedName } from '../common/formats.ts'
import { validateLabelSelector } from '../common/labels.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  elideGoStruct,
  FIELD_IMMUTABLE_MESSAGE,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  validateImmutableField,
  validateOptionalEnum,
  withChangedFields,
} from '../field-errors.ts'
import { validateAllowedTopologies, validateVolumeNodeAffinity } from '../storage.ts'
import { validateDataSources } from './references.ts'
import { PERSISTENT_VOLUME_SOURCES, validateVolumeSource } from './volume-sources.ts'

type ResourceList = Readonly<Record<string, string>>
type VolumeSpec = core.PersistentVolumeSpec
export interface PersistentVolume extends ApiObject {
  readonly spec?: VolumeSpec
}

const ACCESS_MODES = ['ReadOnlyMany', 'ReadWriteMany', 'ReadWriteOnce', 'ReadWriteOncePod']
const READ_WRITE_ONCE_POD = 'ReadWriteOncePod'
const RECLAIM_POLICIES = ['Delete', 'Recycle', 'Retain']
const VOLUME_MODES = ['Block', 'Filesystem']

export function validatePersistentVolume(
  errors: ErrorList,
  { spec = {} }: Pick<PersistentVolume, 'spec'>,
  features: Features,
): void {
  const { storageClassName = '', volumeAttributesClassName: attributesClass } = spec
  validateVolumeAccessModes(errors, spec)
  validateCapacity(errors, spec.capacity ?? {})
  validateOptionalEnum(
    errors,
    'spec.persistentVolumeReclaimPolicy',
    spec.persistentVolumeReclaimPolicy,
    RECLAIM_POLICIES,
  )
  if (spec.nodeAffinity !== undefined) validateVolumeNodeAffinity(errors, spec.nodeAffinity, features)
  validateSource(errors, spec)
  if (storageClassName !== '')
    addInvalidFieldErrors(errors, 'spec.storageClassName', storageClassName, validateDns1123Subdomain(storageClassName))
  validateVolumeMode(errors, spec.volumeMode)
  if (attributesClass === undefined) return
  if (attributesClass === '') errors.push(fieldRequired(ATTRIBUTES_CLASS_PATH, 'an empty string is disallowed'))
  else addInvalidFieldErrors(errors, ATTRIBUTES_CLASS_PATH, attributesClass, validateDns1123Subdomain(attributesClass))
  if (spec.csi === undefined)
    errors.push(fieldRequired('spec.csi', 'has to be specified when using volumeAttributesClassName'))
}
const ATTRIBUTES_CLASS_PATH = 'spec.volumeAttributesClassName'

/** Validates the `inlineVolumeSpec` of a VolumeAttachment. */
export function validateInlineVolumeSpec(errors: ErrorList, field: string, spec: VolumeSpec): void {
  const causes: ErrorList = []
  const context = 'in the context of inline volumes'
  for (const name of ['claimRef', 'capacity', 'nodeAffinity', 'storageClassName'] as const)
    if (spec[name] !== undefined) causes.push(fieldForbidden(`spec.${name}`, `may not be specified ${context}`))
  if (spec.csi === undefined) causes.push(fieldRequired('spec.csi', `has to be specified ${context}`))
  validateVolumeAccessModes(causes, spec)
  if ((spec.persistentVolumeReclaimPolicy ?? 'Retain') !== 'Retain')
    causes.push(fieldForbidden('spec.persistentVolumeReclaimPolicy', `may only be Retain ${context}`))
  validateSource(causes, spec)
  if ((spec.volumeMode ?? 'Filesystem') !== 'Filesystem')
    causes.push(fieldForbidden('spec.volumeMode', `may not specify volumeMode other than Filesystem ${context}`))
  for (const cause of causes) errors.push({ ...cause, field: field + cause.field.slice('spec'.length) })
}

function validateVolumeAccessModes(errors: ErrorList, { accessModes = [] }: VolumeSpec): void {
  if (accessModes.length === 0) errors.push(fieldRequired('spec.accessModes'))
  validateAccessModes(errors, accessModes)
}

/** A PersistentVolume's source, mode and node affinity are immutable. Unlike upstream, the error has no diff. */
export function validatePersistentVolumeUpdate(
  errors: ErrorList,
  next: PersistentVolume,
  previous: PersistentVolume,
  features: Features,
): void {
  validatePersistentVolume(errors, next, features)
  const [spec, old] = [next.spec ?? {}, previous.spec ?? {}]
  // The secret for expansion may be added later.
  const csi = old.csi?.controllerExpandSecretRef
    ? spec.csi
    : spec.csi && { ...spec.csi, controllerExpandSecretRef: undefined }
  const getSources = (volumeSpec: object) =>
    Object.fromEntries(Object.keys(PERSISTENT_VOLUME_SOURCES).map((name) => [name, Reflect.get(volumeSpec, name)]))
  if (!deepEqual(getSources({ ...spec, csi }), getSources(old)))
    errors.push(
      withChangedFields(
        fieldForbidden('spec.persistentvolumesource', 'spec.persistentvolumesource is immutable after creation'),
        getSources({ ...spec, csi }),
        getSources(old),
        'spec',
      ),
    )
  validateImmutableField(errors, 'volumeMode', spec.volumeMode, old.volumeMode)
  const isAffinityFixed = old.nodeAffinity !== undefined && !isEnabled(features, 'MutablePVNodeAffinity')
  if (isAffinityFixed && !deepEqual(spec.nodeAffinity, old.nodeAffinity)) {
    const detail = 'field is immutable, except for updating from beta label to GA'
    errors.push(
      withChangedFields(
        fieldInvalid('nodeAffinity', elideGoStruct('core.VolumeNodeAffinity'), detail),
        spec.nodeAffinity,
        old.nodeAffinity,
        'spec.nodeAffinity',
      ),
    )
  }
  if (old.volumeAttributesClassName !== undefined && spec.volumeAttributesClassName === undefined)
    errors.push(fieldForbidden(ATTRIBUTES_CLASS_PATH, 'update from non-nil value to nil is forbidden'))
}

function validateSource(errors: ErrorList, spec: VolumeSpec): void {
  const source = validateVolumeSource(errors, 'spec', spec, PERSISTENT_VOLUME_SOURCES)
  if (source === 'local' && spec.nodeAffinity === undefined)
    errors.push(fieldRequired('spec.nodeAffinity', 'Local volume requires node affinity'))
  const isRoot = /^\/+$/.test(spec.hostPath?.path ?? '')
  if (isRoot && spec.persistentVolumeReclaimPolicy === 'Recycle')
    errors.push(
      fieldForbidden('spec.persistentVolumeReclaimPolicy', "may not be 'recycle' for a hostPath mount of '/'"),
    )
}

function validateCapacity(errors: ErrorList, capacity: ResourceList): void {
  const names = Object.keys(capacity)
  if (names.length === 0) errors.push(fieldRequired('spec.capacity'))
  if (names.join() !== 'storage')
    errors.push(fieldNotSupported('spec.capacity', elideGoStruct('core.ResourceList'), ['storage']))
  for (const name of names) validatePositive(errors, `spec.capacity[${name}]`, capacity[name] as string)
}

function validateAccessModes(errors: ErrorList, modes: readonly string[]): void {
  for (const mode of modes)
    if (!ACCESS_MODES.includes(mode)) errors.push(fieldNotSupported('spec.accessModes', mode, ACCESS_MODES))
  const others = modes.filter((mode) => mode !== READ_WRITE_ONCE_POD && ACCESS_MODES.includes(mode))
  if (modes.includes(READ_WRITE_ONCE_POD) && others.length > 0)
    errors.push(fieldForbidden('spec.accessModes', 'may not use ReadWriteOncePod with other access modes'))
}

function validateVolumeMode(errors: ErrorList, mode: string | undefined): void {
  if (mode !== undefined && !VOLUME_MODES.includes(mode))
    errors.push(fieldNotSupported('spec.volumeMode', mode, VOLUME_MODES))
}

function validatePositive(errors: ErrorList, field: string, text: string): void {
  const quantity = parseQuantity(text)
  if (quantity !== undefined && quantity.nano <= 0n)
    errors.push(fieldInvalid(field, formatQuantity(quantity), 'must be greater than zero'))
}

type ClaimSpec = core.PersistentVolumeClaimSpec
export interface PersistentVolumeClaim extends ApiObject {
  readonly spec?: ClaimSpec
  readonly status?: { readonly phase?: string; readonly capacity?: ResourceList }
}

export function validatePersistentVolumeClaim(
  errors: ErrorList,
  { spec = {} }: Pick<PersistentVolumeClaim, 'spec'>,
): void {
  const { accessModes = [], resources, storageClassName = '' } = spec
  if (accessModes.length === 0) errors.push(fieldRequired('spec.accessModes', 'at least 1 access mode is required'))
  validateLabelSelector(errors, 'spec.selector', spec.selector)
  validateAccessModes(errors, accessModes)
  const storage = resources?.requests?.['storage']
  if (storage === undefined) errors.push(fieldRequired('spec.resources[storage]'))
  else validatePositive(errors, 'spec.resources[storage]', storage)
  if (storageClassName !== '')
    addInvalidFieldErrors(errors, 'spec.storageClassName', storageClassName, validateDns1123Subdomain(storageClassName))
  validateVolumeMode(errors, spec.volumeMode)
  validateDataSources(errors, spec)
  const { volumeAttributesClassName: name } = spec
  if (name) addInvalidFieldErrors(errors, ATTRIBUTES_CLASS_PATH, name, validateDns1123Subdomain(name))
}

const IMMUTABLE_SPEC_MESSAGE =
  'spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims'

/** A PVC's `volumeName` and `storageClassName` may be set once, and a bound PVC may request more storage. */
export function validatePersistentVolumeClaimUpdate(
  errors: ErrorList,
  next: PersistentVolumeClaim,
  previous: PersistentVolumeClaim,
): void {
  validatePersistentVolumeClaim(errors, next)
  const [spec, old] = [next.spec ?? {}, previous.spec ?? {}]
  const isBound = previous.status?.phase === 'Bound'
  const maskMutableFields = (claimSpec: ClaimSpec) => ({
    ...claimSpec,
    ...(old.volumeName ? {} : { volumeName: '' }),
    ...(old.storageClassName === undefined ? { storageClassName: '' } : {}),
    ...(isBound
      ? {
          resources: { ...claimSpec.resources, requests: { ...claimSpec.resources?.requests, storage: '' } },
          volumeAttributesClassName: '',
        }
      : {}),
  })
  if (!deepEqual(maskMutableFields(spec), maskMutableFields(old)))
    errors.push(
      withChangedFields(
        fieldForbidden('spec', IMMUTABLE_SPEC_MESSAGE),
        maskMutableFields(spec),
        maskMutableFields(old),
      ),
    )
  validateResize(errors, spec, previous)
  validateImmutableField(errors, 'volumeMode', spec.volumeMode, old.volumeMode)
}

const RESIZE_STATUSES = [
  'ControllerResizeInProgress',
  'ControllerResizeInfeasible',
  'NodeResizeInProgress',
  'NodeResizeInfeasible',
  'NodeResizePending',
]

export function validatePersistentVolumeClaimStatus(
  errors: ErrorList,
  { status = {} }: { readonly status?: core.PersistentVolumeClaimStatus },
  _previous: unknown,
  features: Features,
): void {
  const statusesPath = `status.allocatedResourceStatus${isEnabled(features, 'CorrectValidationPaths') ? 'es' : ''}`
  const validateAmount = (field: string, text: string | undefined): void => {
    if (text?.startsWith('-'))
      errors.push(fieldInvalid(field, parseQuantityValue(text), 'must be a valid resource quantity'))
  }
  const validateName = (field: string, name: string): void => {
    const messages = validateQualifiedName(name)
    addInvalidFieldErrors(errors, field, name, messages)
    const isNative = !name.includes('/') || name.includes('kubernetes.io/')
    if (messages.length === 0 && isNative && name !== 'storage')
      errors.push(fieldNotSupported(field, name, ['storage']))
  }
  for (const [name, text] of Object.entries(status.capacity ?? {})) validateAmount(`status.capacity[${name}]`, text)
  for (const [name, state] of Object.entries(status.allocatedResourceStatuses ?? {})) {
    validateName(statusesPath, name)
    if (!RESIZE_STATUSES.includes(state)) errors.push(fieldNotSupported(statusesPath, name, RESIZE_STATUSES))
  }
  for (const [name, text] of Object.entries(status.allocatedResources ?? {})) {
    validateName('status.allocatedResources', name)
    if (name === 'storage' || name.includes('/')) validateAmount(`status.allocatedResources[${name}]`, text)
  }
}

function validateResize(errors: ErrorList, spec: ClaimSpec, previous: PersistentVolumeClaim): void {
  const size = (claimSpec: ClaimSpec | undefined) => parseQuantity(claimSpec?.resources?.requests?.['storage'] ?? '0')
  const [next, old, actual] = [
    size(spec),
    size(previous.spec),
    parseQuantity(previous.status?.capacity?.['storage'] ?? '0'),
  ]
  if (next === undefined || old === undefined || compareQuantities(next, old) >= 0) return
  if (actual !== undefined && compareQuantities(next, actual) > 0) return
  errors.push(fieldForbidden('spec.resources.requests.storage', 'field can not be less than status.capacity'))
}

type StorageClass = ApiObject & Partial<storage.StorageClass>
/** A StorageClass's parameters, provisioner, reclaim policy and binding mode are immutable. */
export function validateStorageClassUpdate(errors: ErrorList, next: StorageClass, previous: StorageClass): void {
  validateStorageClass(errors, next)
  for (const name of ['parameters', 'provisioner', 'reclaimPolicy'] as const)
    if (!deepEqual(next[name] ?? null, previous[name] ?? null))
      errors.push(
        withChangedFields(fieldForbidden(name, `updates to ${name} are forbidden.`), next[name], previous[name]),
      )
  if (next.volumeBindingMode !== previous.volumeBindingMode)
    errors.push(fieldInvalid('volumeBindingMode', next.volumeBindingMode ?? '', FIELD_IMMUTABLE_MESSAGE))
}

const BINDING_MODES = ['Immediate', 'WaitForFirstConsumer']

export function validateStorageClass(errors: ErrorList, storageClass: StorageClass): void {
  const { provisioner = '', reclaimPolicy = '', volumeBindingMode: mode } = storageClass
  if (provisioner === '') errors.push(fieldRequired('provisioner'))
  else addInvalidFieldErrors(errors, 'provisioner', provisioner, validateQualifiedName(provisioner.toLowerCase()))
  if (Object.hasOwn(storageClass.parameters ?? {}, ''))
    errors.push(fieldInvalid('parameters', '', 'field can not be empty.'))
  if (reclaimPolicy !== '' && reclaimPolicy !== 'Delete' && reclaimPolicy !== 'Retain')
    errors.push(fieldNotSupported('reclaimPolicy', reclaimPolicy, ['Delete', 'Retain']))
  if (mode === undefined) errors.push(fieldRequired('volumeBindingMode'))
  else if (!BINDING_MODES.includes(mode)) errors.push(fieldNotSupported('volumeBindingMode', mode, BINDING_MODES))
  validateAllowedTopologies(errors, storageClass.allowedTopologies ?? [])
}
