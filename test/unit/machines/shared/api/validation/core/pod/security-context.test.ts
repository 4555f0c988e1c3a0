import { expect, test } from 'vitest'
import { validatePodSecurityContext, validateSecurityContext } from '#api/validation/core/pod/security-context'
import { collectValidationErrors, FEATURES_1_32 } from '#test/unit/machines/shared/api/validation/collect-errors'

const validateForPod = (securityContext: object, rest = {}) =>
  collectValidationErrors((errors) =>
    validatePodSecurityContext(errors, 's', { securityContext, ...rest } as never, FEATURES_1_32),
  )
test('user and group IDs must be in range', () => {
  expect(
    collectValidationErrors((errors) => validateSecurityContext(errors, 's', { runAsUser: -5, runAsGroup: 1 })),
  ).toEqual(['s.runAsUser: Invalid value: -5: must be between 0 and 2147483647, inclusive'])
  expect(collectValidationErrors((errors) => validateSecurityContext(errors, 's', undefined))).toEqual([])
  expect(validateForPod({ fsGroup: -1, supplementalGroups: [1, -1] })).toHaveLength(2)
})
test('sysctls require valid names', () => {
  expect(validateForPod({ sysctls: [{ name: 'kernel.shm_rmid_forced', value: '1' }] })).toEqual([])
  expect(validateForPod({ sysctls: [{ name: '' }, { name: 'A b' }] })).toHaveLength(2)
})
test('validates the type and localhostProfile of a seccomp profile', () => {
  expect(validateForPod({ seccompProfile: { type: 'Localhost' } })).toEqual([
    's.seccompProfile.localhostProfile: Required value: must be set when seccomp type is Localhost',
  ])
  expect(validateForPod({ seccompProfile: { type: 'Localhost', localhostProfile: '/x' } })).toHaveLength(1)
  expect(validateForPod({ seccompProfile: { type: 'X', localhostProfile: 'x' } })).toHaveLength(2)
  expect(validateForPod({ seccompProfile: {} })).toHaveLength(1)
})
test('shareProcessNamespace and hostPID are mutually exclusive', () => {
  expect(validateForPod({}, { shareProcessNamespace: true, hostPID: true })).toHaveLength(1)
})
