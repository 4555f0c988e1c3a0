import { expect, test } from 'vitest'
import { kwokNodeMachine } from '#machines/addons/kwok/node'
import type { Node } from '#protocol/objects'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import {
  KWOK_CLIENT,
  KWOK_INPUT,
  makeCallLost,
  makeErrorResponse,
  makeNode,
  makeOkResponse,
  makeRunningNode,
} from './fixtures.ts'

const start = (initialNode: Node = makeNode('kwok-node-0')) =>
  startMachine(
    kwokNodeMachine,
    { ...KWOK_CLIENT, kwok: KWOK_INPUT, node: initialNode, identity: 'kwok_1', leases: 'leases', pods: 'pods' },
    'kwok-node/kwok/kwok-node-0',
  )
const TAKEN = { type: 'fakeLease.acquired' }
const changed = (updatedNode: Node) => ({ type: 'fakeNode.changed', node: updatedNode })
const managed = (initialNode?: Node) => start(initialNode).on(TAKEN)

test('writes nothing before the Lease is acquired', () => {
  const actor = start()
  expect(actor.effects).toMatchObject([
    { do: 'spawn', address: 'kwok-lease/kwok/kwok-node-0', input: { node: 'kwok-node-0', uid: 'uid-kwok-node-0' } },
  ])
  expect(actor.on(changed(makeRunningNode('kwok-node-0'))).effects).toEqual([])
})

test('initializes a node that is not ready and notifies the pod controller', () => {
  const actor = managed()
  expect(actor.state).toBe('managed.initializing')
  expect(actor.effectsOfType('send')).toMatchObject([
    { to: 'pods', event: { type: 'fakeNode.managed', node: 'kwok-node-0', hostIP: '192.168.0.5' } },
  ])
  expect(actor.effectsOfType('call')).toMatchObject([
    { event: { verb: 'patch', subresource: 'status', body: { status: { phase: 'Running' } } } },
  ])
  expect(actor.on(makeOkResponse()).state).toBe('managed.waitingForChange')
})

test('sends periodic heartbeats for a ready node', () => {
  const actor = managed()
    .on(makeOkResponse())
    .on(changed(makeRunningNode('kwok-node-0')))
  expect(actor.state).toBe('managed.ready')
  const heartbeat = actor.after('heartbeat delay')
  expect(heartbeat.effectsOfType('call')[0]?.event).not.toHaveProperty('body.status.phase')
  expect(heartbeat.effectsOfType('call')[0]?.event).toHaveProperty('body.status.conditions')
  expect(heartbeat.on(makeOkResponse()).state).toBe('managed.waitingForChange')
})

test('ignores a ready node without a phase', () => {
  const { status, ...rest } = makeRunningNode('kwok-node-0')
  expect(managed({ ...rest, status: { conditions: status?.conditions ?? [] } }).state).toBe('managed.waitingForChange')
})

test('notifies the pod controller only when the node addresses change', () => {
  const actor = managed(makeRunningNode('kwok-node-0'))
  expect(actor.on(changed(makeRunningNode('kwok-node-0', '3'))).effectsOfType('send')).toEqual([])
  const withPodCidr = { ...makeRunningNode('kwok-node-0', '3'), spec: { podCIDR: '10.0.7.0/24' } }
  expect(actor.on(changed(withPodCidr)).effectsOfType('send')).toMatchObject([
    { to: 'pods', event: { hostIP: '10.9.9.9', podCIDR: '10.0.7.0/24' } },
  ])
  const withExternalIp = {
    ...makeRunningNode('kwok-node-0', '3'),
    status: { addresses: [{ type: 'ExternalIP', address: '8.8.8.8' }] },
  }
  expect(actor.on(changed(withExternalIp)).effectsOfType('send')).toMatchObject([{ event: { hostIP: '8.8.8.8' } }])
})

test('releases the node when the Lease is lost', () => {
  const actor = managed().on({ type: 'fakeLease.lost' })
  expect(actor.state).toBe('waitingForLease')
  expect(actor.effectsOfType('send')).toMatchObject([{ event: { type: 'fakeNode.released', node: 'kwok-node-0' } }])
})

test('retries transient errors with backoff and otherwise waits for the next change', () => {
  const heartbeat = managed(makeRunningNode('kwok-node-0')).after('heartbeat delay')
  for (const actor of [managed(), heartbeat]) {
    for (const retrying of [
      actor.on(makeErrorResponse(503, 'ServiceUnavailable')),
      actor.on(makeCallLost('refused')),
      actor.after('request timeout'),
    ]) {
      expect(retrying.state).toBe('managed.backingOff')
      expect(retrying.context.retries).toBe(1)
      expect(retrying.after('retry backoff').state).toMatch(/initializing|ready/)
    }
    expect(actor.on(makeErrorResponse(404, 'NotFound')).state).toBe('managed.waitingForChange')
    expect(actor.on(makeCallLost('reset')).state).toBe('managed.waitingForChange')
  }
})

expectFullCoverage(kwokNodeMachine)
