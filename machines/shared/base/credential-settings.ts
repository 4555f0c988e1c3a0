/**
 * Decides whether a setting outside a Secret, such as a variable, a flag or a header, holds a credential. Start with
 * `listSettingCredentials`.
 *
 * A name such as `DB_PASSWORD` is certain, so any literal value is a credential. A name such as `MAX_TOKENS` or
 * `STRIPE_KEY` only makes one possible, and the value must look generated too.
 */

import { memoize } from './collections/memoize.ts'
import { isCredentialName } from './credentials.ts'

/** A credential, and the name or word that stands before it. */
export type Credential = readonly [name: string, value: string]

const toWordPattern = (words: string): string => `(?:${words.trim().split(/\s+/).join('|')})`

/** Each name of a credential has one of these, which rules out most names and texts at little cost. */
export const CREDENTIAL_WORD = /pass|pw|secret|token|key|auth|cred|salt|psk|cookie|hook|dsn/i

// The patterns for names match their words in lower case, joined with spaces.
const KEY_PURPOSE = toWordPattern(
  'access account admin api app auth client crypto encryption hmac jwt licen[cs]e master private secret shared signing',
)
const CERTAIN_NAME = new RegExp(
  `(?:pass ?(?:word|wd|phrase|code)?|pwd?|psk|secret|token|cred(?:ential)?s|credential|salt|(?<!\\bo)auth|authorization|erlang cookie|${KEY_PURPOSE} ?key)$`,
)
/** These say which password is meant, or how it is written. */
const QUALIFIERS = new RegExp(
  `(?: ${toWordPattern('b base current dev new old plain previous primary prod production staging test txt value')}){1,3}$`,
)
/** A name such as `USE_TOKEN` or `COST_PER_TOKEN` is that of a switch or a measure. */
const SWITCH_NAME = new RegExp(
  `\\b${toWordPattern('allow ask bos disable enable eos has max min no num pad per show skip use')} `,
)
/** A name that ends with one of these describes a credential, or says where it is. */
const DESCRIBING_NAME = new RegExp(
  `\\b${toWordPattern(`alg algorithm alias args arn audience backend bucket claim class dir directory encoder
    encoding encryption endpoint env expiration expiry file flags format hashers? header host image interval issuer
    kind label lifetime location method mode model mount namespace options opts path pattern policy prefix provider
    realm ref regex region role scheme scopes? server service source store strategy suffix ur[il] user username var
    version (?<!password.)hash (?<!access.key.|secret.)id`)}$`,
)
const OTHER_KEY = new RegExp(
  `\\b${toWordPattern('cache foreign idempotency kms label lock object partition public publishable s site sort topology')} ?key$`,
)
/** These name a Secret, or are the checksum of one, or are nginx's directives for an upstream server. */
const REFERRING_NAME =
  /\bchecksum\b|\b(?:ca|certs?|certificate|existing\b.*|from|pull|ssl|tls|kubernetes io\b.*) ?secret$|\b(?:existing\b.*|password|username) key$/
const UPSTREAM_DIRECTIVE = /^(?:fastcgi|grpc|memcached|proxy|scgi|uwsgi)_pass$/
const MAX_NAME_LENGTH = 320

/** How sure a name makes it that its value is a credential. */
export type Certainty = 'certain' | 'possible' | 'none'

export const rateCredentialName = memoize((name: string): Certainty => {
  if (name.length > MAX_NAME_LENGTH || !CREDENTIAL_WORD.test(name) || UPSTREAM_DIRECTIVE.test(name)) return 'none'
  // A flag such as `--no-password` takes no value.
  if (name.startsWith('--no-')) return 'none'
  const toWords = (text: string): string => {
    const separated = text.replaceAll(/([a-z])([A-Z])/g, '$1 $2').toLowerCase()
    return (separated.match(/[a-z]+/g) ?? []).join(' ').replace(QUALIFIERS, '')
  }
  // The prefix of an annotation names its owner.
  const words = toWords(name.slice(name.lastIndexOf('/') + 1))
  if (REFERRING_NAME.test(toWords(name)) || DESCRIBING_NAME.test(words) || OTHER_KEY.test(words)) return 'none'
  // `isCredentialName` counts the word `key` only at the end, and knows the endings that describe a credential.
  if (!isCredentialName(words.replace(/\b(?:creds|psk)\b|keys?(?= )/, 'secret'))) return 'none'
  return CERTAIN_NAME.test(words) && !SWITCH_NAME.test(words) ? 'certain' : 'possible'
})

const SWITCH_VALUE =
  /^(?:true|false|yes|no|on|off|[01]|null|nil|none|~|auto|optional|required?|enabled?|disabled?|placeholder(?:-\d+)?|<redacted>|)$/i
const AUTH_METHOD = new RegExp(
  `^${toWordPattern(`anonymous api-?key aws azure basic bearer cert digest github google iam internal jwt kerberos ldap local login
    md5 m?tls need oauth2? oidc password plain rbac saml scram[\\w-]* simple token trust want webhook`)}$`,
  'i',
)
const REFERENCE_VALUES = [
  // A variable, a command substitution or a template.
  /^(?:\$[({]|\$__\w+\{|[#%]\{|%\(|<%|\{\{)|\$\(\w+\)|\$\{\w+\}|\{\{ /,
  /^(?:\$(?:[A-Z_][A-Z\d_]*|[a-z_]+|\d)|__[A-Z_]+__|%[A-Z_]+%|<[\w -]+>)$/,
  // An entry of a secret manager, or a file.
  /^(?:arn:aws|env:|file:|classpath:|vault:|ref\+|<path:|projects\/[^/]+\/secrets\/|os\.environ\/)/,
  /^\.{0,2}(?:\/[a-z\d_.-]+)+\/?$|^[\w./-]+\.(?:conf|crt|env|jks|json|key|p12|pem|properties|txt|ya?ml)$/,
  // An address. The password of a URL is found by its form.
  /^[a-z][a-z\d+.:-]{0,30}:\/\/\S*$/i,
]
const HOST_OR_PATH = /^[a-z\d.@-]+(?:\.[a-z]{2,8}|:\d{2,5})(?:\/\S*)?$|^[a-z\d_.-]+(?:\/[a-z\d_.-]+)+$/
/** Under a bare `key`, such a value names an entry of a map, as in `secretKeyRef`. */
const ENTRY_NAME = /^(?:[a-z\d]{1,15}(?:[._/-]|$))+$|^(?:[A-Z\d]{1,15}(?:_|$))+$/
const AUTH_SCHEME = /^(Bearer|Basic|Token|ApiKey) +(\S+)$/i

/** A time, a duration or a size. */
const QUANTITY = /^(?:[\d.:TZ+-]+|[\d.]+[a-z]{1,7}|(?:\d+[dhms])+)$/
const TERM_WITH_DIGITS = /(?<![a-z\d])(?:v\d+(?:(?:alpha|beta)\d)?|base64|ec2|k8s|oauth2|s3|sha-?\d+|x509)(?![a-z\d])/gi
const CAMEL_CASE = /^[A-Za-z][a-z]+(?:[A-Z][a-z]{2,})+$/
const MIN_GENERATED_LENGTH = 7

/** Whether a text mixes letters with digits or symbols, or has more letters in a row than a word has. */
export function looksGenerated(text: string): boolean {
  if (text.length < MIN_GENERATED_LENGTH || QUANTITY.test(text) || CAMEL_CASE.test(text)) return false
  const rest = text.replaceAll(TERM_WITH_DIGITS, '')
  return /[a-z]{20}/i.test(rest) || (/[a-z]/i.test(rest) && /[\d!#%^]/.test(rest))
}

const isReference = (value: string): boolean => REFERENCE_VALUES.some((pattern) => pattern.test(value))

/** Lists the generated values in a list, or among cookies such as `theme=dark; session=f3a91c07`. */
function listGeneratedItems(value: string): string[] {
  return value
    .split(/[\s,;"'[\]]+/)
    .filter((item) => !item.startsWith('-') && !isReference(item))
    .map((item) => item.replace(/^[\w.-]+=(?=[^=])/, ''))
    .filter((item) => looksGenerated(item) && !isReference(item) && !HOST_OR_PATH.test(item))
}

/**
 * Lists the credentials that one line assigns to a name. It does not look for further assignments within the value.
 *
 * @param certainty Pass `'possible'` if the text may be no assignment at all.
 * @example
 * listSettingCredentials('Authorization', 'Bearer abc') // [['Bearer', 'abc']]
 * listSettingCredentials('MAX_TOKENS', '4096') // []
 */
export function listSettingCredentials(name: string, text: string, certainty = rateCredentialName(name)): Credential[] {
  const [, scheme, value = text.trim()] = AUTH_SCHEME.exec(text.trim()) ?? []
  const isObject = /^\{\s*(?:["'}]|\w+:|$)/.test(value)
  if (certainty === 'none' || isObject || SWITCH_VALUE.test(value) || isReference(value)) return []
  if (/(?:auth|authorization)$/i.test(name) && AUTH_METHOD.test(value)) return []
  if (/^-*key$/i.test(name) && ENTRY_NAME.test(value)) return []
  const isList = /^\[(?:.*\])?$/.test(value)
  if (certainty === 'certain' && !isList) return [[scheme ?? name, value]]
  return listGeneratedItems(value).map((item) => [name, item])
}
