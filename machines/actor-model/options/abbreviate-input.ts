/**
 * Formats bad input for an error. The input may be a password in the wrong place, which no output filter knows, or a
 * whole manifest in place of a name.
 */

const MAX_LENGTH = 200
/** Shorter values are redacted nowhere. */
const MIN_SECRET_LENGTH = 4
/** One word with a digit and letters of both cases, or with a symbol, is unlike any name, selector or file. */
const PASSWORD_FORM = /^(?!.*\.[a-z]{2,4}$)(?=.*\d)(?=.*[a-z])(?=.*[A-Z])[^\s/=]{8,}$|^[^\s/=]*\w[!#$%^&][^\s/=]*$/

/**
 * Returns a name or a path as it is, and other text only by its size, such as `<30 lines>`. The text is not cut, because
 * the output filter would miss a part of a Secret value.
 */
export function abbreviateInput(input: unknown): string {
  const text = String(input)
  const lineCount = text.trim().split('\n').length
  if (lineCount > 1) return `<${lineCount} lines>`
  return text.length > MAX_LENGTH || PASSWORD_FORM.test(text) ? `<${text.length} characters>` : text
}

/**
 * Names the type of a bad value, such as `a string`. It gives the value itself only if that is too short to be secret.
 *
 * @param showsNumber Whether a number was expected, so that its size is the problem.
 */
export function describeInput(input: unknown, showsNumber = true): string {
  if (typeof input === 'string') return input.length < MIN_SECRET_LENGTH ? JSON.stringify(input) : 'a string'
  if (typeof input === 'number')
    return showsNumber || String(input).length < MIN_SECRET_LENGTH ? String(input) : 'a number'
  if (Array.isArray(input)) return input.length === 0 ? 'an empty list' : 'a list'
  if (input === null || input === undefined || typeof input === 'boolean') return String(input)
  if (typeof input !== 'object') return `a ${typeof input}`
  const type = Object.prototype.toString.call(input).slice('[object '.length, -1)
  return type === 'Object' ? 'an object' : type
}
