/** The OpenAPI string formats (k8s.io/kube-openapi pkg/validation/strfmt). An unknown format accepts any string. */

import { getOwnProperty } from '#base/collections/own-property'
import { findBase64ErrorOffset } from '#base/encoding/base64'
import { isIpv6, parseIpv4 } from '#base/net/ipv4'

type FormatPredicate = (text: string) => boolean
const matchesPattern =
  (pattern: RegExp): FormatPredicate =>
  (text) =>
    pattern.test(text)

const uuid = (version: string, variant: string): FormatPredicate =>
  matchesPattern(
    new RegExp(`^[0-9a-f]{8}-?[0-9a-f]{4}-?${version}[0-9a-f]{3}-?${variant}[0-9a-f]{3}-?[0-9a-f]{12}$`, 'i'),
  )

const LABEL = '[a-zA-Z0-9\\p{S}\\p{L}]'
const hostname = new RegExp(
  `^(${LABEL}((-?${LABEL}{0,62})?)|(${LABEL}(([a-zA-Z0-9\\-\\p{S}\\p{L}]{0,61}${LABEL})?)(\\.)){1,}([a-zA-Z\\p{L}]){2,63})$`,
  'u',
)
const isHostname: FormatPredicate = (text) =>
  text.length <= 255 && hostname.test(text) && text.split('.').every((label) => label.length <= 63)

const isIpv4: FormatPredicate = (text) => parseIpv4(text) !== undefined
function isCidr(text: string): boolean {
  const [address = '', bits = '', ...extraParts] = text.split('/')
  const maxBits = isIpv4(address) ? 32 : isIpv6(address) ? 128 : -1
  return extraParts.length === 0 && /^(0|[1-9]\d*)$/.test(bits) && Number(bits) <= maxBits
}

/** Accepts a date-time with a valid calendar date and a time zone. */
function isDateTime(text: string): boolean {
  const match = /^(\d{4}-\d\d-\d\d)T(\d\d):([0-5]\d):([0-5]\d)(\.\d+)?(Z|[+-]([01]\d|2[0-3]):[0-5]\d)$/i.exec(text)
  return match !== null && Number(match[2]) < 24 && isDate(match[1] as string)
}
function isDate(text: string): boolean {
  const [, year, month, day] = /^(\d{4})-(\d\d)-(\d\d)$/.exec(text)?.map(Number) ?? []
  if (year === undefined || month === undefined || day === undefined || month < 1 || month > 12 || day < 1) return false
  const leap = year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0)
  return day <= ([31, leap ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31][month - 1] as number)
}

const UNITS = 'ns|nano\\w*|us|µs|micro\\w*|ms|milli\\w*|s|sec\\w*|m|min\\w*|h|hr|hour\\w*|d|day\\w*|w|wk|week\\w*'
const FORMATS: Readonly<Record<string, FormatPredicate>> = {
  byte: (text) => text !== '' && findBase64ErrorOffset(text) === undefined,
  cidr: isCidr,
  date: isDate,
  datetime: isDateTime,
  duration: matchesPattern(new RegExp(`^[-+]?0$|\\d\\s*(${UNITS})(?![a-zµ])`, 'i')),
  email: matchesPattern(/^([^<>]*<)?[^\s@<>,;:]+@[^\s@<>,;:]+>?$/),
  hexcolor: matchesPattern(/^#?([0-9a-fA-F]{3}|[0-9a-fA-F]{6})$/),
  hostname: isHostname,
  ipv4: isIpv4,
  ipv6: isIpv6,
  mac: matchesPattern(/^([0-9a-f]{2}([:-])([0-9a-f]{2}\2){4}([0-9a-f]{2})|([0-9a-f]{4}\.){2}[0-9a-f]{4})$/i),
  ssn: matchesPattern(/^\d{3}[- ]?\d{2}[- ]?\d{4}$/),
  uri: matchesPattern(/^([a-z][a-z0-9+.-]*:[^\s]+|\/[^\s]*)$/i),
  uuid: uuid('[0-9a-f]', '[0-9a-f]'),
  uuid3: uuid('3', '[0-9a-f]'),
  uuid4: uuid('4', '[89ab]'),
  uuid5: uuid('5', '[89ab]'),
}

const findFormat = (format: string) => getOwnProperty(FORMATS, format.replaceAll('-', ''))
export const isOpenApiFormat = (format: string): boolean => findFormat(format) !== undefined
export const matchesOpenApiFormat = (format: string, text: string): boolean => findFormat(format)?.(text) ?? true
