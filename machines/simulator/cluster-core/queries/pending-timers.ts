/** Describes the runtime's timers in Kubernetes terms. */

import { formatObjectId } from '#api/assumptions/assumption'
import { findResourceByName } from '#api/schema/schema'
import { getControllerOf } from '#client/controller/owner-references'
import { getProbeSpec, type ProbeState } from '#node/kubelet/probe/probe-state'
import type { ContainerContext } from '#node/workload/container-context'
import { type ProbeWorkerInput } from '#protocol/kubelet'
import { type ApiObject, type CronJob, type Job, objectKey, type Pod } from '#protocol/objects'
import type { ActorSystem, EventQueueItem } from '#runtime/actor-system'
import type { ClusterOptions } from '../options/options.ts'
import { listClusterControllers } from '../topology/controllers.ts'
import type { ObjectReader } from './object-reader.ts'
import { hasTrueCondition } from './views.ts'
import { getContainerStatuses } from './workloads.ts'

interface TimerSource {
  readonly system: ActorSystem
  readonly reader: ObjectReader
  readonly options: ClusterOptions
}

export interface TimerDescription {
  /** The object that the timer belongs to, as `Kind/namespace/name`, or null if there is none. */
  readonly object: string | null
  /** What will happen, such as `the next scheduled run`. */
  readonly description: string
  /** Equal for the successive timers of one loop, and for those of the successive Jobs of one CronJob. */
  readonly loop: string
}

/** What a delayed requeue means, by controller. */
const REQUEUES: Readonly<Record<string, string>> = {
  cronjob: 'the next scheduled run',
  deployment: 'the progress deadline',
  job: 'the next retry, or activeDeadlineSeconds',
  'ttl-after-finished': 'the deletion after ttlSecondsAfterFinished',
  'horizontal-pod-autoscaler': 'the end of a stabilization window or scaling period',
}

/** Descriptions of timers, by machine and name of the delay or event. An unlisted timer is shown by its name. */
const TIMERS: Readonly<Record<string, string>> = {
  'pod-eviction toleration seconds': 'the eviction after tolerationSeconds',
  'pod-worker deadline.passed': 'activeDeadlineSeconds',
  'pod-worker sync retry delay': 'the next restart or retry after a back-off',
  'container program.exited': "the container's exit",
  'container script.due': "the end of a sleep in the container's script",
  'container health.changed': "a change of the container's health",
  'container time until ready': "the container's readiness",
  'container grace period': 'SIGKILL at the end of the grace period',
  'probe-worker probe.due': "a probe that will see the container's health change",
  'probe-worker next probe tick': 'the next probe',
  'node-lifecycle-controller node monitor period': 'the end of the grace period of a silent node',
  'scheduler flush of unschedulable pods': 'the next attempt to schedule the unschedulable pods',
  'traffic request interval': 'the next request of the traffic',
}

/** A shorter timer that belongs to no object is a step of some operation, such as the setup of a sandbox. */
export const MAX_OPERATION_MS = 10_000

export function describeTimer(source: TimerSource, timer: EventQueueItem): TimerDescription {
  const { to, event } = timer
  const machine = source.system.machineId(to) ?? ''
  const name = /^xstate\.after\.([^.]+)/.exec(event.type)?.[1] ?? event.type
  const requeue = findRequeue(source, machine, timer)
  const object = requeue === undefined ? findPod(source, to) : requeue.object
  const fallback = `the timer "${name}" of ${object === undefined ? to : machine}`
  return {
    object: object === undefined ? null : formatObjectId(object.kind ?? '', object.metadata),
    description: requeue?.description ?? TIMERS[`${machine} ${name}`] ?? fallback,
    loop: `${identifyLoop(source, machine, timer, object)} ${name} ${countProgress(source, machine, timer, object)}`,
  }
}

/** A restarted container and the next Job of a CronJob have new actors, but continue the loops of the earlier ones. */
function identifyLoop(
  { system, reader }: TimerSource,
  machine: string,
  { to, key, upTo: delayMs }: EventQueueItem,
  object?: ApiObject,
) {
  const cronJob = findCronJobKey(reader, object)
  if (cronJob !== undefined) return `${cronJob} ${machine}`
  // Each pod has new actors for its image pulls and its sandbox, too.
  if (object === undefined && delayMs < MAX_OPERATION_MS) return machine
  if (machine !== 'container') return `${to} ${key}`
  const { podUid, config } = system.snapshot(to)?.context as ContainerContext
  return `${podUid} ${config.metadata.name} ${key}`
}

/** A loop that must come to an end has not recurred while this number changes. */
function countProgress({ system }: TimerSource, machine: string, timer: EventQueueItem, object?: ApiObject): number {
  if (machine === 'probe-worker') {
    const worker = system.snapshot(timer.to)?.context as ProbeWorkerInput & ProbeState
    const { failureThreshold = 3, successThreshold = 1 } = getProbeSpec(worker)
    return Math.min(worker.consecutiveResults, Math.max(failureThreshold, successThreshold))
  }
  if (object?.kind === 'CronJob') return (object as CronJob).status?.active?.length ?? 0
  if (object?.kind === 'Job') {
    // A work queue keeps only the earliest requeue of a key, so the retries hide the one for the deadline.
    const { spec, status } = object as Job
    const isFinished = hasTrueCondition(object, 'Complete') || hasTrueCondition(object, 'Failed')
    return spec.activeDeadlineSeconds === undefined || isFinished ? (status?.failed ?? 0) : timer.due
  }
  const pod = object as Pod | undefined
  // A Job counts the restarts of its pods towards its backoffLimit, so their crash loops end.
  const isJobPod = machine === 'pod-worker' && pod !== undefined && getControllerOf(pod)?.kind === 'Job'
  if (isJobPod && getContainerStatuses(pod).some(({ restartCount }) => restartCount > 0)) return timer.due
  if (!isScriptTimer(timer) || pod?.spec.restartPolicy === 'Always') return 0
  const { startedAt } = system.snapshot(timer.to)?.context as ContainerContext
  return Math.round((system.options.epochMs + timer.due - startedAt) / 1_000)
}

export const isScriptTimer = ({ event }: EventQueueItem): boolean => event.type === 'script.due'

export const isRequeue = ({ event }: EventQueueItem): boolean => event.type === 'key.due'

function findRequeue({ reader, options }: TimerSource, machine: string, timer: EventQueueItem) {
  const controller = listClusterControllers(options).find(
    ({ descriptor }) => `${descriptor.name}-controller` === machine,
  )
  if (!isRequeue(timer) || controller === undefined) return undefined
  const { name, resource } = controller.descriptor as { readonly name: string; readonly resource?: string }
  const isServed = findResourceByName(reader.profile, resource ?? '') !== undefined
  const { key } = timer.event as { readonly key?: string }
  return {
    object: isServed ? findByKey(reader, resource as string, key) : undefined,
    description: REQUEUES[name] ?? `a requeue by the ${name} controller`,
  }
}

/** Finds the pod that an actor works on. The actor's context holds either the pod or the pod's key. */
function findPod({ system, reader }: TimerSource, address: string): ApiObject | undefined {
  const context = system.snapshot(address)?.context as { pod?: Pod | string; network?: { pod?: string } } | undefined
  const pod = context?.pod ?? context?.network?.pod
  if (typeof pod === 'string') return findByKey(reader, 'pods', pod)
  return pod?.metadata === undefined
    ? undefined
    : (findByKey(reader, 'pods', objectKey(pod)) ?? { ...pod, kind: 'Pod' })
}

function findByKey(reader: ObjectReader, resource: string, key = ''): ApiObject | undefined {
  const [name = '', namespace] = key.split('/').reverse()
  return reader.isReadable ? reader.find(resource, name, namespace) : undefined
}

function findCronJobKey(reader: ObjectReader, object: ApiObject | undefined): string | undefined {
  const owner = object && getControllerOf(object)
  const key = `${object?.metadata.namespace}/${owner?.name}`
  if (owner?.kind === 'Job') return findCronJobKey(reader, findByKey(reader, 'jobs.batch', key))
  return owner?.kind === 'CronJob' ? key : undefined
}
