/**
 * Builds the OpenAPI operations for the verbs of a resource and its subresources
 * (apiserver/pkg/endpoints/installer.go).
 */
import { type ApiProfile, findResourceByGvr, type ResourceInfo, type SubresourceInfo } from '#api/schema/schema'
import type { JsonObject } from '#base/collections/records'
import { capitalize } from '#base/encoding/capitalize'
import {
  ANY_MEDIA_TYPE,
  DELETE_COLLECTION_QUERY_PARAMETERS,
  DELETE_QUERY_PARAMETERS,
  LIST_QUERY_PARAMETERS,
  LOG_QUERY_PARAMETERS,
  OPENAPI_RESPONSE_ACCEPTED,
  OPENAPI_RESPONSE_CREATED,
  OPENAPI_RESPONSE_OK,
  type OpenApiOperation,
  type OpenApiOperationsByMethod,
  PATCH_MEDIA_TYPES,
  RESPONSE_MEDIA_TYPES,
  WATCH_MEDIA_TYPES,
  WRITE_QUERY_PARAMETERS,
} from './operation.ts'
import { getOpenApiListSchemaName, getOpenApiSchemaName, META_V1_SCHEMA_PREFIX } from './schemas.ts'

export interface OpenApiResource {
  readonly prefix: string
  readonly name: string
  readonly kind: JsonObject
  readonly resourceInfo: ResourceInfo
}

export const buildOpenApiListOperation = (
  { prefix, kind, resourceInfo }: OpenApiResource,
  name: string,
): OpenApiOperation => ({
  id: `list${prefix}${name}`,
  action: 'list',
  kind,
  parameters: LIST_QUERY_PARAMETERS,
  statusCodes: [OPENAPI_RESPONSE_OK],
  schema: getOpenApiListSchemaName(resourceInfo),
  produces: WATCH_MEDIA_TYPES,
})

export const buildOpenApiDeleteCollectionOperation = ({ prefix, name, kind }: OpenApiResource): OpenApiOperation => ({
  id: `delete${prefix}Collection${name}`,
  action: 'deletecollection',
  kind,
  parameters: DELETE_COLLECTION_QUERY_PARAMETERS,
  statusCodes: [OPENAPI_RESPONSE_OK],
  schema: `${META_V1_SCHEMA_PREFIX}Status`,
  body: `${META_V1_SCHEMA_PREFIX}DeleteOptions`,
  consumes: ANY_MEDIA_TYPE,
})

export const buildOpenApiCreateOperation = ({
  prefix,
  name,
  kind,
  resourceInfo,
}: OpenApiResource): OpenApiOperation => ({
  id: `create${prefix}${name}`,
  action: 'post',
  kind,
  parameters: WRITE_QUERY_PARAMETERS,
  statusCodes: [OPENAPI_RESPONSE_OK, OPENAPI_RESPONSE_CREATED, OPENAPI_RESPONSE_ACCEPTED],
  schema: getOpenApiSchemaName(resourceInfo),
  body: getOpenApiSchemaName(resourceInfo),
  consumes: ANY_MEDIA_TYPE,
})

/** The kinds whose DELETE returns the object instead of a Status, by API group. */
const KINDS_RETURNED_ON_DELETE: Readonly<Record<string, readonly string[]>> = {
  '': ['PersistentVolume', 'PersistentVolumeClaim', 'Pod', 'PodTemplate', 'ResourceQuota', 'Service', 'ServiceAccount'],
  'storage.k8s.io': ['CSIDriver', 'CSINode', 'StorageClass', 'VolumeAttachment'],
}

export function buildOpenApiObjectOperations(
  resource: OpenApiResource,
  verbs: readonly string[],
): OpenApiOperationsByMethod {
  const { prefix, name, kind, resourceInfo } = resource
  const has = (verb: string): boolean => verbs.includes(verb)
  const objectSchema = getOpenApiSchemaName(resourceInfo)
  const deleteResponseSchema =
    KINDS_RETURNED_ON_DELETE[resourceInfo.group]?.includes(resourceInfo.kind) === true
      ? objectSchema
      : `${META_V1_SCHEMA_PREFIX}Status`
  return {
    ...(has('delete')
      ? {
          delete: {
            id: `delete${prefix}${name}`,
            action: 'delete',
            kind,
            parameters: DELETE_QUERY_PARAMETERS,
            statusCodes: [OPENAPI_RESPONSE_OK, OPENAPI_RESPONSE_ACCEPTED],
            schema: deleteResponseSchema,
            body: `${META_V1_SCHEMA_PREFIX}DeleteOptions`,
            consumes: ANY_MEDIA_TYPE,
          },
        }
      : {}),
    ...buildReadWriteOperations(resource, verbs, '', objectSchema, kind),
  }
}

/** Builds the GET, PATCH and PUT operations of an object or subresource. */
function buildReadWriteOperations(
  { prefix, name, resourceInfo }: OpenApiResource,
  verbs: readonly string[],
  suffix: string,
  schema: string,
  kind: JsonObject,
): OpenApiOperationsByMethod {
  const has = (verb: string): boolean => verbs.includes(verb)
  const consumes =
    resourceInfo.custom === true ? PATCH_MEDIA_TYPES : [...PATCH_MEDIA_TYPES, 'application/strategic-merge-patch+json']
  const base = { kind, schema }
  const get: OpenApiOperation = {
    ...base,
    id: `read${prefix}${name}${suffix}`,
    action: 'get',
    parameters: ['pretty'],
    statusCodes: [OPENAPI_RESPONSE_OK],
  }
  const patch: OpenApiOperation = {
    ...base,
    id: `patch${prefix}${name}${suffix}`,
    action: 'patch',
    parameters: [...WRITE_QUERY_PARAMETERS, 'force'],
    statusCodes: [OPENAPI_RESPONSE_OK, OPENAPI_RESPONSE_CREATED],
    body: `${META_V1_SCHEMA_PREFIX}Patch`,
    consumes,
  }
  const put: OpenApiOperation = {
    ...base,
    id: `replace${prefix}${name}${suffix}`,
    action: 'put',
    parameters: WRITE_QUERY_PARAMETERS,
    statusCodes: [OPENAPI_RESPONSE_OK, OPENAPI_RESPONSE_CREATED],
    body: schema,
    consumes: ANY_MEDIA_TYPE,
  }
  return {
    ...(has('get') ? { get } : {}),
    ...(has('patch') ? { patch } : {}),
    ...(has('update') ? { put } : {}),
  }
}

export function buildOpenApiSubresourceOperations(
  profile: ApiProfile,
  resource: OpenApiResource,
  subresource: SubresourceInfo,
): OpenApiOperationsByMethod {
  const { prefix, name } = resource
  const { group, version } = getSubresourceGroupVersion(subresource, resource.resourceInfo)
  const kind = { group, kind: subresource.kind, version }
  const suffix = capitalize(subresource.name)
  // Connect subresources such as exec stream data instead of API objects, and are not published.
  if (subresource.kind.endsWith('Options')) return {}
  if (subresource.name === 'log') {
    const log: OpenApiOperation = {
      id: `read${prefix}${name}Log`,
      action: 'get',
      kind,
      parameters: LOG_QUERY_PARAMETERS,
      statusCodes: [OPENAPI_RESPONSE_OK],
      schema: 'string',
      produces: [...RESPONSE_MEDIA_TYPES, 'text/plain'],
    }
    return { get: log }
  }
  const schema = getSubresourceSchemaName(profile, subresource, resource.resourceInfo)
  const post: OpenApiOperation = {
    id: `create${prefix}${name}${suffix}`,
    action: 'post',
    kind,
    parameters: WRITE_QUERY_PARAMETERS,
    statusCodes: [OPENAPI_RESPONSE_OK, OPENAPI_RESPONSE_CREATED, OPENAPI_RESPONSE_ACCEPTED],
    schema,
    body: schema,
    consumes: ANY_MEDIA_TYPE,
  }
  return {
    ...(subresource.verbs.includes('create') ? { post } : {}),
    ...buildReadWriteOperations(resource, subresource.verbs, suffix, schema, kind),
  }
}

function getSubresourceGroupVersion({ kindGroupVersion }: SubresourceInfo, { group, version }: ResourceInfo) {
  const [kindGroup = '', kindVersion] = (kindGroupVersion ?? '').split('/')
  return kindVersion === undefined ? { group, version } : { group: kindGroup, version: kindVersion }
}

/** Returns the schema name of a subresource's kind: that of its parent, or a separate one such as Scale. */
function getSubresourceSchemaName(
  profile: ApiProfile,
  subresource: SubresourceInfo,
  resourceInfo: ResourceInfo,
): string {
  if (subresource.kind === resourceInfo.kind) return getOpenApiSchemaName(resourceInfo)
  const { group, version } = getSubresourceGroupVersion(subresource, resourceInfo)
  const kindResource = findResourceByGvr(profile, group, version, `${subresource.kind.toLowerCase()}s`)
  if (kindResource !== undefined) return getOpenApiSchemaName(kindResource)
  return `io.k8s.api.${group === '' ? 'core' : group.split('.')[0]}.${version}.${subresource.kind}`
}
