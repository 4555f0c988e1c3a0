/** CEL functions for resource quantities (k8s.io/apiserver/pkg/cel/library/quantity.go). */
import {
  type Quantity as Amount,
  addQuantities,
  compareQuantities,
  parseQuantity,
  subtractQuantities,
} from '../../meta/quantity.ts'
import type { CelLibrary } from '../engine.ts'

const NANO = 1_000_000_000n
const INVALID_QUANTITY_MESSAGE =
  "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"

class Quantity {
  readonly amount: Amount
  constructor(amount: Amount) {
    this.amount = amount
  }
  equals(other: Quantity): boolean {
    return compareQuantities(this.amount, other.amount) === 0
  }
}

function parseCelQuantity(text: string): Quantity {
  const amount = parseQuantity(text)
  if (amount === undefined) throw new Error(INVALID_QUANTITY_MESSAGE)
  return new Quantity(amount)
}
const fromInteger = (count: bigint): Quantity => new Quantity({ nano: count * NANO, format: 'DecimalExponent' })
const isInteger = ({ amount }: Quantity): boolean => amount.nano % NANO === 0n

function asInteger(value: Quantity): bigint {
  if (!isInteger(value)) throw new Error('cannot convert value to integer')
  return value.amount.nano / NANO
}
const sum = (a: Quantity, b: Quantity): Quantity => new Quantity(addQuantities(a.amount, b.amount))
const difference = (a: Quantity, b: Quantity): Quantity => new Quantity(subtractQuantities(a.amount, b.amount))

const Q = 'kubernetes.Quantity'
export const CEL_QUANTITY_LIBRARY: CelLibrary = {
  types: { [Q]: Quantity },
  functions: {
    [`quantity(string): ${Q}`]: parseCelQuantity,
    'isQuantity(string): bool': (text: string) => parseQuantity(text) !== undefined,
    [`${Q}.isLessThan(${Q}): bool`]: (a: Quantity, b: Quantity) => compareQuantities(a.amount, b.amount) < 0,
    [`${Q}.isGreaterThan(${Q}): bool`]: (a: Quantity, b: Quantity) => compareQuantities(a.amount, b.amount) > 0,
    [`${Q}.compareTo(${Q}): int`]: (a: Quantity, b: Quantity) => BigInt(compareQuantities(a.amount, b.amount)),
    [`${Q}.isInteger(): bool`]: isInteger,
    [`${Q}.asInteger(): int`]: asInteger,
    [`${Q}.asApproximateFloat(): double`]: ({ amount }: Quantity) => Number(amount.nano) / Number(NANO),
    [`sign(${Q}): int`]: ({ amount }: Quantity) => BigInt(compareQuantities(amount, { ...amount, nano: 0n })),
    [`${Q}.add(${Q}): ${Q}`]: sum,
    [`${Q}.add(int): ${Q}`]: (a: Quantity, count: bigint) => sum(a, fromInteger(count)),
    [`${Q}.sub(${Q}): ${Q}`]: difference,
    [`${Q}.sub(int): ${Q}`]: (a: Quantity, count: bigint) => difference(a, fromInteger(count)),
  },
}
