/** Keeps an error short when its input is long, as when a whole manifest is passed in place of a name. */

const MAX_LENGTH = 200

/**
 * Returns a single line as it is, and otherwise only the size, such as `<30 lines>`. The text is not cut, because the
 * output filter would miss a part of a Secret value.
 */
export function abbreviateInput(input: unknown): string {
  const text = String(input)
  const lineCount = text.trim().split('\n').length
  if (lineCount > 1) return `<${lineCount} lines>`
  return text.length > MAX_LENGTH ? `<${text.length} characters>` : text
}
