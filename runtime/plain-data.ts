/** Tells data from class instances, whose fields may not describe them. */

/** Whether the value is an array or an object literal. */
export const isPlainData = (value: unknown): value is Readonly<Record<string, unknown>> =>
  Array.isArray(value) ||
  (typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype)

/** Whether the object is a literal or has no prototype. */
export const hasPlainPrototype = (value: object): boolean =>
  [Object.prototype, null].includes(Object.getPrototypeOf(value))
