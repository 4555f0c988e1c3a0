/** Types of the stored admission policy objects (admissionregistration.k8s.io/v1). */

import type { RuleWithOperations } from '#api/validation/admissionregistration/match-rules'
import type { PolicyMutation } from '#api/validation/admissionregistration/mutating-policies'
import type { ApiObject, admission, LabelSelector } from '#protocol/objects'

export interface PolicyMatchResources {
  readonly namespaceSelector?: LabelSelector
  readonly objectSelector?: LabelSelector
  readonly matchPolicy?: 'Exact' | 'Equivalent'
  readonly resourceRules?: readonly RuleWithOperations[]
  readonly excludeResourceRules?: readonly RuleWithOperations[]
}
export type PolicyParamKind = Required<admission.ParamKind>
/** A validating or a mutating policy. */
export interface AdmissionPolicy extends ApiObject {
  readonly spec: {
    readonly failurePolicy?: 'Fail' | 'Ignore'
    readonly paramKind?: PolicyParamKind
    readonly matchConstraints?: PolicyMatchResources
    readonly matchConditions?: readonly admission.MatchCondition[]
    readonly variables?: readonly admission.Variable[]
    readonly validations?: readonly admission.Validation[]
    readonly auditAnnotations?: readonly { readonly key: string; readonly valueExpression: string }[]
    readonly mutations?: readonly PolicyMutation[]
    readonly reinvocationPolicy?: 'IfNeeded' | 'Never'
  }
}
export interface AdmissionPolicyBinding extends ApiObject {
  readonly spec: {
    readonly policyName: string
    readonly paramRef?: admission.ParamRef
    readonly matchResources?: PolicyMatchResources
    readonly validationActions?: readonly ('Deny' | 'Warn' | 'Audit')[]
  }
}
