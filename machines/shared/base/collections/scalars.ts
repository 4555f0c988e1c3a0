/** Returns the leaves of a JSON value, as strings. */
export const listScalars = (value: unknown): string[] =>
  typeof value === 'object' && value !== null ? Object.values(value).flatMap(listScalars) : [String(value)]
