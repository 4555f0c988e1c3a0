/**
 * The statechart that reconciles one object for a controller made by `defineController`. The state `reconciling` runs
 * the user's function as far as its first request without a response. The machine sends that request, adds the response
 * to `exchanges`, and runs the function again from its start: see run-reconcile.ts.
 */

import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  closeChannel,
  createActionHelpers,
  initialContext,
  send,
} from '#actor-model/contract'
import { finishSync, TRANSPORT_ERROR_MESSAGES } from '#client/controller/sync'
import { REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import { toExternalSystemAddress } from '#protocol/external-system'
import type { ReconcilerMemory } from '#runtime/cluster-state/diagnosis/missed-changes'
import {
  type ReconcileHistory,
  type ReconcileProgress,
  type ReconcileResponse,
  type Reconciler,
  runReconcile,
} from './run-reconcile.ts'

interface Context extends ReconcilerMemory, ReconcileHistory {
  readonly progress: ReconcileProgress
}
type Events = SyncRequested | ReconcileResponse | CallLostEvent
const { update, effect, when } = createActionHelpers<Context, Events>()

const IDLE = { caches: {}, startedAt: 0, exchanges: [], progress: { outcome: 'done', events: [] } } as const

/** The machine sends and waits only while `reconcile` is suspended at a request. */
function getRequest({ request }: ReconcileProgress) {
  if (request === undefined) throw new Error('reconcile has made no request')
  return request
}

const addResponse = ({ exchanges, progress }: Context, response: ReconcileResponse): Partial<Context> => ({
  exchanges: [...exchanges, { request: getRequest(progress), response }],
})

const findExternalCall = ({ request }: ReconcileProgress) =>
  request !== undefined && 'system' in request ? request : undefined

const TRANSPORT_REASONS = { refused: 'ConnectionRefused', reset: 'ConnectionReset', late: 'RequestTimeout' } as const

export const toTransportError = (cause: keyof typeof TRANSPORT_ERROR_MESSAGES): ApiResponse => ({
  type: 'api.response',
  code: 0,
  status: {
    kind: 'Status',
    apiVersion: 'v1',
    status: 'Failure',
    code: 0,
    reason: TRANSPORT_REASONS[cause],
    message: TRANSPORT_ERROR_MESSAGES[cause],
  },
})

export const createObjectMachine = (reconciler: Reconciler) =>
  setup({
    types: { context: {} as Context, events: {} as Events, input: {} as ObjectReconcilerInput },
    delays: { 'request timeout': REQUEST_TIMEOUT_MS },
    guards: {
      'reconcile called an external system': when(({ progress }) => findExternalCall(progress) !== undefined),
      'reconcile made a request': when(({ progress }) => progress.outcome === 'waiting'),
      'reconcile failed': when(({ progress }) => progress.outcome === 'failed'),
      'object no longer exists': when(({ progress }) => progress.outcome === 'gone'),
    },
    actions: {
      'store caches': update('sync.requested', (_, { view }, { at }) => ({ caches: view, startedAt: at })),
      'run reconcile': update((context) => ({ progress: runReconcile(reconciler, context.key, context) })),
      'record events': effect(({ progress, recorder }) => progress.events.map((event) => send(recorder, event))),
      'send request': effect(({ apiserver, user, progress }) => {
        const request = getRequest(progress)
        if ('system' in request) throw new Error(`the call to ${request.system} is not an API request`)
        return call(apiserver, { type: 'api.request', user, ...request })
      }),
      'send call': effect(({ user, progress }) => {
        const request = findExternalCall(progress)
        if (request === undefined) throw new Error('reconcile has called no external system')
        return call(toExternalSystemAddress(request.system), { type: 'external.request', user, ...request })
      }),
      'store response': update((context, response) => addResponse(context, response as ReconcileResponse)),
      'store connection error': update('call.lost', (context, { reason }) =>
        addResponse(context, toTransportError(reason)),
      ),
      'store timeout': update((context) => addResponse(context, toTransportError('late'))),
      'cancel request': effect(() => closeChannel('')),
      'finish sync': effect((context) => finishSync(context, 'done', context.progress.requeueAfterMs)),
      'requeue with backoff': effect((context) => finishSync(context, 'failed')),
      'report object deleted': effect((context) => finishSync(context, 'gone')),
      'clear sync state': update(({ progress }) => ({ ...IDLE, lastCall: progress.accessLog })),
    },
  }).createMachine({
    id: `${reconciler.name}-reconciler`,
    description: 'Runs the reconcile function for one object, one API request or external call at a time.',
    context: initialContext((input: ObjectReconcilerInput): Context => ({ ...input, ...IDLE })),
    initial: 'idle',
    states: {
      idle: { entry: 'clear sync state', on: { 'sync.requested': { target: 'reconciling', actions: 'store caches' } } },
      reconciling: {
        entry: ['run reconcile', 'record events'],
        always: [
          { guard: 'reconcile called an external system', target: 'waitingForExternalSystem' },
          { guard: 'reconcile made a request', target: 'waitingForResponse' },
          { guard: 'reconcile failed', target: 'idle', actions: 'requeue with backoff' },
          { guard: 'object no longer exists', target: 'deleted' },
          { target: 'idle', actions: 'finish sync' },
        ],
      },
      waitingForResponse: {
        entry: 'send request',
        on: {
          'api.response': { target: 'reconciling', actions: 'store response' },
          'call.lost': { target: 'reconciling', actions: 'store connection error' },
        },
        after: { 'request timeout': { target: 'reconciling', actions: ['cancel request', 'store timeout'] } },
      },
      waitingForExternalSystem: {
        entry: 'send call',
        on: {
          'external.result': { target: 'reconciling', actions: 'store response' },
          'external.exception': { target: 'reconciling', actions: 'store response' },
          'external.failure': { target: 'reconciling', actions: 'store response' },
          'call.lost': { target: 'reconciling', actions: 'store connection error' },
        },
        after: { 'request timeout': { target: 'reconciling', actions: ['cancel request', 'store timeout'] } },
      },
      deleted: { entry: 'report object deleted', type: 'final' },
    },
    meta: {
      slide: {
        title: `How the ${reconciler.name} controller reconciles an object`,
        states: {
          idle: 'Idle',
          reconciling: 'Reconcile: run your function',
          waitingForResponse: 'Call the API server',
          waitingForExternalSystem: 'Call an external system',
        },
        arrows: {
          'idle > reconciling': 'watch event or requeue',
          'reconciling > waitingForResponse > reconciling': '',
          'reconciling > waitingForExternalSystem > reconciling': '',
          'reconciling > idle': 'it returns or throws',
        },
      },
    },
  })
