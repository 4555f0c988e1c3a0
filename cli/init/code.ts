/**
 * Formats the parts of generated TypeScript that contain untrusted text, as Biome and Prettier would at 120 columns.
 */

const LINE_WIDTH = 120

/** Replaces everything but printable ASCII with escapes, so that the text can end no line and no comment. */
export const escapeUnprintable = (text: string): string =>
  text.replaceAll(/[^ -~]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`)

/**
 * Returns a string literal, which is also safe in a line comment. All text from manifests and paths enters generated
 * code through this function.
 */
export function quote(text: string): string {
  // A formatter would switch to double quotes in order to avoid `\'`.
  return `'${escapeUnprintable(text.replaceAll('\\', '\\\\').replaceAll("'", '\\x27'))}'`
}

export function declareString(name: string, text: string): string {
  const line = `const ${name} = ${quote(text)}`
  return line.length <= LINE_WIDTH ? line : `const ${name} =\n  ${quote(text)}`
}

/** Formats `items`, which are code, as an array between `before` and `after`. `before` starts with the indentation. */
export function formatArray(before: string, items: readonly string[], after = ''): string {
  const line = `${before}[${items.join(', ')}]${after}`
  if (line.length <= LINE_WIDTH) return line
  const indent = /^ */.exec(before)?.[0]
  return [`${before}[`, ...items.map((item) => `${indent}  ${item},`), `${indent}]${after}`].join('\n')
}

export function formatCall(callee: string, args: readonly string[]): string {
  const line = `${callee}(${args.join(', ')})`
  return line.length <= LINE_WIDTH ? line : [`${callee}(`, ...args.map((each) => `  ${each},`), ')'].join('\n')
}

/** A line of a file, or a falsy value for a line that does not apply. */
export type Line = string | false | undefined

export const joinLines = (lines: readonly Line[]): string =>
  `${lines.filter((line) => typeof line === 'string').join('\n')}\n`
