/** Nodes, pods and API responses for the kwok tests. */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { ApiResponse } from '#protocol/api'
import type { CacheDelta } from '#protocol/cache'
import type { ApiObject, Node, Pod } from '#protocol/objects'
import { makePod } from '#test/support/make-pod'

export const KWOK_INPUT = {
  host: 'kwok',
  apiserver: 'load-balancer/lb',
  nodeIP: '192.168.0.5',
  nodeName: 'kwok',
  nodePort: 10_247,
  cidr: '10.0.0.1/24',
}
export const KWOK_CLIENT = { apiserver: 'load-balancer/lb', user: { name: 'kwok', groups: [] } }

export const makeOkResponse = (object: unknown = {}): ApiResponse => ({
  type: 'api.response',
  code: 200,
  object: object as ApiObject,
})
export const makeListResponse = (objects: readonly ApiObject[]): ApiResponse => ({
  type: 'api.response',
  code: 200,
  list: {
    view: 'list@1',
    resourceVersion: '1',
    objects: SortedMap.of(objects.map((object) => [object.metadata.name, object])),
  },
})
export const makeErrorResponse = (code: number, reason: string): ApiResponse => ({
  type: 'api.response',
  code,
  status: { kind: 'Status', apiVersion: 'v1', status: 'Failure', message: reason, reason, code },
})
export const makeCallLost = (reason: 'refused' | 'reset', channel = '') =>
  ({ type: 'call.lost', channel, reason }) as const

const READY = { type: 'Ready', status: 'True' }
export const makeNode = (name: string, rest: Partial<Node> = {}): Node => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, uid: `uid-${name}`, resourceVersion: '1', annotations: { 'kwok.x-k8s.io/node': 'fake' } },
  ...rest,
})
export const makeRunningNode = (name: string, resourceVersion = '2'): Node => ({
  ...makeNode(name),
  metadata: { ...makeNode(name).metadata, resourceVersion },
  status: { conditions: [READY], phase: 'Running', addresses: [{ type: 'InternalIP', address: '10.9.9.9' }] },
})

export const makeKwokPod = (name: string, rest: { metadata?: object; spec?: object; status?: object } = {}): Pod =>
  makePod(name, {
    metadata: { namespace: 'default', resourceVersion: '1', ...rest.metadata },
    spec: { nodeName: 'kwok-node-0', containers: [{ name: 'web', image: 'nginx' }], ...rest.spec },
    status: { phase: 'Pending', ...rest.status },
  })

export const makeCacheChangedEvent = (resource: string, deltas: readonly CacheDelta[]) => ({
  type: 'cache.changed',
  resource,
  cache: { view: `${resource}@1`, resourceVersion: '1', objects: SortedMap.of<ApiObject>(), indexes: {} },
  deltas,
  isInitialList: false,
})
export const makeAddDelta = (current: ApiObject): CacheDelta => ({
  key: current.metadata.name,
  previous: undefined,
  current,
})
export const makeDeleteDelta = (previous: ApiObject): CacheDelta => ({
  key: previous.metadata.name,
  previous,
  current: undefined,
})
export const makeUpdateDelta = (previous: ApiObject, current: ApiObject): CacheDelta => ({
  key: current.metadata.name,
  previous,
  current,
})
