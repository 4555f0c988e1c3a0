/**
 * The queue of pod stages to apply, with the managed nodes and their IP pools (pkg/kwok/controllers/pod_controller.go).
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import { emptyFifo, type Fifo, popFifo, pushFifo } from '#client/util/fifo'
import type { KwokPodStage, KwokStageDue } from '#protocol/kwok'
import { objectKey, type Pod } from '#protocol/objects'
import { allocatePodIp, createPodIpPool, markPodIpUsed, type PodIpPool, releasePodIp } from './ip-pool.ts'
import { buildPodCompleteStatus, buildPodReadyStatus, matchKwokPodStage } from './stages.ts'

/** A pod and the stage that it matched when it was observed. */
export interface QueuedKwokPodStage {
  readonly pod: Pod
  readonly stage: KwokPodStage
  readonly retries: number
}
/** The addresses of a node that this kwok instance manages. */
export interface KwokManagedNodeNetwork {
  readonly hostIP: string
  readonly podCIDR: string | undefined
}
export interface KwokPodStageQueue {
  /** The pod CIDR for nodes that have none (`--cidr`). */
  readonly cidr: string
  readonly managedNodes: SortedMap<KwokManagedNodeNetwork>
  readonly pools: SortedMap<PodIpPool>
  /** Pod keys in arrival order. Keys without an entry in `jobs` are skipped. */
  readonly order: Fifo<string>
  readonly jobs: SortedMap<QueuedKwokPodStage>
  /** The jobs that workers are applying, kept for retries. */
  readonly inFlight: SortedMap<QueuedKwokPodStage>
}

export const createKwokPodStageQueue = (cidr: string): KwokPodStageQueue => ({
  cidr,
  managedNodes: SortedMap.of(),
  pools: SortedMap.of(),
  order: emptyFifo(),
  jobs: SortedMap.of(),
  inFlight: SortedMap.of(),
})

/** Queues the pod's current stage, replacing any pending one. Pods on unmanaged nodes are ignored. */
export function enqueueKwokPodStage(state: KwokPodStageQueue, pod: Pod): KwokPodStageQueue {
  if (!state.managedNodes.has(pod.spec.nodeName ?? '')) return state
  const stage = matchKwokPodStage(pod)
  const pending = state.jobs.get(objectKey(pod))
  if (stage === undefined || pending?.pod.metadata.resourceVersion === pod.metadata.resourceVersion) return state
  return enqueue(state, { pod, stage, retries: 0 })
}

/** Drops the pending stage of a deleted pod and releases its IP. */
export function removePodFromKwokStageQueue(state: KwokPodStageQueue, pod: Pod): KwokPodStageQueue {
  const node = state.managedNodes.get(pod.spec.nodeName ?? '')
  if (node === undefined) return state
  const next = { ...state, jobs: state.jobs.delete(objectKey(pod)) }
  const ip = pod.status?.podIP ?? ''
  if (ip === '' || pod.spec.hostNetwork === true) return next
  return withPool(next, node, (pool) => releasePodIp(pool, ip))
}

/** Requeues a failed job unless a newer one is pending for the pod. */
export const requeueKwokPodStage = (
  state: KwokPodStageQueue,
  key: string,
  job: QueuedKwokPodStage,
): KwokPodStageQueue => (state.jobs.has(key) ? state : enqueue(state, job))

function enqueue(state: KwokPodStageQueue, job: QueuedKwokPodStage): KwokPodStageQueue {
  const key = objectKey(job.pod)
  const order = state.jobs.has(key) ? state.order : pushFifo(state.order, key)
  return { ...state, order, jobs: state.jobs.set(key, job) }
}

/** Takes the oldest job and renders its status patch. Returns undefined if the queue is empty. */
export function dequeueKwokPodStage(
  state: KwokPodStageQueue,
  at: number,
): readonly [due: KwokStageDue, state: KwokPodStageQueue] | undefined {
  let rest = state
  for (let next = popFifo(rest.order); next !== undefined; next = popFifo(rest.order)) {
    const [key, order] = next
    const job = rest.jobs.get(key)
    rest = { ...rest, order, jobs: rest.jobs.delete(key) }
    const node = job === undefined ? undefined : rest.managedNodes.get(job.pod.spec.nodeName ?? '')
    if (job === undefined || node === undefined) continue
    const [status, updated] = renderStatusPatch(rest, node, job, at)
    const { pod, stage } = job
    return [
      { type: 'stage.due', key, pod, stage, status },
      { ...updated, inFlight: updated.inFlight.set(key, job) },
    ]
  }
  return undefined
}

function renderStatusPatch(
  state: KwokPodStageQueue,
  node: KwokManagedNodeNetwork,
  { pod, stage }: QueuedKwokPodStage,
  at: number,
): readonly [object | undefined, KwokPodStageQueue] {
  if (stage === 'pod-delete') return [undefined, state]
  if (stage === 'pod-complete') return [buildPodCompleteStatus(pod, at), markPodIp(state, node, pod)]
  const { hostIP } = node
  if (pod.spec.hostNetwork === true) return [buildPodReadyStatus(pod, hostIP, hostIP, at), state]
  const [ip, pool] = allocatePodIp(getPool(state, node))
  return [buildPodReadyStatus(pod, hostIP, ip, at), { ...state, pools: state.pools.set(pool.cidr, pool) }]
}

/** Reserves the IP that the pod already has (`markPodIP`). */
const markPodIp = (state: KwokPodStageQueue, node: KwokManagedNodeNetwork, { status }: Pod): KwokPodStageQueue =>
  status?.podIP === undefined ? state : withPool(state, node, (pool) => markPodIpUsed(pool, status.podIP ?? ''))

const getPool = ({ pools, cidr }: KwokPodStageQueue, { podCIDR = cidr }: KwokManagedNodeNetwork): PodIpPool =>
  pools.get(podCIDR) ?? createPodIpPool(podCIDR)

function withPool(
  state: KwokPodStageQueue,
  node: KwokManagedNodeNetwork,
  change: (pool: PodIpPool) => PodIpPool,
): KwokPodStageQueue {
  const pool = change(getPool(state, node))
  return { ...state, pools: state.pools.set(pool.cidr, pool) }
}
