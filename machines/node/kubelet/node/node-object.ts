/** The Node that a kubelet registers and keeps up to date (pkg/kubelet/kubelet_node_status.go, nodestatus/setters.go). */

import { parseQuantityValue } from '#api/meta/quantity'
import { type Features, isEnabled } from '#api/versions/features'
import { getGitVersion } from '#api/versions/releases'
import { compareStrings } from '#base/collections/compare'
import { formatRfc3339 } from '#base/time/time'
import { PROVIDED_NODE_IP_ANNOTATION } from '#protocol/cloud'
import { CONTAINER_RUNTIMES, parseRuntimeName } from '#protocol/container-runtimes'
import type { Image } from '#protocol/cri'
import { KERNEL_VERSION } from '#protocol/host'
import type { KubeletInput } from '#protocol/kubelet'
import type { core, Node } from '#protocol/objects'

/** Hard eviction thresholds, which are subtracted from capacity to get allocatable. */
const EVICTION_MEMORY_KI = 102_400
const EVICTION_DISK_FRACTION = Math.fround(0.1)

type Resources = Readonly<Record<string, string>>
export const getNodeCapacity = ({ capacity }: Pick<KubeletInput, 'capacity'>): Resources => ({
  'hugepages-1Gi': '0',
  'hugepages-2Mi': '0',
  ...capacity,
})
export function computeNodeAllocatable(input: Pick<KubeletInput, 'capacity' | 'allocatable'>): Resources {
  if (input.allocatable !== undefined) return input.allocatable
  const { memory, 'ephemeral-storage': disk, ...rest } = getNodeCapacity(input)
  const bytes = parseQuantityValue(disk)
  return {
    ...rest,
    ...(disk === undefined ? {} : { 'ephemeral-storage': String(bytes - Math.floor(bytes * EVICTION_DISK_FRACTION)) }),
    ...(memory === undefined
      ? {}
      : { memory: `${Math.max(0, Math.floor(parseQuantityValue(memory) / 1_024) - EVICTION_MEMORY_KI)}Ki` }),
  }
}

export const buildNodeResources = (input: KubeletInput): core.NodeStatus => ({
  allocatable: computeNodeAllocatable(input),
  capacity: getNodeCapacity(input),
})

interface ConditionFields {
  readonly type: string
  readonly status: 'True' | 'False'
  readonly reason: string
  readonly message: string
}
const PRESSURE_CONDITIONS: readonly ConditionFields[] = [
  {
    type: 'MemoryPressure',
    status: 'False',
    reason: 'KubeletHasSufficientMemory',
    message: 'kubelet has sufficient memory available',
  },
  {
    type: 'DiskPressure',
    status: 'False',
    reason: 'KubeletHasNoDiskPressure',
    message: 'kubelet has no disk pressure',
  },
  {
    type: 'PIDPressure',
    status: 'False',
    reason: 'KubeletHasSufficientPID',
    message: 'kubelet has sufficient PID available',
  },
]
const UNDER_PRESSURE: Readonly<Record<string, Omit<ConditionFields, 'type'>>> = {
  MemoryPressure: {
    status: 'True',
    reason: 'KubeletHasInsufficientMemory',
    message: 'kubelet has insufficient memory available',
  },
  DiskPressure: { status: 'True', reason: 'KubeletHasDiskPressure', message: 'kubelet has disk pressure' },
}
/** The Ready condition's message at registration, before any health check has run. */
export const INITIAL_NODE_NOT_READY_MESSAGE = 'CSINode is not yet initialized'

export const listNodeProblems = (runtimeProblems: readonly string[], isShuttingDown: boolean): readonly string[] =>
  isShuttingDown ? [...runtimeProblems, 'node is shutting down'] : runtimeProblems

function buildReadyCondition(problems: readonly string[]): ConditionFields {
  if (problems.length === 0) {
    return { type: 'Ready', status: 'True', reason: 'KubeletReady', message: 'kubelet is posting ready status' }
  }
  const message = problems.length === 1 ? (problems[0] as string) : `[${problems.join(', ')}]`
  return { type: 'Ready', status: 'False', reason: 'KubeletNotReady', message }
}

/** Builds the Node's conditions, preserving `lastTransitionTime` for those whose status is unchanged. */
export function buildNodeConditions(
  problems: readonly string[],
  previous: readonly core.NodeCondition[],
  at: number,
  pressure: readonly string[] = [],
): core.NodeCondition[] {
  const now = formatRfc3339(at)
  const pressureConditions = PRESSURE_CONDITIONS.map((condition) =>
    pressure.includes(condition.type) ? { ...condition, ...UNDER_PRESSURE[condition.type] } : condition,
  )
  return [...pressureConditions, buildReadyCondition(problems)].map((condition) => {
    const old = previous.find(({ type }) => type === condition.type)
    const unchanged = old?.status === condition.status && old.lastTransitionTime !== undefined
    return {
      ...condition,
      lastHeartbeatTime: now,
      lastTransitionTime: unchanged ? (old.lastTransitionTime as string) : now,
    }
  })
}

/** The host identifiers reported in the Node's `status.nodeInfo`. */
export type NodeSystemIds = Pick<core.NodeSystemInfo, 'bootID' | 'machineID' | 'systemUUID'>

const listNodeAddresses = (input: KubeletInput): core.NodeAddress[] => [
  { address: input.hostIP, type: 'InternalIP' },
  { address: input.node, type: 'Hostname' },
]

export function buildNodeStatus(
  input: KubeletInput,
  ids: NodeSystemIds,
  conditions: core.NodeCondition[],
  features: Features,
): core.NodeStatus {
  const version = getGitVersion(features.release)
  return {
    ...(!input.externalCloudProvider && { addresses: listNodeAddresses(input) }),
    ...buildNodeResources(input),
    conditions,
    daemonEndpoints: { kubeletEndpoint: { Port: 10_250 } },
    nodeInfo: {
      architecture: 'amd64',
      ...ids,
      containerRuntimeVersion: CONTAINER_RUNTIMES[parseRuntimeName(input.runtime)].getVersion(features.release),
      kernelVersion: KERNEL_VERSION,
      kubeProxyVersion: isEnabled(features, 'DisableNodeKubeProxyVersion') ? '' : version,
      kubeletVersion: version,
      operatingSystem: 'linux',
      osImage: 'Debian GNU/Linux 12 (bookworm)',
    },
  }
}

export const getDefaultNodeLabels = (node: string): Readonly<Record<string, string>> => ({
  'beta.kubernetes.io/arch': 'amd64',
  'beta.kubernetes.io/os': 'linux',
  'kubernetes.io/arch': 'amd64',
  'kubernetes.io/hostname': node,
  'kubernetes.io/os': 'linux',
})

export const buildInitialNode = (input: KubeletInput, ids: NodeSystemIds, at: number, features: Features): Node => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: {
    name: input.node,
    labels: { ...getDefaultNodeLabels(input.node), ...input.labels },
    annotations: {
      'volumes.kubernetes.io/controller-managed-attach-detach': 'true',
      ...(input.externalCloudProvider && { [PROVIDED_NODE_IP_ANNOTATION]: input.hostIP }),
    },
  },
  spec: input.taints.length === 0 ? {} : { taints: [...input.taints] },
  status: {
    addresses: listNodeAddresses(input),
    ...buildNodeStatus(input, ids, buildNodeConditions([INITIAL_NODE_NOT_READY_MESSAGE], [], at), features),
  },
})

/** Builds the Node's `status.images`: the 50 largest images (`nodeStatusMaxImages`), each with at most five names. */
export const toNodeStatusImages = (images: readonly Image[]): core.ContainerImage[] =>
  [...images]
    .sort((a, b) => b.sizeBytes - a.sizeBytes || compareStrings(a.id, b.id))
    .slice(0, 50)
    .map(({ imageRef, repoTags, sizeBytes }) => ({
      names: [...(imageRef.includes('@') ? [imageRef] : []), ...repoTags].slice(0, 5),
      sizeBytes,
    }))
