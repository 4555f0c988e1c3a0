/** CEL list and set functions (k8s.io/apiserver/pkg/cel/library/lists.go, cel-go/ext/sets.go). */
import type { CelLibrary } from '../engine.ts'
import { areCelValuesEqual } from '../values.ts'

type Values = readonly unknown[]
/** Represents any ordered CEL value: a number, string, timestamp or duration. */
type Comparable = number

const createExtremumFunction =
  (name: string, isBetter: (a: Comparable, b: Comparable) => boolean) =>
  (list: readonly Comparable[]): unknown => {
    const [first, ...others] = list
    if (first === undefined) throw new Error(`${name} called on empty list`)
    return others.reduce((best, element) => (isBetter(element, best) ? element : best), first)
  }

interface Duration {
  addDuration(other: Duration): Duration
}

export const CEL_LISTS_LIBRARY: CelLibrary = {
  functions: {
    'list<int>.sum(): int': (list: readonly bigint[]) => list.reduce((sum, element) => sum + element, 0n),
    'list<double>.sum(): double': (list: readonly number[]) => list.reduce((sum, element) => sum + element, 0),
    'list<google.protobuf.Duration>.sum(): google.protobuf.Duration': (list: readonly Duration[]) =>
      list.reduce((sum, element) => sum.addDuration(element)),
    'list<A>.min(): A': createExtremumFunction('min', (a, b) => a < b),
    'list<A>.max(): A': createExtremumFunction('max', (a, b) => a > b),
    'list<A>.isSorted(): bool': (list: readonly Comparable[]) =>
      list.every((element, i) => i === 0 || !((list[i - 1] as Comparable) > element)),
    'list<A>.indexOf(A): int': (list: Values, item: unknown) =>
      BigInt(list.findIndex((element) => areCelValuesEqual(element, item))),
    'list<A>.lastIndexOf(A): int': (list: Values, item: unknown) =>
      BigInt(list.findLastIndex((element) => areCelValuesEqual(element, item))),
  },
}

const contains = (list: Values, item: unknown): boolean => list.some((element) => areCelValuesEqual(element, item))
const containsAll = (list: Values, items: Values): boolean => items.every((item) => contains(list, item))

export const CEL_SETS_LIBRARY: CelLibrary = {
  namespace: 'sets',
  functions: {
    'sets.contains(list<A>, list<A>): bool': containsAll,
    'sets.equivalent(list<A>, list<A>): bool': (a: Values, b: Values) => containsAll(a, b) && containsAll(b, a),
    'sets.intersects(list<A>, list<A>): bool': (a: Values, b: Values) => a.some((item) => contains(b, item)),
  },
}
