/** Long-lived connections of programs: dead peers, watches, streams through an Ingress, and gRPC. */
import { beforeAll, describe, expect, test } from 'vitest'
import { loadProgram } from '#cli/programs/load-program'
import { type Cluster, createCluster } from '#runtime/public-api/index'

const pod = (name: string, node: string, container: string) =>
  `{apiVersion: v1, kind: Pod, metadata: {name: ${name}, labels: {app: ${name}}}, spec: {nodeName: ${node}, restartPolicy: Never, containers: [{name: main, ${container}}]}}`
const service = (name: string) =>
  `{apiVersion: v1, kind: Service, metadata: {name: ${name}}, spec: {selector: {app: ${name}}, ports: [{name: a, port: 80}, {name: b, port: 7000}]}}`

let base: Cluster
/** The ingress controller, the server and the client each have a node of their own. */
const nodes = { ingress: '', server: '', client: '' }

beforeAll(async () => {
  const images = []
  for (const image of ['server', 'client', 'grpc'])
    images.push({ image, program: await loadProgram(new URL(`connections/${image}.mjs`, import.meta.url)) })
  base = createCluster({ nodes: 3, images, ingress: true })
  // With one replica, the proxy, the server and the client each have a node of their own.
  base.kubectl('scale deployment/ingress-nginx-controller -n ingress-nginx --replicas=1')
  base.runUntil(() => base.get('pods', { namespace: 'ingress-nginx' }).length === 1)
  base.runUntil((c) => c.deployment('ingress-nginx/deployment/ingress-nginx-controller').available)
  const ingress = String(base.kubectl('get pods -n ingress-nginx -o jsonpath={.items[0].spec.nodeName}')).trim()
  const [server, client] = ['node-1', 'node-2', 'node-3'].filter((name) => name !== ingress)
  Object.assign(nodes, { ingress, server, client })
  base.apply(pod('server', nodes.server, 'image: server'))
  base.apply(service('server'))
  base.apply(
    '{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: server}, spec: {defaultBackend: {service: {name: server, port: {number: 80}}}}}',
  )
  base.kubectl('create clusterrolebinding viewer --clusterrole=view --serviceaccount=default:default')
  base.waitForReady()
  base.run('2s')
})

/** `run` returns the lines that the client has logged since its last call, sorted. */
function startClient(name: string, cluster = base.fork(), image = 'client') {
  cluster.apply(pod('client', nodes.client, `image: ${image}, args: [${name}]`))
  cluster.runUntil((c) => c.pod('client').object?.status?.phase !== 'Pending')
  cluster.run('2s')
  let count = 0
  const run = (duration: Parameters<Cluster['run']>[0]): string[] => {
    cluster.run(duration)
    const lines = readLog(cluster, 'client').slice(count)
    count += lines.length
    return lines.sort()
  }
  return { cluster, run }
}
const readLog = (cluster: Cluster, name: string) => cluster.logs(name).split('\n').filter(Boolean)

describe('a dead peer', () => {
  test('is noticed by probes, by a writer after 15 minutes, and never by an idle socket', () => {
    const { cluster, run } = startClient('sockets')
    cluster.faults.powerOff(nodes.server)
    expect(run('35s')).toEqual([])
    expect(run('5s')).toEqual(['probing ETIMEDOUT'])
    expect(run('15m')).toEqual([])
    expect(run('5s')).toEqual(['writing ETIMEDOUT'])
  })

  test('whose host is back resets only the connections that send something', () => {
    const { cluster, run } = startClient('sockets')
    cluster.faults.inject({ kind: 'power', host: nodes.server, duration: '20s' })
    expect(run('19s')).toEqual([])
    expect(run('1m')).toEqual(['probing ECONNRESET', 'writing ECONNRESET'])
  })

  test('is noticed by a server only if that sends probes', () => {
    const { cluster } = startClient('sockets')
    cluster.faults.powerOff(nodes.client)
    cluster.run('2m')
    expect(readLog(cluster, 'server')).toEqual(['watched ETIMEDOUT'])
  })

  test.for(['hosts', 'pods'])('is not what a long partition of %s leaves: no data is lost', (level) => {
    const { cluster, run } = startClient('sockets')
    const sides = level === 'hosts' ? { from: nodes.client, to: nodes.server } : { pods: 'pod/server' }
    cluster.faults.inject({ kind: 'partition', ...sides, duration: '100s' })
    expect(run('130s')).toEqual(['probing ETIMEDOUT'])
    cluster.exec('client', ['kill', '-HUP', '1'])
    expect(run('1s')).toEqual(['unanswered 0'])
  })

  test('is not what a paused program is, and a deleted one closes its connections', () => {
    const { cluster, run } = startClient('sockets')
    cluster.faults.inject({ kind: 'pause', pods: 'pod/server', duration: '1m' })
    expect(run('61s')).toEqual([])
    cluster.kubectl.delete('pod/server')
    expect(run('1s')).toEqual(['idle end', 'probing end', 'watched end', 'writing end'])
  })

  test('that was deleted during a partition leaves idle sockets open', () => {
    const { cluster, run } = startClient('sockets')
    cluster.faults.inject({ kind: 'partition', pods: 'pod/client', duration: '90s' })
    cluster.kubectl.delete('pod/server')
    expect(run('130s')).toEqual(['probing ETIMEDOUT', 'writing ECONNRESET'])
  })

  test('that is not a program is noticed by probes too', () => {
    const { cluster, run } = startClient('polls')
    expect(run('15s')).toEqual([])
    cluster.faults.powerOff(nodes.ingress)
    expect(run('12s')).toEqual(['probing ETIMEDOUT'])
    expect(run('17m')).toEqual([])
  })
})

describe('a SYN', () => {
  test.for([
    ['power', '10s', 'failed 15'],
    ['power', '3m', 'failed 127'],
    ['partition', '50s', 'connected 63'],
  ] as const)('that is lost to a %s fault of %s is sent again: %s s', ([kind, duration, line]) => {
    const { cluster, run } = startClient('connectOnSignal')
    if (kind === 'power') cluster.faults.inject({ kind, host: nodes.server, duration })
    else cluster.faults.inject({ kind, from: nodes.client, to: nodes.server, duration })
    cluster.exec('client', ['kill', '-HUP', '1'])
    expect(run('130s')).toEqual([line])
  })

  test('of curl is sent again after a partition that began long before it, and the request arrives once', () => {
    const { cluster } = startClient('connectOnSignal')
    cluster.faults.inject({ kind: 'partition', from: nodes.client, to: nodes.server, duration: '90s' })
    cluster.run('50s')
    const command = `[curl, -s, 'http://${cluster.pod('server').object?.status?.podIP}/finite']`
    cluster.apply(pod('curl', nodes.client, `image: curlimages/curl, command: ${command}`))
    cluster.run('90s')
    expect(readLog(cluster, 'curl')).toEqual(['data: é', 'data: last'])
    expect(readLog(cluster, 'server')).toEqual(['/finite closed'])
  })
})

describe('a binary response to a client that takes text', () => {
  const isReported = (cluster: Cluster) => cluster.assumptions.some(({ feature }) => feature === 'binary-response')

  test('is reported for a request, but not for traffic that only counts', () => {
    const cluster = base.fork()
    const traffic = cluster.traffic('http://server/gzip')
    cluster.run('2s')
    expect([traffic.lastResult?.status, isReported(cluster)]).toEqual([200, false])
    expect(cluster.request('http://server/gzip')).toMatchObject({ status: 200, body: undefined, hasBinaryBody: true })
    expect(isReported(cluster)).toBe(true)
  })

  test.for([
    ['curl -so /dev/null', false],
    ['curl -so /tmp/a', true],
    ['wget -qO-', true],
  ] as const)('is reported for %s: %s', ([command, expected]) => {
    const cluster = base.fork()
    cluster.exec('server', [...command.split(' '), 'http://server/gzip'])
    expect(isReported(cluster)).toBe(expected)
  })
})

describe('a watch', () => {
  test('ends after timeoutSeconds, or after 30 to 60 minutes, while idle time is skipped', () => {
    const { cluster, run } = startClient('watches')
    expect(run('595s')).toEqual([])
    expect(cluster.system.idle.skippedMs).toBeGreaterThan(base.system.idle.skippedMs)
    expect(run('5s')).toEqual(['probing end'])
    expect(run('19m')).toEqual([])
    expect(run('31m')).toEqual(['idle end'])
  })

  test('without probes hangs after the API server has lost power', () => {
    const { cluster, run } = startClient('watches')
    cluster.faults.inject({ kind: 'power', host: 'cp-1', duration: '1m' })
    expect(run('3m')).toEqual(['probing ETIMEDOUT'])
  })

  test('does not hang after a partition', () => {
    const { cluster, run } = startClient('watches')
    cluster.faults.inject({ kind: 'partition', from: 'cp-1', to: nodes.client, duration: '1m' })
    expect(run('90s')).toEqual(['idle ECONNRESET', 'probing ETIMEDOUT'])
    expect(cluster.assumptions).toContainEqual(expect.objectContaining({ feature: 'connection-reset' }))
  })
})

describe('an Ingress', () => {
  test('relays a binary response unchanged, and reports a binary request', () => {
    const { cluster, run } = startClient('binary')
    const listCalls = () => cluster.assumptions.filter(({ feature }) => feature === 'unsupported-call')
    expect(run('1s')).toEqual(['unzipped', 'unzipped', 'unzipped'])
    expect(listCalls()).toEqual([])
    run('10s')
    expect(listCalls()).toMatchObject([{ detail: expect.stringContaining('not UTF-8') }])
  })

  test('relays a WebSocket until it is idle for 60 s, or the controller ends', () => {
    const { cluster, run } = startClient('webSockets')
    expect(run('55s')).toEqual(['busy 61', 'busy ff00', 'quiet ff00'])
    expect(run('5s')).toEqual(['quiet 1006'])
    expect(run('30s')).toEqual(['busy 61'])
    cluster.kubectl('delete pods --all -n ingress-nginx')
    expect(run('1s')).toEqual(['busy 1006'])
    expect(readLog(cluster, 'server')).toEqual(['/quiet 1006', '/busy 1006'])
  })

  test('relays server-sent events as they are written, and shows whether they were cut off', () => {
    const { cluster, run } = startClient('events')
    expect(run('1s')).toEqual(['endless data: é', 'finite data: é', 'stalled data: é'])
    expect(run('10s')).toEqual(['finite data: last', 'finite end'])
    expect(run('55s')).toEqual(['endless :', 'endless :', 'stalled terminated'])
    expect(readLog(cluster, 'server')).toEqual(['/finite closed', '/stalled closed'])
    cluster.kubectl.delete('pod/server')
    expect(run('1s')).toEqual(['endless terminated'])
  })
})

test('gRPC calls stay with one pod of a Service, and none fails in a graceful rollout', () => {
  const cluster = base.fork()
  const container = '{name: main, image: grpc, args: [serve], readinessProbe: {grpc: {port: 80}}}'
  cluster.apply(
    `{apiVersion: apps/v1, kind: Deployment, metadata: {name: grpc}, spec: {replicas: 2, selector: {matchLabels: {app: grpc}}, template: {metadata: {labels: {app: grpc}}, spec: {containers: [${container}]}}}}`,
  )
  cluster.apply(service('grpc'))
  cluster.waitForReady()
  const { run } = startClient('call', cluster, 'grpc')
  const before = [...new Set(run('5s'))]
  expect(before).toEqual(['echo 200000', expect.stringMatching(/^grpc-/)])
  cluster.kubectl('rollout restart deployment/grpc')
  expect(run('30s').filter((line) => !line.startsWith('grpc-'))).toEqual([])
  const after = run('2s')
  expect(after).toHaveLength(4)
  expect(after).not.toContain(before[1])
  const features = cluster.assumptions.map(({ feature }) => feature)
  expect(features).toContain('grpc-probe')
  expect(features).not.toContain('unsupported-call')
})
