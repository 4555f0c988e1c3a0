import { describe, expect, test } from 'vitest'
import type { EventObject } from 'xstate'
import type { ApiRequest, ApiResponse, WatchEvents, WatchFailed } from '#protocol/api'
import type { Cluster } from '#runtime/cluster/cluster'
import { getControlPlaneEndpoint } from '#runtime/cluster-state/topology/topology'
import type { Fault } from '#runtime/faults/kinds'
import { isRequestWithheld } from '#runtime/faults/schedule'
import { forkBalancedCluster, forkCluster } from './clusters.ts'

const ADDRESS = 'test/workstation'
const resource = 'configmaps'

function summarize(event: EventObject): string {
  if (event.type === 'watch.events')
    return (event as WatchEvents).changes.map(({ object }) => object.metadata.name).join()
  if (event.type === 'watch.failed') return `error ${(event as WatchFailed).status.code}`
  if (event.type !== 'api.response') return String(Reflect.get(event, 'reason'))
  const { code, status, list } = event as ApiResponse
  return list?.objects.keys().join() ?? [code, status?.reason, status?.details?.retryAfterSeconds].join(' ').trim()
}

/** Each request runs the cluster for 50 ms, and returns the list of what its client receives, which keeps growing. */
function createClient(cluster: Cluster) {
  const received = new Map<number, string[]>()
  cluster.system.bindExternal(ADDRESS, ({ number, event }) => {
    if (summarize(event) !== '') received.get(number)?.push(summarize(event))
  })
  const send = (fields: Partial<ApiRequest>): string[] => {
    const user = { name: 'jo', groups: ['system:masters', 'system:authenticated'] }
    const event = { type: 'api.request', user, resource, namespace: 'shop', ...fields }
    const to = getControlPlaneEndpoint(cluster.options)
    const responses: string[] = []
    received.set(
      cluster.system.operate({ op: fields.verb === 'watch' ? 'stream' : 'call', from: ADDRESS, to, event }),
      responses,
    )
    cluster.run(50)
    return responses
  }
  cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } })
  cluster.run(200)
  const options = { labelSelector: 'test' }
  return {
    send,
    create: (name: string, fields: Partial<ApiRequest> = {}) =>
      send({
        verb: 'create',
        body: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, labels: { test: '' } } },
        ...fields,
      }),
    watch: () => send({ verb: 'watch', options }),
    list: (extra = {}) => send({ verb: 'list', options: { ...options, ...extra } }),
    isStored: (name: string) =>
      cluster.get(resource, { namespace: 'shop' }).some(({ metadata }) => metadata.name === name),
  }
}
function start(fork = forkCluster) {
  const cluster = fork()
  const inject = (fault: object) => cluster.faults.inject({ resource, user: 'jo', ...fault } as Fault)
  return { cluster, inject, ...createClient(cluster) }
}

describe.each([
  ['one API server', forkCluster],
  ['a load balancer', forkBalancedCluster],
])('with %s', (_, fork) => {
  test('fail-request skips, fails without executing, and is used up', () => {
    const { cluster, inject, create, isStored } = start(fork)
    const fault = inject({ kind: 'fail-request', status: 503, skip: 1, times: 2 })
    expect([...'abcd'].flatMap((name) => create(name))).toEqual([
      '201',
      '503 ServiceUnavailable',
      '503 ServiceUnavailable',
      '201',
    ])
    expect([...'abcd'].filter(isStored)).toEqual(['a', 'd'])
    expect(fault).toMatchObject({ injected: 2, status: 'ended' })
    expect(cluster.system.internals.interceptsMessages).toBe(false)
  })

  test('lose-response executes the request and resets the connection', () => {
    const { cluster, inject, create, isStored } = start(fork)
    inject({ kind: 'lose-response', times: 1 })
    expect([create('a'), isStored('a'), create('b')]).toEqual([['reset'], true, ['201']])
    expect(cluster.system.internals.interceptsMessages).toBe(false)
  })

  test('hold-watch buffers open and new watches until the last such fault ends, in order', () => {
    const { cluster, inject, create, watch } = start(fork)
    const open = watch()
    const second = inject({ kind: 'hold-watch', start: { after: 75 } })
    const first = inject({ kind: 'hold-watch' })
    create('b')
    const later = watch()
    create('a')
    first.stop()
    create('c')
    // Each fault counts the events that it has held, for two watches.
    expect([open, later, first.injected, second.injected]).toEqual([[], [], 4, 6])
    second.stop()
    cluster.run(50)
    expect([open, later]).toEqual([[...'bac'], [...'bac']])
  })
})

test.each([
  ['delay-request', false],
  ['delay-response', true],
])('%s waits for its delay even when it is used up, or until it is ended', (kind, isStoredMeanwhile) => {
  const { cluster, inject, create, isStored } = start()
  const fault = inject({ kind, delay: '1s', times: 2 })
  const [a, b] = [create('a'), create('b')]
  cluster.run(890)
  expect([a, isStored('a')]).toEqual([[], isStoredMeanwhile])
  cluster.run(40)
  expect([a, b]).toEqual([['201'], []])
  fault.stop()
  cluster.run(15)
  expect(b).toEqual(['201'])
})

test.each([
  [{ kind: 'fail-request', status: 403 }, ['error 403', 'ended'], ['error 403', 'ended']],
  [{ kind: 'lose-response' }, ['reset'], ['reset']],
  [{ kind: 'delay-request', delay: 200 }, [], ['a', 'b']],
  [{ kind: 'delay-response', delay: 200 }, [], ['a', 'b']],
])('%j affects the opening of a watch', (fault, atFirst, atLast) => {
  const { cluster, inject, create, watch } = start()
  create('a')
  inject({ ...fault, verb: 'watch' })
  const events = watch()
  expect(events).toEqual(atFirst)
  cluster.run(200)
  create('b')
  expect(events).toEqual(atLast)
})

test.each([
  [{}, ['reset']],
  [{ status: 410 }, ['error 410', 'ended']],
])('break-watch %j drops held events, and spares later and other watches', (fields, expected) => {
  const { cluster, inject, create, watch, send } = start()
  const [events, other] = [watch(), send({ verb: 'watch', resource: 'secrets' })]
  const hold = inject({ kind: 'hold-watch' })
  create('a')
  expect(inject({ kind: 'break-watch', ...fields })).toMatchObject({ injected: 1, status: 'ended' })
  cluster.run(50)
  hold.stop()
  expect([watch(), events, other]).toEqual([['a'], expected, []])
})

test('only a request that a fault holds back counts as withheld', () => {
  const { cluster, inject, create } = start()
  const requests: EventObject[] = []
  cluster.system.observers.operations.subscribe(
    (operation) => void (operation.op === 'call' && requests.push(operation.event)),
  )
  inject({ kind: 'delay-request', delay: '1s', skip: 1 })
  for (const name of 'abc') create(name)
  const listWithheld = () => requests.map((request) => isRequestWithheld(cluster.system, request))
  expect(listWithheld()).toEqual([false, true, true])
  cluster.run('1s')
  expect(listWithheld()).toEqual([false, false, false])
})

test('a delayed watch that its client has closed does not reach the API server', () => {
  const { cluster, inject, watch } = start()
  const { system } = cluster
  inject({ kind: 'delay-request', verb: 'watch', delay: '1s' })
  watch()
  watch()
  const number = Math.max(...system.internals.externalChannels.keys())
  system.operate({ op: 'closeChannel', number, from: ADDRESS })
  let delivered = 0
  system.observers.trace.subscribe(
    ({ from, event }) => void (from === ADDRESS && event.type === 'api.request' && delivered++),
  )
  cluster.run('1s')
  expect(delivered).toBe(1)
})

test("an API server's requests to itself are spared", () => {
  const { cluster, inject, create } = start()
  cluster.kubectl('create quota maps --hard=configmaps=2 --namespace=shop')
  cluster.run('1s')
  const fault = inject({ kind: 'fail-request', resource: 'resourcequotas', user: undefined })
  // Admission lists and updates the quota, which already counts kube-root-ca.crt.
  expect([create('a'), create('b')]).toEqual([['201'], ['403 Forbidden']])
  expect(fault.status).toBe('active')
})

test.each([
  { kind: 'power', host: 'node-2' },
  { kind: 'crash', process: 'kubelet/node-2' },
  { kind: 'power', host: 'cp-4' },
] as const)('outside a test, only a fault with a start may name the host that joins next: %j', (fault) => {
  const { faults } = forkBalancedCluster()
  expect(() => faults.inject(fault)).toThrow('there is no')
  expect(faults.inject({ ...fault, start: '1h' }).status).toBe('pending')
  expect(() => faults.inject({ kind: 'power', host: 'node-3', start: '1h' })).toThrow(/there is no .*"node-3"/)
})

test('stale-list serves the past until its revision is compacted', () => {
  const { cluster, inject, create, list, send } = start()
  create('a')
  const fault = inject({ kind: 'stale-list' })
  create('b')
  expect(list({ resourceVersion: '0' })).toEqual(['shop/a'])
  expect(send({ verb: 'get', name: 'b' })).toEqual(['200'])
  expect(list({ resourceVersion: String(cluster.revision), resourceVersionMatch: 'Exact' })).toEqual(['shop/a,shop/b'])
  const event = { type: 'etcd.Compact', revision: cluster.revision }
  cluster.system.operate({ op: 'call', from: ADDRESS, to: 'etcd/cp-1', event })
  cluster.run(50)
  expect(list({ resourceVersion: '0' })).toEqual(['shop/a,shop/b'])
  expect(fault).toMatchObject({ injected: 1, status: 'ended' })
})

test('stale-list gives a component nothing older than it has asked for', () => {
  const { cluster, inject, create, list } = start()
  create('a')
  const revision = Number(cluster.revision)
  inject({ kind: 'stale-list', revision })
  create('b')
  expect(list()).toEqual(['shop/a,shop/b'])
  expect(list({ resourceVersion: String(revision + 1) })).toEqual(['shop/a,shop/b'])
  expect(list({ resourceVersion: String(revision) })).toEqual(['shop/a'])
})

test('a streaming list counts as a list: it is stale, and it is not held', () => {
  const { cluster, inject, create, send } = start()
  create('a')
  const fault = inject({ kind: 'stale-list' })
  const hold = inject({ kind: 'hold-watch' })
  create('b')
  send({ verb: 'delete', name: 'a' })
  const options = { labelSelector: 'test', sendInitialEvents: true, resourceVersionMatch: 'NotOlderThan' } as const
  const events = send({ verb: 'watch', options, userAgent: 'operator' })
  expect(events).toEqual(['a'])
  expect(fault.injected).toBe(1)
  hold.stop()
  cluster.run(50)
  expect(events).toEqual(['a', 'b,a'])
})

test.each([
  ['verb', 'create', 'update'],
  ['resource', 'cm', 'pods'],
  ['subresource', '', 'status'],
  ['namespace', 'shop', 'default'],
  ['name', 'b', 'other'],
  ['user', 'jo', 'joe'],
  ['userAgent', 'operator', 'kubectl'],
  ['clients', 'external', 'components'],
])('the filter %s selects requests', (field, matching, other) => {
  const { inject, create } = start()
  inject({ kind: 'fail-request', resource: undefined, [field]: other })
  expect(create('a', { userAgent: 'operator/v1' })).toEqual(['201'])
  inject({ kind: 'fail-request', [field]: matching })
  expect(create('b', { userAgent: 'operator/v1' })).toEqual(['500 InternalError'])
})

test('the oldest matching fault applies, with the reason of its code', () => {
  const { inject, create, send } = start()
  for (const code of [409, 409, 429]) inject({ kind: 'fail-request', status: code, times: 1 })
  expect([create('a'), send({ verb: 'get', name: 'a' }), create('a')].flat()).toEqual([
    '409 AlreadyExists',
    '409 Conflict',
    '429 TooManyRequests 1',
  ])
})

test('a triggered request fault applies to the request that triggered it', () => {
  const { inject, create } = start()
  inject({ kind: 'fail-request', start: { request: { name: 'b' } } })
  expect([create('a'), create('b')].flat()).toEqual(['201', '500 InternalError'])
})

test('a request that triggers a crash of its API server is lost', () => {
  const { cluster, create, isStored } = start()
  cluster.faults.inject({ kind: 'crash', process: 'kube-apiserver/cp-1', start: { request: { name: 'a' } } })
  expect([create('a'), isStored('a')]).toEqual([['reset'], false])
})

test("a fault for components reaches controllers, which retry, but not the administrator's kubectl", () => {
  const cluster = forkCluster()
  const fault = cluster.faults.inject({ kind: 'fail-request', verb: 'create', clients: 'components', times: 1 })
  cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } })
  cluster.runUntil(
    () =>
      cluster.get('serviceaccounts', { namespace: 'shop' }).length +
        cluster.get(resource, { namespace: 'shop' }).length ===
      2,
  )
  expect(fault.injected).toBe(1)
})
