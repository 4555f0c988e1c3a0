/** Reads the recorded decisions of kube-scheduler v1.32.5 and applies the defaults that the API server would. */
import { join } from 'node:path'
import {
  EMPTY_SCHEDULER_CACHE,
  type SchedulerCache,
  upsertCachedNode,
  upsertCachedPod,
} from '#machines/control-plane/kube-scheduler/cache/cache'
import { handleInformerChanges } from '#machines/control-plane/kube-scheduler/event-handlers'
import { DEFAULT_SCHEDULER_PROFILE } from '#machines/control-plane/kube-scheduler/framework/profile'
import { addNominatedPod } from '#machines/control-plane/kube-scheduler/queue/nominations'
import { EMPTY_SCHEDULING_QUEUE } from '#machines/control-plane/kube-scheduler/queue/queue'
import type { ApiObject, core, Namespace, Node, Pod, Service } from '#protocol/objects'
import { createListEvent } from '#test/support/fixtures/scheduler'
import { readJsonLines } from '../recording-files.ts'

export type RecordedFilterRejection = readonly [
  plugin: string,
  code: string,
  reasons: readonly string[],
  nodes: readonly string[],
]
export interface RecordedSchedulingDecision {
  readonly preEnqueue?: { readonly plugin: string; readonly code: string; readonly reasons: readonly string[] }
  readonly preFilter?: {
    readonly active?: readonly string[]
    readonly nodes?: readonly string[]
    readonly status?: { readonly plugin: string; readonly code: string; readonly reasons: readonly string[] }
  }
  readonly filter?: readonly RecordedFilterRejection[]
  /** The rejections that later plugins would have returned for nodes that were already rejected. */
  readonly alsoRejects?: readonly RecordedFilterRejection[]
  readonly feasible?: readonly string[]
  readonly scores?: Readonly<Record<string, { readonly raw: number | number[]; readonly norm?: number | number[] }>>
  readonly total?: number | readonly number[]
  readonly best?: readonly string[]
  readonly message?: string
  readonly unschedulablePlugins?: readonly string[]
  readonly admittedAffinity?: core.Affinity
  readonly viaNominatedNode?: boolean
  readonly postFilter?: RecordedPostFilterResult
}
export interface RecordedPostFilterResult {
  readonly code: string
  readonly mode?: string
  readonly nominated?: readonly string[]
  readonly candidates?: Readonly<
    Record<string, { readonly victims: readonly string[]; readonly pdbViolations?: number }>
  >
  readonly noHelp?: readonly RecordedFilterRejection[]
  readonly ineligible?: string
  readonly clearsNominationOf?: readonly string[]
}
export interface SchedulerRecord {
  readonly name: string
  readonly config?: unknown
  readonly cluster: Readonly<Record<string, readonly ApiObject[]>>
  readonly pods: readonly Pod[]
  readonly expect: Readonly<Record<string, RecordedSchedulingDecision>>
}

export const readSchedulerRecords = <R extends SchedulerRecord>(
  folder: string,
  file: string,
): readonly R[] | undefined => readJsonLines<R>(join(folder, 'scheduler/cases', `${file}.jsonl`))

/**
 * Builds the scheduler cache from a record, adding nodes and then pods in recorded order. Pending pods contribute only
 * their nominations.
 */
export function buildRecordedSchedulerCache({ cluster, pods }: SchedulerRecord): SchedulerCache {
  let cache: SchedulerCache = EMPTY_SCHEDULER_CACHE
  for (const [list, resource] of RESOURCES_BY_LIST)
    cache = handleInformerChanges(
      { cache, queue: EMPTY_SCHEDULING_QUEUE },
      createListEvent(
        resource,
        (cluster[list] ?? []).map((object) => withDefaultNamespace(list, object)) as (Namespace | Service)[],
      ),
      { profiles: [DEFAULT_SCHEDULER_PROFILE], at: 0 },
    ).cache
  for (const node of cluster['nodes'] ?? []) cache = upsertCachedNode(cache, node as Node)
  const nominatedPods = Array.isArray(pods) ? pods.filter(({ status }) => status?.nominatedNodeName !== undefined) : []
  for (const pod of [...(cluster['pods'] ?? []), ...nominatedPods]) {
    const defaulted = applyRecordedPodDefaults(pod as Pod, mergeAffinityLabelKeys(pod as Pod))
    const isTerminal = ['Succeeded', 'Failed'].includes(defaulted.status?.phase ?? '')
    if (isTerminal) continue
    if (defaulted.spec.nodeName !== undefined) cache = upsertCachedPod(cache, defaulted)
    else cache = { ...cache, nominations: addNominatedPod(cache.nominations, defaulted) }
  }
  return cache
}
const RESOURCES_BY_LIST: readonly (readonly [string, string])[] = [
  ['namespaces', 'namespaces'],
  ['services', 'services'],
  ['replicaSets', 'replicasets.apps'],
  ['statefulSets', 'statefulsets.apps'],
  ['replicationControllers', 'replicationcontrollers'],
  ['podDisruptionBudgets', 'poddisruptionbudgets.policy'],
  ['persistentVolumes', 'persistentvolumes'],
  ['persistentVolumeClaims', 'persistentvolumeclaims'],
  ['storageClasses', 'storageclasses.storage.k8s.io'],
  ['csiNodes', 'csinodes.storage.k8s.io'],
  ['csiDrivers', 'csidrivers.storage.k8s.io'],
  ['csiStorageCapacities', 'csistoragecapacities.storage.k8s.io'],
  ['volumeAttachments', 'volumeattachments.storage.k8s.io'],
]
const CLUSTER_SCOPED = [
  'namespaces',
  'persistentVolumes',
  'storageClasses',
  'csiNodes',
  'csiDrivers',
  'volumeAttachments',
]
const withDefaultNamespace = (list: string, object: ApiObject): ApiObject =>
  CLUSTER_SCOPED.includes(list) || object.metadata.namespace !== undefined
    ? object
    : { ...object, metadata: { ...object.metadata, namespace: 'default' } }

/**
 * Merges `matchLabelKeys` and `mismatchLabelKeys` into the label selectors of pod affinity terms, as the API server
 * does.
 */
function mergeAffinityLabelKeys({ spec, metadata }: Pod): core.Affinity | undefined {
  if (spec.affinity === undefined) return undefined
  const labels = metadata.labels ?? {}
  const mergeTerm = (term: core.PodAffinityTerm): core.PodAffinityTerm => {
    const { matchLabelKeys = [], mismatchLabelKeys = [] } = term as unknown as Record<string, string[] | undefined>
    const requirements = [
      ...matchLabelKeys.map((key) => ({ key, operator: 'In' })),
      ...mismatchLabelKeys.map((key) => ({ key, operator: 'NotIn' })),
    ].flatMap(({ key, operator }) => (labels[key] === undefined ? [] : [{ key, operator, values: [labels[key]] }]))
    if (term.labelSelector === undefined || requirements.length === 0) return term
    const matchExpressions = [...(term.labelSelector.matchExpressions ?? []), ...requirements]
    return { ...term, labelSelector: { ...term.labelSelector, matchExpressions } } as core.PodAffinityTerm
  }
  const mergeRules = (affinity: core.PodAffinity | undefined) =>
    affinity && {
      requiredDuringSchedulingIgnoredDuringExecution:
        affinity.requiredDuringSchedulingIgnoredDuringExecution?.map(mergeTerm),
      preferredDuringSchedulingIgnoredDuringExecution: affinity.preferredDuringSchedulingIgnoredDuringExecution?.map(
        ({ podAffinityTerm, weight }) => ({ weight, podAffinityTerm: mergeTerm(podAffinityTerm) }),
      ),
    }
  const { podAffinity, podAntiAffinity } = spec.affinity
  return {
    ...spec.affinity,
    podAffinity: mergeRules(podAffinity),
    podAntiAffinity: mergeRules(podAntiAffinity),
  } as core.Affinity
}

/** Applies the API server's pod defaults that affect scheduling. */
export function applyRecordedPodDefaults(pod: Pod, affinity?: core.Affinity): Pod {
  const { spec } = pod
  const hostNetwork = spec.hostNetwork === true
  const namespace = pod.metadata.namespace ?? 'default'
  const defaultContainers = (containers: core.Container[] = []) =>
    containers.map((container) => defaultContainer(container, hostNetwork))
  return {
    ...pod,
    metadata: { ...pod.metadata, namespace, uid: pod.metadata.uid ?? `${namespace}-${pod.metadata.name}` },
    spec: {
      ...spec,
      ...(affinity === undefined ? {} : { affinity }),
      containers: defaultContainers(spec.containers),
      ...(spec.initContainers === undefined ? {} : { initContainers: defaultContainers(spec.initContainers) }),
    },
  } as Pod
}

function defaultContainer(container: core.Container, hostNetwork: boolean): core.Container {
  const { resources, ports } = container
  const requests = { ...(resources?.limits as object), ...(resources?.requests as object) }
  return {
    ...container,
    resources: { ...resources, requests },
    ...(ports === undefined ? {} : { ports: ports.map((port) => defaultHostPort(port, hostNetwork)) }),
  } as core.Container
}
const defaultHostPort = (port: core.ContainerPort, hostNetwork: boolean): core.ContainerPort =>
  hostNetwork ? { ...port, hostPort: port.hostPort ?? port.containerPort } : port
