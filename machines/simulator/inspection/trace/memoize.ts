import type { ClusterTrace } from './trace.ts'

/** Remembers the result of `compute` for each trace, until the trace grows. */
export function memoizeByTrace<T>(compute: (trace: ClusterTrace) => T): (trace: ClusterTrace) => T {
  const results = new WeakMap<ClusterTrace, { readonly stepCount: number; readonly value: T }>()
  return (trace) => {
    const known = results.get(trace)
    if (known?.stepCount === trace.steps.length) return known.value
    const value = compute(trace)
    results.set(trace, { stepCount: trace.steps.length, value })
    return value
  }
}
