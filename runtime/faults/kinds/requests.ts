/**
 * The kinds of fault that affect API requests, watches and calls to external systems. For example, this fault answers
 * the next request to create a pod with status 500, whichever client sends it:
 *
 *     faults.inject({ kind: 'fail-request', verb: 'create', resource: 'pods', status: 500, times: 1 })
 *
 * `REQUEST_FAULTS` has one record for each kind. Its `interceptor` says what happens to a request that `matches`:
 *
 * - `onRequest` is called just before the server would receive the request.
 * - `onResponse` is called for each response or watch event, if `onRequest` has called `followResponses`.
 * - `onProgramCall` takes the place of both for a call that a user's Node.js program makes to another server.
 *
 * The first two return true to let the message through, and false if the fault has taken it over.
 * That is why helpers such as `reject` and `withhold` return a constant.
 */

import * as v from 'valibot'
import type { EventObject } from 'xstate'
import { reset, respond, type StreamEndedEvent } from '#actor-model/contract'
import { formatElapsedTime, toMilliseconds } from '#actor-model/options/duration'
import { PROCESS_FIELDS } from '#actor-model/options/faults'
import { durationSchema } from '#actor-model/options/parse'
import { UsageError } from '#actor-model/options/usage-error'
import type { CallFault, CallFaultEvent } from '#machines/container/node-process/types'
import { rejectRequest } from '#machines/control-plane/kube-apiserver/handlers/dispatch'
import { newFailureStatus } from '#machines/control-plane/kube-apiserver/statuses'
import type { ApiRequest, ApiResponse, Status } from '#protocol/api'
import { isHttpCall } from '#protocol/call-classes'
import { type ExternalFailure, isExternalRequest } from '#protocol/external-system'
import { findActorOfUser } from '#protocol/kubectl'
import { deliverNow } from '#runtime/actor-system/fault-operations'
import { isSpawnedActor } from '#runtime/actor-system/handles/spawned'
import { listInstances } from '#runtime/cluster-state/names/component-instances'
import { selectsInstance } from '#runtime/cluster-state/names/component-name'
import { findLatestEtcdStore, findLatestWatchCache } from '#runtime/cluster-state/queries/objects'
import { listCurrentApiServers, listCurrentEtcdMembers } from '#runtime/cluster-state/topology/control-planes'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { reportStaleController } from '../assumptions.ts'
import {
  CALL_FILTER_FIELDS,
  defineFault,
  describedField,
  type Exchange,
  type FaultEffect,
  type FaultOwner,
  type Input,
  injectNested,
  isWatchChange,
  type RandomChoices,
  REQUEST_FILTER_FIELDS,
  type RequestFilter,
  WATCH_FILTER_FIELDS,
  wholeNumberSchema,
} from '../definition.ts'
import { createCallFaultMessage, findApiCaller, listProgramConnections, planDisconnection } from '../program-calls.ts'
import {
  checkRequestFilter,
  describeRequests,
  getClientGroup,
  isHostAndPort,
  isListeningPort,
  matchesRequest,
  requireProcess,
  type ServedRequest,
} from '../targets.ts'

export const COUNT_FIELDS = {
  skip: describedField(wholeNumberSchema(0), 'let this many matching requests pass first (default: 0)'),
  times: describedField(
    wholeNumberSchema(1),
    'end the fault after it has affected this many requests (default: no limit)',
  ),
}
const PER_REQUEST = { ...REQUEST_FILTER_FIELDS, ...CALL_FILTER_FIELDS, ...COUNT_FIELDS }
const statusSchema = describedField(wholeNumberSchema(400, 599), 'the HTTP status with which the requests fail')
const DELAYED = {
  ...PER_REQUEST,
  delay: v.pipe(durationSchema, v.description('how long to delay each request or response, in simulated time')),
}
const LOST = { ...PER_REQUEST, silent: v.optional(v.boolean()), stall: v.optional(v.boolean()) }
const FAILED = {
  ...PER_REQUEST,
  status: statusSchema,
  identical: v.optional(v.boolean()),
  refuse: v.optional(v.boolean()),
}
type Loss = Input<typeof LOST>
type Failure = Input<typeof FAILED>

/** Most clients of databases have no timeout by default, so a search that kept them waiting forever would fail them all. */
const GENERATED_SILENCE_MS = 60_000

export const FILTERED = { positional: [], check: checkAffectedRequests, isAnnounced: true } as const
export const ANY_REQUEST = { types: ['api.request', 'external.request'], matches: matchesRequest } as const
const WATCHES = {
  types: ['api.request'],
  matches: (filter: RequestFilter, request: ApiRequest) => request.verb === 'watch' && matchesRequest(filter, request),
  includesOpenStreams: true,
} as const

/** Random faults spare the script's own commands, which would otherwise fail the test. */
function pickRequests({ pick, cluster }: RandomChoices) {
  const { externalSystems } = cluster.options
  const times = pick('times', [1, 3, 10])
  if (externalSystems.length > 0 && pick('is external', [false, true]))
    return { system: pick('system', externalSystems).name, times }
  return { clients: 'components', verb: pick('verb', ['create', 'update', 'patch'] as const), times } as const
}
const pickWatches = ({ pick }: RandomChoices) =>
  ({ clients: 'components', resource: pick('resource', ['pods', 'nodes', 'services', 'replicasets.apps']) }) as const
const pickDelay = (random: RandomChoices) => ({
  ...pickRequests(random),
  delay: random.pick('delay', [500, 2_000, 8_000]),
})

export const REQUEST_FAULTS = {
  'fail-request': defineFault(FAILED, {
    ...FILTERED,
    summary:
      'Answers matching requests with the HTTP `status`, by default 500, without executing them. With `refuse`, the server that `system` names refuses all connections.',
    check: checkFailure,
    describe: describeFailure,
    plan: planFailure,
    interceptor: {
      types: ANY_REQUEST.types,
      matches: (fault, request: ServedRequest, { firstRequest = request }) =>
        matchesRequest(fault, request) &&
        (!fault.identical || JSON.stringify(request) === JSON.stringify(firstRequest)),
      onRequest: ({ refuse, status = refuse ? 503 : 500 }, exchange) => reject(exchange, 'fail-request', status),
      refusesConnection: ({ refuse, system }, destination) => refuse === true && system === destination,
      onProgramCall: ({ refuse, status = 500 }, { call }) => ({
        action: 'reject',
        status: isHttpCall(call) && !refuse ? status : undefined,
      }),
    },
    pickRandom: (random) => ({ ...pickRequests(random), status: random.pick('code', [429, 500, 503]) }),
  }),

  'delay-request': defineFault(DELAYED, {
    ...FILTERED,
    summary: 'Executes a matching request only after `delay`, even if the client has given up by then.',
    describe: (fault) => `delay ${describeRequests(fault)} by ${formatElapsedTime(toMilliseconds(fault.delay))}`,
    interceptor: { ...ANY_REQUEST, onRequest: ({ delay }, exchange) => withhold(exchange, delay) },
    pickRandom: pickDelay,
  }),

  'delay-response': defineFault(DELAYED, {
    ...FILTERED,
    summary: 'Executes a matching request at once, but responds only after `delay`.',
    describe: (fault) =>
      `delay the response to ${describeRequests(fault)} by ${formatElapsedTime(toMilliseconds(fault.delay))}`,
    interceptor: {
      ...ANY_REQUEST,
      onRequest: ({ delay }, exchange) => (isWatch(exchange) ? withhold(exchange, delay) : followResponses(exchange)),
      onResponse: ({ delay }, exchange) => withhold(exchange, delay),
      onProgramCall: ({ delay }) => ({ action: 'hold', delayMs: toMilliseconds(delay) }),
    },
    pickRandom: pickDelay,
  }),

  'lose-response': defineFault(LOST, {
    ...FILTERED,
    summary:
      'Executes a matching request, and then resets the connection instead of responding. With `silent`, the connection stays open and no response comes. With `stall`, only half of the response comes.',
    check: checkLoss,
    describe: describeLoss,
    interceptor: {
      ...ANY_REQUEST,
      onRequest: (fault, exchange) =>
        isWatch(exchange) && !keepsWaiting(fault) ? resetConnection(exchange) : followResponses(exchange),
      onResponse: (fault, exchange) =>
        keepsWaiting(fault) ? silenceConnection(fault, exchange) : resetConnection(exchange),
      onProgramCall: (fault, { call }, owner) => toCallFault(fault, call, owner),
    },
    pickRandom: pickRequests,
  }),

  'hold-watch': defineFault(WATCH_FILTER_FIELDS, {
    ...FILTERED,
    summary: 'Holds back the events of open and future watches until the fault ends.',
    describe: (fault) => `hold ${describeRequests({ ...fault, verb: 'watch' })}`,
    interceptor: {
      ...WATCHES,
      countsEvent: isWatchChange,
      onRequest: (_, exchange) => followResponses(exchange),
      onResponse(_, exchange, response) {
        if (isFailure(response) || isListed(response)) return true
        reportStaleController(exchange.cluster, exchange.client)
        return withhold(exchange)
      },
    },
    pickRandom: pickWatches,
  }),

  'drop-watch': defineFault(WATCH_FILTER_FIELDS, {
    ...FILTERED,
    summary:
      'Drops the events of open and future watches. When the fault ends, the watches fail with 410 Gone, so their clients list again.',
    describe: (fault) => `drop the events of ${describeRequests({ ...fault, verb: 'watch' })}`,
    plan: ({ resource, namespace, user, userAgent, clients }) => [
      {
        target: 'watches',
        apply: () => undefined,
        revert: (context) =>
          injectNested(context, { kind: 'break-watch', resource, namespace, user, userAgent, clients, status: 410 }),
      },
    ],
    interceptor: {
      ...WATCHES,
      countsEvent: isWatchChange,
      onRequest: (_, exchange) => followResponses(exchange),
      onResponse(_, { cluster, client, reportLoss }, response) {
        if (response.type !== 'watch.events' || isListed(response)) return true
        reportStaleController(cluster, client)
        reportLoss()
        return false
      },
    },
  }),

  'break-watch': defineFault(
    { ...WATCH_FILTER_FIELDS, status: statusSchema },
    {
      ...FILTERED,
      summary:
        'Resets the connections of open watches, or ends the watches with the HTTP `status`. The status 410 makes their clients list again.',
      isInstant: true,
      describe: (fault) =>
        `break ${describeRequests({ ...fault, verb: 'watch' })}${fault.status ? ` with ${fault.status}` : ''}`,
      interceptor: {
        ...WATCHES,
        onRequest: ({ status }, exchange) =>
          status === undefined ? resetConnection(exchange) : reject(exchange, 'break-watch', status),
      },
      pickRandom: (random) => ({ ...pickWatches(random), ...random.pick('code', [{}, { status: 410 }]) }),
    },
  ),

  disconnect: defineFault(PROCESS_FIELDS, {
    summary:
      'Cuts an actor from `cluster.spawn` off from the API server, while its host stays connected. Its requests get no answer. When the fault ends, they fail without being executed, and its watches catch up.',
    positional: ['process'],
    needsSpawnedActor: true,
    isAnnounced: true,
    describe: ({ process }) => `disconnect ${process} from the API server`,
    check({ process }, cluster) {
      requireProcess(cluster, process)
      if (listInstances(cluster.system, process).every((instance) => isSpawnedActor(cluster.system, instance))) return
      throw new UsageError(
        `disconnect: ${process} is not an actor from cluster.spawn. To cut off a component, partition its host.`,
      )
    },
    interceptor: {
      types: ['api.request'],
      includesOpenStreams: true,
      losesWithheldRequests: true,
      countsEvent: isWatchChange,
      matches({ process }, { user }: ApiRequest) {
        const actor = findActorOfUser(user)
        return actor !== undefined && selectsInstance(process, actor)
      },
      onRequest: (_, exchange) => (isWatch(exchange) ? followResponses(exchange) : withhold(exchange)),
      onResponse: (_, exchange, response) => isFailure(response) || withhold(exchange),
    },
  }),

  'stale-list': defineFault(
    { ...WATCH_FILTER_FIELDS, ...COUNT_FIELDS, revision: v.optional(wholeNumberSchema(1)) },
    {
      ...FILTERED,
      summary:
        'Answers list requests, including streaming ones, with the objects as they were at `revision`, or else when the fault began. This works until etcd compacts that revision.',
      describe: (fault) => `serve a stale ${describeRequests({ ...fault, verb: 'list' })}`,
      plan(fault, cluster) {
        const revision = fault.revision ?? findRevision(cluster)
        return revision === undefined ? [] : [{ target: 'lists', value: revision, apply: () => undefined }]
      },
      interceptor: {
        types: ['api.request'],
        matches: (filter, request: ApiRequest, { effects }) =>
          isListOfLatest(request) && matchesRequest(filter, request) && canBeStale(request, Number(effects[0]?.value)),
        onRequest(_, exchange) {
          const { request, value: revision } = exchange
          if (request.verb === 'watch') {
            exchange.forward({ ...request, staleRevision: Number(revision) })
            return false
          }
          const options = {
            ...request.options,
            resourceVersion: String(revision),
            resourceVersionMatch: 'Exact',
          } as const
          exchange.followResponses()
          exchange.forward({ ...request, options })
          return false
        },
        onResponse(_, exchange, response: EventObject) {
          if ((response as ApiResponse).code !== 410) return true
          // etcd has compacted the revision, so the fault ends, and the client gets the list for which it has asked.
          exchange.abandon()
          exchange.forward(exchange.request)
          return false
        },
      },
      pickRandom: () => ({ clients: 'components' as const }),
    },
  ),
}

/** Clients classify an error by its reason (`errors.IsConflict`). */
const REASONS: Readonly<Record<number, string>> = {
  400: 'BadRequest',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'NotFound',
  405: 'MethodNotAllowed',
  409: 'Conflict',
  410: 'Expired',
  413: 'RequestEntityTooLarge',
  422: 'Invalid',
  429: 'TooManyRequests',
  500: 'InternalError',
  503: 'ServiceUnavailable',
  504: 'Timeout',
}

/** Answers a request with an error in the server's name, so that the server never sees the request. */
function reject(
  { request, client, number, faultId, perform }: Exchange<ServedRequest>,
  kind: string,
  code: number,
): false {
  const message = `injected by orrery fault ${faultId} (${kind})`
  if (isExternalRequest(request)) {
    const failure: ExternalFailure = { type: 'external.failure', code, reason: REASONS[code] ?? '', message }
    perform([respond(client, number, failure)])
    return false
  }
  const reason = code === 409 && request.verb === 'create' ? 'AlreadyExists' : (REASONS[code] ?? '')
  const details = code === 429 ? { retryAfterSeconds: 1 } : undefined
  const status: Status = { ...newFailureStatus(code, reason, message, details), isInjected: true }
  perform(rejectRequest(request, client, number, status))
  return false
}

function resetConnection({ client, number, perform }: Exchange<ServedRequest>): false {
  perform([reset(client, number)])
  return false
}

/** A program's own socket discards the response, so that the whole connection stays silent. */
function silenceConnection(
  { stall }: Loss,
  { cluster: { system }, client, request, reportLoss }: Exchange<ServedRequest>,
): boolean {
  reportLoss()
  const caller = findApiCaller(system, client, request)
  if (caller === undefined) return false
  deliverNow(system, createCallFaultMessage(caller, { action: stall ? 'stall' : 'silence', isHttp: true }))
  return true
}

const keepsWaiting = ({ silent, stall }: Loss): boolean => silent === true || stall === true

function checkAffectedRequests(filter: RequestFilter, cluster: ClusterHosts): void {
  if (isListeningPort(filter.system ?? ''))
    throw new UsageError(
      `system "${filter.system}" has only a port, so it selects the responses of a Node.js program. That works only in a fault's start, or in lose-response without silent or stall. To select calls, add the host, as in "ledger${filter.system}"`,
    )
  checkRequestFilter(filter, cluster)
}

function checkLoss(fault: Loss, cluster: ClusterHosts): void {
  if (fault.silent && fault.stall) throw new UsageError('lose-response: give either silent or stall, not both')
  if (keepsWaiting(fault)) checkAffectedRequests(fault, cluster)
  else checkRequestFilter(fault, cluster)
}

function describeLoss(fault: Loss): string {
  if (fault.stall) return `stall halfway through the response to ${describeRequests(fault)}`
  return `${fault.silent ? 'silently ' : ''}lose the response to ${describeRequests(fault)}`
}

/** Translates `lose-response` into what the socket of a user's Node.js program does with one call. */
function toCallFault(fault: Loss, call: string, owner: FaultOwner): CallFault {
  if (!keepsWaiting(fault)) return { action: 'reset' }
  // The response to HEAD is complete without the body that it announces.
  const action = fault.stall && !call.startsWith('HEAD ') ? 'stall' : 'silence'
  const isHttp = isHttpCall(call)
  if (isHttp || owner === 'script') return { action, isHttp }
  return { action, isHttp, limitMs: GENERATED_SILENCE_MS }
}

function checkFailure(fault: Failure, cluster: ClusterHosts): void {
  checkAffectedRequests(fault, cluster)
  if (!fault.refuse) return
  if (fault.system === undefined)
    throw new UsageError(
      'fail-request: the option refuse needs the option system, which names the server, such as "redis:6379"',
    )
  const field = (['call', 'status', 'identical', 'skip', 'times'] as const).find((name) => fault[name] !== undefined)
  if (field !== undefined)
    throw new UsageError(
      `fail-request: with refuse, the server refuses every connection, so ${field} does not apply; omit ${field}, and use start and duration`,
    )
}

function describeFailure(fault: Failure): string {
  const { system = '', call, status = 500 } = fault
  if (fault.refuse) return `take ${system} down`
  const hasNoStatus = isHostAndPort(system) && call !== undefined && !isHttpCall(call)
  const scope = fault.identical ? ' (identical retries only)' : ''
  return `fail ${describeRequests(fault)} with ${hasNoStatus ? 'a reset' : status}${scope}`
}

/** With `refuse`, the fault also closes the connections that programs already have to the server. */
function planFailure({ refuse, system }: Failure, cluster: ClusterHosts): FaultEffect[] {
  if (!refuse) return [{ target: 'requests', apply: () => undefined }]
  const connections = listProgramConnections(cluster).filter(({ destination }) => destination === system)
  // A program that never connects again has met the fault too.
  const isShownBy: FaultEffect['isShownBy'] = ({ event }) =>
    connections.length > 0 && event.type === 'call.fault' && (event as CallFaultEvent).fault.action === 'disconnect'
  return [{ ...planDisconnection(connections), isShownBy }]
}

/** Holds a message back for `delay`, or else until the fault ends. */
export function withhold(exchange: Exchange<ServedRequest>, delay?: number | string): false {
  exchange.withhold(delay === undefined ? undefined : toMilliseconds(delay))
  return false
}

/** Lets a request through, and has its responses passed to `onResponse`. */
export function followResponses(exchange: Exchange<ServedRequest>): true {
  exchange.followResponses()
  return true
}

/** Opening a watch changes nothing, so its client cannot tell a faulty request from a faulty response. */
const isWatch = ({ request }: Exchange<ServedRequest>): boolean =>
  !isExternalRequest(request) && request.verb === 'watch'

/** A held watch can still fail. Its held events are then lost. */
const isFailure = (event: EventObject): boolean =>
  event.type === 'watch.failed' || (event.type === 'stream.ended' && (event as StreamEndedEvent).reason !== 'ended')

/** A streaming list is a watch whose first events take the place of a list. */
const isListed = (event: EventObject): boolean => 'isInitial' in event || 'initialEventsEnd' in event

/** Whether a request starts a list without asking for an exact revision. Only such a list can be made stale. */
const isListOfLatest = ({ verb, options }: ApiRequest): boolean =>
  verb === 'list'
    ? !options?.continue && options?.resourceVersionMatch !== 'Exact'
    : verb === 'watch' && options?.sendInitialEvents === true

/**
 * A real API server answers a list without a resourceVersion consistently, and any other with a state that is no older
 * than that version. Components rely on both, as `askAPIServer` in pkg/controller/volume/pvcprotection does.
 */
function canBeStale(request: ApiRequest, revision: number): boolean {
  if (getClientGroup(request) !== 'components') return true
  const oldestAccepted = request.options?.resourceVersion ?? ''
  return oldestAccepted !== '' && Number(oldestAccepted) <= revision
}

export function findRevision({ system, options }: ClusterHosts): number | undefined {
  const store = findLatestEtcdStore(system, listCurrentEtcdMembers(system, options))
  return store?.revision ?? findLatestWatchCache(system, listCurrentApiServers(system, options))?.revision
}
