/** CEL's named string formats, such as `format.dns1123Label()` (k8s.io/apiserver/pkg/cel/library/format.go). */

import { getOwnProperty } from '#base/collections/own-property'
import { formatRfc3339, parseTime } from '#base/time/time'
import {
  validateDns1035Label,
  validateDns1123Label,
  validateDns1123Subdomain,
  validateLabelValue,
  validateQualifiedName,
} from '../../validation/common/formats.ts'
import { type CelLibrary, toCelOptional } from '../engine.ts'
import { findUrlParseError } from './urls.ts'

type FormatValidator = (text: string) => readonly string[]

class Format {
  readonly validate: FormatValidator
  constructor(validate: FormatValidator) {
    this.validate = validate
  }
  equals({ validate }: Format): boolean {
    return this.validate === validate
  }
}

/** Adapts a name validator to name prefixes, which may end with a dash. */
const asPrefixValidator =
  (validate: FormatValidator): FormatValidator =>
  (text) =>
    validate(text.replace(/-$/, 'a'))
const createPatternValidator =
  (pattern: RegExp, message: string): FormatValidator =>
  (text) =>
    pattern.test(text) ? [] : [message]
/** Returns whether the date exists in the calendar. */
const isValidDate = (text: string): boolean => formatRfc3339(parseTime(`${text}T00:00:00Z`)).startsWith(text)
const isValidDateTime = (text: string): boolean =>
  !Number.isNaN(parseTime(text.toUpperCase())) && isValidDate(text.slice(0, 10))

const uri: FormatValidator = (text) => {
  const reason = findUrlParseError(text)
  return reason === undefined ? [] : [reason]
}

const FORMATS: Readonly<Record<string, Format>> = Object.fromEntries(
  Object.entries<FormatValidator>({
    dns1123Label: validateDns1123Label,
    dns1123Subdomain: validateDns1123Subdomain,
    dns1035Label: validateDns1035Label,
    qualifiedName: validateQualifiedName,
    dns1123LabelPrefix: asPrefixValidator(validateDns1123Label),
    dns1123SubdomainPrefix: asPrefixValidator(validateDns1123Subdomain),
    dns1035LabelPrefix: asPrefixValidator(validateDns1035Label),
    labelValue: validateLabelValue,
    uri,
    uuid: createPatternValidator(
      /^[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}$/i,
      'does not match the UUID format',
    ),
    byte: createPatternValidator(/^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/, 'invalid base64'),
    date: (text) => (/^\d{4}-\d\d-\d\d$/.test(text) && isValidDate(text) ? [] : ['invalid date']),
    datetime: (text) => (isValidDateTime(text) ? [] : ['invalid datetime']),
  }).map(([name, validate]) => [name, new Format(validate)]),
)

const F = 'kubernetes.NamedFormat'
export const CEL_NAMED_FORMATS_LIBRARY: CelLibrary = {
  types: { [F]: Format },
  namespace: 'format',
  functions: {
    ...Object.fromEntries(Object.entries(FORMATS).map(([name, format]) => [`format.${name}(): ${F}`, () => format])),
    [`format.named(string): optional<${F}>`]: (name: string) => toCelOptional(getOwnProperty(FORMATS, name)),
    [`${F}.validate(string): optional<list<string>>`]: ({ validate }: Format, text: string) => {
      const errors = validate(text)
      return toCelOptional(errors.length === 0 ? undefined : errors)
    },
  },
}
