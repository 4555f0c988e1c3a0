/** Filters all that a test runner can print of an error. Some reporters print every field, at any depth. */
import { inspect, stripVTControlCharacters } from 'node:util'
import { filterText, getOutputRedactor, redactSecrets } from './filter.ts'

/** Runners look these fields up, so they keep their names even if a Secret has the same word. */
const STANDARD_FIELDS = new Set(['name', 'message', 'stack', 'cause', 'errors', 'diff', 'actual', 'expected'])
const INSTANCE_FORMAT = { depth: 5, breakLength: Infinity, maxArrayLength: null, maxStringLength: null }

/** The filtered form of each object that has been visited. An error's fields can have cycles. */
type Visited = Map<object, unknown>

/**
 * Returns the filtered form of anything that was thrown. An `Error` is changed in place unless it is frozen. The data in
 * its fields is copied, because it may belong to a cluster or to the test.
 */
export const filterError = <T>(error: T): T => filterValue(error, '', new Map()) as T

function filterValue(value: unknown, key: string, visited: Visited): unknown {
  if (typeof value === 'string') return filterString(value, key)
  if (typeof value === 'number') return getOutputRedactor().redactUserData(value)
  if (typeof value !== 'object' || value === null) return value
  if (visited.has(value)) return visited.get(value)
  if (value instanceof Error) return filterErrorObject(value, visited)
  if (Array.isArray(value)) return filterFields(value, [], visited)
  const prototype = Object.getPrototypeOf(value)
  if (prototype === null || prototype === Object.prototype)
    return filterFields(value, Object.create(prototype), visited)
  // An instance of a class, such as a Map or a URL, cannot be copied, so text takes its place if it shows a Secret.
  const text = inspect(value, INSTANCE_FORMAT)
  return redactSecrets(text) === text ? value : filterText(text)
}

function filterString(text: string, key: string): string {
  // Colour codes can split a Secret value in a diff, so they are kept only if the filter changes nothing.
  const plain = key === 'diff' ? stripVTControlCharacters(text) : text
  const filtered = filterText(plain)
  return filtered === plain ? text : filtered
}

function filterErrorObject(error: Error, visited: Visited): Error {
  const { name, message, stack } = error
  const target = filterFields(error, Object.isExtensible(error) ? error : new Error(), visited)
  // These may be accessors or inherited, as in a DOMException.
  for (const [key, text] of Object.entries({ name, message, stack })) {
    const value = filterValue(text, key, visited)
    if (value !== Reflect.get(target, key))
      Reflect.defineProperty(target, key, { value, writable: true, configurable: true })
  }
  return target
}

/** Gives `target`, which may be `source` itself, the filtered fields of `source`. Getters are not called. */
function filterFields<T extends object>(source: object, target: T, visited: Visited): T {
  visited.set(source, target)
  for (const [key, field] of Object.entries(Object.getOwnPropertyDescriptors(source))) {
    if (!('value' in field)) continue
    const name = STANDARD_FIELDS.has(key) ? key : redactSecrets(key)
    const value = filterValue(field.value, key, visited)
    if (name !== key) Reflect.deleteProperty(target, key)
    Reflect.defineProperty(target, name, { ...field, value, writable: true, configurable: true })
  }
  return target
}
