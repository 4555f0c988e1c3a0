/** Validates user input against a Valibot schema. All options, settings and faults are parsed here. */

import * as v from 'valibot'
import { abbreviateInput } from './abbreviate-input.ts'
import { type Duration, type DurationText, isDuration, toMilliseconds } from './duration.ts'
import { InvalidOptionsError } from './invalid-options-error.ts'
import { expecting, formatReceived } from './schema.ts'

/** A `Duration` that is finite and not negative. */
export const durationSchema: v.GenericSchema<Duration> = v.pipe(
  v.custom<Duration>(
    (value) => isDuration(value) && (typeof value === 'string' || (Number.isFinite(value) && value >= 0)),
    expecting('a duration such as 90s, 2m or 500ms'),
  ),
  v.metadata({ type: ['string', 'number'], pattern: '^(\\d+(\\.\\d+)?(ms|s|m|h|d))+$', minimum: 0 }),
)

/**
 * A duration whose type is any string. Cluster options are often kept in a variable, where TypeScript widens `'45s'` to
 * `string`.
 */
export const wideDurationSchema = durationSchema as v.GenericSchema<number | string>

/** A duration, converted to milliseconds. */
export const millisecondsSchema = v.pipe(
  wideDurationSchema,
  v.transform((duration) => toMilliseconds(duration)),
)

/** A duration greater than zero, converted to milliseconds. */
export const positiveMillisecondsSchema = v.pipe(
  durationSchema,
  v.transform((duration) => toMilliseconds(duration)),
  v.gtValue(0, 'must be greater than zero'),
)

/** A grace period is only text, because Kubernetes counts it in seconds, and other durations are in milliseconds. */
export const gracePeriodSchema: v.GenericSchema<DurationText> = v.custom<DurationText>(
  (value) => typeof value === 'string' && isDuration(value),
  (issue) => {
    const { input } = issue
    if (typeof input !== 'number' || !(input >= 0)) return expecting('a duration such as 30s or 2m')(issue)
    return `a number could mean seconds or milliseconds; write '${input}s' or '${input}ms'`
  },
)

/** Converts a grace period to the whole seconds that the Kubernetes API takes, rounding up. */
export const toGracePeriodSeconds = (period: DurationText): number => Math.ceil(toMilliseconds(period) / 1_000)

/** The cures of `closedObject` for a test that has a limit in real time. */
export const REAL_TIMEOUT_CURES = {
  timeout: "write within: '2m' to limit a wait in simulated time, or realTimeout: '10m' for a limit in real time",
}

const describeIssue = (issue: v.BaseIssue<unknown>): string =>
  issue.expected === null ? `${formatReceived(issue)} is not valid` : expecting(issue.expected)(issue)

/** A key such as `password=abc`, `password:abc` or `shop/secret/db/abc` may be a pair with the wrong separator. */
const formatBadKey = (key: string): string => abbreviateInput(key.replace(/^([^=:\s]*[=:\s]|(?:[^/]*\/){3}).+/s, '$1…'))

/** If the value has the shape of one alternative of a union, the problem inside that alternative is reported. */
function toError(issue: v.BaseIssue<unknown>, parent: readonly v.IssuePathItem[], source: string): InvalidOptionsError {
  const path = [...parent, ...(issue.path ?? [])]
  const inner = issue.issues?.find((alternative) => alternative.path !== undefined)
  if (inner !== undefined) return toError(inner, path, source)
  const keys = path.map(({ key }) => (typeof key === 'number' ? key : String(key)))
  const shownKeys = keys.map((key, i) =>
    typeof key === 'string' && path[i]?.origin === 'key' ? formatBadKey(key) : key,
  )
  return InvalidOptionsError.at(keys, issue.message, source, shownKeys)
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
