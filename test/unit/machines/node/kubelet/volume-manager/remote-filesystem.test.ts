import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { remoteFilesystemMachine } from '#machines/node/kubelet/volume-manager/remote-filesystem'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const runtime = 'containerd/node-1'
const file = { kind: 'file', content: '', size: 0 }
const [MOUNT, UNMOUNT, WRITE] = [
  { type: 'filesystem.mount' },
  { type: 'filesystem.unmount', user: 'a' },
  { type: 'volume.changed', files: [{ path: '/new', file }] },
]
const update = (acknowledged = 0) => ({
  type: 'storage.updated',
  acknowledged,
  contents: { files: SortedMap.of([['/old', file]]) },
})
const start = () => startMachine(remoteFilesystemMachine, { volume: 'v', runtime }).on(MOUNT, { from: 'a' })

test('confirms a mount only once it has the files', () => {
  expect(
    [start(), start().on(update()).on(MOUNT)].map((actor) => actor.effectsOfType('respond')[0]?.event),
  ).toMatchObject([{ isConnected: false }, { isConnected: true }])
})

test('unmounts after the last user has left and the last write is stored', () => {
  const connected = start().on(update())
  expect(connected.on(MOUNT, { from: 'b' }).on(UNMOUNT).done).toBe(false)
  const flushing = connected.on(WRITE).on(WRITE).on(UNMOUNT)
  expect([flushing.on(update(1)).done, flushing.on(update(2)).done]).toEqual([false, true])
})

test('repeats writes after a reconnect, and the files after a restart of the runtime', () => {
  const reconnected = start().on(update()).on({ type: 'stream.ended' }).on(WRITE).after('reconnect delay').on(update())
  expect(reconnected.effectsOfType('send').at(-1)?.event).toMatchObject({ type: 'storage.write', files: WRITE.files })
  const refused = reconnected.on({ type: 'send.refused', to: runtime })
  expect(refused.on(refused.effectsOfType('setTimer')[0]?.event ?? { type: '' }).effects).toMatchObject([
    { to: runtime, event: { files: [{ path: '/new' }, { path: '/old' }] } },
  ])
})

test('gives a new container all files, and then the writes of other nodes', () => {
  const shared = start()
    .on(update())
    .on({ type: 'volume.shared', key: 'v', holders: ['container/node-1/a'] })
  expect(shared.effects).toMatchObject([{ to: 'container/node-1/a', event: { isFullList: true } }])
  const emptied = shared.on({ ...update(), contents: { files: SortedMap.of() } })
  expect(emptied.effects).toMatchObject([{ to: runtime }, { to: 'container/node-1/a' }])
})

test("reports another node's write only if one of its own is not stored yet", () => {
  const flushing = start().on(update()).on(WRITE)
  const actors = [flushing.on(update()), flushing.on(update(1)), flushing.on(update(1)).on(update())]
  expect(actors.map((actor) => actor.effectsOfType('note').length)).toEqual([1, 0, 0])
})

expectFullCoverage(remoteFilesystemMachine)
