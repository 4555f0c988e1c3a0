import { expect, test } from 'vitest'
import { getPodSpecWarnings } from '#api/warnings/pod-spec'
import { FEATURES_1_32 } from '../validation/collect-errors.ts'

const containers = [{ name: 'c' }]
const annotations = {
  'seccomp.security.alpha.kubernetes.io/pod': 'x',
  'container.apparmor.security.beta.kubernetes.io/c': 'x',
}

test('warns about deprecated annotations unless the replacement field is set', () => {
  const seccomp = 'metadata.annotations[seccomp.security.alpha.kubernetes.io/pod]: non-functional in v1.27+'
  expect(getPodSpecWarnings('spec', { containers }, FEATURES_1_32, annotations)).toEqual([
    `${seccomp}; use the "seccompProfile" field instead`,
  ])
  expect(getPodSpecWarnings('spec.template.spec', { containers }, FEATURES_1_32, annotations)).toEqual([
    `spec.template.${seccomp}; use the "seccompProfile" field instead`,
    'spec.template.metadata.annotations[container.apparmor.security.beta.kubernetes.io/c]: deprecated since v1.30; use the "appArmorProfile" field instead',
  ])
  const securityContext = { seccompProfile: { type: 'RuntimeDefault' } }
  expect(getPodSpecWarnings('spec', { containers, securityContext } as never, FEATURES_1_32, annotations)).toEqual([])
})
