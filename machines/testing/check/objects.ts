/** Queries on workloads and their pods that the experiments share. */
import { formatObjectId } from '#api/assumptions/assumption'
import { findResourceByKind } from '#api/schema/schema'
import { matchesLabelSelector, matchesLabelSet } from '#api/selectors/selector'
import type { Cluster } from '#cluster/cluster'
import { isReady } from '#cluster/queries/views'
import { countReplicas, getContainerStatuses, type Workload } from '#cluster/queries/workloads'
import type { ApiObject, core, Deployment, Pod, PodDisruptionBudget, Service } from '#protocol/objects'

export const getId = ({ kind, metadata }: ApiObject): string => formatObjectId(kind, metadata)
export const getNamespace = ({ metadata }: ApiObject) => ({ namespace: metadata.namespace ?? 'default' })

export const getResource = (cluster: Cluster, { apiVersion, kind }: ApiObject): string | undefined =>
  findResourceByKind(cluster.profile, apiVersion, kind)?.name
/** Returns `resource/name`, as kubectl commands take it. */
export const toReference = ({ kind, metadata }: ApiObject): string => `${kind.toLowerCase()}/${metadata.name}`

export const getPodSpec = ({ object }: Workload): core.PodSpec =>
  (object as Deployment).spec.template?.spec ?? (object as Pod).spec
export const listContainers = ({ initContainers = [], containers }: core.PodSpec): core.Container[] => [
  ...initContainers,
  ...containers,
]
export const getDesiredReplicas = ({ object }: Workload): number =>
  object.kind === 'Pod' ? 1 : countReplicas(object).desired
export const isLongRunning = (workload: Workload): boolean =>
  workload.object.kind !== 'Job' && workload.pods.some(isReady)
export const hasRollouts = ({ object }: Workload): boolean =>
  ['Deployment', 'StatefulSet', 'DaemonSet'].includes(object.kind)
export const countRestarts = (pod: Pod): number =>
  getContainerStatuses(pod).reduce((sum, { restartCount }) => sum + restartCount, 0)
export const isTerminating = ({ metadata }: ApiObject): boolean => metadata.deletionTimestamp !== undefined

/** The API reports a pod on a dead node as Ready until the loss is detected. */
export const isOnLiveNode = ({ system }: Cluster, { spec: { nodeName = '' } }: Pod): boolean =>
  !system.hosts.includes(nodeName) || system.isUp(nodeName)
export const isServing = (cluster: Cluster, pod: Pod): boolean =>
  isReady(pod) && !isTerminating(pod) && isOnLiveNode(cluster, pod)

export const selectsPod = ({ metadata, spec: { selector } }: Service, pod: Pod): boolean =>
  selector !== undefined &&
  metadata.namespace === pod.metadata.namespace &&
  matchesLabelSet(selector, pod.metadata.labels)

export const listBudgets = (cluster: Cluster, pod: Pod): PodDisruptionBudget[] =>
  cluster
    .get('pdb', pod.metadata.namespace)
    .filter(({ spec }) => spec?.selector && matchesLabelSelector(spec.selector, pod.metadata.labels))

export const formatSeconds = (ms: number): string => `${(ms / 1_000).toFixed(ms < 10_000 ? 1 : 0)}s`
