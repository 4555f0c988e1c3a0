/**
 * Finds the edits of what a component read when it acted. The `cause` of a change is only what woke the component, and
 * for a timer, that is whatever first set the timer.
 */
import type { ResourceQuota } from '#api/quota/usage'
import { listEnvConfigMapAndSecretKeys, listProjections } from '#node/kubelet/pod/references'
import type { ApiObject, CronJob, core, Pod } from '#protocol/objects'
import { findOrigin } from '../changes/changes.ts'
import type { Change } from '../changes/types.ts'
import { listPausedEdits } from './templates.ts'
import { TraceSnapshot } from './trace-snapshot.ts'

/** The resources of the controllers that sync on a timer. */
const POLLED_RESOURCES = new Map([
  ['horizontal-pod-autoscaler-controller', 'horizontalpodautoscalers.autoscaling'],
  ['cronjob-controller', 'cronjobs.batch'],
])

/** The kubelet refreshes a volume within its sync period of a minute, plus a jitter of half that. */
const VOLUME_REFRESH_MS = 90_000

const isSpecEdit = ({ topic }: Change): boolean => topic === 'spec'
const isContainerFailure = ({ topic, isFailure }: Change): boolean =>
  isFailure === true && (topic === 'probe' || topic === 'exit')

/** Lists the latest edit of each object that was read for a change, unless the edit is known to have worked. */
export function listInputEdits({ trace, changes }: TraceSnapshot, change: Change): Change[] {
  const cause = changes[change.cause]
  const resource = POLLED_RESOURCES.get(change.component)
  const rewind = () => new TraceSnapshot(trace, change.decisionStep)
  const edits: (Change | undefined)[] = []
  if (resource !== undefined) edits.push(...listPolledEdits(rewind(), resource))
  if (cause?.isPaused === false) edits.push(...listPausedEdits(rewind(), cause))
  if (change.topic === 'rejection') edits.push(findAdmissionEdit(rewind(), change))
  const isImposed =
    change.faultId !== undefined || ['kill', 'overload', 'fault', 'command'].includes(cause?.topic ?? '')
  if (isContainerFailure(change) && !isImposed) edits.push(...listContainerEdits(rewind(), change))
  return edits.filter((edit) => edit !== undefined)
}

/**
 * Returns whether the `cause` of a change only set a timer: it wrote a spec that has been edited since, or it started a
 * container that was ready until one of the inputs changed.
 */
export function isCauseSuperseded(snapshot: TraceSnapshot, change: Change, inputs: readonly Change[]): boolean {
  const cause = snapshot.changes[change.cause]
  if (cause?.kind === 'write') return inputs.some(({ id, key }) => key === cause.key && id > cause.id)
  if (cause?.topic !== 'start' || inputs.length === 0) return false
  const recovery = snapshot.changes.slice(cause.id).find((each) => each.key === cause.key && isRecovery(each))
  // Readiness does not show that a container would have stayed alive.
  const provenAtMs = cause.atMs + (change.probe === 'readiness' ? 0 : getDetectionMs(snapshot, change))
  return recovery !== undefined && inputs.some(({ id, atMs }) => id > recovery.id && atMs >= provenAtMs)
}

const isRecovery = ({ topic, isFailure }: Change): boolean => topic === 'readiness' && !isFailure

/** Returns whether the first failure of a pod followed from an edit before which the pod was ready. */
export function isBrokenByEdit(snapshot: TraceSnapshot, { metadata }: Pod): boolean {
  const failure = snapshot.changes.find((each) => each.podUid === metadata.uid && isContainerFailure(each))
  return failure !== undefined && isCauseSuperseded(snapshot, failure, listInputEdits(snapshot, failure))
}

function listPolledEdits(snapshot: TraceSnapshot, resource: string): (Change | undefined)[] {
  const { trace, step } = snapshot
  // The address of a controller's worker ends with the key of its object.
  const [namespace, name] = trace.actors[trace.steps[step]?.actor ?? -1]?.address.split('/').slice(-2) ?? []
  const object = snapshot.get(resource, name, namespace) as CronJob | undefined
  if (object === undefined) return []
  const edits = [snapshot.findChange(object, isSpecEdit), snapshot.findEdit(object, ({ spec }) => spec.jobTemplate)]
  return edits.filter((edit) => edit && isSpecEdit(edit))
}

/** Finds the write of the limit or policy that the message of a rejection names. */
function findAdmissionEdit(snapshot: TraceSnapshot, { key, reason = '' }: Change): Change | undefined {
  const namespace = key.split('/')[1]
  if (reason.includes('violates PodSecurity')) {
    const object = snapshot.get('namespaces', namespace)
    const getLevel = ({ metadata }: ApiObject) => metadata.labels?.['pod-security.kubernetes.io/enforce']
    return object && getLevel(object) ? snapshot.findEdit(object, getLevel) : undefined
  }
  const [, name, details = ''] = /(?:exceeded|failed) quota: ([^,:]+)(.*)/.exec(reason) ?? []
  const quota = name === undefined ? undefined : snapshot.get('resourcequotas', name, namespace)
  const words = details.split(/[ ,=]/)
  return quota && snapshot.findEdit(quota as ResourceQuota, ({ spec }) => words.map((word) => spec?.hard?.[word]))
}

/** Returns the spec of the container that an action is about, with its pod as it was then. */
function findContainer({ trace }: TraceSnapshot, action: Change) {
  const pod = new TraceSnapshot(trace, action.step).read(action.key) as Pod | undefined
  const containers = [...(pod?.spec.initContainers ?? []), ...(pod?.spec.containers ?? [])]
  const container = containers.find(({ name }) => name === action.container)
  return pod && container && { pod, container }
}

/** Returns how long the probe takes to fail. A container that has outlasted a change for longer has worked with it. */
function getDetectionMs(snapshot: TraceSnapshot, failure: Change): number {
  const probe = failure.probe && findContainer(snapshot, failure)?.container[`${failure.probe}Probe`]
  const { periodSeconds = 10, timeoutSeconds = 1, failureThreshold = 3, initialDelaySeconds = 0 } = probe ?? {}
  return (initialDelaySeconds + (periodSeconds + timeoutSeconds) * failureThreshold) * 1_000
}

function listContainerEdits(snapshot: TraceSnapshot, failure: Change): Change[] {
  const start = snapshot.findChange(
    failure.key,
    ({ id, topic, container }) =>
      id < failure.id && container === failure.container && (topic === 'start' || topic === 'exit'),
  )
  // A container that exits at once has no start of its own.
  if (start?.topic !== 'start') return listStartupEdits(snapshot, failure)
  const sinceMs = failure.atMs - getDetectionMs(snapshot, failure)
  const refreshed = listSources(snapshot, start)
    .live.map((key) => findDataEdit(snapshot, key, failure))
    .filter((edit) => edit && edit.id > start.id && edit.atMs >= sinceMs - VOLUME_REFRESH_MS)
  const recent = [...refreshed, findFileEdit(snapshot, start, sinceMs)].filter((edit) => edit !== undefined)
  return isCauseSuperseded(snapshot, failure, recent) ? recent : [...recent, ...listStartupEdits(snapshot, start)]
}

/** Lists the edits of the ConfigMaps and Secrets that a container started with, unless they have worked before. */
export function listStartupEdits(snapshot: TraceSnapshot, start: Change): Change[] {
  const edits = listSources(snapshot, start).all.flatMap((key) => findDataEdit(snapshot, key, start) ?? [])
  return edits.filter((edit) => !hasWorkedSince(snapshot, edit, start))
}

/** Lists the keys of a container's ConfigMaps and Secrets. Edits of the `live` ones reach a running container. */
function listSources(snapshot: TraceSnapshot, action: Change): { all: string[]; live: string[] } {
  const found = findContainer(snapshot, action)
  if (found === undefined) return { all: [], live: [] }
  const { pod, container } = found
  const { metadata, spec } = pod
  const listKeys = (mount: core.VolumeMount): string[] =>
    (spec.volumes ?? [])
      .filter(({ name }) => name === mount.name)
      .flatMap(listProjections)
      .map(({ kind, name }) => `${kind}s/${metadata.namespace}/${name}`)
  const { volumeMounts = [] } = container
  const variables = listEnvConfigMapAndSecretKeys(container).map((key) => key.replace('/', `/${metadata.namespace}/`))
  return {
    all: [...variables, ...volumeMounts.flatMap(listKeys)],
    live: volumeMounts.filter(({ subPath, subPathExpr }) => !subPath && !subPathExpr).flatMap(listKeys),
  }
}

/** Finds the last edit of an object before a change. To delete the object and create it again is also to edit it. */
function findDataEdit({ changes }: TraceSnapshot, key: string, before: Change): Change | undefined {
  const writes = changes.slice(0, before.id).filter((each) => each.key === key && each.kind === 'write')
  return writes.findLast((each, index) => isSpecEdit(each) || (each.topic === 'create' && index > 0))
}

/** Finds the last `kubectl exec` that changed the files of the container that began with `start`. */
function findFileEdit({ trace, step }: TraceSnapshot, start: Change, sinceMs: number): Change | undefined {
  const { steps = [] } = trace.actors[trace.steps[start.step]?.actor ?? -1] ?? {}
  const edit = steps.findLast((each) => each <= step && trace.getDetails(each).isFileEdit)
  return edit !== undefined && trace.getTimeMs(edit) >= sinceMs ? findOrigin(trace, edit) : undefined
}

/** Returns whether the same container of another pod started with an edit, became ready, and has not failed by itself. */
function hasWorkedSince(snapshot: TraceSnapshot, edit: Change, start: Change): boolean {
  const { changes } = snapshot
  const isPeer = (each: Change) => each.topic === 'start' && each.container === start.container
  const getOwner = ({ key }: Change) => snapshot.findChange(key, ({ topic }) => topic === 'create')?.ownerUid
  // A replica that has only just started may be about to fail in the same way.
  const isEstablished = (peer: Change): boolean =>
    getOwner(peer) !== getOwner(start) || start.atMs - peer.atMs > getDetectionMs(snapshot, peer)
  const peers = changes.slice(edit.id, start.id).filter(isPeer).filter(isEstablished)
  return peers.some((peer) => {
    const later = changes.slice(peer.id).filter(({ key }) => key === peer.key)
    const deletion = later.find(({ topic }) => topic === 'delete')?.id ?? Infinity
    if (later.some((each) => each.id < deletion && isContainerFailure(each))) return false
    const wasReady = later.some((each) => each.id < start.id && isRecovery(each))
    return wasReady && listSources(snapshot, peer).all.includes(edit.key)
  })
}
