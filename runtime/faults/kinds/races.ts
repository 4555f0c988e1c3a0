/**
 * Faults that provoke a race between API clients, by withholding a request until another write has gone first. For
 * example, `conflict` stores an object again just before a controller's update of it arrives, so that the update fails
 * with a genuine 409 Conflict.
 */

import * as v from 'valibot'
import { closedObject } from '#base/schema'
import { getLatestKeyVersion, isLiveKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import { toEtcdKey } from '#machines/control-plane/kube-apiserver/storage/etcd-keys'
import { buildOptimisticPut } from '#machines/control-plane/kube-apiserver/storage/etcd-requests'
import type { ApiRequest } from '#protocol/api'
import { ADMIN_USER } from '#protocol/kubectl'
import { type ApiObject, toNamespacedKey } from '#protocol/objects'
import { findLatestEtcdStore } from '#runtime/cluster-state/queries/objects'
import { listCurrentEtcdMembers } from '#runtime/cluster-state/topology/control-planes'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { getControlPlaneEndpoint } from '#runtime/cluster-state/topology/topology'
import {
  CALL_FILTER_FIELDS,
  defineFault,
  type Exchange,
  nameSchema,
  REQUEST_FILTER_FIELDS,
  type RequestFilter,
} from '../definition.ts'
import { describeRequests, findResource, isRunning, matchesRequest, type ServedRequest } from '../targets.ts'
import { ANY_REQUEST, COUNT_FIELDS, FILTERED, withhold } from './requests.ts'

/** The address of the client that makes the competing writes. Responses to it are discarded. */
export const RACING_CLIENT = 'racing-client/workstation'
/** Enough for the other write to be stored. */
const HEAD_START_MS = 100

/** Returns whether a write fails if its object has changed since it was read. */
export function hasVersionPrecondition({ verb, body, options }: ApiRequest): boolean {
  if (verb === 'delete') return Boolean(options?.preconditions?.resourceVersion)
  const version = (body as Partial<ApiObject> | null | undefined)?.metadata?.resourceVersion
  return (verb === 'update' || verb === 'patch') && Boolean(version)
}

/** Returns the etcd key and the present version of an object, or undefined if it does not exist. */
export function findStoredVersion(
  cluster: ClusterHosts,
  store: ReturnType<typeof findLatestEtcdStore>,
  { resource = '', namespace = '', name = '' }: Pick<RequestFilter, 'resource' | 'namespace' | 'name'>,
) {
  const { info } = findResource(cluster, resource)
  if (info === undefined) return undefined
  const key = toEtcdKey(info, info.namespaced ? toNamespacedKey(namespace, name) : name)
  const history = store?.keys.get(key)
  const version = history && getLatestKeyVersion(history)
  return version !== undefined && isLiveKeyVersion(version) ? { key, version } : undefined
}

/**
 * Stores the object again as it is. A made-up 409 would blame a client that rightly waits for the watch event of the
 * other write, and a changed field would show in the final state.
 */
function touchObject({ cluster, request }: Exchange<ApiRequest>): boolean {
  const { system, options } = cluster
  const members = listCurrentEtcdMembers(system, options).filter((member) => isRunning(cluster, member))
  const stored = findStoredVersion(cluster, findLatestEtcdStore(system, members), request)
  if (stored === undefined || members[0] === undefined) return false
  const { modRevision, value, lease } = stored.version
  const event = buildOptimisticPut(stored.key, modRevision, value, lease || undefined)
  system.call(members[0], event, RACING_CLIENT)
  return true
}

export type ConcurrentAction = v.InferInput<typeof actionSchema>

export function sendAction({ system, options }: ClusterHosts, action: ConcurrentAction): void {
  const event = { type: 'api.request', user: ADMIN_USER, ...action } as ApiRequest
  system.call(getControlPlaneEndpoint(options), event, RACING_CLIENT)
}

const actionSchema = closedObject({
  verb: v.picklist(['create', 'update', 'patch', 'delete']),
  resource: nameSchema,
  name: nameSchema,
  namespace: v.optional(v.string()),
  subresource: v.optional(v.string()),
  apiVersion: v.optional(v.string()),
  patchType: v.optional(v.string()),
  body: v.optional(v.unknown()),
  options: v.optional(v.record(v.string(), v.unknown())),
})

const PER_REQUEST = { ...REQUEST_FILTER_FIELDS, ...CALL_FILTER_FIELDS }

export const RACE_FAULTS = {
  conflict: defineFault(
    { ...REQUEST_FILTER_FIELDS, ...COUNT_FIELDS },
    {
      ...FILTERED,
      summary:
        "Changes an object's resourceVersion just before a matching write that carries the old one, so that the write fails with 409 Conflict.",
      describe: (fault) => `cause a conflict for ${describeRequests(fault)}`,
      interceptor: {
        types: ['api.request'],
        matches: (filter, request: ApiRequest) => hasVersionPrecondition(request) && matchesRequest(filter, request),
        onRequest(_, exchange) {
          if (touchObject(exchange)) return withhold(exchange, HEAD_START_MS)
          // The object cannot be stored again, for example because it does not exist, so no conflict is possible.
          exchange.abandon()
          return true
        },
      },
    },
  ),

  'hold-request': defineFault(PER_REQUEST, {
    ...FILTERED,
    summary:
      'Holds matching requests back until the fault ends, so that the requests of other clients are executed first.',
    describe: (fault) => `hold ${describeRequests(fault)}`,
    interceptor: { ...ANY_REQUEST, onRequest: (_, exchange: Exchange<ServedRequest>) => withhold(exchange) },
  }),

  'concurrent-write': defineFault(
    { ...PER_REQUEST, ...COUNT_FIELDS, action: actionSchema },
    {
      ...FILTERED,
      summary: 'Executes `action`, which is an API request of an administrator, just before a matching request.',
      describe: (fault) => `${describeRequests(fault.action)} just before ${describeRequests(fault)}`,
      interceptor: {
        ...ANY_REQUEST,
        onRequest({ action }, exchange: Exchange<ServedRequest>) {
          sendAction(exchange.cluster, action)
          return withhold(exchange, HEAD_START_MS)
        },
      },
    },
  ),
}
