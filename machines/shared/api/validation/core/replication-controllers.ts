/** Validation of ReplicationControllers (`ValidateReplicationControllerSpec` in pkg/apis/core/validation). */

import type { ApiObject, core } from '#protocol/objects'
import { matchesLabelSelector } from '../../selectors/selector.ts'
import type { Features } from '../../versions/features.ts'
import { validateLongRunningPodTemplate } from '../apps/deployments.ts'
import { type ErrorList, fieldInvalid, fieldRequired, validateNonNegativeFields } from '../field-errors.ts'
import { toGoStringMap } from '../go-values.ts'
import { validatePodTemplateSpec } from './pod/pod.ts'

export interface ReplicationController extends ApiObject {
  readonly spec?: Partial<core.ReplicationControllerSpec>
}

export function validateReplicationController(
  errors: ErrorList,
  { spec = {} }: ReplicationController,
  features: Features,
): void {
  const { selector = {}, template } = spec
  validateNonNegativeFields(errors, 'spec', spec, ['minReadySeconds'])
  const isEmpty = Object.keys(selector).length === 0
  if (isEmpty) errors.push(fieldRequired('spec.selector'))
  validateNonNegativeFields(errors, 'spec', spec, ['replicas'])
  if (template === undefined) {
    errors.push(fieldRequired('spec.template'))
    return
  }
  const labels = template.metadata?.labels
  if (!isEmpty && !matchesLabelSelector({ matchLabels: selector }, labels)) {
    const detail = '`selector` does not match template `labels`'
    errors.push(fieldInvalid('spec.template.metadata.labels', toGoStringMap(labels), detail))
  }
  validatePodTemplateSpec(errors, 'spec.template', template, features)
  validateLongRunningPodTemplate(errors, template, 'ReplicationController')
}
