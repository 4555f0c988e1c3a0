/**
 * Tells a test that it has called `every` on a list that should have items and is empty, such as the pods of a
 * Deployment whose quota refuses them all. `every` is then true, whatever its callback demands.
 */

import type { ObjectRead, ObjectReadListener } from './reads.ts'

/** A list that should have items. */
export interface ExpectedList {
  /** The result of `getListKey` for a read of the list. */
  readonly key: string
  /** Returns the query, such as `cluster.nodes()`. */
  describe(): string
  /** Makes up the items that the list could have if all were well. Absent if they are unknown. */
  readonly listExamples?: (() => readonly unknown[]) | undefined
}

/** A call of `every` on an empty list. */
export interface EmptyEvery {
  readonly list: ExpectedList
  readonly callback: (item: unknown, index: number, items: readonly unknown[]) => unknown
}

export const getListKey = ({ resource, namespace, name, field }: Omit<ObjectRead, 'value'>): string =>
  `${resource}/${namespace}/${name}/${field}`

/** Returns an empty array that tells `listener` of a call of `every`, also after `map`, and of a read of its length. */
export function createUnexpectedlyEmptyList(listener: ObjectReadListener | undefined, list: ExpectedList): never[] {
  if (listener === undefined) return []
  const every = (callback: EmptyEvery['callback']): boolean => {
    listener.onEmptyEvery?.({ list, callback })
    return listener.failsEmptyEvery !== true
  }
  const map = (callback: EmptyEvery['callback']): never[] => {
    const { listExamples } = list
    const listMapped = listExamples && (() => listExamples().map(callback))
    return createUnexpectedlyEmptyList(listener, { ...list, listExamples: listMapped })
  }
  const items = Object.defineProperties<never[]>([], { every: { value: every }, map: { value: map } })
  if (listener.onEmptyListMeasured === undefined) return items
  // The length of an array cannot be a getter.
  return new Proxy(items, {
    get(target, property) {
      if (property === 'length') listener.onEmptyListMeasured?.(list)
      return Reflect.get(target, property)
    },
  })
}
