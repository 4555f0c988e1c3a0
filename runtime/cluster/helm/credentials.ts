/**
 * Hides the credentials in a Helm command line, such as the value in `--set db.password=hunter2`, before a report shows
 * that line. Start with `redactHelmLine`.
 */

import { joinShellWords } from '#base/encoding/shell-words'
import { type Assignment, isCredential, listEmbeddedCredentials } from '#runtime/inspection/redaction/credential-values'
import { REDACTED } from '#runtime/inspection/redaction/redact'

const ASSIGNED_PATH = /^[\w.[\]\\/-]+(?==)/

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

/** Splits the argument of one `--set` into its paths and values. A value keeps its escapes. */
export const splitSetArgument = (text: string): Assignment[] => parseArgument(text, '--set').assignments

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
    // Helm takes what follows a comma for another key, and its error quotes that.
    const strays = /^[[{]/.test(value) ? [] : value.split(/(?<!\\),/).slice(1)
    if (isHidden) credentials.push(...new Set([value, ...listSetItems(value), ...strays, ...nested]))
    const shown = isHidden ? REDACTED : value
    return path === '' ? shown : `${path}=${shown}`
  }
  const words = parsed.map(({ prefix, assignments }) => prefix + assignments.map(format).join(','))
  return { title: joinShellWords(['helm', ...words]), credentials }
}
