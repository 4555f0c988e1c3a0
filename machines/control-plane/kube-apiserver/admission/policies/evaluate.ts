/**
 * Evaluates one admission policy against one request and one param object
 * (k8s.io/apiserver/pkg/admission/plugin/policy/validating/validator.go).
 */

import type { CelResult, CelVariables } from '#api/cel/engine'
import { CEL_OUT_OF_BUDGET, type CelCostBudget, createCelCostBudget } from '#api/cel/runtime-cost'
import type { admission } from '#protocol/objects'
import {
  compileAdmissionPolicy,
  evaluatePolicyExpression,
  type PolicyCelExpression,
  withPolicyVariables,
} from './expressions.ts'
import type { AdmissionPolicy } from './types.ts'

/** A failed validation or an evaluation error of an admission policy. */
export interface AdmissionPolicyViolation {
  readonly message: string
  /** The Status reason. It is absent for evaluation errors. */
  readonly reason?: string
  /** Set when an audit annotation fails, which denies the request regardless of the binding's `validationActions`. */
  readonly alwaysDeny?: true
}

const MATCH_CONDITIONS_BUDGET = 2_500_000

export function findAdmissionPolicyViolations(
  policy: AdmissionPolicy,
  inputs: CelVariables,
): readonly AdmissionPolicyViolation[] {
  const budget = createCelCostBudget()
  const variables = withPolicyVariables(policy, inputs, budget)
  const { conditions, validations, annotations } = compileAdmissionPolicy(policy)
  const applyFailurePolicy = (message: string): readonly AdmissionPolicyViolation[] =>
    policy.spec.failurePolicy === 'Ignore' ? [] : [{ message }]
  const matchResult = evaluateMatchConditions(conditions, { ...variables, namespaceObject: null })
  if (matchResult === false) return []
  if (matchResult !== true) return applyFailurePolicy(matchResult.problem)
  const violations = validations.flatMap((validation): readonly AdmissionPolicyViolation[] => {
    const result = evaluatePolicyExpression(validation.check, variables, budget)
    if ('problem' in result) return applyFailurePolicy(result.problem)
    if (result.value === true) return []
    return [{ message: resolveMessage(validation, variables, budget), reason: validation.reason ?? 'Invalid' }]
  })
  if (budget.remaining < 0) return applyFailurePolicy(CEL_OUT_OF_BUDGET)
  // Audit annotations start with a full budget.
  Object.assign(budget, createCelCostBudget())
  const annotationErrors = annotations.flatMap((annotation) =>
    checkAuditAnnotation(annotation, evaluatePolicyExpression(annotation, variables, budget), applyFailurePolicy),
  )
  return [...violations, ...annotationErrors.map((violation) => ({ ...violation, alwaysDeny: true as const }))]
}

/** Models `matchconditions.Match`: a false condition takes precedence over errors in the others. */
export function evaluateMatchConditions(
  conditions: readonly PolicyCelExpression[],
  variables: CelVariables,
): boolean | { readonly problem: string } {
  const budget = createCelCostBudget(MATCH_CONDITIONS_BUDGET)
  const results = conditions.map((condition) => evaluatePolicyExpression(condition, variables, budget))
  if (budget.remaining < 0) return { problem: CEL_OUT_OF_BUDGET }
  if (results.some((result) => 'value' in result && result.value === false)) return false
  const problems = [...new Set(results.flatMap((result) => ('problem' in result ? [result.problem] : [])))]
  if (problems.length === 0) return true
  return { problem: problems.length === 1 ? (problems[0] as string) : `[${problems.join(', ')}]` }
}

const MAX_MESSAGE_LENGTH = 5 * 1_024
function resolveMessage(
  validation: admission.Validation & { readonly compiledMessage?: PolicyCelExpression },
  variables: CelVariables,
  budget: CelCostBudget,
): string {
  const { expression, message = '', compiledMessage } = validation
  const result =
    compiledMessage === undefined ? undefined : evaluatePolicyExpression(compiledMessage, variables, budget)
  const evaluatedMessage =
    result !== undefined && 'value' in result && typeof result.value === 'string' ? result.value.trim() : ''
  if (evaluatedMessage !== '' && evaluatedMessage.length <= MAX_MESSAGE_LENGTH && !evaluatedMessage.includes('\n'))
    return evaluatedMessage
  return message.trim() || `failed expression: ${expression.trim()}`
}

function checkAuditAnnotation(
  { text }: PolicyCelExpression,
  result: CelResult,
  applyFailurePolicy: (message: string) => readonly AdmissionPolicyViolation[],
): readonly AdmissionPolicyViolation[] {
  if ('problem' in result) return applyFailurePolicy(result.problem)
  if (result.value === null || typeof result.value === 'string') return []
  const reason = `valueExpression '${text}' resulted in unsupported return type. Return type must be either string or null.`
  return [{ message: reason }]
}
