import { expect, test } from 'vitest'
import {
  validateAffinity,
  validateTolerations,
  validateTopologySpreadConstraints,
} from '#api/validation/core/pod/affinity'
import { collectValidationErrors, FEATURES_1_32 } from '#test/unit/machines/shared/api/validation/collect-errors'

const affinity = (spec: object) =>
  collectValidationErrors((errors) => validateAffinity(errors, 'a', spec, FEATURES_1_32))
test('node affinity', () => {
  expect(
    affinity({ nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [] } } })[0],
  ).toContain('must have at least one node selector term')
  const preference = {
    matchFields: [
      { key: 'x', operator: 'Gt', values: [] },
      { key: 'metadata.name', operator: 'In', values: [] },
    ],
  }
  expect(
    affinity({ nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 0, preference }] } }),
  ).toHaveLength(4)
})
test('pod affinity', () => {
  const term = { topologyKey: 'zone', labelSelector: { matchLabels: { a: 'b' } }, namespaces: ['A'] }
  expect(affinity({ podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } })).toHaveLength(1)
  const weighted = { weight: 101, podAffinityTerm: { topologyKey: '' } }
  expect(affinity({ podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [weighted] } })).toHaveLength(4)
})
test('topology spread constraints', () => {
  const spread = { maxSkew: 1, topologyKey: 'a', whenUnsatisfiable: 'DoNotSchedule' }
  const validate = (...constraints: object[]) =>
    collectValidationErrors((errors) =>
      validateTopologySpreadConstraints(errors, 's', constraints as never, FEATURES_1_32),
    )
  expect(validate(spread)).toEqual([])
  expect(validate(spread, spread)).toEqual([
    's[0].{topologyKey, whenUnsatisfiable}: Duplicate value: "{a, DoNotSchedule}"',
  ])
  expect(validate({ maxSkew: 0, topologyKey: '', whenUnsatisfiable: 'X', minDomains: 0 })).toHaveLength(5)
})
test.each([
  [{ operator: 'Exists' }, []],
  [{ key: 'a', operator: 'Equal', value: 'b', effect: 'NoExecute', tolerationSeconds: 1 }, []],
  [{ operator: 'Equal' }, 1],
  [
    { key: 'a', tolerationSeconds: 1 },
    ['t[0].effect: Invalid value: "": effect must be \'NoExecute\' when `tolerationSeconds` is set'],
  ],
  [{ key: 'a', operator: 'Exists', value: 'b' }, 1],
  [{ key: 'a', operator: 'Like' }, 1],
  [{ key: 'a', value: 'b c', effect: 'X' }, 2],
])('toleration %j', (toleration, expected) => {
  const errors = collectValidationErrors((errorList) => validateTolerations(errorList, 't', [toleration]))
  expect(typeof expected === 'number' ? errors.length : errors).toEqual(expected)
})
