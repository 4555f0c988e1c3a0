/** Evaluates a JSONPath as client-go does with `AllowMissingKeys(true)`. */

import { isRecord } from '#base/collections/records'
import { type JsonPath, JsonPathError, type JsonPathFilter, type JsonPathSegment, type JsonPathSlice } from './parse.ts'

type Values = readonly unknown[]

/** Repeated `..` and unions select exponentially many values. client-go has no limit. */
const MAX_VISITED_VALUES = 100_000
export class JsonPathLimitError extends JsonPathError {
  override name = 'JsonPathLimitError'
}
interface Budget {
  remaining: number
}

/**
 * Returns every value that the path selects. A missing field selects nothing.
 * @throws {JsonPathError} For an index out of bounds, a subscript on a non-array, or a comparison of different types.
 * @throws {JsonPathLimitError} When the evaluation visits more than 100,000 values.
 */
export const evaluateJsonPath = (path: JsonPath, root: unknown): Values =>
  applyPath(path, [root], { remaining: MAX_VISITED_VALUES })

const applyPath = (path: JsonPath, roots: Values, budget: Budget): Values =>
  path.reduce((values, segment) => applySegment(charge(values, budget), segment, budget), roots)

function charge(values: Values, budget: Budget): Values {
  budget.remaining -= Math.max(1, values.length)
  if (budget.remaining < 0) throw new JsonPathLimitError(`JSONPath visits more than ${MAX_VISITED_VALUES} values`)
  return values
}

function applySegment(values: Values, segment: JsonPathSegment, budget: Budget): Values {
  switch (segment.kind) {
    case 'field':
      return values.filter(isRecord).flatMap((map) => (Object.hasOwn(map, segment.name) ? [map[segment.name]] : []))
    case 'wildcard':
      return values.flatMap((value) => charge(getChildren(value), budget))
    case 'descendants':
      return collectContainers(values, budget)
    case 'literal':
      return values.map(() => segment.value)
    case 'union':
      return segment.paths.flatMap((path) => applyPath(path, values, budget))
    case 'slice':
      return applySlice(values, segment, budget)
    case 'filter':
      return values.flatMap((value) =>
        charge(asArray(value), budget).filter((item) => matchesFilter(item, segment, budget)),
      )
    case 'identifier':
      throw new JsonPathError(`unrecognized identifier ${segment.name}`)
  }
}

const getChildren = (value: unknown): Values =>
  typeof value === 'object' && value !== null ? Object.values(value) : []

function collectContainers(values: Values, budget: Budget, found: unknown[] = []): Values {
  for (const value of charge(values, budget)) {
    const children = getChildren(value)
    if (children.length === 0) continue
    found.push(value)
    collectContainers(children, budget, found)
  }
  return found
}

function asArray(value: unknown): Values {
  if (!Array.isArray(value)) throw new JsonPathError(`${typeof value} is not an array`)
  return value
}

function applySlice(values: Values, { start, end, step }: JsonPathSlice, budget: Budget): Values {
  const selected: unknown[] = []
  for (const value of values) {
    if (value === null) continue
    const items = asArray(value)
    const resolve = (index: number): number => (index < 0 ? index + items.length : index)
    const [from, to] = [resolve(start), resolve(end ?? items.length)]
    // client-go also skips the remaining arrays after an empty slice.
    if (from === to) break
    if (from < 0 || from > to || to > items.length) throw new JsonPathError('array index out of bounds')
    if (step <= 0) throw new JsonPathError('step must be > 0')
    charge(items.slice(from, to), budget)
    for (let i = from; i < to; i += step) selected.push(items[i])
  }
  return selected
}

function matchesFilter(item: unknown, { left, comparison }: JsonPathFilter, budget: Budget): boolean {
  const lefts = applyPath(left, [item], budget)
  if (comparison === undefined || lefts.length === 0) return lefts.length > 0
  const rights = applyPath(comparison.right, [item], budget)
  if (lefts.length > 1 || rights.length > 1) throw new JsonPathError('can only compare one element at a time')
  return rights.length > 0 && compare(lefts[0], comparison.operator, rights[0])
}

/** Go does not compare integers with floats. */
const getGoKind = (value: unknown): string => (Number.isInteger(value) ? 'integer' : typeof value)

function compare(left: unknown, operator: string, right: unknown): boolean {
  if (typeof left === 'object' || getGoKind(left) !== getGoKind(right))
    throw new JsonPathError('incompatible types for comparison')
  if (operator === '==') return left === right
  if (operator === '!=') return left !== right
  if (typeof left === 'boolean') throw new JsonPathError('booleans have no order')
  const [a, b] = [left, right] as [string | number, string | number]
  const result = { '<': a < b, '<=': a <= b, '>': a > b, '>=': a >= b }[operator]
  if (result === undefined) throw new JsonPathError(`unrecognized filter operator ${operator}`)
  return result
}
