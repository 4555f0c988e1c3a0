/** The statechart of an external system. */
import { setup } from 'xstate'
import {
  type Address,
  type CallId,
  createActionHelpers,
  initialContext,
  respond,
  setTimer,
  syncDisk,
  writeDisk,
} from '#actor-model/contract'
import { UsageError } from '#actor-model/options/usage-error'
import { getOwnProperty } from '#base/collections/own-property'
import type { ExternalRequest, ExternalResponse, ExternalSystemProtocol } from '#protocol/external-system'
import { assertSynchronousResult, isProgrammingError } from '../condition.ts'
import { copyData, isPlainObject } from './copy-data.ts'

/** The state is kept on disk, so that it outlasts an outage of the system. */
export const STATE_DISK_KEY = 'state'

type Call = (state: unknown, ...args: readonly unknown[]) => unknown
interface Definition {
  readonly name: string
  readonly initialState: unknown
  readonly calls: Readonly<Record<string, Call>>
  readonly latencyMs: number
}
interface Context {
  readonly state: unknown
  /** The number of executed calls whose response is not due yet. */
  readonly pendingCalls: number
}
interface ResponseDue {
  readonly type: 'response.due'
  readonly client: Address
  readonly call: CallId<ExternalResponse>
  readonly response: ExternalResponse
}
type Events = ExternalRequest | ResponseDue
const { effect, update, updateWithEffects, when } = createActionHelpers<Context, Events, ExternalSystemProtocol>()

function executeCall({ name, calls }: Definition, state: unknown, request: ExternalRequest) {
  const label = `${name}.${request.call}`
  const call = getOwnProperty(calls, request.call)
  if (call === undefined) throw new UsageError(`${label} is not a call of the system in externalSystems`)
  const copy = copyData(state, 'state')
  const outcome = call(copy, ...copyData(request.args, 'args'))
  assertSynchronousResult(outcome, label)
  if (!isPlainObject(outcome) || Object.keys(outcome).some((key) => key !== 'state' && key !== 'result'))
    throw new UsageError(`${label} must return { state }, { result } or { state, result }`)
  return {
    state: copyData(outcome.state === undefined ? copy : outcome.state, `${label}: state`),
    result: copyData(outcome.result, `${label}: result`),
  }
}

function handleRequest(
  definition: Definition,
  state: unknown,
  request: ExternalRequest,
): { readonly state: unknown; readonly response: ExternalResponse } {
  try {
    const outcome = executeCall(definition, state, request)
    return { state: outcome.state, response: { type: 'external.result', result: outcome.result } }
  } catch (error) {
    if (isProgrammingError(error)) throw error
    return { state, response: { type: 'external.exception', error } }
  }
}

export const createExternalSystemMachine = (definition: Definition) =>
  setup({
    types: { context: {} as Context, events: {} as Events },
    guards: { 'other calls are pending': when(({ pendingCalls }) => pendingCalls > 1) },
    actions: {
      'execute call': updateWithEffects('external.request', (context, request, { from: client, call }) => {
        const { state, response } = handleRequest(definition, context.state, request)
        const due: ResponseDue = { type: 'response.due', client, call, response }
        const timer = setTimer(`response ${call}`, definition.latencyMs, due)
        const pendingCalls = context.pendingCalls + 1
        if (JSON.stringify(state) === JSON.stringify(context.state)) return [{ pendingCalls }, timer]
        return [{ state, pendingCalls }, [writeDisk(STATE_DISK_KEY, state), syncDisk(), timer]]
      }),
      respond: effect('response.due', (_, { client, call, response }) => respond(client, call, response)),
      'forget call': update(({ pendingCalls }) => ({ pendingCalls: pendingCalls - 1 })),
    },
  }).createMachine({
    id: `external-${definition.name}`,
    description: 'A system outside Kubernetes. It executes each call on arrival, and responds after its latency.',
    context: initialContext((_: unknown, { disk }): Context => {
      const stored = disk?.get(STATE_DISK_KEY)
      return { state: stored === undefined ? definition.initialState : stored, pendingCalls: 0 }
    }),
    initial: 'idle',
    states: {
      idle: { on: { 'external.request': { target: 'handlingCalls', actions: 'execute call' } } },
      handlingCalls: {
        on: {
          'external.request': { actions: 'execute call' },
          'response.due': [
            { guard: 'other calls are pending', actions: ['respond', 'forget call'] },
            { target: 'idle', actions: ['respond', 'forget call'] },
          ],
        },
      },
    },
  })
