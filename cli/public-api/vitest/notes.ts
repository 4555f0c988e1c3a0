import { toRelativePath } from '../../common/confine.ts'
import { printErrorLine } from '../../output/terminal.ts'

/**
 * Prints the warnings of a test that does not fail, below its file and name. They bypass the console, because several
 * of Vitest's reporters drop the console output of such a test. Standard error leaves a report on stdout intact.
 */
export function printTestNotes(file: string, name: string | undefined, lines: readonly string[]): void {
  if (lines.length === 0) return
  const heading = [file && toRelativePath(file), name].filter(Boolean).join(' > ')
  printErrorLine([heading, ...lines].join('\n'))
}
