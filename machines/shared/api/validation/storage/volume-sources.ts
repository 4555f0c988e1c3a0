/** Validation of the volume sources that Pods and PersistentVolumes share, and of the in-tree drivers. */

import type { core } from '#protocol/objects'
import { formatInclusiveRangeError, validateDns1123Label } from '../common/formats.ts'
import type { ErrorList } from '../field-errors.ts'
import {
  addInvalidFieldErrors,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  validateOptionalEnum,
  validateRequiredFields,
} from '../field-errors.ts'
import { toGoStringSlice } from '../go-values.ts'
import { validateCsiDriverName } from './csi-drivers.ts'
import { validateCsiSecretReferences } from './references.ts'

type SourceValidator<T> = (errors: ErrorList, field: string, source: T) => void
/** Validators by the name of the source's field, in upstream's order. */
export type SourceValidators = Readonly<Record<string, SourceValidator<never>>>

/** The paths at which upstream reports a surplus source, where they differ from its field name. */
const SURPLUS_PATHS: Readonly<Record<string, string>> = { cephfs: 'cephFS', downwardAPI: 'downwarAPI' }

/** Validates the first source that `volume` sets and rejects the others. Returns the name of the first. */
export function validateVolumeSource(
  errors: ErrorList,
  field: string,
  volume: object,
  validators: SourceValidators,
): string | undefined {
  const sources = volume as Readonly<Record<string, never>>
  const [first, ...others] = Object.keys(validators).filter((name) => sources[name] !== undefined)
  if (first === undefined) errors.push(fieldRequired(field, 'must specify a volume type'))
  else {
    const path = first === 'gcePersistentDisk' ? 'persistentDisk' : first
    validators[first]?.(errors, `${field}.${path}`, sources[first] as never)
  }
  for (const name of others) {
    // Upstream does not count the sources before the `flexVolume` of a PersistentVolume.
    if (name === 'flexVolume' && validators === PERSISTENT_VOLUME_SOURCES)
      validators[name]?.(errors, `${field}.${name}`, sources[name] as never)
    else
      errors.push(fieldForbidden(`${field}.${SURPLUS_PATHS[name] ?? name}`, 'may not specify more than 1 volume type'))
  }
  return first
}

export const requireFields =
  (...names: readonly string[]): SourceValidator<Readonly<Record<string, unknown>>> =>
  (errors, field, source) =>
    validateRequiredFields(errors, field, source, names)

export function validateNoBacksteps(errors: ErrorList, field: string, path: string): void {
  if (path.split('/').includes('..')) errors.push(fieldInvalid(field, path, "must not contain '..'"))
}

const HOST_PATH_TYPES = [
  '',
  'BlockDevice',
  'CharDevice',
  'Directory',
  'DirectoryOrCreate',
  'File',
  'FileOrCreate',
  'Socket',
]

/** Validates a `hostPath` source, or a `local` one, which has no type. */
export const validateHostPath: SourceValidator<core.HostPathVolumeSource> = (errors, field, { path, type }) => {
  if (!path) return void errors.push(fieldRequired(`${field}.path`))
  validateNoBacksteps(errors, `${field}.path`, path)
  validateOptionalEnum(errors, `${field}.type`, type, HOST_PATH_TYPES)
}

export const validateNfs: SourceValidator<core.NFSVolumeSource> = (errors, field, source) => {
  validateRequiredFields(errors, field, source, ['server', 'path'])
  if (!source.path?.startsWith('/'))
    errors.push(fieldInvalid(`${field}.path`, source.path ?? '', 'must be an absolute path'))
}

function validateByte(errors: ErrorList, field: string, value = 0, reportedMinimum = 0): void {
  if (value < 0 || value > 255) errors.push(fieldInvalid(field, value, formatInclusiveRangeError(reportedMinimum, 255)))
}

export const validatePartitionedDisk =
  (idField: string): SourceValidator<{ readonly partition?: number }> =>
  (errors, field, source) => {
    requireFields(idField)(errors, field, source)
    validateByte(errors, `${field}.partition`, source.partition, 1)
  }

const ISCSI_NAMES: Readonly<Record<string, RegExp>> = {
  iqn: /iqn\.\d{4}-\d{2}\.[a-zA-Z\d.-]+:[^,;*&$|\s]+$/,
  eui: /^eui.[a-zA-Z\d]{16}$/,
  naa: /^naa.[a-zA-Z\d]{32}$/,
}

function validateIscsiName(errors: ErrorList, field: string, name: string): void {
  const pattern = ISCSI_NAMES[name.slice(0, 3)]
  if (pattern === undefined)
    errors.push(fieldInvalid(field, name, 'must be valid format starting with iqn, eui, or naa'))
  else if (!pattern.test(name)) errors.push(fieldInvalid(field, name, 'must be valid format'))
}

export const validateIscsi: SourceValidator<core.ISCSIVolumeSource> = (errors, field, source) => {
  validateRequiredFields(errors, field, source, ['targetPortal', 'iqn'])
  if (source.iqn) validateIscsiName(errors, `${field}.iqn`, source.iqn)
  validateByte(errors, `${field}.lun`, source.lun)
  const usesChap = source.chapAuthDiscovery === true || source.chapAuthSession === true
  if (usesChap && source.secretRef === undefined) errors.push(fieldRequired(`${field}.secretRef`))
  if (source.initiatorName !== undefined) validateIscsiName(errors, `${field}.initiatorname`, source.initiatorName)
}

export const validateFlocker: SourceValidator<core.FlockerVolumeSource> = (errors, field, source) => {
  const { datasetName: name, datasetUUID: uuid } = source
  if (!name && !uuid) errors.push(fieldRequired(field, 'one of datasetName and datasetUUID is required'))
  if (name && uuid)
    errors.push(fieldInvalid(field, 'resource', 'datasetName and datasetUUID can not be specified simultaneously'))
  if (name?.includes('/')) errors.push(fieldInvalid(`${field}.datasetName`, name, "must not contain '/'"))
}

type SecretReferenceFields = readonly ('name' | 'namespace')[]

export const validateCinder =
  (secretFields: SecretReferenceFields): SourceValidator<core.CinderPersistentVolumeSource> =>
  (errors, field, source) => {
    validateRequiredFields(errors, field, source, ['volumeID'])
    if (source.secretRef) validateRequiredFields(errors, `${field}.secretRef`, source.secretRef, secretFields)
  }

export const validateStorageOs =
  (secretFields: SecretReferenceFields): SourceValidator<core.StorageOSPersistentVolumeSource> =>
  (errors, field, source) => {
    validateRequiredFields(errors, field, source, ['volumeName'])
    for (const name of ['volumeName', 'volumeNamespace'] as const) {
      const value = source[name]
      if (value) addInvalidFieldErrors(errors, `${field}.${name}`, value, validateDns1123Label(value))
    }
    if (source.secretRef) validateRequiredFields(errors, `${field}.secretRef`, source.secretRef, secretFields)
  }

const REGISTRY_MESSAGE = 'must be a host:port pair or multiple pairs separated by commas'
/** What Go's `net.SplitHostPort` accepts. */
const IS_HOST_AND_PORT = /^([^:[\]]*|\[[^[\]]*\]):[^:[\]]*$/

export const validateQuobyte: SourceValidator<core.QuobyteVolumeSource> = (errors, field, source) => {
  const { registry, tenant = '' } = source
  if (!registry) errors.push(fieldRequired(`${field}.registry`, REGISTRY_MESSAGE))
  else if (tenant.length > 64)
    errors.push(fieldRequired(`${field}.tenant`, 'must be a UUID and may not exceed a length of 64 characters'))
  else if (!registry.split(',').every((pair) => IS_HOST_AND_PORT.test(pair)))
    errors.push(fieldInvalid(`${field}.registry`, registry, REGISTRY_MESSAGE))
  validateRequiredFields(errors, field, source, ['volume'])
}

export const validateFibreChannel: SourceValidator<core.FCVolumeSource> = (errors, field, source) => {
  const { targetWWNs, wwids, lun } = source
  if (!targetWWNs && !wwids)
    errors.push(fieldRequired(`${field}.targetWWNs`, 'must specify either targetWWNs or wwids, but not both'))
  if (!targetWWNs) return
  if (wwids) {
    const detail = 'targetWWNs and wwids can not be specified simultaneously'
    errors.push(fieldInvalid(`${field}.targetWWNs`, toGoStringSlice(targetWWNs), detail))
  }
  if (lun === undefined) errors.push(fieldRequired(`${field}.lun`, 'lun is required if targetWWNs is specified'))
  validateByte(errors, `${field}.lun`, lun)
}

export const validateFlexVolume: SourceValidator<core.FlexVolumeSource> = (errors, field, source) => {
  validateRequiredFields(errors, field, source, ['driver'])
  for (const key in source.options)
    if (/^([^/]*\.)?(kubernetes|k8s)\.io(\/|$)/i.test(key))
      errors.push(fieldInvalid(`${field}.options[${key}]`, key, 'kubernetes.io and k8s.io namespaces are reserved'))
}

const MANAGED_DISK_URI =
  '/subscriptions/{sub-id}/resourcegroups/{group-name}/providers/microsoft.compute/disks/{disk-id}'
const BLOB_DISK_URI = 'https://{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd'

export const validateAzureDisk: SourceValidator<core.AzureDiskVolumeSource> = (errors, field, source) => {
  const { cachingMode, kind, diskURI = '' } = source
  validateRequiredFields(errors, field, source, ['diskName', 'diskURI'])
  validateOptionalEnum(errors, `${field}.cachingMode`, cachingMode, ['None', 'ReadOnly', 'ReadWrite'])
  validateOptionalEnum(errors, `${field}.kind`, kind, ['Dedicated', 'Managed', 'Shared'])
  const form = kind === 'Managed' ? MANAGED_DISK_URI : BLOB_DISK_URI
  if (!diskURI.startsWith(form.slice(0, form.indexOf('{'))))
    errors.push(fieldNotSupported(`${field}.diskURI`, diskURI, [form]))
}

export const PERSISTENT_VOLUME_SOURCES: SourceValidators = {
  hostPath: validateHostPath,
  gcePersistentDisk: validatePartitionedDisk('pdName'),
  awsElasticBlockStore: validatePartitionedDisk('volumeID'),
  glusterfs: (errors, field, source: core.GlusterfsPersistentVolumeSource) => {
    validateRequiredFields(errors, field, source, ['endpoints', 'path'])
    const { endpointsNamespace: namespace } = source
    if (namespace !== undefined)
      addInvalidFieldErrors(errors, `${field}.endpointsNamespace`, namespace, validateDns1123Label(namespace))
  },
  flocker: validateFlocker,
  nfs: validateNfs,
  rbd: requireFields('monitors', 'image'),
  quobyte: validateQuobyte,
  cephfs: requireFields('monitors'),
  iscsi: (errors, field, source: core.ISCSIPersistentVolumeSource) => {
    validateIscsi(errors, field, source)
    if (source.secretRef) validateRequiredFields(errors, `${field}.secretRef`, source.secretRef, ['name'])
  },
  cinder: validateCinder(['name', 'namespace']),
  fc: validateFibreChannel,
  flexVolume: validateFlexVolume,
  azureFile: (errors, field, source: core.AzureFilePersistentVolumeSource) => {
    validateRequiredFields(errors, field, source, ['secretName', 'shareName'])
    if (source.secretNamespace === '') errors.push(fieldRequired(`${field}.secretNamespace`))
  },
  vsphereVolume: requireFields('volumePath'),
  photonPersistentDisk: requireFields('pdID'),
  portworxVolume: requireFields('volumeID'),
  azureDisk: validateAzureDisk,
  scaleIO: requireFields('gateway', 'system', 'volumeName'),
  local: validateHostPath,
  storageos: validateStorageOs(['name', 'namespace']),
  csi: (errors, field, source: core.CSIPersistentVolumeSource) => {
    validateCsiDriverName(errors, `${field}.driver`, source.driver)
    validateRequiredFields(errors, field, source, ['volumeHandle'])
    validateCsiSecretReferences(errors, field, source)
  },
}
