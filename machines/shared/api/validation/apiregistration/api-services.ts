/** Validation of APIServices (kube-aggregator/pkg/apis/apiregistration/validation). */

import { getBase64DecodedLength } from '#base/encoding/base64'
import type { ApiObject } from '#protocol/objects'
import {
  validateDns1035Label,
  validateDns1123Subdomain,
  validatePathSegmentName,
  validatePortNumber,
} from '../common/formats.ts'
import { addInvalidFieldErrors, type ErrorList, fieldInvalid, fieldRequired } from '../field-errors.ts'

interface APIService extends ApiObject {
  readonly spec?: {
    readonly group?: string
    readonly version?: string
    readonly groupPriorityMinimum?: number
    readonly versionPriority?: number
    readonly caBundle?: string
    readonly insecureSkipTLSVerify?: boolean
    readonly service?: { readonly namespace?: string; readonly name?: string; readonly port?: number }
  }
}
type ApiServiceSpec = NonNullable<APIService['spec']>

/** Ports `ValidateAPIService`. The caller runs the generic ObjectMeta validation first. */
export function validateApiService(errors: ErrorList, { metadata, spec = {} }: APIService): void {
  const { group = '', version = '', groupPriorityMinimum = 0, versionPriority = 0 } = spec
  const name = `${version}.${group}`
  for (const field of ['generateName', 'name'] as const) {
    const value = metadata[field]
    if (value && value !== name && validatePathSegmentName(value).length === 0)
      errors.push(
        fieldInvalid(`metadata.${field}`, value, `must be \`spec.version+"."+spec.group\`: ${JSON.stringify(name)}`),
      )
  }
  if (group !== '') addInvalidFieldErrors(errors, 'spec.group', group, validateDns1123Subdomain(group))
  else if (version !== 'v1')
    errors.push(fieldRequired('spec.group', 'only v1 may have an empty group and it better be legacy kube'))
  addInvalidFieldErrors(errors, 'spec.version', version, validateDns1035Label(version))
  validatePriority(errors, 'spec.groupPriorityMinimum', groupPriorityMinimum, 20_000)
  validatePriority(errors, 'spec.versionPriority', versionPriority, 1_000)
  validateBackend(errors, spec)
}

function validatePriority(errors: ErrorList, field: string, priority: number, max: number): void {
  if (priority <= 0 || priority > max)
    errors.push(fieldInvalid(field, priority, `must be positive and less than ${max}`))
}

/** Validates the backend of an APIService: either the local API server or a Service. */
function validateBackend(
  errors: ErrorList,
  { service, caBundle = '', insecureSkipTLSVerify = false }: ApiServiceSpec,
): void {
  const rejectInsecure = (reason: string): unknown =>
    insecureSkipTLSVerify && errors.push(fieldInvalid('spec.insecureSkipTLSVerify', insecureSkipTLSVerify, reason))
  if (service === undefined) {
    const detail = 'local APIServices may not have a caBundle'
    if (caBundle !== '') errors.push(fieldInvalid('spec.caBundle', `${getBase64DecodedLength(caBundle)} bytes`, detail))
    rejectInsecure('local APIServices may not have insecureSkipTLSVerify')
    return
  }
  const { namespace, name, port = 0 } = service
  if (!namespace) errors.push(fieldRequired('spec.service.namespace'))
  if (!name) errors.push(fieldRequired('spec.service.name'))
  const portErrors = validatePortNumber(port)
  if (portErrors.length > 0)
    errors.push(fieldInvalid('spec.service.port', port, `port is not valid: ${portErrors.join(', ')}`))
  if (caBundle !== '') rejectInsecure('may not be true if caBundle is present')
}
