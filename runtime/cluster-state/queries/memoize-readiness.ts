/**
 * Caches the readiness of a group of workloads, such as those of a namespace or a Helm release. A result is reused
 * until an object changes, or until time alone changes whether a Job counts as starting. Nothing is cached on a real
 * cluster, whose objects come from a mirror that tracks which resources are read.
 */

import type { ApiObject } from '#protocol/objects'
import type { ViewSource } from './checked-view.ts'
import { isStartingJob } from './workloads.ts'

interface Assessment {
  readonly workloads: readonly ApiObject[]
}

interface Entry<Result> {
  readonly inputs: readonly unknown[]
  readonly clockMs: number
  readonly result: Result
}

/** A condition is evaluated many times between two writes, so this keeps the results until the next write. */
export function memoizeReadiness<Args extends (string | undefined)[], Result extends Assessment>(
  assess: (source: ViewSource, ...args: Args) => Result,
): typeof assess {
  const entriesByVersion = new WeakMap<object, Map<string, Entry<Result>>>()
  return (source, ...args) => {
    const { reader, system, options } = source
    // A mirror must learn of every read.
    if (reader.mirror !== undefined) return assess(source, ...args)
    const { contentVersion } = reader
    const entries = entriesByVersion.get(contentVersion) ?? new Map<string, Entry<Result>>()
    const key = JSON.stringify(args)
    const inputs = [...args, options, reader.profile, system.notes]
    const clockMs = options.epoch + reader.nowMs
    const last = entries.get(key)
    if (last !== undefined && isCurrent(last, inputs, clockMs)) return last.result
    const result = assess(source, ...args)
    // The lists hold stored objects, which are frozen already.
    for (const part of [result, ...Object.values(result)]) Object.freeze(part)
    entriesByVersion.set(contentVersion, entries.set(key, { inputs, clockMs, result }))
    return result
  }
}

const isCurrent = (entry: Entry<Assessment>, inputs: readonly unknown[], clockMs: number): boolean =>
  entry.inputs.every((input, i) => input === inputs[i]) &&
  entry.result.workloads.every((object) => isStartingJob(object, clockMs) === isStartingJob(object, entry.clockMs))
