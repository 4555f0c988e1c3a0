/**
 * A remote volume as mounted on one node. It relays writes between the node's containers and the storage system. Like a
 * mount in the kernel, it survives a kubelet restart but not a reboot.
 */

import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type ActionResult,
  type Address,
  atOnce,
  createActionHelpers,
  defineActor,
  type Effect,
  type Exchange,
  getAddressHost,
  initialContext,
  openStream,
  type ProtocolEvent,
  respond,
  type SendRefusedEvent,
  type StreamEndedEvent,
  send,
  setTimer,
} from '#actor-model/contract'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import { declareWaits } from '#protocol/causes'
import type { RuntimeAddress } from '#protocol/container-runtimes'
import { STORAGE_ADDRESS, type StorageUpdated } from '#protocol/storage'
import { applyVolumeChanges, sendVolumeChange, toFullList } from '#protocol/volume-changes'
import type { VolumeChanged, VolumeFile, VolumeShared } from '#protocol/workload'

export interface RemoteFilesystemInput {
  /** The `VolumeSource.id`. */
  readonly volume: string
  readonly runtime: RuntimeAddress
}

export interface RemoteFilesystemProtocol {
  readonly machine: 'remote-filesystem'
  readonly input: RemoteFilesystemInput
  readonly events: { readonly type: 'filesystem.unmount'; readonly user: Address } | VolumeChanged | VolumeShared
  readonly calls: Exchange<{ readonly type: 'filesystem.mount' }, FilesystemStatus>
}
export const remoteFilesystemActor = defineActor<RemoteFilesystemProtocol, [node: string, volumeId: string]>(
  'remote-filesystem',
)

/** The response to the call `filesystem.mount`. */
export interface FilesystemStatus {
  readonly type: 'filesystem.status'
  readonly isConnected: boolean
}
type FileChange = VolumeChanged['files'][number]
interface Context extends RemoteFilesystemInput {
  /** The files as this node sees them. */
  readonly files: SortedMap<VolumeFile>
  /** Writes that the storage system has not acknowledged, by path, and the sequence number of the last one. */
  readonly dirty: SortedMap<FileChange>
  readonly sequence: number
  /** The containers that mount the volume. */
  readonly containers: readonly Address[]
  /** The actors of the pod volumes that use this file system. Undefined until the first has asked for it. */
  readonly users: readonly Address[] | undefined
}
type Events =
  | ProtocolEvent<RemoteFilesystemProtocol>
  | { readonly type: 'runtime.retry' }
  | StorageUpdated
  | StreamEndedEvent
  | SendRefusedEvent
const { update, effect, updateWithEffects, when } = createActionHelpers<Context, Events, RemoteFilesystemProtocol>()

const RETRY_MS = 1_000

function reportUnstoredWrites({ dirty, runtime, volume }: Context): Effect | readonly Effect[] {
  if (dirty.size === 0) return []
  const object = `Node/${getAddressHost(runtime)}`
  return recordSimulatorAssumption({ feature: 'unreachable-storage', object, field: 'volumes', detail: volume })
}

function mergeContents(context: Context, { contents, acknowledged }: StorageUpdated): ActionResult<Context> {
  const dirty = acknowledged === context.sequence ? SortedMap.of<FileChange>() : context.dirty
  const files = applyVolumeChanges(contents.files, dirty.values())
  const changes: FileChange[] = []
  files.differences(context.files, (path, file) => changes.push({ path, file }))
  const receivers = changes.length === 0 ? [] : [context.runtime, ...context.containers]
  return [{ files, dirty }, sendVolumeChange(receivers, { key: context.volume, files: changes })]
}

const respondWithStatus = (isConnected: boolean) =>
  effect((_, __, { from, call }) => respond(from, call, { type: 'filesystem.status', isConnected }))

export const remoteFilesystemMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as RemoteFilesystemInput },
  delays: { 'reconnect delay': RETRY_MS },
  guards: {
    'file system is unused and flushed': when(({ users, dirty }) => users?.length === 0 && dirty.size === 0),
    'another node has written': when('storage.updated', (_, { acknowledged }) => acknowledged === 0),
    'runtime is down': when('send.refused', ({ runtime }, { to }) => to === runtime),
  },
  actions: {
    'connect to storage': effect(({ volume }) => openStream(STORAGE_ADDRESS, { type: 'storage.connect', volume })),
    'add user': update(({ users = [] }, _, { from }) => ({ users: [...new Set([...users, from])] })),
    'remove user': update('filesystem.unmount', ({ users = [] }, { user }) => ({
      users: users.filter((other) => other !== user),
    })),
    'confirm mount': respondWithStatus(true),
    'defer mount': respondWithStatus(false),
    'buffer writes': update('volume.changed', ({ files, dirty, sequence }, event) => ({
      files: applyVolumeChanges(files, event.files),
      dirty: event.files.reduce((all, change) => all.set(change.path, change), dirty),
      sequence: sequence + 1,
    })),
    'report unstored writes': effect(reportUnstoredWrites),
    'flush writes': effect(({ volume, dirty, sequence }) =>
      dirty.size === 0
        ? []
        : atOnce(send(STORAGE_ADDRESS, { type: 'storage.write', volume, files: dirty.values(), sequence })),
    ),
    'merge stored contents': updateWithEffects('storage.updated', mergeContents),
    'store containers': update('volume.shared', (_, { holders }, { self }) => ({
      containers: holders.filter((holder) => holder !== self),
    })),
    'send all files to runtime': effect(({ runtime, volume, files }) =>
      sendVolumeChange([runtime], toFullList(volume, files)),
    ),
    // A new container has the runtime's copy, which lacks what other nodes wrote if the runtime has just restarted.
    'send all files to containers': effect(({ containers, volume, files }) =>
      sendVolumeChange(containers, toFullList(volume, files)),
    ),
    'schedule runtime retry': effect(() => setTimer('runtime', RETRY_MS, { type: 'runtime.retry' })),
  },
}).createMachine({
  id: 'remote-filesystem',
  description: 'Keeps the files of a CSI or NFS volume on this node in step with the storage system.',
  meta: declareWaits({
    'reconnect delay': "the kubelet's next attempt to reach a volume",
    'runtime.retry': "the kubelet's next attempt to reach the container runtime",
  }),
  context: initialContext(
    (input: RemoteFilesystemInput): Context => ({
      ...input,
      files: SortedMap.of(),
      dirty: SortedMap.of(),
      sequence: 0,
      containers: [],
      users: undefined,
    }),
  ),
  initial: 'connecting',
  on: {
    'filesystem.mount': { actions: ['add user', 'defer mount'] },
    'filesystem.unmount': { actions: 'remove user' },
    'volume.changed': { actions: ['buffer writes', 'report unstored writes'] },
    'volume.shared': { actions: ['store containers', 'send all files to containers'] },
    'stream.ended': '.disconnected',
    'send.refused': { guard: 'runtime is down', actions: 'schedule runtime retry' },
    'runtime.retry': { actions: 'send all files to runtime' },
  },
  states: {
    connecting: {
      entry: 'connect to storage',
      on: {
        'storage.updated': {
          target: 'connected',
          actions: ['merge stored contents', 'send all files to runtime', 'flush writes'],
        },
      },
    },
    connected: {
      always: { guard: 'file system is unused and flushed', target: 'unmounted' },
      on: {
        'filesystem.mount': { actions: ['add user', 'confirm mount'] },
        'volume.changed': { actions: ['buffer writes', 'flush writes'] },
        'storage.updated': [
          {
            guard: 'another node has written',
            actions: ['report unstored writes', 'merge stored contents'],
            description: "Only a fault delays this node's writes, which then have no order with those of the other.",
          },
          { actions: 'merge stored contents' },
        ],
      },
    },
    disconnected: {
      description: 'Writes stay on the node until the storage system is reachable.',
      entry: 'report unstored writes',
      after: { 'reconnect delay': 'connecting' },
    },
    unmounted: { type: 'final' },
  },
})
