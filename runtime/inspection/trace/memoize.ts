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

/** Remembers the result of `compute` for each item of a trace, such as a revision, until the trace grows. */
export function memoizeByTraceItem<Item, T>(
  compute: (trace: ClusterTrace, item: Item) => T,
): (trace: ClusterTrace, item: Item) => T {
  const getResults = memoizeByTrace(() => new Map<Item, T>())
  return (trace, item) => {
    const results = getResults(trace)
    if (!results.has(item)) results.set(item, compute(trace, item))
    return results.get(item) as T
  }
}
