import { expect, test } from 'vitest'
import { validatePodSecurityLabels, validatePodSecurityLabelsUpdate } from '#api/validation/core/pod-security-labels'
import { collectValidationErrors } from '../collect-errors.ts'

const namespaceWithLabels = (labels: object) => ({ metadata: { labels } }) as never
const invalidNamespace = namespaceWithLabels({
  'pod-security.kubernetes.io/enforce': 'nope',
  'pod-security.kubernetes.io/warn': 'baseline',
  'pod-security.kubernetes.io/warn-version': 'vX',
})

test('rejects an unknown Pod Security level or version', () => {
  expect(collectValidationErrors((errors) => validatePodSecurityLabels(errors, invalidNamespace))).toEqual([
    'metadata.labels[pod-security.kubernetes.io/enforce]: Invalid value: "nope": must be one of privileged, baseline, restricted',
    'metadata.labels[pod-security.kubernetes.io/warn-version]: Invalid value: "vX": must be "latest" or "v1.x"',
  ])
})
test('an update may keep labels that were already invalid', () => {
  expect(
    collectValidationErrors((errors) => validatePodSecurityLabelsUpdate(errors, invalidNamespace, invalidNamespace)),
  ).toEqual([])
  expect(
    collectValidationErrors((errors) =>
      validatePodSecurityLabelsUpdate(errors, invalidNamespace, namespaceWithLabels({})),
    ),
  ).toHaveLength(2)
})
