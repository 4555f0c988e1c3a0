/** The sync that all CSI sidecars share: record the intent in the API, call the driver, then record the result. */
import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  closeChannel,
  createActionHelpers,
  initialContext,
  send,
} from '#actor-model/contract'
import { formatObjectId, recordSimulatorAssumption } from '#api/assumptions/assumption'
import type { PlannedApiWrite } from '#client/controller/reconciler'
import { finishSync } from '#client/controller/sync'
import { getErrorReason, isSuccessResponse, REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { InformerCaches, ObjectReconcilerInput, RecordEventMessage, SyncRequested } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'
import {
  CLOUD_API_ADDRESS,
  CLOUD_DISKS_ADDRESS,
  type CloudCall,
  type CloudErrorResponse,
  type CloudRequest,
  type CloudResponse,
} from '#protocol/cloud'
import type { ApiObject } from '#protocol/objects'
import type { DiskCallArguments } from '#protocol/storage'
import { DRIVER_CALL_MS, findCloudDisks } from './drivers.ts'

/** Events to record, followed by writes in order. */
interface ApiUpdates {
  readonly events?: readonly RecordEventMessage[]
  readonly writes?: readonly PlannedApiWrite[]
}
export interface DriverOperation<T extends ApiObject = ApiObject> {
  /** The object that is being reconciled. */
  readonly object: T
  readonly driver: string
  /** The user's object and its field that name the driver, for the assumption about an unknown driver. */
  readonly origin?: readonly [ApiObject, string] | undefined
  readonly request: { readonly call: CloudCall; readonly target: string; readonly zone: string | undefined }
  readonly args?: Partial<DiskCallArguments>
  /** Why the operation cannot succeed. The driver is then not called. */
  readonly error?: string | undefined
  readonly before?: ApiUpdates
  readonly after: ApiUpdates
}
/** A sync that only writes to the API, and does not call the driver. */
type ApiOperation = Required<Pick<ApiUpdates, 'writes'>>
/** The `meta.slide` of a sidecar. It says in pictures what `plan` does, because all sidecars have the same states. */
interface SidecarFlow {
  readonly title: string
  readonly states: Readonly<Record<'idle' | 'callingDriver' | 'writing' | 'done', string>>
  readonly optional?: readonly string[]
  readonly arrows: Readonly<Record<string, string>>
}
export interface Sidecar<T extends ApiObject> {
  readonly id: string
  readonly description: string
  readonly flow: SidecarFlow
  /** Returns undefined if there is nothing to do. */
  readonly plan: (
    view: InformerCaches,
    input: ObjectReconcilerInput,
    at: number,
  ) => DriverOperation<T> | ApiOperation | undefined
  readonly reportError: (object: T, error: string, input: ObjectReconcilerInput, at: number) => ApiUpdates
}
export interface SidecarContext extends ObjectReconcilerInput {
  readonly operation: DriverOperation | undefined
  readonly writes: readonly PlannedApiWrite[]
  readonly outcome: 'pending' | 'succeeded' | 'failed'
}
type Events = SyncRequested | ApiResponse | CloudResponse | CloudErrorResponse | CallLostEvent
const { effect, updateWithEffects, when } = createActionHelpers<SidecarContext, Events>()

const queueUpdates = (
  { recorder }: SidecarContext,
  outcome: SidecarContext['outcome'],
  { events = [], writes = [] }: ApiUpdates = {},
) => [{ outcome, writes }, events.map((event) => send(recorder, event))] as const

function callDriver(context: SidecarContext) {
  const { driver, origin, request, args } = context.operation as DriverOperation
  const event: CloudRequest = {
    type: 'cloud.request',
    ...request,
    args: { durationMs: DRIVER_CALL_MS, ...args },
  }
  if (findCloudDisks(context, driver) !== undefined) return call(CLOUD_API_ADDRESS, event)
  if (origin === undefined) return call(CLOUD_DISKS_ADDRESS, event)
  const [{ kind, metadata }, field] = origin
  return [
    recordSimulatorAssumption({ feature: 'csi-driver', object: formatObjectId(kind, metadata), field, detail: driver }),
    call(CLOUD_DISKS_ADDRESS, event),
  ]
}

function formatRpcError(event: Events): string {
  if (event.type === 'cloud.error') return `rpc error: code = Internal desc = ${event.error}`
  return event.type === 'call.lost'
    ? `rpc error: code = Unavailable desc = connection ${event.reason}`
    : 'rpc error: code = DeadlineExceeded desc = context deadline exceeded'
}

const guards = {
  'no operation is needed': when(({ operation, writes }) => operation === undefined && writes.length === 0),
  'writes remain': when(({ writes }) => writes.length > 0),
  'operation succeeded': when(({ outcome }) => outcome === 'succeeded'),
  'operation failed': when(({ outcome }) => outcome === 'failed'),
  'operation is invalid': when(({ operation }) => operation?.error !== undefined),
  'write succeeded': when(
    'api.response',
    ({ writes }, reply) =>
      isSuccessResponse(reply) || writes[0]?.ignoreReasons?.includes(getErrorReason(reply)) === true,
  ),
}

const createActions = <T extends ApiObject>({ plan, reportError }: Sidecar<T>) => ({
  'plan operation': updateWithEffects('sync.requested', (context, { view }, { at }) => {
    const operation = plan(view, context, at) ?? { writes: [] }
    if ('writes' in operation) return [{ operation: undefined, writes: operation.writes }, []]
    const [change, effects] = queueUpdates(context, 'pending', operation.before)
    return [{ ...change, operation }, effects]
  }),
  'call driver': effect(callDriver),
  'record success': updateWithEffects((context) => queueUpdates(context, 'succeeded', context.operation?.after)),
  'record error': updateWithEffects((context, event, { at }) => {
    const { object, error = formatRpcError(event) } = context.operation as DriverOperation<T>
    return queueUpdates(context, 'failed', reportError(object, error, context, at))
  }),
  'send API write': effect(({ apiserver, writes }) => call(apiserver, (writes[0] as PlannedApiWrite).request)),
  'advance to next write': updateWithEffects('api.response', ({ recorder, writes: [write, ...writes] }, reply) => [
    { writes },
    write?.event !== undefined && isSuccessResponse(reply) ? [send(recorder, write.event)] : [],
  ]),
  'cancel request': effect(() => closeChannel()),
  'requeue with backoff': effect((context) => finishSync(context, 'failed')),
  'finish sync': effect((context) => finishSync(context, 'gone')),
})

export const createSidecarMachine = <T extends ApiObject>(sidecar: Sidecar<T>) =>
  setup({
    types: { context: {} as SidecarContext, events: {} as Events, input: {} as ObjectReconcilerInput },
    delays: { 'request timeout': REQUEST_TIMEOUT_MS, 'driver timeout': 120_000 },
    guards,
    actions: createActions(sidecar),
  }).createMachine({
    id: sidecar.id,
    description: sidecar.description,
    context: initialContext(
      (input: ObjectReconcilerInput): SidecarContext => ({
        ...input,
        operation: undefined,
        writes: [],
        outcome: 'pending',
      }),
    ),
    initial: 'idle',
    states: {
      idle: { on: { 'sync.requested': { target: 'deciding', actions: 'plan operation' } } },
      deciding: {
        always: [
          { guard: 'no operation is needed', target: 'done' },
          { guard: 'writes remain', target: 'writing' },
          { guard: 'operation succeeded', target: 'done' },
          { guard: 'operation failed', target: 'idle', actions: 'requeue with backoff' },
          { guard: 'operation is invalid', target: 'reportingError' },
          { target: 'callingDriver' },
        ],
      },
      writing: {
        description: 'Stores the intent before the driver call, or the result after it.',
        entry: 'send API write',
        on: {
          'api.response': [
            { guard: 'write succeeded', target: 'deciding', actions: 'advance to next write' },
            { target: 'idle', actions: 'requeue with backoff' },
          ],
          'call.lost': { target: 'idle', actions: 'requeue with backoff' },
        },
        after: { 'request timeout': { target: 'idle', actions: ['cancel request', 'requeue with backoff'] } },
      },
      callingDriver: {
        description: 'Driver calls are idempotent, so an interrupted sync repeats them.',
        entry: 'call driver',
        on: {
          'cloud.response': { target: 'deciding', actions: 'record success' },
          'cloud.error': 'reportingError',
          'call.lost': 'reportingError',
        },
        after: { 'driver timeout': { target: 'reportingError', actions: 'cancel request' } },
      },
      reportingError: { entry: 'record error', always: 'deciding' },
      done: { type: 'final', entry: 'finish sync' },
    },
    meta: {
      ...declareWaits({ 'driver timeout': 'a call of the CSI driver that timed out' }),
      slide: { ...sidecar.flow, sidePaths: ['reportingError'] },
    },
  })
