import { readFileSync } from 'node:fs'
import { beforeAll, describe, expect, test } from 'vitest'
import { replayRecording } from '#runtime/actor-system/replay/record'
import { asMeasurement } from '#runtime/cluster/traffic/traffic'
import { type Cluster, type ClusterOptions, createCluster, type TrafficOptions } from '#runtime/public-api/index'
import { sampleRows } from '#test/support/soak'

const manifest = (kind: string, name: string, spec: string, behaviour = '') =>
  `{apiVersion: ${/Ingress|Policy/.test(kind) ? 'networking.k8s.io/' : ''}v1, kind: ${kind}, metadata: {name: ${name}, annotations: {orrery.dev/behaviour: "${behaviour}"}}, spec: {${spec}}}`
const busybox = (script: string, tag = '1.36') =>
  `{name: shell, image: "busybox:${tag}", command: [sh, -c, "${script}"]}`
const APP = '{name: app, image: example.com/app}'
const getPodIp = (cluster: Cluster, name: string) => cluster.pod(name).object?.status?.podIP

function deployWeb(options: ClusterOptions, ...manifests: string[]): Cluster {
  const cluster = createCluster({ nodes: 2, ...options })
  for (const text of [readFileSync('docs/examples/networking/web.yaml', 'utf8'), ...manifests]) cluster.apply(text)
  cluster.waitForReady()
  return cluster
}
let base: Cluster
beforeAll(() => {
  base = deployWeb(
    {},
    manifest('Service', 'empty', 'selector: {app: none}, ports: [{port: 80}]'),
    manifest('Service', 'headless', 'clusterIP: None, selector: {app: web}'),
    manifest('Service', 'alias', 'type: ExternalName, externalName: web.default.svc.cluster.local'),
    manifest('Pod', 'slow', `containers: [${APP}]`, 'requestTime: 5s'),
    manifest(
      'Pod',
      'pair',
      `nodeName: node-2, containers: [${busybox('echo hi > /tmp/index.html; httpd -f -p 81 -h /tmp')}, {name: web, image: nginx, ports: [{containerPort: 80, hostPort: 8080}]}]`,
    ),
  )
})

test('a request that arrives in the instant at which its server exits is refused, and not lost', () => {
  const prepared = createCluster({ nodes: 2 })
  const manifests = readFileSync('docs/examples/networking/web.yaml', 'utf8')
  prepared.apply(manifests.replace(/.*preStop.*\n/, '').replace('nginx:1.27', 'example.com/a'))
  prepared.waitForReady()
  for (const { name } of prepared.deployment('web').pods) {
    const cluster = prepared.fork()
    const requests = cluster.traffic(`http://${getPodIp(cluster, name)}/`, { perSecond: 1_000 })
    cluster.run('10ms')
    cluster.kubectl(`delete pod ${name} --wait=false`)
    cluster.run('50ms')
    requests.stop()
    cluster.run('2s')
    expect(requests.outages[0]?.error).toBe('refused')
  }
})

describe('clients in containers', () => {
  test.each([
    ['client', 'curl -fsS web.default/?a=1', 0, 'Welcome to nginx!'],
    ['client', 'curl -I alias | grep 200', 0, 'HTTP/1.1 200 OK'],
    ['client', 'curl missing.default', 6, 'Could not resolve host: missing.default'],
    ['client', 'curl -sw %{http_code} empty', 7, '000'],
    ['client', 'curl -m2 web:81', 28, 'timed out after 2000'],
    ['client', 'curl --connect-timeout 3 web:81', 28, 'timed out after 300'],
    ['client', 'curl -f node-2.invalid', 6, ''],
    ['client', 'getent hosts headless | wc -l', 0, '2'],
    ['client', 'getent hosts missing', 2, ''],
    ['client', 'nslookup -type=srv _http._tcp.web', 0, 'service = 0 100 80 web.default.svc.cluster.local'],
    ['pair', 'curl web', 127, 'not found'],
    ['pair', 'wget -qO- localhost', 0, 'Welcome to nginx!'],
    ['pair', 'x=$(wget -qO- 127.0.0.1:81); echo $x$x', 0, 'hihi'],
    ['pair', 'wget -q localhost:81 && cat index.html', 0, 'hi'],
    ['pair', 'wget localhost:81/none', 1, '404 Not Found'],
    ['pair', 'wget localhost:82', 1, 'Connection refused'],
    ['pair', 'set -e; nc -zv web 80; nc -z -w1 web 81; exit 0', 1, 'open'],
    ['pair', 'timeout 2 nc -z web 81', 143, ''],
    ['pair', 'nslookup web', 1, "can't find web.cluster.local"],
    ['pair', 'nslookup web.default.svc.cluster.local', 0, 'Address: 10.96.'],
  ])('%s: %s exits with %i', (pod, script, code, output) => {
    const { exitCode, stdout, stderr } = base.fork().exec(pod, script)
    expect([exitCode, stdout + stderr]).toEqual([code, expect.stringContaining(output)])
  })

  test('a command that reads an unknown body has no result', () => {
    expect(() => base.fork().exec('client', 'curl -s example.com | grep healthy')).toThrow('not simulated')
  })

  const init = (script: string, tag?: string) => `initContainers: [${busybox(script, tag)}], containers: [${APP}]`
  const probe = (handler: string) =>
    `containers: [{name: a, image: redis, readinessProbe: {${handler}}}, {name: b, image: nginx}]`
  test.each([
    [true, init('until nslookup web; do sleep 2; done', '1.28')],
    [false, init('until nslookup web; do sleep 2; done')],
    [true, init('while ! nc -z web 80; do sleep 1; done')],
    [false, init('while ! nc -z empty 80; do sleep 1; done')],
    [false, `dnsPolicy: Default, ${init('nc -z web 80')}`],
    [true, probe('exec: {command: [curl, -f, web]}')],
    [false, probe('exec: {command: [curl, -f, no-such-service]}')],
    [false, probe('exec: {command: [curl, "web:81"]}')],
    [true, probe('httpGet: {port: 80}')],
    [false, probe('tcpSocket: {port: 81}')],
    [false, probe('httpGet: {host: 127.0.0.1, port: 80}')],
  ])('readiness is %s for %s', (ready, spec) => {
    const cluster = base.fork()
    cluster.apply(manifest('Pod', 'app', spec))
    cluster.run('45s')
    expect(cluster.pod('app').ready).toBe(ready)
    expect(cluster.system.addresses.filter((address) => address.startsWith('network-client/')).length).toBeLessThan(2)
  })

  test('curl --retry backs off, and a loop without sleep is throttled', () => {
    const cluster = base.fork()
    cluster.exec('client', 'curl --retry 2 --retry-connrefused empty')
    // Each of the three refusals takes a second, and curl waits for one and then two.
    expect(Math.floor((cluster.now - base.now) / 1_000)).toBe(6)
    cluster.exec('client', 'for i in $(seq 120); do curl web; done')
    expect(cluster.now - base.now).toBeGreaterThan(8_000)
  })

  test('a host outside the cluster responds and is reported', () => {
    const cluster = base.fork()
    expect(cluster.exec('client', 'curl -f https://example.com').exitCode).toBe(0)
    expect(cluster.assumptions).toContainEqual(
      expect.objectContaining({ feature: 'external-host', detail: 'example.com' }),
    )
  })
})

describe('a search domain outside the cluster', () => {
  const dnsConfig = 'dnsConfig: {searches: [corp.example.com]}'
  let searching: Cluster
  beforeAll(() => {
    searching = deployWeb(
      { externalHosts: ['db.corp.example.com'] },
      manifest('Pod', 'cluster-dns', `${dnsConfig}, containers: [${busybox('sleep 3600')}]`),
      manifest('Pod', 'node-dns', `dnsPolicy: Default, ${dnsConfig}, containers: [${busybox('sleep 3600')}]`),
    )
  })

  describe.each(['cluster-dns', 'node-dns'])('with %s', (pod) => {
    test.each([
      ['missing', undefined],
      ['missing.default', undefined],
      ['db', 'db.corp.example.com.'],
      ['example.org', 'example.org.'],
      ['other.corp.example.com', 'other.corp.example.com.'],
    ])('resolves %s as %s', (host, name) => {
      expect(searching.fork().request(host, { from: `pod/${pod}` }).records[0]?.name).toBe(name)
    })

    test('has only the listed names for the nslookup of BusyBox, which appends the domain itself', () => {
      const lookUp = (host: string) => searching.fork().exec(pod, `nslookup ${host}`).stdout
      expect(lookUp('missing')).toContain("can't find missing.corp.example.com")
      expect(lookUp('db')).toContain('Name:\tdb.corp.example.com')
    })
  })
})

test.each([
  ['1.35', 'endpointslice', 'headless', false],
  ['1.35', 'endpointslice', 'service-proxy-name', false],
  ['1.35', 'service', 'headless', false],
  ['1.36', 'endpointslice', 'headless', false],
  ['1.36', 'endpointslice', 'service-proxy-name', true],
  ['1.36', 'service', 'headless', true],
  ['1.36', 'service', 'service-proxy-name', false],
] as const)('kube-proxy %s uses the %s with the label %s: %s', (kubernetesVersion, resource, label, isUsed) => {
  const cluster = createCluster({ nodes: 1, kubernetesVersion })
  cluster.apply(manifest('Service', 'manual', 'ports: [{port: 80}]'))
  cluster.apply(`
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: manual, labels: { kubernetes.io/service-name: manual } }
addressType: IPv4
ports: [{ name: '', port: 80 }]
endpoints: [{ addresses: [192.0.2.7] }]`)
  const getStatusAfter = (change: string) => {
    cluster.kubectl(`label ${resource}/manual service.kubernetes.io/${change}`)
    cluster.run('3s')
    return cluster.request('manual').status
  }
  expect([getStatusAfter(`${label}=`), getStatusAfter(`${label}-`)]).toEqual([isUsed ? 200 : undefined, 200])
})

describe('requests and traffic', () => {
  test.each<[string, NonNullable<TrafficOptions['from']>, string | undefined]>([
    ['tcp://web:80', 'deployment/web', undefined],
    ['web', 'node/node-2', undefined],
    ['web', 'outside', undefined],
    ['node-2:30080', 'outside', undefined],
    ['node-2:8080', 'outside', undefined],
    ['node-1:8080', 'outside', 'container refused'],
    ['10.244.0.2', 'outside', 'route timeout'],
    ['10.244.1.99', 'pod/client', 'route unreachable'],
    ['empty', 'pod/client', 'service timeout'],
    ['missing', 'pod/client', 'dns unknown-host'],
  ])('%s from %s: failure %s', (url, from, expected) => {
    const { failure } = base.fork().request(url, { from })
    expect(failure && `${failure.hop} ${failure.error}`).toBe(expected)
  })

  // A pod of a real 1.34.3 was refused after 1.02 s, ten times out of ten.
  test('a Service without endpoints refuses a client in the cluster after a second, and one outside at once', () => {
    const cluster = base.fork()
    cluster.kubectl.scale('deployment/web', 0)
    cluster.run('15s')
    const results = [
      cluster.request('web', { timeout: '5s' }),
      cluster.request('web', { timeout: '5s', from: 'pod/client' }),
      cluster.request('web', { timeout: '5s', from: 'node/node-1' }),
      cluster.request('node-2:30080', { timeout: '5s', from: 'outside' }),
    ]
    expect(results.map(({ failure }) => failure?.error)).toEqual(Array(4).fill('refused'))
    expect(results.map(({ durationMs }) => Math.floor(durationMs / 1_000))).toEqual([1, 1, 1, 0])
  })

  /** kube-proxy syncs the Service at once, and its endpoints a second later. */
  function forkJustBeforeEndpoints() {
    const cluster = base.fork()
    cluster.kubectl(`patch service/empty -p '{"spec":{"selector":{"app":"web"}}}'`)
    cluster.run(500)
    return cluster
  }

  test('a request of the manifest check reports the Service that has stopped its first SYN', () => {
    const { failure } = forkJustBeforeEndpoints().request('empty', asMeasurement({ timeout: '5s' }))
    expect(failure).toMatchObject({ hop: 'service', error: 'timeout' })
  })

  test('a request succeeds if its Service gets an endpoint before the SYN is sent again', () => {
    const cluster = forkJustBeforeEndpoints()
    const traffic = cluster.traffic('empty', { timeout: '5s', requests: 1 })
    cluster.run('2s')
    expect([traffic.succeeded, Math.floor(traffic.latencyMs.max / 1_000)]).toEqual([1, 1])
  })

  test.each<[string, object, string]>([
    ['ftp://web', {}, 'not a valid URL'],
    ['web', { perSecond: 0 }, 'perSecond must be'],
    ['web', { rate: 1 }, 'choose from'],
    ['web', { from: 'pod/none' }, 'not found'],
    ['empty', { from: 'outside' }, 'does not expose port 80'],
  ])('rejects %s with %j', (url, options, message) => {
    expect(() => base.fork().traffic(url, options)).toThrow(message)
  })

  test('requests take the request time, and are reset when the container stops', () => {
    const cluster = base.fork()
    const url = `http://${getPodIp(cluster, 'slow')}:8080`
    const impatient = cluster.traffic(url, { requests: 10 })
    expect(Math.floor(cluster.request(url, { timeout: '6s' }).durationMs / 10)).toBe(500)
    expect(impatient.outages).toMatchObject([{ failed: 10, hop: 'container', error: 'timeout' }])
    const interrupted = cluster.traffic(url, { requests: 1, timeout: '6s' })
    cluster.kubectl.delete('pod/slow')
    cluster.run('1s')
    expect(interrupted.lastResult?.failure).toMatchObject({
      error: 'reset',
      reason: 'default/slow (app) exited before it responded',
    })
  })

  test('a rollout with preStop, a runtime crash and a control plane outage lose no request', () => {
    const cluster = base.fork()
    const all = [cluster.traffic('web'), cluster.traffic('web', { keepAlive: true })]
    cluster.kubectl.rolloutRestart('deployment/web')
    cluster.run('30s')
    cluster.faults.crash('containerd/node-1')
    cluster.faults.powerOff('cp-1')
    cluster.run('10s')
    expect(all.map(({ outages, succeeded }) => [outages, succeeded >= 400])).toEqual([
      [[], true],
      [[], true],
    ])
  })

  test('rewinding restores the counts', () => {
    const cluster = base.fork()
    const traffic = cluster.traffic('web')
    cluster.run('2050ms')
    expect([traffic.sent, traffic.in(cluster.rewind('-1s')).sent]).toEqual([21, 11])
  })

  test('the default client survives its node, and forks and replays count the same', () => {
    const cluster = deployWeb({})
    const traffic = cluster.traffic('web', { perSecond: 20 })
    cluster.faults.powerOff('node-1')
    cluster.run('5s')
    const fork = cluster.fork()
    for (const each of [cluster, fork]) each.run('70s')
    expect(traffic.outages).toMatchObject([{ hop: 'route', failed: traffic.failed }])
    expect(traffic.lastResult?.status).toBe(200)
    const replay = createCluster(cluster.recording.setting)
    replayRecording(replay.system, JSON.parse(JSON.stringify(cluster.recording)))
    for (const other of [fork, replay]) expect(traffic.in(other).toJSON()).toEqual(traffic.toJSON())
  })
})

test.each(sampleRows([false, true], 1))('an egress policy must allow DNS (systemPods: %s)', (systemPods) => {
  const policy = (rule: string) =>
    manifest(
      'NetworkPolicy',
      'egress',
      `podSelector: {}, policyTypes: [Egress], egress: [{to: [{podSelector: {}}]}, ${rule}]`,
    )
  const cluster = deployWeb({ cni: 'calico', systemPods }, policy(''))
  expect(cluster.request('web', { from: 'pod/client' }).failure).toMatchObject({
    hop: 'dns',
    reason: expect.stringContaining('network-policy'),
  })
  expect(cluster.exec('client', 'wget web').stderr).toContain("bad address 'web'")
  cluster.apply(
    policy(
      '{to: [{namespaceSelector: {}, podSelector: {matchLabels: {k8s-app: kube-dns}}}], ports: [{port: 53, protocol: UDP}]}',
    ),
  )
  cluster.run('2s')
  expect(cluster.exec('client', 'wget web').exitCode).toBe(0)
})

test.each<ClusterOptions>([{}, { cloud: 'aws' }])(
  'an Ingress serves through a rollout of its controller with %j',
  (options) => {
    const cluster = deployWeb(
      { ...options, ingress: true },
      manifest('Ingress', 'web', 'defaultBackend: {service: {name: web, port: {number: 80}}}'),
    )
    cluster.run('3m')
    const traffic = cluster.traffic('http://shop.example.com', { from: 'outside' })
    cluster.kubectl.rolloutRestart('deployment/ingress-nginx-controller', { namespace: 'ingress-nginx' })
    cluster.run('40s')
    expect([traffic.outages, Object.keys(traffic.servers).length]).toEqual([[], 2])
    expect(cluster.get('ingress', 'web')).toMatchObject({ status: { loadBalancer: { ingress: [{}] } } })
    expect(cluster.assumptions).toMatchObject([{ feature: 'ingress-class' }])
  },
)
