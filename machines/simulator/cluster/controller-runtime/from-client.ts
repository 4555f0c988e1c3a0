/** The actor logic with which a user's machine calls the client of `reconcile`. */
import type { ActorLogic, AnyActorScope, EventObject, Snapshot } from 'xstate'
import { getNewestApiProfile } from '#api/versions/profile'
import { semanticEqual } from '#base/collections/equality'
import { REQUEST_TIMEOUT_MS } from '#client/requests'
import { assertSynchronousResult, isProgrammingError } from '#cluster-core/condition'
import type { ApiResponse } from '#protocol/api'
import { ACTOR_USER, CONTROL_PLANE_SYSTEM_ID } from '#protocol/kubectl'
import {
  type CallLostEvent,
  call,
  cancelTimer,
  closeChannel,
  currentEventDeliveryMetadata as delivery,
  setTimer,
} from '#runtime/actor/contract'
import { isAssertionError } from '#runtime/base/assertion'
import { ActorUsageError, UsageError } from '#runtime/base/options/usage-error'
import { withVirtualGlobals } from '#runtime/engines/xstate/virtual-globals'
import { type ClientRequest, copyJson, createControllerClient } from './client.ts'
import { toTransportError } from './machine.ts'
import { SUSPENDED } from './run-reconcile.ts'
import type { ControllerClient } from './types.ts'

type State<Output> = Snapshot<Output> & {
  readonly input: unknown
  readonly startedAt: number
  readonly seed: number
  readonly requests: readonly ClientRequest[]
  readonly responses: readonly ApiResponse[]
}
const TIMEOUT = 'request timeout'

/** A mistake does not go to `onError`, where a machine would take it for an outage and retry for ever. */
export function refuseMistakes<T>({ sessionId }: AnyActorScope, code: () => T): T {
  try {
    return code()
  } catch (error) {
    if (!isProgrammingError(error) || isAssertionError(error)) throw error
    throw new ActorUsageError(`${sessionId}: ${error}`, { cause: error })
  }
}

export function findApiServer({ system, sessionId }: AnyActorScope): string {
  const endpoint = system.get(CONTROL_PLANE_SYSTEM_ID)
  if (endpoint !== undefined) return endpoint.sessionId
  throw new ActorUsageError(`${sessionId}: there is no cluster. Start the machine with cluster.spawn`)
}

/**
 * Like `fromPromise`, for a synchronous function that calls the API. Its result goes to `onDone`, and an `ApiError` to
 * `onError`. As with `reconcile`, it is called again from the start after each response.
 */
export function fromClient<Output, Input = undefined>(
  run: (client: ControllerClient, input: Input) => Output,
): ActorLogic<Snapshot<Output>, EventObject, Input> {
  if (run?.constructor.name !== 'Function')
    throw new UsageError('fromClient takes a synchronous function. Client calls need no await.')

  function advance(state: State<Output>, { sessionId: owner }: AnyActorScope): State<Output> {
    const { responses, startedAt, seed } = state
    const requests: ClientRequest[] = []
    const client = createControllerClient({
      profile: getNewestApiProfile(),
      caches: {},
      fieldManager: owner.slice(0, owner.indexOf('/')),
      defaultNamespace: undefined,
      send(request) {
        const response = responses[requests.push(request) - 1]
        if (response === undefined) throw SUSPENDED
        return response
      },
    })
    let end: object
    try {
      // Each execution sees the same time and random numbers.
      const globals = { owner, clockMs: startedAt, elapsedMs: 0, seed, drawCount: 0, reads: [] }
      const output = withVirtualGlobals(globals, () => run(client, copyJson(state.input) as Input))
      assertSynchronousResult(output, 'fromClient')
      end = { status: 'done', output }
    } catch (error) {
      if (isProgrammingError(error) && requests.length <= responses.length) throw error
      end = { status: 'error', error }
    }
    if (state.requests.some((request, i) => !semanticEqual(request, requests[i])))
      throw new UsageError('the function of fromClient did not repeat its requests. It must depend only on its input.')
    if (requests.length > responses.length) return { ...state, requests: requests.slice(0, responses.length + 1) }
    return { ...state, ...end, requests: [], responses: [] }
  }

  function sendRequest({ requests }: State<Output>, scope: AnyActorScope): void {
    const request = call(findApiServer(scope), { type: 'api.request', user: ACTOR_USER, ...requests.at(-1) })
    scope.emit({ type: 'effects', effects: [request, setTimer(TIMEOUT, REQUEST_TIMEOUT_MS, { type: TIMEOUT })] })
  }

  return {
    getInitialSnapshot(scope, input) {
      const history = { input, startedAt: delivery.at, seed: delivery.seed, requests: [], responses: [] }
      return refuseMistakes(scope, () =>
        advance({ status: 'active', output: undefined, error: undefined, ...history }, scope),
      )
    },
    start: (snapshot, scope) => sendRequest(snapshot as State<Output>, scope),
    transition(snapshot, event, scope) {
      const response = toResponse(event)
      if (response === undefined) return snapshot
      const state = snapshot as State<Output>
      scope.emit({ type: 'effects', effects: [cancelTimer(TIMEOUT), closeChannel('')] })
      const next = refuseMistakes(scope, () => advance({ ...state, responses: [...state.responses, response] }, scope))
      if (next.status === 'active') sendRequest(next, scope)
      return next
    },
    getPersistedSnapshot: (snapshot) => snapshot,
  }
}

function toResponse(event: EventObject): ApiResponse | undefined {
  if (event.type === 'call.lost') return toTransportError((event as CallLostEvent).reason)
  if (event.type === TIMEOUT) return toTransportError('late')
  return event.type === 'api.response' ? (event as ApiResponse) : undefined
}
