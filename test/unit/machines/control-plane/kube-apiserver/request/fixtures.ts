/** Fixtures for the write request machine: requests, etcd responses and result accessors. */

import { DEFAULT_APISERVER_FLAGS } from '#machines/control-plane/kube-apiserver/flags'
import { apiRequestMachine } from '#machines/control-plane/kube-apiserver/request'
import type { WriteRequestInput } from '#machines/control-plane/kube-apiserver/request/context'
import { getServedResources, type ServedApi } from '#machines/control-plane/kube-apiserver/served-resources'
import { buildWatchCache, type WatchCache } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { KeyValue } from '#protocol/etcd'
import { startMachine } from '#test/support/machine-harness'
import { BUILT_IN_API } from '#test/support/profile'

export const toKeyValue = (key: string, value: unknown, modRevision: number): KeyValue => ({
  key,
  value,
  createRevision: modRevision,
  modRevision,
  version: 1,
})
const defaultNamespace = {
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name: 'default' },
  status: { phase: 'Active' },
}
const defaultServiceAccount = {
  apiVersion: 'v1',
  kind: 'ServiceAccount',
  metadata: { name: 'default', namespace: 'default' },
}
export const configMap = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'a', namespace: 'default', uid: 'u-1' },
  data: { k: 'v' },
}
export const NAMESPACE_KV = toKeyValue('/registry/namespaces/default', defaultNamespace, 2)
export const SERVICE_ACCOUNT_KV = toKeyValue('/registry/serviceaccounts/default/default', defaultServiceAccount, 3)
export const CONFIG_MAP_KV = toKeyValue('/registry/configmaps/default/a', configMap, 4)
export const makeCacheFromKvs = (...kvs: readonly KeyValue[]): WatchCache =>
  buildWatchCache(kvs, 10, getServedResources(BUILT_IN_API).prefixes)
export const populatedCache = makeCacheFromKvs(NAMESPACE_KV, SERVICE_ACCOUNT_KV, CONFIG_MAP_KV)

const adminUser = { name: 'kubernetes-admin', groups: ['system:masters'] }
export const baseRequest: ApiRequest = {
  type: 'api.request',
  user: adminUser,
  verb: 'update',
  resource: 'configmaps',
  namespace: 'default',
  name: 'a',
}
export const updateRequest = { ...baseRequest, body: { ...configMap, data: { k: 'w' } } }
export const createRequest: ApiRequest = {
  ...baseRequest,
  verb: 'create',
  name: 'b',
  body: { metadata: { name: 'b' } },
}
export const podManifest = { metadata: { name: 'p' }, spec: { containers: [{ name: 'c', image: 'nginx' }] } }
export const createPodRequest: ApiRequest = { ...createRequest, resource: 'pods', name: 'p', body: podManifest }

export const startWriteRequest = (
  request: ApiRequest,
  cache = populatedCache,
  etcd = ['etcd/cp-1'],
  lease?: number,
  servedApi: ServedApi = BUILT_IN_API,
) => {
  const input: WriteRequestInput = {
    request,
    client: 'kubectl/workstation/1',
    call: 5,
    server: 'kube-apiserver/cp-1',
    etcd,
    servedApi,
    cache,
    seed: 7,
    ordinal: 0,
    flags: DEFAULT_APISERVER_FLAGS,
    lease,
  }
  return startMachine(apiRequestMachine, input, 'request/cp-1/5')
}
export const rangeResponse = (...kvs: readonly KeyValue[]) => ({
  type: 'etcd.response',
  revision: 20,
  reply: { kvs, count: kvs.length, more: false },
})
export const txnSucceeded = { type: 'etcd.response', revision: 21, reply: { succeeded: true, replies: [{}] } }
export const txnConflict = (...kvs: readonly KeyValue[]) => ({
  type: 'etcd.response',
  revision: 21,
  reply: { succeeded: false, replies: [{ kvs, count: kvs.length, more: false }] },
})
export type WriteRequestHarness = ReturnType<typeof startWriteRequest>
export const getResponse = (actor: WriteRequestHarness): ApiResponse =>
  actor.effectsOfType('respond')[0]?.event as ApiResponse
export const getStatusMessage = (actor: WriteRequestHarness): string | undefined => getResponse(actor).status?.message
export const getEtcdRequest = (actor: WriteRequestHarness) =>
  actor.effectsOfType('call')[0]?.event as { type: string; compare?: unknown; success?: unknown; key?: string }
