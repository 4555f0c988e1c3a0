import { expect, test } from 'vitest'
import { kwokMachine } from '#machines/addons/kwok/kwok'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import {
  KWOK_INPUT,
  makeAddDelta,
  makeCacheChangedEvent,
  makeDeleteDelta,
  makeNode,
  makeUpdateDelta,
} from './fixtures.ts'

const start = () => startMachine(kwokMachine, KWOK_INPUT, 'kwok/kwok')
const nodesChanged = (...deltas: Parameters<typeof makeCacheChangedEvent>[1]) => makeCacheChangedEvent('nodes', deltas)

test('watches nodes, node Leases and bound pods', () => {
  expect(start().effectsOfType('spawn')).toMatchObject([
    { address: 'kwok-pods/kwok', machine: 'kwok-pods' },
    {
      address: 'reflector/kwok/kwok/leases.coordination.k8s.io',
      input: { namespace: 'kube-node-lease', subscribers: [] },
    },
    {
      address: 'reflector/kwok/kwok/pods',
      input: { fieldSelector: 'spec.nodeName!=', subscribers: [{ to: 'kwok-pods/kwok' }] },
    },
    { address: 'reflector/kwok/kwok/nodes', input: { subscribers: [{ to: 'kwok/kwok' }] } },
  ])
})

test('manages only nodes annotated as fake', () => {
  const real = { ...makeNode('node-1'), metadata: { name: 'node-1' } }
  const actor = start().on(nodesChanged(makeAddDelta(makeNode('kwok-node-0')), makeAddDelta(real)))
  expect(actor.state).toBe('managing')
  expect(actor.effects).toMatchObject([
    {
      do: 'spawn',
      address: 'kwok-node/kwok/kwok-node-0',
      input: { identity: expect.stringMatching(/^kwok_/), pods: 'kwok-pods/kwok' },
    },
  ])
  expect(actor.on(nodesChanged(makeUpdateDelta(real, real))).effects).toEqual([])
})

test('forwards a node update to its actor, even if the annotation was removed', () => {
  const bare = { ...makeNode('kwok-node-0'), metadata: { ...makeNode('kwok-node-0').metadata, annotations: {} } }
  const actor = start()
    .on(nodesChanged(makeAddDelta(makeNode('kwok-node-0'))))
    .on(nodesChanged(makeUpdateDelta(makeNode('kwok-node-0'), bare)))
  expect(actor.effects).toMatchObject([
    { do: 'send', to: 'kwok-node/kwok/kwok-node-0', event: { type: 'fakeNode.changed', node: bare } },
  ])
})

test('releases a deleted node and treats a new UID as a new node', () => {
  const recreated = { ...makeNode('kwok-node-0'), metadata: { ...makeNode('kwok-node-0').metadata, uid: 'other' } }
  const actor = start().on(nodesChanged(makeAddDelta(makeNode('kwok-node-0'))))
  const releaseEffects = [
    { do: 'stop', address: 'kwok-node/kwok/kwok-node-0' },
    { do: 'send', to: 'kwok-pods/kwok', event: { type: 'fakeNode.released', node: 'kwok-node-0' } },
  ]
  const gone = actor.on(nodesChanged(makeDeleteDelta(makeNode('kwok-node-0'))))
  expect(gone.effects).toEqual(releaseEffects)
  expect(gone.on(nodesChanged(makeDeleteDelta(makeNode('kwok-node-0')))).effects).toEqual([])
  expect(actor.on(nodesChanged(makeUpdateDelta(makeNode('kwok-node-0'), recreated))).effects).toMatchObject([
    ...releaseEffects,
    { do: 'spawn' },
  ])
})

expectFullCoverage(kwokMachine)
