import { expect, test } from 'vitest'
import { createPodStatusPatch, mergePodStatus } from '#machines/node/kubelet/status/merge'

const gate = { type: 'x/g', status: 'True' }
const ready = (status: string, rest = {}) => ({ type: 'Ready', status, ...rest })

test('preserves conditions owned by other clients', () => {
  expect(
    mergePodStatus({ conditions: [gate, ready('False')] }, { conditions: [ready('True')] }, true).conditions,
  ).toEqual([gate, ready('True')])
})
test('withholds a terminal phase while containers may be running', () => {
  const desired = { phase: 'Failed', reason: 'Evicted', podIP: '1' }
  expect(mergePodStatus({ phase: 'Running' }, desired, true)).toEqual({ phase: 'Running', podIP: '1' })
  expect(mergePodStatus({ phase: 'Running' }, desired, false)).toEqual(desired)
})
test('patches only changed fields', () => {
  expect(createPodStatusPatch('u', { phase: 'Running' }, { phase: 'Running' })).toBeUndefined()
  expect(createPodStatusPatch('u', { phase: 'Running', reason: 'x' }, { phase: 'Failed' })).toEqual({
    metadata: { uid: 'u' },
    status: { phase: 'Failed', reason: null },
  })
})
test('patches only changed conditions and sets the order of all', () => {
  const before = [gate, ready('False', { reason: 'R', message: 'M' }), { type: 'Old', status: 'True' }]
  expect(createPodStatusPatch('u', { conditions: before }, { conditions: [gate, ready('True')] })).toEqual({
    metadata: { uid: 'u' },
    status: {
      '$setElementOrder/conditions': [{ type: 'x/g' }, { type: 'Ready' }],
      conditions: [
        { type: 'Ready', status: 'True', reason: null, message: null },
        { $patch: 'delete', type: 'Old' },
      ],
    },
  })
})
