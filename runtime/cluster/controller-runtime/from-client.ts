/**
 * `fromClient`, with which a user's XState machine calls the Kubernetes API from a synchronous function. A response
 * takes simulated time, so the function is run again from its start after each response. Its earlier requests get their
 * recorded responses at once, and the first new one throws `SUSPENDED` and is then sent: see `advance`.
 */

import type { AnyActorScope, EventObject, Snapshot } from 'xstate'
import {
  type CallLostEvent,
  call,
  cancelTimer,
  closeChannel,
  currentEventDeliveryMetadata as delivery,
  setTimer,
} from '#actor-model/contract'
import { rejectExtraArguments } from '#actor-model/options/arguments'
import { refuseUnknownMembers } from '#actor-model/options/members'
import { ActorUsageError, UsageError } from '#actor-model/options/usage-error'
import { type CustomResourceOptions, withCustomResources } from '#api/schema/custom-resource'
import { type ApiProfile, findResourceByName } from '#api/schema/schema'
import { getNewestApiProfile } from '#api/versions/profile'
import { semanticEqual } from '#base/collections/equality'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { isRecord } from '#base/collections/records'
import { REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ApiDiscoverResponse, ApiRequest, ApiResponse } from '#protocol/api'
import { EXTERNAL_RESPONSE_TYPES, toExternalSystemAddress, toExternalSystemId } from '#protocol/external-system'
import { objectKey } from '#protocol/objects'
import { withLogicKind } from '#runtime/actor-system/engines/xstate/actor-kind'
import {
  getStepElapsedMs,
  type SimulatedGlobals,
  withSimulatedGlobals,
} from '#runtime/actor-system/engines/xstate/simulated-globals'
import { throwFatalError } from '#runtime/actor-system/engines/xstate/step'
import { getRootAddress } from '#runtime/actor-system/handles/spawned'
import { assertSynchronousResult, isProgrammingError } from '#runtime/cluster-state/condition'
import type { AccessLog } from '#runtime/cluster-state/diagnosis/missed-changes'
import { createExternalClient } from '#runtime/cluster-state/external-systems/client'
import { assertExternalSystem, describeMissingSystem } from '#runtime/cluster-state/external-systems/state'
import { getRole } from '#runtime/cluster-state/names/component-name'
import { listRequestSecrets } from '#runtime/inspection/redaction/cluster-redactor'
import { noteIgnoredStatus, noteWrite } from '#runtime/inspection/summaries/spawned-actors'
import { type ClientLogic, createRefusal, getConnection, hideSecrets } from '../commands/actor-connection.ts'
import { type ClientRequest, copyJson, createControllerClient } from './client.ts'
import { toTransportError } from './machine.ts'
import { describeRequest, type ReconcileRequest, type ReconcileResponse, SUSPENDED } from './run-reconcile.ts'
import type { ControllerClient, ReconcileContext } from './types.ts'

type ClientFunction<Output, Input> = (
  client: ControllerClient,
  input: Input,
  context: Pick<ReconcileContext, 'external'>,
) => Output

/** Everything that the function has observed. While it waits, there is one more request than there are responses. */
interface History<Input> {
  readonly input: Input
  /** Each execution sees the same time and the same random numbers. */
  readonly globals: Pick<SimulatedGlobals, 'clockMs' | 'elapsedMs' | 'seed'>
  readonly requests: readonly ReconcileRequest[]
  readonly responses: readonly ReconcileResponse[]
  /** Undefined until a request for a custom resource has led to discovery, which gives its scope and its plural. */
  readonly customResources?: readonly CustomResourceOptions[]
}

const TIMEOUT = 'request timeout'
/** Each response repeats all earlier requests, so a function that polls would take ever longer. */
const MAX_REQUESTS = 1_000

const extendProfile = memoizeByIdentity((resources: readonly CustomResourceOptions[]) =>
  withCustomResources(getNewestApiProfile(), resources),
)

/**
 * Creates XState actor logic that calls the Kubernetes API, much as `fromPromise` calls a service. Invoke it from a
 * machine that you start with `cluster.spawn`. `onDone` gets the function's result, and `onError` gets an `ApiError`.
 * Nothing is retried. Leaving the state abandons the function, but a request that has been sent may still take effect.
 *
 * The function must be synchronous, and must depend only on its input, of which it gets a JSON copy. After each
 * response, the simulator runs the function again from the start, and earlier requests return their recorded results.
 *
 * Reads go to the API server, and there is no default namespace. A `TypeError`, `ReferenceError` or `RangeError`
 * crashes the actor, and does not reach `onError`.
 *
 * The function's third argument has `external`, which returns a client for a system from `defineExternalSystem`, as in
 * a controller's `reconcile`. `onError` gets whatever such a call throws.
 *
 * @throws {UsageError} When the function is async. A call such as `cluster.run` also throws a `UsageError` if the
 *   function misuses the client, makes different requests when it is run again, or makes more than 1,000 requests.
 * @example
 * const bind = fromClient((client, { pod, node }: { pod: Pod; node: string }) => client.bind(pod, node))
 * const createBucket = fromClient((_client, name: string, { external }) => external(storage).create(name))
 */
export function fromClient<Output, Input = undefined>(
  run: (client: ControllerClient, input: Input, context: Pick<ReconcileContext, 'external'>) => Output,
): ClientLogic<Output, Input> {
  rejectExtraArguments('fromClient(run)', arguments)
  if (Object.prototype.toString.call(run) !== '[object Function]')
    throw new UsageError('fromClient takes a synchronous function. Client calls need no await.')
  type Waiting = Snapshot<Output> & History<Input>
  return withLogicKind<ClientLogic<Output, Input>>('client', {
    getInitialSnapshot(scope, input) {
      const globals = { clockMs: delivery.at, elapsedMs: getStepElapsedMs(), seed: delivery.seed }
      return advance(run, { input, globals, requests: [], responses: [] }, scope)
    },
    start: (snapshot, scope) => sendLastRequest(snapshot as Waiting, scope),
    transition(snapshot, event, scope: AnyActorScope) {
      const history = recordEvent(snapshot as Waiting, event, scope)
      if (history === undefined) return snapshot
      scope.emit({ type: 'effects', effects: [cancelTimer(TIMEOUT), closeChannel('')] })
      const next = advance(run, history, scope)
      if (next.status === 'active') sendLastRequest(next as Waiting, scope)
      return next
    },
    getPersistedSnapshot: (snapshot) => snapshot,
  })
}

/** Returns undefined unless the event answers the pending call. */
function recordEvent<Input>(
  history: History<Input>,
  event: EventObject,
  scope: AnyActorScope,
): History<Input> | undefined {
  if (event.type === 'api.discovered') {
    const customResources = (event as ApiDiscoverResponse).customResources as readonly CustomResourceOptions[]
    // The last request has not been sent, and may come out differently now.
    return { ...history, customResources, requests: history.requests.slice(0, -1) }
  }
  const response = toResponse(event)
  if (response === undefined) return undefined
  const request = history.requests.at(-1) as ReconcileRequest
  const answered = { ...history, responses: [...history.responses, response] }
  if ('system' in request || response.type !== 'api.response') return answered
  hideSecrets(scope, response.list?.objects.values() ?? [response.object])
  if (isStatusIgnored(getProfile(history), request, response))
    scope.emit({ type: 'effects', effects: [noteIgnoredStatus(getRootAddress(scope.sessionId), request.resource)] })
  recordWrite(request, response, scope)
  // A failed discovery fails its request. A second attempt could change that request, which the function must repeat.
  return needsDiscovery(history) ? { ...answered, customResources: [] } : answered
}

function recordWrite(sent: ClientRequest, { object }: ApiResponse, scope: AnyActorScope): void {
  if (!['update', 'patch'].includes(sent.verb) || object?.metadata.resourceVersion === undefined) return
  const verb = sent.patchType === 'apply' ? 'apply' : sent.verb
  const resource = sent.subresource === undefined ? sent.resource : `${sent.resource}/${sent.subresource}`
  const request = `${verb} ${resource} ${objectKey(object)}`
  const write = { root: getRootAddress(scope.sessionId), request, atMs: getStepElapsedMs() }
  scope.emit({ type: 'effects', effects: [noteWrite(write, object.metadata.resourceVersion)] })
}

const getProfile = ({ customResources }: History<unknown>): ApiProfile =>
  customResources ? extendProfile(customResources) : getNewestApiProfile()

function isStatusIgnored(profile: ApiProfile, request: ClientRequest, { object }: ApiResponse): boolean {
  const { verb, resource, subresource, body } = request
  if (object === undefined || subresource !== undefined || verb === 'create') return false
  if (!findResourceByName(profile, resource)?.subresourceInfos.some(({ name }) => name === 'status')) return false
  const sent = isRecord(body) ? body['status'] : undefined
  const stored: unknown = Reflect.get(object, 'status')
  if (!isRecord(sent)) return false
  return Object.keys(sent).some((field) => !isRecord(stored) || !semanticEqual(sent[field], stored[field]))
}

function needsDiscovery({ requests, customResources }: History<unknown>): boolean {
  const request = requests.at(-1) as ReconcileRequest
  if ('system' in request || customResources !== undefined) return false
  return findResourceByName(getNewestApiProfile(), request.resource) === undefined
}

/** Runs the function against the responses so far, up to its next request or its end. */
function advance<Output, Input>(
  run: ClientFunction<Output, Input>,
  history: History<Input>,
  scope: AnyActorScope,
): Snapshot<Output> & Partial<History<Input>> {
  const { responses } = history
  const requests: ReconcileRequest[] = []
  const isSuspended = (): boolean => requests.length > responses.length
  const send = (request: ReconcileRequest): ReconcileResponse => {
    // A `catch` or `finally` may make further requests after the suspension. A later execution decides on those.
    if (!isSuspended()) requests.push(request)
    const response = responses[requests.length - 1]
    if (response === undefined) throw SUSPENDED
    return response
  }
  const accessLog: AccessLog = { reads: [], writes: [] }
  const client = createControllerClient({
    accessLog,
    profile: getProfile(history),
    caches: {},
    fieldManager: getRole(scope.sessionId),
    defaultNamespace: undefined,
    send: (request) => send(request) as ApiResponse,
  })
  const external: ReconcileContext['external'] = function (system) {
    rejectExtraArguments('external(system)', arguments)
    assertExternalSystem(system)
    return createExternalClient(system, send)
  }
  const context = { external }
  refuseUnknownMembers(context, 'the third argument of the function')
  let end: Snapshot<Output>
  try {
    const globals = { ...history.globals, owner: scope.sessionId, drawCount: 0, reads: [] }
    const output = withSimulatedGlobals(globals, () => run(client, copyJson(history.input), context))
    assertSynchronousResult(output, 'the function')
    end = { status: 'done', output, error: undefined }
  } catch (error) {
    if (isProgrammingError(error) && !isSuspended()) throwMistake(error as Error, scope)
    end = { status: 'error', output: undefined, error }
  }
  const changed = history.requests.find((request, i) => !semanticEqual(request, requests[i]))
  if (changed !== undefined) {
    const reason = `the function of fromClient is not deterministic. The simulator runs it again after each response, and this time it did not repeat "${describeRequest(changed)}". Pass what it needs as input, and change no variable outside it.`
    throw createRefusal('fromClient', scope, reason)
  }
  const excess = requests[MAX_REQUESTS]
  if (excess !== undefined) {
    const reason = `the function makes more than ${MAX_REQUESTS} requests, the last being "${describeRequest(excess)}". Wait with fromWatch instead of polling, and divide long work among several calls.`
    throw createRefusal('fromClient', scope, reason)
  }
  if (isSuspended()) return { ...history, requests, status: 'active', output: undefined, error: undefined }
  // The test looks for a misspelt selector among the lists that were empty.
  const emptyLists = accessLog.reads.filter(
    (read) => (read.labelSelector || read.fieldSelector) && read.objects.length === 0,
  )
  return { ...end, ...(emptyLists.length > 0 && { emptyLists }) }
}

/** A misuse gives no verdict. An error such as a `TypeError` may depend on the cluster's state, so it fails the test. */
function throwMistake(error: Error, scope: AnyActorScope): never {
  if (error instanceof ActorUsageError) throw error
  if (error instanceof UsageError) throw createRefusal('fromClient', scope, error.message, { cause: error })
  throwFatalError(error)
}

function sendLastRequest(history: History<unknown>, scope: AnyActorScope): void {
  const { apiserver, user } = getConnection('fromClient', scope)
  const last = history.requests.at(-1) as ReconcileRequest
  const timeout = setTimer(TIMEOUT, REQUEST_TIMEOUT_MS, { type: TIMEOUT })
  if ('system' in last) {
    // This is not checked in `external`, because the function also starts without a cluster, while paths are generated.
    if (scope.system.get(toExternalSystemId(last.system)) === undefined)
      throw createRefusal('fromClient', scope, describeMissingSystem(last.system))
    const send = call(toExternalSystemAddress(last.system), { type: 'external.request', user, ...last })
    scope.emit({ type: 'effects', effects: [send, timeout] })
    return
  }
  const request: ApiRequest = { type: 'api.request', user, ...last }
  hideSecrets(scope, listRequestSecrets(request))
  const send = needsDiscovery(history) ? call(apiserver, { type: 'api.discover' }) : call(apiserver, request)
  scope.emit({ type: 'effects', effects: [send, timeout] })
}

function toResponse(event: EventObject): ReconcileResponse | undefined {
  if (event.type === 'call.lost') return toTransportError((event as CallLostEvent).reason)
  if (event.type === TIMEOUT) return toTransportError('late')
  const isResponse = event.type === 'api.response' || EXTERNAL_RESPONSE_TYPES.includes(event.type)
  return isResponse ? (event as ReconcileResponse) : undefined
}
