/**
 * Says in Kubernetes terms what a pending timer of the simulation will do, for reports. For example, a delayed requeue
 * in the CronJob controller becomes "CronJob/default/report runs".
 */

import { formatObjectId } from '#api/assumptions/assumption'
import { findResourceByName } from '#api/schema/schema'
import { type ApiObject, objectKey, type Pod } from '#protocol/objects'
import type { EventQueueItem } from '#runtime/actor-system/actor-system'
import { listClusterControllers } from '../topology/controllers.ts'
import type { ObjectReader, ReadableCluster } from './object-reader.ts'

export interface TimerDescription {
  /** The object that the timer belongs to, as `Kind/namespace/name`, or null if there is none. */
  readonly object: string | null
  /** What will happen, such as `CronJob/default/report runs`. */
  readonly description: string
}

/**
 * What a delayed requeue means for its object, by controller.
 *
 * @internal A test checks that each controller exists.
 */
export const REQUEUES: Readonly<Record<string, string>> = {
  cronjob: 'runs',
  deployment: 'reaches its progress deadline',
  job: 'retries or reaches its activeDeadlineSeconds',
  'ttl-after-finished': 'reaches its ttlSecondsAfterFinished',
  'horizontal-pod-autoscaler': 'reaches the end of a stabilization window or scaling period',
}

/**
 * What a timer means for its pod, or else for its actor, by machine and name of the delay or event. An unlisted timer is
 * shown by its name.
 *
 * @internal A test checks that each machine has the delay or event.
 */
export const TIMERS: Readonly<Record<string, string>> = {
  'pod-eviction toleration seconds': 'is evicted',
  'pod-worker deadline.passed': 'reaches its activeDeadlineSeconds',
  'pod-worker sync retry delay': 'ends a back-off',
  'container program.exited': 'has a container that exits',
  'container script.due': 'has a script that ends a sleep',
  'node-process timer.due': 'has a program whose timer fires',
  'container health.changed': 'has a container whose health changes',
  'container time until ready': 'has a container that becomes ready',
  'container grace period': 'reaches the end of its grace period',
  'network-client stall.due': 'has a call to a dependency that becomes slow',
  'probe-worker probe.due': 'is probed',
  'probe-worker next probe tick': 'is probed',
  'node-lifecycle-controller node monitor period': 'ends the grace period of a silent node',
  'scheduler flush of unschedulable pods': 'retries the unschedulable pods',
  'cluster-autoscaler scan.due': 'scans for nodes to add or remove',
  'cloud-instance launch time': 'ends its launch',
  'route-target add delay': 'begins to get the requests of a route',
  'route-target remove delay': 'ceases to get the requests of a route',
  'traffic request interval': 'sends a request',
}

export function describeTimer(source: ReadableCluster, timer: EventQueueItem): TimerDescription {
  const { to, event } = timer
  const machine = source.system.machineId(to) ?? ''
  const name = /^xstate\.after\.([^.]+)/.exec(event.type)?.[1] ?? event.type
  const requeue = findRequeue(source, machine, timer)
  const object = requeue === undefined ? findPod(source, to) : requeue.object
  const id = object === undefined ? null : formatObjectId(object.kind ?? '', object.metadata)
  const predicate = requeue?.predicate ?? TIMERS[`${machine} ${name}`] ?? `fires the timer "${name}"`
  return { object: id, description: `${id ?? to} ${predicate}` }
}

export const isRequeue = ({ event }: EventQueueItem): boolean => event.type === 'key.due'

function findRequeue({ reader, options }: ReadableCluster, machine: string, timer: EventQueueItem) {
  const controller = listClusterControllers(options).find(
    ({ descriptor }) => `${descriptor.name}-controller` === machine,
  )
  if (!isRequeue(timer) || controller === undefined) return undefined
  const { name, resource } = controller.descriptor as { readonly name: string; readonly resource?: string }
  const isServed = findResourceByName(reader.profile, resource ?? '') !== undefined
  const { key } = timer.event as { readonly key?: string }
  const object = isServed ? findByKey(reader, resource as string, key) : undefined
  return { object, predicate: object === undefined ? `requeues ${key}` : (REQUEUES[name] ?? 'is requeued') }
}

/** Finds the pod that an actor works on. The actor's context holds either the pod or the pod's key. */
function findPod({ system, reader }: ReadableCluster, address: string): ApiObject | undefined {
  const context = system.peek(address)?.context as { pod?: Pod | string; network?: { pod?: string } } | undefined
  const pod = context?.pod ?? context?.network?.pod
  if (typeof pod === 'string') return findByKey(reader, 'pods', pod)
  return pod?.metadata === undefined
    ? undefined
    : (findByKey(reader, 'pods', objectKey(pod)) ?? { ...pod, kind: 'Pod' })
}

function findByKey(reader: ObjectReader, resource: string, key = ''): ApiObject | undefined {
  const [name = '', namespace] = key.split('/').reverse()
  return reader.find(resource, name, namespace)
}
