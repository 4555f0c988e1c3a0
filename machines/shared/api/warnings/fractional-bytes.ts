/** Warnings for memory and storage quantities that are not a whole number of bytes. */

import { getOwnProperty } from '#base/collections/own-property'
import { parseQuantity } from '../meta/quantity.ts'

const NANOS_PER_UNIT = 1_000_000_000n

/** @param resourceList Quantities keyed by resource name. */
export function getFractionalByteWarnings(
  field: string,
  name: string,
  resourceList: object | undefined,
): readonly string[] {
  const quantity = getOwnProperty(resourceList as Readonly<Record<string, string>> | undefined, name)
  if (quantity === undefined || (parseQuantity(quantity)?.nano ?? 0n) % NANOS_PER_UNIT === 0n) return []
  return [`${field}[${name}]: fractional byte value "${quantity}" is invalid, must be an integer`]
}
