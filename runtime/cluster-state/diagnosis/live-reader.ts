/** Reads a running cluster for `diagnose`, without affecting it. */

import { findResourceByName } from '#api/schema/schema'
import type { ContainerContext } from '#machines/container/container-context'
import { describePendingConnection, type NetworkClientContext } from '#machines/container/network/client-context'
import { FAILED_CONNECTION_TOPIC, type FailedConnection } from '#machines/container/network/types'
import { findAwaitedClient } from '#machines/container/serving'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { ObjectReader } from '../queries/object-reader.ts'
import { findProgramCrash } from '../queries/programs.ts'
import { isReady } from '../queries/views.ts'
import { assessWorkloadReadiness, WORKLOAD_RESOURCES } from '../queries/workloads.ts'
import { type DiagnosisReader, findEvent, keepIfOverdue, type ObjectOf } from './blocker.ts'
import { describeWriteObstacles, listWriteObstacles } from './write-obstacles.ts'

export interface DiagnosedCluster {
  readonly system: ActorSystem
  readonly reader: ObjectReader
  readonly options: { readonly epoch: number }
  readonly now: number
}

export function createLiveReader({ system, reader, options, now }: DiagnosedCluster): DiagnosisReader {
  const isServed = (resource: string): boolean => findResourceByName(reader.profile, resource) !== undefined
  const list = <R extends string>(resource: R, namespace?: string) =>
    (isServed(resource) ? reader.list(resource, namespace) : []) as ObjectOf<R>[]
  const get = <R extends string>(resource: R, name: string | undefined, namespace?: string) =>
    (name && isServed(resource) ? reader.find(resource, name, namespace) : undefined) as ObjectOf<R> | undefined
  return {
    nowMs: options.epoch + now,
    readAutoscaler: () => reader.readAutoscaler(),
    get,
    list,
    isHidden: (namespace) => reader.mirror !== undefined && namespace !== reader.mirror.namespace,
    listAll: (namespace) =>
      (reader.mirror?.resources ?? reader.profile.resources)
        .filter(({ name, namespaced }) => !name.startsWith('events') && (namespaced || namespace === undefined))
        .flatMap((resource) => reader.list(resource, namespace)),
    listWorkloads(namespace) {
      const objects = WORKLOAD_RESOURCES.flatMap((resource) => reader.list(resource, namespace))
      return assessWorkloadReadiness(objects, options.epoch + now)
    },
    isNodeLost: (name) => !isReady(get('nodes', name)),
    findRejection(controllers) {
      const event = findEvent({ list }, controllers, ({ reason = '' }) => /^(Failed|Successful)Create$/.test(reason))
      const controller = controllers.find(({ metadata }) => metadata.uid === event?.involvedObject.uid)
      return controller && event?.reason === 'FailedCreate' ? { controller, message: event.message ?? '' } : undefined
    },
    findFailedConnection: (container) =>
      (system.peek(container)?.context as ContainerContext | undefined)?.failedConnection ??
      (system.notes.get(FAILED_CONNECTION_TOPIC)?.get(container) as FailedConnection | undefined),
    describeWriters: (id) => describeWriteObstacles(id, listWriteObstacles(system, id)),
    findCrash: (container) => findProgramCrash(system, container),
    findPendingConnection(container) {
      const client = findAwaitedClient(system.peek(container)?.context as ContainerContext | undefined)
      const context = (client && system.peek(client)?.context) as NetworkClientContext | undefined
      return keepIfOverdue(context && describePendingConnection(context), options.epoch + now)
    },
  }
}
