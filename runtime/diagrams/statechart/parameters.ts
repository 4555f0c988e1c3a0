/** Formats the `params` of a guard or an action, which tell its uses apart. */
import { readGuardCondition } from './inline-guard.ts'

/** Deeper values are left out, which also ends a cycle. */
const MAX_DEPTH = 3

/** For example `below {max: 3}`. A function is not called, and is shown by its expression if that is short. */
export function formatWithParameters(name: string, params: unknown): string {
  return params === undefined ? name : `${name} ${formatValue(params, 0)}`
}

function formatValue(value: unknown, depth: number): string {
  if (typeof value === 'function') return readGuardCondition(String(value)) ?? '…'
  if (typeof value === 'string') return JSON.stringify(value)
  if (typeof value !== 'object' || value === null || value instanceof RegExp) return String(value)
  if ('toJSON' in value) return JSON.stringify(value)
  if (depth === MAX_DEPTH) return '…'
  if (Symbol.iterator in value) {
    const items = Array.from(value as Iterable<unknown>, (item) => formatValue(item, depth + 1))
    return `[${items.join(', ')}]`
  }
  const fields = Object.entries(value).map(([key, field]) => `${key}: ${formatValue(field, depth + 1)}`)
  return `{${fields.join(', ')}}`
}
