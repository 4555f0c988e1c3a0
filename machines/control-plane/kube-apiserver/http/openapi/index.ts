/**
 * Serves /openapi/v3, with one document per group version for `kubectl apply` and `kubectl explain`, and /openapi/v2,
 * which combines them.
 */

import { deriveRandom } from '#actor-model/contract'
import type { ApiProfile, ResourceInfo } from '#api/schema/schema'
import type { JsonObject } from '#base/collections/records'
import { parseAcceptHeader } from '../response/negotiation.ts'
import type { HttpResponse } from '../types.ts'
import { buildOpenApiPaths, collectOpenApiSchemaRefs, type OpenApiPaths } from './paths.ts'
import { collectOpenApiSchemas, getOpenApiSchemaName } from './schemas.ts'
import { convertToOpenApiV2, type OpenApiV3Document } from './v2.ts'
import { encodeOpenApiV2Protobuf } from './v2-protobuf.ts'

const V3_ROOT = '/openapi/v3'

/** Returns the OpenAPI document at `path`, or undefined if that is not an OpenAPI path. */
export function serveOpenApi(profile: ApiProfile, path: string, accept = ''): HttpResponse | undefined {
  if (path === '/openapi/v2') return serveV2(profile, accept)
  if (path === V3_ROOT || path === `${V3_ROOT}/`) return toJsonResponse(getV3Index(profile))
  if (!path.startsWith(`${V3_ROOT}/`)) return undefined
  const document = getV3DocumentJson(profile, path.slice(V3_ROOT.length + 1))
  if (document === undefined) return { code: 404, headers: {}, body: '' }
  const etag = getEtag(profile, path.slice(V3_ROOT.length + 1))
  return { ...toJsonResponse(document), headers: { 'content-type': 'application/json', etag, vary: 'Accept' } }
}

const toJsonResponse = (document: string): HttpResponse => ({
  code: 200,
  headers: { 'content-type': 'application/json' },
  body: document,
})

const V2_PROTOBUF_MEDIA_TYPE = 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf'

/**
 * Serves OpenAPI v2 as JSON or protobuf. Like kube-openapi's pkg/handler, it also accepts the legacy media type with
 * `@`.
 */
function serveV2(profile: ApiProfile, accept: string): HttpResponse {
  const isProtobuf = parseAcceptHeader(accept)[0]?.media.replace('@', '.') === V2_PROTOBUF_MEDIA_TYPE
  const headers = {
    'content-type': isProtobuf ? V2_PROTOBUF_MEDIA_TYPE : 'application/json',
    etag: getEtag(profile, ''),
  }
  const body = getOrCompute(profile, 'v2', () => JSON.stringify(buildV2Document(profile)))
  if (!isProtobuf) return { code: 200, headers: { ...headers, vary: 'Accept' }, body }
  const bytes = getOrCompute(profile, 'v2 in protobuf', () => encodeOpenApiV2Protobuf(JSON.parse(body)))
  return { code: 200, headers: { ...headers, vary: 'Accept' }, body: '', bytes }
}

function buildV2Document(profile: ApiProfile): JsonObject {
  const documents = listGroupVersionPaths(profile).map(
    (key) => JSON.parse(getV3DocumentJson(profile, key) ?? '') as OpenApiV3Document,
  )
  return convertToOpenApiV2(documents, profile.features.release)
}

/** OpenAPI documents are large, so each is built on first request and cached per version profile. */
const cacheByProfile = new WeakMap<ApiProfile, Map<string, unknown>>()

function getOrCompute<T>(profile: ApiProfile, name: string, compute: () => T): T {
  const cache = cacheByProfile.getOrInsertComputed(profile, () => new Map<string, unknown>())
  return cache.getOrInsertComputed(name, compute) as T
}

const getGroupVersionPath = ({ group, version }: ResourceInfo): string =>
  group === '' ? `api/${version}` : `apis/${group}/${version}`

const listGroupVersionPaths = ({ resources }: ApiProfile): readonly string[] =>
  [...new Set(resources.map(getGroupVersionPath))].sort()

const getV3Index = (profile: ApiProfile): string =>
  getOrCompute(profile, '', () => {
    const paths = listGroupVersionPaths(profile).map((key) => [
      key,
      { serverRelativeURL: `${V3_ROOT}/${key}?hash=${computeHash(profile, key)}` },
    ])
    return JSON.stringify({ paths: Object.fromEntries(paths) })
  })

const getEtag = (profile: ApiProfile, key: string): string => `"${computeHash(profile, key)}"`

/**
 * Returns 128 hex digits that change when the served resources change.
 *
 * @param key A group version path such as `apis/apps/v1`, or '' for all groups.
 */
function computeHash(profile: ApiProfile, key: string): string {
  return getOrCompute(profile, `hash ${key}`, () => {
    const resources = profile.resources.filter((resource) => key === '' || getGroupVersionPath(resource) === key)
    const text = resources.map(
      (resource) => `${resource.name} ${resource.kind} ${resource.custom === true ? JSON.stringify(resource) : ''}`,
    )
    const chunks = Array.from({ length: 16 }, (_, i) => deriveRandom(i, `v${profile.features.release}`, key, ...text))
    return chunks.map((chunk) => chunk.toString(16).padStart(8, '0').toUpperCase()).join('')
  })
}

function getV3DocumentJson(profile: ApiProfile, key: string): string | undefined {
  const resources = profile.resources.filter((resourceInfo) => getGroupVersionPath(resourceInfo) === key)
  if (resources.length === 0) return undefined
  return getOrCompute(profile, key, () => JSON.stringify(buildV3Document(profile, key, resources)))
}

function buildV3Document(profile: ApiProfile, key: string, resources: readonly ResourceInfo[]): JsonObject {
  const paths: OpenApiPaths = buildOpenApiPaths(profile, key, resources)
  return {
    openapi: '3.0.0',
    info: { title: 'Kubernetes', version: profile.features.release },
    paths,
    components: {
      schemas: collectOpenApiSchemas(profile, [
        ...collectOpenApiSchemaRefs(paths),
        ...resources.flatMap(getOpenApiSchemaName),
      ]),
      securitySchemes: {
        BearerToken: {
          type: 'apiKey',
          description: 'Bearer Token authentication',
          name: 'authorization',
          in: 'header',
        },
      },
    },
  }
}
