/** Validates user input against a Valibot schema. All options, settings and faults are parsed here. */
import * as v from 'valibot'
import { findNearestName } from '#base/collections/nearest'
import { type Duration, isDuration } from '../time.ts'
import { InvalidOptionsError } from './invalid-options-error.ts'

/** Milliseconds or a Go duration, and not negative. */
export const durationSchema = v.custom<Duration>(
  (value) => isDuration(value) && !(typeof value === 'number' && value < 0),
  ({ received }) => `expected a duration such as 90s, 2m or 500ms, but got ${received}`,
)

/** An object without unknown keys. The error for such a key names the nearest valid one. */
export const closedObject = <const E extends v.ObjectEntries>(entries: E) =>
  v.strictObject(entries, ({ expected, received, input }) => {
    if (expected === 'Object') return `expected an object, but got ${received}`
    if (expected !== 'never') return 'is required'
    const names = Object.keys(entries)
    return `unknown field; did you mean "${findNearestName(String(input), names)}"? Choose from ${names.join(', ')}`
  })

const describeIssue = ({ expected, received }: v.BaseIssue<unknown>): string =>
  expected === null ? `${received} is not valid` : `expected ${expected}, but got ${received}`

const formatPath = ({ path }: v.BaseIssue<unknown>): string =>
  (path ?? [])
    .map(({ key }) => (typeof key === 'number' ? `[${key}]` : `.${String(key)}`))
    .join('')
    .replace(/^\./, '')

/**
 * Returns `input` with its defaults filled in.
 *
 * @param source Where the input came from, such as a file or a function name. It begins the error message.
 * @throws {InvalidOptionsError} For the first invalid value, with its path and the valid values.
 */
export function parseOptions<S extends v.GenericSchema>(schema: S, input: unknown, source = ''): v.InferOutput<S> {
  const result = v.safeParse(schema, input, { abortEarly: true, message: describeIssue })
  if (result.success) return result.output
  const [issue] = result.issues
  throw new InvalidOptionsError([source, formatPath(issue), issue.message].filter(Boolean).join(': '))
}
