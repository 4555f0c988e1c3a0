/**
 * Makes `toContain` find an earlier summary of an object in a list of summaries. Otherwise
 * `expect(cluster.pods()).not.toContain(oldPod)` would pass as soon as that pod has been written.
 */

import { chai } from 'vitest'
import { findViewOfSameObject, isView } from '#runtime/cluster-state/queries/checked-view'

type Matcher = (this: object, item: unknown) => unknown

/**
 * Vitest copies the list and compares its items by identity, so neither the list's own `includes` nor an equality tester
 * is asked. This is a getter, so that an assertion on any other value calls vitest's matcher with no frame in between.
 */
export function adaptToContain(): void {
  const { prototype } = chai.Assertion
  let toContain: Matcher = Reflect.get(prototype, 'toContain')
  Object.defineProperty(prototype, 'toContain', {
    configurable: true,
    get(this: object): Matcher {
      const list: unknown = chai.util.flag(this, 'object')
      if (!Array.isArray(list) || !isView(list[0])) return toContain
      return function toContainObject(item) {
        return toContain.call(this, findViewOfSameObject(list, item))
      }
    },
    // `expect.extend` may replace the matcher.
    set(matcher: Matcher) {
      toContain = matcher
    },
  })
}
