/** Validation of container environment variables and their sources. */

import { getOwnProperty } from '#base/collections/own-property'
import type { core } from '#protocol/objects'
import {
  validateConfigMapKey,
  validateDns1123Subdomain,
  validateQualifiedName,
  validateRelaxedEnvVarName,
} from '../../common/formats.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldInvalid,
  fieldNotFound,
  fieldNotSupported,
  fieldRequired,
  memoizeValidator,
} from '../../field-errors.ts'

export const validateEnv = memoizeValidator<readonly core.EnvVar[]>((errors, field, variables) => {
  for (const [i, variable] of variables.entries()) {
    const childPath = `${field}[${i}]`
    if (!variable.name) errors.push(fieldRequired(`${childPath}.name`))
    else addInvalidFieldErrors(errors, `${childPath}.name`, variable.name, validateRelaxedEnvVarName(variable.name))
    if (variable.valueFrom !== undefined)
      validateEnvVarValueFrom(errors, `${childPath}.valueFrom`, variable, variable.valueFrom)
  }
})

function validateEnvVarValueFrom(
  errors: ErrorList,
  field: string,
  { value }: core.EnvVar,
  source: core.EnvVarSource,
): void {
  const { fieldRef, resourceFieldRef, configMapKeyRef, secretKeyRef, fileKeyRef } = source
  if (fieldRef !== undefined)
    validateObjectFieldSelector(errors, `${field}.fieldRef`, fieldRef, DOWNWARD_API_ENV_FIELD_PATHS)
  if (resourceFieldRef !== undefined)
    validateResourceFieldSelector(errors, `${field}.resourceFieldRef`, resourceFieldRef, false)
  if (configMapKeyRef !== undefined) validateKeySelector(errors, `${field}.configMapKeyRef`, configMapKeyRef)
  if (secretKeyRef !== undefined) validateKeySelector(errors, `${field}.secretKeyRef`, secretKeyRef)
  if (fileKeyRef !== undefined) validateFileKeySelector(errors, `${field}.fileKeyRef`, fileKeyRef)
  const count = [fieldRef, resourceFieldRef, configMapKeyRef, secretKeyRef, fileKeyRef].filter(
    (ref) => ref !== undefined,
  ).length
  if (count === 0) {
    errors.push(
      fieldInvalid(
        field,
        '',
        'must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef` or `secretKeyRef`',
      ),
    )
  } else if (value) errors.push(fieldInvalid(field, '', 'may not be specified when `value` is not empty'))
  else if (count > 1) errors.push(fieldInvalid(field, '', 'may not have more than one field specified at a time'))
}

function validateFileKeySelector(errors: ErrorList, field: string, selector: core.FileKeySelector): void {
  for (const name of ['key', 'volumeName', 'path'] as const)
    if (!selector[name]) errors.push(fieldRequired(`${field}.${name}`))
  if (selector.key) addInvalidFieldErrors(errors, `${field}.key`, selector.key, validateRelaxedEnvVarName(selector.key))
  if (selector.path?.split('/').includes('..'))
    errors.push(fieldInvalid(`${field}.path`, selector.path, "must not contain '..'"))
}

/** An env file must be in an emptyDir volume of the pod. */
export function validateEnvFileVolumes(
  errors: ErrorList,
  field: string,
  { env = [] }: Pick<core.Container, 'env'>,
  volumes: readonly core.Volume[] = [],
): void {
  for (const [i, { valueFrom }] of env.entries()) {
    if (valueFrom?.fileKeyRef === undefined) continue
    const { volumeName = '' } = valueFrom.fileKeyRef
    const path = `${field}.env[${i}].valueFrom.fileKeyRef.volumeName`
    const volume = volumes.find(({ name }) => name === volumeName)
    if (volume === undefined) errors.push(fieldNotFound(path, volumeName))
    else if (volume.emptyDir === undefined)
      errors.push(fieldInvalid(path, volumeName, 'referenced volume must be of type emptyDir'))
  }
}

function validateKeySelector(errors: ErrorList, field: string, { name = '', key }: core.ConfigMapKeySelector): void {
  addInvalidFieldErrors(errors, `${field}.name`, name, validateDns1123Subdomain(name))
  if (!key) errors.push(fieldRequired(`${field}.key`))
  else addInvalidFieldErrors(errors, `${field}.key`, key, validateConfigMapKey(key))
}

const DOWNWARD_API_ENV_FIELD_PATHS = [
  'metadata.name',
  'metadata.namespace',
  'metadata.uid',
  'spec.nodeName',
  'spec.serviceAccountName',
  'status.hostIP',
  'status.hostIPs',
  'status.podIP',
  'status.podIPs',
]
export const DOWNWARD_API_VOLUME_FIELD_PATHS = [
  'metadata.annotations',
  'metadata.labels',
  'metadata.name',
  'metadata.namespace',
  'metadata.uid',
]
/** All field paths that the downward API recognizes (`ConvertDownwardAPIFieldLabel`). */
const DOWNWARD_API_FIELD_PATHS: ReadonlySet<string> = new Set([
  ...DOWNWARD_API_ENV_FIELD_PATHS,
  ...DOWNWARD_API_VOLUME_FIELD_PATHS,
  'spec.restartPolicy',
  'spec.schedulerName',
  'status.phase',
  'spec.host',
])

export function validateObjectFieldSelector(
  errors: ErrorList,
  field: string,
  { apiVersion, fieldPath }: core.ObjectFieldSelector,
  allowed: readonly string[],
): void {
  if (!apiVersion) errors.push(fieldRequired(`${field}.apiVersion`))
  else if (!fieldPath) errors.push(fieldRequired(`${field}.fieldPath`))
  else if (apiVersion !== 'v1') {
    const detail = `error converting fieldPath: unsupported pod version: ${apiVersion}`
    errors.push(fieldInvalid(`${field}.fieldPath`, fieldPath, detail))
  } else {
    const [, path, subscript] = /^(.*)\['([^']*)'\]$/.exec(fieldPath) ?? []
    if (subscript !== undefined) validateSubscript(errors, field, path as string, subscript)
    else if (!DOWNWARD_API_FIELD_PATHS.has(fieldPath)) {
      errors.push(
        fieldInvalid(
          `${field}.fieldPath`,
          fieldPath,
          `error converting fieldPath: field label not supported: ${fieldPath}`,
        ),
      )
    } else if (!allowed.includes(fieldPath)) errors.push(fieldNotSupported(`${field}.fieldPath`, fieldPath, allowed))
  }
}

function validateSubscript(errors: ErrorList, field: string, path: string, subscript: string): void {
  if (path === 'metadata.annotations')
    addInvalidFieldErrors(errors, field, subscript.toLowerCase(), validateQualifiedName(subscript.toLowerCase()))
  else if (path === 'metadata.labels') addInvalidFieldErrors(errors, field, subscript, validateQualifiedName(subscript))
  else
    errors.push(
      fieldInvalid(
        `${field}.fieldPath`,
        `${path}['${subscript}']`,
        `error converting fieldPath: field label does not support subscript: ${path}`,
      ),
    )
}

const RESOURCES = [
  'limits.cpu',
  'limits.ephemeral-storage',
  'limits.memory',
  'requests.cpu',
  'requests.ephemeral-storage',
  'requests.memory',
]
const DIVISORS: Readonly<Record<string, readonly string[]>> = {
  cpu: ['1', '1m'],
  memory: ['1', '1E', '1Ei', '1G', '1Gi', '1Ki', '1M', '1Mi', '1P', '1Pi', '1T', '1Ti', '1k'],
  'ephemeral-storage': ['1', '1E', '1Ei', '1G', '1Gi', '1Ki', '1M', '1Mi', '1P', '1Pi', '1T', '1Ti', '1k'],
}

export function validateResourceFieldSelector(
  errors: ErrorList,
  field: string,
  { containerName, resource, divisor }: core.ResourceFieldSelector,
  inVolume: boolean,
): void {
  const hugePages = resource?.startsWith('limits.hugepages-') || resource?.startsWith('requests.hugepages-')
  if (inVolume && !containerName) errors.push(fieldRequired(`${field}.containerName`))
  else if (!resource) errors.push(fieldRequired(`${field}.resource`))
  else if (!RESOURCES.includes(resource) && !hugePages)
    errors.push(fieldNotSupported(`${field}.resource`, resource, RESOURCES))
  const allowed = getOwnProperty(DIVISORS, (resource ?? '').slice((resource ?? '').indexOf('.') + 1))
  const divisorText = String(divisor ?? '0')
  if (allowed !== undefined && divisorText !== '0' && !allowed.includes(divisorText)) {
    const name = resource.slice(resource.indexOf('.') + 1)
    errors.push(
      fieldInvalid(
        `${field}.divisor`,
        divisorText,
        `only divisor's values ${allowed.slice(0, 2).join(' and ')} are supported with the ${name} resource`,
      ),
    )
  }
}

export function validateEnvFrom(
  errors: ErrorList,
  field: string,
  sources: readonly core.EnvFromSource[] | undefined,
): void {
  for (const [i, { prefix, configMapRef, secretRef }] of (sources ?? []).entries()) {
    const childPath = `${field}[${i}]`
    if (prefix) addInvalidFieldErrors(errors, `${childPath}.prefix`, prefix, validateRelaxedEnvVarName(prefix))
    if (configMapRef !== undefined) validateReference(errors, `${childPath}.configMapRef`, configMapRef.name)
    if (secretRef !== undefined) validateReference(errors, `${childPath}.secretRef`, secretRef.name)
    const count = [configMapRef, secretRef].filter((ref) => ref !== undefined).length
    if (count === 0) errors.push(fieldInvalid(field, '', 'must specify one of: `configMapRef` or `secretRef`'))
    else if (count > 1) errors.push(fieldInvalid(field, '', 'may not have more than one field specified at a time'))
  }
}

function validateReference(errors: ErrorList, field: string, name: string | undefined): void {
  if (!name) errors.push(fieldRequired(`${field}.name`))
  else addInvalidFieldErrors(errors, `${field}.name`, name, validateDns1123Subdomain(name))
}
