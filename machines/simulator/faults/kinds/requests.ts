/** Faults of API requests, watches and external calls. They act where a request reaches its server, for every client. */

import * as v from 'valibot'
import type { EventObject } from 'xstate'
import { findLatestEtcdStore, findLatestWatchCache } from '#cluster-core/queries/objects'
import type { ClusterHosts } from '#cluster-core/topology/node-membership'
import { listApiServers, listEtcdMembers } from '#cluster-core/topology/topology'
import { rejectRequest } from '#control-plane/kube-apiserver/handlers/dispatch'
import { newFailureStatus } from '#control-plane/kube-apiserver/statuses'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import { type ExternalFailure, isExternalRequest } from '#protocol/external-system'
import { OTHER_PROTOCOL_CALL } from '#protocol/packet'
import { reset, respond, type StreamEndedEvent } from '#runtime/contract'
import { deliverNow } from '#runtime/fault-operations'
import { formatElapsedTime, toMilliseconds } from '#runtime/options/duration'
import { durationSchema } from '#runtime/options/parse'
import {
  CALL_FILTER_FIELDS,
  defineFault,
  describedField,
  type Exchange,
  injectNested,
  type RandomChoices,
  REQUEST_FILTER_FIELDS,
  type RequestFilter,
  WATCH_FILTER_FIELDS,
  wholeNumberSchema,
} from '../definition.ts'
import { createCallFaultMessage, findApiCaller } from '../program-calls.ts'
import { checkRequestFilter, describeRequests, isHostAndPort, matchesRequest, type ServedRequest } from '../targets.ts'

export const COUNT_FIELDS = {
  skip: describedField(wholeNumberSchema(0), 'let this many matching requests pass first (default: 0)'),
  times: describedField(wholeNumberSchema(1), 'end after affecting this many requests (default: no limit)'),
}
const PER_REQUEST = { ...REQUEST_FILTER_FIELDS, ...CALL_FILTER_FIELDS, ...COUNT_FIELDS }
const codeSchema = describedField(wholeNumberSchema(400, 599), 'the HTTP status of the error')
const DELAYED = { ...PER_REQUEST, delay: v.pipe(durationSchema, v.description('the delay, in virtual time')) }
const LOST = { ...PER_REQUEST, silent: v.optional(v.boolean()) }

export const FILTERED = { positional: [], check: checkRequestFilter, isAnnounced: true } as const
export const ANY_REQUEST = { types: ['api.request', 'external.request'], matches: matchesRequest } as const
const WATCHES = {
  types: ['api.request'],
  matches: (filter: RequestFilter, request: ApiRequest) => request.verb === 'watch' && matchesRequest(filter, request),
  includesOpenStreams: true,
} as const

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
  const status = newFailureStatus(code, reason, message, details)
  perform(rejectRequest(request, client, number, status))
  return false
}

function resetConnection({ client, number, perform }: Exchange<ServedRequest>): false {
  perform([reset(client, number)])
  return false
}

/** A program's own socket discards the response, so that the whole connection stays silent. */
function silenceConnection({ cluster: { system }, client, request, reportLoss }: Exchange<ServedRequest>): boolean {
  reportLoss()
  const caller = findApiCaller(system, client, request)
  if (caller === undefined) return false
  deliverNow(system, createCallFaultMessage(caller, { action: 'silence' }))
  return true
}

export function withhold(exchange: Exchange<ServedRequest>, delay?: number | string): false {
  exchange.withhold(delay === undefined ? undefined : toMilliseconds(delay))
  return false
}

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

const isListOfLatest = ({ verb, options }: ApiRequest): boolean =>
  verb === 'list'
    ? !options?.continue && options?.resourceVersionMatch !== 'Exact'
    : verb === 'watch' && options?.sendInitialEvents === true

export function findRevision({ system, options }: ClusterHosts): number | undefined {
  const store = findLatestEtcdStore(system, listEtcdMembers(options))
  return store?.revision ?? findLatestWatchCache(system, listApiServers(options))?.revision
}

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
  'fail-request': defineFault(
    {
      ...PER_REQUEST,
      code: codeSchema,
      /** After the first request, match only its identical retries. */
      identical: v.optional(v.boolean()),
    },
    {
      ...FILTERED,
      summary: 'Responds with the HTTP status `code`, by default 500, without executing the request.',
      describe(fault) {
        const failure =
          fault.call === OTHER_PROTOCOL_CALL && isHostAndPort(fault.system ?? '') ? 'a reset' : (fault.code ?? 500)
        return `fail ${describeRequests(fault)} with ${failure}${fault.identical ? ' (identical retries only)' : ''}`
      },
      interceptor: {
        types: ANY_REQUEST.types,
        matches: (fault, request: ServedRequest, { firstRequest = request }) =>
          matchesRequest(fault, request) &&
          (!fault.identical || JSON.stringify(request) === JSON.stringify(firstRequest)),
        onRequest: ({ code = 500 }, exchange) => reject(exchange, 'fail-request', code),
        onProgramCall: ({ code = 500 }, { call }) => ({
          action: 'reject',
          status: call === OTHER_PROTOCOL_CALL ? undefined : code,
        }),
      },
      pickRandom: (random) => ({ ...pickRequests(random), code: random.pick('code', [429, 500, 503]) }),
    },
  ),

  'delay-request': defineFault(DELAYED, {
    ...FILTERED,
    summary: 'Executes the request after `delay`, even if the client has given up.',
    describe: (fault) => `delay ${describeRequests(fault)} by ${formatElapsedTime(toMilliseconds(fault.delay))}`,
    interceptor: { ...ANY_REQUEST, onRequest: ({ delay }, exchange) => withhold(exchange, delay) },
    pickRandom: pickDelay,
  }),

  'delay-response': defineFault(DELAYED, {
    ...FILTERED,
    summary: 'Executes the request, and responds after `delay`.',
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
    summary: 'Executes the request, and then resets the connection. With `silent`, the client hears nothing more.',
    describe: (fault) => `${fault.silent ? 'silently ' : ''}lose the response to ${describeRequests(fault)}`,
    interceptor: {
      ...ANY_REQUEST,
      onRequest: (fault, exchange) =>
        isWatch(exchange) && !fault.silent ? resetConnection(exchange) : followResponses(exchange),
      onResponse: ({ silent }, exchange) => (silent ? silenceConnection(exchange) : resetConnection(exchange)),
      onProgramCall: ({ silent }) => ({ action: silent ? 'silence' : 'reset' }),
    },
    pickRandom: pickRequests,
  }),

  'hold-watch': defineFault(WATCH_FILTER_FIELDS, {
    ...FILTERED,
    summary: 'Buffers the events of open and future watches.',
    describe: (fault) => `hold ${describeRequests({ ...fault, verb: 'watch' })}`,
    interceptor: {
      ...WATCHES,
      onRequest: (_, exchange) => followResponses(exchange),
      onResponse: (_, exchange, response) => isFailure(response) || isListed(response) || withhold(exchange),
    },
    pickRandom: pickWatches,
  }),

  'drop-watch': defineFault(WATCH_FILTER_FIELDS, {
    ...FILTERED,
    summary: 'Drops the events of open and future watches. At the end they fail with 410, which forces a relist.',
    describe: (fault) => `drop the events of ${describeRequests({ ...fault, verb: 'watch' })}`,
    plan: ({ resource, namespace, user, userAgent, clients }) => [
      {
        target: 'watches',
        apply: () => undefined,
        revert: (context) =>
          injectNested(context, { kind: 'break-watch', resource, namespace, user, userAgent, clients, code: 410 }),
      },
    ],
    interceptor: {
      ...WATCHES,
      onRequest: (_, exchange) => followResponses(exchange),
      onResponse: (_, __, response) => response.type !== 'watch.events' || isListed(response),
    },
  }),

  'break-watch': defineFault(
    { ...WATCH_FILTER_FIELDS, code: codeSchema },
    {
      ...FILTERED,
      summary: 'Resets the open watches, or ends them with the error `code`. 410 forces a relist.',
      isInstant: true,
      describe: (fault) =>
        `break ${describeRequests({ ...fault, verb: 'watch' })}${fault.code ? ` with ${fault.code}` : ''}`,
      interceptor: {
        ...WATCHES,
        onRequest: ({ code }, exchange) =>
          code === undefined ? resetConnection(exchange) : reject(exchange, 'break-watch', code),
      },
      pickRandom: (random) => ({ ...pickWatches(random), ...random.pick('code', [{}, { code: 410 }]) }),
    },
  ),

  'stale-list': defineFault(
    { ...WATCH_FILTER_FIELDS, ...COUNT_FIELDS, revision: v.optional(wholeNumberSchema(1)) },
    {
      ...FILTERED,
      summary:
        'Serves lists, including streaming ones, as of `revision` or the start of the fault, until etcd compacts it.',
      describe: (fault) => `serve a stale ${describeRequests({ ...fault, verb: 'list' })}`,
      plan(fault, cluster) {
        const revision = fault.revision ?? findRevision(cluster)
        return revision === undefined ? [] : [{ target: 'lists', value: revision, apply: () => undefined }]
      },
      interceptor: {
        types: ['api.request'],
        matches: (filter, request: ApiRequest) => isListOfLatest(request) && matchesRequest(filter, request),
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
          exchange.abandon()
          exchange.forward(exchange.request)
          return false
        },
      },
      pickRandom: () => ({ clients: 'components' as const }),
    },
  ),
}
