/** Queries on workloads and their pods that the experiments share. */

import { formatSeconds } from '#actor-model/options/duration'
import { formatObjectId } from '#api/assumptions/assumption'
import { findResourceByKind } from '#api/schema/schema'
import { matchesLabelSet, matchesNodeSelectorTerms } from '#api/selectors/selector'
import type { RequestFailure } from '#machines/container/network/types'
import {
  type ApiObject,
  type core,
  isTerminating,
  type Job,
  type Node,
  objectKey,
  type Pod,
  type PodDisruptionBudget,
} from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import type { ObjectReader } from '#runtime/cluster-state/queries/object-reader'
import { getArguments, getPodSpec, listContainers, selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import { declaresPort } from '#runtime/cluster-state/queries/ports'
import type { ResourceTypes } from '#runtime/cluster-state/queries/resource-types'
import { isReady } from '#runtime/cluster-state/queries/views'
import { countReplicas, getController, type Workload } from '#runtime/cluster-state/queries/workloads'
import { getNodesFromClusterDump } from '#runtime/cluster-state/topology/dump'
import { isScaleTarget } from '#runtime/lint/references/autoscalers'

export { countRestarts } from '#runtime/cluster-state/queries/pod-view'

/** The part of a cluster that can be read without changing it. */
export type ClusterView = Pick<
  Cluster,
  'assumptions' | 'events' | 'exists' | 'explainScheduling' | 'get' | 'node' | 'now' | 'options' | 'revision' | 'system'
> & {
  /** The published type of `Cluster` lacks this member, so it cannot be picked. */
  readonly reader: ObjectReader
}

export const WORKLOAD_KINDS = ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet', 'Job', 'CronJob', 'Pod']

/** Returns the object's controlling owner as `Kind/namespace/name`, if it has one. */
export function getControllerId(object: ApiObject): string | undefined {
  const owner = getController(object)
  return owner && formatObjectId(owner.kind, { ...object.metadata, name: owner.name })
}

export const getResource = (cluster: ClusterView, { apiVersion, kind }: ApiObject): string | undefined =>
  findResourceByKind(cluster.reader.profile, apiVersion, kind)?.name
/** Finds the stored version of a manifest's object. There is none if the cluster does not serve its kind. */
export function findStored(cluster: ClusterView, object: ApiObject): ApiObject | undefined {
  const resource = getResource(cluster, object)
  return resource ? cluster.reader.find(resource, object.metadata.name, object.metadata.namespace) : undefined
}
/** Returns `resource/name`, as kubectl commands take it. */
export const toReference = ({ kind, metadata }: ApiObject): string => `${kind.toLowerCase()}/${metadata.name}`

export const getCommandLine = (container: core.Container): string => getArguments(container).join(' ')
export const getDesiredReplicas = ({ object }: Workload): number =>
  object.kind === 'Pod' ? 1 : countReplicas(object).desired
export const isLongRunning = (workload: Workload): boolean =>
  workload.object.kind !== 'Job' && workload.pods.some(isReady)
export const supportsRollouts = ({ object }: Workload): boolean =>
  ['Deployment', 'StatefulSet', 'DaemonSet'].includes(object.kind)

/** Whether the pod's node is powered on. The API shows a pod on a dead node as Ready until the loss is detected. */
export const isOnLiveNode = ({ system }: ClusterView, { spec: { nodeName = '' } }: Pod): boolean =>
  !system.hosts.includes(nodeName) || system.isUp(nodeName)
export const isServing = (cluster: ClusterView, pod: Pod): boolean =>
  isReady(pod) && !isTerminating(pod) && isOnLiveNode(cluster, pod)

export const findDenyingPolicy = (cluster: ClusterView, { policies }: RequestFailure) =>
  cluster.get('netpol').find((policy) => policies?.includes(objectKey(policy)))

export const listDisruptionBudgets = (cluster: ClusterView, pod: Pod): PodDisruptionBudget[] =>
  cluster.get('pdb', { namespace: pod.metadata.namespace }).filter((budget) => selectsPod(budget, pod))

export const formatRoundedSeconds = (ms: number): string =>
  ms < 10_000 ? formatSeconds(ms, 1) : formatSeconds(Math.round(ms / 1_000) * 1_000, 0)

export const listAutoscalers = (cluster: ClusterView, { object }: Workload) =>
  cluster.get('hpa', { namespace: object.metadata.namespace }).filter((autoscaler) => isScaleTarget(autoscaler, object))

/** The number of replicas that remain when the workload is idle. */
export const getFewestReplicas = (cluster: ClusterView, workload: Workload): number =>
  Math.min(getDesiredReplicas(workload), ...listAutoscalers(cluster, workload).map(({ spec }) => spec.minReplicas ?? 1))

/** Returns the `host:port` at which a Service reaches the pod, unless the pod lacks the named port. */
export function getEndpoint({ spec, status }: Pod, targetPort: number | string): string | undefined {
  const declared = listContainers(spec).flatMap(({ ports = [] }) => ports)
  const port =
    typeof targetPort === 'number' ? targetPort : declared.find(({ name }) => name === targetPort)?.containerPort
  return port && status?.podIP ? `${status.podIP}:${port}` : undefined
}

/** Returns the container that serves the port, if it has neither a readiness probe nor a startup probe. */
export function findUnprobedServer({ containers }: core.PodSpec, port: number | string): core.Container | undefined {
  const declaring = containers.find((container) => declaresPort(container, port))
  const candidates = declaring ? [declaring] : containers
  return candidates.some(({ readinessProbe, startupProbe }) => readinessProbe ?? startupProbe)
    ? undefined
    : candidates[0]
}

/** Finds an object by a name from a manifest. That name may be empty or malformed, which `cluster.get` refuses. */
export function findReferencedObject<R extends keyof ResourceTypes>(
  { reader }: ClusterView,
  resource: R,
  name: string | undefined,
  namespace?: string,
): ResourceTypes[R] | undefined {
  if (name === undefined) return undefined
  return reader.find(resource, name, namespace) as ResourceTypes[R] | undefined
}

export const getZone = (cluster: ClusterView, node?: string): string =>
  findReferencedObject(cluster, 'nodes', node)?.metadata.labels?.['topology.kubernetes.io/zone'] ?? ''

/** Lists the nodes that match the workload's node selector and required node affinity. */
export function listSelectedNodes(cluster: ClusterView, workload: Workload): Node[] {
  const { nodeSelector = {}, affinity } = getPodSpec(workload)
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms
  return cluster
    .get('nodes')
    .filter(
      (node) =>
        matchesLabelSet(nodeSelector, node.metadata.labels) && (!terms || matchesNodeSelectorTerms(terms, node)),
    )
}

/** Whether it takes more than one drain to evict all of the workload's pods. */
export const spansNodes = ({ object, pods }: Workload): boolean =>
  object.kind !== 'DaemonSet' && new Set(pods.map(({ spec }) => spec.nodeName)).size > 1

/** Whether the nodes come from the user's node pools or cluster dump, rather than from the simulator's defaults. */
export const hasDescribedNodes = ({ options }: ClusterView): boolean =>
  options.nodePools.length > 0 || getNodesFromClusterDump(options.objects).size > 0

/** Returns the ID of the Job that the check creates to test a CronJob. */
export const getTrialJobId = ({ metadata }: ApiObject): string =>
  formatObjectId('Job', { ...metadata, name: `${metadata.name}-check` })

/** Finds a Job with ttlSecondsAfterFinished whose name appears in the command of one of the init containers. */
export function findExpiringJob(workloads: readonly Workload[], workload: Workload): Job | undefined {
  const words = (getPodSpec(workload).initContainers ?? []).flatMap((each) => getCommandLine(each).split(/[^\w.-]+/))
  return workloads
    .map(({ object }) => object as Job)
    .filter(({ kind, metadata }) => kind === 'Job' && metadata.namespace === workload.object.metadata.namespace)
    .find(({ metadata, spec }) => spec?.ttlSecondsAfterFinished !== undefined && words.includes(metadata.name))
}
