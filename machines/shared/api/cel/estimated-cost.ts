/**
 * The static worst-case cost of a CRD validation rule (cel-go checker/cost.go, apiserver pkg/cel/common/schemas.go).
 * A size that cannot be derived from the schema counts as zero, where cel-go may take it to be unbounded. The estimate
 * therefore errs towards accepting a rule, which the run-time limit still bounds.
 */
import type { Schema } from '../schema/schema.ts'
import { type CelAstNode, getCelChildNodes, getCelFunctionName } from './ast.ts'
import { CEL_ITERATION_COSTS, CEL_LITERAL_COSTS, type CelCostOperand, computeCelCallCost } from './call-cost.ts'
import { listCelFieldNames } from './structural.ts'

const MAX_REQUEST_BYTES = 3 * 1_024 * 1_024
/** The maximum content size of a string, list or map: the request size limit minus two delimiters. */
const MAX_CONTENT_BYTES = MAX_REQUEST_BYTES - 2

interface Estimate {
  readonly cost: number
  /** The largest size of the result. */
  readonly size: number
  /** Present when the result is a part of the validated object. */
  readonly schema?: Schema | undefined
}
type Scope = ReadonlyMap<string, Schema | undefined>

/** Estimates one evaluation of a type-checked expression in which `self` and `oldSelf` have the given schema. */
export const estimateCelCost = (root: CelAstNode, schema: Schema): number =>
  estimate(root, new Map(['self', 'oldSelf'].map((name) => [name, schema]))).cost

/** Returns how many values of a schema fit into one request. */
export const computeMaxSchemaCardinality = (schema: Schema): number =>
  Math.floor(MAX_REQUEST_BYTES / (minSerializedSize(schema) + 1))

function estimate(node: CelAstNode, scope: Scope): Estimate {
  const { op, args } = node
  const name = getCelFunctionName(node) || op
  if (op === 'value') return { cost: 0, size: typeof args === 'string' ? [...args].length : 0 }
  if (op === 'id') return fromSchema(scope.has(args as string) ? 1 : 0, scope.get(args as string))
  const iteration = op === 'rcall' ? CEL_ITERATION_COSTS.get(name) : undefined
  if (iteration !== undefined) return estimateComprehension(node, iteration.max, scope)
  const children = getCelChildNodes(node)
  if (name === 'has')
    return { cost: estimate(getCelChildNodes(children[0] as CelAstNode)[0] as CelAstNode, scope).cost, size: 1 }
  const parts = children.map((child) => estimate(child, scope))
  const cost = totalCost(parts)
  const [first, second, third] = parts
  switch (name) {
    case '.':
      return fromSchema(
        ['optional', 'dyn'].includes(children[0]?.checkedType?.kind ?? '') ? cost : cost + 1,
        fieldSchema(first?.schema, (args as [CelAstNode, string])[1]),
      )
    case '[]':
      return fromSchema(cost + 1, first?.schema?.items ?? valueSchema(first?.schema))
    case '!_':
      // The parser of cel-go drops double negations.
      return { cost: children[0]?.op === '!_' ? Math.max(0, cost - 1) : cost + 1, size: 1 }
    case '-_':
    case '&&':
    case '||':
      return { cost, size: 1 }
    case '?:':
      return { cost: cost - Math.min(second?.cost ?? 0, third?.cost ?? 0), size: 0 }
    case 'list':
    case 'map':
      return { cost: cost + (CEL_LITERAL_COSTS[op] ?? 0), size: (args as readonly unknown[]).length }
    default: {
      // cel-go prices only the method form of `matches`.
      if (op === 'call' && name === 'matches') return { cost: cost + 1, size: 1 }
      const operands = children.map((child, i) => toOperand(child, parts[i]?.size ?? 0))
      return { cost: cost + computeCelCallCost(name, operands), size: resultSize(name, operands) }
    }
  }
}
const totalCost = (parts: readonly Estimate[]): number => parts.reduce((sum, { cost }) => sum + cost, 0)
const fromSchema = (cost: number, schema: Schema | undefined): Estimate => ({
  cost,
  size: schema === undefined ? 0 : maxSize(schema),
  schema,
})

function estimateComprehension(node: CelAstNode, iterationCost: number, scope: Scope): Estimate {
  const [receiver, variable, ...body] = getCelChildNodes(node) as [CelAstNode, CelAstNode, ...CelAstNode[]]
  const { cost, size, schema } = estimate(receiver, scope)
  const inner = new Map(scope).set(variable.args as string, schema?.items)
  // Of the macros with one variable, only `map` can have two further arguments.
  if (body.length > 1 && getCelFunctionName(node) !== 'map')
    inner
      .set(variable.args as string, undefined)
      .set(body.shift()?.args as string, schema?.items ?? valueSchema(schema))
  const stepCost = iterationCost + totalCost(body.map((part) => estimate(part, inner)))
  const accumulatorCost = node.checkedType?.kind === 'list' ? 11 : getCelFunctionName(node) === 'exists_one' ? 2 : 1
  return { cost: cost + accumulatorCost + (size === 0 ? 0 : size * stepCost), size }
}

const SCALARS = /^(?:bool|u?int|double|google\.protobuf\.\w+)$/
function toOperand({ op, checkedType }: CelAstNode, size: number): CelCostOperand {
  const { kind, name = '' } = checkedType ?? {}
  if (name === 'string' || name === 'bytes') return { kind: 'string', size }
  // Kubernetes gives size 0 to the scalars of a schema; cel-go gives size 1 to computed ones.
  const isComputedScalar = SCALARS.test(name) && !['id', '.', '[]', '?:'].includes(op)
  return { kind: kind === 'list' ? 'list' : 'other', size: isComputedScalar ? 1 : size }
}

function resultSize(name: string, [first, second, third]: readonly CelCostOperand[]): number {
  if (name === '+') return (first?.size ?? 0) + (second?.size ?? 0)
  const keepsSize =
    name === 'split' ? third === undefined : ['lowerAscii', 'upperAscii', 'trim', 'substring'].includes(name)
  return keepsSize ? (first?.size ?? 0) : 0
}

const valueSchema = (schema: Schema | undefined): Schema | undefined =>
  typeof schema?.additionalProperties === 'object' ? schema.additionalProperties : undefined
const fieldSchema = (schema: Schema | undefined, field: string): Schema | undefined =>
  Object.entries(schema?.properties ?? {}).find(([name]) => listCelFieldNames(name).includes(field))?.[1]

/** Returns the maximum length of a string, list or map with this schema (`DeclType.MaxElements`). */
function maxSize(schema: Schema): number {
  const { type, format, items, maxItems, maxLength, maxProperties, enum: choices = [] } = schema
  const values = valueSchema(schema)
  if (items !== undefined) return maxItems ?? Math.floor(MAX_CONTENT_BYTES / (minSerializedSize(items) + 1))
  if (values !== undefined) return maxProperties ?? Math.floor(MAX_CONTENT_BYTES / (minSerializedSize(values) + 6))
  if (type !== 'string') return 0
  const formatBytes = FORMAT_BYTES.get(format ?? '')
  if (formatBytes !== undefined) return formatBytes.max
  // maxLength counts code points, each of up to four bytes.
  if (maxLength !== undefined) return format === 'byte' ? maxLength : 4 * maxLength
  if (choices.length === 0) return MAX_CONTENT_BYTES
  return choices.reduce<number>(
    (longest, choice) => Math.max(longest, typeof choice === 'string' ? choice.length : 0),
    0,
  )
}

const FORMAT_BYTES = new Map([
  ['duration', { min: 3, max: 32 }],
  ['date', { min: 12, max: 12 }],
  ['date-time', { min: 21, max: 32 }],
])

/** DeclType.MinSerializedSize, in bytes of JSON. */
function minSerializedSize({ type, format = '', properties = {}, required = [] }: Schema): number {
  if (type === 'boolean') return 4
  if (type === 'string') return FORMAT_BYTES.get(format)?.min ?? 2
  if (type !== 'object' && type !== 'array') return 1
  return Object.entries(properties)
    .filter(([name, property]) => required.includes(name) && property.default === undefined)
    .reduce((sum, [name, property]) => sum + name.length + minSerializedSize(property) + 4, 2)
}
