/**
 * The default object machine: each sync computes a plan and then performs its writes in order. A controller whose sync
 * has many branches defines its own statechart instead, as the Deployment controller does.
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
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { InformerCaches, ObjectReconcilerInput, RecordEventMessage, SyncRequested } from '#protocol/cache'
import { getErrorReason, isSuccessResponse, REQUEST_TIMEOUT_MS } from '../requests.ts'
import { finishSync } from './sync.ts'

/** One API request in a reconcile plan. */
export interface PlannedApiWrite {
  readonly request: ApiRequest
  /** Error reasons that count as success, such as `NotFound` for a delete or `AlreadyExists` for a create. */
  readonly ignoreReasons?: readonly string[]
  /** The Event to record on success. For failures, see `ReconcilerOptions.failureEvents`. */
  readonly event?: RecordEventMessage
}
/** The plan for one sync. Writes run in order, and the first failure ends the sync. */
export interface ReconcilePlan {
  readonly writes?: readonly PlannedApiWrite[]
  /** Events to record before the first write. */
  readonly events?: readonly RecordEventMessage[]
  readonly requeueAfterMs?: number
  /** Stops the object actor after the writes, because the object is gone or needs no further syncs. */
  readonly stopsActor?: boolean
  /** Requeues the key with backoff even if all writes succeed. */
  readonly failed?: boolean
}
/** The words of a reconciler's main flow. A caption is `'Heading'` or `'Heading: details'`. */
interface ReconcilerFlow {
  readonly title: string
  /** What starts a sync, such as `a Node changes`. */
  readonly trigger: string
  /** The caption of the state `deciding`. */
  readonly compare: string
  /** What makes a write necessary, such as `it is missing`. */
  readonly difference: string
  /** The caption of the state `writing`. */
  readonly act: string
}
/** The words of the main flow of a reconciler that only records Events, and then stops. */
interface ReportingFlow extends Pick<ReconcilerFlow, 'title' | 'trigger'> {
  /** The caption of the state `deciding`. */
  readonly report: string
}
export interface ReconcilerOptions {
  readonly id: string
  /** Says what the machine does for one object, in pictures and in the reference. */
  readonly description?: string
  /** Says in pictures what `decide` does, because all reconcilers have the same states. */
  readonly flow?: ReconcilerFlow | ReportingFlow
  /** Computes the plan from the informer caches. Must be pure, and return no writes once the object has converged. */
  readonly decide: (caches: InformerCaches, key: string, input: ObjectReconcilerInput, at: number) => ReconcilePlan
  /** Returns the Events to record for a failed write. */
  readonly failureEvents?: (write: PlannedApiWrite, reply: ApiResponse) => readonly RecordEventMessage[]
}

export interface ReconcilerContext extends ObjectReconcilerInput {
  readonly decision: ReconcilePlan
  readonly completedWrites: number
}
type ReconcilerEvent = SyncRequested | ApiResponse | CallLostEvent
const EMPTY_PLAN: ReconcilePlan = {}

const { update, effect, when } = createActionHelpers<ReconcilerContext, ReconcilerEvent>()

const reconcilerGuards = {
  'writes remain': when(({ decision, completedWrites }) => completedWrites < (decision.writes?.length ?? 0)),
  'plan requests a retry': when(({ decision }) => decision.failed === true),
  'object no longer exists': when(({ decision }) => decision.stopsActor === true),
  'write succeeded': when('api.response', (context, reply) => isWriteAccepted(requireCurrentWrite(context), reply)),
}

const createActions = ({ decide, failureEvents = () => [] }: ReconcilerOptions) => ({
  'compute reconcile plan': update('sync.requested', ({ key, ...input }, { view }, { at }) => ({
    decision: decide(view, key, { key, ...input }, at),
    completedWrites: 0,
  })),
  'record planned events': effect(({ decision, recorder }) =>
    (decision.events ?? []).map((event) => send(recorder, event)),
  ),
  'send planned API write': effect((context) => call(context.apiserver, requireCurrentWrite(context).request)),
  'cancel request': effect(() => closeChannel('')),
  'record success event': effect('api.response', (context, reply) => {
    const { event } = requireCurrentWrite(context)
    return event === undefined || !isSuccessResponse(reply) ? [] : [send(context.recorder, event)]
  }),
  'advance to next write': update(({ completedWrites }) => ({ completedWrites: completedWrites + 1 })),
  'record failure events': effect('api.response', (context, reply) =>
    failureEvents(requireCurrentWrite(context), reply).map((event) => send(context.recorder, event)),
  ),
  'finish sync': effect((context) => finishSync(context, 'done', context.decision.requeueAfterMs)),
  'requeue with backoff': effect((context) => finishSync(context, 'failed')),
  'report object deleted': effect((context) => finishSync(context, 'gone')),
  'clear sync state': update(() => ({ decision: EMPTY_PLAN, completedWrites: 0 })),
})

function toSlideMeta(flow: ReconcilerFlow | ReportingFlow) {
  const { title, trigger } = flow
  if ('report' in flow)
    return {
      title,
      states: { idle: 'Idle', deciding: flow.report },
      owns: { idle: ['gone'] },
      arrows: { 'idle > deciding': trigger, 'deciding > idle': '' },
      sidePaths: ['writing'],
    }
  return {
    title,
    states: { idle: 'Idle', deciding: flow.compare, writing: flow.act },
    owns: { idle: ['gone'] },
    arrows: {
      'idle > deciding': trigger,
      'deciding > writing': flow.difference,
      'writing > deciding': 'done',
      'deciding > idle': 'nothing left to write',
    },
  }
}

/** Creates a machine that reconciles one object by executing the plan from `options.decide`. */
export function createReconcilerMachine(options: ReconcilerOptions) {
  return setup({
    types: { context: {} as ReconcilerContext, events: {} as ReconcilerEvent, input: {} as ObjectReconcilerInput },
    delays: { 'request timeout': REQUEST_TIMEOUT_MS },
    guards: reconcilerGuards,
    actions: createActions(options),
  }).createMachine({
    id: options.id,
    ...(options.description && { description: options.description }),
    meta: { slide: options.flow && toSlideMeta(options.flow) },
    context: initialContext((input: ObjectReconcilerInput) => ({ decision: EMPTY_PLAN, completedWrites: 0, ...input })),
    initial: 'idle',
    states: {
      idle: {
        entry: 'clear sync state',
        on: { 'sync.requested': { target: 'deciding', actions: ['compute reconcile plan', 'record planned events'] } },
      },
      deciding: {
        always: [
          { guard: 'writes remain', target: 'writing' },
          { guard: 'plan requests a retry', target: 'idle', actions: 'requeue with backoff' },
          { guard: 'object no longer exists', target: 'gone' },
          { target: 'idle', actions: 'finish sync' },
        ],
      },
      writing: {
        entry: 'send planned API write',
        on: {
          'api.response': [
            {
              guard: 'write succeeded',
              target: 'deciding',
              actions: ['record success event', 'advance to next write'],
            },
            { target: 'idle', actions: ['record failure events', 'requeue with backoff'] },
          ],
          'call.lost': { target: 'idle', actions: 'requeue with backoff' },
        },
        after: {
          'request timeout': {
            target: 'idle',
            actions: ['cancel request', 'requeue with backoff'],
            description: 'The write may still have succeeded; the next sync checks again.',
          },
        },
      },
      gone: { entry: 'report object deleted', type: 'final' },
    },
  })
}

const requireCurrentWrite = ({ decision, completedWrites }: ReconcilerContext): PlannedApiWrite => {
  const write = decision.writes?.[completedWrites]
  if (write === undefined) throw new Error('Invariant violated: the reconcile plan has no write in flight')
  return write
}

const isWriteAccepted = ({ ignoreReasons }: PlannedApiWrite, reply: ApiResponse): boolean =>
  isSuccessResponse(reply) || ignoreReasons?.includes(getErrorReason(reply)) === true
