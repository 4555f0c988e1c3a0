/**
 * Tells a test that it has called `every` on a list that should have items and is empty, such as the pods of a
 * Deployment whose quota refuses them all. `every` is then true, whatever its callback demands.
 */

import type { EmptyEvery, ExpectedList, ObjectRead, ObjectReadListener } from './reads.ts'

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
