/**
 * Finds the credentials in a script, a command line or a configuration file of any format. Start with
 * `listTextCredentials`, which looks for the names of credentials and reads what follows each.
 *
 * A ConfigMap can have a megabyte on one line, so no pattern here may read the same text again from each position.
 */

import { tryCall } from '#actor-model/base/try-call'
import {
  type Certainty,
  CREDENTIAL_WORD,
  type Credential,
  listSettingCredentials,
  looksGenerated,
  rateCredentialName,
} from '#base/credential-settings'
import { listUrlPasswords } from './credential-forms.ts'
import { matchAt } from './ordinary-settings.ts'

/** A text without any of these has no credential. */
export const TEXT_HINT = new RegExp(`${CREDENTIAL_WORD.source}|@|bearer |identified `, 'i')

const NAME = new RegExp(String.raw`(?<![\w.-])[\w.-]*?(?:${CREDENTIAL_WORD.source})[\w.-]*`, 'gi')

/** What can stand between a name and its value. The first that matches counts. */
const SEPARATORS = {
  /** `name: PASSWORD, value: a` in YAML or JSON, and `name="password" value="a"` in XML. */
  pair: /(?:<\/name>)?[\s"'\\,:<]+value\\*["']?[ \t]*[:=>][ \t]*/y,
  /** `<password>a`, and `<property name="password">a`. */
  element: /(?:(?<=<[\w.:-]{1,320})|(?<= (?:name|key)=["'][\w.:-]{1,320})["'])>(?:<!\[CDATA\[)?/y,
  /** A program's literal after a type, or as the default of a variable, as in `env.PASSWORD || 'a'`. */
  fallback: /(?:["'\])]{0,2} ?(?:\|\|=?|\?\?=?| or)|["']\) ?\{|: ?\w{1,20} =) ?(?=["'])/y,
  comparison: /["'\])]{0,2} ?[!=]==? ?(?=["'])/y,
  equals: /\\*["']?\]?[ \t]*(?:=>|:=|=(?!=))[ \t]*/y,
  /** Without a space or a quote, a colon mostly belongs to an image or an address. */
  colon: /\\*["'][ \t]*:[ \t]*|[ \t]*:(?:[ \t]+|(?=[\r\n"']))|(?<=\$\{[\w.-]+|[Pp]assword):(?![/:?])-?/y,
  /** The next argument, also on the next line of a script or a list. */
  argument: /(?<=(?<![\w.-])-[\w.-]+)["']?(?:,\s*|[ \t]*\\?\r?\n[ \t]*(?:- )?|[ \t]+)(?![-\s])/y,
  space: /["'],[ \t]*|[ \t]+/y,
}
type Separator = keyof typeof SEPARATORS

const QUOTED_VALUE = /'((?:[^'\n]|'')*)'|("{3}|\\{0,8}")(.*?)(?<!\\)\2/y
/** Ends at a space, at the end of a quotation or an element, or at the next pair of a connection string or a URL. */
const BARE_VALUE = /(?:(?:Bearer|Basic|Token|ApiKey) +)?(?:(?![;&,][\w .-]{1,40}[=:]|\\{1,8}[n"]|<\/|["'`](?!\w))\S)+/iy
const CLOSING_PUNCTUATION = /[;,)}\]>]{1,4}$/
const LIST_VALUE = /\[[^[\]{]*\]/y
const REST_OF_LINE = /.*/y
const FURTHER_PAIR = /[ ;&,][\w.-]{1,40}=/
/** The lines below a key. A longer block is read as far as this. */
const NEXT_LINES = /.*((?:\r?\n.*){1,60})/y
const OPENS_BLOCK = /^(?:[|>][+-]?|\{)?$/
/** Each entry of such a map or list may be a credential. */
const COLLECTION_NAME = /(?:credential|key|password|secret|token)s$/i
/** An expression of a program, a YAML tag or a YAML alias, which yields the value. */
const EXPRESSION =
  /^(?:[a-z_$][a-z_.]*[([]["'\w)]|[a-z_.]+\($|(?:args|config|env|os|process|req|request|self|settings|this|var)\.[a-z_]|(?:await|new)\b(?![^ ])|![a-z_]+(?: |$)|\*[a-z_-]+$)/i
/** A value may contain further assignments. A longer one than this is searched apart, and only to a certain depth. */
const MAX_REREAD_LENGTH = 64
const MAX_DEPTH = 3

const STARTS_LINE = /(?<=(?:^|\n)([ \t]*)(?:[-#] *)?["']?)/y
const STARTS_ENTRY = /(?<=[{,] *["']?|["']|\\n *)/y
const STARTS_DEFINITION = /(?<=define\( *["'])/y

/** A name with what follows it. */
interface Mention {
  readonly text: string
  readonly name: string
  readonly nameStart: number
  readonly separator: Separator
  readonly valueStart: number
  /** Undefined unless the name begins its line. */
  readonly indent: number | undefined
}

function readMention(text: string, { 0: name, index: nameStart }: RegExpExecArray): Mention | undefined {
  const nameEnd = nameStart + name.length
  for (const [separator, pattern] of Object.entries(SEPARATORS) as [Separator, RegExp][]) {
    const match = matchAt(pattern, text, nameEnd)
    if (match === null) continue
    const indent = matchAt(STARTS_LINE, text, nameStart)?.[1]?.length
    return { text, name, nameStart, separator, valueStart: nameEnd + match[0].length, indent }
  }
  return undefined
}

interface Value {
  /** The value as it is written, without its quotes. */
  readonly written: string
  readonly end: number
  readonly isQuoted?: true
}

const readLine = (text: string, start: number): string => matchAt(REST_OF_LINE, text, start)?.[0] ?? ''
const omitComment = (line: string): string => line.replace(/(?:^|[ \t])#(?:[ \t].*)?$/, '').trim()

function readValue({ text, name, separator, valueStart, indent }: Mention): Value {
  const quoted = matchAt(QUOTED_VALUE, text, valueStart)
  if (quoted !== null)
    return { written: quoted[1] ?? quoted[3] ?? '', end: valueStart + quoted[0].length, isQuoted: true }
  const list = matchAt(LIST_VALUE, text, valueStart)?.[0]
  if (list !== undefined) return { written: list.replaceAll(/\s+/g, ' '), end: valueStart + list.length }

  // In a file, a value may have spaces. In a script, a command may follow a variable or a flag.
  const isOfShell = /^-|^[A-Z\d_]+$/.test(name) && separator !== 'colon'
  if (indent !== undefined && (separator === 'colon' || separator === 'equals') && !isOfShell) {
    const line = readLine(text, valueStart)
    const written = omitComment(line).replace(/["']?[;,]?$/, '')
    if (!FURTHER_PAIR.test(line)) return { written, end: valueStart + line.length }
  }
  const bare = matchAt(BARE_VALUE, text, valueStart)?.[0] ?? ''
  const isEnclosed = /^[$%{<[]/.test(bare)
  return { written: isEnclosed ? bare : bare.replace(CLOSING_PUNCTUATION, ''), end: valueStart + bare.length }
}

/** Tells an assignment from a sentence, such as `invalid token: expired` or `the password is wrong`. */
function isAssignment({ text, name, nameStart, separator, indent }: Mention, value: Value): boolean {
  if (separator === 'colon') return indent !== undefined || matchAt(STARTS_ENTRY, text, nameStart) !== null
  if (separator !== 'space') return separator !== 'comparison'
  // These are SQL's `PASSWORD 'a'`, and PHP's `define('PASSWORD', 'a')`.
  const isStatement = /^password$/i.test(name) && text[nameStart + name.length] === ' '
  if (value.isQuoted && (isStatement || matchAt(STARTS_DEFINITION, text, nameStart) !== null)) return true
  // A directive, such as Redis's `requirepass a`, has its line to itself.
  return indent !== undefined && /^;?$/.test(omitComment(readLine(text, value.end)))
}

/** Lists the credentials in the lines that belong to a key of YAML or JSON: a block scalar, a list or a map. */
function listBlockCredentials({ text, name, valueStart, indent = 0 }: Mention, isScalar: boolean): Credential[] {
  if (!isScalar && !COLLECTION_NAME.test(name)) return []
  const lines = (matchAt(NEXT_LINES, text, valueStart)?.[1] ?? '').split('\n').slice(1)
  const isInside = (line: string): boolean => line.search(/\S|$/) > indent || line.startsWith('- ', indent)
  const end = lines.findIndex((line) => !isInside(line))
  const block = lines.slice(0, end < 0 ? undefined : end)
  if (isScalar) return listLineCredentials(name, block)
  return block.flatMap((line) => {
    const [, key = '', value = ''] = /^\s*(?:- )?(?:"?([\w.-]+)"?: )?(.*)/.exec(line) ?? []
    const isPossible = rateCredentialName(`${name}.${key}`) !== 'none' && !/^key$/i.test(key)
    return isPossible ? listSettingCredentials(name, omitComment(value), 'possible') : []
  })
}

/** Lists the credentials among the lines of a value. A line with spaces or with a key of its own is part of a file. */
export function listLineCredentials(name: string, lines: readonly string[]): Credential[] {
  const filled = lines.map((line) => line.trim()).filter((line) => line !== '')
  const isFile = filled.length > 1 && filled.some((line) => /\s|=[^=]/.test(line))
  return isFile ? [] : filled.flatMap((line) => listSettingCredentials(name, line))
}

function listAssigned(text: string, depth = 1): Credential[] {
  const found: Credential[][] = []
  const names = new RegExp(NAME)
  for (let match = names.exec(text); match !== null; match = names.exec(text)) {
    const rating = rateCredentialName(match[0])
    const mention = rating === 'none' ? undefined : readMention(text, match)
    if (mention === undefined) continue
    const { name, indent } = mention
    const value = readValue(mention)
    const { written, isQuoted } = value
    if (!isQuoted && OPENS_BLOCK.test(written)) {
      if (indent !== undefined) found.push(listBlockCredentials(mention, /^[|>]/.test(written)))
      continue
    }
    const isSure = isAssignment(mention, value)
    // After a bare `secret` or `key`, a command or a sentence goes on with the name of one.
    if (!isSure && (rating === 'possible' || /^secret$/i.test(name))) continue
    const certainty: Certainty = isSure ? rating : 'possible'
    // A value that begins with a space follows the end of a quotation, as in `echo "Password: " && read "$a"`.
    const isLiteral = isQuoted ? !written.startsWith(' ') : !EXPRESSION.test(written)
    const forms = isQuoted ? [written, unescapeQuoted(written)] : [written]
    if (isLiteral) found.push([...new Set(forms)].flatMap((form) => listSettingCredentials(name, form, certainty)))
    if (written.length <= MAX_REREAD_LENGTH) continue
    if (depth < MAX_DEPTH) found.push(listAssigned(written, depth + 1))
    names.lastIndex = value.end
  }
  return found.flat()
}

/** Returns what a program reads from a quoted value. */
const unescapeQuoted = (written: string): string =>
  (written.includes('\\') ? tryCall((): string => JSON.parse(`"${written}"`)) : undefined) ??
  written.replaceAll("''", "'")

const PRIVATE_KEY = /-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----([\w+/=\s\\]+)/g
/** A login without a scheme, as in `me:a@tcp(db)/shop` and `me:a@db:5432`, and Oracle's `thin:me/a@db`. */
const LOGIN =
  /(?<![\w./-])([\w.-]+):([^\s/:"']+)@(?=tcp\(|unix\(|(?!sha\d+:)[\w.-]{1,253}:\d)|:thin:(\w+)\/([^\s@:]+)@/g
const SQL_PASSWORD = /\bIDENTIFIED (?:WITH \w+ )?(BY) '([^'\n]+)'/gi
const BEARER_TOKEN = /\b(Bearer) +([\w.~+/-]+=*)/gi
const URL = /\bhttps?:\/\/([^\s/"'<>]*)([^\s"'<>?#\\]*)/g
const MIN_URL_TOKEN_LENGTH = 12

/** Lists the tokens that stand in place of a URL's user, as in a Sentry DSN, or in the path of a webhook. */
function listUrlTokens(text: string, name: string): string[] {
  return [...text.matchAll(URL)].flatMap(({ 0: url, 1: authority = '', 2: path = '', index }) => {
    const user = /^([^:@]+)(?::|:x-oauth-basic)?@/.exec(authority)?.[1] ?? ''
    const isWebhook = /hook/i.test(name + text.slice(Math.max(0, index - 30), index).replace(/^.*\n/s, '') + url)
    const parts = isWebhook ? [user, ...path.split('/')] : [user]
    return parts.filter((part) => part.length >= MIN_URL_TOKEN_LENGTH && looksGenerated(part))
  })
}

function listByForm(text: string, name: string): Credential[] {
  const keyLines = [...text.matchAll(PRIVATE_KEY)].flatMap(([, body = '']) => body.split(/\\{1,8}[nr]|\s/))
  const logins = [...text.matchAll(LOGIN), ...text.matchAll(SQL_PASSWORD)].map((match) =>
    match.slice(1).filter(Boolean),
  )
  const tokens = [...text.matchAll(BEARER_TOKEN)]
  const unnamed = [...listUrlPasswords(text), ...listUrlTokens(text, name), ...keyLines]
  return [
    ...unnamed.flatMap((value) => listSettingCredentials('password', value)),
    ...logins.flatMap(([user = '', value = '']) => listSettingCredentials(user, value, 'certain')),
    ...tokens.flatMap(([, scheme = '', value = '']) => listSettingCredentials(scheme, value, 'possible')),
  ]
}

/**
 * Lists the credentials that a text assigns, or that have a form of their own, such as a private key.
 *
 * @param name The setting whose value the text is, if any.
 */
export const listTextCredentials = (text: string, name = ''): Credential[] => [
  ...listAssigned(text),
  ...listByForm(text, name),
]
