import { describe, expect, test } from 'vitest'
import { kubeApiserverMachine } from '#machines/control-plane/kube-apiserver/apiserver'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { KeyValue } from '#protocol/etcd'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { ingressPolicy } from '#test/support/network-policies'
import { GEAR_CRD_KV } from './webhooks/fixtures.ts'

const members = ['etcd/cp-1', 'etcd/cp-2']
const startServer = () =>
  startMachine(kubeApiserverMachine, { etcd: members, customResources: [], ip: '192.0.2.1' }, 'kube-apiserver/cp-1')
const nodeKv = (name: string, modRevision: number, labels = {}): KeyValue => ({
  key: `/registry/minions/${name}`,
  value: { apiVersion: 'v1', kind: 'Node', metadata: { name, labels } },
  createRevision: 3,
  modRevision,
  version: 1,
})
const rangeResponse = (revision: number, ...kvs: readonly KeyValue[]) => ({
  type: 'etcd.response',
  revision,
  reply: { kvs, count: kvs.length, more: false },
})
const podKv = (name: string, modRevision: number, nodeName?: string): KeyValue => ({
  key: `/registry/pods/default/${name}`,
  value: {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'default' },
    spec: { nodeName, containers: [] },
  },
  createRevision: 3,
  modRevision,
  version: 1,
})
const watchResponse = (revision: number, ...kvs: readonly KeyValue[]) => ({
  type: 'etcd.watchResponse',
  revision,
  events: kvs.map((kv) => ({ type: 'PUT', kv })),
})
const startReadyServer = () =>
  startServer()
    .on(rangeResponse(1))
    .on(rangeResponse(10, nodeKv('node-1', 5)))

const user = { name: 'kubernetes-admin', groups: ['system:masters'] }
const get: ApiRequest = { type: 'api.request', user, verb: 'get', resource: 'nodes', name: 'node-1' }
const list: ApiRequest = {
  type: 'api.request',
  user,
  verb: 'list',
  resource: 'nodes',
  options: { resourceVersion: '0' },
}
const watch: ApiRequest = { ...list, verb: 'watch', options: { resourceVersion: '10' } }
const fromKubelet = (call: number) => ({ from: 'kubelet/node-1', call })
type ServerHarness = ReturnType<typeof startServer>
const getResponse = (actor: ServerHarness): ApiResponse => actor.effectsOfType('respond')[0]?.event as ApiResponse
const getPushedStreams = (actor: ServerHarness): readonly number[] =>
  actor.effectsOfType('push').map(({ stream }) => stream)

describe('startup', () => {
  test('accepts connections only once it has reached etcd', () => {
    const packet = { type: 'packet', client: 'client/node-1', payload: { kind: 'connect' }, hops: [] }
    expect(startServer().on(packet).effectsOfType('send')).toMatchObject([{ event: { outcome: { kind: 'refused' } } }])
    expect(startReadyServer().on(packet).effectsOfType('send')).toMatchObject([
      { event: { outcome: { kind: 'response' } } },
    ])
  })
  test('dials etcd, lists all keys and watches from the next revision', () => {
    const dialling = startServer()
    expect(dialling.effectsOfType('call')[0]).toMatchObject({ to: 'etcd/cp-1', event: { key: '/registry/health' } })
    const filling = dialling.on(rangeResponse(1))
    expect(filling.effectsOfType('call')[0]?.event).toMatchObject({ type: 'etcd.Range', key: '\0', rangeEnd: '\0' })
    const actor = filling.on(rangeResponse(10, nodeKv('node-1', 5)))
    expect(actor.state).toBe('ready.watching')
    expect(actor.effectsOfType('stream')[0]).toMatchObject({ to: 'etcd/cp-1', event: { startRevision: 11 } })
    expect(actor.effectsOfType('spawn')[0]).toMatchObject({ address: 'apiserver-bootstrap/cp-1' })
  })
  test('tries each etcd member in turn, then waits before retrying', () => {
    const second = startServer().on({ type: 'call.lost', channel: 'etcd', reason: 'refused' })
    expect(second.effectsOfType('call')[0]?.to).toBe('etcd/cp-2')
    const pausing = second.on({ type: 'etcd.failed', code: 14, error: 'etcdserver: no leader' })
    expect(pausing.state).toBe('starting.waitingToReconnect')
    const retrying = pausing.after('reconnect delay')
    expect(retrying.effectsOfType('call')[0]?.to).toBe('etcd/cp-1')
    expect(retrying.after('dial timeout').effectsOfType('call')[0]?.to).toBe('etcd/cp-2')
  })
  test('asks its own etcd member twice if that answers with an error, as during the first election', () => {
    const failed = { type: 'etcd.failed', code: 14, error: 'etcdserver: leader changed' }
    const again = startServer().on(failed)
    expect(again.effectsOfType('call')[0]?.to).toBe('etcd/cp-1')
    expect(again.on(failed).effectsOfType('call')[0]?.to).toBe('etcd/cp-2')
    const nextRound = again.on(failed).on(failed).after('reconnect delay')
    expect(nextRound.on(failed).effectsOfType('call')[0]?.to).toBe('etcd/cp-1')
  })
  test('moves to the next etcd member if the list fails, is reset or times out', () => {
    const filling = startServer().on(rangeResponse(1))
    const lost = { type: 'call.lost', channel: 'etcd', reason: 'reset' }
    const failed = { type: 'etcd.failed', code: 14, error: 'etcdserver: no leader' }
    for (const actor of [filling.on(lost), filling.on(failed), filling.after('list timeout')]) {
      expect([actor.state, actor.effectsOfType('call')[0]?.to]).toEqual(['starting.dialling', 'etcd/cp-2'])
    }
  })
  test("resets a pod's connection until it can verify tokens", () => {
    const route = { type: 'api.route', method: 'GET', path: '/api', headers: { authorization: 'Bearer forged' } }
    expect(startServer().on(route, fromKubelet(3)).effects).toMatchObject([{ do: 'reset', call: 3 }])
    expect(getResponse(startReadyServer().on(route, fromKubelet(3)))).toMatchObject({
      route: { response: { code: 401 } },
    })
  })
  test('answers discovery once it knows the CRDs', () => {
    const discover = { type: 'api.discover' }
    expect(startServer().on(discover, fromKubelet(3)).effects).toMatchObject([{ do: 'reset', call: 3 }])
    expect(getResponse(startReadyServer().on(discover, fromKubelet(3)))).toMatchObject({ customResources: [] })
  })
  test('rejects requests and fails health checks', () => {
    expect(getResponse(startServer().on(get, fromKubelet(3))).code).toBe(503)
    expect(startServer().on(watch, fromKubelet(3)).effects).toMatchObject([
      { do: 'push', stream: 3 },
      { do: 'end', stream: 3 },
    ])
    expect(
      startServer().on({ type: 'api.health', path: '/readyz' }, fromKubelet(3)).effectsOfType('respond')[0]?.event,
    ).toMatchObject({
      ok: false,
    })
  })
})

describe('requests', () => {
  test('serves reads at resourceVersion 0 from the watch cache', () => {
    expect(getResponse(startReadyServer().on(list, fromKubelet(3))).list?.objects.keys()).toEqual(['node-1'])
    const afterGet = startReadyServer().on({ ...get, options: { resourceVersion: '0' } }, fromKubelet(3))
    expect(getResponse(afterGet).object?.metadata.resourceVersion).toBe('5')
  })
  test('spawns a handler for consistent reads, logs, collection deletes and writes', () => {
    const log = { ...get, resource: 'pods', name: 'web', subresource: 'log' as const }
    const machines = [get, log, { ...get, verb: 'deletecollection' as const }, { ...get, verb: 'delete' as const }].map(
      (request) => {
        const [spawned] = startReadyServer().on(request, fromKubelet(3)).effectsOfType('spawn')
        return `${spawned?.machine} ${spawned?.address}`
      },
    )
    expect(machines).toEqual([
      'api-read request/cp-1/3',
      'api-log-reader request/cp-1/3',
      'api-collection-deletion request/cp-1/3',
      'api-request request/cp-1/3',
    ])
  })
  test('spawns a handler for exec and proxy requests', () => {
    const status = {
      podIP: '10.0.0.1',
      containerStatuses: [{ name: 'c', containerID: 'containerd://1', state: { running: {} } }],
    }
    const running = podKv('web', 11, 'node-1')
    const value = { ...(running.value as object), spec: { nodeName: 'node-1', containers: [{ name: 'c' }] }, status }
    const body = { command: ['ls'], stdin: false, isUpgrade: true }
    const exec = { ...get, resource: 'pods', name: 'web', namespace: 'default', subresource: 'exec' as const, body }
    const server = startReadyServer().on(watchResponse(11, { ...running, value }))
    const getSpawn = (request: typeof get) => server.on(request, fromKubelet(3)).effectsOfType('spawn')[0]
    expect(getSpawn(exec)).toMatchObject({ machine: 'api-command-runner', address: 'request/cp-1/3' })
    const proxy = { ...exec, subresource: 'proxy' as const, body: { path: '/' } }
    expect(getSpawn(proxy)).toMatchObject({
      machine: 'api-pod-request',
      input: { location: { ip: '10.0.0.1', port: 80 } },
    })
  })
  test('proxies requests for aggregated APIs', () => {
    const metrics = {
      plural: 'pods',
      group: 'metrics.k8s.io',
      version: 'v1beta1',
      kind: 'PodMetrics',
      namespaced: true,
    }
    const customResources = [{ ...metrics, servedBy: 'metrics-server/cp-1' }]
    const server = startMachine(
      kubeApiserverMachine,
      { etcd: members, customResources, ip: '192.0.2.1' },
      'kube-apiserver/cp-1',
    )
    const request = { ...list, resource: 'pods.metrics.k8s.io' }
    const proxying = server.on(rangeResponse(1)).on(rangeResponse(10)).on(request, fromKubelet(3))
    expect(proxying.effectsOfType('spawn')).toMatchObject([
      { machine: 'api-aggregated-request', input: { servedBy: 'metrics-server/cp-1', call: 3 } },
    ])
  })
  test('delegates a read that needs a conversion webhook', () => {
    const server = startMachine(kubeApiserverMachine, { etcd: members, customResources: [], extensions: [] })
    const ready = server.on(rangeResponse(1)).on({ ...rangeResponse(10), reply: { kvs: [GEAR_CRD_KV] } })
    const reading = ready.on(
      { ...list, user: { name: 'admin', groups: ['system:masters'] }, resource: 'gears.example.com' },
      fromKubelet(3),
    )
    expect(reading.effectsOfType('spawn')).toMatchObject([{ machine: 'api-converting-read' }])
  })
  test('rejects a request for an unknown resource', () => {
    expect(getResponse(startReadyServer().on({ ...get, resource: 'nothings' }, fromKubelet(3))).code).toBe(404)
  })
  test('counts generated names per prefix', () => {
    const body = { metadata: { generateName: 'web-' } }
    const creating = { ...get, verb: 'create' as const, name: '', body }
    const first = startReadyServer().on(creating, fromKubelet(3))
    const second = first.on(creating, fromKubelet(4))
    expect(
      [first, second].map((actor) => (actor.effectsOfType('spawn')[0]?.input as { ordinal: number }).ordinal),
    ).toEqual([0, 1])
  })
  test('reuses an Event lease for one minute', () => {
    const event = { ...get, verb: 'create' as const, resource: 'events', namespace: 'default', body: {} }
    const getLease = (actor: ServerHarness) => (actor.effectsOfType('spawn')[0]?.input as { lease?: number }).lease
    const at = 1_000_000
    const sharing = startReadyServer().on({ type: 'lease.granted', id: 77 }, { at })
    expect(getLease(sharing.on(event, { ...fromKubelet(3), at: at + 59_000 }))).toBe(77)
    expect(getLease(sharing.on(event, { ...fromKubelet(3), at: at + 60_000 }))).toBeUndefined()
    expect(sharing.on(event, { ...fromKubelet(3), at }).context.eventLease?.remainingUses).toBe(999)
  })
  test('spawns an etcd health check for /readyz', () => {
    expect(
      startReadyServer().on({ type: 'api.health', path: '/readyz' }, fromKubelet(3)).effectsOfType('spawn'),
    ).toMatchObject([
      { address: 'health-check/cp-1/3', machine: 'api-health-check', input: { member: 'etcd/cp-1', call: 3 } },
    ])
  })
})

describe('revision waiters', () => {
  const reader = { from: 'request/cp-1/3', call: 9 }
  test('get a response when the cache reaches their revision', () => {
    const waiting = startReadyServer().on({ type: 'cache.waitForRevision', revision: 12 }, reader)
    expect(waiting.effects).toEqual([])
    expect(waiting.on(watchResponse(11, nodeKv('node-2', 11))).effectsOfType('respond')).toEqual([])
    const reached = waiting.on(watchResponse(12, nodeKv('node-2', 12)))
    expect(reached.effectsOfType('respond')[0]).toMatchObject({
      to: 'request/cp-1/3',
      call: 9,
      event: { cache: { revision: 12 } },
    })
  })
  test('get an immediate response if the cache is current, and are removed when canceled', () => {
    expect(
      startReadyServer().on({ type: 'cache.waitForRevision', revision: 10 }, reader).effectsOfType('respond'),
    ).toHaveLength(1)
    const canceled = startReadyServer()
      .on({ type: 'cache.waitForRevision', revision: 12 }, reader)
      .on({ type: 'cache.cancelWait', revision: 12 }, reader)
    expect(canceled.context.revisionWaiters.size).toBe(0)
  })
})

describe('watchers', () => {
  test('receive one batch of changes per etcd watch response', () => {
    const actor = startReadyServer()
      .on(watch, fromKubelet(3))
      .on(watchResponse(12, nodeKv('node-2', 11), nodeKv('node-1', 12)))
    expect(actor.effectsOfType('push')).toMatchObject([
      {
        stream: 3,
        event: {
          changes: [
            { type: 'ADDED', key: 'node-2' },
            { type: 'MODIFIED', key: 'node-1' },
          ],
          resourceVersion: '12',
        },
      },
    ])
  })
  test('with a nodeName selector receive only the pods of that node', () => {
    const watchPodsOnNode = (name: string): ApiRequest => ({
      ...watch,
      resource: 'pods',
      options: { resourceVersion: '10', fieldSelector: `spec.nodeName=${name}` },
    })
    const both = startReadyServer()
      .on(watchPodsOnNode('node-1'), fromKubelet(3))
      .on(watchPodsOnNode('node-2'), fromKubelet(4))
      .on(watchResponse(11, podKv('p', 11)))
    expect(getPushedStreams(both)).toEqual([])
    expect(getPushedStreams(both.on(watchResponse(12, podKv('p', 12, 'node-1'))))).toEqual([3])
  })
  test('are removed when the client disconnects and ended on timeout', () => {
    const watching = startReadyServer().on(watch, fromKubelet(3))
    const afterClose = watching.on({ type: 'stream.closed', stream: 3 }).on(watchResponse(11, nodeKv('node-2', 11)))
    expect(getPushedStreams(afterClose)).toEqual([])
    expect(watching.on({ type: 'watch.expired', stream: 3 }).effects).toEqual([{ do: 'end', stream: 3 }])
  })
  test('receive a requested bookmark one minute after a filtered-out change', () => {
    const options = { resourceVersion: '10', allowWatchBookmarks: true, fieldSelector: 'metadata.name=node-1' }
    const other = startReadyServer()
      .on({ ...watch, options }, fromKubelet(3))
      .on(watchResponse(11, nodeKv('node-2', 11)))
    expect(other.effectsOfType('setTimer')).toMatchObject([{ key: 'bookmarks nodes', afterMs: 60_000 }])
    expect(other.on(watchResponse(12, nodeKv('node-2', 12))).effectsOfType('setTimer')).toEqual([])
    const afterBookmark = other.on({ type: 'bookmarks.due', resource: 'nodes' })
    expect(afterBookmark.effectsOfType('push')).toMatchObject([
      { stream: 3, event: { changes: [], resourceVersion: '11' } },
    ])
  })
})

describe('etcd watch recovery', () => {
  const ended = { type: 'stream.ended', channel: 'watch', reason: 'reset' }
  test('resumes from the last revision on the next member and keeps serving reads', () => {
    const actor = startReadyServer()
      .on(watchResponse(12, nodeKv('node-2', 12)))
      .on(ended)
    expect(actor.effectsOfType('stream')[0]).toMatchObject({ to: 'etcd/cp-2', event: { startRevision: 13 } })
    const pausing = actor.on({
      type: 'etcd.watchResponse',
      revision: 12,
      events: [],
      canceled: 'etcdserver: no leader',
    })
    expect(pausing.state).toBe('ready.reconnecting')
    expect(getResponse(pausing.on(list, fromKubelet(3))).code).toBe(200)
    expect(pausing.after('reconnect delay').effectsOfType('stream')[0]?.to).toBe('etcd/cp-1')
  })
  test('backs off when no member is reachable, and lets handlers wait for the connection', () => {
    const wait = { type: 'storage.waitForReady' }
    const ready = [{ event: { type: 'storage.ready', etcd: members } }]
    const down = startReadyServer().on(ended).on(ended)
    expect(down.state).toBe('ready.backingOff')
    const checked = down.on({ type: 'api.health', path: '/readyz' }, fromKubelet(3))
    expect(checked.effectsOfType('respond')).toMatchObject([{ event: { ok: false } }])
    const waiting = down.on(wait, fromKubelet(4))
    expect(waiting.effectsOfType('respond')).toEqual([])
    const dialling = waiting.after('gRPC backoff')
    expect(dialling.on(ended).effectsOfType('stream')[0]?.to).toBe('etcd/cp-2')
    const connected = dialling.on({ ...watchResponse(10), created: true })
    expect(connected.effectsOfType('respond')).toMatchObject(ready)
    expect(connected.on(wait, fromKubelet(5)).effectsOfType('respond')).toMatchObject(ready)
  })
  test('relists and ends all client watches after a compaction', () => {
    const compacted = {
      type: 'etcd.watchResponse',
      revision: 99,
      events: [],
      canceled: 'mvcc: compacted',
      compactRevision: 50,
    }
    const refilling = startReadyServer().on(watch, fromKubelet(3)).on(compacted)
    expect(refilling.effectsOfType('end')).toEqual([{ do: 'end', stream: 3 }])
    expect(getResponse(refilling.on(list, fromKubelet(4))).code).toBe(429)
    expect(
      refilling.on({ type: 'api.health', path: '/readyz' }, fromKubelet(4)).effectsOfType('respond')[0]?.event,
    ).toMatchObject({
      ok: false,
    })
    const relisting = refilling.on({ type: 'call.lost', channel: 'etcd', reason: 'reset' })
    expect(relisting.state).toBe('waitingToRelist')
    expect(getResponse(relisting.on(list, fromKubelet(4))).code).toBe(429)
    expect(relisting.on({ type: 'api.health', path: '/readyz' }, fromKubelet(4)).effectsOfType('respond')).toHaveLength(
      1,
    )
    expect(refilling.on({ type: 'etcd.failed', code: 14, error: 'no leader' }).state).toBe('waitingToRelist')
    expect(refilling.after('list timeout').state).toBe('waitingToRelist')
    const retrying = relisting.after('reconnect delay')
    expect(retrying.effectsOfType('call')[0]?.to).toBe('etcd/cp-2')
    const filled = retrying.on(rangeResponse(99, nodeKv('node-9', 98)))
    expect([filled.state, filled.context.cache.revision]).toEqual(['ready.watching', 99])
  })
  test('does not advance the cache revision on the created response', () => {
    const created = { type: 'etcd.watchResponse', revision: 15, events: [], created: true }
    const actor = startReadyServer().on(ended).on(created)
    expect(actor.context.cache.revision).toBe(10)
    expect(actor.on(watchResponse(15, nodeKv('node-2', 12))).context.cache.revision).toBe(15)
  })
  test('advances the revision on progress notifications and ignores stale ones', () => {
    const progress = { type: 'etcd.watchResponse', revision: 15, events: [] }
    expect(startReadyServer().on(progress).context.cache.revision).toBe(15)
    expect(startReadyServer().on({ ...progress, revision: 9 }).context.cache.revision).toBe(10)
  })
})

test('asks for the policy agent once, at the first NetworkPolicy', () => {
  const input = { etcd: members, customResources: [], ip: '192.0.2.1', policyAgentEndpoint: 'load-balancer/lb' }
  const ready = startMachine(kubeApiserverMachine, input).on(rangeResponse(1)).on(rangeResponse(10))
  const policy = { ...nodeKv('p', 11), key: '/registry/networkpolicies/default/p', value: ingressPolicy() }
  const countSends = (actor: ServerHarness) => actor.effectsOfType('send').length
  const asked = ready.on(watchResponse(11, policy))
  const withoutKindnet = startReadyServer().on(watchResponse(11, policy))
  expect([ready, asked, asked.on(watchResponse(12)), withoutKindnet].map(countSends)).toEqual([0, 1, 0, 0])
})

expectFullCoverage(kubeApiserverMachine)
