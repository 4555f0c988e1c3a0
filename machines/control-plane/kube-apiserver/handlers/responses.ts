/** Builds the response to a successful request: the object, its Scale, or a Status. */
import type { ResourceInfo } from '#api/schema/schema'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { getRegistryStrategy } from '../registry/strategy.ts'
import { lacksSpecReplicas, toScale } from '../registry/subresources/scale.ts'
import { findRequestedResource, type ServedApi, toServedApi } from '../served-resources.ts'
import { buildStatusDetails, newFailureStatus, newSuccessStatus, toErrorResponse } from '../statuses.ts'

/** @param servedApi Supplies the scale subresource paths of custom resources. */
export function buildSuccessResponse(
  request: ApiRequest,
  object: ApiObject,
  created: boolean,
  servedApi: ServedApi,
): ApiResponse {
  const { subresource } = request
  if (subresource === 'binding' || subresource === 'eviction') return toStatusResponse(201)
  if (subresource === 'token') return toObjectResponse(201, object)
  if (subresource !== 'scale') return toObjectResponse(created ? 201 : 200, object)
  const paths = findRequestedResource(servedApi, request)?.scale
  if (!lacksSpecReplicas(object, paths)) return toObjectResponse(200, toScale(object, paths))
  const message = `the spec replicas field "${paths?.specReplicasPath}" does not exist`
  return toErrorResponse(
    newFailureStatus(500, 'InternalError', `Internal error occurred: ${message}`, { causes: [{ message }] }),
  )
}

/** Builds the response after an object is removed from storage. Most kinds return a Status instead of the object. */
export function buildDeleteResponse(request: ApiRequest, resourceInfo: ResourceInfo, object: ApiObject): ApiResponse {
  if (request.verb !== 'delete' || getRegistryStrategy(resourceInfo).returnsDeleted)
    return buildSuccessResponse(request, object, false, toServedApi(resourceInfo.features, []))
  const { name, uid } = object.metadata
  return toStatusResponse(200, { ...buildStatusDetails(request.resource, name), ...(uid === undefined ? {} : { uid }) })
}

const toObjectResponse = (code: number, object: ApiObject): ApiResponse => ({ type: 'api.response', code, object })
const toStatusResponse = (code: number, details?: Parameters<typeof newSuccessStatus>[1]): ApiResponse => ({
  type: 'api.response',
  code,
  status: newSuccessStatus(code, details),
})
