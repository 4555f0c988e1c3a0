/** The lines of a saved test's function, and the names that they need. */

import { tryCall } from '#actor-model/base/try-call'
import { formatElapsedTime, toMilliseconds } from '#actor-model/options/duration'
import { tryParse } from '#machines/kubectl/secret-data'
import type { ApiObject } from '#protocol/objects'
import { roundToMicroseconds } from '#runtime/actor-system/state/network'
import { escapeUnprintable, toLiteral, toTemplate } from '../../common/literals.ts'

export interface Statement {
  readonly role: 'action' | 'wait' | 'check' | 'comment'
  /** A fault's line changes if the test turns out to need its handle. */
  code: string
  /** The members of the scenario's argument that the line uses, and `expect`. */
  readonly uses: readonly string[]
}

/** The names that a saved test may import or declare for other purposes. */
const FIXED_NAMES = ['loadConfig', 'loadManifests', 'scenarioTest']

export const formatCall = (callee: string, args: readonly unknown[]): string =>
  `${callee}(${args.map(toLiteral).join(', ')})`

/** Returns text such as `'12s'`, or the number if text would lose a fraction of it. */
export function toDuration(ms: number): string | number {
  const text = formatElapsedTime(ms)
  return roundToMicroseconds(toMilliseconds(text)) === ms ? text : ms
}

/** vitest and TypeScript read directives, which begin with `@`, from any comment. */
export function formatComment(text: string): string[] {
  const safe = escapeUnprintable(text.replaceAll('…', '...')).replaceAll('@', '\\u0040')
  return (safe.match(/\S.{0,115}(?=\s|$)|\S+/g) ?? []).map((line) => `// ${line}`)
}

/** Gives names to the manifests and the faults' handles. */
export class Variables {
  private readonly names = new Set(FIXED_NAMES)
  private readonly namesByText = new Map<string, string>()

  /** Returns an unused name in camel case. With at least two words, it is no keyword. */
  create(...phrases: readonly string[]): string {
    const words = phrases.flatMap((phrase) => phrase.match(/[a-z\d]+/gi) ?? [])
    const joined = words.map((word, i) => (i === 0 ? word : word.charAt(0).toUpperCase() + word.slice(1))).join('')
    const base = words.length > 1 && /^[a-z]/.test(joined) ? joined : `text${joined}`
    let name = base
    for (let number = 2; this.names.has(name); number++) name = `${base}${number}`
    this.names.add(name)
    return name
  }

  /** Returns the constant that holds a text, such as `webDeployment`. */
  declare(text: string): string {
    return this.namesByText.getOrInsertComputed(text, () => this.create(...describeManifests(text)))
  }

  get declarations(): string[] {
    return [...this.namesByText].map(([text, name]) => `const ${name} = ${toTemplate(text)}`)
  }
}

function describeManifests(text: string): readonly string[] {
  const parsed: Partial<ApiObject> & { readonly items?: readonly Partial<ApiObject>[] } = Object(
    tryCall(() => tryParse(text)),
  )
  const name = (parsed.items?.[0] ?? parsed).metadata?.name
  if (name === undefined) return ['input', 'text']
  return [String(name), parsed.items === undefined ? String(parsed.kind) : 'manifests']
}

/** Returns the lines of the test's function. An empty line follows each group of checks, and precedes the last. */
export function formatBody(statements: readonly Statement[]): string[] {
  const endingIndex = statements.findLastIndex(({ role }) => role !== 'check') + 1
  return statements.flatMap(({ role, code }, i) => {
    const previous = statements[i - 1]?.role
    const startsEnding = i === endingIndex && i > 0
    return [...(startsEnding || (previous === 'check' && role !== 'check') ? [''] : []), `  ${code}`]
  })
}
