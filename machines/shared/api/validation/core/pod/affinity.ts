/** Validation of a Pod's affinity, topology spread constraints and tolerations. */

import type { core } from '#protocol/objects'
import type { Features } from '../../../versions/features.ts'
import { isEnabled } from '../../../versions/features.ts'
import { validateDns1123Label, validateDns1123Subdomain, validateLabelValue } from '../../common/formats.ts'
import { validateLabelName, validateLabelSelector, validateSelectorRequirement } from '../../common/labels.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldDuplicate,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  memoizeValidator,
} from '../../field-errors.ts'
import {
  type SelectorWithLabelKeys,
  validateAffinityTermLabelKeys,
  validateTopologySpreadLabelKeys,
} from './label-keys.ts'

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution'
const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution'

export function validateAffinity(
  errors: ErrorList,
  field: string,
  affinity: core.Affinity | undefined,
  features: Features,
): void {
  if (affinity === undefined) return
  if (affinity.nodeAffinity !== undefined)
    validateNodeAffinity(errors, `${field}.nodeAffinity`, affinity.nodeAffinity, features)
  if (affinity.podAffinity !== undefined) validatePodAffinity(errors, `${field}.podAffinity`, affinity.podAffinity)
  if (affinity.podAntiAffinity !== undefined)
    validatePodAffinity(errors, `${field}.podAntiAffinity`, affinity.podAntiAffinity)
}

/** Ports `ValidateNodeSelector`. */
export function checkNodeSelector(
  errors: ErrorList,
  field: string,
  selector: core.NodeSelector,
  features: Features,
): void {
  const terms = selector.nodeSelectorTerms ?? []
  if (terms.length === 0)
    errors.push(fieldRequired(`${field}.nodeSelectorTerms`, 'must have at least one node selector term'))
  for (const [i, term] of terms.entries()) {
    const childPath = `${field}.nodeSelectorTerms[${i}]`
    validateNodeSelectorTerm(errors, childPath, term)
    if (!isEnabled(features, 'ValidateNodeSelectorValues')) continue
    for (const [j, { values = [] }] of (term.matchExpressions ?? []).entries())
      for (const [k, value] of values.entries())
        addInvalidFieldErrors(
          errors,
          `${childPath}.matchExpressions[${j}].values[${k}]`,
          value,
          validateLabelValue(value),
        )
  }
}

function validateNodeAffinity(errors: ErrorList, field: string, affinity: core.NodeAffinity, features: Features): void {
  if (affinity[REQUIRED] !== undefined) checkNodeSelector(errors, `${field}.${REQUIRED}`, affinity[REQUIRED], features)
  for (const [i, { weight, preference }] of (affinity[PREFERRED] ?? []).entries()) {
    validateWeight(errors, `${field}.${PREFERRED}[${i}].weight`, weight)
    validateNodeSelectorTerm(errors, `${field}.${PREFERRED}[${i}].preference`, preference)
  }
}

function validateWeight(errors: ErrorList, field: string, weight: number): void {
  if (weight <= 0 || weight > 100) errors.push(fieldInvalid(field, weight, 'must be in the range 1-100'))
}

function validateNodeSelectorTerm(
  errors: ErrorList,
  field: string,
  { matchExpressions = [], matchFields = [] }: core.NodeSelectorTerm,
): void {
  for (const [i, requirement] of matchExpressions.entries())
    validateSelectorRequirement(errors, `${field}.matchExpressions[${i}]`, requirement, true)
  for (const [i, { key, operator, values = [] }] of matchFields.entries()) {
    const childPath = `${field}.matchFields[${i}]`
    if (operator !== 'In' && operator !== 'NotIn')
      errors.push(fieldInvalid(`${childPath}.operator`, operator, 'not a valid selector operator'))
    else if (values.length !== 1) {
      errors.push(
        fieldRequired(
          `${childPath}.values`,
          "must be only one value when `operator` is 'In' or 'NotIn' for node field selector",
        ),
      )
    }
    if (key !== 'metadata.name') errors.push(fieldInvalid(`${childPath}.key`, key, 'not a valid field selector key'))
    else
      for (const [j, value] of values.entries())
        addInvalidFieldErrors(errors, `${childPath}.values[${j}]`, value, validateDns1123Subdomain(value))
  }
}

function validatePodAffinity(errors: ErrorList, field: string, affinity: core.PodAffinity): void {
  for (const [i, term] of (affinity[REQUIRED] ?? []).entries())
    validatePodAffinityTerm(errors, `${field}.${REQUIRED}[${i}]`, term)
  for (const [i, { weight, podAffinityTerm }] of (affinity[PREFERRED] ?? []).entries()) {
    validateWeight(errors, `${field}.${PREFERRED}[${i}].weight`, weight)
    validatePodAffinityTerm(errors, `${field}.${PREFERRED}[${i}].podAffinityTerm`, podAffinityTerm)
  }
}

function validatePodAffinityTerm(errors: ErrorList, field: string, term: core.PodAffinityTerm): void {
  validateLabelSelector(errors, `${field}.labelSelector`, term.labelSelector)
  validateLabelSelector(errors, `${field}.namespaceSelector`, term.namespaceSelector)
  for (const name of term.namespaces ?? [])
    addInvalidFieldErrors(errors, `${field}.namespace`, name, validateDns1123Label(name))
  if (!term.topologyKey) errors.push(fieldRequired(`${field}.topologyKey`, 'can not be empty'))
  validateLabelName(errors, `${field}.topologyKey`, term.topologyKey ?? '')
  validateAffinityTermLabelKeys(errors, field, term as SelectorWithLabelKeys)
}

const NODE_INCLUSION_POLICIES = ['Honor', 'Ignore']
const UNSATISFIABLE_ACTIONS = ['DoNotSchedule', 'ScheduleAnyway']
export function validateTopologySpreadConstraints(
  errors: ErrorList,
  field: string,
  constraints: readonly core.TopologySpreadConstraint[] | undefined,
  features: Features,
): void {
  for (const [i, constraint] of (constraints ?? []).entries()) {
    const { maxSkew, topologyKey, whenUnsatisfiable, minDomains, labelSelector } = constraint
    const childPath = `${field}[${i}]`
    if (maxSkew <= 0) errors.push(fieldInvalid(`${childPath}.maxSkew`, maxSkew, 'must be greater than zero'))
    if (!topologyKey) errors.push(fieldRequired(`${childPath}.topologyKey`, 'can not be empty'))
    if (!UNSATISFIABLE_ACTIONS.includes(whenUnsatisfiable))
      errors.push(fieldNotSupported(`${childPath}.whenUnsatisfiable`, whenUnsatisfiable, UNSATISFIABLE_ACTIONS))
    const isRepeated = constraints
      ?.slice(i + 1)
      .some((other) => other.topologyKey === topologyKey && other.whenUnsatisfiable === whenUnsatisfiable)
    if (isRepeated)
      errors.push(
        fieldDuplicate(`${childPath}.{topologyKey, whenUnsatisfiable}`, `{${topologyKey}, ${whenUnsatisfiable}}`),
      )
    if (minDomains !== undefined && minDomains <= 0)
      errors.push(fieldInvalid(`${childPath}.minDomains`, minDomains, 'must be greater than zero'))
    if (minDomains !== undefined && whenUnsatisfiable !== 'DoNotSchedule') {
      const detail = `can only use minDomains if whenUnsatisfiable=DoNotSchedule, not ${whenUnsatisfiable}`
      errors.push(fieldInvalid(`${childPath}.minDomains`, minDomains, detail))
    }
    for (const name of ['nodeAffinityPolicy', 'nodeTaintsPolicy'] as const) {
      const policy = constraint[name]
      if (policy !== undefined && !NODE_INCLUSION_POLICIES.includes(policy))
        errors.push(fieldNotSupported(`${childPath}.${name}`, policy, NODE_INCLUSION_POLICIES))
    }
    validateTopologySpreadLabelKeys(errors, childPath, constraint as SelectorWithLabelKeys, features)
    validateLabelSelector(errors, `${childPath}.labelSelector`, labelSelector)
  }
}

export const TAINT_EFFECTS = ['NoSchedule', 'PreferNoSchedule', 'NoExecute']
const createTolerationsValidator = (operators: readonly string[]) =>
  memoizeValidator<readonly core.Toleration[]>((errors, field, tolerations) => {
    for (const [i, { key, operator = '', value = '', effect, tolerationSeconds }] of tolerations.entries()) {
      const childPath = `${field}[${i}]`
      if (key) validateLabelName(errors, `${childPath}.key`, key)
      else if (operator !== 'Exists') {
        const detail = 'operator must be Exists when `key` is empty, which means "match all values and all keys"'
        errors.push(fieldInvalid(`${childPath}.operator`, operator, detail))
      }
      if (tolerationSeconds !== undefined && effect !== 'NoExecute') {
        errors.push(
          fieldInvalid(
            `${childPath}.effect`,
            effect ?? '',
            "effect must be 'NoExecute' when `tolerationSeconds` is set",
          ),
        )
      }
      validateTolerationOperator(errors, childPath, operator, value, operators)
      if (effect && !TAINT_EFFECTS.includes(effect))
        errors.push(fieldNotSupported(`${childPath}.effect`, effect, TAINT_EFFECTS))
    }
  })

export const validateTolerations = createTolerationsValidator(['Equal', 'Exists'])
const validateComparingTolerations = createTolerationsValidator(['Equal', 'Exists', 'Lt', 'Gt'])

export const getTolerationsValidator = (features: Features): typeof validateTolerations =>
  isEnabled(features, 'TaintTolerationComparisonOperators') ? validateComparingTolerations : validateTolerations

const isCanonicalInt64 = (text: string): boolean =>
  /^-?\d+$/.test(text) && String(BigInt.asIntN(64, BigInt(text))) === text

function validateTolerationOperator(
  errors: ErrorList,
  path: string,
  operator: string,
  value: string,
  operators: readonly string[],
): void {
  const field = `${path}.operator`
  if (operator !== '' && !operators.includes(operator)) errors.push(fieldNotSupported(field, operator, operators))
  else if (operator === 'Exists') {
    if (value !== '') errors.push(fieldInvalid(field, value, "value must be empty when `operator` is 'Exists'"))
  } else if (operator === 'Lt' || operator === 'Gt') {
    if (!isCanonicalInt64(value))
      errors.push(fieldInvalid(`${path}.value`, value, 'must be a valid decimal integer in canonical form'))
  } else {
    const messages = validateLabelValue(value)
    if (messages.length > 0) errors.push(fieldInvalid(field, value, messages.join(';')))
  }
}
