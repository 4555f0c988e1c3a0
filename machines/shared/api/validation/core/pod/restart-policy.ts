/** Validation of a container's `restartPolicy` and `restartPolicyRules`. */
import type { core } from '#protocol/objects'
import { type Features, isEnabled } from '../../../versions/features.ts'
import { type ErrorList, fieldForbidden, fieldNotSupported, fieldRequired, fieldTooMany } from '../../field-errors.ts'

const POLICIES = ['Always', 'Never', 'OnFailure']
const OPERATORS = ['In', 'NotIn']
const MAX_RULES = 20
const MAX_EXIT_CODES = 255

export function validateContainerRestartPolicy(
  errors: ErrorList,
  field: string,
  container: core.Container,
  features: Features,
): void {
  const { restartPolicy: policy, restartPolicyRules: rules = [] } = container
  const path = `${field}.restartPolicy`
  if (policy === undefined) {
    if (rules.length > 0) errors.push(fieldRequired(path, 'must specify restartPolicy when restart rules are used'))
  } else if (!isEnabled(features, 'ContainerRestartRules'))
    errors.push(fieldForbidden(path, 'may not be set for non-init containers'))
  else if (!POLICIES.includes(policy)) errors.push(fieldNotSupported(path, policy, POLICIES))
  if (rules.length > MAX_RULES) errors.push(fieldTooMany(`${field}.restartPolicyRules`, rules.length, MAX_RULES))
  for (const [i, rule] of rules.entries()) validateRule(errors, `${field}.restartPolicyRules[${i}]`, rule, features)
}

export function validateInitContainerRestartPolicy(
  errors: ErrorList,
  field: string,
  container: core.Container,
  features: Features,
): void {
  const { restartPolicy: policy, restartPolicyRules: rules = [] } = container
  if (!isEnabled(features, 'ContainerRestartRules')) {
    if (policy !== undefined && policy !== 'Always')
      errors.push(fieldNotSupported(`${field}.restartPolicy`, policy, ['Always']))
  } else if (policy === 'Always' && rules.length > 0 && !isEnabled(features, 'RestartAllContainersOnContainerExits')) {
    const detail = 'restartPolicyRules are not allowed for init containers with restart policy Always'
    errors.push(fieldForbidden(`${field}.restartPolicyRules`, detail))
  } else validateContainerRestartPolicy(errors, field, container, features)
}

function validateRule(
  errors: ErrorList,
  field: string,
  { action, exitCodes }: core.ContainerRestartRule,
  features: Features,
): void {
  const actions = isEnabled(features, 'RestartAllContainersOnContainerExits')
    ? ['Restart', 'RestartAllContainers']
    : ['Restart']
  if (!actions.includes(action)) errors.push(fieldNotSupported(`${field}.action`, action ?? '', actions))
  if (exitCodes === undefined) {
    errors.push(fieldRequired(`${field}.exitCodes`, 'must be specified'))
    return
  }
  const { operator = '', values = [] } = exitCodes
  if (!OPERATORS.includes(operator)) errors.push(fieldNotSupported(`${field}.exitCodes.operator`, operator, OPERATORS))
  if (values.length > MAX_EXIT_CODES)
    errors.push(fieldTooMany(`${field}.exitCodes.values`, values.length, MAX_EXIT_CODES))
}
