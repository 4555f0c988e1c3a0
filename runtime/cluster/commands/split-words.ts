import { ShellSyntaxError } from '#machines/container/shell/errors'

const QUOTED = /'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.?)/gs
/** Blanks, a comment, a word, or any other character. */
const TOKEN = /[ \t]+|#[^\n]*|((?:[^ \t\n;&|<>()'"\\]|'[^']*'|"(?:[^"\\]|\\.)*"|\\.?)+)|(.)/gs

/**
 * Splits one command into its words. Quotes and backslashes work as in a script, but nothing is expanded.
 *
 * @throws {ShellSyntaxError} On an unterminated quote, or an operator such as `|`.
 */
export function splitWords(text: string): string[] {
  const words: string[] = []
  for (const [, word, other] of text.replaceAll('\\\n', '').matchAll(TOKEN)) {
    if (other === '"' || other === "'") throw new ShellSyntaxError('syntax error: unterminated quoted string')
    if (other !== undefined) throw new ShellSyntaxError(`unquoted ${JSON.stringify(other)}`)
    if (word !== undefined) words.push(word.replace(QUOTED, removeQuotes))
  }
  return words
}

const removeQuotes = (_: string, single?: string, double?: string, escaped = ''): string =>
  single ?? double?.replace(/\\([$`"\\])/g, '$1') ?? escaped
