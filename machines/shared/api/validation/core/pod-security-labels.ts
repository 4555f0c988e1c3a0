/** Validation of a namespace's Pod Security Admission labels (`PolicyToEvaluate` in pod-security-admission/api). */
import type { ApiObject } from '#protocol/objects'
import { type ErrorList, fieldInvalid } from '../field-errors.ts'

const PREFIX = 'pod-security.kubernetes.io/'
const MODES = ['enforce', 'audit', 'warn']
const LEVELS = ['privileged', 'baseline', 'restricted']
const IS_VERSION = /^(latest|v1\.(\d|[1-9]\d*))$/

export function validatePodSecurityLabels(errors: ErrorList, { metadata }: ApiObject): void {
  const { labels = {} } = metadata
  for (const mode of MODES) {
    const [level, version] = [labels[`${PREFIX}${mode}`], labels[`${PREFIX}${mode}-version`]]
    if (level !== undefined && !LEVELS.includes(level))
      errors.push(fieldInvalid(`metadata.labels[${PREFIX}${mode}]`, level, `must be one of ${LEVELS.join(', ')}`))
    if (version !== undefined && !IS_VERSION.test(version))
      errors.push(fieldInvalid(`metadata.labels[${PREFIX}${mode}-version]`, version, 'must be "latest" or "v1.x"'))
  }
}

/** Reports invalid Pod Security labels only if the update changes the set of errors. */
export function validatePodSecurityLabelsUpdate(errors: ErrorList, next: ApiObject, previous: ApiObject): void {
  const [newErrors, oldErrors]: [ErrorList, ErrorList] = [[], []]
  validatePodSecurityLabels(newErrors, next)
  validatePodSecurityLabels(oldErrors, previous)
  if (JSON.stringify(newErrors) !== JSON.stringify(oldErrors)) errors.push(...newErrors)
}
