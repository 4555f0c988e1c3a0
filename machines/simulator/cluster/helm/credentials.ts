/** Decides which of a chart's values are credentials, and keeps them out of a command line. */
import { validateDns1123Subdomain } from '#api/validation/common/formats'
import { isObjectLike } from '#base/collections/records'
import { hasCredentials, isCredentialName } from '#base/credentials'
import { joinShellWords } from '#base/encoding/shell-words'
import { parseYamlInput } from '#base/encoding/syntax-errors'
import { REDACTED } from '#inspection/redact'

/** A value with its path, such as `env[0].name` or `env.0.name`. */
type Assignment = readonly [path: string, value: string]

/** These keys say nothing about a value, so the key above them is judged. */
const WRAPPER_KEY = /^(\d*|value|data|stringData)$/
/** By the convention of charts, these name a Secret, and an error about a missing one must be able to show it. */
const SECRET_REFERENCE =
  /(existing\w*Secret\w*|secretRef|(certs?|certificates?|env|envVars|from|passwords|pull|scripts|tls|truststore)Secrets?)$/i
/** These name a key of a Secret, a ConfigMap, a label or a taint. */
const KEY_REFERENCES = [
  /existing\w*Secret\.\w*Key$|secretKeys\.\w+Key$/i,
  /(annotation|configMap|label|password|passwordSecret|topology|username)Key$|existing\w*Secret\w*Key$/i,
  /(affinityPreset|items|keyRef|matchExpressions|remoteRef|secretRef|taints|tolerations)\.key$/i,
]
/** A key that ends with one of these describes a component, even one that is called `secrets` or `webhook`. */
const DESCRIBING_WORDS = new Set(
  `algorithm digest encoding expiration image interval kind mode name namespace policy port selector size tag type`.split(
    /\s+/,
  ),
)
/** These describe a component too, but can also say what a credential is for, as in `tokens.registry`. */
const SOURCE_KEY = /(?<!passwords|tokens)\.(provider|registry|repository)$/
/** An absolute path under such a key says where a credential is. */
const LOCATION_KEY = /(dir|file|path)$/i
const PORT_KEY = /ports\.\w+$/i
/** These turn something on or off, as in `clientAuth=required`. Reports need these words for their own sentences. */
const SWITCH_VALUE = /^(true|false|null|none|optional|required|enabled|disabled|)$/i
/** The user chooses the keys of these maps, and each entry is a credential. */
const COLLECTION_KEY = /(secret|password|token|credential|key)s?$|secret_?(env|data|files)/i
const NESTED_COLLECTION_KEY = /^(secrets|passwords|tokens|credentials)$/
/** Whoever knows the address of a webhook can post to it. */
const WEBHOOK_ADDRESS = /webhooks?\.(.*\.)?(ur[il]s?|endpoint)$/i
const ASSIGNED_PATH = /^[\w.[\]\\/-]+(?==)/

/** Whether a value only says where to find something. The key must suggest it, and the value must have the right form. */
function isReference(path: string, value: string): boolean {
  if (KEY_REFERENCES.some((pattern) => pattern.test(path))) return /^[\w./-]+$/.test(value)
  if (SECRET_REFERENCE.test(path)) return validateDns1123Subdomain(value).length === 0
  // The path of a webhook is its credential.
  if (LOCATION_KEY.test(path)) return /^\/[a-z\d_./-]+$/.test(value) && !/webhook_?path$/i.test(path)
  return PORT_KEY.test(path) && /^\d+$/.test(value)
}

/** @param path The path of a chart's value, such as `db.password`. */
export function isCredentialValue(path: string, value: string): boolean {
  const keys = path.split(/(?<!\\)[.[\]]/).filter((key) => !WRAPPER_KEY.test(key))
  const joined = keys.join('.')
  if (SWITCH_VALUE.test(value) || isReference(joined, value)) return false
  const lastWord = joined.split(/[._-]|(?<=[a-z])(?=[A-Z])/).at(-1) as string
  // An image such as `token-service:1` only looks like an assignment to a credential.
  if (DESCRIBING_WORDS.has(lastWord.toLowerCase()) || SOURCE_KEY.test(joined))
    return /[@=]/.test(value.replace('@sha256:', '')) && hasCredentials(value)
  if (hasCredentials(value)) return true
  if (isCredentialName(keys.at(-1) ?? '') || WEBHOOK_ADDRESS.test(joined)) return true
  return COLLECTION_KEY.test(keys.at(-2) ?? '') || keys.some((key) => NESTED_COLLECTION_KEY.test(key))
}

/** A `value` is also judged by the `name` beside it, as in a list of environment variables. */
function isCredential([path, value]: Assignment, all: ReadonlyMap<string, string>): boolean {
  const name = path.endsWith('.value') ? all.get(path.replace(/value$/, 'name')) : undefined
  return isCredentialValue(path, value) || (name !== undefined && isCredentialValue(name, value))
}

function listAssignments(values: unknown, path: string): Assignment[] {
  if (isObjectLike(values))
    return Object.entries(values).flatMap(([key, each]) => listAssignments(each, `${path}.${key}`))
  return typeof values === 'string' || typeof values === 'number' ? [[path, String(values)]] : []
}

/** Lists the credentials among a release's values, or among those below `path`. */
export function listCredentials(values: unknown, path = ''): string[] {
  const all = new Map(listAssignments(values, path))
  return [...all].flatMap((assignment) => {
    const [key, value] = assignment
    const embedded = value.includes('\n') ? listEmbeddedCredentials(assignment) : undefined
    // Each line of a credential is hidden everywhere, so YAML under an ordinary key is not one as a whole.
    if (embedded !== undefined && !isCredential([key, REDACTED], all)) return embedded
    return isCredential(assignment, all) ? [value] : []
  })
}

/** Lists the credentials in a text of JSON or YAML, such as a chart's `extraEnv`. Returns undefined for any other text. */
function listEmbeddedCredentials([path, text]: Assignment): string[] | undefined {
  const values = parseValues(text)
  // A line of a script can pass for a key.
  const isData = isObjectLike(values) && listAssignments(values, '').every(([key]) => !/[\s=]/.test(key))
  return isData ? listCredentials(values, path) : undefined
}

/** Lists the credentials in the text of a values file, whose documents Helm merges. */
export const listFileCredentials = (text: string): string[] =>
  text.split(/^---(?=\s)/m).flatMap((document) => listCredentials(parseValues(document)))

/** Keeps each scalar as it is written. Returns undefined for invalid YAML. */
function parseValues(text: string): unknown {
  try {
    // Serializing rejects an alias that contains itself.
    return JSON.parse(JSON.stringify(parseYamlInput(text, { schema: 'failsafe', uniqueKeys: false })))
  } catch {
    return undefined
  }
}

/** Returns what Helm makes of a value of `--set`, which may have escapes or be a list such as `{a,b}`. */
function listSetItems(value: string): string[] {
  const items = /^\{([^"]*)\}$/.exec(value)?.[1]?.split(/(?<!\\),/) ?? [value]
  return items.map((item) => item.replaceAll(/\\(.)/g, '$1'))
}

/** Splits the argument of `--set` or a variant of it. Any other argument has no assignments. */
function parseArgument(arg: string, previous = ''): { readonly prefix: string; readonly assignments: Assignment[] } {
  const prefix = /^--set[a-z-]*=/.exec(arg)?.[0] ?? ''
  const flag = prefix.slice(0, -1) || previous
  if (!/^--set(?:-string|-json|-literal)?$/.test(flag)) return { prefix: arg, assignments: [] }
  const text = arg.slice(prefix.length)
  // A literal or JSON is one value, even with commas.
  const pairs = /json|literal/.test(flag) ? [text] : text.split(/(?<!\\),(?=[\w.[\]\\/-]+=)/)
  const assignments = pairs.map((pair): Assignment => {
    const path = ASSIGNED_PATH.exec(pair)?.[0]
    return path === undefined ? ['', pair] : [path, pair.slice(path.length + 1)]
  })
  return { prefix, assignments }
}

export interface RedactedLine {
  readonly title: string
  /** The values that `title` hides. */
  readonly credentials: readonly string[]
}

/** Returns the command line for reports, and each value of `--set` and its variants that it hides. */
export function redactHelmLine(argv: readonly string[]): RedactedLine {
  const parsed = argv.map((arg, i) => parseArgument(arg, argv[i - 1]))
  const all = new Map(parsed.flatMap(({ assignments }) => assignments))
  const credentials: string[] = []
  const format = (assignment: Assignment): string => {
    const [path, value] = assignment
    const nested = listEmbeddedCredentials(assignment) ?? []
    const isHidden = nested.length > 0 || isCredential(assignment, all)
    if (isHidden) credentials.push(...new Set([value, ...listSetItems(value), ...nested]))
    const shown = isHidden ? REDACTED : value
    return path === '' ? shown : `${path}=${shown}`
  }
  const words = parsed.map(({ prefix, assignments }) => prefix + assignments.map(format).join(','))
  return { title: joinShellWords(['helm', ...words]), credentials }
}
