/** Lists the forms in which programs, templates and test runners print a value. */
import { encodeBase64, encodeUtf8 } from '#base/encoding/base64'
import { splitServiceUrl } from '#base/net/service-url'

/** No format escapes these characters. */
const PLAIN_TEXT = /^[\w.-]*$/
/** The base64 of a shorter value would occur in other base64 by chance. */
const MIN_EMBEDDED_BYTES = 6
/** Matches the host at the start of an address, and then its port. */
const HOST = /^([\w.-]*\w)\.?(:\d+)?(?=[/?#;,]|$)/
/** A setting such as `WARNING` or `Always` would hide an ordinary word in lower case. */
const CAPITALIZED_WORD = /^[A-Z]([a-z]*|[A-Z]*)$/

const escapeJson = (text: string): string => JSON.stringify(text).slice(1, -1)
const toHex = (character: string): string => character.charCodeAt(0).toString(16)
const escapePercent = (character: string): string => `%${toHex(character).toUpperCase()}`
/** Go's encoding/json, which kubectl and Helm's `toJson` use, also escapes the characters of HTML. */
const escapeGoJson = (text: string): string =>
  escapeJson(text).replaceAll(/[&<>\u2028\u2029]/g, (each) => `\\u${toHex(each).padStart(4, '0')}`)

const nestInJson = (texts: readonly string[]): string[] =>
  [...new Set(texts)].flatMap((text) => [escapeJson(text), escapeGoJson(text)])

function listQuotedForms(line: string): string[] {
  const json = escapeJson(line)
  const serialized = [json, escapeGoJson(line), line.replaceAll("'", "''")]
  // A field can be quoted twice more: in the annotation of `kubectl apply`, and when the object is printed.
  const nested = nestInJson(serialized)
  // `util.inspect` escapes a backslash and at most the single quote. Chai escapes only that quote.
  const inspected = [json.replaceAll('\\"', '"'), json.replaceAll(/\\(["\\])/g, '$1')]
  const singleQuoted = inspected.map((each) => each.replaceAll("'", "\\'"))
  return [...serialized, ...nested, ...nestInJson(nested), ...inspected, ...singleQuoted]
}

function listUrlForms(line: string): string[] {
  // `encodeURIComponent` rejects lone surrogates.
  const component = encodeURIComponent(line.replaceAll(/\p{Cs}/gu, ''))
  const form = component.replaceAll('%20', '+').replaceAll(/[!'()]/g, escapePercent)
  // `URLSearchParams` also escapes a tilde, while Go's `url.QueryEscape` escapes an asterisk.
  return [component, form.replaceAll('~', escapePercent), form.replaceAll('*', escapePercent)]
}

/** Lists a line as it is, in base64, and with the escapes of JSON, YAML, JavaScript and URLs. */
export function listEncodings(line: string): string[] {
  const escaped = PLAIN_TEXT.test(line) ? [] : [...listQuotedForms(line), ...listUrlForms(line)]
  // `echo $VALUE | base64` encodes a line break too.
  return [line, encodeBase64(line), encodeBase64(`${line}\n`), ...escaped]
}

/**
 * Lists what becomes of a host name with capital letters, which DNS and URL parsers change to lower case. Such a host
 * is the name of no Service, so it is also hidden without the rest of its URL.
 */
export function listHostForms(line: string): string[] {
  const { scheme, address } = splitServiceUrl(line)
  const [, host = '', port] = HOST.exec(address) ?? []
  const lowerCase = host.toLowerCase()
  if (host === lowerCase) return []
  if (scheme !== '' || port !== undefined)
    return [host, lowerCase, line.replace(address, () => lowerCase + address.slice(host.length))]
  const isBareHost = line === host || line === `${host}.`
  return isBareHost && !CAPITALIZED_WORD.test(host) ? [lowerCase] : []
}

/**
 * Lists what a value becomes inside the base64 of a longer text, such as `user:password`. Base64 encodes groups of three
 * bytes, so there are three alignments. The characters that also depend on a neighbouring byte are left out.
 */
export function listEmbeddedBase64(value: string): string[] {
  const { length } = encodeUtf8(value)
  if (length < MIN_EMBEDDED_BYTES) return []
  return [0, 1, 2].map((offset) => {
    const encoded = encodeBase64(' '.repeat(offset) + value)
    return encoded.slice(Math.ceil((offset * 4) / 3), Math.floor(((offset + length) * 4) / 3))
  })
}
