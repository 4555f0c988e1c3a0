/** One pass of the attach/detach reconciler (reconciler/reconciler.go): detach, attach, then update Node statuses. */

import { type ActionResult, type Address, call, type Effect, setTimer, spawn } from '#actor-model/contract'
import {
  getAttachmentName,
  isAttachManagedNode,
  isMultiAttachAllowed,
  VOLUME_ATTACHMENTS,
} from '#api/storage/attachment'
import { recordEvent } from '#client/controller/sync'
import { buildPatchRequest } from '#client/requests'
import { type AttachDetachContext, type AttachedVolume, type OperationKind, toOperationKey } from './actual-state.ts'
import { formatMultiAttachError, getVolumesToAttach, toAttachmentKey, type VolumeToAttach } from './desired-state.ts'
import { attachDetachOperationActor, type OperationInput } from './operation.ts'

const MAX_WAIT_FOR_UNMOUNT_MS = 360_000
/** The default of `--attach-detach-reconcile-sync-period`. */
const VERIFICATION_PERIOD_MS = 60_000
const OUT_OF_SERVICE_TAINT = 'node.kubernetes.io/out-of-service'

/** The working state of one pass. */
interface Pass {
  readonly state: { -readonly [K in keyof AttachDetachContext]: AttachDetachContext[K] }
  readonly desired: ReadonlyMap<string, VolumeToAttach>
  readonly self: Address
  readonly at: number
  readonly effects: Effect[]
  /** The times at which another pass is needed even if nothing changes. */
  readonly deadlines: number[]
}

export function reconcile(context: AttachDetachContext, self: Address, at: number): ActionResult<AttachDetachContext> {
  const desired = getVolumesToAttach(context.pods.values(), context.view)
  for (const [key, { node: name }] of desired) {
    // A deleted Node keeps its volumes until its pods are deleted too.
    const node = context.view.nodes?.objects.get(name)
    if (!context.attached.has(key) && (node === undefined || !isAttachManagedNode(node))) desired.delete(key)
  }
  const state = { ...context, multiAttachErrors: context.multiAttachErrors.filter((key) => desired.has(key)) }
  const pass: Pass = { state, desired, self, at, effects: [], deadlines: [] }
  context.attached.forEach((previous, key) => {
    const node = context.view.nodes?.objects.get(previous.node)
    const attachment = node
      ? { ...previous, isMounted: node.status?.volumesInUse?.includes(previous.volume) === true }
      : previous
    const next = desired.has(key) ? verifyAttached(pass, attachment) : detachVolume(pass, attachment)
    state.attached = state.attached.update(key, () => next)
  })
  for (const volume of desired.values()) attachVolume(pass, volume)
  updateNodeStatuses(pass)
  if (pass.deadlines.length > 0)
    pass.effects.push(setTimer('deadline', Math.min(...pass.deadlines) - at, { type: 'deadline.reached' }))
  return [state, pass.effects]
}

/** Returns whether the time has come, and otherwise schedules a pass for it. */
function awaitDeadline({ at, deadlines }: Pass, deadline: number): boolean {
  if (deadline > at) deadlines.push(deadline)
  return deadline <= at
}

function isOperationPending({ state }: Pass, attachment: AttachedVolume): boolean {
  const operation = state.operations.get(toOperationKey(attachment))
  return operation !== undefined && operation.retryAt === undefined
}

/** Starts an operation, unless one of the same kind is backing off. */
function startOperation(pass: Pass, kind: OperationKind, attachment: AttachedVolume, desired?: VolumeToAttach): void {
  const { state, self } = pass
  const key = toOperationKey(attachment)
  const previous = state.operations.get(key)
  if (previous?.kind === kind && !awaitDeadline(pass, previous.retryAt ?? 0)) return
  state.operations = state.operations.set(key, { kind, failures: previous?.kind === kind ? previous.failures : 0 })
  const { apiserver, user, recorder, reflectors, view } = state
  const name = getAttachmentName(attachment.volume, attachment.node)
  const exists = view[VOLUME_ATTACHMENTS]?.objects.has(name) === true
  const input: OperationInput = {
    apiserver,
    user,
    recorder,
    reflectors,
    supervisor: self,
    kind,
    attachment,
    desired,
    name,
    exists,
  }
  pass.effects.push(spawn(attachDetachOperationActor.under(self, key), 'attach-detach-operation', input))
}

/** Keeps a volume that pods need, or returns undefined once it is found to be detached (`VerifyVolumesAreAttached`). */
function verifyAttached(pass: Pass, attachment: AttachedVolume): AttachedVolume | undefined {
  if (attachment.state === 'uncertain' || isOperationPending(pass, attachment)) return attachment
  const { view, startedAt } = pass.state
  const object = view[VOLUME_ATTACHMENTS]?.objects.get(getAttachmentName(attachment.volume, attachment.node))
  const nextVerification = pass.at + VERIFICATION_PERIOD_MS - ((pass.at - startedAt) % VERIFICATION_PERIOD_MS)
  const verifyAt = object?.status?.attached === true ? undefined : (attachment.verifyAt ?? nextVerification)
  if (verifyAt !== undefined && awaitDeadline(pass, verifyAt)) return undefined
  return { ...attachment, state: 'attached', detachRequestedAt: undefined, verifyAt }
}

function detachVolume(pass: Pass, previous: AttachedVolume): AttachedVolume {
  if (isOperationPending(pass, previous)) return previous
  const { view, reported, reporting } = pass.state
  const attachment = { ...previous, detachRequestedAt: previous.detachRequestedAt ?? pass.at }
  const node = view.nodes?.objects.get(attachment.node)
  const isReady = node?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True')
  const canDetach =
    !attachment.isMounted ||
    node?.spec?.taints?.some(({ key }) => key === OUT_OF_SERVICE_TAINT) ||
    (!isReady && awaitDeadline(pass, attachment.detachRequestedAt + MAX_WAIT_FOR_UNMOUNT_MS))
  if (!canDetach) return attachment
  // The volume leaves the Node's status first, so that the kubelet cannot mount it during the detach.
  if (![reported, reporting].some((lists) => lists.get(attachment.node)?.includes(attachment.volume)))
    startOperation(pass, 'detach', attachment)
  return attachment.state === 'attached' ? { ...attachment, state: 'detaching' } : attachment
}

function attachVolume(pass: Pass, desired: VolumeToAttach): void {
  const { state } = pass
  const { volume, node, persistentVolume, pods } = desired
  const key = toAttachmentKey(desired)
  const existing = state.attached.get(key)
  const attachment: AttachedVolume = {
    volume,
    node,
    state: 'uncertain',
    allowsMultiAttach: isMultiAttachAllowed(persistentVolume),
  }
  if ((existing !== undefined && existing.state !== 'uncertain') || isOperationPending(pass, attachment)) return
  const holders = attachment.allowsMultiAttach
    ? []
    : state.attached.values().filter((other) => other.volume === volume && other.state !== 'uncertain')
  if (holders.length === 0) startOperation(pass, 'attach', attachment, desired)
  else if (!state.multiAttachErrors.includes(key)) {
    state.multiAttachErrors = [...state.multiAttachErrors, key]
    const users = holders.flatMap((holder) => pass.desired.get(toAttachmentKey(holder))?.pods ?? [])
    for (const pod of pods) {
      const message = formatMultiAttachError(persistentVolume.metadata.name, pod, users)
      pass.effects.push(recordEvent(state, pod, 'Warning', 'FailedAttachVolume', message))
    }
  }
}

function updateNodeStatuses({ state, effects }: Pass): void {
  const volumesByNode = new Map(state.reported.keys().map((node): [string, string[]] => [node, []]))
  for (const { node, volume, state: attachState } of state.attached.values())
    if (attachState === 'attached') volumesByNode.getOrInsert(node, []).push(volume)
  for (const [node, volumes] of volumesByNode) {
    const reported = state.reported.get(node)
    if (state.reporting.has(node) || volumes.join() === reported?.toSorted().join()) continue
    if (volumes.length > 0 && !state.view.nodes?.objects.has(node) && reported === undefined) continue
    state.reporting = state.reporting.set(node, volumes)
    const volumesAttached = volumes.length === 0 ? null : volumes.map((name) => ({ name, devicePath: '' }))
    const target = { resource: 'nodes', name: node, subresource: 'status' } as const
    effects.push(
      call(state.apiserver, buildPatchRequest(state.user, target, 'strategic', { status: { volumesAttached } }), node),
    )
  }
}
