import { expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import {
  formatPodSecurityStandard,
  getPodSecurityMinorVersion,
  mayBeStricterPodSecurityStandard,
  parsePodSecurityLabels,
} from '#machines/control-plane/kube-apiserver/admission/pod-security/levels'

const FEATURES = resolveFeatures({ kubernetesVersion: '1.32' })

const PREFIX = 'pod-security.kubernetes.io/'
test.each([
  ['the default is privileged', undefined, 'privileged:latest', 'privileged:latest'],
  [
    'audit and unrelated labels are ignored',
    { a: 'b', [`${PREFIX}audit`]: 'restricted' },
    'privileged:latest',
    'privileged:latest',
  ],
  [
    'the warn level defaults to the enforce level',
    { [`${PREFIX}enforce`]: 'baseline' },
    'baseline:latest',
    'baseline:latest',
  ],
  [
    'the warn version defaults to the enforce version',
    { [`${PREFIX}enforce`]: 'baseline', [`${PREFIX}enforce-version`]: 'v1.20' },
    'baseline:v1.20',
    'baseline:v1.20',
  ],
  [
    'the warn version can be set separately',
    { [`${PREFIX}enforce`]: 'baseline', [`${PREFIX}enforce-version`]: 'v1.20', [`${PREFIX}warn-version`]: 'v1.9' },
    'baseline:v1.20',
    'baseline:v1.9',
  ],
  ['warn can be set without enforce', { [`${PREFIX}warn`]: 'restricted' }, 'privileged:latest', 'restricted:latest'],
  [
    'warnings can be disabled',
    { [`${PREFIX}enforce`]: 'baseline', [`${PREFIX}warn`]: 'privileged' },
    'baseline:latest',
    'privileged:latest',
  ],
  [
    'an invalid enforce level means restricted, without warnings',
    { [`${PREFIX}enforce`]: 'x', [`${PREFIX}enforce-version`]: 'v1.020' },
    'restricted:latest',
    'privileged:latest',
  ],
])('%s', (_, labels, expectedEnforce, expectedWarn) => {
  const { enforce, warn } = parsePodSecurityLabels(labels)
  expect([formatPodSecurityStandard(enforce), formatPodSecurityStandard(warn)]).toEqual([
    `"${expectedEnforce}"`,
    `"${expectedWarn}"`,
  ])
})

test('future versions are treated as the latest known version', () => {
  expect(
    ['v1.0', 'v1.31', 'v1.99', 'latest'].map((version) =>
      getPodSecurityMinorVersion({ level: 'baseline', version }, FEATURES),
    ),
  ).toEqual([0, 31, 32, 32])
})

test('a higher level or a different version may be stricter', () => {
  const [baseline, restricted] = (['baseline', 'restricted'] as const).map((level) => ({ level, version: 'latest' }))
  expect(mayBeStricterPodSecurityStandard(restricted!, baseline!)).toBe(true)
  expect(mayBeStricterPodSecurityStandard(baseline!, restricted!)).toBe(false)
  expect(mayBeStricterPodSecurityStandard(baseline!, { ...restricted!, version: 'v1.30' })).toBe(true)
  expect(mayBeStricterPodSecurityStandard({ level: 'privileged', version: 'v1.1' }, baseline!)).toBe(false)
})
