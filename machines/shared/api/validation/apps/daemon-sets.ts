/** Validation of DaemonSets (`ValidateDaemonSetSpec` in pkg/apis/apps/validation). */

import type { ApiObject, apps } from '#protocol/objects'
import { isEmptyLabelSelector, matchesLabelSelector } from '../../selectors/selector.ts'
import type { Features } from '../../versions/features.ts'
import { isValidLabelSelector, validateLabelSelector } from '../common/labels.ts'
import { validatePodTemplateSpec } from '../core/pod/pod.ts'
import {
  type ErrorList,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  GoLiteral,
  validateNonNegativeFields,
} from '../field-errors.ts'
import { toGoIntOrString, toGoLabelSelector, toGoStringMap } from '../go-values.ts'
import {
  getIntOrPercentValue,
  validateCollisionCountUpdate,
  validateLongRunningPodTemplate,
  validatePositiveIntOrPercent,
  validateSelectorUpdate,
  type WorkloadWithStatus,
} from './deployments.ts'

type Strategy = apps.DaemonSetUpdateStrategy
export interface DaemonSet extends ApiObject {
  readonly spec?: Partial<apps.DaemonSetSpec>
}

export function validateDaemonSet(errors: ErrorList, { spec = {} }: DaemonSet, features: Features): void {
  const { selector, template } = spec
  validateLabelSelector(errors, 'spec.selector', selector)
  const labels = template?.metadata?.labels
  if (isValidLabelSelector(selector) && !matchesLabelSelector(selector, labels)) {
    const detail = '`selector` does not match template `labels`'
    errors.push(fieldInvalid('spec.template.metadata.labels', toGoStringMap(labels), detail))
  }
  if (selector !== undefined && isEmptyLabelSelector(selector))
    errors.push(fieldInvalid('spec.selector', toGoLabelSelector(selector), 'empty selector is invalid for daemonset'))
  validatePodTemplateSpec(errors, 'spec.template', template, features)
  validateLongRunningPodTemplate(errors, template, 'DaemonSet')
  validateNonNegativeFields(errors, 'spec', spec, ['minReadySeconds'])
  validateStrategy(errors, spec.updateStrategy ?? {})
  validateNonNegativeFields(errors, 'spec', spec, ['revisionHistoryLimit'])
}

export function validateDaemonSetUpdate(
  errors: ErrorList,
  next: DaemonSet,
  previous: DaemonSet,
  features: Features,
): void {
  validateDaemonSet(errors, next, features)
  validateSelectorUpdate(errors, next.spec?.selector, previous.spec?.selector)
}

function validateStrategy(errors: ErrorList, { type = '', rollingUpdate }: Strategy): void {
  const field = 'spec.updateStrategy'
  if (type === 'OnDelete') return
  if (type !== 'RollingUpdate') {
    const rolling = rollingUpdate === undefined ? '(nil)' : '{...}'
    const goValue = `apps.DaemonSetUpdateStrategy{Type:${JSON.stringify(type)}, RollingUpdate:(*apps.RollingUpdateDaemonSet)${rolling}}`
    errors.push(fieldNotSupported(field, new GoLiteral(goValue), ['RollingUpdate', 'OnDelete']))
  } else if (rollingUpdate === undefined) errors.push(fieldRequired(`${field}.rollingUpdate`))
  else validateRollingUpdate(errors, `${field}.rollingUpdate`, rollingUpdate)
}

function validateRollingUpdate(
  errors: ErrorList,
  field: string,
  rollingUpdate: NonNullable<Strategy['rollingUpdate']>,
): void {
  const { maxUnavailable = 0, maxSurge = 0 } = rollingUpdate
  for (const [name, limit] of Object.entries({ maxUnavailable, maxSurge }))
    validatePositiveIntOrPercent(errors, `${field}.${name}`, limit)
  for (const [name, limit] of Object.entries({ maxUnavailable, maxSurge })) {
    if (typeof limit === 'string' && getIntOrPercentValue(limit) > 100)
      errors.push(fieldInvalid(`${field}.${name}`, toGoIntOrString(limit), 'must not be greater than 100%'))
  }
  const [hasUnavailable, hasSurge] = [getIntOrPercentValue(maxUnavailable) !== 0, getIntOrPercentValue(maxSurge) !== 0]
  if (hasUnavailable && hasSurge) {
    const detail = 'may not be set when maxUnavailable is non-zero'
    errors.push(fieldInvalid(`${field}.maxSurge`, toGoIntOrString(maxSurge), detail))
  }
  if (!hasUnavailable && !hasSurge)
    errors.push(fieldRequired(`${field}.maxUnavailable`, 'cannot be 0 when maxSurge is 0'))
}

const STATUS_COUNT_FIELDS = [
  'currentNumberScheduled',
  'numberMisscheduled',
  'desiredNumberScheduled',
  'numberReady',
  'observedGeneration',
  'updatedNumberScheduled',
  'numberAvailable',
  'numberUnavailable',
  'collisionCount',
]

export function validateDaemonSetStatus(
  errors: ErrorList,
  next: WorkloadWithStatus,
  previous: WorkloadWithStatus,
): void {
  validateNonNegativeFields(errors, 'status', next.status, STATUS_COUNT_FIELDS)
  validateCollisionCountUpdate(errors, next, previous)
}
