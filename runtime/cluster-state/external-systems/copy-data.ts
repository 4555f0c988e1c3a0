import { mapValues } from '#actor-model/base/collections'
import { UsageError } from '#actor-model/options/usage-error'

/**
 * Copies a state, an argument or a result. Anything but JSON data could not be forked or compared.
 *
 * @param path Names the value in the error.
 * @throws {UsageError} When the value contains a function, a class instance or the like.
 */
export function copyData<T>(value: T, path: string): T {
  if (value === null || ['undefined', 'string', 'boolean'].includes(typeof value) || Number.isFinite(value))
    return value
  if (Array.isArray(value)) return Array.from(value, (item, i) => copyData(item, `${path}[${i}]`)) as T
  if (isPlainObject(value)) return mapValues(value, (item, key) => copyData(item, `${path}.${key}`)) as T
  const found = typeof value === 'number' ? value : `a ${Object(value).constructor?.name}`
  throw new UsageError(`${path} is ${found}; use JSON data: plain objects, arrays, strings, numbers and booleans`)
}

/** The prototype may be that of another realm, as under Jest. */
export const isPlainObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' &&
  value !== null &&
  Object.getPrototypeOf(Object.getPrototypeOf(value) ?? Object.prototype) === null
