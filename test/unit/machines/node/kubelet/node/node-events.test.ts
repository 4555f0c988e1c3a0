import { expect, test } from 'vitest'
import { recordNodeEvent, recordNodeStatusEvent } from '#machines/node/kubelet/node/node-events'

test('events about a node carry its name as uid', () => {
  expect(recordNodeStatusEvent('r', 'n', 'NodeReady')).toMatchObject({
    to: 'r',
    event: { involvedObject: { kind: 'Node', name: 'n', uid: 'n' }, message: 'Node n status is now: NodeReady' },
  })
  expect(recordNodeEvent('r', 'n', 'Starting', 'Starting kubelet.')).toMatchObject({ event: { reason: 'Starting' } })
})
