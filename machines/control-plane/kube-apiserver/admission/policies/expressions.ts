/**
 * Compiles and evaluates the CEL expressions of admission policies (activation.go and composition.go in
 * k8s.io/apiserver/pkg/admission/plugin/cel).
 */

import { getAdmissionCelRuntimeEnvironment } from '#api/cel/admission'
import type { CelCompileResult, CelResult, CelVariables } from '#api/cel/engine'
import type { CelCostBudget } from '#api/cel/runtime-cost'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { admission } from '#protocol/objects'
import type { AdmissionPolicy } from './types.ts'

export interface PolicyCelExpression {
  readonly text: string
  readonly compiled: CelCompileResult
}
interface CompiledPolicy {
  readonly conditions: readonly PolicyCelExpression[]
  readonly variables: readonly (PolicyCelExpression & { readonly name: string })[]
  readonly validations: readonly (admission.Validation & {
    readonly check: PolicyCelExpression
    readonly compiledMessage?: PolicyCelExpression
  })[]
  readonly annotations: readonly PolicyCelExpression[]
  readonly mutations: readonly (PolicyCelExpression & { readonly isJsonPatch: boolean })[]
}

export const compileAdmissionPolicy: (policy: AdmissionPolicy) => CompiledPolicy = memoizeByIdentity(
  ({ spec }: AdmissionPolicy): CompiledPolicy => {
    const { matchConditions = [], variables = [], validations = [], auditAnnotations = [], mutations = [] } = spec
    return {
      conditions: matchConditions.map(({ expression }) => compileExpression(expression)),
      variables: variables.map(({ name, expression }) => ({ name, ...compileExpression(expression) })),
      validations: validations.map((validation) => ({
        ...validation,
        check: compileExpression(validation.expression),
        ...(validation.messageExpression ? { compiledMessage: compileExpression(validation.messageExpression) } : {}),
      })),
      annotations: auditAnnotations.map(({ valueExpression }) => compileExpression(valueExpression)),
      mutations: mutations.map(({ jsonPatch, applyConfiguration }) => ({
        ...compileExpression((jsonPatch ?? applyConfiguration)?.expression ?? ''),
        isJsonPatch: jsonPatch !== undefined,
      })),
    }
  },
)
export const compileExpression = (text: string): PolicyCelExpression => ({
  text,
  compiled: getAdmissionCelRuntimeEnvironment().compile(text),
})

export function evaluatePolicyExpression(
  { text, compiled }: PolicyCelExpression,
  variables: CelVariables,
  budget: CelCostBudget,
): CelResult {
  if ('problem' in compiled) return { problem: `compilation error: compilation failed: ${compiled.problem}` }
  const result = compiled.run(variables, budget)
  return 'problem' in result ? { problem: `expression '${text}' resulted in error: ${result.problem}` } : result
}

/** Adds the policy's `variables` to the CEL inputs. Each is evaluated on first use and may refer to the others. */
export function withPolicyVariables(
  policy: AdmissionPolicy,
  inputs: CelVariables,
  budget: CelCostBudget,
): CelVariables {
  const activation = { ...inputs, variables: {} }
  for (const { name, compiled } of compileAdmissionPolicy(policy).variables) {
    let result: CelResult | undefined
    const get = (): unknown => {
      if (result === undefined) {
        // A variable can reach itself through `dyn(variables)`, which would restart its cost count.
        result = { problem: 'the variable refers to itself' }
        result = 'problem' in compiled ? compiled : compiled.run(activation, budget)
      }
      if ('value' in result) return result.value
      throw new Error(`composited variable ${JSON.stringify(name)} fails to evaluate: ${result.problem}`)
    }
    Object.defineProperty(activation.variables, name, { get, enumerable: true })
  }
  return activation
}
