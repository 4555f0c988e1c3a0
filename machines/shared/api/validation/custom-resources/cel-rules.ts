/**
 * Evaluates a CRD's `x-kubernetes-validations` rules against a custom resource (`Validator.Validate` in
 * apiextensions-apiserver pkg/apiserver/schema/cel). Failures on unchanged values are ignored (ratcheting).
 */

import { deepEqual } from '#base/collections/equality'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { getOwnProperty } from '#base/collections/own-property'
import { type CelCompileResult, type CelEnvironment, toCelOptional } from '../../cel/engine.ts'
import { getKubernetesCelEnvironment } from '../../cel/kubernetes.ts'
import {
  CEL_COST_LIMIT_EXCEEDED,
  CEL_OUT_OF_BUDGET,
  type CelCostBudget,
  createCelCostBudget,
} from '../../cel/runtime-cost.ts'
import { toCelValueWithSchema } from '../../cel/structural.ts'
import type { CelValidationRule, Schema } from '../../schema/schema.ts'
import {
  type ErrorList,
  type FieldError,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldRequired,
} from '../field-errors.ts'
import type { SchemaValidationTarget } from './target.ts'

type Json = Readonly<Record<string, unknown>>
/**
 * A value to evaluate CEL rules against. `oldValue` is undefined for a new value and for a list item that cannot be
 * matched to an old one.
 */
interface RuleTarget extends SchemaValidationTarget {
  /** Whether the update left this value or one of its ancestors unchanged. */
  readonly isUnchanged: boolean
  /** Shared by all rules of the object. No further rule runs once it is exhausted. */
  readonly budget: CelCostBudget
}

/** @param oldValue The whole object before the update. */
export function validateCustomResourceCelRules(
  errors: ErrorList,
  schema: Schema,
  object: object,
  oldValue?: object,
): void {
  if (!hasRules(schema)) return
  const isBlocked = errors.some(({ reason }) => BLOCKING_REASONS.has(reason))
  if (isBlocked) errors.push(fieldInvalid('<nil>', null, RULES_SKIPPED_MESSAGE))
  else
    validateNode(errors, schema, {
      path: '',
      value: object,
      oldValue,
      isUnchanged: deepEqual(object, oldValue),
      budget: createCelCostBudget(),
    })
}
const BLOCKING_REASONS: ReadonlySet<string> = new Set(
  ['NotSupported', 'Required', 'TooLong', 'TooMany', 'TypeInvalid'].map((reason) => `FieldValue${reason}`),
)
const RULES_SKIPPED_MESSAGE =
  'some validation rules were not checked because the object was invalid; correct the existing errors to complete validation'

const ROOT_META: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata'])
const hasRules: (schema: Schema) => boolean = memoizeByIdentity((schema: Schema) => containsRules(schema, true))

function containsRules(schema: Schema, isRoot = false): boolean {
  const { items, additionalProperties, properties = {}, allOf = [] } = schema
  return (
    (schema['x-kubernetes-validations'] ?? []).length > 0 ||
    (items !== undefined && containsRules(items)) ||
    (typeof additionalProperties === 'object' && containsRules(additionalProperties)) ||
    allOf.some((subschema) => containsRules(subschema)) ||
    Object.entries(properties).some(([name, subschema]) => !(isRoot && ROOT_META.has(name)) && containsRules(subschema))
  )
}

function validateNode(errors: ErrorList, schema: Schema, target: RuleTarget): void {
  const { path, value, oldValue } = target
  if (value === null || value === undefined || target.budget.remaining < 0) return
  evaluateRules(errors, schema, schema['x-kubernetes-validations'] ?? [], target)
  for (const subschema of schema.allOf ?? [])
    evaluateRules(errors, schema, subschema['x-kubernetes-validations'] ?? [], target)
  if (typeof value !== 'object') return
  if (Array.isArray(value)) {
    const { items } = schema
    if (items === undefined || !containsRules(items)) return
    for (const [i, item] of value.entries())
      validateNode(
        errors,
        items,
        toChildTarget(target, `${path}[${i}]`, item, findCorrelatedItem(schema, oldValue, item)),
      )
    return
  }
  for (const [name, child] of Object.entries(value)) {
    const propertySchema = getOwnProperty(schema.properties, name)
    const childSchema = propertySchema ?? schema.additionalProperties
    if (typeof childSchema !== 'object' || (path === '' && ROOT_META.has(name)) || !containsRules(childSchema)) continue
    const fieldName = propertySchema === undefined ? `${path}[${name}]` : path === '' ? name : `${path}.${name}`
    validateNode(
      errors,
      childSchema,
      toChildTarget(target, fieldName, child, getOwnProperty(oldValue as Json | undefined, name)),
    )
  }
}

const toChildTarget = (
  { isUnchanged, budget }: RuleTarget,
  path: string,
  value: unknown,
  oldValue: unknown,
): RuleTarget => ({
  path,
  value,
  oldValue,
  budget,
  isUnchanged: isUnchanged || (oldValue !== undefined && deepEqual(value, oldValue)),
})

/** Finds the old version of a list item by its keys. Only lists with `x-kubernetes-list-type: map` support this. */
function findCorrelatedItem(schema: Schema, oldValue: unknown, item: unknown): unknown {
  const keys = schema['x-kubernetes-list-map-keys'] ?? []
  if (schema['x-kubernetes-list-type'] !== 'map' || !Array.isArray(oldValue)) return undefined
  return (oldValue as readonly Json[]).find((old) =>
    keys.every((key) => getOwnProperty(old, key) === getOwnProperty(item as Json, key)),
  )
}

interface CompiledRule {
  readonly rule: CelCompileResult
  readonly message: CelCompileResult | undefined
  readonly isTransitionRule: boolean
}
const getRuleEnvironment = (): CelEnvironment =>
  (ruleEnvironment ??= getKubernetesCelEnvironment().withVariables({ self: 'dyn', oldSelf: 'dyn' }))
let ruleEnvironment: CelEnvironment | undefined

const compileRule: (rule: CelValidationRule) => CompiledRule = memoizeByIdentity(
  ({ rule, messageExpression = '' }: CelValidationRule) => ({
    rule: getRuleEnvironment().compile(rule),
    message: messageExpression === '' ? undefined : getRuleEnvironment().compile(messageExpression),
    isTransitionRule: /\boldSelf\b/.test(rule.replace(/'[^']*'|"[^"]*"/g, '')),
  }),
)

function evaluateRules(
  errors: ErrorList,
  schema: Schema,
  rules: readonly CelValidationRule[],
  target: RuleTarget,
): void {
  if (rules.length === 0) return
  const { path, value, oldValue, isUnchanged, budget } = target
  const [self, old] = [
    toCelValueWithSchema(schema, value),
    oldValue === undefined ? undefined : toCelValueWithSchema(schema, oldValue),
  ]
  const fieldName = path === '' ? '<nil>' : path
  for (const schemaRule of rules) {
    if (budget.remaining < 0) return
    const { rule, isTransitionRule } = compileRule(schemaRule)
    const isOptional = schemaRule.optionalOldSelf === true
    if (isTransitionRule && oldValue === undefined && !isOptional) continue
    const variables = { self, oldSelf: isOptional ? toCelOptional(old) : (old ?? null) }
    const result = 'problem' in rule ? rule : rule.run(variables, budget)
    if ('problem' in result && result.problem === CEL_COST_LIMIT_EXCEEDED) budget.remaining = -1
    if ('problem' in result)
      errors.push(fieldInvalid(fieldName, schema.type ?? '', formatEvaluationError(result.problem, schemaRule)))
    else if (result.value !== true && (isTransitionRule || !isUnchanged))
      errors.push(
        fieldErrorForReason(
          schema,
          resolveFieldPath(schemaRule, schema, path),
          schemaRule,
          { self, oldSelf: old ?? null },
          budget,
        ),
      )
  }
}

const describeRule = ({ rule, message = '' }: CelValidationRule): string => message.trim() || rule.trim()
function formatEvaluationError(problem: string, rule: CelValidationRule): string {
  if (problem === CEL_OUT_OF_BUDGET) return problem
  if (problem === CEL_COST_LIMIT_EXCEEDED)
    return `'${problem}': no further validation rules will be run due to call cost exceeds limit for rule: ${describeRule(rule)}`
  return problem.startsWith('no such overload')
    ? `'${problem}': call arguments did not match a supported operator, function or macro signature for rule: ${describeRule(rule)}`
    : `${problem} evaluating rule: ${describeRule(rule)}`
}

function fieldErrorForReason(
  schema: Schema,
  fieldName: string,
  rule: CelValidationRule,
  variables: Json,
  budget: CelCostBudget,
): FieldError {
  const type = schema.type ?? ''
  const detail =
    evaluateMessageExpression(rule, variables, budget) ?? (rule.message?.trim() || `failed rule: ${rule.rule.trim()}`)
  switch (rule.reason) {
    case 'FieldValueForbidden':
      return fieldForbidden(fieldName, detail)
    case 'FieldValueRequired':
      return fieldRequired(fieldName, detail)
    case 'FieldValueDuplicate':
      return fieldDuplicate(fieldName, type)
    default:
      return fieldInvalid(fieldName, type, detail)
  }
}

const MAX_MESSAGE_LENGTH = 5 * 1_024
/**
 * Returns the result of the rule's `messageExpression` if it is a non-empty, single-line string within the length
 * limit.
 */
function evaluateMessageExpression(
  rule: CelValidationRule,
  variables: Json,
  budget: CelCostBudget,
): string | undefined {
  const { message } = compileRule(rule)
  const result = message === undefined || 'problem' in message ? undefined : message.run(variables, budget)
  if (result === undefined || 'problem' in result || typeof result.value !== 'string') return undefined
  const text = result.value.trim()
  return text === '' || text.length > MAX_MESSAGE_LENGTH || text.includes('\n') ? undefined : text
}

/** Resolves a rule's `fieldPath`, such as `.spec.max` or `.map['key']`, relative to `path` (`ValidFieldPath`). */
function resolveFieldPath({ fieldPath = '' }: CelValidationRule, schema: Schema, path: string): string {
  let [fieldName, currentSchema]: [string, Schema | undefined] = ['', schema]
  for (const [, plain, quoted] of fieldPath.matchAll(/\.([^.[\]]+)|\['((?:\\.|[^'\\])*)'\]/g)) {
    const name = plain ?? (quoted as string).replace(/\\(.)/g, '$1')
    const propertySchema: Schema | undefined = getOwnProperty(currentSchema?.properties, name)
    fieldName =
      propertySchema === undefined ? `${fieldName}[${name}]` : fieldName === '' ? name : `${fieldName}.${name}`
    currentSchema = propertySchema ?? currentSchema?.additionalProperties
  }
  if (fieldName === '') return path === '' ? '<nil>' : path
  return path === '' ? fieldName : `${path}.${fieldName}`
}
