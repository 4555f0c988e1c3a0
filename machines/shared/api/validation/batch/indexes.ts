/** Validation of lists of completion indexes, such as `1,3-5` (`validateIndexesFormat`). */
import { quoteGoString } from '#base/encoding/go-format'
import type { ErrorList } from '../field-errors.ts'
import { fieldInvalid } from '../field-errors.ts'

type Interval = readonly [first: number, last: number]

/** Returns the intervals of the field `name`, or none if it is absent or invalid. */
export function validateIndexes(
  errors: ErrorList,
  parent: string,
  name: string,
  text: string | undefined,
  completions: number,
): readonly Interval[] {
  const intervals: Interval[] = []
  for (const fragment of text ? text.split(',') : []) {
    const result = parseInterval(fragment, completions, intervals.at(-1)?.[1] ?? -1)
    if (typeof result !== 'string') intervals.push(result)
    else {
      errors.push(fieldInvalid(`${parent}.${name}`, text, `error parsing ${name}: ${result}`))
      return []
    }
  }
  return intervals
}

/** Returns the interval, or the reason why it is invalid. */
function parseInterval(fragment: string, completions: number, previous: number): Interval | string {
  const limits = fragment.split('-')
  if (limits.length > 2)
    return `the fragment ${quoteGoString(fragment)} violates the requirement that an index interval can have at most two parts separated by '-'`
  let lowerBound = previous
  for (const limit of limits) {
    if (!/^\+?\d+$/.test(limit)) return `cannot convert string to integer for index: ${quoteGoString(limit)}`
    if (Number(limit) >= completions) return `too large index: ${quoteGoString(limit)}`
    if (Number(limit) <= lowerBound) return `non-increasing order, previous: ${lowerBound}, current: ${Number(limit)}`
    lowerBound = Number(limit)
  }
  return [Number(limits[0]), lowerBound]
}
