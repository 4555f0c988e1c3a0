import { describe, expect, test } from 'vitest'
import { createNodeIpamRegistration } from '#machines/control-plane/kube-controller-manager/controllers/node-ipam/index'
import { cacheChangedEvent, cacheFilledEvent, controllerInput, makeNode } from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const [machine] = createNodeIpamRegistration({ range: '10.244.0.0/23', bits: 24 }).machines
if (machine === undefined) throw new Error('The node IPAM registration has no machine')
const start = () => startMachine(machine, controllerInput, 'node-ipam-controller/cp-1')
const nodeWithCidr = (name: string, podCIDR: string) => makeNode(name, 'True', { spec: { podCIDR } })
const spawnedCidrs = (spawned: readonly { input: unknown }[]) =>
  spawned.map(({ input }) => (input as { cidr: string }).cidr)
const assignmentFailed = (name: string, cidr: string, outcomeUnknown: boolean) => ({
  type: 'range.refused',
  node: name,
  cidr,
  outcomeUnknown,
})

describe('the allocator', () => {
  test('assigns a free CIDR to a new node', () => {
    const synced = start().on(cacheFilledEvent('nodes', [makeNode('a'), nodeWithCidr('b', '10.244.0.0/24')]))
    expect(spawnedCidrs(synced.effectsOfType('spawn'))).toEqual(['10.244.1.0/24'])
    expect(synced.effectsOfType('spawn')[0]?.address).toBe('node-ipam-controller/cp-1/a')
    const quiet = synced.on(cacheChangedEvent('nodes', [], [makeNode('a'), nodeWithCidr('a', '10.244.1.0/24')]))
    expect(quiet.effects).toEqual([])
    expect(quiet.on({ type: 'range.assigned', node: 'a' }).effects).toEqual([])
  })

  test('emits CIDRNotAvailable when exhausted and retries until a CIDR is released', () => {
    const full = start().on(
      cacheFilledEvent('nodes', [nodeWithCidr('a', '10.244.0.0/24'), nodeWithCidr('b', '10.244.1.0/24')]),
    )
    const exhausted = full.on(cacheChangedEvent('nodes', [], [undefined, makeNode('c')]))
    expect(exhausted.effectsOfType('send')).toMatchObject([
      { event: { reason: 'CIDRNotAvailable', kind: 'Normal', message: 'Node c status is now: CIDRNotAvailable' } },
    ])
    expect(exhausted.effectsOfType('setTimer')).toMatchObject([
      { afterMs: 5, event: { type: 'assignment.due', node: 'c' } },
    ])
    const again = exhausted.on({ type: 'assignment.due', node: 'c' })
    expect(again.effectsOfType('setTimer')).toMatchObject([{ afterMs: 10 }])
    const freed = again.on(cacheChangedEvent('nodes', [], [nodeWithCidr('a', '10.244.0.0/24'), undefined]))
    expect(spawnedCidrs(freed.on({ type: 'assignment.due', node: 'c' }).effectsOfType('spawn'))).toEqual([
      '10.244.0.0/24',
    ])
  })

  test('releases a CIDR after a rejected patch but keeps it if the outcome is unknown', () => {
    const writing = start().on(cacheFilledEvent('nodes', [makeNode('a')]))
    const afterRelease = writing.on(assignmentFailed('a', '10.244.0.0/24', false))
    expect(afterRelease.effectsOfType('send')).toMatchObject([{ event: { reason: 'CIDRAssignmentFailed' } }])
    expect(spawnedCidrs(afterRelease.on({ type: 'assignment.due', node: 'a' }).effectsOfType('spawn'))).toEqual([
      '10.244.1.0/24',
    ])
    const stillReserved = writing.on(assignmentFailed('a', '10.244.0.0/24', true))
    expect(spawnedCidrs(stillReserved.on({ type: 'assignment.due', node: 'a' }).effectsOfType('spawn'))).toEqual([
      '10.244.0.0/24',
    ])
    const observed = stillReserved.on(
      cacheChangedEvent('nodes', [], [makeNode('a'), nodeWithCidr('a', '10.244.0.0/24')]),
    )
    expect(observed.on({ type: 'assignment.due', node: 'a' }).effects).toEqual([])
    expect(observed.on(assignmentFailed('a', '10.244.0.0/24', false)).effects).toEqual([])
  })

  test('cancels the retry if an update of the node starts the next attempt first', () => {
    const waiting = start()
      .on(cacheFilledEvent('nodes', [makeNode('a')]))
      .on(assignmentFailed('a', '10.244.0.0/24', false))
    const updated = waiting.on(cacheChangedEvent('nodes', [], [makeNode('a'), makeNode('a')]))
    expect(updated.effects).toMatchObject([
      { do: 'cancel', key: waiting.effectsOfType('setTimer')[0]?.key },
      { do: 'spawn' },
    ])
  })

  test('accepts a CIDR set by another client, and starts over for a recreated node', () => {
    const writing = start().on(cacheFilledEvent('nodes', [makeNode('a')]))
    const other = writing.on(cacheChangedEvent('nodes', [], [makeNode('a'), nodeWithCidr('a', '10.244.1.0/24')]))
    expect(
      spawnedCidrs(other.on(cacheChangedEvent('nodes', [], [undefined, makeNode('b')])).effectsOfType('spawn')),
    ).toEqual(['10.244.0.0/24'])
    const recreated = makeNode('a', 'True', { metadata: { uid: 'second' } })
    const again = writing.on(cacheChangedEvent('nodes', [recreated], [makeNode('a'), recreated]))
    expect(again.effects.map((effect) => effect.do)).toEqual(['stop', 'cancel', 'spawn'])
    expect(writing.on(cacheChangedEvent('nodes', [makeNode('a')], [makeNode('a'), makeNode('a')])).effects).toEqual([])
    expect(writing.on({ type: 'assignment.due', node: 'unknown' }).effects).toEqual([])
  })
})

expectFullCoverage(machine)
