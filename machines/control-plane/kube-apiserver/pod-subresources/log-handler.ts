/**
 * Handles `GET pods/<name>/log`: reads the pod, then fetches the container's log from its node. The lines are relayed
 * unchanged; the HTTP gateway applies options such as tailLines and timestamps.
 */

import { setup } from 'xstate'
import { busy, type CallLostEvent, call, contextFromInput, createActionHelpers } from '#actor-model/contract'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import type { ApiRequest, Status } from '#protocol/api'
import { declareWaits } from '#protocol/causes'
import type { EtcdAddress, EtcdErrorResponse, EtcdResponse } from '#protocol/etcd'
import type { HttpResponse } from '#protocol/network'
import type { Node, Pod } from '#protocol/objects'
import type { LogResponse } from '#protocol/workload'
import { READ_REQUEST_LATENCY_MS } from '../latencies.ts'
import { findServedResource, type ServedApi } from '../served-resources.ts'
import { type ClientCall, respondToClient, respondWithError } from '../statuses.ts'
import { toEtcdKey } from '../storage/etcd-keys.ts'
import {
  buildEtcdGet,
  getObjectFromEtcdResponse,
  toEtcdConnectionStatus,
  toEtcdErrorStatus,
} from '../storage/etcd-requests.ts'
import { getRequestObjectKey } from '../watch-cache/reads.ts'
import { getResourceCache, type WatchCache } from '../watch-cache/watch-cache.ts'
import { dialKubelet, formatConnectionLoss, KUBELET_DIAL_TIMEOUT_MS } from './kubelet-connection.ts'
import {
  type ContainerLocation,
  type LogLocationResult,
  newKubeletDialError,
  resolveLogLocation,
} from './log-location.ts'

export interface PodLogHandlerInput extends ClientCall {
  readonly request: ApiRequest
  readonly etcd: readonly EtcdAddress[]
  readonly servedApi: ServedApi
  readonly cache: WatchCache
}
interface Context extends PodLogHandlerInput {
  readonly pod: Pod | undefined
  readonly location: LogLocationResult
  readonly memberIndex: number
  readonly isConnected: boolean
  readonly log: LogResponse | undefined
}
type Events = EtcdResponse | EtcdErrorResponse | HttpResponse | LogResponse | CallLostEvent
const { update, effect, when } = createActionHelpers<Context, Events>()

const getEtcdMember = ({ etcd: endpoints, memberIndex }: Context) =>
  endpoints[memberIndex % endpoints.length] as EtcdAddress
const getLocation = ({ location }: Context): ContainerLocation => location as ContainerLocation
const isContainerLocation = (result: LogLocationResult): result is ContainerLocation =>
  typeof result === 'object' && 'containerId' in result

const recordIncompleteLog = ({ namespace, name }: Context['request']) =>
  recordSimulatorAssumption({ feature: 'program-log', object: `Pod/${namespace}/${name}`, field: 'log' })

export const apiLogReaderMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as PodLogHandlerInput },
  delays: { 'request timeout': 60_000, 'dial timeout': KUBELET_DIAL_TIMEOUT_MS },
  guards: {
    'container was located': when(({ location }) => isContainerLocation(location)),
    'pod is not scheduled': when(({ location }) => location === 'unscheduled'),
    'kubelet and runtime have responded': when(({ isConnected, log }) => isConnected && log !== undefined),
    'another etcd member is available': when(
      'call.lost',
      ({ memberIndex, etcd: endpoints }) => memberIndex + 1 < endpoints.length,
    ),
  },
  actions: {
    'simulate processing time': effect(() => busy(READ_REQUEST_LATENCY_MS)),
    'read pod from etcd': effect((context) => {
      const resourceInfo = findServedResource(context.servedApi, 'pods')
      if (resourceInfo === undefined) throw new Error('Invariant violated: the pods resource is not served')
      return call(
        getEtcdMember(context),
        buildEtcdGet(toEtcdKey(resourceInfo, getRequestObjectKey(context.request))),
        'etcd',
      )
    }),
    'locate container': update('etcd.response', ({ request, cache }, event) => {
      const pod = getObjectFromEtcdResponse(event) as Pod | undefined
      const nodes = getResourceCache(cache, 'nodes').objects
      return { pod, location: resolveLogLocation(request, pod, (name) => nodes.get(name) as Node | undefined) }
    }),
    'dial kubelet': effect((context) => dialKubelet(getLocation(context).node)),
    'note connection': update(() => ({ isConnected: true })),
    'store log': update('log.response', (_, log) => ({ log })),
    'request log from node': effect((context) => {
      const { runtime, containerId } = getLocation(context)
      return call(runtime, { type: 'log.request', containerId }, 'node')
    }),
    'select next etcd member': update(({ memberIndex }) => ({ memberIndex: memberIndex + 1 })),
    'respond with log': effect((context, _, { at }) => {
      const { lines, error, isLogIncomplete } = context.log as LogResponse
      return [
        ...(isLogIncomplete ? [recordIncompleteLog(context.request)] : []),
        respondToClient(context, {
          type: 'api.response',
          code: 200,
          ...(context.pod === undefined ? {} : { object: context.pod }),
          // The kubelet has already sent status 200 when it finds that the log is gone.
          log: error === undefined ? lines : [{ at, stream: 'stdout', text: error }],
        }),
      ]
    }),
    'respond No Content': effect((context) => respondToClient(context, { type: 'api.response', code: 204, log: [] })),
    'respond with error': effect((context) =>
      respondWithError(context, (context.location as { readonly status: Status }).status),
    ),
    'respond with etcd error': effect('etcd.failed', (context, event) =>
      respondWithError(context, toEtcdErrorStatus(event)),
    ),
    'respond with etcd connection error': effect('call.lost', (context, { reason }) =>
      respondWithError(context, toEtcdConnectionStatus(reason)),
    ),
    'respond with etcd timeout': effect((context) => respondWithError(context, toEtcdConnectionStatus('reset'))),
    'respond with node connection error': effect('call.lost', (context, lost) =>
      respondWithError(context, newKubeletDialError(context.request, getLocation(context), formatConnectionLoss(lost))),
    ),
    'respond with node timeout': effect((context) =>
      respondWithError(context, newKubeletDialError(context.request, getLocation(context), 'i/o timeout')),
    ),
  },
}).createMachine({
  id: 'api-log-reader',
  description:
    "Serves kubectl logs in the API server: reads the pod from etcd, and then fetches the container's log from its node.",
  meta: declareWaits({ 'dial timeout': 'a connection to the kubelet that timed out' }),
  context: contextFromInput(
    (input: PodLogHandlerInput): Context => ({
      pod: undefined,
      location: 'unscheduled',
      memberIndex: 0,
      isConnected: false,
      log: undefined,
      ...input,
    }),
  ),
  entry: 'simulate processing time',
  initial: 'readingPod',
  states: {
    readingPod: {
      entry: 'read pod from etcd',
      on: {
        'etcd.response': { target: 'locating', actions: 'locate container' },
        'etcd.failed': { target: 'done', actions: 'respond with etcd error' },
        'call.lost': [
          {
            guard: 'another etcd member is available',
            target: 'readingPod',
            reenter: true,
            actions: 'select next etcd member',
          },
          { target: 'done', actions: 'respond with etcd connection error' },
        ],
      },
      after: { 'request timeout': { target: 'done', actions: 'respond with etcd timeout' } },
    },
    locating: {
      description: 'Resolves the container and its node, or the reason why no log is available.',
      always: [
        { guard: 'container was located', target: 'waitingForNode' },
        { guard: 'pod is not scheduled', target: 'done', actions: 'respond No Content' },
        { target: 'done', actions: 'respond with error' },
      ],
    },
    waitingForNode: {
      description: 'Reading a log changes nothing, so it does not wait for the connection to the kubelet.',
      entry: ['dial kubelet', 'request log from node'],
      always: { guard: 'kubelet and runtime have responded', target: 'done', actions: 'respond with log' },
      on: {
        'http.response': { actions: 'note connection' },
        'log.response': { actions: 'store log' },
        'call.lost': { target: 'done', actions: 'respond with node connection error' },
      },
      after: { 'dial timeout': { target: 'done', actions: 'respond with node timeout' } },
    },
    done: { type: 'final' },
  },
})
