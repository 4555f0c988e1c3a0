/** Costs shared by the static estimate and the run-time limit (cel-go checker/cost.go, apiserver pkg/cel/library/cost.go). */

/** The cost of building a list or map literal. */
export const CEL_LITERAL_COSTS: Readonly<Record<string, number>> = { list: 10, map: 30 }

/** What each macro costs per element in addition to its body, at least and at most. */
export const CEL_ITERATION_COSTS: ReadonlyMap<string, { readonly min: number; readonly max: number }> = new Map([
  ['all', { min: 3, max: 3 }],
  ['exists', { min: 4, max: 4 }],
  ['exists_one', { min: 0, max: 2 }],
  ['existsOne', { min: 0, max: 2 }],
  ['filter', { min: 0, max: 13 }],
  ['map', { min: 0, max: 12 }],
  ['sortBy', { min: 12, max: 12 }],
  ['transformList', { min: 12, max: 12 }],
  ['transformMap', { min: 2, max: 2 }],
  ['transformMapEntry', { min: 2, max: 2 }],
])

export interface CelCostOperand {
  readonly kind: 'string' | 'list' | 'other'
  /** The number of characters, bytes, elements or entries; 1 for a scalar. */
  readonly size: number
}
const ABSENT: CelCostOperand = { kind: 'other', size: 0 }

/** Returns the CEL cost of scanning `size` characters. */
export const computeStringTraversalCost = (size: number): number => Math.ceil(size * 0.1)

/** Returns the cost of a function or operator, without that of its operands. A receiver is the first operand. */
export function computeCelCallCost(
  name: string,
  [first = ABSENT, second = ABSENT, third]: readonly CelCostOperand[],
): number {
  if (name === '==' || name === '!=') return computeStringTraversalCost(Math.min(first.size, second.size))
  if (name === 'in') return second.kind === 'list' ? second.size : 1
  if (first.kind === 'string') return computeStringCallCost(name, first.size, second.size)
  if (first.kind === 'list' && (name === 'sort' || name === 'distinct')) return 2 * first.size ** 2
  if (first.kind === 'list') return LIST_SCANS.has(name) ? first.size : 1
  // The receiver of a set function is the namespace `sets`.
  return third?.kind === 'list' ? 1 + second.size * third.size * (name === 'equivalent' ? 2 : 1) : 1
}
const LIST_SCANS: ReadonlySet<string> = new Set(
  'isSorted sum min max indexOf lastIndexOf slice reverse flatten'.split(' '),
)
const STRING_SCANS: ReadonlySet<string> = new Set(
  'lowerAscii upperAscii substring trim indexOf lastIndexOf url quantity isQuantity ip isIP cidr isCIDR semver isSemver'.split(
    ' ',
  ),
)

function computeStringCallCost(name: string, size: number, argumentSize: number): number {
  switch (name) {
    case 'matches':
    case 'find':
    case 'findAll':
      return computeStringTraversalCost(size + 1) * Math.ceil(argumentSize * 0.25)
    case 'contains':
      return computeStringTraversalCost(size) * computeStringTraversalCost(argumentSize)
    case 'startsWith':
    case 'endsWith':
      return computeStringTraversalCost(argumentSize)
    case 'replace':
    case 'split':
      return computeStringTraversalCost(2 * size)
    case '+':
      return computeStringTraversalCost(size + argumentSize)
    case '<':
    case '<=':
    case '>':
    case '>=':
      return computeStringTraversalCost(Math.min(size, argumentSize))
    default:
      return STRING_SCANS.has(name) ? computeStringTraversalCost(size) : 1
  }
}
