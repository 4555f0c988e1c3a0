import type { ApiObject } from '#protocol/objects'
import type { ViewSource } from './checked-view.ts'
import type { ObjectReader } from './object-reader.ts'

/** A condition is evaluated many times between two writes, so this keeps each reader's last result with its inputs. */
export function memoizeReadiness<Args extends unknown[], Result extends { readonly workloads: readonly ApiObject[] }>(
  assess: (source: ViewSource, ...args: Args) => Result,
): typeof assess {
  const lastResults = new WeakMap<ObjectReader, { readonly inputs: readonly unknown[]; readonly result: Result }>()
  return (source, ...args) => {
    const { reader, system } = source
    // A mirror must learn of every read.
    if (reader.mirror !== undefined) return assess(source, ...args)
    const inputs = [...args, reader.store, reader.readRevision, reader.profile, system.notes]
    const last = lastResults.get(reader)
    const dependsOnTime = last?.result.workloads.some(({ kind }) => kind === 'Job')
    if (!dependsOnTime && last?.inputs.every((input, i) => input === inputs[i])) return last.result
    const result = assess(source, ...args)
    lastResults.set(reader, { inputs, result })
    return result
  }
}
