/**
 * Importing `kube-orrery/vitest` extends Vitest, as with matchers. Node.js evaluates that module only once, so a warm
 * worker removes the extensions after each run, and puts them back when a test imports the module again. A test that
 * has lost the import thus fails as it would in a new process.
 */
import { chai, expect, TestRunner } from 'vitest'

type Descriptors = ReadonlyMap<string | symbol, PropertyDescriptor>

interface Change {
  readonly object: object
  readonly key: string | symbol
  readonly before: PropertyDescriptor | undefined
  readonly after: PropertyDescriptor
}

const changes: Change[] = []
let extendAgain: (() => void) | undefined

const readDescriptors = (object: object): Descriptors =>
  new Map(Reflect.ownKeys(object).map((key) => [key, Object.getOwnPropertyDescriptor(object, key) ?? {}]))

const isSame = (a: PropertyDescriptor | undefined, b: PropertyDescriptor): boolean =>
  a !== undefined && a.value === b.value && a.get === b.get

/** Calls `extend`, and records the properties of Vitest's objects that it adds or replaces. */
export function extendVitest(extend: () => void): void {
  const asymmetricMatchers = Reflect.get(globalThis, Symbol.for('asymmetric-matchers-object')) ?? {}
  const objects: object[] = [chai.Assertion.prototype, expect, expect.not, asymmetricMatchers, TestRunner.prototype]
  const earlier = new Map(objects.map((object) => [object, readDescriptors(object)]))
  extend()
  for (const [object, descriptors] of earlier)
    for (const [key, after] of readDescriptors(object)) {
      const before = descriptors.get(key)
      if (!isSame(before, after)) changes.push({ object, key, before, after })
    }
  extendAgain = () => extendVitest(extend)
}

/** Leaves a property that a test has replaced since, which the worker then finds as a change. */
export function removeExtensions(): void {
  for (const { object, key, before, after } of changes.splice(0)) {
    if (!isSame(Object.getOwnPropertyDescriptor(object, key), after)) continue
    if (before === undefined) Reflect.deleteProperty(object, key)
    else Object.defineProperty(object, key, before)
  }
}

export function restoreExtensions(): void {
  if (changes.length === 0) extendAgain?.()
}
