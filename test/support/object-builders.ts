/** Object builders, user actions and kubelet reactors for convergence tests. */

import { formatRfc3339, formatRfc3339Micro } from '#base/time/time'
import { buildCreateRequest, buildDeleteRequest, buildPatchRequest, buildUpdateRequest } from '#client/requests'
import type { ApiRequest, RequestOptions, Subresource } from '#protocol/api'
import type { ApiObject, Lease, Node, Pod, ResourceName } from '#protocol/objects'
import { makePod } from '#test/support/make-pod'
import { TEST_ADMIN_USER } from './convergence/script.ts'
import type { ConvergenceTestUserAction, Reactor } from './convergence/types.ts'

type Fields = Readonly<Record<string, unknown>>
const USER = TEST_ADMIN_USER

export const makeObject = (apiVersion: string, kind: string, name: string, rest: Fields = {}): ApiObject => {
  const { metadata, ...others } = rest
  return { apiVersion, kind, metadata: { name, ...(metadata as object) }, ...others } as ApiObject
}
/** Builds an object in the namespace `default`. */
export const makeNamespacedObject = (apiVersion: string, kind: string, name: string, rest: Fields = {}): ApiObject =>
  makeObject(apiVersion, kind, name, { ...rest, metadata: { namespace: 'default', ...(rest['metadata'] as object) } })

interface ActionTarget {
  readonly resource: ResourceName
  readonly name: string
  readonly namespace?: string
}
const DEFAULT = { namespace: 'default' }

type Precondition = NonNullable<ConvergenceTestUserAction['when']>
const makeAction = (
  description: string,
  request: ConvergenceTestUserAction['request'],
  when?: Precondition,
): ConvergenceTestUserAction => ({
  description,
  request,
  ...(when ? { when } : {}),
})

export const createObjectAction = (
  resource: ResourceName,
  body: ApiObject,
  when?: Precondition,
): ConvergenceTestUserAction => {
  const { name, namespace } = body.metadata
  return makeAction(
    `create ${resource} ${name}`,
    () => buildCreateRequest(USER, { resource, name, namespace }, body),
    when,
  )
}
export const patchObjectAction = (
  target: ActionTarget,
  body: Fields,
  when?: Precondition,
  subresource?: Subresource,
): ConvergenceTestUserAction =>
  makeAction(
    `patch ${target.resource} ${target.name}`,
    () => buildPatchRequest(USER, { ...DEFAULT, ...target, ...(subresource ? { subresource } : {}) }, 'merge', body),
    when,
  )
export const deleteObjectAction = (
  target: ActionTarget,
  when?: Precondition,
  options?: RequestOptions,
): ConvergenceTestUserAction =>
  makeAction(
    `delete ${target.resource} ${target.name}`,
    () => buildDeleteRequest(USER, { ...DEFAULT, ...target }, options),
    when,
  )
/** Spread this into the target of an action on a cluster-scoped resource. */
export const CLUSTER_SCOPED = { namespace: '' }

/** Builds a pod that is running and ready with the given IP by default. */
export const makePodWithIp = (
  name: string,
  ip: string,
  rest: Fields = {},
  status: Fields = makeRunningPodStatus(ip),
): ApiObject =>
  makePod(name, {
    metadata: { ...DEFAULT, ...(rest['metadata'] as object) },
    spec: { containers: [{ name: 'c', image: 'i' }], ...(rest['spec'] as object) },
    status,
  })
const meta = ({ metadata = {} }: Fields): Fields => ({ metadata })

const LONG_AGO = '2025-12-31T23:00:00Z'
const condition = (type: string, status: string, reason = '', message = ''): Fields => ({
  ...{ type, status, lastTransitionTime: LONG_AGO, lastHeartbeatTime: LONG_AGO },
  ...(reason === '' ? {} : { reason, message }),
})
export const makeRunningPodStatus = (podIP: string): Fields => ({
  ...{ phase: 'Running', podIP, podIPs: [{ ip: podIP }], startTime: LONG_AGO },
  conditions: [condition('Ready', 'True'), condition('ContainersReady', 'True')],
})

/** Acts as the kubelets: pending pods become ready immediately, and terminating pods are removed immediately. */
export const podLifecycleReactor: Reactor = (cluster) =>
  cluster.get<Pod>('pods').flatMap((current): readonly ApiRequest[] => {
    const { name, namespace, deletionTimestamp, uid = '' } = current.metadata
    const target = { resource: 'pods', name, namespace }
    if (deletionTimestamp !== undefined)
      return [buildDeleteRequest(USER, target, { gracePeriodSeconds: 0, preconditions: { uid } })]
    if (current.status?.phase !== 'Pending') return []
    return [
      buildPatchRequest(USER, { ...target, subresource: 'status' }, 'merge', {
        status: makeRunningPodStatus('10.244.9.9'),
      }),
    ]
  })

const HEALTHY = [
  condition('MemoryPressure', 'False', 'KubeletHasSufficientMemory', 'fine'),
  condition('DiskPressure', 'False', 'KubeletHasNoDiskPressure', 'fine'),
  condition('PIDPressure', 'False', 'KubeletHasSufficientPID', 'fine'),
  condition('Ready', 'True', 'KubeletReady', 'kubelet is posting ready status'),
]
const NODE_CAPACITY = { cpu: '4', memory: '8Gi', pods: '110' }
export const makeNode = (name: string, rest: Fields = {}): ApiObject =>
  makeObject('v1', 'Node', name, {
    ...{ spec: rest['spec'] ?? {}, ...meta(rest) },
    status: { capacity: NODE_CAPACITY, allocatable: NODE_CAPACITY, conditions: HEALTHY },
  })

/** Acts as the kubelets of these nodes: renews their Leases every ten seconds and restores their healthy conditions. */
export const createNodeHeartbeatReactor =
  (...names: readonly string[]): Reactor =>
  (cluster) => {
    const clock = cluster.system.clock('cp-1')
    return names.flatMap((name) => [
      ...renewLease(cluster, name, clock),
      ...reportNodeStatus(cluster.get<Node>('nodes', name), clock),
    ])
  }

type ReactorCluster = Parameters<Reactor>[0]
function renewLease(cluster: ReactorCluster, name: string, clock: number): readonly ApiRequest[] {
  const target = { resource: 'leases.coordination.k8s.io', namespace: 'kube-node-lease', name }
  const existing = cluster.get<Lease>('leases', name, { namespace: 'kube-node-lease' })
  const renewTime = formatRfc3339Micro(clock - (clock % 10_000))
  if (existing?.spec?.renewTime === renewTime) return []
  const spec = { holderIdentity: name, leaseDurationSeconds: 40, renewTime }
  if (existing !== undefined) return [buildUpdateRequest(USER, target, { ...existing, spec })]
  return [
    buildCreateRequest(
      USER,
      target,
      makeObject('coordination.k8s.io/v1', 'Lease', name, { metadata: { namespace: target.namespace }, spec }),
    ),
  ]
}

function reportNodeStatus(existing: Node | undefined, clock: number): readonly ApiRequest[] {
  const isHealthy = existing?.status?.conditions?.every(
    ({ type, status }) => (status === 'True') === (type === 'Ready'),
  )
  if (existing === undefined || isHealthy === true) return []
  const now = formatRfc3339(clock)
  const conditions = HEALTHY.map((healthy) => ({ ...healthy, lastTransitionTime: now, lastHeartbeatTime: now }))
  return [
    buildPatchRequest(USER, { resource: 'nodes', name: existing.metadata.name, subresource: 'status' }, 'merge', {
      status: { conditions },
    }),
  ]
}
