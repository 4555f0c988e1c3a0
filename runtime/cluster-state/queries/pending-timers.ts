/**
 * Says which object a pending timer of the simulation belongs to, and what it waits for, for reports. For example, a
 * delayed requeue in the CronJob controller becomes "CronJob/default/report waits for the CronJob's schedule".
 */

import { formatObjectId } from '#api/assumptions/assumption'
import { findResourceByName } from '#api/schema/schema'
import { type ApiObject, objectKey, type Pod } from '#protocol/objects'
import type { EventQueueItem } from '#runtime/actor-system/actor-system'
import { listClusterControllers } from '../topology/controllers.ts'
import type { ObjectReader, ReadableCluster } from './object-reader.ts'
import { describeTimerReason } from './timer-reasons.ts'

export interface TimerDescription {
  /** The object that the timer belongs to, as `Kind/namespace/name`, or null if there is none. */
  readonly object: string | null
  /** For example `CronJob/default/report waits for the CronJob's schedule`. */
  readonly description: string
}

export function describeTimer(source: ReadableCluster, timer: EventQueueItem): TimerDescription {
  const { to, from, event, upTo, schedule } = timer
  const object = findTimerObject(source, timer)
  const machine = source.system.incarnation(to)?.logic.machine
  const context = source.system.peek(to)?.context
  const isDeadline = schedule !== undefined
  const timerMs = isDeadline ? undefined : upTo
  const step = { before: context, after: context, event, self: to, from, deltas: [], timerMs, isDeadline }
  const reason = machine === undefined ? 'a timer' : describeTimerReason(machine, step)
  const actor = isRequeue(timer) ? `the key ${getKey(timer)} of ${to}` : to
  return { object, description: `${object ?? actor} waits for ${toPendingReason(reason)}` }
}

/** Machines word a timeout that has happened, as `a request that timed out`. A pending one may yet be cancelled. */
const toPendingReason = (reason: string): string => reason.replace(/ that timed out$/, ' to time out')

/** Returns the object that a timer belongs to, as `Kind/namespace/name`, or null if there is none. */
export function findTimerObject(source: ReadableCluster, timer: EventQueueItem): string | null {
  const object = findRequeuedObject(source, timer) ?? findPod(source, timer.to)
  return object === undefined ? null : formatObjectId(object.kind ?? '', object.metadata)
}

export const isRequeue = ({ event }: EventQueueItem): boolean => event.type === 'key.due'

const getKey = ({ event }: EventQueueItem): string | undefined => (event as { readonly key?: string }).key

function findRequeuedObject({ system, reader, options }: ReadableCluster, timer: EventQueueItem) {
  if (!isRequeue(timer)) return undefined
  const controller = listClusterControllers(options).find(
    ({ descriptor }) => `${descriptor.name}-controller` === system.machineId(timer.to),
  )
  const { resource = '' } = (controller?.descriptor ?? {}) as { readonly resource?: string }
  const isServed = findResourceByName(reader.profile, resource) !== undefined
  return isServed ? findByKey(reader, resource, getKey(timer)) : undefined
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
