/** Validation of Deployments and ReplicaSets (pkg/apis/apps/validation). */

import { deepEqual } from '#base/collections/equality'
import type { core, Deployment, LabelSelector, ReplicaSet } from '#protocol/objects'
import { isEmptyLabelSelector, matchesLabelSelector } from '../../selectors/selector.ts'
import type { Features } from '../../versions/features.ts'
import { isValidLabelSelector, validateLabelSelector } from '../common/labels.ts'
import { validatePodTemplateSpec } from '../core/pod/pod.ts'
import {
  type ErrorList,
  FIELD_IMMUTABLE_MESSAGE,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  GoLiteral,
  validateNonNegativeField,
  withChangedFields,
} from '../field-errors.ts'
import { toGoIntOrString, toGoLabelSelector, toGoStringMap } from '../go-values.ts'

type DeploymentSpec = Deployment['spec']
type IntOrPercent = number | string

/** Ports upstream's `ValidateDeploymentSpec`. */
export function validateDeployment(errors: ErrorList, { spec }: Deployment, features: Features): void {
  validateNonNegativeField(errors, 'spec.replicas', spec?.replicas)
  validateSelectorAndTemplate(errors, spec?.selector, spec?.template, features)
  validateStrategy(errors, spec ?? ({} as DeploymentSpec))
  validateNonNegativeField(errors, 'spec.minReadySeconds', spec?.minReadySeconds)
  validateNonNegativeField(errors, 'spec.revisionHistoryLimit', spec?.revisionHistoryLimit)
  const { progressDeadlineSeconds: deadline, minReadySeconds = 0 } = spec ?? {}
  validateNonNegativeField(errors, 'spec.progressDeadlineSeconds', deadline)
  if (deadline !== undefined && deadline <= minReadySeconds) {
    errors.push(fieldInvalid('spec.progressDeadlineSeconds', deadline, 'must be greater than minReadySeconds'))
  }
}

/** Ports upstream's `ValidateReplicaSetSpec`. */
export function validateReplicaSet(errors: ErrorList, { spec }: ReplicaSet, features: Features): void {
  validateNonNegativeField(errors, 'spec.replicas', spec?.replicas)
  validateNonNegativeField(errors, 'spec.minReadySeconds', spec?.minReadySeconds)
  validateSelectorAndTemplate(errors, spec?.selector, spec?.template, features)
}

function validateSelectorAndTemplate(
  errors: ErrorList,
  selector: LabelSelector | undefined,
  template: core.PodTemplateSpec | undefined,
  features: Features,
): void {
  if (selector === undefined || selector === null) errors.push(fieldRequired('spec.selector'))
  else {
    validateLabelSelector(errors, 'spec.selector', selector)
    if (isEmptyLabelSelector(selector))
      errors.push(
        fieldInvalid('spec.selector', toGoLabelSelector(selector), 'empty selector is invalid for deployment'),
      )
  }
  if (!isValidLabelSelector(selector ?? undefined)) {
    errors.push(fieldInvalid('spec.selector', toGoLabelSelector(selector), 'invalid label selector'))
    return
  }
  validatePodTemplateSpecForReplicaSet(errors, selector ?? undefined, template, features)
}

function validatePodTemplateSpecForReplicaSet(
  errors: ErrorList,
  selector: LabelSelector | undefined,
  template: core.PodTemplateSpec | undefined,
  features: Features,
): void {
  const labels = template?.metadata?.labels
  /** A missing selector matches nothing; an empty selector matches everything. */
  const matches =
    selector === undefined ? false : isEmptyLabelSelector(selector) || matchesLabelSelector(selector, labels)
  if (!matches) {
    errors.push(
      fieldInvalid(
        'spec.template.metadata.labels',
        toGoStringMap(labels),
        '`selector` does not match template `labels`',
      ),
    )
  }
  validatePodTemplateSpec(errors, 'spec.template', template, features)
  validateLongRunningPodTemplate(errors, template, 'ReplicaSet')
}

/** Requires `restartPolicy: Always` and forbids `activeDeadlineSeconds` in a workload's Pod template. */
export function validateLongRunningPodTemplate(
  errors: ErrorList,
  template: core.PodTemplateSpec | undefined,
  kind: string,
): void {
  const policy = template?.spec?.restartPolicy ?? ''
  if (policy !== 'Always') errors.push(fieldNotSupported('spec.template.spec.restartPolicy', policy, ['Always']))
  if (template?.spec?.activeDeadlineSeconds === undefined) return
  const field = 'spec.template.spec.activeDeadlineSeconds'
  errors.push(fieldForbidden(field, `activeDeadlineSeconds in ${kind} is not Supported`))
}

function validateStrategy(errors: ErrorList, { strategy }: DeploymentSpec): void {
  const { type = '', rollingUpdate } = strategy ?? {}
  if (type === 'Recreate') {
    if (rollingUpdate === undefined) return
    errors.push(
      fieldForbidden('spec.strategy.rollingUpdate', "may not be specified when strategy `type` is 'Recreate'"),
    )
  } else if (type !== 'RollingUpdate') {
    const goValue = new GoLiteral(
      `apps.DeploymentStrategy{Type:${JSON.stringify(type)}, RollingUpdate:(*apps.RollingUpdateDeployment)(nil)}`,
    )
    errors.push(fieldNotSupported('spec.strategy', goValue, ['Recreate', 'RollingUpdate']))
  } else if (rollingUpdate === undefined) {
    errors.push(fieldRequired('spec.strategy.rollingUpdate', 'this should be defaulted and never be nil'))
  } else validateRollingUpdate(errors, rollingUpdate as { maxUnavailable?: IntOrPercent; maxSurge?: IntOrPercent })
}

function validateRollingUpdate(
  errors: ErrorList,
  { maxUnavailable = 0, maxSurge = 0 }: { maxUnavailable?: IntOrPercent; maxSurge?: IntOrPercent },
): void {
  const field = 'spec.strategy.rollingUpdate'
  validatePositiveIntOrPercent(errors, `${field}.maxUnavailable`, maxUnavailable)
  validatePositiveIntOrPercent(errors, `${field}.maxSurge`, maxSurge)
  if (getIntOrPercentValue(maxUnavailable) === 0 && getIntOrPercentValue(maxSurge) === 0) {
    errors.push(
      fieldInvalid(`${field}.maxUnavailable`, toGoIntOrString(maxUnavailable), 'may not be 0 when `maxSurge` is 0'),
    )
  }
  if (typeof maxUnavailable === 'string' && getIntOrPercentValue(maxUnavailable) > 100) {
    errors.push(
      fieldInvalid(`${field}.maxUnavailable`, toGoIntOrString(maxUnavailable), 'must not be greater than 100%'),
    )
  }
}

const IS_PERCENT = /^[0-9]+%$/
const INVALID_PERCENT_MESSAGE =
  "a valid percent string must be a numeric string followed by an ending '%' (e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')"
export function validatePositiveIntOrPercent(errors: ErrorList, field: string, value: IntOrPercent): void {
  if (typeof value === 'number') validateNonNegativeField(errors, field, value)
  else if (!IS_PERCENT.test(value)) errors.push(fieldInvalid(field, toGoIntOrString(value), INVALID_PERCENT_MESSAGE))
}
export const getIntOrPercentValue = (value: IntOrPercent): number =>
  typeof value === 'number' ? value : IS_PERCENT.test(value) ? Number(value.slice(0, -1)) : 0

/** A workload's selector is immutable (`ValidateUpdate` in registry/apps/…/strategy.go). */
export function validateSelectorUpdate(
  errors: ErrorList,
  next: LabelSelector | undefined,
  previous: LabelSelector | undefined,
): void {
  if (deepEqual(next ?? null, previous ?? null)) return
  const error = fieldInvalid('spec.selector', toGoLabelSelector(next ?? undefined), FIELD_IMMUTABLE_MESSAGE)
  errors.push(withChangedFields(error, next, previous))
}

type Counts = Readonly<Record<string, number | undefined>>
const DEPLOYMENT_STATUS_COUNTS = [
  'observedGeneration',
  'replicas',
  'updatedReplicas',
  'readyReplicas',
  'availableReplicas',
  'unavailableReplicas',
  'terminatingReplicas',
  'collisionCount',
]
const REPLICA_SET_STATUS_COUNTS = [
  'replicas',
  'fullyLabeledReplicas',
  'readyReplicas',
  'availableReplicas',
  'observedGeneration',
  'terminatingReplicas',
]
const EXCEEDS_REPLICAS_MESSAGE = 'cannot be greater than status.replicas'

export function validateDeploymentStatus(errors: ErrorList, next: Deployment, previous: Deployment): void {
  const status = (next.status ?? {}) as Counts
  for (const name of DEPLOYMENT_STATUS_COUNTS) validateNonNegativeField(errors, `status.${name}`, status[name])
  validateCounts(errors, status, ['updatedReplicas', 'readyReplicas', 'availableReplicas'])
  validateCollisionCountUpdate(errors, next, previous)
}

export interface WorkloadWithStatus {
  readonly status?: { readonly collisionCount?: number }
}

export function validateCollisionCountUpdate(
  errors: ErrorList,
  next: WorkloadWithStatus,
  previous: WorkloadWithStatus,
): void {
  const [count, old] = [next, previous].map(({ status }) => status?.collisionCount)
  if (old !== undefined && (count === undefined || count < old))
    errors.push(fieldInvalid('status.collisionCount', count ?? 0, 'cannot be decremented'))
}

export function validateReplicaSetStatus(errors: ErrorList, next: ReplicaSet): void {
  const status = (next.status ?? {}) as unknown as Counts
  for (const name of REPLICA_SET_STATUS_COUNTS) validateNonNegativeField(errors, `status.${name}`, status[name])
  validateCounts(errors, status, ['fullyLabeledReplicas', 'readyReplicas', 'availableReplicas'])
}

function validateCounts(errors: ErrorList, status: Counts, names: readonly string[]): void {
  for (const name of names) {
    if ((status[name] ?? 0) > (status.replicas ?? 0))
      errors.push(fieldInvalid(`status.${name}`, status[name] ?? 0, EXCEEDS_REPLICAS_MESSAGE))
  }
  if ((status.availableReplicas ?? 0) > (status.readyReplicas ?? 0)) {
    errors.push(
      fieldInvalid('status.availableReplicas', status.availableReplicas ?? 0, 'cannot be greater than readyReplicas'),
    )
  }
}
