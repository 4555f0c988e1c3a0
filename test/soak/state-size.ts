/** Measures the state of an actor system in parts, so that a small leak does not hide behind a large, varying part. */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { ActorSystemState } from '#runtime/actor-system/state/state'

type CountsByPart = ReadonlyMap<string, number>

function listChildren(value: object): Iterable<unknown> {
  if (value instanceof Map || value instanceof Set || value instanceof SortedMap) return value.values()
  return ArrayBuffer.isView(value) ? [] : Object.values(value)
}

/** Counts the values that can be reached from `root`. The contents of a shared object count once. */
function countValues(root: object): number {
  const objects = new Set([root])
  let count = 0
  for (const object of objects) {
    for (const child of listChildren(object)) {
      count++
      if (typeof child === 'object' && child !== null) objects.add(child)
    }
  }
  return count
}

/** The parts are the state's fields, each topic of notes, each role's disks, and the fields of each machine's actors. */
export function countStateValues({ actors, notes, disks, logics: _, ...fields }: ActorSystemState): CountsByPart {
  const valuesByPart = new Map<string, unknown[]>()
  const add = (prefix: string, entries: Iterable<readonly [string, unknown]>): void => {
    for (const [name, value] of entries) {
      const part = `${prefix}.${name}`
      valuesByPart.set(part, [...(valuesByPart.get(part) ?? []), value])
    }
  }
  add('system', Object.entries(fields))
  add('notes', notes.entries())
  add(
    'disks',
    [...disks].map(([address, disk]) => [address.replace(/\/.*/, ''), disk]),
  )
  for (const { incarnation, snapshot, ...record } of actors.values()) {
    const { id } = incarnation.logic.machine
    add(id, Object.entries(record))
    add(`${id}.context`, Object.entries(snapshot.context ?? {}))
  }
  return new Map([...valuesByPart].map(([part, values]) => [part, countValues(values)]))
}

/** Lists the parts whose every count in each third of the samples exceeds all counts in the third before. */
export function listGrowingParts(samples: readonly CountsByPart[]): string[] {
  const length = Math.floor(samples.length / 3)
  return [...(samples.at(-1)?.keys() ?? [])].filter((part) => {
    const counts = samples.map((sample) => sample.get(part) ?? 0)
    const getThird = (index: number) => counts.slice(index * length, (index + 1) * length)
    return [1, 2].every((index) => Math.min(...getThird(index)) > Math.max(...getThird(index - 1)))
  })
}
