/** Constructors for Status objects, with upstream's exact messages (apimachinery pkg/api/errors). */

import { type Address, type CallId, respond } from '#actor-model/contract'
import type { ApiRequest, ApiResponse, Status, StatusDetails } from '#protocol/api'
import type { ResourceName } from '#protocol/objects'

/** Wraps a failure Status in an API response. */
export const toErrorResponse = (status: Status): ApiResponse => ({ type: 'api.response', code: status.code, status })

/** The call that a handler answers. */
export interface ClientCall {
  readonly client: Address
  readonly call: CallId<ApiResponse>
}
export const respondToClient = ({ client, call }: ClientCall, response: ApiResponse) => respond(client, call, response)
export const respondWithError = (caller: ClientCall, status: Status) => respondToClient(caller, toErrorResponse(status))

export function newFailureStatus(code: number, reason: string, message: string, details?: StatusDetails): Status {
  const detailsField = details === undefined ? {} : { details }
  return { kind: 'Status', apiVersion: 'v1', status: 'Failure', message, reason, code, ...detailsField }
}

/** Returns `{ name, group, kind }` for a Status. As upstream, `kind` holds the plural resource name. */
export function buildStatusDetails(resource: ResourceName, name: string | undefined): StatusDetails {
  const dot = resource.indexOf('.')
  const kind = dot < 0 ? resource : resource.slice(0, dot)
  const nameField = name === undefined || name === '' ? {} : { name }
  return { ...nameField, ...(dot < 0 ? { kind } : { group: resource.slice(dot + 1), kind }) }
}
const formatResourceAndName = (resource: string, name: string | undefined): string =>
  name === undefined || name === '' ? resource : `${resource} "${name}"`

export const newNotFound = (resource: string, name: string): Status =>
  newFailureStatus(
    404,
    'NotFound',
    `${formatResourceAndName(resource, name)} not found`,
    buildStatusDetails(resource, name),
  )
/** NotFound for the requested object. A built-in scale subresource is named: `deployments/scale.apps "x" not found`. */
export function newNotFoundForRequest({ resource, subresource, name = '' }: ApiRequest): Status {
  if (subresource !== 'scale' || !/^[a-z]+(\.apps)?$/.test(resource)) return newNotFound(resource, name)
  const dot = resource.indexOf('.')
  return newNotFound(dot < 0 ? `${resource}/scale` : `${resource.slice(0, dot)}/scale${resource.slice(dot)}`, name)
}
/** The 404 for an unknown resource or subresource. */
export const newResourceNotFound = (): Status =>
  newFailureStatus(404, 'NotFound', 'the server could not find the requested resource', {})
export const newMethodNotAllowed = (): Status =>
  newFailureStatus(405, 'MethodNotAllowed', 'the server does not allow this method on the requested resource', {})
export const newMethodNotSupported = (resource: ResourceName, verb: string): Status =>
  newFailureStatus(
    405,
    'MethodNotAllowed',
    `${verb} is not supported on resources of kind "${resource}"`,
    buildStatusDetails(resource, undefined),
  )

/** Rejects a create because the resource's CRD is being deleted (`crdHandler.serveResource`). */
export const newCrdTerminatingError = ({
  group,
  plural,
}: {
  readonly group: string
  readonly plural: string
}): Status =>
  newFailureStatus(405, 'MethodNotAllowed', 'create not allowed while custom resource definition is terminating', {
    group,
    kind: plural,
  })

export const newAlreadyExists = (resource: string, name: string): Status =>
  newFailureStatus(
    409,
    'AlreadyExists',
    `${formatResourceAndName(resource, name)} already exists`,
    buildStatusDetails(resource, name),
  )
export const newObjectBeingDeletedError = (resource: string, name: string): Status => ({
  ...newAlreadyExists(resource, name),
  message: `object is being deleted: ${newAlreadyExists(resource, name).message}`,
})
/** Returned after eight generated names collided with existing objects (registry/generic/registry/store.go). */
export const newGenerateNameConflict = (resource: string, generateName: string, name: string): Status => ({
  ...newAlreadyExists(resource, generateName),
  message: `${formatResourceAndName(resource, name)} already exists, the server was not able to generate a unique name for the object`,
})

export const newConflict = (resource: string, name: string, reason: string = OPTIMISTIC_LOCK_MESSAGE): Status =>
  newFailureStatus(
    409,
    'Conflict',
    `Operation cannot be fulfilled on ${formatResourceAndName(resource, name)}: ${reason}`,
    buildStatusDetails(resource, name),
  )
const OPTIMISTIC_LOCK_MESSAGE =
  'the object has been modified; please apply your changes to the latest version and try again'

export const newForbidden = (resource: string, name: string | undefined, reason: string, causes?: Causes): Status =>
  newFailureStatus(403, 'Forbidden', `${formatResourceAndName(resource, name)} is forbidden: ${reason}`, {
    ...buildStatusDetails(resource, name),
    ...(causes === undefined ? {} : { causes }),
  })
type Causes = NonNullable<StatusDetails['causes']>

export const newBadRequest = (message: string): Status => newFailureStatus(400, 'BadRequest', message)
export const newUnauthorized = (): Status => newFailureStatus(401, 'Unauthorized', 'Unauthorized')
/** Wraps a non-API error, such as one from etcd or a strategy, in a 500 Status with no reason. */
export const newInternalError = (message: string): Status => newFailureStatus(500, '', message)
/** Marks a failure as caused by a dependency of the API server rather than by the request. */
export const withUnavailableBackend = (
  unavailableBackend: NonNullable<Status['unavailableBackend']>,
  status: Status,
): Status => ({ ...status, unavailableBackend })
export const withContainerDown = (status: Status): Status => ({ ...status, isContainerDown: true })

/** A mutating request exceeded the handler's 34 s limit (endpoints/handlers/finisher). */
export const newWriteTimeoutError = (): Status =>
  newFailureStatus(
    504,
    'Timeout',
    'Timeout: request did not complete within requested timeout - context deadline exceeded',
    {},
  )
/** A request exceeded the server's `--request-timeout` of 60 s. */
export const newReadTimeoutError = (): Status =>
  newFailureStatus(504, 'Timeout', 'Timeout: request did not complete within the allotted timeout', {})
export const newTooLargeResourceVersionError = (requested: number, current: number): Status =>
  newFailureStatus(504, 'Timeout', `Timeout: Too large resource version: ${requested}, current: ${current}`, {
    causes: [{ reason: 'ResourceVersionTooLarge', message: 'Too large resource version' }],
    retryAfterSeconds: 1,
  })
export const newInvalidResourceVersionError = (text: string): Status =>
  newInternalError(`resourceVersion: Invalid value: "${text}": strconv.ParseUint: parsing "${text}": invalid syntax`)

/** A watch requested a resourceVersion older than the watch cache's history. */
export const newResourceExpired = (requested: number, oldest: number): Status =>
  newFailureStatus(410, 'Expired', `too old resource version: ${requested} (${oldest})`)
export const newListExpiredError = (): Status =>
  newFailureStatus(410, 'Expired', 'The resourceVersion for the provided list is too old.')
/** @param token Continues the list at the latest revision. */
export const newContinueExpiredError = (token: string): Status => ({
  ...newFailureStatus(
    410,
    'Expired',
    'The provided continue parameter is too old to display a consistent list result. You can start a new list without the continue parameter, or use the continue token in this response to retrieve the remainder of the results. Continuing with the provided token results in an inconsistent list - objects that were created, modified, or deleted between the time the first chunk was returned and now may show up in the list.',
  ),
  metadata: { continue: token },
})

export const newServiceUnavailable = (): Status =>
  newFailureStatus(503, 'ServiceUnavailable', 'the server is currently unable to handle the request', {
    retryAfterSeconds: 1,
  })
/** Returned while the watch cache is being refilled (storage/cacher). */
export const newStorageInitializingError = (): Status =>
  newFailureStatus(429, 'TooManyRequests', 'storage is (re)initializing', { retryAfterSeconds: 1 })

export const newSuccessStatus = (code: number, details?: StatusDetails): Status => ({
  kind: 'Status',
  apiVersion: 'v1',
  status: 'Success',
  message: '',
  reason: '',
  code,
  ...(details === undefined ? {} : { details }),
})

export const NAMESPACE_MISMATCH_MESSAGE =
  'the namespace of the provided object does not match the namespace sent on the request'
