/** What holds an object up, and the reader from which that is found. */

import type { FailedConnection, PendingConnection, RequestFailure } from '#machines/container/network/types'
import type { ProgramCrashNote } from '#machines/container/node-process/observation'
import { type ApiObject, type Event, type ObjectTypeByResource, objectKey } from '#protocol/objects'
import type { AutoscalerState } from '../queries/autoscaler-state.ts'
import type { Workload } from '../queries/workloads.ts'

/** `Detail` adds to the blocker before it, such as an Event or a taint. */
export type BlockerReason =
  'Detail' | 'DependencyCycle' | 'Terminating' | 'NotReady' | PodReason | WorkloadReason | ServiceReason
type PodReason =
  | 'SchedulingGated'
  | 'ResourceClaimMissing'
  | 'NotScheduled'
  | 'SchedulerError'
  | 'Unschedulable'
  | 'NoNewNode'
  | 'ClaimMissing'
  | 'ClaimNotBound'
  | 'StorageClassMissing'
  | 'PodFailed'
  | 'NodeLost'
  | 'InitContainerRunning'
  | 'ContainerNotReady'
  | 'ConnectionFailed'
  | 'DisruptionBudget'
type WorkloadReason =
  | 'WorkloadNotReady'
  | 'CreationRejected'
  | 'WebhookUnreachable'
  | 'OutdatedPod'
  | 'Paused'
  | 'Suspended'
  | 'NoMatchingNode'
  | 'OnDelete'
  | 'JobStillActive'
type ServiceReason =
  | 'ServiceMissing'
  | 'NoSelector'
  | 'SelectorMismatch'
  | 'ScaledToZero'
  | 'NoReadyPods'
  | 'WrongTargetPort'
  | 'EndpointsPending'
  | 'NoLoadBalancer'

export interface Blocker {
  readonly reason: BlockerReason
  /** The object that is held up. */
  readonly object: ApiObject
  /** The object that the blocked object waits for, if the awaited object exists. */
  readonly awaited?: ApiObject | undefined
  /** The key of an awaited object that does not exist, as `resource/namespace/name`. */
  readonly missingKey?: string
  /** Where its failed connection goes, as `host:port`. */
  readonly destination?: string
  /** Why its connection fails. */
  readonly failure?: RequestFailure
  /** A sentence about the present state. */
  readonly message: string
}

export type ObjectOf<R> = R extends keyof ObjectTypeByResource ? ObjectTypeByResource[R] : ApiObject

/** A cluster at one instant: a live one, or a step of a trace. Resources are given by their full names. */
export interface DiagnosisReader {
  /** The instant, since the Unix epoch. */
  readonly nowMs: number
  /** Returns undefined in a cluster without a cluster autoscaler. */
  readAutoscaler(): AutoscalerState | undefined
  get<R extends string>(resource: R, name: string | undefined, namespace?: string): ObjectOf<R> | undefined
  /** @param namespace Default: all namespaces. */
  list<R extends string>(resource: R, namespace?: string): ObjectOf<R>[]
  /** Lists the objects of every resource except Events. */
  listAll(namespace?: string): ApiObject[]
  /** Whether the objects of a namespace cannot be read, as on a real cluster. */
  isHidden?(namespace: string): boolean
  listWorkloads(namespace: string | undefined): readonly Workload[]
  /** Whether a node is missing, is not ready, or is known to be cut off. */
  isNodeLost(name: string): boolean
  /** Finds the latest request for a pod of one of the controllers, if it was rejected. */
  findRejection(controllers: readonly ApiObject[]): { controller: ApiObject; message: string } | undefined
  /** Finds the deletion of an object, given as `resource/namespace/name`. A live cluster does not know its past. */
  findDeletion?(key: string): object | undefined
  /** Says why no program has written a missing object, given as `Kind/namespace/name`. A trace does not know that. */
  describeWriters?(id: string): string[]
  /** @param container The address of a container's actor. */
  findFailedConnection(container: string): FailedConnection | undefined
  /** Finds the uncaught error of a container's Node.js program. */
  findCrash(container: string): ProgramCrashNote | undefined
  /** Finds the connection for which the main process of a container waits, if it is overdue. */
  findPendingConnection(container: string): PendingConnection | undefined
}

/** A packet that is merely in transit arrives sooner than this. */
const OVERDUE_MS = 1_000

/** @param nowMs Since the Unix epoch. */
export const keepIfOverdue = (connection: PendingConnection | undefined, nowMs: number) =>
  connection && nowMs - connection.startedAt >= OVERDUE_MS ? connection : undefined

/** The objects that wait for the one that is being diagnosed. */
export type Dependents = readonly ApiObject[]

/** For example `Pod shop/web-1`. */
export const formatName = (object: ApiObject): string => `${object.kind} ${objectKey(object)}`

export const formatLabels = (labels: Readonly<Record<string, string>> = {}): string =>
  Object.entries(labels)
    .map((pair) => pair.join('='))
    .join(',')

export const toDetails = (object: ApiObject, ...messages: readonly (string | undefined)[]): Blocker[] =>
  messages.flatMap((message) => (message === undefined ? [] : { reason: 'Detail' as const, object, message }))

export function findCycle(object: ApiObject, dependents: Dependents): Blocker[] | undefined {
  if (!dependents.some(({ metadata }) => metadata.uid === object.metadata.uid)) return undefined
  return [
    {
      reason: 'DependencyCycle',
      object,
      message: `${formatName(object)} therefore waits for itself, which is a deadlock`,
    },
  ]
}

/** Finds the latest Event about one of the objects, by default the latest Warning. They share a namespace. */
export function findEvent(
  reader: Pick<DiagnosisReader, 'list'>,
  objects: readonly ApiObject[],
  matches = (event: Event): boolean => event.type === 'Warning',
): Event | undefined {
  const uids = new Set(objects.map(({ metadata }) => metadata.uid))
  return reader
    .list('events', objects[0]?.metadata.namespace)
    .filter((event) => uids.has(event.involvedObject?.uid) && matches(event))
    .sort((a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion))
    .at(-1)
}

/** Calls the Event "earlier", because an explanation prints this sentence beside the present time. */
export function describeEvent(...query: Parameters<typeof findEvent>): string | undefined {
  const event = findEvent(...query)
  const object = query[1].find(({ metadata }) => metadata.uid === event?.involvedObject.uid)
  return event && object && `${formatName(object)} has an earlier Event ${event.reason}: ${event.message}`
}
