import { describe, expect, test } from 'vitest'
import { cloudApiMachine } from '#machines/cloud/provider/cloud-api'
import { cloudInstanceMachine } from '#machines/cloud/provider/instance'
import { cloudLoadBalancerMachine } from '#machines/cloud/provider/load-balancer'
import { createPacket, OUTSIDE_CLIENT_HOST } from '#protocol/packet'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { CLOUD_ERROR, cloudResult, expectStep, LOST } from '../helpers.ts'

const instance = { name: 'a', zone: 'z', privateIP: '10.0.0.1', state: 'running' }
const makeService = (spec = {}, annotations = {}) => ({
  metadata: { uid: '1', annotations },
  spec: { ports: [{ port: 80, protocol: 'TCP', nodePort: 30_080 }], ...spec },
})

describe('cloud API', () => {
  const start = (provider = 'aws') =>
    startMachine(cloudApiMachine, { provider, throttlingError: 'slow down', initialInstances: [instance], pools: [] })
  const request = (call: string, fields = {}) => ({ type: 'cloud.request', call, target: 'a', ...fields })
  const ensure = (service = makeService()) => request('EnsureLoadBalancer', { args: { service, nodes: ['a'] } })
  const exists = request('InstanceExists')

  test('throttles calls above the rate', () => {
    const used = expectStep(
      start().on({ type: 'cloud.throttleApi', perSecond: 1 }, { at: 0 }).on(exists),
      'degraded',
      /"result"/,
    )
    expectStep(used.on(exists, { at: 999 }), 'degraded', /slow down/)
    expectStep(used.on(exists, { at: 1_000 }), 'degraded', /"result"/)
    expectStep(used.on({ type: 'cloud.restoreApi' }).on(exists), 'healthy', /"result"/)
  })
  test('relays disk calls unless their zone is down', () => {
    const attach = request('AttachDisk', { zone: 'z' })
    const down = expectStep(
      start().on({ type: 'cloud.failZone', zone: 'z' }).on(attach),
      'healthy',
      /zone z is unavailable/,
    )
    const relaying = down.on({ type: 'cloud.restoreZone', zone: 'z' }).on(attach, { from: 'csi/h', call: 7 })
    const channel = relaying.effectsOfType('call')[0]?.channel ?? ''
    for (const event of [cloudResult(), CLOUD_ERROR, LOST])
      expect(relaying.on(event, { channel, from: '' }).effects).toMatchObject([{ do: 'respond', to: 'csi/h', call: 7 }])
  })
  test('tracks instances', () => {
    const created = start().on({ type: 'cloud.createInstance', instance: { ...instance, name: 'b' } })
    expectStep(created.on({ ...exists, target: 'b' }), 'healthy', /"result":true/)
    expectStep(
      created.on({ type: 'cloud.controlInstance', name: 'b', command: 'instance.stop' }),
      'healthy',
      /cloud\/b.*instance.stop/,
    )
    expectStep(
      created.on({ type: 'cloud.instanceChanged', instance: { ...instance, state: 'deleted' } }).on(exists),
      'healthy',
      /"result":false/,
    )
  })
  describe('with node pools', () => {
    const worker = { ...instance, name: 'node-1', pool: 'p' }
    const startWith = (settings: object, disk?: ReadonlyMap<string, unknown>) => {
      const input = {
        provider: 'aws',
        initialInstances: [worker],
        pools: [{ name: 'p', launchTimeMs: 7, ...settings }],
      }
      return startMachine(cloudApiMachine, input, 'cloud-api/cloud', { disk } as never)
    }
    const listPools = ({ effectsOfType }: ReturnType<typeof startWith>) =>
      effectsOfType('spawn').flatMap(({ machine, input }) => (machine === 'node-pool' ? [input] : []))
    const deleted = { type: 'cloud.instanceChanged', instance: { ...worker, state: 'deleted' } }

    test('starts only the pools that have a maxSize or have saved their members', () => {
      expect(listPools(startWith({}))).toEqual([])
      expect(listPools(startWith({ maxSize: 2 }))).toMatchObject([{ members: [{ name: 'node-1', zone: 'z' }] }])
      expect(listPools(startWith({}, new Map([['members of p', []]])))).toMatchObject([{ members: [] }])
    })
    test('starts a pool for the loss of an instance only if the pool replaces it', () => {
      expect(listPools(startWith({}).on(deleted))).toEqual([])
      expect(listPools(startWith({ autoReplace: true }).on(deleted))).toMatchObject([{ members: [{ name: 'node-1' }] }])
    })
    test.each([
      [{ type: 'cloud.createInstance', instance: { ...worker, name: 'node-2' } }, /pool.hostAdded/],
      [{ type: 'cloud.createInstance', instance: { ...worker, name: 'cp-2' } }, /cloud\/cp-2.*"launchTimeMs":30000/],
      [{ type: 'cloud.launchInstance', instance: { ...worker, name: 'node-2' } }, /cloud\/node-2.*"launchTimeMs":7/],
      [{ type: 'cloud.controlInstance', name: 'node-1', command: 'instance.delete', shrinksPool: true }, /hostRemoved/],
      [{ type: 'cloud.controlInstance', name: 'node-1', command: 'instance.interrupt' }, /instanceInterrupted/],
      [{ type: 'cloud.failLaunches', pool: 'p', error: 'full' }, /"failure":{"error":"full"}/],
      [{ type: 'cloud.restoreLaunches', pool: 'p' }, /"pool.launchesChanged"}/],
      [request('IncreaseSize', { target: 'p', args: { delta: 2 } }), /"pool.increaseSize","delta":2/],
      [request('DeleteNodes', { target: 'p', args: { names: ['x'] } }), /"pool.deleteNodes","names":\["x"]/],
      [request('DeleteNodes', { target: 'q' }), /node pool q not found/],
    ])('handles %j', (event, expected) => {
      expectStep(startWith({ maxSize: 3 }).on(event), 'healthy', expected)
    })
  })
  test('delays the response only when it creates a load balancer', () => {
    const creating = start().on(ensure())
    expect(creating.effectsOfType('respond')).toEqual([])
    expectStep(
      creating.on(creating.effectsOfType('setTimer')[0]?.event ?? LOST),
      'healthy',
      /respond.*elb.amazonaws.com/,
    )
    expect(creating.on(ensure()).effectsOfType('respond')).toHaveLength(1)
  })
  test.each([
    ['aws', { sessionAffinity: 'ClientIP' }, {}, /unsupported load balancer affinity/],
    ['aws', { loadBalancerIP: '1.2.3.4' }, {}, /LoadBalancerIP cannot be specified/],
    ['aws', {}, { 'service.beta.kubernetes.io/aws-load-balancer-type': 'nlb' }, /"intervalMs":30000/],
    ['aws', {}, { 'service.beta.kubernetes.io/aws-load-balancer-type': 'external' }, /implemented by alternate/],
    ['gcp', { loadBalancerIP: '1.2.3.4' }, {}, /"ip":"1.2.3.4".*"port":10256/],
    ['azure', {}, { 'service.beta.kubernetes.io/azure-load-balancer-internal': 'true' }, /"ip":"172.31.0.10"/],
    [
      'aws',
      {
        ports: [
          { port: 53, protocol: 'TCP' },
          { port: 53, protocol: 'UDP' },
        ],
      },
      {},
      /mixed protocol/,
    ],
    ['aws', { ports: [{ port: 53, protocol: 'UDP' }] }, {}, /Protocol UDP not supported/],
    [
      'aws',
      { ports: [{ port: 53, protocol: 'UDP', nodePort: 30_053 }] },
      { 'service.beta.kubernetes.io/aws-load-balancer-type': 'nlb' },
      /amazonaws.com/,
    ],
    [
      'aws',
      { externalTrafficPolicy: 'Local', type: 'LoadBalancer', healthCheckNodePort: 31_000 },
      { 'service.beta.kubernetes.io/aws-load-balancer-type': 'nlb' },
      /"port":31000.*"intervalMs":10000.*"unhealthyThreshold":2/,
    ],
    ['aws', {}, { 'service.beta.kubernetes.io/aws-load-balancer-internal': 'true' }, /"hostname":"internal-/],
    ['gcp', {}, { 'networking.gke.io/load-balancer-type': 'Internal' }, /"ip":"172.31.0.10"/],
    ['azure', {}, { 'service.beta.kubernetes.io/azure-load-balancer-ipv4': '1.2.3.4' }, /"ip":"1.2.3.4"/],
    [
      'azure',
      { ports: [{ port: 80, protocol: 'TCP', nodePort: 30_080, appProtocol: 'http' }] },
      { 'service.beta.kubernetes.io/azure-load-balancer-health-probe-request-path': '/up' },
      /"path":"\/up"/,
    ],
  ])('%s handles a Service with %j and annotations %j', (provider, spec, annotations, expected) => {
    expectStep(start(provider).on(ensure(makeService(spec, annotations))), 'healthy', expected)
  })
})

describe('instance', () => {
  const start = (state: string, onNotice?: string) =>
    startMachine(cloudInstanceMachine, {
      instance: { ...instance, state },
      spot: { notice: '30s', onNotice },
      launchTimeMs: 30_000,
    })

  test('stops, and starts only while its zone is up', () => {
    for (const state of ['running', 'pending'])
      expectStep(start(state).on({ type: 'instance.stop' }), 'stopped', /"off"/)
    const pending = start('stopped').on({ type: 'instance.start' })
    expectStep(pending.after('launch time'), 'running', /"on"/)
    expectStep(pending.on({ type: 'zone.changed', isZoneDown: true }).after('launch time'), 'pending')
    expectStep(pending.on({ type: 'instance.delete' }), 'deleted', /"removed"/)
  })
  test('never powers its host on after a failed launch', () => {
    const launch = (launchFailure: object) =>
      startMachine(cloudInstanceMachine, {
        instance: { ...instance, state: 'pending', launchFailure },
        launchTimeMs: 1,
      }).after('launch time')
    expect(expectStep(launch({}), 'running').effectsOfType('power')).toEqual([])
    expect(expectStep(launch({ error: 'full' }), 'failed', /"failed"/).effectsOfType('power')).toEqual([])
    expectStep(expectStep(start('failed'), 'failed').on({ type: 'instance.interrupt' }), 'deleted')
  })
  test('gets an interruption notice only while it runs', () => {
    const interrupt = { type: 'instance.interrupt' }
    expectStep(start('running', 'drain').on(interrupt), 'interrupted', /kubectl drain a /)
    const notified = expectStep(start('running', 'shutdown').on(interrupt), 'interrupted', /node.shutdown/)
    for (const next of [
      notified.after('notice period'),
      start('pending').on(interrupt),
      start('stopped').on(interrupt),
    ])
      expectStep(next, 'deleted', /"removed"/)
  })
})

describe('load balancer', () => {
  const healthCheck = {
    port: 1,
    path: '/',
    intervalMs: 5_000,
    timeoutMs: 1_000,
    unhealthyThreshold: 3,
    healthyThreshold: 2,
  }
  const makeSpec = (configuration = {}, spec = {}) => ({
    service: makeService(spec),
    configuration: { healthCheck, ...configuration },
    privateIP: '172.31.0.1',
    nodes: [{ name: 'a', ip: '10.0.0.1' }],
  })

  test('changes the health of a node only after enough consecutive results', () => {
    let harness = startMachine(cloudLoadBalancerMachine, makeSpec())
    const history = [503, 200, 503, 503, 200, undefined, 503, undefined, 200, 200].map((status) => {
      const packet = harness.effectsOfType('send')[0]?.event
      const outcome = { kind: status === undefined ? 'pending' : 'response', status }
      harness = harness
        .on({ type: 'packet.reply', packet, outcome })
        .after('health check timeout')
        .after('rest of the interval')
      return harness.context.targets[0]?.health
    })
    expect(history).toEqual(['initial', ...Array(6).fill('healthy'), 'unhealthy', 'unhealthy', 'healthy'])
  })
  test.each([
    [{}, {}, /0\/1 nodes pass/],
    [{ failsOpen: true }, {}, /"sourceIp":"172.31.0.1","destinationIp":"10.0.0.1","port":30080/],
    [
      { failsOpen: true, preservesClientIP: true },
      { loadBalancerSourceRanges: ['192.0.2.0/24'] },
      /netfilter\/a.*"192.0.2.1"/,
    ],
    [{}, { loadBalancerSourceRanges: ['10.0.0.0/8'] }, /not in loadBalancerSourceRanges/],
    [{ internal: true }, {}, /not reachable from outside/],
    [{}, { ports: [] }, /no listener for 80/],
  ])('handles a packet with %j and %j', (configuration, spec, expected) => {
    const header = { protocol: 'TCP', sourceIp: '192.0.2.1', destinationIp: '198.18.0.10', port: 80 } as const
    const configured = startMachine(cloudLoadBalancerMachine, makeSpec()).on({
      type: 'loadBalancer.configured',
      spec: makeSpec(configuration, spec),
    })
    expectStep(
      configured.on(createPacket(`client/${OUTSIDE_CLIENT_HOST}`, 1, header, { kind: 'connect' })),
      'checkingHealth',
      expected,
    )
  })
})

expectFullCoverage(cloudApiMachine)
expectFullCoverage(cloudInstanceMachine)
expectFullCoverage(cloudLoadBalancerMachine)
