import { describe, expect, test } from 'vitest'
import { type Cluster, createCluster, type ImageBehaviour } from '#runtime/public-api/index'
import { createCallChain, sendThroughChain } from '#test/bench/dependencies'
import { countRestarts, createService, deployServices } from '#test/support/services'
import { soakRows } from '#test/support/soak'

type DependsOn = NonNullable<ImageBehaviour['dependsOn']>
const DATABASE = createService('db', { port: 5432 })
const WEB_PROFILE = { image: 'shop/web', dependsOn: ['http://api/orders'] }

function deployShop(dependsOn: DependsOn, container: object = {}, profile: Partial<ImageBehaviour> = {}): Cluster {
  const images = [WEB_PROFILE, { image: 'shop/api', dependsOn, ...profile }]
  return deployServices({ images }, DATABASE, createService('api', { container }), createService('web'))
}
function stopDatabase(cluster: Cluster): Cluster {
  cluster.kubectl.scale('deployment/db', 0)
  cluster.run('5s')
  return cluster
}
const request = (cluster: Cluster, url = 'http://web') => cluster.request(url, { timeout: '20s' })
const NO_DATABASE = 'web → api → db:5432: Service default/db has no ready endpoints'

describe('a request', () => {
  test('gets a 503 that names the chain of calls, and a timeout names it too', () => {
    const cluster = deployShop(['postgres://db/shop'])
    expect(request(cluster).status).toBe(200)
    stopDatabase(cluster)
    const calls = [{ workload: 'Deployment/default/web', destination: 'api:80' }, { destination: 'db:5432' }]
    expect(request(cluster)).toMatchObject({
      status: 503,
      failure: { reason: NO_DATABASE, dependency: { calls, hop: 'service' } },
    })
    expect(cluster.request('http://web', { timeout: '100ms' }).failure).toMatchObject({
      error: 'timeout',
      reason: NO_DATABASE,
    })
  })
  test('makes only the calls whose paths match', () => {
    const cluster = stopDatabase(deployShop([{ url: 'db:5432', paths: ['/orders*'] }]))
    expect(request(cluster, 'http://api/orders/1?all').status).toBe(503)
    expect(request(cluster, 'http://api/version').status).toBe(200)
  })
  test.each([
    [499, 200],
    [500, 503],
  ])('whose call gets %i is answered with %i', (status, expected) => {
    expect(request(deployShop([], {}, { serves: [{ port: 80, status }] })).status).toBe(expected)
  })
  test('waits for its calls one after the other, each up to its timeout', () => {
    const web = (timeoutMs: number) => ({
      image: 'shop/web',
      dependsOn: ['http://api/a', { url: 'http://api/b', timeout: timeoutMs }],
    })
    const send = (timeoutMs: number) => {
      const images = [web(timeoutMs), { image: 'shop/api', requestTime: '1s' }]
      const { status, durationMs } = request(deployServices({ images }, createService('api'), createService('web')))
      return [status, Math.round(durationMs / 100) * 100]
    }
    expect(send(1_100)).toEqual([200, 2_000])
    expect(send(900)).toEqual([503, 1_900])
  })
  test('passes through a pooler, whose own port stays open for other clients', () => {
    const images = [
      { image: 'shop/api', dependsOn: ['pool:6432'] },
      { image: 'shop/pool', dependsOn: ['db:5432'] },
    ]
    const cluster = deployServices({ images }, DATABASE, createService('pool', { port: 6432 }), createService('api'))
    expect(request(cluster, 'http://api').status).toBe(200)
    stopDatabase(cluster)
    expect(request(cluster, 'http://api').failure?.reason).toMatch(/^api → pool → db:5432: /)
    expect(request(cluster, 'tcp://pool:6432').failure).toBeUndefined()
  })
  test('fails by name in a cycle, but not for two calls of one URL in a row', () => {
    expect(request(deployShop(['http://web'])).failure?.reason).toBe(
      'web → api → web → api:80: dependsOn has a cycle, which calls api:80/orders twice for one request',
    )
    expect(request(deployShop(['db:5432', 'db:5432'])).status).toBe(200)
  })
  test("uses the container's variables, and shows no password", () => {
    const send = (name: string, value: string) => request(deployShop(['$(URL)'], { env: [{ name, value }] }))
    expect(send('URL', 'postgres://shop:hunter2@db/shop').status).toBe(200)
    const wrongHost = send('URL', 'postgres://shop:hunter2@bd/shop')
    expect(wrongHost.failure?.reason).toMatch(/^web → api → bd:5432: no record for bd/)
    expect(JSON.stringify(wrongHost)).not.toContain('hunter2')
    expect(send('URI', 'db:5432').failure?.reason).toBe('web → api → $(URL): the container has no variable URL')
  })
  test('reaches a host outside the cluster by assumption', () => {
    const cluster = deployShop(['https://api.stripe.com'])
    expect(request(cluster).status).toBe(200)
    expect(cluster.assumptions).toContainEqual(
      expect.objectContaining({ feature: 'external-host', object: 'Deployment/default/api' }),
    )
  })
  test('is logged with the status that was sent', () => {
    const web = createService('web', { container: { image: 'nginx' }, behaviour: 'dependsOn: http://api' })
    const cluster = deployServices({}, web)
    request(cluster)
    expect(cluster.kubectl('logs deployment/web')).toMatch(/^[^\n]*" 503 [^\n]*\n?$/)
  })
  test('costs steps in proportion to its calls', () => {
    const countSteps = (calls: number): number => {
      const cluster = createCallChain(calls)
      const before = cluster.system.internals.steps
      sendThroughChain(cluster, 20)
      return cluster.system.internals.steps - before
    }
    expect(countSteps(16)).toBeLessThan(4.4 * countSteps(4))
  })
})

describe.each([
  ['an HTTP probe', { httpGet: { port: 80, path: '/ready' } }],
  ['an exec probe', { exec: { command: ['sh', '-c', 'wget -q -O /dev/null http://localhost/ready || exit 1'] } }],
])('%s', (_, readinessProbe) => {
  test.each([
    [{}, 1],
    [{ paths: ['/orders'] }, 1],
    [{ paths: ['/ready'] }, 0],
  ])('with %j leaves %i pods ready', (paths, ready) => {
    const cluster = stopDatabase(deployShop([{ url: 'db:5432', ...paths }], { readinessProbe }))
    cluster.run('1m')
    expect(cluster.deployment('api').readyReplicas).toBe(ready)
  })
})

describe('a call at the start', () => {
  test('crashes a server until its dependency is up, but no longer matters afterwards', () => {
    const cluster = createCluster({ nodes: 1 })
    cluster.apply(createService('api', { behaviour: 'dependsOn: db:5432 atStart=true paths=' }))
    cluster.run('30s')
    expect(cluster.kubectl('logs deployment/api')).toMatch(/^api → db:5432: no record/)
    cluster.apply(DATABASE)
    cluster.waitForReady()
    const restarts = countRestarts(cluster, 'api')
    expect(restarts).toBeGreaterThan(1)
    expect(request(stopDatabase(cluster), 'http://api').status).toBe(200)
    expect(countRestarts(cluster, 'api')).toBe(restarts)
  })

  /** The database's packets are dropped for `outage`, so a call outlasts the Job's two seconds. */
  function runJob(container: object, outage: '1ms' | '30s', dependency: DependsOn[number] = 'db:5432') {
    const images = ['shop/migrate', 'busybox'].map((image) => ({ image, dependsOn: [dependency] }))
    const cluster = deployServices({ images }, DATABASE)
    cluster.faults.inject({ kind: 'partition', pods: 'deployment/db', duration: outage })
    const spec = { restartPolicy: 'Never', containers: [{ name: 'main', image: 'shop/migrate', ...container }] }
    cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'migrate' }, spec })
    cluster.run('1m')
    return cluster.pod('migrate').object?.status?.containerStatuses?.[0]?.state?.terminated?.exitCode
  }
  test.each([
    ['a program', {}],
    ['a program in a script', { command: ['sh', '-c', 'echo start; ./migrate'] }],
    ['a script alone', { image: 'busybox', command: ['echo', 'migrated'] }],
  ])('decides whether %s completes', (_, container) => {
    expect(runJob(container, '1ms')).toBe(0)
    expect(runJob(container, '30s')).toBe(1)
    expect(runJob(container, '30s', { url: 'db:5432', timeout: '40s' })).toBe(0)
    expect(runJob(container, '30s', { url: 'db:5432', atStart: false })).toBe(0)
    expect(runJob(container, '1ms', '$(UNSET)')).toBe(1)
  })
  test.each([
    ['shop/migrate', '; ./migrate'],
    ['busybox', ''],
  ])('follows the wait of a script in %s', (image, rest) => {
    const script = `until nc -z -w 1 db 5432; do sleep 1; done${rest}`
    expect(runJob({ image, command: ['sh', '-c', script] }, '30s')).toBe(0)
  })
  test.each([
    ['until pg_isready -h db; do sleep 1; done; ./migrate', 0],
    ['if pg_isready; then exit 0; fi; exit 1', 1],
    ['./migrate || true', 0],
    ['./migrate && exit 7', 1],
    ...soakRows<[string, number]>(
      ['while true; do if pg_isready; then break; fi; sleep 2; done', 0],
      ['for i in $(seq 60); do if (pg_isready); then exit 0; fi; sleep 2; done; exit 1', 0],
      ['./prepare; ./migrate', 1],
    ),
  ])('lets the script "%s" end with %i in an outage', (script, exitCode) => {
    expect(runJob({ command: ['sh', '-c', script] }, '30s')).toBe(exitCode)
  })
  test('is made by an init container only if the annotation names that container', () => {
    const pod = { initContainers: [{ name: 'chown', image: 'busybox', command: ['true'] }] }
    const cluster = deployServices({}, createService('api', { pod, behaviour: 'dependsOn: db:5432' }))
    const metadata = { name: 'named', annotations: { 'orrery.dev/behaviour.chown': 'dependsOn: db:5432' } }
    cluster.apply({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata,
      spec: { ...pod, containers: [{ name: 'a', image: 'a' }] },
    })
    cluster.run('1m')
    expect([cluster.deployment('api').readyReplicas, cluster.pod('named').ready]).toEqual([1, false])
  })
})

test('a connection to a paused server succeeds, with an assumption', () => {
  const cluster = deployShop(['db:5432'])
  const isAssumed = () =>
    request(cluster).status === 200 && cluster.assumptions.some(({ feature }) => feature === 'unhealthy-dependency')
  expect(isAssumed()).toBe(false)
  cluster.faults.inject({ kind: 'pause', pods: 'deployment/db' })
  expect(isAssumed()).toBe(true)
})

test('the options keep no credentials', () => {
  const dependsOn = ['postgres://me:hunter2@db/shop', 'http://api/a?token=hunter2', 'redis://me:hunter2@$(HOST)']
  const { options } = createCluster({ nodes: 1, images: [{ image: 'a', dependsOn }] })
  expect(options.images[0]?.dependsOn).toEqual(['db:5432', 'http://api:80/a', 'redis://$(HOST)'])
})

test.each([
  ['http://$(H)/a?token=hunter2', 'http://$(H)/a'],
  ['jdbc:sqlserver://$(H);password=hunter2', 'jdbc:sqlserver://$(H)'],
  ['postgres://me:hun/ter2@$(H)', 'postgres://$(H)'],
  ['$(SCHEME)://$(USER):a@hunter2@$(H)', '$(SCHEME)://$(USER)@$(H)'],
  ['me:hunter2@tcp($(H):3306)/shop', '$(H):3306/shop'],
])('the options keep no credentials of %s', (url, expected) => {
  const { options } = createCluster({ nodes: 1, images: [{ image: 'a', dependsOn: [url] }] })
  expect(options.images[0]?.dependsOn).toEqual([expected])
})

test.each([
  [{ dependsOn: ['api'] }, /dependsOn\[0\].*has no port/],
  [{ dependsOn: [{ url: 'db:5432', path: '/' }] }, /did you mean "paths"/],
  [{ dependsOn: [{ url: 'db:5432', paths: ['ready'] }] }, /expected a path/],
  [{ dependsOn: [], program: { name: 'api', hash: '1' } }, /both a program and dependsOn/],
])('the profile %j is refused', (profile, error) => {
  expect(() => createCluster({ images: [{ image: 'a', ...profile } as ImageBehaviour] })).toThrow(error)
})

test.each([
  { env: [{ name: 'URL', valueFrom: { secretKeyRef: { name: 'db', key: 'url' } } }] },
  { envFrom: [{ secretRef: { name: 'db' } }] },
])('an address from a placeholder is an assumption, and the other calls are made (%#)', (container) => {
  const cluster = deployServices({}, DATABASE)
  cluster.apply([
    {
      apiVersion: 'external-secrets.io/v1',
      kind: 'ExternalSecret',
      metadata: { name: 'db' },
      spec: { dataFrom: [{}] },
    },
    ...createService('api', { container, behaviour: 'dependsOn: $(URL) atStart=true db:5432' }),
  ])
  cluster.waitForReady()
  expect(request(cluster, 'http://api').status).toBe(200)
  expect(cluster.assumptions.filter(({ feature }) => feature === 'dependency-address')).toMatchObject([
    { object: 'Deployment/default/api', detail: '$(URL)' },
  ])
  expect(request(stopDatabase(cluster), 'http://api').status).toBe(503)
})
