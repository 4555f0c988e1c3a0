/** Merges one JSON value per release into one value with `since` and `until` marks: the inverse of `selectRelease`. */
import { isObject, type JsonObject } from '#api/patch/result'
import type { ReleaseVariant } from '#api/versions/marks'
import type { KubernetesVersion } from '#api/versions/releases'

/** A value in consecutive releases. It is undefined in those that lack it. */
type History = readonly (readonly [KubernetesVersion, unknown])[]

export function mergeReleases(history: History): unknown {
  const runs = splitIntoRuns(history)
  if (runs.length === 1) return mergeRun(history)
  const variants = runs.flatMap((run, index): ReleaseVariant[] => {
    const [since, value] = run[0] as History[number]
    const [until] = run.at(-1) as History[number]
    const range = { ...(index === 0 ? {} : { since }), ...(index === runs.length - 1 ? {} : { until }) }
    return value === undefined ? [] : [{ ...range, value: mergeRun(run) }]
  })
  return { $releases: variants }
}

/** A run is a sequence of equal values, or of objects, which are merged key by key. */
function splitIntoRuns(history: History): History[] {
  const runs: History[number][][] = []
  for (const entry of history) {
    const run = runs.at(-1)
    const [previous, value] = [run?.at(-1)?.[1], entry[1]]
    const continues = (isObject(previous) && isObject(value)) || JSON.stringify(previous) === JSON.stringify(value)
    if (run !== undefined && continues) run.push(entry)
    else runs.push([entry])
  }
  return runs
}

function mergeRun(run: History): unknown {
  const first = run[0]?.[1]
  if (!isObject(first)) return first
  const keys = mergeKeys(run.map(([, object]) => Object.keys(object as JsonObject)))
  const getHistory = (key: string): History => run.map(([release, object]) => [release, (object as JsonObject)[key]])
  return Object.fromEntries(keys.map((key) => [key, mergeReleases(getHistory(key))]))
}

/** Inserts each new key after the key that precedes it in its release. */
function mergeKeys(lists: readonly (readonly string[])[]): readonly string[] {
  const merged: string[] = []
  for (const keys of lists)
    for (const [index, key] of keys.entries())
      if (!merged.includes(key)) merged.splice(merged.indexOf(keys[index - 1] as string) + 1, 0, key)
  return merged
}
