/** Tells data from class instances, whose fields may not describe them. */

/** Whether the value is an array or an object literal. */
export const isPlainData = (value: unknown): value is Readonly<Record<string, unknown>> =>
  Array.isArray(value) ||
  (typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype)

/** Whether the object is a literal or has no prototype. */
export const hasPlainPrototype = (value: object): boolean =>
  [Object.prototype, null].includes(Object.getPrototypeOf(value))

/** Whether JSON represents the value exactly. */
export function isJsonData(value: unknown): boolean {
  if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0)
  if (typeof value !== 'object' || value === null) return value === null || ['string', 'boolean'].includes(typeof value)
  const fieldCount = Reflect.ownKeys(value).length
  if (Array.isArray(value)) return fieldCount === value.length + 1 && [...value].every(isJsonData)
  const values = Object.values(value)
  return hasPlainPrototype(value) && values.length === fieldCount && values.every(isJsonData)
}
