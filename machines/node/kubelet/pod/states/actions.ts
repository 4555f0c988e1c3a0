/** The actions of the pod worker machine. */

import { closeChannel, getMonotonicTime, send, setTimer } from '#actor-model/contract'
import { observePodGeneration } from '#api/meta/conditions'
import { getFeatures, isEnabled } from '#api/versions/features'
import { getOwnProperty } from '#base/collections/own-property'
import type { ContainerStatus, ExecResult, ProbeResponse, RunPodSandboxResponse } from '#protocol/cri'
import { containerKillerActor } from '#protocol/kubelet'
import { buildRejectedPodStatus } from '../../status/pod-status.ts'
import { validateKernelHostname } from '../etc-files.ts'
import { startPodVolumes, unmountPodVolumes } from '../persistent-volumes.ts'
import { getAllContainersToKill } from '../pod-actions.ts'
import { listContainersToUpdate, markContainerUpdated, reportResizeOutcome } from '../resize.ts'
import { getResourceClaimError, listResourceClaimKeys } from '../resource-claims.ts'
import {
  findPendingImageVolume,
  getContainerConfigError,
  getImageFromCriResponse,
  getImageName,
  getLifecycleHookError,
  getPostStartHook,
  getStartingContainer,
  getStartingContainerName,
  handleContainerStartFailure,
  handleCreateContainerFailure,
  handleImagePullFailure,
  increaseRestartBackoff,
  markContainerStarted,
  markContainerStartFailed,
  queueEnvSourceFetches,
  recordContainerCreated,
  recordContainerStarted,
  recordImageAlreadyPresent,
  recordImagePulled,
  reportCrashLoopBackOff,
  reportErrImageNeverPull,
  reportImagePullBackOff,
  reportInvalidImageName,
  reportUncheckedCredentials,
  requestCreateContainer,
  requestImagePull,
  requestImageStatus,
  requestStartContainer,
  runLifecycleHook,
} from '../start-container.ts'
import {
  beginPodSync,
  callContainerRuntime,
  doesRelistRaceWithSync,
  fetchNextConfigMapOrSecret,
  finishPodSync,
  formatGrpcError,
  getDisabledVolumeError,
  getVolumeMountError,
  handlePodRelisted,
  handleProbeResult,
  listPendingVolumes,
  listVolumeSourcesToFetch,
  markSandboxStopped,
  notifyProbesOfExistingContainers,
  PROBE_KINDS,
  planPodSync,
  purgeInitContainers,
  recordMissingPullSecrets,
  reportSandboxFailure,
  reportSandboxReady,
  requestRunPodSandbox,
  requestStopPodSandbox,
  resetContainers,
  resumePodSyncs,
  spawnContainerKillers,
  spawnProbeWorkers,
  storeCreatedSandbox,
  toCriError,
} from '../sync-pod.ts'
import {
  beginPodTermination,
  handleStoppedContainers,
  listPodContainers,
  recordPodDeadlineExceeded,
  removePodFromRuntime,
  resendFinalPodStatus,
  stopProbeWorkers,
  syncTerminatedPod,
} from '../termination.ts'
import {
  handleSourceChange,
  scheduleTokenRefresh,
  stopWatchingSources,
  storeMountedVolume,
  updateVolumeContents,
} from '../volume-updates.ts'
import {
  getDelayToActiveDeadlineMs,
  isSourceCached,
  POD_DEADLINE_EXCEEDED,
  recordPodEvent,
  setPodStatus,
} from '../worker.ts'
import { effect, update, updateWithEffects } from './events.ts'

export const podWorkerActions = {
  'report pod rejection': updateWithEffects((context, _, { at }) => {
    const { reason, message } = context.rejection ?? POD_DEADLINE_EXCEEDED
    const observed = observePodGeneration(context.pod, context.features)
    const status = { ...buildRejectedPodStatus(context.pod, reason, message, at), ...observed }
    const statusEffects = setPodStatus(context, status, { mayRun: false, finished: true, force: true })
    return [{ status }, [recordPodEvent(context, 'Warning', reason, message), ...statusEffects]]
  }),
  'store updated pod': update('pod.updated', (context, { pod, resizeConditions = context.resizeConditions }) => ({
    pod,
    resizeConditions,
    syncRequested: true,
  })),
  'store kill request': update('pod.kill', (_, request, { at }) => ({ killRequest: { ...request, at } })),
  'store services': update('services.changed', (_, { services }) => ({ services })),
  'cache ConfigMap or Secret': updateWithEffects('cache.changed', handleSourceChange),
  'update volume contents': updateWithEffects((context, _, { self, at }) => updateVolumeContents(context, self, at)),
  'stop watching sources': effect((context, _, { self }) => stopWatchingSources(context, self)),
  'mark pod removed': update(() => ({ removedFromApi: true })),
  'update runtime state': updateWithEffects('pod.relisted', handlePodRelisted),
  'store probe result': updateWithEffects('probe.result', (context, event, { self, at }) =>
    handleProbeResult(context, event, self, at),
  ),
  'defer probe result': update('probe.result', ({ deferredProbeResults }, result) => ({
    deferredProbeResults: [...deferredProbeResults, result],
  })),
  'suspend syncs': update(() => ({ isSyncLoopSuspended: true })),
  'resume syncs': updateWithEffects((context, _, { self, at }) => resumePodSyncs(context, self, at)),
  'fail pod with DeadlineExceeded': updateWithEffects((context) => [
    { failure: POD_DEADLINE_EXCEEDED, syncRequested: true },
    recordPodDeadlineExceeded(context),
  ]),
  'mark container killed': updateWithEffects('container.killed', ({ killing }, event, { self }) => [
    { killing: killing.filter(({ name }) => name !== event.name) },
    killing
      .filter(({ name }) => name !== event.name)
      .map(({ name }) => send(containerKillerActor.beside(self, name), event)),
  ]),
  'request PLEG relist': effect(({ parts }) => send(parts.pleg, { type: 'relist.awaited' })),
  'cancel request': effect(() => closeChannel('api')),
  'request sync': update(() => ({ syncRequested: true })),
  'consume sync request': update((_, event, { seed, at }) => ({
    syncRequested: doesRelistRaceWithSync(event, seed, at),
  })),

  'report pod status': updateWithEffects((context, _, { self, at }) => beginPodSync(context, self, at)),
  'set active deadline timer': effect((context, _, { at }) => {
    const ms = getDelayToActiveDeadlineMs(context, at)
    return ms === undefined || context.failure !== undefined
      ? []
      : [setTimer('deadline', ms, { type: 'deadline.passed' })]
  }),
  'mark pod completed': update((_, __, clock) => ({ completed: true, syncedAt: getMonotonicTime(clock) })),
  'expect runtime change': update(() => ({ mayHaveChangedRuntime: true })),
  'finish sync': updateWithEffects((context, _, delivery) =>
    finishPodSync(context, delivery.seed, getMonotonicTime(delivery)),
  ),
  'queue volume sources': update((context, _, { at }) => ({
    mountAttempts: context.mountAttempts + 1,
    keysToFetch: [...listVolumeSourcesToFetch(context, at), ...listResourceClaimKeys(context)],
  })),
  'queue env sources': update(queueEnvSourceFetches),
  'fetch next ConfigMap or Secret': effect(fetchNextConfigMapOrSecret),
  'store fetched object': update('api.response', (context, { object }) => {
    const [key = '', ...keysToFetch] = context.keysToFetch
    // The watch may have delivered a newer version in the meantime, which it would not repeat.
    if (isSourceCached(context, key)) return { keysToFetch }
    return { keysToFetch, objects: { ...context.objects, [key]: object } }
  }),
  'postpone token refresh': updateWithEffects((context, _, { at }) => [
    { keysToFetch: [] },
    scheduleTokenRefresh(context, at),
  ]),
  'mount persistent volumes': updateWithEffects((context, _, { self }) => startPodVolumes(context, self)),
  'store mounted volume': updateWithEffects('volume.mounted', storeMountedVolume),
  'unmount persistent volumes': effect((context, _, { self }) => unmountPodVolumes(context, self)),
  'record FailedMount': effect((context, _event, delivery) =>
    recordPodEvent(
      context,
      'Warning',
      'FailedMount',
      getDisabledVolumeError(context, getFeatures(delivery)) ??
        getVolumeMountError(context, listPendingVolumes(context)) ??
        'failed to sync cache: timed out',
    ),
  ),
  'record missing pull secrets': effect((context) =>
    isEnabled(context.features, 'ReportPullSecretsOnFailure') ? [] : recordMissingPullSecrets(context),
  ),
  'start the probe workers': updateWithEffects((context, _, { self }) =>
    context.probesStarted
      ? [{}, []]
      : [
          { probesStarted: true },
          [...spawnProbeWorkers(context, self), ...notifyProbesOfExistingContainers(context, self)],
        ],
  ),
  'compute pod actions': update(planPodSync),
  'remove all containers': updateWithEffects(resetContainers),
  'kill containers': updateWithEffects((context, _, { self }) => [
    { killing: context.actions.kill, actions: { ...context.actions, kill: [] } },
    spawnContainerKillers(context, context.actions.kill, self),
  ]),
  'report resize if complete': effect((context) =>
    context.resizeConditions.length > 0 && listContainersToUpdate(context.pod, context.syncSnapshot).length === 0
      ? reportResizeOutcome(context)
      : [],
  ),
  'update container resources': effect((context) =>
    (context.actions.update ?? [])
      .slice(0, 1)
      .map((each) => callContainerRuntime(context, { type: 'cri.request', call: 'UpdateContainerResources', ...each })),
  ),
  'mark container updated': update(markContainerUpdated),
  'report resize error': updateWithEffects((context, event) => [
    { failed: true, actions: { ...context.actions, update: [] } },
    reportResizeOutcome(context, toCriError(event, context.parts.runtime).error),
  ]),
  'stop the sandbox': effect(requestStopPodSandbox),
  'mark sandbox stopped': update(markSandboxStopped),
  'purge init containers': updateWithEffects(purgeInitContainers),
  'create sandbox': effect(requestRunPodSandbox),
  'store sandbox': update('cri.response', (_, { reply }) => storeCreatedSandbox(reply as RunPodSandboxResponse)),
  'report sandbox ready': updateWithEffects((context, _, { at }) => reportSandboxReady(context, at)),
  'record FailedCreatePodSandBox': updateWithEffects((context, event) =>
    reportSandboxFailure(context, formatGrpcError(toCriError(event, context.parts.runtime))),
  ),
  'record invalid hostname': updateWithEffects((context) =>
    reportSandboxFailure(context, validateKernelHostname(context.pod) ?? ''),
  ),
  'record FailedPrepareDynamicResources': updateWithEffects((context) => {
    const message = `Failed to prepare dynamic resources: ${getResourceClaimError(context)}`
    return [{ failed: true }, recordPodEvent(context, 'Warning', 'FailedPrepareDynamicResources', message)]
  }),
  'fail the sync': update(() => ({ failed: true })),

  'record BackOff': updateWithEffects(reportCrashLoopBackOff),
  'increase restart backoff': update((context, _, { at }) => increaseRestartBackoff(context, at)),
  'record InspectFailed': updateWithEffects(reportInvalidImageName),
  'request image status': effect(requestImageStatus),
  'record ImageInspectError': updateWithEffects((context, event) =>
    handleContainerStartFailure(
      context,
      'ImageInspectError',
      `Failed to inspect image "${getImageName(context)}": ${formatGrpcError(toCriError(event, context.parts.runtime))}`,
      'ImageInspectError',
    ),
  ),
  'record ErrImageNeverPull': updateWithEffects(reportErrImageNeverPull),
  'record Pulled': effect(recordImageAlreadyPresent),
  'store image': update('cri.response', (_, event) => ({ image: getImageFromCriResponse(event) })),
  'mark image volume pulled': update((context) => ({
    pulledVolumes: [...context.pulledVolumes, findPendingImageVolume(context)?.name ?? ''],
  })),
  'record ImagePullBackOff': updateWithEffects(reportImagePullBackOff),
  'pull the image': updateWithEffects((context, _, clock) => requestImagePull(context, getMonotonicTime(clock))),
  'record successful pull': updateWithEffects('image.pulled', (context, event, clock) => [
    { image: event.image },
    [recordImagePulled(context, event, getMonotonicTime(clock)), ...reportUncheckedCredentials(context, event)],
  ]),
  'record ErrImagePull': updateWithEffects((context, event, clock) =>
    handleImagePullFailure(
      context,
      event.type === 'image.pullFailed' ? event.error : formatGrpcError(toCriError(event, context.parts.runtime)),
      getMonotonicTime(clock),
    ),
  ),
  'record CreateContainerConfigError': updateWithEffects((context) =>
    handleContainerStartFailure(context, 'CreateContainerConfigError', getContainerConfigError(context) ?? ''),
  ),
  'record env fetch error': updateWithEffects((context) =>
    handleContainerStartFailure(
      context,
      'CreateContainerConfigError',
      'failed to sync configmap cache: timed out waiting for the condition',
    ),
  ),
  'create container': effect(requestCreateContainer),
  'store container ID': updateWithEffects('cri.response', (context, { reply }, delivery) => [
    { containerId: (reply as { containerId: string }).containerId },
    recordContainerCreated(context, getFeatures(delivery)),
  ]),
  'record CreateContainerError': updateWithEffects((context, event) =>
    handleCreateContainerFailure(context, toCriError(event, context.parts.runtime)),
  ),
  'start container': effect(requestStartContainer),
  'record Started': effect((context, _, delivery) => recordContainerStarted(context, getFeatures(delivery))),
  'record RunContainerError': updateWithEffects((context, event) =>
    handleContainerStartFailure(context, 'RunContainerError', toCriError(event, context.parts.runtime).error),
  ),
  'run postStart hook': effect((context, _, { self }) =>
    runLifecycleHook(getPostStartHook(context), getStartingContainer(context), context.containerId, {
      runtime: context.parts.runtime,
      self,
    }),
  ),
  'record FailedPostStartHook': updateWithEffects((context, event, { self }) => {
    const lost =
      event.type === 'cri.response' || event.type === 'probe.response'
        ? {}
        : { lost: toCriError(event, context.parts.runtime).error }
    const reply = event.type === 'cri.response' ? (event.reply as ExecResult) : (event as ProbeResponse)
    const name = getStartingContainerName(context)
    const problem = getLifecycleHookError(getPostStartHook(context), name, context.pod, { ...reply, ...lost })
    const kill = { name, containerId: context.containerId, message: 'FailedPostStartHook', failedProbeKind: undefined }
    return [
      { killing: [kill], startErrors: { ...context.startErrors, [name]: toPostStartHookError(problem) } },
      [
        recordPodEvent(context, 'Warning', 'FailedPostStartHook', 'PostStartHook failed', name),
        ...spawnContainerKillers(context, [kill], self),
      ],
    ]
  }),
  'fail with PostStartHookError': update((context) => {
    const { reason, message } =
      getOwnProperty(context.startErrors, getStartingContainerName(context)) ?? toPostStartHookError('')
    return markContainerStartFailed(context, reason, message)
  }),
  'advance to next container': update(markContainerStarted),

  'report terminating status': updateWithEffects((context, _, { at }) => beginPodTermination(context, at)),
  'stop the liveness and startup probes': effect((context, _, { self }) =>
    stopProbeWorkers(context, self, ['liveness', 'startup']),
  ),
  'kill all containers': updateWithEffects((context, _, { self }) => {
    const kills = getAllContainersToKill(context.pod, context.syncSnapshot)
    return [{ killing: kills }, spawnContainerKillers(context, kills, self)]
  }),
  'list pod containers': effect(listPodContainers),
  'report container exit statuses': updateWithEffects('cri.response', (context, { reply }, clock) =>
    handleStoppedContainers(context, (reply as { containers: readonly ContainerStatus[] }).containers, clock),
  ),
  'stop the probes': effect((context, _, { self }) => stopProbeWorkers(context, self, PROBE_KINDS)),
  'report final status': updateWithEffects((context, _, clock) => syncTerminatedPod(context, clock)),
  'resend final status': effect(resendFinalPodStatus),
  'remove containers and sandboxes': effect(removePodFromRuntime),
}

const toPostStartHookError = (message: string | undefined) =>
  ({ reason: 'PostStartHookError', message: message ?? '' }) as const
