/** The pod worker's context, and helpers shared by all of its states. */

import { type Effect, type EventDeliveryMetadata, send } from '#actor-model/contract'
import { observePodGeneration } from '#api/meta/conditions'
import { isResizeCondition } from '#api/scheduling/pod-resize'
import { type Features, getFeatures, isEnabled } from '#api/versions/features'
import { deepEqual } from '#base/collections/equality'
import { parseTime } from '#base/time/time'
import type { RecordEventMessage } from '#protocol/cache'
import { parseRuntimeName } from '#protocol/container-runtimes'
import type { Image } from '#protocol/cri'
import type { VolumeSource } from '#protocol/cri/containers'
import type {
  KubeletDependencies,
  PodAdmissionRejection,
  PodRuntimeState,
  PodWorkerInput,
  ProbeResultUpdate,
  SetPodStatusRequest,
} from '#protocol/kubelet'
import { type core, isTerminating, objectKey, type Pod, toObjectReference } from '#protocol/objects'
import { keepsStatusAfterRestart } from '../probe/kubelet-restart.ts'
import type { ContainerStartErrors, ProbeResults } from '../status/container-statuses.ts'
import { isPodPhaseTerminal } from '../status/phase.ts'
import { generateApiPodStatus, type PodStatusInputs } from '../status/pod-status.ts'
import { hasKubeletTickBetween } from '../ticks.ts'
import type { BackoffEntry } from './backoff.ts'
import type { ContainerToKill, PodActions } from './pod-actions.ts'
import { type ConfigMapsAndSecrets, listWatchedSourceKeys, type ProjectedVolumeFiles } from './references.ts'
import { getContainerFieldPath } from './runtime-state.ts'

export interface PodWorkerContext {
  readonly parts: KubeletDependencies
  readonly features: Features
  readonly pod: Pod
  readonly rejection: PodAdmissionRejection | undefined
  /** Whether the pod was deleted from the API server or is an orphan. Its containers must be killed. */
  readonly removedFromApi: boolean
  /** Whether the pod has reached a terminal phase, which starts its termination (`completeSync`). */
  readonly completed: boolean
  /** Why the kubelet is failing the pod, such as DeadlineExceeded. */
  readonly failure: PodAdmissionRejection | undefined
  readonly killRequest: PodStatusInputs['killRequest']
  /** The pod's sandboxes and containers as of the last relist. */
  readonly runtimeState: PodRuntimeState
  /** IDs of containers queued for removal, which later relists ignore. */
  readonly removed: readonly string[]
  /** The status last sent to the status manager or, before the first, the one in the API. */
  readonly status: core.PodStatus
  /** Whether the status manager has `status`. It can restore only a status that it has cached. */
  readonly isStatusCached: boolean
  readonly resizeConditions: readonly core.PodCondition[]
  readonly probes: ProbeResults
  readonly probesStarted: boolean
  readonly startErrors: ContainerStartErrors
  /** Restart backoffs are keyed by `getBackoffKey`. Pull backoffs and errors are keyed by image. */
  readonly restartBackOffs: Readonly<Record<string, BackoffEntry>>
  readonly pullBackOffs: Readonly<Record<string, BackoffEntry>>
  readonly pullErrors: Readonly<Record<string, string>>

  /** Whether an update has arrived that requires another sync. */
  readonly syncRequested: boolean
  readonly isSyncLoopSuspended: boolean
  /** The probe results that wait for the kubelet's sync loop to resume. */
  readonly deferredProbeResults: readonly ProbeResultUpdate[]
  /** When the last sync ended; the next one needs a newer relist. */
  readonly syncedAt: number
  /** Whether the latest sync has asked the runtime to create or stop something, whatever the outcome. */
  readonly mayHaveChangedRuntime: boolean
  /** Whether such a sync has ended, and no relist has arrived since. */
  readonly awaitsRelist: boolean
  /** When to retry after a failed sync, in ms since the epoch. */
  readonly retryAt: number
  /** The runtime state at the start of the current sync. */
  readonly syncSnapshot: PodRuntimeState
  readonly actions: PodActions
  /** Whether the containers were killed for `RestartAllContainers`, and are yet to be removed. */
  readonly isResetting: boolean
  readonly failed: boolean
  readonly killing: readonly ContainerToKill[]
  readonly sandbox: { readonly id: string; readonly ips: readonly string[] } | undefined
  /** ID of the container being started. */
  readonly containerId: string
  readonly image: Image | undefined
  /** The names of the image volumes that this sync has found or pulled. */
  readonly pulledVolumes: readonly string[]
  readonly pullRequestedAt: number
  readonly keysToFetch: readonly string[]
  readonly objects: ConfigMapsAndSecrets
  readonly services: PodWorkerInput['services']
  /**
   * Has a key for each volume that is set up. Undefined until the volumes are first written. From then on, the pod's
   * ConfigMaps and Secrets are watched.
   */
  readonly volumeFiles: ProjectedVolumeFiles | undefined
  readonly mountAttempts: number
  /** The names of the PVC and NFS volumes that have an actor. */
  readonly startedVolumes: readonly string[]
  /** Those of them that are mounted, by name. */
  readonly mountedVolumes: Readonly<Record<string, VolumeSource | undefined>>
}

export const NO_POD_ACTIONS: PodActions = { killPod: false, createSandbox: false, attempt: 0, kill: [], start: [] }

export function createPodWorkerContext(
  { parts, pod, rejection, runtimeState, orphan, services }: PodWorkerInput,
  delivery: Pick<EventDeliveryMetadata, 'environment'> = {},
): PodWorkerContext {
  const features = getFeatures(delivery)
  const survivors = runtimeState.containers.filter(
    ({ state, startedAt }) => state === 'RUNNING' && keepsStatusAfterRestart(startedAt, parts, features),
  )
  return {
    parts,
    features,
    pod,
    rejection,
    removedFromApi: orphan === true,
    completed: isPodPhaseTerminal(pod.status?.phase),
    failure: undefined,
    killRequest: undefined,
    runtimeState,
    removed: [],
    status: pod.status ?? {},
    isStatusCached: false,
    resizeConditions: pod.status?.conditions?.filter(isResizeCondition) ?? [],
    probes: Object.fromEntries(survivors.map(({ id }) => [id, { startup: 'success', readiness: 'unknown' } as const])),
    probesStarted: false,
    startErrors: {},
    restartBackOffs: {},
    pullBackOffs: {},
    pullErrors: {},
    syncRequested: true,
    isSyncLoopSuspended: false,
    deferredProbeResults: [],
    syncedAt: 0,
    mayHaveChangedRuntime: false,
    awaitsRelist: false,
    retryAt: 0,
    syncSnapshot: runtimeState,
    actions: NO_POD_ACTIONS,
    isResetting: false,
    failed: false,
    killing: [],
    sandbox: undefined,
    containerId: '',
    image: undefined,
    pulledVolumes: [],
    pullRequestedAt: 0,
    keysToFetch: [],
    objects: {},
    services,
    volumeFiles: undefined,
    mountAttempts: 0,
    startedVolumes: [],
    mountedVolumes: {},
  }
}

/** Whether a watch keeps a ConfigMap or Secret, or its absence, up to date, so that reading it needs no request. */
export const isSourceCached = ({ pod, objects, volumeFiles }: PodWorkerContext, key: string): boolean =>
  volumeFiles !== undefined && Object.hasOwn(objects, key) && listWatchedSourceKeys(pod).includes(key)

/** Returns whether the pod must terminate, in which case no further sync starts. */
export const shouldPodTerminate = ({ pod, removedFromApi, completed, killRequest }: PodWorkerContext): boolean =>
  removedFromApi || completed || killRequest !== undefined || isTerminating(pod)

/**
 * Each sync requires a relist newer than the end of the previous sync (`podCache.GetNewerThan`). After a sync that
 * may have changed the runtime, that relist must really arrive, or the next sync would repeat the change. After any
 * other sync, the passing of a tick stands for the relist: there is nothing to repeat, and a relist that finds a
 * change starts a sync of its own.
 */
export function hasRelistedSinceLastSync({ parts, syncedAt, awaitsRelist }: PodWorkerContext, at: number): boolean {
  if (awaitsRelist) return false
  return hasKubeletTickBetween(parts.startedAt, syncedAt, at)
}

export const recordPodEvent = (
  { pod, parts }: PodWorkerContext,
  kind: RecordEventMessage['kind'],
  reason: string,
  message: string,
  container?: string,
): Effect =>
  send(parts.recorder, {
    type: 'event.record',
    involvedObject:
      container === undefined
        ? toObjectReference(pod)
        : { ...toObjectReference(pod), fieldPath: getContainerFieldPath(pod, container) },
    kind,
    reason,
    message,
  })

/** Computes the pod's status from the worker's context. `terminal` means that no container will run again. */
export const computeCurrentPodStatus = (
  context: PodWorkerContext,
  runtimeState: PodRuntimeState,
  terminal: boolean,
  at: number,
): core.PodStatus =>
  generateApiPodStatus(
    {
      pod: context.pod,
      runtime: parseRuntimeName(context.parts.runtime),
      running: runtimeState,
      old: context.status,
      startErrors: context.startErrors,
      probes: context.probes,
      probing: context.probesStarted,
      hostIP: context.parts.hostIP,
      terminal,
      failure: context.failure,
      killRequest: context.killRequest,
      resizeConditions: context.resizeConditions,
      reportsResources: isEnabled(context.features, 'InPlacePodVerticalScaling'),
      reportsPodResources: isEnabled(context.features, 'InPlacePodLevelResourcesVerticalScaling'),
      readsInitializationFromRuntime: isEnabled(context.features, 'PodInitializedFromRuntime'),
      observed: observePodGeneration(context.pod, context.features),
    },
    at,
  )

interface SetStatusOptions {
  readonly mayRun: boolean
  readonly finished?: boolean
  /** Sends the status even if it is unchanged. */
  readonly force?: boolean
}
/** Sends a pod status to the status manager unless it has cached the same one (`updateStatusInternal`). */
export function setPodStatus(context: PodWorkerContext, status: core.PodStatus, options: SetStatusOptions): Effect[] {
  if (options.force !== true && context.isStatusCached && deepEqual(status, context.status)) return []
  const { mayRun, finished = false } = options
  const event: SetPodStatusRequest = {
    type: 'status.set',
    pod: context.pod,
    status,
    couldHaveRunningContainers: mayRun,
    finished,
  }
  return [send(context.parts.statusManager, event)]
}

/** Returns the pod's termination grace period in seconds, at least 1. */
export function calculateEffectiveGracePeriod({ pod, killRequest }: PodWorkerContext): number {
  const { deletionGracePeriodSeconds } = pod.metadata
  const seconds = deletionGracePeriodSeconds ?? pod.spec.terminationGracePeriodSeconds ?? 30
  return Math.max(1, Math.min(seconds, killRequest?.graceSeconds ?? seconds))
}

/** Returns the time in ms until the pod's `activeDeadlineSeconds` expires, or undefined if it has no deadline. */
export function getDelayToActiveDeadlineMs({ pod, status }: PodWorkerContext, at: number): number | undefined {
  const seconds = pod.spec.activeDeadlineSeconds
  const { startTime } = status
  if (seconds === undefined || startTime === undefined) return undefined
  return Math.max(0, parseTime(startTime) + seconds * 1_000 - at)
}
export const POD_DEADLINE_EXCEEDED: PodAdmissionRejection = {
  reason: 'DeadlineExceeded',
  message: 'Pod was active on the node longer than the specified deadline',
}

export const getWorkerPodKey = ({ pod }: PodWorkerContext): string => objectKey(pod)
