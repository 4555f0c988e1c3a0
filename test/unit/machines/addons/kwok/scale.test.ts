import { expect, test } from 'vitest'
import { kwokctlScaleMachine } from '#machines/addons/kwok/scale'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { KWOK_CLIENT, makeCallLost, makeErrorResponse, makeListResponse, makeNode, makeOkResponse } from './fixtures.ts'

const start = () =>
  startMachine(kwokctlScaleMachine, {
    ...KWOK_CLIENT,
    name: 'kwok-node',
    replicas: 3,
    capacity: { cpu: '32', pods: '110' },
  })
const created = (actor: ReturnType<typeof start>) =>
  actor.effectsOfType('call').map(({ event }) => (event as unknown as { name: string }).name)

test('creates the missing nodes one at a time', () => {
  expect(start().effectsOfType('call')).toMatchObject([
    { event: { verb: 'list', options: { labelSelector: 'kwok.x-k8s.io/kwokctl-scale=kwok-node' } } },
  ])
  const first = start().on(makeListResponse([makeNode('kwok-node-1')]))
  expect(created(first)).toEqual(['kwok-node-0'])
  const last = first.on(makeOkResponse())
  expect(created(last)).toEqual(['kwok-node-2'])
  expect(last.on(makeErrorResponse(409, 'AlreadyExists')).state).toBe('done')
})

test('creates nothing if all nodes exist', () => {
  expect(start().on(makeListResponse([0, 1, 2].map((i) => makeNode(`kwok-node-${i}`)))).state).toBe('done')
})

test('starts over after a failed request', () => {
  const creating = start().on(makeListResponse([]))
  for (const actor of [start(), creating])
    for (const failed of [
      actor.on(makeErrorResponse(500, 'InternalError')),
      actor.on(makeCallLost('refused')),
      actor.after('request timeout'),
    ]) {
      expect(failed.state).toBe('waitingToRetry')
      expect(failed.after('retry period').state).toBe('listingNodes')
    }
})

expectFullCoverage(kwokctlScaleMachine)
