/** Run-time cost limits of CEL (cel-go interpreter/runtimecost.go, apiserver pkg/apis/cel/config.go). */
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { type CelAstNode, getCelChildNodes, getCelFunctionName } from './ast.ts'
import {
  CEL_ITERATION_COSTS,
  CEL_LITERAL_COSTS,
  type CelCostOperand,
  computeCelCallCost,
  computeStringTraversalCost,
} from './call-cost.ts'
import { addCelCallHook, addCelEvaluationHook } from './hooks.ts'

const PER_CALL_LIMIT = 1_000_000
export const CEL_COST_LIMIT_EXCEEDED = 'operation cancelled: actual cost limit exceeded'
export const CEL_OUT_OF_BUDGET =
  'validation failed due to running out of cost budget, no further validation rules will be run'

/** The cost that the expressions for one object or policy binding share. It is exhausted when `remaining` is negative. */
export interface CelCostBudget {
  remaining: number
}
/** Creates a budget; the default is upstream's RuntimeCELCostBudget. */
export const createCelCostBudget = (remaining = 10_000_000): CelCostBudget => ({ remaining })

const WORK_PER_COST_UNIT = 20
const CANCELLED = new Error(CEL_COST_LIMIT_EXCEEDED)

/** Counts the cost of evaluating one type-checked expression, and cancels it at the limit. */
export class CelCostTracker {
  #upstreamCost = 0
  /**
   * The number of nodes and values visited. Upstream's prices do not bound time or memory (doubling a list costs 1), and
   * no request timeout can interrupt the simulator's only thread. Work therefore counts when it far exceeds the price.
   */
  #work = 0

  constructor(root: CelAstNode) {
    this.#instrument(root, 0)
  }

  /**
   * Runs one evaluation and deducts its cost from the budget.
   *
   * @throws {Error} With the message `CEL_COST_LIMIT_EXCEEDED` or `CEL_OUT_OF_BUDGET`, or any error from `evaluate`.
   */
  track(budget: CelCostBudget, evaluate: () => unknown): unknown {
    if (budget.remaining < 0) throw new Error(CEL_OUT_OF_BUDGET)
    this.#upstreamCost = 0
    this.#work = 0
    try {
      return evaluate()
    } finally {
      // Quantifiers absorb errors, so cancellation has to override whatever came out.
      this.#settle(budget)
    }
  }

  #settle(budget: CelCostBudget): void {
    budget.remaining -= this.#cost
    if (budget.remaining < 0) throw new Error(CEL_OUT_OF_BUDGET)
    if (this.#cost > PER_CALL_LIMIT) throw CANCELLED
  }

  get #cost(): number {
    return Math.max(this.#upstreamCost, Math.floor(this.#work / WORK_PER_COST_UNIT))
  }

  #charge(cost: number, work: number): void {
    if (this.#cost > PER_CALL_LIMIT) throw CANCELLED
    this.#upstreamCost += cost
    this.#work += work
    if (this.#cost > PER_CALL_LIMIT) throw CANCELLED
  }

  #instrument(node: CelAstNode, adjustment: number): void {
    const name = getCelFunctionName(node) || node.op
    const parts = getCelChildNodes(node)
    const cost = nodeCost(node) + adjustment
    // cel-go turns membership in a constant list into a set lookup.
    const isFree = name === 'in' && isConstant(parts[1] as CelAstNode)
    addCelEvaluationHook(node, () => this.#charge(cost, 1))
    addCelCallHook(node, (values) => this.#charge(isFree ? 0 : upstreamCost(name, values), visitedValues(name, values)))
    for (const [i, part] of parts.entries()) this.#instrument(part, positionCost(node, parts, i))
  }
}

const ATTRIBUTES: ReadonlySet<string> = new Set(['id', '.', '.?', '[]', '[?]'])
function nodeCost(node: CelAstNode): number {
  if (ATTRIBUTES.has(node.op) || node.op === '!_') return 1
  return isConstant(node) ? 0 : (CEL_LITERAL_COSTS[node.op] ?? 0)
}
const isConstant = (node: CelAstNode): boolean =>
  node.op === 'value' ||
  ((node.op === '-_' || node.op in CEL_LITERAL_COSTS) && getCelChildNodes(node).every(isConstant))

/** The body of a macro also pays for the iteration; the variable that a conditional's branch reads is free. */
function positionCost(parent: CelAstNode, parts: readonly CelAstNode[], index: number): number {
  if (parent.op === '?:') return index > 0 && ATTRIBUTES.has((parts[index] as CelAstNode).op) ? -1 : 0
  const iteration = CEL_ITERATION_COSTS.get(getCelFunctionName(parent))
  if (iteration === undefined || index !== parts.length - 1) return 0
  return getCelFunctionName(parent) === 'map' ? iteration.max : iteration.min
}

const upstreamCost = (name: string, values: readonly unknown[]): number =>
  name === 'range' ? Math.max(1, Number(values[1])) : computeCelCallCost(name, values.map(toOperand))
function toOperand(value: unknown): CelCostOperand {
  if (typeof value === 'string' || value instanceof Uint8Array) return { kind: 'string', size: value.length }
  return Array.isArray(value) ? { kind: 'list', size: value.length } : { kind: 'other', size: 1 }
}

function visitedValues(name: string, values: readonly unknown[]): number {
  const [first, second, third] = values
  switch (name) {
    case '==':
    case '!=':
      return Math.min(deepSize(first), deepSize(second))
    case 'in':
      return Array.isArray(second) ? Math.min(deepSize(first) * second.length, deepSize(second)) : 0
    case 'size':
      return toOperand(first).kind === 'string' ? deepSize(first) : 0
    case 'dyn':
    case 'type':
    case 'startsWith':
    case 'endsWith':
      return 0
    case 'replace':
      return (String(first).split(String(second)).length - 1) * deepSize(third)
    case 'join':
    case 'indexOf':
    case 'lastIndexOf':
      return deepSize(first) + toOperand(first).size * deepSize(second)
    default:
      return sumOfSizes(values)
  }
}

/** The number of values within a value; ten characters count as one. */
function deepSize(value: unknown): number {
  if (typeof value === 'string' || value instanceof Uint8Array)
    return Math.max(1, computeStringTraversalCost(value.length))
  const isContainer =
    Array.isArray(value) || (value instanceof Object && Object.getPrototypeOf(value) === Object.prototype)
  return isContainer ? containerSize(value) : 1
}
const sumOfSizes = (values: readonly unknown[]): number => values.reduce<number>((sum, item) => sum + deepSize(item), 0)
const containerSize: (container: object) => number = memoizeByIdentity(
  (container: object) => 1 + sumOfSizes(Array.isArray(container) ? container : Object.values(container)),
)
