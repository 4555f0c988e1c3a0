/** Validation of MutatingAdmissionPolicies and their bindings (pkg/apis/admissionregistration/validation). */
import type { ApiObject, admission } from '#protocol/objects'
import type { Features } from '../../versions/features.ts'
import {
  type ErrorList,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  validateRequiredEnum,
} from '../field-errors.ts'
import {
  type AdmissionPolicyBinding,
  validateCommonBindingFields,
  validateCommonPolicyFields,
} from './admission-policies.ts'
import { type AdmissionCelScope, validateCelExpression } from './expressions.ts'

export type PolicyMutation = Partial<admission.Mutation>
interface MutatingPolicy extends ApiObject {
  readonly spec?: admission.MutatingAdmissionPolicySpec
}

export function validateMutatingPolicy(errors: ErrorList, { spec = {} }: MutatingPolicy, features: Features): void {
  const { mutations = [], reinvocationPolicy } = spec
  const scope = validateCommonPolicyFields(errors, spec, features, validateOperations)
  if (mutations.length === 0) errors.push(fieldRequired('spec.mutations', 'mutations must contain at least one item'))
  for (const [i, mutation] of mutations.entries())
    validateMutation(errors, `spec.mutations[${i}]`, mutation, { variables: {}, ...scope, isMutation: true })
  validateRequiredEnum(errors, 'spec.reinvocationPolicy', reinvocationPolicy, ['IfNeeded', 'Never'])
}

export function validateMutatingPolicyBinding(errors: ErrorList, { spec = {} }: AdmissionPolicyBinding): void {
  validateCommonBindingFields(errors, spec)
  validateOperations(errors, 'spec.matchResources', spec.matchResources ?? {})
}

const OPERATIONS = ['*', 'CONNECT', 'CREATE', 'UPDATE']

function validateOperations(errors: ErrorList, field: string, { resourceRules = [] }: admission.MatchResources): void {
  for (const operation of resourceRules.flatMap(({ operations = [] }) => operations))
    if (!OPERATIONS.includes(operation))
      errors.push(fieldNotSupported(`${field}.resourceRules.operations`, operation, OPERATIONS))
}

const PATCH_TYPES = {
  ApplyConfiguration: { own: 'applyConfiguration', other: 'jsonPatch', resultType: 'Object' },
  JSONPatch: { own: 'jsonPatch', other: 'applyConfiguration', resultType: 'list(JSONPatch)' },
} as const

function validateMutation(errors: ErrorList, field: string, mutation: PolicyMutation, scope: AdmissionCelScope): void {
  const { patchType } = mutation
  validateRequiredEnum(errors, `${field}.patchType`, patchType, Object.keys(PATCH_TYPES))
  if (patchType !== 'ApplyConfiguration' && patchType !== 'JSONPatch') return
  const { own, other, resultType } = PATCH_TYPES[patchType]
  const condition = `be specified when patchType is ${patchType}`
  const expression = mutation[own]?.expression?.trim()
  if (mutation[own] === undefined) errors.push(fieldRequired(`${field}.${own}`, `must ${condition}`))
  else if (!expression) errors.push(fieldRequired(`${field}.${own}.expression`))
  else validateCelExpression(errors, `${field}.${own}.expression`, expression, scope, [resultType])
  if (mutation[other] !== undefined)
    errors.push(fieldInvalid(`${field}.${other}`, `{${other}}`, `must not ${condition}`))
}
