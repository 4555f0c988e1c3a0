/** Valibot schemas for user input. Each rejects a value with a message that gives the valid ones. */
import * as v from 'valibot'
import { findNearestName } from './collections/nearest.ts'

/** Returns a message such as `expected a list, but got null`. */
export const expecting =
  (description: string) =>
  ({ input, received }: v.BaseIssue<unknown>): string =>
    `expected ${description}, but got ${typeof input === 'number' ? input : typeof input === 'string' ? JSON.stringify(input) : received}`

const suggest = (name: string, names: readonly string[]): string =>
  `did you mean "${findNearestName(name, names)}"? Choose from ${names.join(', ')}`

export const isPlainObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  Object.prototype.toString.call(value) === '[object Object]'

/** Valibot's own object schemas also accept lists, Maps and Dates. */
const plainObject = v.custom(isPlainObject, expecting('an object'))

/** An object without unknown keys. The error for such a key names the nearest valid one. */
export function closedObject<const E extends v.ObjectEntries>(entries: E) {
  const schema = v.strictObject(entries, ({ expected, input }) =>
    expected === 'never' ? `unknown field; ${suggest(String(input), Object.keys(entries))}` : 'is required',
  )
  const run: v.GenericSchema['~run'] = (dataset, config) =>
    (isPlainObject(dataset.value) ? schema : plainObject)['~run'](dataset, config)
  return { ...schema, '~run': run } as typeof schema
}

const mapKey = v.pipe(v.string(), v.notValue('__proto__', 'is not a valid name'))

/** An object with any keys. Unlike `v.record`, it does not silently drop `constructor`, `prototype` and `__proto__`. */
export function mapOf<Input, Output>(
  value: v.GenericSchema<Input, Output>,
): v.GenericSchema<Readonly<Record<string, Input>>, Readonly<Record<string, Output>>> {
  const entries = v.pipe(
    v.map(mapKey, value),
    v.transform((map) => Object.fromEntries(map)),
  )
  const run: v.GenericSchema['~run'] = (dataset, config) =>
    isPlainObject(dataset.value)
      ? entries['~run']({ value: new Map(Object.entries(dataset.value)) }, config)
      : plainObject['~run'](dataset, config)
  const schema = v.record(v.string(), value)
  return { ...schema, '~run': run } as typeof schema
}

export const listOf = <Input, Output>(
  item: v.GenericSchema<Input, Output>,
): v.GenericSchema<readonly Input[], readonly Output[]> => v.array(item, expecting('a list'))

export const oneOf = <const T extends string | number>(values: readonly T[]): v.GenericSchema<T> =>
  v.picklist(values, (issue) =>
    typeof issue.input === 'string' && typeof values[0] === 'string'
      ? `unknown value ${JSON.stringify(issue.input)}; ${suggest(issue.input, values.map(String))}`
      : expecting(`one of ${values.join(', ')}`)(issue),
  )

export const booleanSchema: v.GenericSchema<boolean> = v.boolean(expecting('true or false'))

export const stringSchema: v.GenericSchema<string> = v.string(expecting('a string'))

/** A string that `isValid` accepts. By default, any that is not empty. */
export const stringOf = (description: string, isValid = (text: string) => text !== ''): v.GenericSchema<string> =>
  v.pipe(v.string(expecting(description)), v.check(isValid, expecting(description)))

export function wholeNumber(min: number, max = Number.MAX_SAFE_INTEGER): v.GenericSchema<number> {
  const message = expecting(`a whole number from ${min} ${max === Number.MAX_SAFE_INTEGER ? 'up' : `to ${max}`}`)
  return v.pipe(v.number(message), v.integer(message), v.minValue(min, message), v.maxValue(max, message))
}

/** A finite number that is not negative, and may have a fraction. */
export function amountOf(unit: string): v.GenericSchema<number> {
  const message = expecting(`a number of ${unit} from 0 up`)
  return v.pipe(v.number(message), v.minValue(0, message), v.maxValue(Number.MAX_SAFE_INTEGER, message))
}
