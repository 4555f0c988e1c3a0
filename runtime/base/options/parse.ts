/** Validates user input against a Valibot schema. All options, settings and faults are parsed here. */
import * as v from 'valibot'
import { type Duration, isDuration, toMilliseconds } from './duration.ts'
import { InvalidOptionsError } from './invalid-options-error.ts'
import { expecting } from './schema.ts'

/** A `Duration` that is finite and not negative. */
export const durationSchema: v.GenericSchema<Duration> = v.pipe(
  v.custom<Duration>(
    (value) => isDuration(value) && (typeof value === 'string' || (Number.isFinite(value) && value >= 0)),
    expecting('a duration such as 90s, 2m or 500ms'),
  ),
  v.metadata({ type: ['string', 'number'], pattern: '^(\\d+(\\.\\d+)?(ms|s|m|h|d))+$', minimum: 0 }),
)

/** A duration greater than zero, converted to milliseconds. */
export const positiveMillisecondsSchema = v.pipe(
  durationSchema,
  v.transform((duration) => toMilliseconds(duration)),
  v.gtValue(0, 'must be greater than zero'),
)

const describeIssue = ({ expected, received }: v.BaseIssue<unknown>): string =>
  expected === null ? `${received} is not valid` : `expected ${expected}, but got ${received}`

/** If the value has the shape of one alternative of a union, the problem inside that alternative is reported. */
function toError(issue: v.BaseIssue<unknown>, parent: readonly v.IssuePathItem[], source: string): InvalidOptionsError {
  const path = [...parent, ...(issue.path ?? [])]
  const inner = issue.issues?.find((alternative) => alternative.path !== undefined)
  if (inner !== undefined) return toError(inner, path, source)
  const keys = path.map(({ key }) => (typeof key === 'number' ? key : String(key)))
  return InvalidOptionsError.at(keys, issue.message, source)
}

/**
 * Returns `input` with its defaults filled in.
 *
 * @param source Where the input came from, such as a file or a function name. It begins the error message.
 * @throws {InvalidOptionsError} For the first invalid value, with its path and the valid values.
 */
export function parseOptions<S extends v.GenericSchema>(schema: S, input: unknown, source = ''): v.InferOutput<S> {
  const result = v.safeParse(schema, input, { abortEarly: true, message: describeIssue })
  if (result.success) return result.output
  throw toError(result.issues[0], [], source)
}
