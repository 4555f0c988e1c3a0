/** Validation of Pod volumes. */

import type { core } from '#protocol/objects'
import { validateCertificateProjections } from '../../certificates/pod-certificates.ts'
import { validateDns1123Label, validateDns1123Subdomain } from '../../common/formats.ts'
import { validateTemplateMetadata } from '../../common/metadata.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldRequired,
  memoizeValidator,
  validateNested,
  validateRequiredEnum,
  validateRequiredFields,
} from '../../field-errors.ts'
import { validateCsiDriverName } from '../../storage/csi-drivers.ts'
import { validatePersistentVolumeClaim } from '../../storage/persistent-volumes.ts'
import { validateInlineCsiSecretReference } from '../../storage/references.ts'
import type { SourceValidators } from '../../storage/volume-sources.ts'
import {
  requireFields,
  validateAzureDisk,
  validateCinder,
  validateFibreChannel,
  validateFlexVolume,
  validateFlocker,
  validateHostPath,
  validateIscsi,
  validateNfs,
  validateNoBacksteps,
  validatePartitionedDisk,
  validateQuobyte,
  validateStorageOs,
  validateVolumeSource,
} from '../../storage/volume-sources.ts'
import {
  DOWNWARD_API_VOLUME_FIELD_PATHS,
  validateObjectFieldSelector,
  validateResourceFieldSelector,
} from './environment.ts'

/** @returns The names of the valid volumes, which are the only ones that containers may mount. */
export function validateVolumes(
  errors: ErrorList,
  field: string,
  volumes: readonly core.Volume[] | undefined,
): ReadonlySet<string> {
  const names = new Set<string>()
  for (const [i, volume] of (volumes ?? []).entries()) {
    const childPath = `${field}[${i}]`
    const volumeErrors: ErrorList = []
    validateVolumeSource(volumeErrors, childPath, volume, VOLUME_SOURCES)
    if (!volume.name) volumeErrors.push(fieldRequired(`${childPath}.name`))
    else addInvalidFieldErrors(volumeErrors, `${childPath}.name`, volume.name, validateDns1123Label(volume.name))
    if (names.has(volume.name)) volumeErrors.push(fieldDuplicate(`${childPath}.name`, volume.name))
    if (volumeErrors.length === 0) names.add(volume.name)
    else errors.push(...volumeErrors)
  }
  return names
}

const VOLUME_SOURCES: SourceValidators = {
  emptyDir: (errors, field, { sizeLimit = '0' }: core.EmptyDirVolumeSource) => {
    if (String(sizeLimit).startsWith('-'))
      errors.push(fieldForbidden(`${field}.sizeLimit`, 'SizeLimit field must be a valid resource quantity'))
  },
  hostPath: validateHostPath,
  gitRepo: (errors, field, source: core.GitRepoVolumeSource) => {
    validateRequiredFields(errors, field, source, ['repository'])
    validateLocalDescendingPath(errors, `${field}.directory`, source.directory ?? '')
  },
  gcePersistentDisk: validatePartitionedDisk('pdName'),
  awsElasticBlockStore: validatePartitionedDisk('volumeID'),
  secret: (errors, field, source: core.SecretVolumeSource) => {
    validateRequiredFields(errors, field, source, ['secretName'])
    validateItems(errors, field, source)
  },
  nfs: validateNfs,
  iscsi: validateIscsi,
  glusterfs: requireFields('endpoints', 'path'),
  flocker: validateFlocker,
  persistentVolumeClaim: requireFields('claimName'),
  rbd: requireFields('monitors', 'image'),
  cinder: validateCinder(['name']),
  cephfs: requireFields('monitors'),
  quobyte: validateQuobyte,
  downwardAPI: validateDownwardApiVolume,
  fc: validateFibreChannel,
  flexVolume: validateFlexVolume,
  configMap: (errors, field, source: core.ConfigMapVolumeSource) => {
    validateRequiredFields(errors, field, source, ['name'])
    validateItems(errors, field, source)
  },
  azureFile: requireFields('secretName', 'shareName'),
  vsphereVolume: requireFields('volumePath'),
  photonPersistentDisk: requireFields('pdID'),
  portworxVolume: requireFields('volumeID'),
  azureDisk: validateAzureDisk,
  storageos: validateStorageOs(['name']),
  projected: (errors, field, source: core.ProjectedVolumeSource) => validateProjected(errors, field, source),
  scaleIO: requireFields('gateway', 'system', 'volumeName'),
  csi: (errors, field, source: core.CSIVolumeSource) => {
    validateCsiDriverName(errors, `${field}.driver`, source.driver ?? '')
    validateInlineCsiSecretReference(errors, field, source)
  },
  ephemeral: validateEphemeralVolume,
  image: (errors, field, { pullPolicy }: NonNullable<core.Volume['image']>) =>
    validateRequiredEnum(errors, `${field}.pullPolicy`, pullPolicy, ['Always', 'IfNotPresent', 'Never']),
}

function validateEphemeralVolume(errors: ErrorList, parent: string, source: core.EphemeralVolumeSource): void {
  const field = `${parent}.volumeClaimTemplate`
  const { volumeClaimTemplate: template } = source
  if (template === undefined) return void errors.push(fieldRequired(field))
  validateTemplateMetadata(errors, `${field}.metadata`, template.metadata)
  validateNested(errors, field, (causes) => validatePersistentVolumeClaim(causes, template))
}

/** The claim of an ephemeral volume is named after its Pod. */
export function validateEphemeralClaimNames(
  errors: ErrorList,
  podName: string,
  volumes: readonly core.Volume[] = [],
): void {
  const claimNames = volumes.flatMap(({ name, ephemeral }) => (ephemeral ? [`${podName}-${name}`] : []))
  if (!podName || claimNames.length === 0) return
  for (const [i, { name, ephemeral, persistentVolumeClaim }] of volumes.entries()) {
    const field = `spec.volumes[${i}]`
    const claim = `${podName}-${name}`
    const isChecked = ephemeral !== undefined && !errors.some((error) => error.field.startsWith(`${field}.`))
    for (const message of isChecked ? validateDns1123Subdomain(claim) : [])
      errors.push(fieldInvalid(`${field}.name`, name, `PVC name ${JSON.stringify(claim)}: ${message}`))
    const { claimName = '' } = persistentVolumeClaim ?? {}
    if (!claimNames.includes(claimName)) continue
    const detail = 'must not reference a PVC that gets created for an ephemeral volume'
    errors.push(fieldInvalid(`${field}.persistentVolumeClaim.claimName`, claimName, detail))
  }
}

const INVALID_MODE_MESSAGE = 'must be a number between 0 and 0777 (octal), both inclusive'
function validateMode(errors: ErrorList, field: string, mode: number | undefined): void {
  if (mode !== undefined && (mode < 0 || mode > 0o777)) errors.push(fieldInvalid(field, mode, INVALID_MODE_MESSAGE))
}

type Items = { readonly defaultMode?: number; readonly items?: readonly core.KeyToPath[] }
function validateItems(errors: ErrorList, field: string, { defaultMode, items = [] }: Items): void {
  validateMode(errors, `${field}.defaultMode`, defaultMode)
  for (const [i, item] of items.entries()) validateItem(errors, `${field}.items[${i}]`, item)
}

function validateItem(errors: ErrorList, field: string, { key, path, mode }: core.KeyToPath): void {
  if (!key) errors.push(fieldRequired(`${field}.key`))
  if (!path) errors.push(fieldRequired(`${field}.path`))
  validateLocalPath(errors, `${field}.path`, path ?? '')
  validateMode(errors, `${field}.mode`, mode)
}

export function validateLocalDescendingPath(errors: ErrorList, field: string, path: string): void {
  if (path.startsWith('/')) errors.push(fieldInvalid(field, path, 'must be a relative path'))
  validateNoBacksteps(errors, field, path)
}
/** File names that start with `..` are reserved for the kubelet. */
function validateLocalPath(errors: ErrorList, field: string, path: string): void {
  validateLocalDescendingPath(errors, field, path)
  if (path.startsWith('..') && !path.startsWith('../'))
    errors.push(fieldInvalid(field, path, "must not start with '..'"))
}

function validateDownwardApiVolume(
  errors: ErrorList,
  field: string,
  { defaultMode, items = [] }: core.DownwardAPIVolumeSource,
): void {
  validateMode(errors, `${field}.defaultMode`, defaultMode)
  for (const item of items) validateDownwardFile(errors, field, item)
}

function validateDownwardFile(
  errors: ErrorList,
  field: string,
  { path, fieldRef, resourceFieldRef, mode }: core.DownwardAPIVolumeFile,
): void {
  if (!path) errors.push(fieldRequired(`${field}.path`))
  validateLocalPath(errors, `${field}.path`, path ?? '')
  if (fieldRef !== undefined) {
    validateObjectFieldSelector(errors, `${field}.fieldRef`, fieldRef, DOWNWARD_API_VOLUME_FIELD_PATHS)
    if (resourceFieldRef !== undefined)
      errors.push(fieldInvalid(field, 'resource', 'fieldRef and resourceFieldRef can not be specified simultaneously'))
  } else if (resourceFieldRef !== undefined)
    validateResourceFieldSelector(errors, `${field}.resourceFieldRef`, resourceFieldRef, true)
  else errors.push(fieldRequired(field, 'one of fieldRef and resourceFieldRef is required'))
  validateMode(errors, `${field}.mode`, mode)
}

const MIN_TOKEN_EXPIRATION_SECONDS = 600
const validateProjected = memoizeValidator<core.ProjectedVolumeSource>((errors, field, { defaultMode, sources }) => {
  validateMode(errors, `${field}.defaultMode`, defaultMode)
  const paths = new Set<string>()
  const registerPath = (path: string | undefined, reportedValue: string): void => {
    if (!path) return
    if (paths.has(path)) errors.push(fieldInvalid(field, reportedValue, 'conflicting duplicate paths'))
    paths.add(path)
  }
  for (const [i, source] of (sources ?? []).entries()) {
    const childPath = `${field}.sources[${i}]`
    for (const kind of ['secret', 'configMap'] as const) {
      const { name = '', items = [] } = source[kind] ?? {}
      if (source[kind] !== undefined && name === '') errors.push(fieldRequired(`${childPath}.${kind}.name`))
      for (const [j, item] of items.entries()) {
        validateItem(errors, `${childPath}.${kind}.items[${j}]`, item)
        registerPath(item.path, name)
      }
    }
    for (const item of source.downwardAPI?.items ?? []) {
      validateDownwardFile(errors, `${childPath}.downwardAPI`, item)
      registerPath(item.path, item.path)
    }
    if (source.serviceAccountToken !== undefined) validateToken(errors, field, childPath, source.serviceAccountToken)
    validateCertificateProjections(errors, childPath, source)
    if (Object.values(source).filter((value) => value !== undefined).length > 1) {
      errors.push(fieldForbidden(childPath, 'may not specify more than 1 volume type per source'))
    }
  }
})

function validateToken(
  errors: ErrorList,
  field: string,
  sourcePath: string,
  { expirationSeconds = 3_600, path }: core.ServiceAccountTokenProjection,
): void {
  if (expirationSeconds < MIN_TOKEN_EXPIRATION_SECONDS) {
    errors.push(
      fieldInvalid(
        `${sourcePath}.serviceAccountToken.expirationSeconds`,
        expirationSeconds,
        'may not specify a duration less than 10 minutes',
      ),
    )
  }
  if (expirationSeconds > 2 ** 32) {
    const detail = 'may not specify a duration larger than 2^32 seconds'
    errors.push(fieldInvalid(`${sourcePath}.serviceAccountToken.expirationSeconds`, expirationSeconds, detail))
  }
  if (!path) errors.push(fieldRequired(`${field}.path`))
  else validateLocalPath(errors, `${field}.path`, path)
}
