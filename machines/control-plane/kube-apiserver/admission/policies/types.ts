/** Types of the stored admission policy objects (admissionregistration.k8s.io/v1). */

import type { PolicyMutation } from '#api/validation/admissionregistration/mutating-policies'
import type { ApiObject, admission } from '#protocol/objects'

export type PolicyMatchResources = admission.MatchResources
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
    readonly auditAnnotations?: readonly admission.AuditAnnotation[]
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
