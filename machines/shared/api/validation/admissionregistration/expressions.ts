/**
 * Checks that the CEL expressions of admission policies and webhooks compile to the required type
 * (`validateCELCondition` in pkg/apis/admissionregistration/validation).
 */
import { type AdmissionCelOptions, getAdmissionCelCompileEnvironment } from '../../cel/admission.ts'
import type { CelCompileResult, CelTypeDeclaration } from '../../cel/engine.ts'
import { CEL_MUTATION_LIBRARY } from '../../cel/library/mutation.ts'
import { type ErrorList, fieldInvalid } from '../field-errors.ts'

/**
 * The variables that an admission expression may reference besides the request, including the types of the policy's
 * variables.
 */
export interface AdmissionCelScope extends AdmissionCelOptions {
  readonly variables?: Readonly<Record<string, CelTypeDeclaration>>
  /** Whether the `Object` and `JSONPatch` types are declared. */
  readonly isMutation?: true
}

export function compileAdmissionExpression(expression: string, scope: AdmissionCelScope): CelCompileResult {
  const { variables, isMutation } = scope
  const base = getAdmissionCelCompileEnvironment(scope)
  const environment = isMutation ? base.withLibrary(CEL_MUTATION_LIBRARY) : base
  return (variables === undefined ? environment : environment.withVariables({ variables })).compile(expression)
}

/** @param types The allowed result types of the expression. */
export function validateCelExpression(
  errors: ErrorList,
  field: string,
  expression: string,
  scope: AdmissionCelScope,
  types: readonly string[],
): void {
  const reason = findCompileError(compileAdmissionExpression(expression, scope), types)
  if (reason !== undefined) errors.push(fieldInvalid(field, expression, reason))
}

function findCompileError(compiled: CelCompileResult, types: readonly string[]): string | undefined {
  if ('problem' in compiled) return `compilation failed: ${compiled.problem}`
  if (types.includes(compiled.type)) return undefined
  const expectedTypes = types.length === 1 ? types[0] : `one of [${types.join(' ')}]`
  return `must evaluate to ${expectedTypes} but got ${compiled.type}`
}
