/** Generates the OpenAPI paths for every verb of every resource (apiserver/pkg/endpoints/installer.go). */
import type { ApiProfile, ResourceInfo } from '#api/schema/schema'
import { compareKeys } from '#base/collections/compare'
import type { JsonObject } from '#base/collections/records'
import { capitalize } from '#base/encoding/capitalize'
import {
  buildOpenApiPathParameter,
  buildOpenApiQueryParameter,
  LIST_QUERY_PARAMETERS,
  OPENAPI_RESPONSE_OK,
  type OpenApiOperationsByMethod,
  renderOpenApiOperation,
  WATCH_MEDIA_TYPES,
} from './operation.ts'
import { META_V1_SCHEMA_PREFIX } from './schemas.ts'
import {
  buildOpenApiCreateOperation,
  buildOpenApiDeleteCollectionOperation,
  buildOpenApiListOperation,
  buildOpenApiObjectOperations,
  buildOpenApiSubresourceOperations,
  type OpenApiResource,
} from './verbs.ts'

export type OpenApiPaths = Readonly<Record<string, JsonObject>>

export function buildOpenApiPaths(
  profile: ApiProfile,
  groupVersionPath: string,
  resources: readonly ResourceInfo[],
): OpenApiPaths {
  const tag = getOperationTag(groupVersionPath)
  const paths: Record<string, JsonObject> = {
    [`/${groupVersionPath}/`]: { get: buildDiscoveryOperation(groupVersionPath, tag) },
  }
  const add = (path: string, verbs: OpenApiOperationsByMethod): void => {
    if (Object.keys(verbs).length === 0) return
    const pathParameters = [...path.matchAll(/\{(\w+)\}/g)].map(([, name]) => name as string)
    const operations = Object.entries(verbs).map(([method, operation]) => [
      method,
      renderOpenApiOperation(operation, tag),
    ])
    paths[path] = {
      ...Object.fromEntries(operations),
      parameters: [...pathParameters.map(buildOpenApiPathParameter), buildOpenApiQueryParameter('pretty')],
    }
  }
  for (const resourceInfo of resources) addResourcePaths(profile, groupVersionPath, resourceInfo, add)
  return Object.fromEntries(Object.entries(paths).sort(compareKeys))
}

/** Returns the names of the schemas that the operations refer to. */
export function collectOpenApiSchemaRefs(paths: OpenApiPaths): readonly string[] {
  return [
    ...new Set(
      [...JSON.stringify(paths).matchAll(/"#\/components\/schemas\/([^"]+)"/g)].map(([, ref]) => ref as string),
    ),
  ]
}

/** Returns the group and version part of an operation ID, such as `CoreV1` or `RbacAuthorizationV1`. */
function getOperationIdPrefix(groupVersionPath: string): string {
  const parts = groupVersionPath.split('/')
  const [group, version] = parts[0] === 'api' ? ['core', parts[1]] : [parts[1], parts[2]]
  const groupParts = (group as string).replace(/\.k8s\.io$/, '').split('.')
  return [...groupParts, version as string].map(capitalize).join('')
}
const getOperationTag = (groupVersionPath: string): string => {
  const name = getOperationIdPrefix(groupVersionPath)
  return `${name.slice(0, 1).toLowerCase()}${name.slice(1)}`.replace(/V(\d\w*)$/, '_v$1')
}

const buildDiscoveryOperation = (groupVersionPath: string, tag: string): JsonObject =>
  renderOpenApiOperation(
    {
      id: `get${getOperationIdPrefix(groupVersionPath)}APIResources`,
      action: '',
      kind: {},
      parameters: [],
      statusCodes: [OPENAPI_RESPONSE_OK],
      schema: `${META_V1_SCHEMA_PREFIX}APIResourceList`,
    },
    tag,
  )

type AddPath = (path: string, verbs: OpenApiOperationsByMethod) => void

function addResourcePaths(
  profile: ApiProfile,
  groupVersionPath: string,
  resourceInfo: ResourceInfo,
  add: AddPath,
): void {
  const { plural, namespaced, kind, group, version, verbs } = resourceInfo
  const scope = namespaced ? 'Namespaced' : ''
  const resource: OpenApiResource = {
    prefix: getOperationIdPrefix(groupVersionPath),
    name: `${scope}${kind}`,
    kind: { group, kind, version },
    resourceInfo,
  }
  const root = `/${groupVersionPath}`
  const namespacePath = namespaced ? '/namespaces/{namespace}' : ''
  const has = (verb: string): boolean => verbs.includes(verb)
  if (namespaced && has('list'))
    add(`${root}/${plural}`, { get: buildOpenApiListOperation(resource, `${kind}ForAllNamespaces`) })
  add(`${root}${namespacePath}/${plural}`, {
    ...(has('deletecollection') ? { delete: buildOpenApiDeleteCollectionOperation(resource) } : {}),
    ...(has('list') ? { get: buildOpenApiListOperation(resource, resource.name) } : {}),
    ...(has('create') ? { post: buildOpenApiCreateOperation(resource) } : {}),
  })
  add(`${root}${namespacePath}/${plural}/{name}`, buildOpenApiObjectOperations(resource, verbs))
  for (const subresource of resourceInfo.subresourceInfos)
    add(
      `${root}${namespacePath}/${plural}/{name}/${subresource.name}`,
      buildOpenApiSubresourceOperations(profile, resource, subresource),
    )
  if (has('watch')) addWatchPaths(resource, root, namespacePath, add)
}

function addWatchPaths(
  { prefix, name, kind, resourceInfo }: OpenApiResource,
  root: string,
  namespacePath: string,
  add: AddPath,
): void {
  const watch = (id: string, action: string): OpenApiOperationsByMethod => ({
    get: {
      id: `watch${prefix}${id}`,
      action,
      kind,
      parameters: LIST_QUERY_PARAMETERS,
      statusCodes: [OPENAPI_RESPONSE_OK],
      schema: `${META_V1_SCHEMA_PREFIX}WatchEvent`,
      produces: WATCH_MEDIA_TYPES,
    },
  })
  const { plural, namespaced } = resourceInfo
  if (resourceInfo.custom === true) return
  if (namespaced) add(`${root}/watch/${plural}`, watch(`${resourceInfo.kind}ListForAllNamespaces`, 'watchlist'))
  add(`${root}/watch${namespacePath}/${plural}`, watch(`${name}List`, 'watchlist'))
  if (resourceInfo.verbs.includes('get')) add(`${root}/watch${namespacePath}/${plural}/{name}`, watch(name, 'watch'))
}
