import { expect, test } from 'vitest'
import { nodeRangeMachine } from '#machines/control-plane/kube-controller-manager/controllers/node-ipam/node-range'
import { controllerInput } from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'

const start = () =>
  startMachine(nodeRangeMachine, {
    ...controllerInput,
    node: 'node-1',
    cidr: '10.244.0.0/24',
    allocator: 'node-ipam-controller/cp-1',
  })

test('patches the CIDR into the node spec', () => {
  const writing = start()
  expect(writing.effectsOfType('call')[0]?.event).toMatchObject({
    verb: 'patch',
    patchType: 'strategic',
    name: 'node-1',
    body: { spec: { podCIDR: '10.244.0.0/24', podCIDRs: ['10.244.0.0/24'] } },
  })
  const finished = writing.on(okResponse())
  expect([finished.done, finished.effectsOfType('send')]).toMatchObject([true, [{ event: { type: 'range.assigned' } }]])
})

test('reports failure after three attempts', () => {
  const third = start().on(errorResponse(409, 'Conflict')).on(callLostEvent())
  expect(third.state).toBe('writing')
  expect(third.on(errorResponse(409, 'Conflict')).effectsOfType('send')).toMatchObject([
    { event: { type: 'range.refused', outcomeUnknown: false } },
  ])
})

test('reports an unknown outcome after lost requests or a timeout', () => {
  const third = start().on(callLostEvent()).on(callLostEvent())
  expect(third.on(callLostEvent()).effectsOfType('send')).toMatchObject([{ event: { outcomeUnknown: true } }])
  const timedOut = start().after('request timeout')
  expect([timedOut.effectsOfType('closeChannel').length, timedOut.effectsOfType('send')]).toMatchObject([
    1,
    [{ event: { outcomeUnknown: true } }],
  ])
})

expectFullCoverage(nodeRangeMachine)
