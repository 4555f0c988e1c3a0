/** The storage behind every CSI driver and NFS server: it attaches disks and keeps the files of remote volumes. */
import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type ActionResult,
  type Address,
  atOnce,
  type CallId,
  createActionHelpers,
  getAddressHost,
  initialContext,
  pushToStream,
  respond,
  type StreamClosedEvent,
  setTimer,
  writeDiskDurably,
} from '#actor-model/contract'
import { declareWaits } from '#protocol/causes'
import type {
  CloudErrorResponse,
  CloudInstanceChangedEvent,
  CloudRequest,
  CloudResponse,
  StorageSystemProtocol,
} from '#protocol/cloud'
import type { DiskCallArguments, StorageConnectRequest, StorageUpdated, StorageWrite } from '#protocol/storage'
import { applyVolumeChanges } from '#protocol/volume-changes'
import type { VolumeFile } from '#protocol/workload'

interface Attachment {
  readonly volume: string
  readonly node: string
  readonly countsTowardLimit: boolean
}
interface Volume {
  readonly files: SortedMap<VolumeFile>
  readonly revision: number
  /** The nodes that lost the volume by a detach. Their writes are discarded. */
  readonly fencedNodes: readonly string[]
}
interface DurableState {
  readonly volumes: SortedMap<Volume>
  /** Indexed by the name of the VolumeAttachment. */
  readonly attachments: SortedMap<Attachment>
}
interface Context extends DurableState {
  readonly clients: readonly {
    readonly stream: CallId<StorageUpdated>
    readonly address: Address
    readonly volume: string
  }[]
}
type DiskRequest = CloudRequest<DiskCallArguments>
interface DiskCallDue {
  readonly type: 'call.due'
  readonly request: DiskRequest
  readonly from: Address
  readonly call: CallId<CloudResponse | CloudErrorResponse>
}
type Events =
  DiskRequest | DiskCallDue | CloudInstanceChangedEvent | StorageConnectRequest | StorageWrite | StreamClosedEvent
const { update, effect, updateWithEffects, when } = createActionHelpers<Context, Events, StorageSystemProtocol>()

const EMPTY_VOLUME: Volume = { files: SortedMap.of(), revision: 0, fencedNodes: [] }

function validateDiskCall({ attachments }: Context, { call, target, args }: DiskRequest): string | undefined {
  if (call !== 'AttachDisk' || attachments.has(args?.attachment ?? '')) return undefined
  const existing = attachments.values()
  const holder = existing.find(({ volume }) => volume === target)
  if (holder !== undefined && args?.exclusive) return `the disk is already attached to ${holder.node}`
  const count = existing.filter(({ node, countsTowardLimit }) => countsTowardLimit && node === args?.node).length
  return count >= (args?.attachLimit ?? Infinity) ? `${args?.node} has reached its limit of ${count} disks` : undefined
}

const setFenced = (volumes: Context['volumes'], { volume, node }: Attachment, isFenced: boolean) =>
  volumes.update(volume, (stored = EMPTY_VOLUME) => ({
    ...stored,
    fencedNodes: [...stored.fencedNodes.filter((name) => name !== node), ...(isFenced ? [node] : [])],
  }))

function detachDisk({ volumes, attachments }: DurableState, name: string): DurableState {
  const attachment = attachments.get(name)
  return { volumes: attachment ? setFenced(volumes, attachment, true) : volumes, attachments: attachments.delete(name) }
}

/** Creating and resizing change nothing here, because volumes start empty and their size is not enforced. */
function applyDiskCall(context: Context, { call, target, args }: DiskRequest): Partial<Context> {
  const { attachment: name = '', node = '', attachLimit } = args ?? {}
  if (call === 'DeleteDisk') return { volumes: context.volumes.delete(target) }
  if (call === 'DetachDisk') return detachDisk(context, name)
  if (call !== 'AttachDisk') return {}
  const attachment = { volume: target, node, countsTowardLimit: attachLimit !== undefined }
  return {
    attachments: context.attachments.set(name, attachment),
    volumes: setFenced(context.volumes, attachment, false),
  }
}

const toUpdate = (name: string, { files, revision }: Volume, acknowledged: number): StorageUpdated => ({
  type: 'storage.updated',
  contents: { view: `${name}@${revision}`, files },
  acknowledged,
})

function writeFiles({ volumes, clients }: Context, write: StorageWrite, from: Address): ActionResult<Context> {
  const previous = volumes.get(write.volume) ?? EMPTY_VOLUME
  const changes = previous.fencedNodes.includes(getAddressHost(from)) ? [] : write.files
  const files = applyVolumeChanges(previous.files, changes)
  const next = { ...previous, files, revision: previous.revision + 1 }
  return [
    { volumes: volumes.set(write.volume, next) },
    clients
      .filter(({ volume }) => volume === write.volume)
      .map(({ stream, address }) =>
        atOnce(pushToStream(stream, toUpdate(write.volume, next, address === from ? write.sequence : 0))),
      ),
  ]
}

export const storageSystemMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as unknown },
  guards: {
    'disk cannot be attached': when(
      'call.due',
      (context, { request }) => validateDiskCall(context, request) !== undefined,
    ),
    'instance was deleted': when('cloud.instanceChanged', (_, { instance }) => instance.state === 'deleted'),
  },
  actions: {
    'start disk call': effect('cloud.request', (_, request, { from, call }) =>
      setTimer(`${from} ${call}`, request.args?.durationMs ?? 0, {
        type: 'call.due',
        request,
        from,
        call,
      } satisfies DiskCallDue),
    ),
    'reject disk call': effect('call.due', (context, { request, from, call }) =>
      respond(from, call, { type: 'cloud.error', error: validateDiskCall(context, request) ?? '' }),
    ),
    'complete disk call': updateWithEffects('call.due', (context, { request, from, call }) => [
      applyDiskCall(context, request),
      respond(from, call, { type: 'cloud.response', result: null }),
    ]),
    'detach disks of instance': update('cloud.instanceChanged', (context, { instance }) =>
      context.attachments
        .entries()
        .reduce<DurableState>(
          (state, [name, { node }]) => (node === instance.name ? detachDisk(state, name) : state),
          context,
        ),
    ),
    'add client': updateWithEffects('storage.connect', ({ clients, volumes }, { volume }, { from, call }) => [
      { clients: [...clients, { stream: call, address: from, volume }] },
      pushToStream(call, toUpdate(volume, volumes.get(volume) ?? EMPTY_VOLUME, 0)),
    ]),
    'remove client': update('stream.closed', ({ clients }, event) => ({
      clients: clients.filter(({ stream }) => stream !== event.stream),
    })),
    'write files': updateWithEffects('storage.write', (context, write, { from }) => writeFiles(context, write, from)),
    'persist state': effect(({ volumes, attachments }) => [
      writeDiskDurably('volumes', volumes),
      writeDiskDurably('attachments', attachments),
    ]),
  },
}).createMachine({
  id: 'storage-system',
  description: 'Holds the disks and file shares of all CSI drivers and NFS servers.',
  meta: declareWaits({ 'call.due': "the cloud's work on the disk" }),
  context: initialContext(
    (_: unknown, { disk }): Context => ({
      volumes: (disk?.get('volumes') ?? SortedMap.of()) as Context['volumes'],
      attachments: (disk?.get('attachments') ?? SortedMap.of()) as Context['attachments'],
      clients: [],
    }),
  ),
  initial: 'serving',
  states: {
    serving: {
      on: {
        'cloud.request': { actions: 'start disk call' },
        'call.due': [
          { guard: 'disk cannot be attached', actions: 'reject disk call' },
          { actions: ['complete disk call', 'persist state'] },
        ],
        'cloud.instanceChanged': {
          guard: 'instance was deleted',
          actions: ['detach disks of instance', 'persist state'],
        },
        'storage.connect': { actions: 'add client' },
        'storage.write': { actions: ['write files', 'persist state'] },
        'stream.closed': { actions: 'remove client' },
      },
    },
  },
})
