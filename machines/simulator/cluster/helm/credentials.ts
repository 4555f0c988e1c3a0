/** Decides which of a chart's values are credentials, and keeps them out of a command line. */
import { validateDns1123Subdomain } from '#api/validation/common/formats'
import { isObjectLike } from '#base/collections/records'
import { hasCredentials, isCredentialName } from '#base/credentials'
import { joinShellWords } from '#base/encoding/shell-words'
import { REDACTED } from '#inspection/redact'

/** A value with its path, such as `env[0].name` or `env.0.name`. */
type Assignment = readonly [path: string, value: string]

/** These keys say nothing about a value, so the key above them is judged. */
const WRAPPER_KEY = /^(\d*|value|data|stringData)$/
/** By the convention of charts, these name a Secret, and an error about a missing one must be able to show it. */
const SECRET_REFERENCE = /(^|\.)(existing\w*Secret|\w*secretRef|\w*pullSecrets?)$/i
/** These name a key of a Secret, a label or a taint. */
const KEY_REFERENCE =
  /(existing\w*Secret[\w.]*|secretKeys\.\w+|(KeyRef|secretRef|remoteRef|tolerations|matchExpressions)\.|password|topology)Key$/i
/** These describe a component, even one that is called `secrets` or `webhook`. */
const DESCRIBING_KEY =
  /(^|[._-])(image|repository|registry|tag|digest|pullPolicy|name|namespace|kind|type|port)$|Image$/
/** The user chooses the keys of these maps, and each entry is a credential. */
const COLLECTION_KEY = /(secret|password|token|credential|key)s?$|secret_?(env|data|files)/i
const NESTED_COLLECTION_KEY = /^(secrets|passwords|tokens|credentials)$/
/** Whoever knows the address of a webhook can post to it. */
const WEBHOOK_ADDRESS = /webhooks?\.(.*\.)?(ur[il]s?|endpoint)$/i
const ASSIGNED_PATH = /^[\w.[\]\\/-]+(?==)/

/** @param path The path of a chart's value, such as `db.password`. */
export function isCredentialValue(path: string, value: string): boolean {
  const keys = path.split(/(?<!\\)[.[\]]/).filter((key) => !WRAPPER_KEY.test(key))
  const joined = keys.join('.')
  if (SECRET_REFERENCE.test(joined) && validateDns1123Subdomain(value).length === 0) return false
  if (KEY_REFERENCE.test(joined) && /^[\w./-]+$/.test(value)) return false
  // An image such as `token-service:1` only looks like an assignment to a credential.
  if (DESCRIBING_KEY.test(joined)) return /[@=]/.test(value.replace('@sha256:', '')) && hasCredentials(value)
  if (hasCredentials(value)) return true
  if (isCredentialName(keys.at(-1) ?? '') || WEBHOOK_ADDRESS.test(joined)) return true
  return COLLECTION_KEY.test(keys.at(-2) ?? '') || keys.some((key) => NESTED_COLLECTION_KEY.test(key))
}

/** A `value` is also judged by the `name` beside it, as in a list of environment variables. */
function isCredential([path, value]: Assignment, all: ReadonlyMap<string, string>): boolean {
  const name = path.endsWith('.value') ? all.get(path.replace(/value$/, 'name')) : undefined
  return isCredentialValue(path, value) || isCredentialName(name ?? '')
}

function listAssignments(values: unknown, path: string): Assignment[] {
  if (isObjectLike(values))
    return Object.entries(values).flatMap(([key, each]) => listAssignments(each, `${path}.${key}`))
  return typeof values === 'string' || typeof values === 'number' ? [[path, String(values)]] : []
}

/** Lists the credentials among a release's values, or among those below `path`. */
export function listCredentials(values: unknown, path = ''): string[] {
  const all = new Map(listAssignments(values, path))
  return [...all].filter((each) => isCredential(each, all)).map(([, value]) => value)
}

function listJsonCredentials([path, value]: Assignment): string[] {
  try {
    return listCredentials(JSON.parse(value), path)
  } catch {
    // Any other text is judged as a whole.
    return []
  }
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
    const nested = listJsonCredentials(assignment)
    const isHidden = nested.length > 0 || isCredential(assignment, all)
    if (isHidden) credentials.push(value, ...nested)
    const shown = isHidden ? REDACTED : value
    return path === '' ? shown : `${path}=${shown}`
  }
  const words = parsed.map(({ prefix, assignments }) => prefix + assignments.map(format).join(','))
  return { title: joinShellWords(['helm', ...words]), credentials }
}
