/** Formatting and comparison of XState state values. */
import type { StateValue } from 'xstate'

/** Formats `{ leading: 'idle' }` as `leading.idle`. Parallel regions are separated by commas. */
export function formatStateValue(value: StateValue): string {
  if (typeof value === 'string') return value
  const parts = Object.entries(value).map(([key, child]) => {
    const rest = formatStateValue(child ?? {})
    return rest === '' ? key : `${key}.${rest}`
  })
  return parts.join(', ')
}

/** Returns only the regions of `value` that differ from `other`. */
export function pickChangedStateRegions(other: StateValue, value: StateValue): StateValue {
  if (typeof value === 'string' || typeof other === 'string') return value
  const changed = Object.entries(value).filter(([key, child]) => JSON.stringify(other[key]) !== JSON.stringify(child))
  return Object.fromEntries(
    changed.map(([key, child]) => [key, pickChangedStateRegions(other[key] ?? {}, child as StateValue)]),
  )
}
