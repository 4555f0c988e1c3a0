/**
 * Advances a user's `reconcile` function to its next request. The function is synchronous, but a response takes
 * simulated time, so the function is run again from its start after each response.
 *
 * For example, a `reconcile` that makes two requests runs three times. A request that has been answered gets its
 * recorded response at once. The first new one throws `SUSPENDED`, which ends that run, and machine.ts then sends the
 * request. So the function must make the same requests each time.
 */

import { getErrorMessage } from '#actor-model/base/error-message'
import { checkArguments, rejectExtraArguments } from '#actor-model/options/arguments'
import { toMilliseconds } from '#actor-model/options/duration'
import { refuseUnknownMembers } from '#actor-model/options/members'
import { oneOf, openObject, stringSchema } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import { type ApiProfile, findResourceByKind } from '#api/schema/schema'
import { semanticEqual } from '#base/collections/equality'
import { newControllerRef } from '#client/controller/owner-references'
import { buildEvent } from '#client/controller/sync'
import type { ApiResponse } from '#protocol/api'
import type { InformerCaches, RecordEventMessage } from '#protocol/cache'
import type { ExternalResponse } from '#protocol/external-system'
import type { ApiObject, ResourceName } from '#protocol/objects'
import { assertSynchronousResult, isProgrammingError } from '#runtime/cluster-state/condition'
import type { AccessLog } from '#runtime/cluster-state/diagnosis/missed-changes'
import { createExternalClient, type ExternalClientRequest } from '#runtime/cluster-state/external-systems/client'
import { requireExternalSystem } from '#runtime/cluster-state/external-systems/state'
import type { Manifest } from '#runtime/cluster-state/queries/resource-types'
import { printLog } from '#runtime/inspection/redaction/log'
import { type ClientRequest, copyJson, createControllerClient } from './client.ts'
import type { ControllerOptions, ReconcileContext } from './types.ts'

export interface Reconciler extends Pick<ControllerOptions<ApiObject>, 'reconcile'> {
  readonly name: string
  readonly fieldManager: string
  readonly resource: ResourceName
  readonly profile: ApiProfile
  /** The names of the cluster's external systems. */
  readonly externalSystems: readonly string[]
}
export type ReconcileRequest = ClientRequest | ExternalClientRequest
export type ReconcileResponse = ApiResponse | ExternalResponse
/** Everything that one reconcile has observed. */
export interface ReconcileHistory {
  readonly caches: InformerCaches
  readonly startedAt: number
  readonly exchanges: readonly { readonly request: ReconcileRequest; readonly response: ReconcileResponse }[]
}
export interface ReconcileProgress {
  readonly outcome: 'waiting' | 'done' | 'failed' | 'gone'
  readonly request?: ReconcileRequest
  readonly requeueAfterMs?: number
  /** Set once the function has returned or thrown. */
  readonly accessLog?: AccessLog
  /** The Events recorded since the last response. */
  readonly events: readonly RecordEventMessage[]
}

const eventTypeSchema = oneOf(['Normal', 'Warning'])

export const SUSPENDED = new Error(
  'The simulator throws this error to pause your function until a client call has its response. Catch only the errors that you expect, and rethrow this one.',
)

/** @throws {UsageError} When the function is async or does not repeat its earlier requests. */
export function runReconcile(reconciler: Reconciler, key: string, history: ReconcileHistory): ReconcileProgress {
  const { fieldManager, resource, profile, reconcile } = reconciler
  const { caches, startedAt, exchanges } = history
  const object = caches[resource]?.objects.get(key)
  const events: RecordEventMessage[] = []
  if (object === undefined) return { outcome: 'gone', events }
  const reconciled: ApiObject = object
  const requests: ReconcileRequest[] = []
  const send = (request: ReconcileRequest): ReconcileResponse => {
    const exchange = exchanges[requests.push(request) - 1]
    if (exchange === undefined) throw SUSPENDED
    return exchange.response
  }
  // Earlier executions have run the code before the last response, and a later one runs that after the next.
  const isFirstExecution = (): boolean => requests.length === exchanges.length
  const log = (...values: unknown[]): void => {
    if (isFirstExecution()) printLog(values)
  }
  function recordEvent(type: RecordEventMessage['kind'], reason: string, message: string): void {
    checkArguments('recordEvent(type, reason, message)', arguments, [eventTypeSchema, stringSchema, stringSchema])
    if (isFirstExecution()) events.push(buildEvent(reconciled, type, reason, message))
  }
  const { metadata } = object
  const argument = { resource, namespace: metadata.namespace, name: metadata.name, objects: [object] }
  const accessLog: AccessLog = { reads: [argument], writes: [] }
  const client = createControllerClient({
    accessLog,
    profile,
    caches,
    fieldManager,
    defaultNamespace: object.metadata.namespace,
    send: (request) => send(request) as ApiResponse,
  })
  const external: ReconcileContext['external'] = function (system) {
    rejectExtraArguments('external(system)', arguments)
    requireExternalSystem(reconciler.externalSystems, system)
    return createExternalClient(system, send)
  }
  function setControllerReference(dependent: Manifest): Manifest {
    checkArguments('setControllerReference(dependent)', arguments, [openObject()])
    return addControllerReference(profile, reconciled, dependent)
  }
  // The outcome stays `failed` if the function throws or returns `requeue`, because both are requeued with back-off.
  let end: Omit<ReconcileProgress, 'events'> = { outcome: 'failed' }
  try {
    const context = {
      client,
      external,
      log,
      recordEvent,
      setControllerReference,
      nowMs: startedAt,
    }
    refuseUnknownMembers(context, 'the second argument of reconcile')
    const result = reconcile(copyJson(object), context)
    assertSynchronousResult(result, 'reconcile')
    if (result?.requeueAfter) end = { outcome: 'done', requeueAfterMs: toMilliseconds(result.requeueAfter) }
    else if (!result?.requeue) end = { outcome: 'done' }
  } catch (error) {
    const isSuspended = requests.length > exchanges.length && !(error instanceof UsageError)
    if (isProgrammingError(error) && !isSuspended) throw error
    recordEvent('Warning', 'ReconcileError', getErrorMessage(error))
  }
  const changed = exchanges.find(({ request }, i) => !semanticEqual(request, requests[i]))?.request
  if (changed !== undefined)
    throw new UsageError(
      `reconcile of ${key} is not deterministic. The simulator runs it again after each response, and this time it did not repeat "${describeRequest(changed)}". Use nowMs instead of Date.now, generateName instead of Math.random, and keep state in objects instead of variables.`,
    )
  // The list of requests decides whether the function is waiting, because the user's code may have caught `SUSPENDED`.
  const request = requests[exchanges.length]
  return request === undefined ? { ...end, events, accessLog } : { outcome: 'waiting', request, events }
}

export const describeRequest = (request: ReconcileRequest): string =>
  'system' in request ? `${request.system}.${request.call}` : `${request.verb} ${request.resource}`

/** `controllerutil.validateOwner`. The garbage collector cannot resolve an owner in another namespace. */
function validateOwner(profile: ApiProfile, owner: ApiObject, { apiVersion, kind, metadata }: ApiObject): void {
  const { namespace } = owner.metadata
  if (!namespace) return
  if (findResourceByKind(profile, apiVersion, kind)?.namespaced === false)
    throw new Error(`cluster-scoped resource must not have a namespace-scoped owner, owner's namespace ${namespace}`)
  if (metadata?.namespace && metadata.namespace !== namespace)
    throw new Error(
      `cross-namespace owner references are disallowed, owner's namespace ${namespace}, obj's namespace ${metadata.namespace}`,
    )
}

function addControllerReference(profile: ApiProfile, owner: ApiObject, dependent: Manifest): Manifest {
  validateOwner(profile, owner, dependent as ApiObject)
  const others =
    dependent.metadata?.ownerReferences?.filter(
      ({ name, kind }) => name !== owner.metadata.name || kind !== owner.kind,
    ) ?? []
  const rival = others.find(({ controller }) => controller)
  if (rival !== undefined)
    throw new Error(
      `Object ${dependent.metadata?.name} is already owned by another ${rival.kind} controller ${rival.name}`,
    )
  return Object.assign(dependent, {
    metadata: { ...dependent.metadata, ownerReferences: [...others, newControllerRef(owner)] },
  })
}
