import { expect, test } from 'vitest'
import { validateNode, validateNodeUpdate } from '#api/validation/core/nodes'
import { collectValidationErrors, FEATURES_1_32 } from '../collect-errors.ts'

const taint = { key: 'a', effect: 'NoSchedule' }
test.each([
  [{ spec: { taints: [taint], podCIDRs: ['10.0.0.0/24'] } }, 0],
  [{ spec: { taints: [taint, { ...taint, value: 'b c' }] } }, 2],
  [{ spec: { taints: [{ key: 'a b', effect: 'X' }] } }, 2],
  [{ spec: { podCIDRs: ['x', '10.0.0.0/24', '10.0.1.0/24'] } }, 2],
  [{ status: { capacity: { cpu: '-1' }, allocatable: { pods: '500m' } } }, 2],
])('%j', (node, count) => {
  expect(collectValidationErrors((errors) => validateNode(errors, node as never, FEATURES_1_32))).toHaveLength(count)
})
test('podCIDRs and providerID can be set only once', () => {
  const change = (next: object, previous: object) =>
    collectValidationErrors((errors) =>
      validateNodeUpdate(errors, { spec: next } as never, { spec: previous } as never),
    )
  expect(change({ podCIDRs: ['10.0.0.0/24'], providerID: 'a' }, {})).toEqual([])
  expect(
    change({ podCIDRs: ['10.0.1.0/24'], providerID: 'b' }, { podCIDRs: ['10.0.0.0/24'], providerID: 'a' }),
  ).toEqual([
    'spec.podCIDRs: Forbidden: node updates may not change podCIDR except from "" to valid',
    'spec.providerID: Forbidden: node updates may not change providerID except from "" to valid',
  ])
})
