/** The options that `sh` takes on its command line and through `set`. */

import { UnsupportedScriptError } from './limits.ts'
import type { ShellDialect } from './syntax.ts'

const BY_LETTER: ReadonlyMap<string, string> = new Map(
  Object.entries({
    a: 'allexport',
    C: 'noclobber',
    c: 'command',
    E: 'errtrace',
    e: 'errexit',
    f: 'noglob',
    h: 'hashall',
    i: 'interactive',
    l: 'login',
    m: 'monitor',
    n: 'noexec',
    s: 'stdin',
    u: 'nounset',
    x: 'xtrace',
  }),
)
const NAMES: ReadonlySet<string> = new Set([...BY_LETTER.values(), 'pipefail', 'noprofile', 'norc'])

export interface ShellArguments {
  /** The long names of the enabled options. */
  readonly options: readonly string[]
  readonly operands: readonly string[]
}

/**
 * Reads words such as `-euo pipefail +x --` up to the first operand.
 *
 * @throws {UnsupportedScriptError} For an option that is not modelled.
 */
export function parseShellArguments(
  words: readonly string[],
  dialect: ShellDialect,
  enabled: readonly string[] = [],
): ShellArguments {
  const options = new Set(enabled)
  let next = 0
  while (/^[-+]/.test(words[next] ?? '')) {
    const word = words[next++] as string
    if (word === '-' || word === '--') break
    const names = word.startsWith('--')
      ? [word.slice(2)]
      : Array.from(word.slice(1), (letter) => (letter === 'o' ? words[next++] : BY_LETTER.get(letter)))
    for (const name of names) {
      if (name === undefined || !NAMES.has(name)) throw new UnsupportedScriptError(`shell option ${name ?? word}`)
      // Older versions of dash reject this option.
      if (name === 'pipefail' && dialect === 'dash') throw new UnsupportedScriptError('pipefail in dash')
      if (word.startsWith('-')) options.add(name)
      else options.delete(name)
    }
  }
  return { options: [...options], operands: words.slice(next) }
}
