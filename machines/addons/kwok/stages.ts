/**
 * The default stages of kwok v0.7.0 (kustomize/stage/{node/fast,node/heartbeat-with-lease,pod/fast}): their selectors
 * and status templates.
 */

import { deriveRandom } from '#actor-model/contract'
import { isStatusConditionTrue } from '#api/meta/conditions'
import { formatRfc3339 } from '#base/time/time'
import type { KwokInput, KwokPodStage } from '#protocol/kwok'
import type { core, Node, Pod } from '#protocol/objects'

const KWOK_VERSION = 'v0.7.0'
export type KwokNodeStage = 'node-initialize' | 'node-heartbeat-with-lease'

const HEARTBEAT_INTERVAL_MS = 600_000
const HEARTBEAT_JITTER_MS = 10_000

/** Returns the stage that the node matches, if any. */
export function matchKwokNodeStage({ status }: Node): KwokNodeStage | undefined {
  if (!isStatusConditionTrue(status, 'Ready')) return 'node-initialize'
  return (status as { phase?: string }).phase === 'Running' ? 'node-heartbeat-with-lease' : undefined
}

/** Returns 10 min plus up to 10 s of jitter, sampled again whenever the node changes. */
export const computeNodeHeartbeatDelayMs = (seed: number, resourceVersion: string): number =>
  HEARTBEAT_INTERVAL_MS + (HEARTBEAT_JITTER_MS * deriveRandom(seed, 'heartbeat delay', resourceVersion)) / 2 ** 32

const CONDITIONS = [
  ['Ready', 'True', 'KubeletReady', 'kubelet is posting ready status'],
  ['MemoryPressure', 'False', 'KubeletHasSufficientMemory', 'kubelet has sufficient memory available'],
  ['DiskPressure', 'False', 'KubeletHasNoDiskPressure', 'kubelet has no disk pressure'],
  ['PIDPressure', 'False', 'KubeletHasSufficientPID', 'kubelet has sufficient PID available'],
  ['NetworkUnavailable', 'False', 'RouteCreated', 'RouteController created a route'],
] as const
/** The capacity of a node that specifies none. */
const DEFAULT_CAPACITY = { cpu: '1k', memory: '1Ti', pods: '1M' }

/** As in kwok's templates, `lastTransitionTime` is always the node's creation time. */
function buildHeartbeatStatus({ metadata, status }: Node, { nodeIP, nodeName, nodePort }: KwokInput, at: number) {
  const now = formatRfc3339(at)
  const lastTransitionTime = metadata.creationTimestamp ?? now
  const defaultAddresses = [
    { address: nodeIP, type: 'InternalIP' },
    { address: nodeName, type: 'Hostname' },
  ].filter(({ address }) => address !== '')
  return {
    conditions: CONDITIONS.map(([type, value, reason, message]) => ({
      lastHeartbeatTime: now,
      lastTransitionTime,
      message,
      reason,
      status: value,
      type,
    })),
    // Addresses are merged by type, so a patch that repeated two of one type would make them duplicates.
    ...((status?.addresses ?? []).length > 0 ? {} : { addresses: defaultAddresses }),
    ...(nodePort === 0 ? {} : { daemonEndpoints: { kubeletEndpoint: { Port: nodePort } } }),
  }
}

/** The status patch of a node's stage. */
export function buildKwokNodeStageStatus(stage: KwokNodeStage, node: Node, input: KwokInput, at: number): object {
  if (stage === 'node-heartbeat-with-lease') return buildHeartbeatStatus(node, input, at)
  const { status } = node
  return {
    ...buildHeartbeatStatus(node, input, at),
    allocatable: omitIfEmpty(status?.allocatable) ?? DEFAULT_CAPACITY,
    capacity: omitIfEmpty(status?.capacity) ?? DEFAULT_CAPACITY,
    nodeInfo: buildNodeInfo(status?.nodeInfo),
    phase: 'Running',
  }
}

const omitIfEmpty = <T extends object>(value: T | undefined): T | undefined =>
  value === undefined || Object.keys(value).length === 0 ? undefined : value

function buildNodeInfo(existing: Partial<core.NodeSystemInfo> = {}): core.NodeSystemInfo {
  const version = `kwok-${KWOK_VERSION}`
  return {
    architecture: existing.architecture || 'amd64',
    bootID: existing.bootID ?? '',
    containerRuntimeVersion: existing.containerRuntimeVersion || version,
    kernelVersion: existing.kernelVersion || version,
    kubeProxyVersion: existing.kubeProxyVersion || version,
    kubeletVersion: existing.kubeletVersion || version,
    machineID: existing.machineID ?? '',
    operatingSystem: existing.operatingSystem || 'linux',
    osImage: existing.osImage ?? '',
    systemUUID: existing.systemUUID ?? '',
  }
}

/** Returns the stage that the pod matches, if any. */
export function matchKwokPodStage({ metadata, status }: Pod): KwokPodStage | undefined {
  if (metadata.deletionTimestamp !== undefined) return 'pod-delete'
  if ((status?.podIP ?? '') === '') return 'pod-ready'
  const ownedByJob = metadata.ownerReferences?.find(({ kind }) => kind === 'Job') !== undefined
  return status?.phase === 'Running' && ownedByJob ? 'pod-complete' : undefined
}

/** The status patch of `pod-ready`. */
export function buildPodReadyStatus({ spec }: Pod, hostIP: string, podIP: string, at: number): object {
  const now = formatRfc3339(at)
  const gates = (spec.readinessGates ?? []).map(({ conditionType }) => conditionType)
  return {
    conditions: ['Initialized', 'Ready', 'ContainersReady', ...gates].map((type) => ({
      lastTransitionTime: now,
      status: 'True',
      type,
    })),
    containerStatuses: spec.containers.map(({ image, name }) => ({
      image,
      name,
      ready: true,
      restartCount: 0,
      state: { running: { startedAt: now } },
    })),
    initContainerStatuses: (spec.initContainers ?? []).map((container) => buildInitContainerStatus(container, now)),
    hostIP,
    podIP,
    phase: 'Running',
    startTime: now,
  }
}

function buildInitContainerStatus({ image, name, restartPolicy }: core.Container, now: string): object {
  const common = { image, name, ready: true, restartCount: 0 }
  return restartPolicy === 'Always'
    ? { ...common, started: true, state: { running: { startedAt: now } } }
    : { ...common, state: buildCompletedState(now) }
}

/** The status patch of `pod-complete`, for the pods of Jobs. */
export function buildPodCompleteStatus({ spec }: Pod, at: number): object {
  const now = formatRfc3339(at)
  return {
    containerStatuses: spec.containers.map(({ image, name }) => ({
      image,
      name,
      ready: false,
      restartCount: 0,
      started: false,
      state: buildCompletedState(now),
    })),
    phase: 'Succeeded',
  }
}

const buildCompletedState = (now: string): object => ({
  terminated: { exitCode: 0, finishedAt: now, reason: 'Completed', startedAt: now },
})
