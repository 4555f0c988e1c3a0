import { expect, test } from 'vitest'
import { getPodSpecWarnings } from '#api/warnings/pod-spec'
import { FEATURES_1_32 } from '../validation/collect-errors.ts'

const warnings = (spec: object) => getPodSpecWarnings('spec', { containers: [], ...spec } as never, FEATURES_1_32)
const withContainer = (container: object) => warnings({ containers: [{ name: 'c', ...container }] })

test('warns about duplicate host aliases and image pull secrets', () => {
  const hostAliases = [{ ip: '192.0.2.1' }, { ip: '192.0.2.1' }]
  expect(warnings({ hostAliases })).toEqual(['spec.hostAliases[1].ip: duplicate ip "192.0.2.1"'])
  expect(warnings({ imagePullSecrets: [{ name: 'a' }, { name: 'a' }, {}] })).toEqual([
    'spec.imagePullSecrets[1].name: duplicate name "a"',
    'spec.imagePullSecrets[2].name: invalid empty name ""',
  ])
})
test('does not warn when an environment variable extends its earlier value', () => {
  const env = [
    { name: 'A', value: '1' },
    { name: 'A', value: '$(A),2' },
  ]
  expect(withContainer({ env })).toEqual([])
})
test('warns about fractional byte quantities', () => {
  expect(withContainer({ resources: { limits: { memory: '500m', cpu: '500m' } } })).toEqual([
    'spec.containers[0].resources.limits[memory]: fractional byte value "500m" is invalid, must be an integer',
  ])
})
