/** The steps of a pod sync other than starting containers (`SyncPod` in kubelet.go and kuberuntime_manager.go). */

import { type ActionResult, type Address, call, deriveRandom, type Effect, send, spawn } from '#actor-model/contract'
import { listUsedVolumes } from '#api/storage/used-volumes'
import type { Features } from '#api/versions/features'
import { isEnabled } from '#api/versions/features'
import { getOwnProperty } from '#base/collections/own-property'
import { buildGetRequest } from '#client/requests'
import { CONTAINER_RUNTIMES, parseRuntimeName, type RuntimeAddress } from '#protocol/container-runtimes'
import type { ContainerStatus, CriErrorResponse, CriRequest, RunPodSandboxResponse } from '#protocol/cri'
import {
  type ContainerCleanupRequest,
  type ContainerKillerInput,
  containerKillerActor,
  type PodRelisted,
  type ProbeResultUpdate,
  type ProbeWorkerInput,
  probeWorkerActor,
} from '#protocol/kubelet'
import { type core, isTerminating } from '#protocol/objects'
import { needsImmediateReadinessProbe, parseContainerId } from '../status/container-statuses.ts'
import { applyProbeResultToPodStatus, markSandboxReady } from '../status/pod-status.ts'
import { getDelayToKubeletTickAtOrAfterMs } from '../ticks.ts'
import { validateMedium } from '../volume-manager/volumes.ts'
import { generatePodSandboxConfig } from './container-config.ts'
import {
  type ContainerToKill,
  computePodActions,
  getAllContainersToKill,
  getContainersThatMustStopFirst,
} from './pod-actions.ts'
import {
  getImagePullSecretKeys,
  getVolumeSourceKeys,
  listDownwardApiVolumeItems,
  resolveVolumeFiles,
} from './references.ts'
import { listContainersToUpdate } from './resize.ts'
import { listContainersToReset, markContainersRemoved, shouldAllContainersRestart } from './restart-all.ts'
import {
  EMPTY_POD_RUNTIME_STATE,
  findMissingContainer,
  getContainerByName,
  getContainersToDeleteInPod,
  getInitAndRegularContainers,
  isInitContainer,
  listAbandonedContainerIds,
  mergePodRuntimeState,
  selectPodRuntimeState,
} from './runtime-state.ts'
import { buildTokenRequest, getTokenKey, getTokenRefreshTime, listPodTokenProjections } from './tokens.ts'
import {
  calculateEffectiveGracePeriod,
  computeCurrentPodStatus,
  isSourceCached,
  NO_POD_ACTIONS,
  type PodWorkerContext,
  recordPodEvent,
  setPodStatus,
} from './worker.ts'

type Context = PodWorkerContext

/** A container that was only created updates the pod's runtime state, but starts no sync (`ContainerChanged`). */
const countLifecycleEvents = ({ containers, sandboxes }: PodRelisted['changed']): number =>
  containers.filter(({ state }) => state !== 'CREATED').length + sandboxes.length

/** Merges a relist into the pod's runtime state and requests removal of the containers that are no longer needed. */
export function handlePodRelisted(context: Context, event: PodRelisted): ActionResult<Context> {
  const { isFullList = false } = event
  // A worker is addressed by the pod's name, which an earlier pod may have had.
  const changed = selectPodRuntimeState(event.changed, context.pod.metadata.uid)
  const before = isFullList ? EMPTY_POD_RUNTIME_STATE : context.runtimeState
  const listed = mergePodRuntimeState(before, changed, context.removed)
  const abandonedIds = listAbandonedContainerIds(listed)
  const hasChanges = countLifecycleEvents(changed) > 0 || isFullList
  const change = {
    runtimeState: mergePodRuntimeState(listed, EMPTY_POD_RUNTIME_STATE, abandonedIds),
    syncRequested: context.syncRequested || hasChanges,
    awaitsRelist: false,
  }
  // A full list follows an outage of the runtime, during which a removal may have failed.
  const unremovedIds = isFullList
    ? changed.containers.map(({ id }) => id).filter((id) => context.removed.includes(id))
    : []
  const obsoleteIds = [...unremovedIds, ...abandonedIds, ...getContainersToDeleteInPod(listed)]
  if (obsoleteIds.length === 0) return [change, []]
  const request: ContainerCleanupRequest = { type: 'cleanup.request', containers: obsoleteIds, sandboxes: [] }
  return [{ ...change, removed: [...context.removed, ...obsoleteIds] }, [send(context.parts.containerDeletor, request)]]
}

/**
 * Models a race in the real kubelet, where each PLEG event reaches the pod worker separately. In one of four relists
 * with several events, the sync starts after the first event and the others trigger a second sync.
 */
export const doesRelistRaceWithSync = (event: { readonly type: string }, seed: number, at: number): boolean => {
  if (event.type !== 'pod.relisted') return false
  const { changed } = event as PodRelisted
  return countLifecycleEvents(changed) > 1 && deriveRandom(seed, 'half heard', Math.floor(at / 1_000)) % 4 === 0
}

/** Takes the snapshot of runtime state that this sync will use, and reports the resulting pod status. */
export function beginPodSync(context: Context, self: Address, at: number): ActionResult<Context> {
  const syncSnapshot = mergePodRuntimeState(context.runtimeState, { sandboxes: [], containers: [] }, context.removed)
  const status = computeCurrentPodStatus(context, context.runtimeState, false, at)
  const sandbox = syncSnapshot.sandboxes.find(({ state }) => state === 'READY')
  const change: Partial<Context> = {
    syncSnapshot,
    status,
    isStatusCached: true,
    mayHaveChangedRuntime: false,
    runtimeState: syncSnapshot,
    removed: [],
    pulledVolumes: [],
    failed: false,
    sandbox: sandbox === undefined ? undefined : { id: sandbox.id, ips: sandbox.ips },
  }
  const statusEffects = setPodStatus(context, status, { mayRun: true })
  return [
    change,
    [...statusEffects, ...(context.probesStarted ? notifyProbeWorkers({ ...context, ...change }, self, true) : [])],
  ]
}

export const PROBE_KINDS = ['liveness', 'readiness', 'startup'] as const
const getProbeKinds = (container: core.Container) =>
  PROBE_KINDS.filter((kind) => container[`${kind}Probe`] !== undefined)

/** Starts a worker for each of the pod's probes before the first container starts (`probeManager.AddPod`). */
export const spawnProbeWorkers = ({ pod, parts }: Context, self: Address): Effect[] =>
  getInitAndRegularContainers(pod).flatMap((container) =>
    getProbeKinds(container).map((kind) => {
      const input: ProbeWorkerInput = { parts, worker: self, pod, container, kind }
      return spawn(probeWorkerActor.beside(self, container.name, kind), 'probe-worker', input)
    }),
  )

/** Sends each probe worker its container's status. `containerName` limits this to one container. */
function notifyProbeWorkers(
  { pod, status, probes }: Context,
  self: Address,
  trigger: boolean,
  containerName?: string,
): Effect[] {
  const statuses = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])]
  return getInitAndRegularContainers(pod).flatMap((container) => {
    if (containerName !== undefined && container.name !== containerName) return []
    const containerStatus = statuses.find(({ name }) => name === container.name)
    const triggerReadiness =
      trigger && containerStatus !== undefined && needsImmediateReadinessProbe(container, containerStatus, probes)
    return getProbeKinds(container).map((kind) =>
      send(probeWorkerActor.beside(self, container.name, kind), {
        type: 'container.statusUpdated',
        status: containerStatus,
        podIP: status.podIP ?? '',
        trigger: triggerReadiness && kind === 'readiness',
        deleting: isTerminating(pod),
      }),
    )
  })
}

/** Sends new probe workers the status of containers that were started before a kubelet restart. */
export const notifyProbesOfExistingContainers = (context: Context, self: Address): Effect[] =>
  context.syncSnapshot.containers.length === 0 ? [] : notifyProbeWorkers(context, self, false)

/**
 * Handles a probe result. Readiness and startup results update the status immediately. Every result except a liveness
 * success triggers a sync.
 */
export function handleProbeResult(
  context: Context,
  { containerId, kind, result }: ProbeResultUpdate,
  self: Address,
  at: number,
): ActionResult<Context> {
  const probes = { ...context.probes, [containerId]: { ...context.probes[containerId], [kind]: result } }
  const succeeded = result === 'success'
  const change = kind === 'readiness' ? { ready: succeeded } : { started: succeeded }
  const id = `${parseRuntimeName(context.parts.runtime)}://${containerId}`
  const status =
    kind === 'liveness' ? context.status : applyProbeResultToPodStatus(context.pod, context.status, id, change, at)
  const after = { ...context, probes, status }
  const name = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])].find(
    ({ containerID }) => parseContainerId(containerID) === containerId,
  )?.name
  return [
    { probes, status, syncRequested: context.syncRequested || kind !== 'liveness' || !succeeded },
    [
      ...setPodStatus(context, status, { mayRun: true }),
      ...(kind === 'startup' && succeeded ? notifyProbeWorkers(after, self, false, name) : []),
    ],
  ]
}

/** Handles the probe results that arrived while the sync loop was suspended, in their order. */
export function resumePodSyncs(context: Context, self: Address, at: number): ActionResult<Context> {
  let resumed: Context = { ...context, isSyncLoopSuspended: false, deferredProbeResults: [] }
  const effects: Effect[] = []
  for (const result of context.deferredProbeResults) {
    const [change, resultEffects] = handleProbeResult(resumed, result, self, at)
    resumed = { ...resumed, ...change }
    effects.push(...[resultEffects].flat())
  }
  return [resumed, effects]
}

export function planPodSync({ pod, syncSnapshot, probes, features }: Context): Partial<Context> {
  if (shouldAllContainersRestart(pod, syncSnapshot)) {
    const containers = listContainersToReset(pod, syncSnapshot)
    const kill = getAllContainersToKill(pod, { ...syncSnapshot, containers }).map((each) => ({
      ...each,
      graceSeconds: 0,
    }))
    return { actions: { ...NO_POD_ACTIONS, kill }, syncRequested: true, isResetting: true }
  }
  const actions = computePodActions(pod, syncSnapshot, probes, features)
  if (actions.killPod) return { actions: { ...actions, kill: getAllContainersToKill(pod, syncSnapshot) } }
  const isKept = (id: string) => actions.kill.every(({ containerId }) => containerId !== id)
  const update = listContainersToUpdate(pod, syncSnapshot).filter(({ containerId }) => isKept(containerId))
  return { actions: update.length === 0 ? actions : { ...actions, update } }
}

/** Whether all containers were killed for `RestartAllContainers`, and a relist has confirmed it. */
export const areContainersReadyForReset = ({ isResetting, pod, runtimeState }: Context): boolean =>
  isResetting && listContainersToReset(pod, runtimeState).every(({ state }) => state !== 'RUNNING')

export function resetContainers(context: Context): ActionResult<Context> {
  const [change, effects] = removeContainers(context, listContainersToReset(context.pod, context.runtimeState))
  return [{ ...change, isResetting: false, status: markContainersRemoved(context.status), startErrors: {} }, effects]
}

/**
 * Removes the init containers of earlier sandboxes. They stay in this sync's snapshot, so only the first one, which this
 * sync starts, counts as restarted.
 */
export function purgeInitContainers(context: Context): ActionResult<Context> {
  const { pod, syncSnapshot } = context
  const instances = syncSnapshot.containers.filter(({ metadata }) => isInitContainer(pod, metadata.name))
  return instances.length === 0 ? [{}, []] : removeContainers(context, instances)
}

function removeContainers(
  { parts, runtimeState, removed }: Context,
  instances: readonly ContainerStatus[],
): ActionResult<Context> {
  const containers = instances.map(({ id }) => id)
  const change = {
    runtimeState: mergePodRuntimeState(runtimeState, EMPTY_POD_RUNTIME_STATE, containers),
    removed: [...removed, ...containers],
  }
  return [change, [send(parts.containerDeletor, { type: 'cleanup.request', containers, sandboxes: [] })]]
}

/** Spawns one killer actor per container. They run concurrently, except that sidecars wait for the other containers. */
export function spawnContainerKillers(context: Context, kills: readonly ContainerToKill[], self: Address): Effect[] {
  const { pod, parts, status } = context
  return kills.flatMap((kill) => {
    const { name, containerId, message } = kill
    const input: ContainerKillerInput = {
      parts,
      worker: self,
      pod,
      name,
      containerId,
      podIP: status.podIP ?? '',
      graceSeconds: getKillGraceSeconds(context, kill),
      reason: describeKillReason(context, kill),
      after: getContainersThatMustStopFirst(pod, name, kills),
    }
    return [
      recordPodEvent(context, 'Normal', 'Killing', message === '' ? `Stopping container ${name}` : message, name),
      spawn(containerKillerActor.beside(self, name), 'container-killer', input),
    ]
  })
}

/** Returns undefined after a failed probe, a deletion or the end of the pod, which a trace shows as the cause. */
function describeKillReason(
  { killRequest, failure }: Context,
  { message, failedProbeKind }: ContainerToKill,
): string | undefined {
  if (failedProbeKind !== undefined) return undefined
  if (message !== '') return message
  const cause = killRequest ?? failure
  return cause && `${cause.reason}: ${cause.message.trim()}`
}

/** A failed probe can override the pod's grace period (`setTerminationGracePeriod`). */
function getKillGraceSeconds(context: Context, { name, failedProbeKind, graceSeconds }: ContainerToKill): number {
  const { pod } = context
  if (graceSeconds !== undefined) return graceSeconds
  if (failedProbeKind === undefined) return calculateEffectiveGracePeriod(context)
  const probeGraceSeconds = getContainerByName(pod, name)[`${failedProbeKind}Probe`]?.terminationGracePeriodSeconds
  return probeGraceSeconds ?? pod.spec.terminationGracePeriodSeconds ?? 30
}

export const callContainerRuntime = ({ parts }: Context, request: CriRequest): Effect =>
  call(parts.runtime, request, 'runtime')

export const getReadySandboxId = ({ syncSnapshot }: Context): string | undefined =>
  syncSnapshot.sandboxes.find(({ state }) => state === 'READY')?.id

export const requestStopPodSandbox = (context: Context): Effect =>
  callContainerRuntime(context, {
    type: 'cri.request',
    call: 'StopPodSandbox',
    podSandboxId: getReadySandboxId(context) ?? '',
  })

/** Notes the response to `requestStopPodSandbox`, so that the next request is for any other sandbox that is ready. */
export function markSandboxStopped(context: Context): Partial<Context> {
  const { syncSnapshot } = context
  const stoppedId = getReadySandboxId(context)
  const sandboxes = syncSnapshot.sandboxes.map((sandbox) =>
    sandbox.id === stoppedId ? { ...sandbox, state: 'NOTREADY' as const } : sandbox,
  )
  return { syncSnapshot: { ...syncSnapshot, sandboxes }, sandbox: undefined }
}

export function requestRunPodSandbox(context: Context): Effect[] {
  const { pod, actions, syncSnapshot } = context
  const config = generatePodSandboxConfig(pod, actions.attempt)
  const text = 'Pod sandbox changed, it will be killed and re-created.'
  return [
    ...(syncSnapshot.sandboxes.length > 0 ? [recordPodEvent(context, 'Normal', 'SandboxChanged', text)] : []),
    callContainerRuntime(context, { type: 'cri.request', call: 'RunPodSandbox', config }),
  ]
}
export const storeCreatedSandbox = (reply: RunPodSandboxResponse): Partial<Context> => ({
  sandbox: { id: reply.podSandboxId, ips: reply.ips },
})

export const reportSandboxFailure = (context: Context, error: string): ActionResult<Context> => [
  { failed: true },
  recordPodEvent(context, 'Warning', 'FailedCreatePodSandBox', `Failed to create pod sandbox: ${error}`),
]

export function reportSandboxReady(context: Context, at: number): ActionResult<Context> {
  if (!isEnabled(context.features, 'ReportSandboxBeforePull')) return [{}, []]
  const status = markSandboxReady(context.pod, context.status, at)
  return [{ status }, setPodStatus(context, status, { mayRun: true })]
}

/** Formats a CRI error as gRPC does. */
export const formatGrpcError = ({ code, error }: Pick<CriErrorResponse, 'code' | 'error'>): string =>
  `rpc error: code = ${code} desc = ${error}`

/** Converts a CRI failure, lost connection or timeout into a gRPC code and message. */
export function toCriError(
  event: { readonly type: string },
  runtime: RuntimeAddress,
): Pick<CriErrorResponse, 'code' | 'error'> {
  if (event.type === 'cri.failed') return event as CriErrorResponse
  if (event.type !== 'call.lost') return { code: 'DeadlineExceeded', error: 'context deadline exceeded' }
  return {
    code: 'Unavailable',
    error:
      'connection error: desc = "transport: Error while dialing: ' +
      `dial unix ${CONTAINER_RUNTIMES[parseRuntimeName(runtime)].socket}: connect: connection refused"`,
  }
}

/** A failed sync is retried after 10 to 15 s, rounded up to the next tick of the sync loop. */
const ERROR_BACKOFF_MS = 10_000
const JITTER_MS = 5_000
export function finishPodSync(context: Context, seed: number, at: number): ActionResult<Context> {
  const { failed, parts } = context
  const change = { syncedAt: at, awaitsRelist: context.mayHaveChangedRuntime, retryAt: 0 }
  if (!failed) return [change, []]
  const jitter = (deriveRandom(seed, 'retry', Math.floor(at / 1_000)) * JITTER_MS) / 2 ** 32
  const due = at + ERROR_BACKOFF_MS + jitter
  return [
    { ...change, retryAt: at + getDelayToKubeletTickAtOrAfterMs(parts.startedAt, due, at) },
    // The PLEG reports every change unasked, but a failed call may have made none.
    change.awaitsRelist ? [send(parts.pleg, { type: 'relist.awaited' })] : [],
  ]
}

/** Lists the volumes that no earlier sync has set up. An ephemeral container can add one to a running pod. */
export const listPendingVolumes = ({ pod, volumeFiles = {} }: Context): readonly core.Volume[] =>
  listUsedVolumes(pod.spec).filter(({ name }) => !Object.hasOwn(volumeFiles, name))

/** Lists the tokens, volume sources and image pull secrets that are not cached. They are fetched one at a time. */
export function listVolumeSourcesToFetch(context: Context, at: number): string[] {
  const { pod, objects } = context
  const pending = listPendingVolumes(context)
  const tokens = listPodTokenProjections(pod).map(getTokenKey)
  return [
    ...tokens.filter((key) =>
      objects[key] === undefined ? pending.length > 0 : getTokenRefreshTime(objects[key]) <= at,
    ),
    ...getVolumeSourceKeys(pending),
    ...getImagePullSecretKeys(pod).filter((key) => !isSourceCached(context, key)),
  ]
}
export function fetchNextConfigMapOrSecret({ keysToFetch, parts, pod }: Context): Effect[] {
  const key = keysToFetch[0]
  if (key === undefined) return []
  const token = listPodTokenProjections(pod).find((projection) => getTokenKey(projection) === key)
  if (token !== undefined) return [call(parts.apiserver, buildTokenRequest(parts.user, pod, token), 'api')]
  const [resource, name] = key.split('/') as [string, string]
  return [
    call(parts.apiserver, buildGetRequest(parts.user, { resource, namespace: pod.metadata.namespace, name }), 'api'),
  ]
}

/** Returns the FailedMount message for the first of `volumes` that cannot be mounted. */
export function getVolumeMountError({ pod, objects }: Context, volumes: readonly core.Volume[]): string | undefined {
  for (const volume of volumes) {
    const files = resolveVolumeFiles(volume, objects, pod.spec.serviceAccountName)
    const [missing] = listDownwardApiVolumeItems(volume).flatMap(
      (item) => findMissingContainer(pod, item.resourceFieldRef) ?? [],
    )
    const problem = 'error' in files ? files.error : (missing ?? validateMedium(volume))
    if (problem !== undefined) return `MountVolume.SetUp failed for volume "${volume.name}" : ${problem}`
  }
  return undefined
}

/** Returns the FailedMount message if the pod has a volume whose plugin is disabled. */
export function getDisabledVolumeError({ pod }: Pick<Context, 'pod'>, features: Features): string | undefined {
  const volume = listUsedVolumes(pod.spec).find(({ gitRepo }) => gitRepo !== undefined)
  if (volume === undefined || !isEnabled(features, 'GateGitRepoVolumes') || isEnabled(features, 'GitRepoVolumeDriver'))
    return undefined
  const reason =
    'git-repo volume plugin has been disabled; if necessary, it may be re-enabled by enabling the feature-gate `GitRepoVolumeDriver`'
  return `MountVolume.SetUp failed for volume "${volume.name}" : ${reason}`
}

/** Records a warning for missing image pull secrets. The pull is still attempted (`getPullSecretsForPod`). */
export function recordMissingPullSecrets(context: Context): Effect[] {
  const missing = getImagePullSecretKeys(context.pod).filter(
    (key) => getOwnProperty(context.objects, key) === undefined,
  )
  if (missing.length === 0) return []
  const names = missing.map((key) => key.slice('secrets/'.length)).join(', ')
  const text = `Unable to retrieve some image pull secrets (${names}); attempting to pull the image may not succeed.`
  return [recordPodEvent(context, 'Warning', 'FailedToRetrieveImagePullSecret', text)]
}
/**
 * Returns the mount retry delay, which starts at 0.5 s and doubles up to 2 min 2 s (goroutinemap's exponential
 * backoff).
 */
export const getMountBackoffMs = ({ mountAttempts }: Context): number =>
  Math.min(500 * 2 ** Math.max(0, mountAttempts - 1), 122_000)
