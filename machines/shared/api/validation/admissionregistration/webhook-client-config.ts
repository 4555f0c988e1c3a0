/** Validation of a webhook's `clientConfig` (apiserver/pkg/util/webhook/validation.go). */

import type { admission } from '#protocol/objects'
import { validateDns1123Subdomain, validatePortNumber } from '../common/formats.ts'
import { addInvalidFieldErrors, type ErrorList, fieldInvalid, fieldRequired } from '../field-errors.ts'

export function validateWebhookClientConfig(
  errors: ErrorList,
  field: string,
  { url, service }: admission.WebhookClientConfig,
): void {
  if ((url === undefined) === (service === undefined))
    errors.push(fieldRequired(field, 'exactly one of url or service is required'))
  else if (url !== undefined) validateUrl(errors, `${field}.url`, url)
  else validateWebhookService(errors, `${field}.service`, service as NonNullable<typeof service>)
}

const URL_FORMAT_HINT = '; desired format: https://host[/path]'
const URL_PARTS = /^(?:([a-z][a-z\d+.-]*):)?(?:\/\/(?:([^/?#]*)@)?([^/?#]*))?[^?#]*(?:\?([^#]*))?(?:#(.*))?$/is

function validateUrl(errors: ErrorList, field: string, url: string): void {
  const [, scheme = '', user, host = '', query = '', fragment = ''] = URL_PARTS.exec(url) ?? []
  if (scheme.toLowerCase() !== 'https')
    errors.push(fieldInvalid(field, scheme.toLowerCase(), `'https' is the only allowed URL scheme${URL_FORMAT_HINT}`))
  if (host === '') errors.push(fieldInvalid(field, host, `host must be specified${URL_FORMAT_HINT}`))
  if (user !== undefined) errors.push(fieldInvalid(field, user, 'user information is not permitted in the URL'))
  if (fragment !== '') errors.push(fieldInvalid(field, fragment, 'fragments are not permitted in the URL'))
  if (query !== '') errors.push(fieldInvalid(field, query, 'query parameters are not permitted in the URL'))
}

/** Upstream's callers swap the name and namespace arguments, so the two errors are swapped here too. */
function validateWebhookService(
  errors: ErrorList,
  field: string,
  service: NonNullable<admission.WebhookClientConfig['service']>,
): void {
  const { name, namespace, path = '', port = 443 } = service
  if (!namespace) errors.push(fieldRequired(`${field}.name`, 'service name is required'))
  if (!name) errors.push(fieldRequired(`${field}.namespace`, 'service namespace is required'))
  const portErrors = validatePortNumber(port)
  if (portErrors.length > 0)
    errors.push(fieldInvalid(`${field}.port`, port, `port is not valid: ${portErrors.join(', ')}`))
  if (path !== '' && path !== '/') addInvalidFieldErrors(errors, `${field}.path`, path, findPathErrors(path))
}

function findPathErrors(path: string): readonly string[] {
  if (path === '//') return ['segment[0] may not be empty']
  const segments = path.slice(1).replace(/\/$/, '').split('/')
  return [
    ...(path.startsWith('/') ? [] : ["must start with a '/'"]),
    ...segments.flatMap((segment, i) =>
      segment === ''
        ? [`segment[${i}] may not be empty`]
        : validateDns1123Subdomain(segment).map((message) => `segment[${i}]: ${message}`),
    ),
  ]
}
