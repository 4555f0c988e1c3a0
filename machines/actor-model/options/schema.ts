/** Valibot schemas for user input. Each rejects a value with a message that gives the valid ones. */

import * as v from 'valibot'
import { findSimilarName } from '../base/nearest.ts'
import { abbreviateInput, describeInput } from './abbreviate-input.ts'
import { findMeantOption } from './synonyms.ts'

/** The types of schemas that take no number at all. */
const NON_NUMERIC_TYPES = new Set(['array', 'null', 'string'])

export function formatReceived({ input, type, kind }: v.BaseIssue<unknown>): string {
  const received = describeInput(input, !NON_NUMERIC_TYPES.has(type))
  // The value has the right type here, and the wrong form.
  return received === 'a string' && kind === 'validation' ? 'a string of another form' : received
}

/** Returns a message such as `expected a list, but got null`. */
export const expecting =
  (description: string) =>
  (issue: v.BaseIssue<unknown>): string =>
    `expected ${description}, but got ${formatReceived(issue)}`

/** Continues a problem with the name that was probably meant, if any, and the valid names. */
function formatChoices(meant: string | undefined, names: readonly string[]): string {
  const choices = `Choose from ${names.join(', ')}`
  return meant === undefined ? `. ${choices}` : `; did you mean "${meant}"? ${choices}`
}

/** Says that `input` is none of `names`. It quotes only a misspelling of one, because other text may be a password. */
export function describeUnknownChoice(what: string, input: string, names: readonly string[]): string {
  const meant = findSimilarName(input, names)
  const quoted = meant === undefined ? '' : ` ${JSON.stringify(abbreviateInput(input))}`
  return `unknown ${what}${quoted}${formatChoices(meant, names)}`
}

/** Also true for a class instance, such as a machine, and for an object of another realm. */
const isPlainObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  Object.prototype.toString.call(value) === '[object Object]'

const plainObject = v.custom(isPlainObject, expecting('an object'))

/** Valibot's object schemas also accept lists, Maps and Dates. This one rejects them, and parses objects with `run`. */
function requirePlainObject<S extends v.GenericSchema>(
  schema: S,
  run: (value: object, config: v.Config<v.BaseIssue<unknown>>) => ReturnType<v.GenericSchema['~run']>,
): S {
  const guardedRun: v.GenericSchema['~run'] = (dataset, config) =>
    isPlainObject(dataset.value) ? run(dataset.value, config) : plainObject['~run'](dataset, config)
  return { ...schema, '~run': guardedRun }
}

/**
 * An object without unknown keys. The error for such a key names a valid one that is similar, or a synonym.
 *
 * @param cures What to write in place of a natural guess, such as `{ timeout: "write within: '2m'" }`.
 *   Such a key is refused like any other.
 */
export function closedObject<const E extends v.ObjectEntries>(
  entries: E,
  cures: Readonly<Record<string, string>> = {},
) {
  const names = Object.keys(entries)
  const advise = (name: string): string =>
    Object.hasOwn(cures, name) ? `; ${cures[name]}` : formatChoices(findMeantOption(name, names), names)
  const schema = v.strictObject(entries, ({ expected, input, path }) => {
    if (expected === 'never') return `unknown field${advise(String(input))}`
    // A misspelled key is the likelier mistake when a required one is missing.
    const unknown = Object.keys(path?.[0].input ?? {}).find((name) => !names.includes(name))
    if (unknown === undefined) return 'is required'
    return `is required, and "${unknown}" is not a field${advise(unknown)}`
  })
  return requirePlainObject(schema, (value, config) => schema['~run']({ value }, config))
}

/** An object of a type that is defined elsewhere. Only `entries` are checked, and the object is not copied. */
export function openObject<T extends object>(entries: v.ObjectEntries = {}): v.GenericSchema<T> {
  const schema: v.GenericSchema = v.object(entries, 'is required')
  const checked = requirePlainObject(schema, (value, config) => ({ ...schema['~run']({ value }, config), value }))
  return checked as v.GenericSchema<T>
}

/**
 * An object with any keys. Unlike `v.record`, it does not silently drop `constructor`, `prototype` and `__proto__`.
 *
 * @param getValueSchema Gives a narrower schema than `value` for a key.
 */
export function mapOf<Input, Output>(
  value: v.GenericSchema<Input, Output>,
  key: v.GenericSchema<string> = v.string(),
  getValueSchema?: (key: string) => v.GenericSchema<Input, Output>,
): v.GenericSchema<Readonly<Record<string, Input>>, Readonly<Record<string, Output>>> {
  const entries = v.pipe(
    v.map(v.pipe(key, v.notValue('__proto__', 'is not a valid name')), getValueSchema ? v.unknown() : value),
    v.transform((map) => Object.fromEntries(map)),
  )
  return requirePlainObject(v.record(v.string(), value), (object, config) => {
    const result = entries['~run']({ value: new Map(Object.entries(object)) }, config)
    if (getValueSchema === undefined || result.issues !== undefined) return result
    const schemas = Object.keys(object).map((name) => [name, getValueSchema(name)] as const)
    return v.object(Object.fromEntries(schemas))['~run']({ value: object }, config)
  })
}

export const functionSchema = <T>(): v.GenericSchema<T> =>
  v.custom<T>((value) => typeof value === 'function', expecting('a function'))

/** Any function. */
export const callbackSchema = functionSchema<unknown>()

/** Any object, or none. The call checks the keys later. */
export const optionsObjectSchema: v.GenericSchema = v.optional(plainObject)

export const listOf = <Input, Output>(
  item: v.GenericSchema<Input, Output>,
  message: v.ErrorMessage<v.ArrayIssue> = expecting('a list'),
): v.GenericSchema<readonly Input[], readonly Output[]> => v.array(item, message)

/** A string, or its longer form. Unlike a plain union, it reports the error of the form that the user has chosen. */
export function stringOr<Input, Output, ShortOutput = string>(
  short: v.GenericSchema<string, ShortOutput>,
  long: v.GenericSchema<Input, Output>,
): v.GenericSchema<string | Input, ShortOutput | Output> {
  const chosen = v.lazy((input) => (typeof input === 'string' ? short : long))
  return { ...v.union([short, long]), '~run': (dataset, config) => chosen['~run'](dataset, config) }
}

export const oneOf = <const T extends string | number>(values: readonly T[]): v.GenericSchema<T> =>
  v.picklist(values, (issue) => {
    const { input } = issue
    if (typeof input !== 'string' || typeof values[0] !== 'string')
      return expecting(`one of ${values.join(', ')}`)(issue)
    return describeUnknownChoice('value', input, values.map(String))
  })

export const booleanSchema: v.GenericSchema<boolean> = v.boolean(expecting('true or false'))

export const stringSchema: v.GenericSchema<string> = v.string(expecting('a string'))

/** A string that `isValid` accepts. By default, any that is not empty. */
export const stringOf = (description: string, isValid = (text: string) => text !== ''): v.GenericSchema<string> =>
  v.pipe(v.string(expecting(description)), v.check(isValid, expecting(description)))

const formatRange = (min: number, max: number): string =>
  max === Number.MAX_SAFE_INTEGER ? `from ${min} up` : `from ${min} to ${max}`

export function wholeNumber(min: number, max = Number.MAX_SAFE_INTEGER): v.GenericSchema<number> {
  const message = expecting(min === Number.MIN_SAFE_INTEGER ? 'an integer' : `a whole number ${formatRange(min, max)}`)
  return v.pipe(v.number(message), v.integer(message), v.minValue(min, message), v.maxValue(max, message))
}

/** A finite number that is not negative, and may have a fraction. */
export function amountOf(unit: string, max = Number.MAX_SAFE_INTEGER): v.GenericSchema<number> {
  const message = expecting(`a number of ${unit} ${formatRange(0, max)}`)
  return v.pipe(v.number(message), v.minValue(0, message), v.maxValue(max, message))
}
