/** Validation of ConfigMaps and Secrets. */

import { deepEqual } from '#base/collections/equality'
import { getOwnProperty } from '#base/collections/own-property'
import { decodeBase64, getBase64DecodedLength } from '#base/encoding/base64'
import type { ConfigMap, Secret } from '#protocol/objects'
import { validateConfigMapKey } from '../common/formats.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  FIELD_IMMUTABLE_MESSAGE,
  fieldForbidden,
  fieldInvalid,
  fieldRequired,
  fieldTooLong,
  withChangedFields,
} from '../field-errors.ts'

const MAX_DATA_BYTES = 1_024 * 1_024
type StringMap = Readonly<Record<string, string>>

export function validateConfigMap(errors: ErrorList, { data = {}, binaryData = {} }: ConfigMap): void {
  let size = 0
  for (const key in data) {
    addInvalidFieldErrors(errors, `data[${key}]`, key, validateConfigMapKey(key))
    if (Object.hasOwn(binaryData, key))
      errors.push(fieldInvalid(`data[${key}]`, key, 'duplicate of key present in binaryData'))
    size += (data[key] as string).length
  }
  for (const key in binaryData) {
    addInvalidFieldErrors(errors, `binaryData[${key}]`, key, validateConfigMapKey(key))
    size += getBase64DecodedLength(binaryData[key] as string)
  }
  if (size > MAX_DATA_BYTES) errors.push(fieldTooLong('[]', MAX_DATA_BYTES))
}

type ImmutableData = { readonly immutable?: boolean; readonly data?: StringMap; readonly binaryData?: StringMap }
const IMMUTABLE_DATA_MESSAGE = 'field is immutable when `immutable` is set'

export function validateImmutableData(errors: ErrorList, next: ImmutableData, previous: ImmutableData): void {
  if (previous.immutable !== true) return
  if (next.immutable !== true) errors.push(fieldForbidden('immutable', IMMUTABLE_DATA_MESSAGE))
  if (!deepEqual(next.data ?? {}, previous.data ?? {}))
    errors.push(withChangedFields(fieldForbidden('data', IMMUTABLE_DATA_MESSAGE), next.data, previous.data))
  if (!deepEqual(next.binaryData ?? {}, previous.binaryData ?? {}))
    errors.push(
      withChangedFields(fieldForbidden('binaryData', IMMUTABLE_DATA_MESSAGE), next.binaryData, previous.binaryData),
    )
}

export function validateSecret(errors: ErrorList, { metadata, type, data = {} }: Secret): void {
  let size = 0
  for (const key in data) {
    addInvalidFieldErrors(errors, `data[${key}]`, key, validateConfigMapKey(key))
    size += getBase64DecodedLength(data[key] as string)
  }
  if (size > MAX_DATA_BYTES) errors.push(fieldTooLong('data', MAX_DATA_BYTES))
  const serviceAccountAnnotation = 'kubernetes.io/service-account.name'
  if (type === 'kubernetes.io/service-account-token' && !metadata.annotations?.[serviceAccountAnnotation]) {
    errors.push(fieldRequired(`metadata.annotations[${serviceAccountAnnotation}]`))
  }
  validateSecretData(errors, type ?? '', data)
}

function validateSecretData(errors: ErrorList, type: string, data: StringMap): void {
  switch (type) {
    case 'kubernetes.io/dockercfg':
      return validateJson(errors, '.dockercfg', data)
    case 'kubernetes.io/dockerconfigjson':
      return validateJson(errors, '.dockerconfigjson', data)
    case 'kubernetes.io/basic-auth':
      return data.username === undefined && data.password === undefined
        ? validateRequiredKeys(errors, ['username', 'password'], data)
        : undefined
    case 'kubernetes.io/ssh-auth':
      return data['ssh-privatekey'] ? undefined : void errors.push(fieldRequired('data[ssh-privatekey]'))
    case 'kubernetes.io/tls':
      return validateRequiredKeys(errors, ['tls.crt', 'tls.key'], data)
    default:
  }
}

function validateRequiredKeys(errors: ErrorList, keys: readonly string[], data: StringMap): void {
  for (const key of keys) if (getOwnProperty(data, key) === undefined) errors.push(fieldRequired(`data[${key}]`))
}

function validateJson(errors: ErrorList, key: string, data: StringMap): void {
  const encoded = getOwnProperty(data, key)
  if (encoded === undefined) {
    errors.push(fieldRequired(`data[${key}]`))
    return
  }
  const message = findJsonObjectError(String.fromCharCode(...decodeBase64(encoded).bytes))
  if (message !== undefined) errors.push(fieldInvalid(`data[${key}]`, '<secret contents redacted>', message))
}

/** Returns Go's unmarshal error if `text` is not a JSON object. */
function findJsonObjectError(text: string): string | undefined {
  try {
    const value: unknown = JSON.parse(text)
    const isMap = typeof value === 'object' && !Array.isArray(value)
    return isMap
      ? undefined
      : `json: cannot unmarshal ${Array.isArray(value) ? 'array' : typeof value} into Go value of type map[string]interface {}`
  } catch {
    const first = text.trimStart()[0]
    return first === undefined
      ? 'unexpected end of JSON input'
      : `invalid character '${first}' looking for beginning of value`
  }
}

/** Validates the immutable fields of a Secret. The caller runs `validateSecret` afterwards. */
export function validateSecretUpdate(errors: ErrorList, next: Secret, previous: Secret): void {
  if (next.type !== previous.type) errors.push(fieldInvalid('type', next.type ?? '', FIELD_IMMUTABLE_MESSAGE))
  validateImmutableData(errors, next, previous)
}
