import { expect, test } from 'vitest'
import { kwokPodListMachine } from '#machines/addons/kwok/pod-list'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { KWOK_CLIENT, makeCallLost, makeKwokPod, makeListResponse, makeOkResponse } from './fixtures.ts'

const start = () => startMachine(kwokPodListMachine, { ...KWOK_CLIENT, node: 'kwok-node-0', parent: 'kwok-pods/kwok' })

test('lists the pods bound to the node and sends them to the pod controller', () => {
  expect(start().effectsOfType('call')).toMatchObject([
    { event: { verb: 'list', resource: 'pods', options: { fieldSelector: 'spec.nodeName=kwok-node-0' } } },
  ])
  const done = start().on(makeListResponse([makeKwokPod('web-0')]))
  expect(done.done).toBe(true)
  expect(done.effectsOfType('send')).toMatchObject([
    { event: { type: 'fakePods.listed', pods: [{ metadata: { name: 'web-0' } }] } },
  ])
})

test('does not retry a failed list', () => {
  for (const actor of [
    start().on(makeOkResponse()),
    start().on(makeCallLost('reset')),
    start().after('request timeout'),
  ]) {
    expect(actor.state).toBe('failed')
    expect(actor.effectsOfType('send')).toEqual([])
  }
})

expectFullCoverage(kwokPodListMachine)
