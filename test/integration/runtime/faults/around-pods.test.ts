import { describe, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { runFaultCommand } from '#runtime/cluster/control/fault-commands'
import { createCluster } from '#runtime/cluster/create'
import type { Fault } from '#runtime/faults/kinds'
import { generateRandomFaults } from '#runtime/faults/random'
import { explainObject } from '#runtime/inspection/explanations/explain'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { GENERATED } from './clusters.ts'

function app(name: string, { replicas = 1, namespace = 'default', pod = {}, container = {} } = {}) {
  const labels = { app: name }
  const metadata = { name, namespace }
  const spec = { containers: [{ name, image: 'nginx:1.26', ...container }], ...pod }
  const template = { metadata: { labels }, spec }
  return [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { replicas, selector: { matchLabels: labels }, template },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { type: 'NodePort', selector: labels, ports: [{ port: 80 }] },
    },
  ]
}

function forksOfShop(options: Parameters<typeof createCluster>[0] = {}): () => Cluster {
  let base: Cluster | undefined
  return () => {
    if (base !== undefined) return base.fork()
    base = createCluster({ nodes: 2, ...options })
    base.apply([
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'data' } },
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' } },
      ...app('web', { pod: { nodeName: 'node-1' } }),
      ...app('db', { replicas: 2 }),
      ...app('cache', { namespace: 'data' }),
    ])
    base.waitForReady()
    base.run('5s')
    return base.fork()
  }
}
const forkShop = forksOfShop()

const FROM_WEB = { from: 'deployment/web' } as const
const LINK = { pods: 'deployment/web', to: 'deployment/db' } as const
const PARTITION = { kind: 'partition', ...LINK } as const
const listPods = (cluster: Cluster, name: string) =>
  cluster.get('pods', { namespace: 'default' }).filter(({ metadata }) => metadata.labels?.app === name)
const explain = (cluster: Cluster, reference: string, run: () => void): string =>
  explainObject(recordTrace(cluster, run), reference)
    .lines.map(({ text }) => text)
    .join('\n')

describe('a partition between pods', () => {
  test.each([
    ['kindnet', forkShop],
    ['calico', forksOfShop({ cni: 'calico' })],
  ])('cuts every path between them with %s, and no other', (_, fork) => {
    const cluster = fork()
    const pods = listPods(cluster, 'db')
    expect(new Set(pods.map(({ spec }) => spec.nodeName)).size).toBe(2)
    const nodePort = cluster.get('services', 'db')?.spec.ports?.[0]?.nodePort
    const nodeIps = cluster.get('nodes').map(({ status }) => status?.addresses?.[0]?.address)
    const hosts = ['db', ...pods.map(({ status }) => status?.podIP), ...nodeIps.map((ip) => `${ip}:${nodePort}`)]
    const listFailures = () => hosts.map((host) => cluster.request(`http://${host}`, FROM_WEB).failure)
    const fault = cluster.faults.inject(PARTITION)
    const reason = 'the fault "partition 1 pod of deployment/web from all pods of deployment/db" dropped the packet'
    const failures = listFailures()
    const failure = { hop: 'fault', error: 'timeout', reason, faultId: fault.id }
    const viaService = {
      ...failure,
      object: expect.toBeOneOf(pods.map(({ metadata }) => `Pod/default/${metadata.name}`)),
    }
    expect(failures).toEqual([viaService, ...pods.map(() => failure), ...nodeIps.map(() => viaService)])
    expect(fault.injected).toBeGreaterThanOrEqual(hosts.length)
    expect(cluster.request('http://web', { from: 'deployment/db' }).failure?.hop).toBe('fault')
    expect(cluster.request('http://db').failure).toBeUndefined()
    expect(cluster.request('http://cache.data', FROM_WEB).failure).toBeUndefined()
    cluster.faults.heal(LINK.pods, 'deployment/web')
    expect(fault.status).toBe('active')
    cluster.faults.heal(LINK.pods, LINK.to)
    expect(fault.status).toBe('ended')
    expect(listFailures()).toEqual(hosts.map(() => undefined))
  })

  test.each(['data/deployment/cache', { labelSelector: 'app=cache', namespace: 'data' }])(
    'looks for its peer in the namespace of %j',
    (pods) => {
      const cluster = forkShop()
      cluster.apply(app('db', { namespace: 'data' }))
      cluster.run('10s')
      const { id } = cluster.faults.inject({ ...PARTITION, pods })
      const source = { from: 'deployment/cache', namespace: 'data' } as const
      expect(cluster.request('http://db.data', source).failure?.faultId).toBe(id)
      expect(cluster.request('http://db.default', source).failure).toBeUndefined()
    },
  )

  test.each([
    ['deployment/db', 'deployment/web', 'ended'],
    ['deployment/db', '*', 'ended'],
    ['deploy/web', 'deploy/db', 'ended'],
    ['deployment/db', 'data/deployment/cache', 'active'],
  ])('after heal(%s, %s) is %s', (from, to, status) => {
    const { faults } = forkShop()
    const fault = faults.inject(PARTITION)
    faults.heal(from, to)
    expect(fault.status).toBe(status)
  })

  test.each<[object, string, `${string}/${string}`, boolean]>([
    [{ oneWay: true }, 'db', 'deployment/web', true],
    [{ oneWay: true }, 'web', 'deployment/db', false],
    [{ to: 'deployment/cache', toNamespace: 'data' }, 'cache.data', 'deployment/web', true],
    [{ to: { labelSelector: 'app=cache', namespace: 'data' } }, 'cache.data', 'deployment/web', true],
    [{ pods: 'deployment/db', count: 'all', to: 'node-1' }, 'db', 'deployment/web', true],
    [{ pods: 'deployment/db', count: 'all', to: 'node-2' }, 'db', 'deployment/web', false],
    [{ to: '*' }, 'example.com', 'deployment/web', true],
    [{ to: '*' }, 'web', 'node/node-2', true],
    [{ to: '*' }, 'localhost', 'deployment/web', false],
  ])('with %j, a request to %s from %s fails: %s', (fields, host, from, fails) => {
    const cluster = forkShop()
    const target = from.startsWith('node/') ? listPods(cluster, host)[0]?.status?.podIP : host
    const { id } = cluster.faults.inject({ ...PARTITION, ...fields } as Fault)
    expect(cluster.request(`http://${target}`, { from }).failure?.faultId).toBe(fails ? id : undefined)
  })

  test.each([
    [1, false],
    ['all', true],
  ] as const)('with count %s, covers the first packet of a replacement: %s', (count, isCovered) => {
    const cluster = forkShop()
    const initContainers = [{ name: 'wait', image: 'busybox', command: ['wget', '-T', '2', '-O-', 'http://db'] }]
    const text = explain(cluster, 'deployment/web', () => {
      cluster.faults.inject({ ...PARTITION, count })
      cluster.apply(app('web', { pod: { initContainers } }))
      cluster.run('10s')
    })
    expect(text.includes('fault: partition')).toBe(isCovered)
  })

  test("fails exec probes but not the kubelet's, whether or not idle time is skipped", () => {
    const readinessProbe = { exec: { command: ['wget', '-T', '1', '-O-', 'http://db'] }, timeoutSeconds: 2 }
    const container = { readinessProbe, livenessProbe: { httpGet: { port: 80 } } }
    const [skipping, exact] = [forkShop, forksOfShop({ skipIdle: false })].map((fork) => {
      const cluster = fork()
      cluster.apply(app('api', { container }))
      cluster.waitForReady()
      cluster.faults.inject({ kind: 'partition', pods: 'deployment/api', start: '3m', duration: '1m' })
      return [179, 220, 260].map((seconds) => {
        cluster.run(seconds * 1_000 - cluster.now)
        const { ready, restartCount } = listPods(cluster, 'api')[0]?.status?.containerStatuses?.[0] ?? {}
        return [ready, restartCount]
      })
    })
    expect(skipping).toEqual([true, false, true].map((ready) => [ready, 0]))
    expect(exact).toEqual(skipping)
  })

  test('names the pod that it has chosen, and ends with it', () => {
    const cluster = forkShop()
    const name = listPods(cluster, 'web')[0]?.metadata.name
    const fault = cluster.faults.inject(PARTITION)
    expect(fault.pods).toEqual([`default/pod/${name}`])
    cluster.faults.inject({ kind: 'delete', object: `pod/${name}`, force: true })
    cluster.run('5s')
    expect(fault.status).toBe('ended')
  })

  test('reports a name that matches nothing at a later start', () => {
    const cluster = forkShop()
    const fault = cluster.faults.inject({ ...PARTITION, to: 'deployment/dv', start: { after: 1 } })
    cluster.run(2)
    expect(fault.problem).toContain('did you mean "deployment/db"')
  })

  test('cuts open connections, also from the command line', () => {
    const cluster = forkShop()
    const traffic = cluster.traffic('http://db', { ...FROM_WEB, keepAlive: true })
    cluster.run('2s')
    runFaultCommand(cluster, { fault: 'partition', args: ['deployment/web', 'deployment/db', 'duration=3s'] })
    cluster.run('6s')
    expect(traffic.outages).toMatchObject([{ hop: 'fault' }])
    expect(traffic.lastResult?.failure).toBeUndefined()
  })

  test('has shorthands, and heal without a peer ends it whatever its peer', () => {
    const { faults } = forkShop()
    faults.partition(LINK.pods, LINK.to)
    const delay = faults.inject({ kind: 'delay', pods: LINK.pods, to: LINK.to, latency: '1s' })
    faults.heal('deploy/web', '*')
    expect(faults.list().map(({ status }) => status)).toEqual(['ended', 'active'])
    delay.stop()
    expect(faults.list().map(({ status }) => status)).toEqual(['ended', 'ended'])
  })
})

test.each<[Fault, boolean]>([
  [PARTITION, false],
  [{ kind: 'fail-http', pods: 'deployment/db' }, false],
  [{ kind: 'consume-memory', pods: 'deployment/db', quantity: '1Mi' }, true],
  [{ kind: 'fail-image-pull' }, true],
])('during %j, idle time is skipped: %s', (fault, isSkipped) => {
  const cluster = forkShop()
  const { skippedMs } = cluster.system.internals
  cluster.faults.inject(fault)
  cluster.run('3m')
  expect(cluster.system.internals.skippedMs > skippedMs).toBe(isSkipped)
})

test('delays between pods add up, explain a timeout, and do not hide a later partition', () => {
  const cluster = forkShop()
  const request = () => cluster.request('http://db', FROM_WEB)
  cluster.faults.inject({ kind: 'delay', ...LINK, latency: 400 })
  expect(request().durationMs / 400).toBeCloseTo(1, 1)
  cluster.faults.inject({ kind: 'delay', pods: LINK.to, to: LINK.pods, count: 'all', latency: 400 })
  expect(request().durationMs / 400).toBeCloseTo(2, 1)
  expect(cluster.request('http://db', { ...FROM_WEB, timeout: 200 }).failure?.reason).toContain('delayed the packet')
  cluster.faults.inject(PARTITION)
  expect(request().failure?.reason).toContain('dropped the packet')
})

test('an exec probe that times out leads to the fault that delayed its request, and to no other', () => {
  const cluster = forkShop()
  const readinessProbe = { exec: { command: ['wget', '-O-', 'http://db'] }, periodSeconds: 1 }
  cluster.apply(app('api', { container: { readinessProbe } }))
  cluster.waitForReady()
  const text = explain(cluster, 'deployment/api', () => {
    cluster.faults.inject({ kind: 'delay', pods: 'deployment/db', count: 'all', latency: '2s' })
    cluster.faults.inject({ kind: 'partition', pods: 'deployment/web' })
    cluster.traffic('http://db', FROM_WEB)
    cluster.run('10s')
  })
  expect(text.match(/^fault: \w+/gm)).toEqual(['fault: delay'])
})

describe('fail-dns', () => {
  test.each([
    ['SERVFAIL', "can't find db.default.svc.cluster.local: SERVFAIL"],
    ['NXDOMAIN', "can't find db.default.svc.cluster.local: NXDOMAIN"],
    ['timeout', 'connection timed out'],
  ] as const)('fails lookups with %s, but no request by address', (error, output) => {
    const cluster = forkShop()
    const fault = cluster.faults.inject({ kind: 'fail-dns', error })
    const [pod] = listPods(cluster, 'db')
    expect(cluster.request('http://db').failure).toMatchObject({ hop: 'dns', faultId: fault.id })
    expect(cluster.request(`http://${pod?.status?.podIP}`).failure).toBeUndefined()
    const { stdout } = cluster.exec(pod?.metadata.name ?? '', ['nslookup', 'db.default.svc.cluster.local'])
    expect(stdout).toContain(output)
    fault.stop()
    expect(cluster.request('http://db').failure).toBeUndefined()
  })

  test.each(['NXDOMAIN', 'SERVFAIL'] as const)('with %s does not count the misses on a search path', (error) => {
    const cluster = forkShop()
    const fault = cluster.faults.inject({ kind: 'fail-dns', name: '*.svc.cluster.local', error })
    expect([cluster.request('http://example.com', FROM_WEB).status, fault.injected]).toEqual([200, 0])
    expect([cluster.request('http://db', FROM_WEB).failure?.faultId, fault.injected]).toEqual([fault.id, 1])
  })

  test.each(['db', 'db.*.svc.cluster.local'])('fails only the name %s for the chosen pods', (name) => {
    const cluster = forkShop()
    cluster.faults.inject({ kind: 'fail-dns', pods: 'deployment/web', name })
    expect(cluster.request('http://db', FROM_WEB).failure?.reason).toContain(`fail DNS lookups of ${name} by 1 pod`)
    expect(cluster.request('http://web', FROM_WEB).failure).toBeUndefined()
    expect(cluster.request('http://db', { from: 'deployment/db' }).failure).toBeUndefined()
  })
})

describe('fail-image-pull', () => {
  test('fails the pulls of matching images, also on a new node, until it ends', () => {
    const cluster = forkShop()
    const pod = { nodeName: 'node-1' }
    const text = explain(cluster, 'deployment/always', () => {
      cluster.faults.inject({ kind: 'fail-image-pull', image: 'nginx', duration: '1m' })
      cluster.addNode()
      cluster.apply([
        ...app('present', { pod }),
        ...app('other', { pod, container: { image: 'httpd:2' } }),
        ...app('always', { pod, container: { imagePullPolicy: 'Always' } }),
        ...app('late', { pod: { nodeName: 'node-3' } }),
      ])
      cluster.run('50s')
    })
    const available = ['present', 'other', 'always', 'late'].map((name) => cluster.deployment(name).availableReplicas)
    expect(available).toEqual([1, 1, 0, 0])
    expect(text).toMatch(/fault: fail the pulls of nginx.*could not pull.*connection refused/s)
    cluster.waitForReady()
  })

  test('outlasts a reboot, after which only the pods that must pull stay down', () => {
    const cluster = forkShop()
    cluster.apply(app('always', { pod: { nodeName: 'node-1' }, container: { imagePullPolicy: 'Always' } }))
    cluster.waitForReady()
    const outage = cluster.faults.inject({ kind: 'fail-image-pull' })
    cluster.faults.inject({ kind: 'power', host: 'node-1', duration: '5s' })
    cluster.run('40s')
    expect(['web', 'always'].map((name) => cluster.deployment(name).availableReplicas)).toEqual([1, 0])
    outage.stop()
    cluster.waitForReady()
  })
})

describe('delete', () => {
  test('deletes pods, and the explanation names the fault', () => {
    const cluster = forkShop()
    const [name] = listPods(cluster, 'web').map(({ metadata }) => metadata.name)
    const text = explain(cluster, `pod/${name}`, () => {
      cluster.faults.inject({ kind: 'delete', pods: 'deployment/web', start: { after: '1s' } })
      cluster.run('5s')
    })
    expect(text).toMatch(/^fault: delete 1 pod of deployment\/web \(default\/web-.*\)\na fault deleted the pod/)
  })

  test('with force, does not wait for the kubelet', () => {
    const cluster = forkShop()
    cluster.faults.stop('kubelet/node-1')
    cluster.faults.stop('kubelet/node-2')
    const fault = cluster.faults.inject({ kind: 'delete', pods: 'deployment/db', count: 'all', force: true })
    cluster.run('1s')
    expect(fault.injected).toBe(2)
    expect(listPods(cluster, 'db').map(({ status }) => status?.phase)).toEqual(['Pending', 'Pending'])
  })

  test.each<[Fault | undefined, number]>([
    [undefined, 1],
    [{ kind: 'fail-request', verb: 'delete' }, 0],
    [{ kind: 'partition', from: 'workstation' }, 0],
  ])('counts only what the API has done, during %j', (otherFault, injected) => {
    const cluster = forkShop()
    if (otherFault) cluster.faults.inject(otherFault)
    const fault = cluster.faults.inject({ kind: 'delete', object: 'configmap/settings' })
    cluster.run('2s')
    expect(fault.injected).toBe(injected)
    expect(cluster.get('configmaps').some(({ metadata }) => metadata.name === 'settings')).toBe(injected === 0)
  })
})

test.each<[object, string]>([
  [{ kind: 'partition', from: 'deployment/web', count: 2 }, '{"kind":"partition","pods":"deployment/web","count":2}'],
  [{ kind: 'delay', pods: 'node-1', latency: 5 }, '{"kind":"delay","from":"node-1","latency":5}'],
  [{ kind: 'partition', from: 'node-1', to: 'deployment/db' }, '"pods":"deployment/db","count":"all","to":"node-1"}'],
  [{ ...PARTITION, count: 2 }, 'only 1 running'],
  [{ kind: 'delete', pods: 'deployment/db', count: 3 }, 'only 2 running'],
  [{ ...PARTITION, to: 'deployment/dv' }, 'did you mean "deployment/db"'],
  [{ kind: 'partition', from: 'node-1', count: 2 }, 'unknown field'],
  [{ kind: 'fail-dns', namespace: 'data' }, 'need pods'],
  [{ kind: 'delete' }, 'give either object or pods'],
  [{ kind: 'delete', object: 'configmap/setings' }, 'did you mean "settings"'],
])('rejects %j', (fault, message) => expect(() => forkShop().faults.inject(fault as Fault)).toThrow(message))

test('rejects a partition of pods on the host network', () => {
  const cluster = forkShop()
  cluster.apply(app('agent', { pod: { hostNetwork: true } }))
  cluster.run('1s')
  expect(() => cluster.faults.inject({ kind: 'partition', pods: 'deployment/agent' })).toThrow('no address of its own')
})

test.each<[Fault, string]>([
  [{ kind: 'fail-image-pull', image: 'registry.example/*' }, 'No request matched the fault while it was active'],
  [{ kind: 'delete', object: 'namespace/default' }, 'responded with 403: namespaces "default" is forbidden'],
])('a test is inconclusive if %j has no effect', (fault, reason) => {
  const result = runScenario(
    scenario('unaffected', { nodes: 1 }, ({ faults, apply, run, always }) => {
      always('the node is ready', (cluster) => cluster.node('node-1').ready)
      faults.inject(fault)
      apply(app('other'))
      run('2s')
    }),
  )
  expect(result.status).toBe('inconclusive')
  expect(result.inconclusive[0]?.message).toContain(reason)
})

test('random faults around pods start, and the cluster recovers', () => {
  const cluster = forkShop()
  const profile = { kinds: ['pods', 'delete'], every: '1ms', until: '1h' } as const
  const faults = generateRandomFaults(cluster, profile)
  const handles = ['partition', 'delay', 'fail-dns', 'fail-image-pull', 'delete'].map((kind) => {
    const fault = faults.find((each) => each.kind === kind) as Fault
    return cluster.faults.inject({ ...fault, start: undefined, duration: '2s' }, GENERATED)
  })
  cluster.run('3s')
  expect(handles.filter(({ startedAtMs }) => startedAtMs === undefined)).toEqual([])
  cluster.waitForReady()
})
