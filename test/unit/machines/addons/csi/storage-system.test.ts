import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { storageSystemMachine } from '#machines/addons/csi/storage-system'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const start = (disk?: SortedMap<unknown>) => startMachine(storageSystemMachine, {}, 'storage/network', { disk })
type Actor = ReturnType<typeof start>
function callDisk(actor: Actor, call: string, target: string, node: string) {
  const started = actor.on({
    type: 'cloud.request',
    call,
    target,
    args: { node, attachment: target + node, exclusive: true, attachLimit: 1 },
  })
  return started.on(started.effectsOfType('setTimer')[0]?.event ?? { type: '' })
}
const canAttach = (actor: Actor, disk: string, node: string) =>
  callDisk(actor, 'AttachDisk', disk, node).effectsOfType('respond')[0]?.event.type === 'cloud.response'
const write = (actor: Actor) =>
  actor.on({ type: 'storage.write', volume: 'x', sequence: 1, files: [{ path: '/f', file: {} }] }, { from: 'fs/a' })
const paths = ({ context }: Actor) => context.volumes.get('x')?.files.keys()

test('attaches a disk to one node, within the limit of the node, until its instance is deleted', () => {
  const attached = callDisk(start(), 'AttachDisk', 'x', 'a')
  expect([
    canAttach(attached, 'x', 'a'),
    canAttach(attached, 'x', 'b'),
    canAttach(attached, 'y', 'a'),
    canAttach(attached, 'y', 'b'),
  ]).toEqual([true, false, false, true])
  expect(
    ['stopped', 'deleted'].map((state) =>
      canAttach(attached.on({ type: 'cloud.instanceChanged', instance: { name: 'a', state } }), 'x', 'b'),
    ),
  ).toEqual([false, true])
})

test('discards the writes of a node that has lost the disk', () => {
  const detached = callDisk(callDisk(start(), 'AttachDisk', 'x', 'a'), 'DetachDisk', 'x', 'a')
  expect(paths(write(detached))).toEqual([])
  expect(paths(write(callDisk(detached, 'AttachDisk', 'x', 'a')))).toEqual(['/f'])
})

test('acknowledges writes to connected clients, and keeps them over a restart', () => {
  const written = write(start().on({ type: 'storage.connect', volume: 'x' }, { from: 'fs/a', call: 7 }))
  expect(written.effectsOfType('push')).toMatchObject([{ stream: 7, event: { acknowledged: 1 } }])
  expect(write(written.on({ type: 'stream.closed', stream: 7 })).effectsOfType('push')).toEqual([])
  expect(
    paths(start(SortedMap.of(written.effectsOfType('write').map(({ key, value }) => [key, value] as const)))),
  ).toEqual(['/f'])
})

expectFullCoverage(storageSystemMachine)
