/** Narrows unknown data to objects whose fields can be read. */

export type JsonObject = Readonly<Record<string, unknown>>

/** Whether the value is an object or an array. */
export const isObjectLike = (value: unknown): value is JsonObject => typeof value === 'object' && value !== null

/** Whether the value is an object, but not an array. */
export const isRecord = (value: unknown): value is JsonObject => isObjectLike(value) && !Array.isArray(value)
