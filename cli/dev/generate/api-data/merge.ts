/** Merges one JSON value per release into one value with `since` and `until` marks: the inverse of `selectRelease`. */

import type { ReleaseVariant } from '#api/versions/marks'
import type { KubernetesVersion } from '#api/versions/releases'
import { isRecord, type JsonObject } from '#base/collections/records'

/** A value in consecutive releases. It is undefined in those that lack it. */
type ValuesByRelease = readonly (readonly [KubernetesVersion, unknown])[]

export function mergeReleases(history: ValuesByRelease): unknown {
  const runs = groupConsecutiveReleases(history)
  if (runs.length === 1) return mergeReleaseGroup(history)
  const variants = runs.flatMap((run, index): ReleaseVariant[] => {
    const [since, value] = run[0] as ValuesByRelease[number]
    const [until] = run.at(-1) as ValuesByRelease[number]
    const range = { ...(index === 0 ? {} : { since }), ...(index === runs.length - 1 ? {} : { until }) }
    return value === undefined ? [] : [{ ...range, value: mergeReleaseGroup(run) }]
  })
  return { $releases: variants }
}

/** Groups consecutive releases whose values are equal, or are all objects and so can be merged key by key. */
function groupConsecutiveReleases(history: ValuesByRelease): ValuesByRelease[] {
  const runs: ValuesByRelease[number][][] = []
  for (const entry of history) {
    const run = runs.at(-1)
    const [previous, value] = [run?.at(-1)?.[1], entry[1]]
    const continues = (isRecord(previous) && isRecord(value)) || JSON.stringify(previous) === JSON.stringify(value)
    if (run !== undefined && continues) run.push(entry)
    else runs.push([entry])
  }
  return runs
}

function mergeReleaseGroup(run: ValuesByRelease): unknown {
  const first = run[0]?.[1]
  if (!isRecord(first)) return first
  const keys = mergeKeys(run.map(([, object]) => Object.keys(object as JsonObject)))
  const getHistory = (key: string): ValuesByRelease =>
    run.map(([release, object]) => [release, (object as JsonObject)[key]])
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
