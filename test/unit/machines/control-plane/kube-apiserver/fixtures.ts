/** Fixtures for testing registry strategies and admission plugins. */

import type { ResourceInfo } from '#api/schema/schema'
import { DEFAULT_APISERVER_FLAGS } from '#machines/control-plane/kube-apiserver/flags'
import type {
  RegistryWriteAttempt,
  RegistryWriteOutcome,
} from '#machines/control-plane/kube-apiserver/registry/attempt'
import { findServedResource, getServedResources } from '#machines/control-plane/kube-apiserver/served-resources'
import { withoutResourceVersion } from '#machines/control-plane/kube-apiserver/storage/versioner'
import { buildWatchCache, type WatchCache } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import type { ApiRequest } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { BUILT_IN_API } from '#test/support/profile'

export const TEST_TIME_MS = 1_767_225_600_000

export const getBuiltInResource = (resource: string): ResourceInfo =>
  findServedResource(BUILT_IN_API, resource) as ResourceInfo

/** Builds a watch cache from objects keyed by their etcd key, without the `/registry/` prefix. */
export const makeWatchCache = (objects: Readonly<Record<string, unknown>> = {}): WatchCache => {
  const kvs = Object.entries(objects).map(([key, value]) => ({
    key: `/registry/${key}`,
    value: withoutResourceVersion(value as ApiObject),
    createRevision: 1,
    modRevision: 2,
    version: 1,
  }))
  return buildWatchCache(kvs, 10, getServedResources(BUILT_IN_API).prefixes)
}

export function makeWriteAttempt(
  request: Partial<ApiRequest> & Pick<ApiRequest, 'verb' | 'resource'>,
  overrides: Partial<RegistryWriteAttempt> = {},
): RegistryWriteAttempt {
  return {
    request: { type: 'api.request', user: { name: 'a', groups: [] }, namespace: 'default', name: 'x', ...request },
    isNew: request.verb === 'create' && request.subresource === undefined,
    resourceInfo: getBuiltInResource(request.resource),
    profile: getServedResources(BUILT_IN_API).profile,
    cache: makeWatchCache(),
    lookupResults: {},
    at: TEST_TIME_MS,
    seed: 7,
    ordinal: 0,
    flags: DEFAULT_APISERVER_FLAGS,
    attempt: 0,
    ...overrides,
  }
}

export const makeApiObject = (
  kind: string,
  fields: Readonly<Record<string, unknown>> = {},
  metadata: Readonly<Record<string, unknown>> = {},
): ApiObject =>
  ({
    apiVersion: 'v1',
    kind,
    metadata: {
      name: 'x',
      namespace: 'default',
      uid: 'u-1',
      resourceVersion: '5',
      creationTimestamp: '2026-01-01T00:00:00Z',
      ...metadata,
    },
    ...fields,
  }) as unknown as ApiObject

export const getRejectionMessage = (outcome: { readonly actionType: string }): string | undefined =>
  outcome.actionType === 'refuse'
    ? (outcome as Extract<RegistryWriteOutcome, { actionType: 'refuse' }>).status.message
    : undefined
