/**
 * Validation of ValidatingAdmissionPolicies and their bindings, and of the fields that mutating policies share
 * (pkg/apis/admissionregistration/validation).
 */

import type { ApiObject, admission } from '#protocol/objects'
import type { Features } from '../../versions/features.ts'
import {
  validateDns1035Label,
  validateDns1123Subdomain,
  validatePathSegmentName,
  validateQualifiedName,
} from '../common/formats.ts'
import { validateLabelSelector } from '../common/labels.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  validateRequiredEnum,
} from '../field-errors.ts'
import { toGoTypedSlice } from '../go-values.ts'
import { type AdmissionCelScope, compileAdmissionExpression, validateCelExpression } from './expressions.ts'
import { type NamedCelExpression, validateMatchConditions, validateMatchResources } from './match-rules.ts'
import { ADMISSION_FAILURE_POLICIES } from './webhooks.ts'

type PolicyValidation = Partial<admission.Validation>
type CommonPolicySpec = Omit<admission.ValidatingAdmissionPolicySpec, 'validations' | 'auditAnnotations'>
interface AdmissionPolicy extends ApiObject {
  readonly spec?: admission.ValidatingAdmissionPolicySpec
}

/** Ports `ValidateValidatingAdmissionPolicy`. The caller validates ObjectMeta first. */
export function validateAdmissionPolicy(
  errors: ErrorList,
  { metadata, spec = {} }: AdmissionPolicy,
  features: Features,
): void {
  const { validations = [], auditAnnotations = [] } = spec
  const scope = validateCommonPolicyFields(errors, spec, features)
  if (validations.length + auditAnnotations.length === 0) {
    const detail = 'validations or auditAnnotations must contain at least one item'
    errors.push(fieldRequired('spec.validations', detail), fieldRequired('spec.auditAnnotations', detail))
  }
  for (const [i, validation] of validations.entries())
    validatePolicyValidation(errors, `spec.validations[${i}]`, validation, scope)
  const keys = new Set<string>()
  for (const [i, { key = '', valueExpression = '' }] of auditAnnotations.entries()) {
    const childPath = `spec.auditAnnotations[${i}]`
    const qualifiedKey = `${metadata.name}/${key}`
    addInvalidFieldErrors(errors, `${childPath}.key`, qualifiedKey, validateQualifiedName(qualifiedKey))
    if (valueExpression.trim() === '')
      errors.push(fieldRequired(`${childPath}.valueExpression`, 'valueExpression is not specified'))
    else validateCelExpression(errors, `${childPath}.valueExpression`, valueExpression, scope, ['string', 'null_type'])
    if (keys.has(key)) errors.push(fieldDuplicate(`${childPath}.key`, key))
    keys.add(key)
  }
}

/**
 * Validates what validating and mutating policies share.
 *
 * @returns The CEL scope for the policy's other expressions.
 */
export function validateCommonPolicyFields(
  errors: ErrorList,
  spec: CommonPolicySpec,
  features: Features,
  validateOperations?: (errors: ErrorList, field: string, match: admission.MatchResources) => void,
): AdmissionCelScope {
  const { paramKind, matchConstraints } = spec
  validateRequiredEnum(errors, 'spec.failurePolicy', spec.failurePolicy, ADMISSION_FAILURE_POLICIES)
  if (paramKind !== undefined) validateParamKind(errors, 'spec.paramKind', paramKind)
  if (matchConstraints === undefined) errors.push(fieldRequired('spec.matchConstraints'))
  else {
    validateMatchResources(errors, 'spec.matchConstraints', matchConstraints)
    if ((matchConstraints.resourceRules ?? []).length === 0)
      errors.push(fieldRequired('spec.matchConstraints.resourceRules'))
    validateOperations?.(errors, 'spec.matchConstraints', matchConstraints)
  }
  const requestScope = { features, params: paramKind !== undefined, authorizer: true }
  validateMatchConditions(errors, 'spec.matchConditions', spec.matchConditions ?? [], requestScope)
  return validateVariables(errors, spec.variables ?? [], requestScope)
}

function validateParamKind(
  errors: ErrorList,
  field: string,
  { apiVersion = '', kind = '' }: { apiVersion?: string; kind?: string },
) {
  const childPath = `${field}.apiVersion`
  const [group = '', version = ''] = apiVersion.includes('/') ? apiVersion.split('/') : ['', apiVersion]
  const [groupErrors, versionErrors] = [
    group === '' ? [] : validateDns1123Subdomain(group),
    validateDns1035Label(version),
  ]
  if (apiVersion === '') errors.push(fieldRequired(childPath))
  else if (apiVersion.split('/').length > 2)
    errors.push(fieldInvalid(childPath, apiVersion, `unexpected GroupVersion string: ${apiVersion}`))
  else {
    if (groupErrors.length > 0) errors.push(fieldInvalid(childPath, group, groupErrors.join(',')))
    if (version === '') errors.push(fieldInvalid(childPath, apiVersion, 'version must be specified'))
    else if (versionErrors.length > 0) errors.push(fieldInvalid(childPath, version, versionErrors.join(',')))
  }
  const kindErrors = validateDns1035Label(kind.toLowerCase())
  if (kind === '') errors.push(fieldRequired(`${field}.kind`))
  else if (kindErrors.length > 0)
    errors.push(
      fieldInvalid(`${field}.kind`, kind, `may have mixed case, but should otherwise match: ${kindErrors.join(',')}`),
    )
}

/**
 * Compiles a policy's variables in order; each may reference earlier ones.
 *
 * @returns The CEL scope for the policy's validations.
 */
function validateVariables(
  errors: ErrorList,
  variables: readonly NamedCelExpression[],
  requestScope: AdmissionCelScope,
): AdmissionCelScope {
  let scope: AdmissionCelScope = { ...requestScope, ...(variables.length === 0 ? {} : { variables: {} }) }
  for (const [i, variable] of variables.entries()) {
    validateVariable(errors, `spec.variables[${i}]`, variable)
    const { name = '', expression = '' } = variable
    if (expression.trim() === '') continue
    const compiled = compileAdmissionExpression(expression, scope)
    if ('problem' in compiled)
      errors.push(
        fieldInvalid(`spec.variables[${i}].expression`, expression, `compilation failed: ${compiled.problem}`),
      )
    const type = 'problem' in compiled ? 'dyn' : compiled.variableType
    scope = { ...scope, variables: { ...scope.variables, [name]: type } }
  }
  return scope
}

function validateVariable(errors: ErrorList, field: string, { name = '', expression = '' }: NamedCelExpression): void {
  if (name.trim() === '') errors.push(fieldRequired(`${field}.name`, 'name is not specified'))
  else if (!/^[_a-zA-Z][_a-zA-Z0-9]*$/.test(name))
    errors.push(fieldInvalid(`${field}.name`, name, 'name is not a valid CEL identifier'))
  if (expression.trim() === '') errors.push(fieldRequired(`${field}.expression`, 'expression is not specified'))
}

const REASONS = ['Forbidden', 'Invalid', 'RequestEntityTooLarge']

function validatePolicyValidation(
  errors: ErrorList,
  field: string,
  validation: PolicyValidation,
  scope: AdmissionCelScope,
): void {
  const { expression = '', message = '', messageExpression = '', reason } = validation
  if (expression.trim() === '') errors.push(fieldRequired(`${field}.expression`, 'expression is not specified'))
  else validateCelExpression(errors, `${field}.expression`, expression, scope, ['bool'])
  const messageExpressionPath = `${field}.messageExpression`
  if (messageExpression !== '' && messageExpression.trim() === '')
    errors.push(fieldInvalid(messageExpressionPath, messageExpression, 'must be non-empty if specified'))
  else if (messageExpression !== '')
    validateCelExpression(errors, messageExpressionPath, messageExpression, { ...scope, authorizer: false }, ['string'])
  if (message !== '' && message.trim() === '')
    errors.push(fieldInvalid(`${field}.message`, message, 'message must be non-empty if specified'))
  else if (/[\n\r]/.test(message.trim()))
    errors.push(fieldInvalid(`${field}.message`, message, 'message must not contain line breaks'))
  if (reason !== undefined && !REASONS.includes(reason))
    errors.push(fieldNotSupported(`${field}.reason`, reason, REASONS))
}

export interface AdmissionPolicyBinding extends ApiObject {
  readonly spec?: admission.ValidatingAdmissionPolicyBindingSpec
}

/** Ports `ValidateValidatingAdmissionPolicyBinding`. The caller validates ObjectMeta first. */
export function validateAdmissionPolicyBinding(errors: ErrorList, { spec = {} }: AdmissionPolicyBinding): void {
  validateCommonBindingFields(errors, spec)
  validateActions(errors, 'spec.validationActions', spec.validationActions ?? [])
}

export function validateCommonBindingFields(
  errors: ErrorList,
  spec: NonNullable<AdmissionPolicyBinding['spec']>,
): void {
  const { policyName = '', paramRef, matchResources } = spec
  if (policyName === '') errors.push(fieldRequired('spec.policyName'))
  else addInvalidFieldErrors(errors, 'spec.policyName', policyName, validateDns1123Subdomain(policyName))
  if (paramRef !== undefined) validateParamRef(errors, 'spec.paramRef', paramRef)
  if (matchResources !== undefined) validateMatchResources(errors, 'spec.matchResources', matchResources)
}

function validateParamRef(
  errors: ErrorList,
  field: string,
  { name = '', selector, parameterNotFoundAction }: admission.ParamRef,
): void {
  const hasNameAndSelector = name !== '' && selector !== undefined
  const detail = 'name and selector are mutually exclusive'
  addInvalidFieldErrors(errors, `${field}.name`, name, validatePathSegmentName(name))
  if (hasNameAndSelector) errors.push(fieldForbidden(`${field}.name`, detail))
  validateLabelSelector(errors, `${field}.selector`, selector)
  if (hasNameAndSelector) errors.push(fieldForbidden(`${field}.selector`, detail))
  if (name === '' && selector === undefined)
    errors.push(fieldRequired(field, 'one of name or selector must be specified'))
  validateRequiredEnum(errors, `${field}.parameterNotFoundAction`, parameterNotFoundAction, ['Deny', 'Allow'])
}

const VALIDATION_ACTIONS = ['Audit', 'Deny', 'Warn']
const DENY_AND_WARN_MESSAGE =
  'must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)'

function validateActions(errors: ErrorList, field: string, actions: readonly string[]): void {
  for (const [i, action] of actions.entries()) {
    if (!VALIDATION_ACTIONS.includes(action))
      errors.push(fieldNotSupported(`${field}[${i}]`, action, VALIDATION_ACTIONS))
    if (actions.indexOf(action) < i) errors.push(fieldDuplicate(`${field}[${i}]`, action))
  }
  if (actions.includes('Deny') && actions.includes('Warn'))
    errors.push(
      fieldInvalid(field, toGoTypedSlice('admissionregistration.ValidationAction', actions), DENY_AND_WARN_MESSAGE),
    )
  if (actions.length === 0) errors.push(fieldRequired(field, 'at least one validation action is required'))
}
