/** Arithmetic on resource lists (k8s.io/apiserver/pkg/quota/v1/resources.go). */

import { getOwnProperty } from '#base/collections/own-property'
import {
  addQuantities,
  compareQuantities,
  formatQuantity,
  parseQuantity,
  type Quantity,
  subtractQuantities,
} from '../meta/quantity.ts'

/** Quantities by resource name, such as `{ pods: '2', 'requests.cpu': '600m' }`. Invalid quantities count as zero. */
export type ResourceList = Readonly<Record<string, string>>

const ZERO: Quantity = { nano: 0n, format: 'DecimalSI' }
export const parseQuantityOrZero = (text: string | number | undefined): Quantity =>
  text === undefined ? ZERO : (parseQuantity(text) ?? ZERO)

/** Adds two resource lists. The result has every resource that is in either. */
export function addResourceLists(a: ResourceList, b: ResourceList): ResourceList {
  const total: Record<string, string> = { ...a }
  for (const [name, amount] of Object.entries(b)) {
    const existing = getOwnProperty(a, name)
    total[name] =
      existing === undefined
        ? amount
        : formatQuantity(addQuantities(parseQuantityOrZero(existing), parseQuantityOrZero(amount)))
  }
  return total
}

/** Returns `a - b` for each resource in `a`, clamped at zero. */
export function subtractResourceLists(a: ResourceList, b: ResourceList): ResourceList {
  const entries = Object.entries(a).map(([name, amount]) => {
    const difference = subtractQuantities(parseQuantityOrZero(amount), parseQuantityOrZero(getOwnProperty(b, name)))
    return [name, difference.nano < 0n ? '0' : formatQuantity(difference)] as const
  })
  return Object.fromEntries(entries)
}

/** Keeps only the named resources. */
export const maskResourceList = (resources: ResourceList, names: Iterable<string>): ResourceList => {
  const allowed = new Set(names)
  return Object.fromEntries(Object.entries(resources).filter(([name]) => allowed.has(name)))
}
export const removeZeroResources = (resources: ResourceList): ResourceList =>
  Object.fromEntries(Object.entries(resources).filter(([, amount]) => parseQuantityOrZero(amount).nano !== 0n))

/** Returns the names of the resources that exceed their limit. Resources without a limit are ignored. */
export const findExceededResources = (resources: ResourceList, limits: ResourceList): readonly string[] =>
  Object.keys(resources).filter((name) => {
    const limit = getOwnProperty(limits, name)
    return (
      limit !== undefined &&
      compareQuantities(parseQuantityOrZero(getOwnProperty(resources, name)), parseQuantityOrZero(limit)) > 0
    )
  })

/** Whether both lists have the same resources and quantities, regardless of notation. */
export function areResourceListsEqual(a: ResourceList, b: ResourceList): boolean {
  const names = Object.keys(a)
  return (
    names.length === Object.keys(b).length &&
    names.every(
      (name) =>
        getOwnProperty(b, name) !== undefined &&
        compareQuantities(
          parseQuantityOrZero(getOwnProperty(a, name)),
          parseQuantityOrZero(getOwnProperty(b, name)),
        ) === 0,
    )
  )
}

/** Formats a resource list sorted by name: `pods=1,requests.cpu=1m`. */
export const formatResourceList = (resources: ResourceList): string =>
  Object.keys(resources)
    .sort()
    .map((name) => `${name}=${getOwnProperty(resources, name)}`)
    .join(',')
