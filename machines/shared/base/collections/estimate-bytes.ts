/** What a reference to a value and the value's header take, roughly. */
const VALUE_BYTES = 32

/** Estimates the memory of JSON data and typed arrays. A character counts as two bytes, and a shared object once. */
export function estimateBytes(value: unknown, counted = new Set<object>()): number {
  if (typeof value === 'string') return VALUE_BYTES + 2 * value.length
  if (typeof value !== 'object' || value === null || counted.has(value)) return VALUE_BYTES
  counted.add(value)
  // A view keeps its whole buffer alive.
  if (ArrayBuffer.isView(value)) return VALUE_BYTES + value.buffer.byteLength
  return Object.values(value).reduce<number>((sum, each) => sum + estimateBytes(each, counted), VALUE_BYTES)
}
