import { expect, test } from 'vitest'
import { nodePoolMachine } from '#machines/cloud/provider/node-pool/node-pool'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { expectStep } from '../../helpers.ts'

const caller = { from: 'cluster-autoscaler/cloud', call: 7 }
const member = (name: string) => ({ name, zone: 'z' })

function start(settings: object = {}, self = 'node-pool/cloud/p') {
  const all = { name: 'p', minSize: 0, maxSize: 4, autoReplace: false, ...settings }
  return startMachine(nodePoolMachine, { settings: all, members: [member('a'), member('b')] }, self)
}
type Pool = ReturnType<typeof start>

const increase = (delta: number) => ({ type: 'pool.increaseSize', delta, caller })
const deleteNodes = (...names: string[]) => ({ type: 'pool.deleteNodes', names, caller })
const hostAdded = (name: string) => ({ type: 'pool.hostAdded', member: member(name), instance: member(name) })
const changed = (name: string, state: string, error?: string) => ({
  type: 'pool.instanceChanged',
  instance: { ...member(name), state, launchFailure: { error } },
})
const ADDED = { type: 'hosts.added' }
const listEventTypes = ({ effects }: Pool) => effects.flatMap((each) => ('event' in each ? [each.event.type] : []))

test('only a pool with a maxSize reports to the autoscaler', () => {
  const pool = { name: 'p', targetSize: 2, instances: [member('a'), member('b')] }
  expect(start().effectsOfType('send')).toMatchObject([{ retainAs: 'p', event: { type: 'pool.changed', pool } }])
  expect(start({ maxSize: undefined }).effectsOfType('send')).toEqual([])
})

test('grows, reports all new instances together, and then responds', () => {
  const ordered = expectStep(start().on(increase(2)), 'launching', /"addHosts".*"count":2/)
  const first = ordered.on(hostAdded('c'))
  expect(listEventTypes(first)).toEqual(['cloud.launchInstance'])
  const filled = first.on(hostAdded('d')).on(ADDED)
  expect(listEventTypes(filled)).toEqual(['pool.changed', 'cloud.response'])
  expectStep(filled, 'launching', /"result":{"name":"p","targetSize":4/)
  const half = expectStep(filled.on(changed('c', 'running')).on(changed('d', 'pending')), 'launching')
  expectStep(half.on(changed('d', 'running')), 'steady')
})

test.each([
  ['growth beyond the maximum', {}, increase(3), /too large - desired:5 max:4/],
  ['growth by nothing', {}, increase(0), /must be positive/],
  ['growth of a fixed pool', { maxSize: undefined }, increase(1), /fixed size/],
  ['deletion in a fixed pool', { maxSize: undefined }, deleteNodes('a'), /fixed size/],
  ['deletion below the minimum', { minSize: 1 }, deleteNodes('a', 'b'), /min size reached/],
  ["deletion of another pool's instance", {}, deleteNodes('a', 'x'), /x does not belong/],
])('refuses %s', (_, settings, event, error) => {
  const refused = expectStep(start(settings).on(event), 'steady', error)
  expect([listEventTypes(refused), refused.context.targetSize]).toEqual([['cloud.error'], 2])
})

test('an open order counts towards the maximum', () => {
  expectStep(start().on(increase(2)).on(increase(1)), 'launching', /desired:5/)
})

test('shrinks to its minimum, and does not replace what it has deleted', () => {
  const shrunk = start({ minSize: 1, autoReplace: true }).on(deleteNodes('a'))
  expect(listEventTypes(shrunk)).toEqual(['instance.delete', 'pool.changed', 'cloud.response'])
  expect([shrunk.context.targetSize, shrunk.on(changed('a', 'deleted')).effects]).toEqual([1, []])
})

test('an order that gets no hosts fails the call and leaves the size', () => {
  const refused = start()
    .on(increase(1))
    .on({ ...ADDED, error: 'no room' })
  expect(expectStep(refused, 'failing', /"cloud.error","error":"no room"/).context.targetSize).toBe(2)
  expectStep(refused.on({ type: 'pool.hostRemoved', name: 'a' }), 'steady', /instance.delete/)
})

test('a failed instance counts until it is deleted', () => {
  const broken = start().on({ type: 'pool.launchesChanged', failure: { error: 'full' } })
  const launching = expectStep(broken.on(hostAdded('c')), 'launching', /"launchFailure":{"error":"full"}/)
  const failed = expectStep(launching.on(changed('c', 'failed', 'full')), 'failing', /"targetSize":3.*"error":"full"/)
  expectStep(failed.on(deleteNodes('c')), 'steady', /"targetSize":2/)
})

test.each([
  ['autoReplace', { autoReplace: true }, 2],
  ['its minimum size', { minSize: 2 }, 2],
  ['a size above its minimum', { minSize: 1 }, 1],
])('a pool with %s has the right target after a loss', (_, settings, targetSize) => {
  const interrupted = start(settings).on({ type: 'pool.instanceInterrupted', name: 'a' })
  const deleted = start(settings).on(changed('a', 'deleted'))
  const orders = targetSize === 2 ? [{ request: { pool: 'p', count: 1, zone: 'z' } }] : []
  expect(interrupted.effectsOfType('addHosts')).toMatchObject(orders)
  expect(deleted.effectsOfType('addHosts')).toMatchObject(orders)
  expect(deleted.context.targetSize).toBe(targetSize)
  expect(interrupted.on(changed('a', 'deleted')).effectsOfType('addHosts')).toEqual([])
})

test('a pool that restarts with a failed instance replaces it, unless launches still fail', () => {
  const restart = () => startMachine(nodePoolMachine, { settings: {}, members: [{ ...member('a'), error: 'full' }] })
  expectStep(restart().on({ type: 'pool.launchesChanged', failure: { error: 'full' } }), 'failing')
  const retried = expectStep(restart().after('retry delay'), 'launching', /instance.delete/)
  expect(retried.effectsOfType('addHosts')).toMatchObject([{ request: { count: 1, zone: 'z' } }])
  expect(retried.context.targetSize).toBe(1)
})

test('a host that is reported twice is one member', () => {
  expect(start().on(hostAdded('c')).on(hostAdded('c')).context.targetSize).toBe(3)
})

test('without a cloud, the pool powers a host on at once', () => {
  const added = start({ maxSize: undefined }, 'node-pool/workstation/p').on({
    type: 'pool.hostAdded',
    member: member('c'),
  })
  expectStep(added, 'steady', /"host":"c","power":"on"/)
  expect(listEventTypes(added.on({ type: 'pool.hostRemoved', name: 'c' }))).toEqual([])
})

expectFullCoverage(nodePoolMachine)
