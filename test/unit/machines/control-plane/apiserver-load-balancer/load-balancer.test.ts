import { expect, test } from 'vitest'
import { loadBalancerMachine } from '#machines/control-plane/apiserver-load-balancer/load-balancer'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const user = { name: 'kubernetes-admin', groups: ['system:masters'] }
const get = { type: 'api.request', user, verb: 'get', resource: 'nodes', name: 'node-1' }
const watch = { type: 'api.request', user, verb: 'watch', resource: 'nodes' }
const route = { type: 'api.route', method: 'GET', path: '/version' }
const start = () =>
  startMachine(loadBalancerMachine, { backends: ['kube-apiserver/cp-1', 'kube-apiserver/cp-2'] }, 'load-balancer/lb')
const kubelet = { from: 'kubelet/node-1', call: 7 }
const servers = ['kube-apiserver/cp-1', 'kube-apiserver/cp-2']

test('forwards a request to a server and the response to the client', () => {
  const forwarding = start().on(get, kubelet)
  expect(forwarding.effects).toEqual([
    { do: 'call', to: 'kube-apiserver/cp-1', event: get, channel: '7', connectMs: 5_000 },
  ])
  const response = { type: 'api.response', code: 200 }
  const done = forwarding.on(response, { from: 'kube-apiserver/cp-1', channel: '7' })
  expect(done.effects).toEqual([{ do: 'respond', to: 'kubelet/node-1', call: 7, event: response }])
  expect(done.context.calls.size).toBe(0)
  expect(done.on(response, { channel: '7' }).effects).toEqual([])
})

test.each([
  [route, { type: 'api.routed', view: '' }],
  [{ type: 'api.discover' }, { type: 'api.discovered', view: '', customResources: [] }],
])('forwards $type and its answer', (request, answer) => {
  const forwarding = start().on(request, kubelet)
  expect(forwarding.effects).toMatchObject([{ do: 'call', to: 'kube-apiserver/cp-1', event: request }])
  expect(forwarding.on(answer, { channel: '7' }).effects).toMatchObject([{ do: 'respond', call: 7, event: answer }])
})

test('proxies watch events and closes the stream from either side', () => {
  const forwarding = start().on(watch, kubelet)
  expect(forwarding.effects).toEqual([
    { do: 'stream', to: 'kube-apiserver/cp-1', event: watch, channel: '7', connectMs: 5_000 },
  ])
  const events = { type: 'watch.events', changes: [], resourceVersion: '5' }
  expect(forwarding.on(events, { channel: '7' }).effects).toEqual([{ do: 'push', stream: 7, event: events }])
  const failed = { type: 'watch.failed', status: {} }
  expect(forwarding.on(failed, { channel: '7' }).effectsOfType('push')).toHaveLength(1)
  expect(forwarding.on({ type: 'stream.closed', stream: 7 }).effects).toEqual([{ do: 'closeChannel', channel: '7' }])
  expect(forwarding.on({ type: 'stream.ended', channel: '7', reason: 'ended' }).effects).toEqual([
    { do: 'end', stream: 7 },
  ])
})

test('moves assigned clients, and only them, to another server', () => {
  const watching = start().on(watch, kubelet)
  const assign = { type: 'clients.assign', hosts: ['node-1'], backend: servers[1] }
  const moved = watching.on(assign)
  expect(moved.effects).toEqual([
    { do: 'closeChannel', channel: '7' },
    { do: 'end', stream: 7 },
  ])
  expect(moved.on(get, kubelet).effects).toMatchObject([{ to: servers[1] }])
  expect(watching.on({ ...assign, hosts: ['node-2'] }).effects).toEqual([])
  expect(watching.on({ ...assign, backend: servers[0] }).effects).toEqual([])
})

test('resets client requests and watches when their server fails', () => {
  const calling = start().on(get, kubelet)
  expect(calling.on({ type: 'call.lost', channel: '7', reason: 'reset' }).effects).toEqual([
    { do: 'reset', to: 'kubelet/node-1', call: 7 },
  ])
  expect(calling.on({ type: 'call.lost', channel: '9', reason: 'reset' }).effects).toEqual([])
  const watching = start().on(watch, kubelet)
  const broken = watching.on({ type: 'stream.ended', channel: '7', reason: 'reset' })
  expect(broken.effects).toEqual([{ do: 'reset', to: 'kubelet/node-1', call: 7 }])
  expect(broken.on({ type: 'stream.ended', channel: '7', reason: 'reset' }).effects).toEqual([])
})

test('redispatches a refused request once, then resets it', () => {
  const refused = { type: 'call.lost', channel: '7', reason: 'refused' }
  const redispatched = start().on(get, kubelet).on(refused)
  expect(redispatched.effects).toEqual([
    { do: 'call', to: 'kube-apiserver/cp-2', event: get, channel: '7', connectMs: 5_000 },
  ])
  expect(redispatched.on({ ...refused, channel: '9' }).effects).toEqual([])
  expect(redispatched.on(refused).effects).toEqual([{ do: 'reset', to: 'kubelet/node-1', call: 7 }])
  const singleBackend = startMachine(loadBalancerMachine, { backends: ['kube-apiserver/cp-1'] })
    .on(get, kubelet)
    .on(refused)
  expect(singleBackend.effects).toEqual([{ do: 'reset', to: 'kubelet/node-1', call: 7 }])
})

test('reports a server that has been unhealthy for 70 s without a break', () => {
  const channel = 'probe kube-apiserver/cp-1'
  const unhealthy = { type: 'api.healthResponse', ok: false }
  const failing = start().on(unhealthy, { channel, at: 0 })
  expect(failing.on(unhealthy, { channel, at: 69_000 }).effects).toEqual([])
  expect(failing.on(unhealthy, { channel, at: 70_000 }).effects).toMatchObject([{ topic: 'apiserver-liveness' }])
  const recovered = failing.on({ ...unhealthy, ok: true }, { channel })
  expect(recovered.on(unhealthy, { channel, at: 70_000 }).effects).toEqual([])
})

test('redispatches a refused watch once', () => {
  const refused = { type: 'stream.ended', channel: '7', reason: 'refused' }
  const redispatched = start().on(watch, kubelet).on(refused)
  expect(redispatched.effects).toEqual([
    { do: 'stream', to: 'kube-apiserver/cp-2', event: watch, channel: '7', connectMs: 5_000 },
  ])
  expect(redispatched.on(refused).effects).toEqual([{ do: 'reset', to: 'kubelet/node-1', call: 7 }])
})

test('a client reuses its connection until it breaks', () => {
  const connected = start().on(get, kubelet).on({ type: 'api.response', code: 200 }, { channel: '7' })
  const next = { ...kubelet, call: 8 }
  expect(connected.on(get, next).effects).toEqual([{ do: 'call', to: 'kube-apiserver/cp-1', event: get, channel: '8' }])
  const broken = connected.on(get, next).on({ type: 'call.lost', channel: '8', reason: 'reset' })
  expect(broken.on(get, next).effects).toMatchObject([{ to: 'kube-apiserver/cp-2', connectMs: 5_000 }])
})

test('servers get no clients after three failed probes and return after two successful ones', () => {
  let actor = start()
  for (let i = 0; i < 3; i++) {
    actor = actor.after('probe interval')
    expect(actor.effectsOfType('call').map(({ to }) => to)).toEqual(servers)
    actor = actor.on({ type: 'call.lost', channel: 'probe kube-apiserver/cp-1', reason: 'refused' })
    actor =
      i === 0
        ? actor.on({ type: 'api.healthResponse', ok: false }, { channel: 'probe kube-apiserver/cp-2' })
        : actor.after('probe timeout')
  }
  expect(actor.state).toBe('proxying.withoutServer, probing.idle')
  for (const request of [get, route, { type: 'api.discover' }])
    expect(actor.on(request, kubelet).effects).toEqual([{ do: 'reset', to: 'kubelet/node-1', call: 7 }])
  for (let i = 0; i < 2; i++) {
    actor = actor.after('probe interval')
    for (const server of servers)
      actor = actor.on({ type: 'api.healthResponse', ok: true }, { channel: `probe ${server}` })
  }
  expect(actor.state).toBe('proxying.balancing, probing.idle')
})

test('a client moves on when its server is taken out of the configuration', () => {
  const connected = start().on(get, kubelet).on({ type: 'api.response', code: 200 }, { channel: '7' })
  const reloaded = connected.on({ type: 'backends.set', backends: ['kube-apiserver/cp-3'] })
  expect(reloaded.on(get, { ...kubelet, call: 8 }).effects).toMatchObject([{ to: 'kube-apiserver/cp-3' }])
})

expectFullCoverage(loadBalancerMachine)
