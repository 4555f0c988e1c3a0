/** Decides how much of its input a shell can run, when more lines may follow. */

import { parse } from 'unbash'
import { checkShellLimit } from './limits.ts'

/** Splits lines into those that can run or fail now, and those of a command that further lines must complete. */
export function splitCompleteLines(text: string): { readonly complete: string; readonly pending: string } {
  checkShellLimit('characters in a script', text.length)
  if (!needsMoreLines(text)) return { complete: text, pending: '' }
  const lastCommandStart = parse(text).commands.at(-1)?.pos ?? 0
  const earlierLines = text.slice(0, text.lastIndexOf('\n', lastCommandStart) + 1)
  if (needsMoreLines(earlierLines)) return { complete: '', pending: text }
  return { complete: earlierLines, pending: text.slice(earlierLines.length) }
}

/** `unbash` does not tell an early end from other errors, so this tries what it makes of one more line. */
function needsMoreLines(text: string): boolean {
  const lines = text.endsWith('\n') ? text : `${text}\n`
  const { commands, errors = [] } = parse(`${lines} :\n`)
  // After `&&` or a backslash, or in a here-document, the added line is no command of its own.
  if (errors.length === 0) return commands.at(-1)?.pos !== lines.length + 1
  // An error that the end of the text causes moves with that end, except that an open quote is reported at its start.
  const earlierErrors = new Set(parse(lines).errors?.map(({ pos, message }) => `${pos} ${message}`))
  return errors.every(
    ({ pos, message }) => message.startsWith('unterminated') || !earlierErrors.has(`${pos} ${message}`),
  )
}
