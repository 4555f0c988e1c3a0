/**
 * Faults of an external client, which is a real process outside the simulation, such as an operator under test. The
 * simulation cannot kill that process, so a fault only announces the kill, and the code that has started the process
 * carries it out: see `observeClientCrashes`.
 */

import * as v from 'valibot'
import { UsageError } from '#actor-model/options/usage-error'
import type { ApiRequest } from '#protocol/api'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { FaultAnnouncement } from '../announcement.ts'
import {
  defineFault,
  type FaultContext,
  injectNested,
  isNeverShown,
  nameSchema,
  REQUEST_FILTER_FIELDS,
  WATCH_FILTER_FIELDS,
} from '../definition.ts'
import { checkRequestFilter, describeRequests, matchesRequest, requireStoppable } from '../targets.ts'
import { THAW_AFTER_RESTART_MS } from './caches.ts'
import { planComponentStop } from './processes.ts'
import { COUNT_FIELDS, FILTERED, findRevision, followResponses } from './requests.ts'

interface ClientCrash extends FaultAnnouncement {
  readonly crashedUser: string
}

/**
 * Calls `listener`, during a step of the simulation, when a fault kills an external client. The listener's owner must
 * kill the process, close its calls and watches, and start it again soon, but not during a `downtime` fault. Returns a
 * function that unsubscribes.
 */
export const observeClientCrashes = (system: ActorSystem, listener: (user: string) => void): (() => void) =>
  system.observers.operations.subscribe((operation) => {
    if (operation.op === 'fault' && 'crashedUser' in operation.event)
      listener((operation.event as ClientCrash).crashedUser)
  })

function crashClient(system: ActorSystem, faultId: number, user: string): void {
  const event: ClientCrash = { type: 'announce', faultId, text: `kill the process of ${user}`, crashedUser: user }
  system.operate({ op: 'fault', event })
}

function listOpenWatches(system: ActorSystem, user: string): readonly ApiRequest[] {
  const { streams, externalChannels } = system.internals
  return [...streams]
    .flatMap(([number, stream]) => (externalChannels.has(number) ? (stream.request as ApiRequest) : []))
    .filter((request) => request.verb === 'watch' && request.user.name === user)
}

/** Returns the resource of each watch that a user has open. */
export const listWatchedResources = (system: ActorSystem, user: string): readonly string[] =>
  listOpenWatches(system, user).map(({ resource }) => resource)

/** An informer's watch continues from a list, or includes one. */
const isInformerWatch = ({ options }: ApiRequest): boolean =>
  options?.sendInitialEvents === true || Number(options?.resourceVersion) > 0

/** Only the lists that fill the informers are stale, so a client that asks the API server again learns the truth. */
function restartWithStaleLists(context: FaultContext, user: string, revision: number, only?: string): void {
  const duration = THAW_AFTER_RESTART_MS
  const watches = listOpenWatches(context.system, user)
  for (const resource of only === undefined ? new Set(watches.map((watch) => watch.resource)) : [only]) {
    const own = watches.filter((watch) => watch.resource === resource)
    // Each informer lists once after the restart. Without an open watch, one list is assumed.
    const times = own.length === 0 ? 1 : own.filter(isInformerWatch).length
    if (times > 0) injectNested(context, { kind: 'stale-list', user, resource, revision, times, duration })
  }
  injectNested(context, { kind: 'hold-watch', user, resource: only, duration })
  context.markInjected()
  crashClient(context.system, context.faultId, user)
}

export const CLIENT_FAULTS = {
  'crash-client': defineFault(
    { ...REQUEST_FILTER_FIELDS, ...COUNT_FIELDS },
    {
      ...FILTERED,
      summary:
        "Executes a request of an external client, such as your operator, and kills the client's process instead of responding.",
      describe: (fault) => `crash the client after ${describeRequests(fault)}`,
      interceptor: {
        types: ['api.request'],
        matches: (filter, request: ApiRequest) => request.userAgent !== undefined && matchesRequest(filter, request),
        onRequest: (_, exchange) => followResponses(exchange),
        onResponse(_, { cluster, faultId, request }) {
          crashClient(cluster.system, faultId, request.user.name)
          return false
        },
      },
    },
  ),

  downtime: defineFault(
    { ...REQUEST_FILTER_FIELDS, process: v.optional(nameSchema), client: v.optional(nameSchema) },
    {
      ...FILTERED,
      summary:
        'Keeps a `process` down until a matching request has been answered, so that it misses the change. With `client`, stops the external client with that user name.',
      describe: (fault) => `keep ${fault.process ?? fault.client} down during ${describeRequests(fault)}`,
      check(fault, cluster) {
        checkRequestFilter(fault, cluster)
        if ((fault.process === undefined) === (fault.client === undefined))
          throw new UsageError('downtime: give either process or client')
        if (fault.process !== undefined) requireStoppable(cluster, fault.process)
      },
      plan({ process, client = '' }, context) {
        if (process !== undefined) return planComponentStop({ process }, context)
        return [{ target: `client ${client}`, apply: ({ system, faultId }) => crashClient(system, faultId, client) }]
      },
      interceptor: {
        types: ['api.request'],
        matches: (filter, request: ApiRequest) => matchesRequest(filter, request),
        onRequest: (_, exchange) => followResponses(exchange),
        onResponse(_, exchange) {
          exchange.end()
          return true
        },
      },
    },
  ),

  'stale-client-restart': defineFault(
    { user: nameSchema, resource: WATCH_FILTER_FIELDS.resource },
    {
      summary:
        "When the duration ends, kills an external client's process. After the restart, its informers (or only those of `resource`) list the objects as they were when the fault began, and catch up 40 s later.",
      positional: ['user'],
      isAnnounced: true,
      describe: ({ user, resource }) =>
        `restart ${user} against stale lists${resource ? ` of ${resource}` : ''} after freezing them`,
      check(fault, cluster) {
        checkRequestFilter(fault, cluster)
        if (!('duration' in fault) || fault.duration === undefined)
          throw new UsageError(
            'stale-client-restart needs a duration, because the process restarts when the duration ends',
          )
      },
      plan({ user, resource }, cluster) {
        const revision = findRevision(cluster)
        if (revision === undefined) return []
        const revert = (context: FaultContext): void => {
          if (context.hasExpired) restartWithStaleLists(context, user, revision, resource)
        }
        return [{ target: `lists ${user}`, isShownBy: isNeverShown, apply: () => undefined, revert }]
      },
    },
  ),
}
