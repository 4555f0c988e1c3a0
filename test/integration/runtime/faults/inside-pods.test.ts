import { describe, expect, test } from 'vitest'
import { type Recording, replayRecording } from '#runtime/actor-system/replay/record'
import type { Cluster } from '#runtime/cluster/cluster'
import { runFaultCommand } from '#runtime/cluster/control/fault-commands'
import { createCluster } from '#runtime/cluster/create'
import { describeFault, type Fault } from '#runtime/faults/kinds'
import { generateRandomFaults } from '#runtime/faults/random'
import { listChanges } from '#runtime/inspection/changes/changes'
import type { Change } from '#runtime/inspection/changes/types'
import { explainChange, explainObject } from '#runtime/inspection/explanations/explain'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { checkScenario } from '#runtime/testing/search/seeds'
import { IS_SOAK } from '#test/support/soak'

const HTTP = { httpGet: { port: 80 }, periodSeconds: 2 }
const RESOURCES = { requests: { cpu: '100m' }, limits: { cpu: '400m', memory: '64Mi', 'ephemeral-storage': '1Gi' } }

const toPodSpec = (container: object = {}) => ({ containers: [{ name: 'app', image: 'nginx', ...container }] })
const toPod = (name: string, container: object = {}, spec: object = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { ...toPodSpec(container), ...spec },
})
function toWorkload(kind: string, name: string, container: object = {}, spec: object = {}) {
  const labels = { app: name }
  const template = { metadata: { labels }, spec: toPodSpec(container) }
  return {
    apiVersion: 'apps/v1',
    kind,
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template, ...spec },
  }
}
const APP = [
  toWorkload('Deployment', 'web', { readinessProbe: HTTP, resources: RESOURCES }, { replicas: 2 }),
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
  },
  toPod(
    'api',
    { readinessProbe: HTTP, livenessProbe: HTTP, resources: RESOURCES },
    { terminationGracePeriodSeconds: 5 },
  ),
]

let base: Cluster | undefined
function forkApp(...objects: ReturnType<typeof toPod>[] | object[]): Cluster {
  if (base === undefined) {
    base = createCluster({ nodes: 1, metricsServer: true })
    base.apply(APP)
    base.waitForReady()
  }
  const cluster = base.fork()
  if (objects.length > 0) cluster.apply(objects as typeof APP)
  cluster.run('10s')
  return cluster
}

const WEB = { pods: 'deployment/web' } as const
const API = { pods: 'pod/api' } as const
const getLastExit = (cluster: Cluster) =>
  cluster.pod('api').object?.status?.containerStatuses?.[0]?.lastState?.terminated
function request(cluster: Cluster, requests = 20) {
  const traffic = cluster.traffic('http://web', { requests, perSecond: 20 })
  cluster.run('8s')
  return traffic
}
function explain(cluster: Cluster, reference: string, fault: Fault, duration: `${number}s`): string {
  const trace = recordTrace(cluster, () => {
    cluster.faults.inject(fault)
    cluster.run(duration)
  })
  const lines = explainObject(trace, reference).lines.map(({ text }) => text)
  return lines.join('\n')
}

describe('crash', () => {
  test.each([
    [{}, { exitCode: 137, reason: 'Error' }],
    [{ exitCode: 2 }, { exitCode: 2, reason: 'Error' }],
    [{ oom: true }, { exitCode: 137, reason: 'OOMKilled' }],
  ] as const)('with %j restarts the container once', (fields, exit) => {
    const cluster = forkApp()
    const fault = cluster.faults.inject({ kind: 'crash', ...API, ...fields })
    cluster.run('30s')
    expect(fault).toMatchObject({ status: 'ended', injected: 1, pods: ['default/pod/api'] })
    expect(cluster.pod('api')).toMatchObject({ restarts: 1, ready: true })
    expect(getLastExit(cluster)).toMatchObject(exit)
  })
  test.each<Fault>([
    { kind: 'crash', ...API },
    { kind: 'consume-memory', ...API, quantity: '1Gi' },
  ])('does not count right after $kind has killed the container', (first) => {
    const { faults } = forkApp()
    expect([first, { kind: 'crash', ...API } as const].map((fault) => faults.inject(fault).injected)).toEqual([1, 0])
  })
  test.each(['default/deployment/web', 'app=web', 'pods=app=web'])('accepts the selector %s', (selector) => {
    const fault = runFaultCommand(forkApp(), { fault: 'crash', args: [selector] })
    expect(fault?.pods).toEqual([expect.stringContaining('default/pod/web-')])
  })
  test('is named beside the failed requests of a test', () => {
    const crashing = scenario('crashing', { nodes: 1 }, ({ apply, waitForReady, traffic, faults, always, run }) => {
      apply(APP)
      waitForReady({ stableFor: '1s' })
      const requests = traffic('http://web')
      always('no request fails', () => requests.failed === 0)
      faults.inject({ kind: 'crash', ...WEB, count: 2 })
      run('5s')
    })
    expect(JSON.stringify(runScenario(crashing).failures)).toContain('fault: crash 2 pods of deployment/web')
  })
  test('kills the first container, or the named one', () => {
    const containers = ['main', 'sidecar'].map((name) => ({ name, image: 'busybox', command: ['sleep', '999'] }))
    const cluster = forkApp(toPod('pair', {}, { containers }))
    const restartsAfter = (...args: string[]) => {
      runFaultCommand(cluster, { fault: 'crash', args: ['pod/pair', ...args] })
      cluster.run('5s')
      return cluster.pod('pair').object?.status?.containerStatuses?.map(({ restartCount }) => restartCount)
    }
    expect(restartsAfter()).toEqual([1, 0])
    expect(restartsAfter('container=sidecar')).toEqual([1, 1])
  })
  test('has a shorthand and a command, for any kind of workload', () => {
    const jobSpec = { template: { spec: { ...toPodSpec({ command: ['sleep', '999'] }), restartPolicy: 'OnFailure' } } }
    const cronSpec = { schedule: '* * * * *', concurrencyPolicy: 'Forbid', jobTemplate: { spec: jobSpec } }
    const cluster = forkApp(
      toWorkload('StatefulSet', 'db'),
      toWorkload('DaemonSet', 'agent'),
      { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'once' }, spec: jobSpec },
      { apiVersion: 'batch/v1', kind: 'CronJob', metadata: { name: 'often' }, spec: cronSpec },
    )
    cluster.run('65s')
    for (const pods of ['pod/api', 'sts/db', 'daemonset/agent', 'job/once', 'cronjob/often']) cluster.faults.crash(pods)
    runFaultCommand(cluster, { fault: 'crash', args: ['deploy/web', 'count=2', 'namespace=default'] })
    cluster.run('5s')
    const restarts = cluster
      .get('pods', { namespace: 'default' })
      .map(({ metadata }) => cluster.pod(metadata.name).restarts)
    expect(restarts).toEqual([1, 1, 1, 1, 1, 1, 1])
  })
})

describe('pause', () => {
  test('ends when the liveness probe has restarted the container', () => {
    const cluster = forkApp()
    const fault = cluster.faults.inject({ kind: 'pause', ...API })
    cluster.run('40s')
    expect(cluster.pod('api')).toMatchObject({ restarts: 1, ready: true })
    expect(getLastExit(cluster)?.exitCode).toBe(137)
    expect(fault.status).toBe('ended')
  })
  test('stops a script and its exec probe until it is resumed', () => {
    const readinessProbe = { exec: { command: ['true'] }, periodSeconds: 2 }
    const command = ['sh', '-c', 'while true; do echo tick; sleep 1; done']
    const cluster = forkApp(toPod('clock', { image: 'busybox', command, readinessProbe }))
    const countTicks = () => cluster.logs('clock').split('tick').length
    cluster.faults.pause('pod/clock')
    const ticks = countTicks()
    cluster.run('20s')
    expect([countTicks(), cluster.pod('clock').ready]).toEqual([ticks, false])
    cluster.faults.resume('po/clock')
    cluster.run('4500ms')
    expect([countTicks(), cluster.pod('clock').ready]).toEqual([ticks + 5, true])
  })
  test('holds new requests and due responses until it ends', () => {
    const cluster = forkApp()
    cluster.faults.inject({ kind: 'slow-http', ...WEB, count: 'all', latency: '1s', duration: '600ms' })
    cluster.faults.inject({ kind: 'pause', ...WEB, count: 'all', start: { after: '500ms' }, duration: '2s' })
    const traffic = cluster.traffic('http://web', { requests: 10, timeout: '5s' })
    cluster.run('2400ms')
    expect(traffic.succeeded).toBe(0)
    cluster.run('200ms')
    expect(traffic.succeeded).toBe(10)
  })
  test('holds a probe, which passes if it ends within the timeout', () => {
    const cluster = forkApp(toPod('patient', { livenessProbe: { ...HTTP, timeoutSeconds: 5, failureThreshold: 1 } }))
    cluster.faults.inject({ kind: 'pause', pods: 'pod/patient', duration: '4s' })
    cluster.run('15s')
    expect(cluster.pod('patient').restarts).toBe(0)
  })
  test('makes requests time out', () => {
    const cluster = forkApp()
    runFaultCommand(cluster, { fault: 'pause', args: ['pods={"labelSelector":"app=web"}', 'count=100%'] })
    expect(request(cluster, 1).outages[0]?.reason).toContain('does not respond because of the fault "pause')
  })
})

describe('fail-probe', () => {
  test('fails only the named probe, of each type', () => {
    const handlers = [HTTP, { tcpSocket: { port: 80 } }, { grpc: { port: 80 } }, { exec: { command: ['true'] } }]
    const pods = handlers.map((handler, i) => {
      const probe = { ...handler, periodSeconds: 2 }
      return toPod(`p${i}`, { readinessProbe: probe, livenessProbe: probe })
    })
    const cluster = forkApp(...pods)
    const names = pods.map(({ metadata }) => metadata.name)
    for (const name of names)
      cluster.faults.inject({ kind: 'fail-probe', pods: `pod/${name}`, probe: 'readiness', duration: '15s' })
    cluster.run('15s')
    for (const name of names) expect(cluster.pod(name)).toMatchObject({ ready: false, restarts: 0 })
    cluster.run('5s')
    for (const name of names) expect(cluster.pod(name).ready).toBe(true)
  })
  test('survives restarts, and ends with its pod', () => {
    const cluster = forkApp()
    const fault = cluster.faults.inject({ kind: 'fail-probe', ...API, probe: 'liveness' })
    cluster.runUntil(() => cluster.pod('api').restarts === 2, { within: '1m' })
    expect(fault.status).toBe('active')
    cluster.kubectl.delete('pod/api')
    cluster.run('3s')
    expect(fault.status).toBe('ended')
  })
  test('of startup, for all pods, keeps those that come later from starting', () => {
    const cluster = forkApp()
    cluster.apply(toWorkload('Deployment', 'slow', { startupProbe: HTTP }, { replicas: 0 }))
    const fault = cluster.faults.inject({ kind: 'fail-probe', pods: 'deployment/slow', count: 'all', probe: 'startup' })
    expect(fault).toMatchObject({ status: 'active', injected: 0 })
    cluster.kubectl.scale('deployment/slow', 1)
    cluster.run('15s')
    expect([fault.injected, cluster.deployment('slow').availableReplicas]).toEqual([1, 0])
  })
})

describe('requests', () => {
  test('fail in the chosen pod, and in replacements only with count all', () => {
    const cluster = forkApp()
    const one = cluster.faults.inject({ kind: 'fail-http', ...WEB, status: 503 })
    const traffic = request(cluster)
    expect(Object.keys(traffic.servers)).toHaveLength(1)
    expect(traffic.outages[0]?.reason).toBe(
      `${one.pods?.[0]?.replace('/pod/', '/')} responded with 503 because of the fault "${describeFault(one.fault)}"`,
    )
    expect(cluster.deployment('web').availableReplicas).toBe(2)
    const fork = cluster.fork()
    fork.faults.inject({ kind: 'fail-http', ...WEB, count: 'all' })
    for (const each of [cluster, fork]) {
      each.kubectl.rolloutRestart('deployment/web')
      each.run('30s')
    }
    expect([request(cluster).failed, request(fork).failed]).toEqual([0, 20])
    expect(fork.faults.list().map(({ status }) => status)).toEqual(['ended', 'active'])
  })
  test('get the status of the latest fault, and then that of the earlier one again', () => {
    const cluster = forkApp()
    cluster.faults.inject({ kind: 'fail-http', ...WEB, count: 2, status: 429 })
    const later = cluster.faults.inject({ kind: 'fail-http', ...WEB, count: 2, status: 503 })
    expect(request(cluster, 1).outages[0]?.reason).toContain('503')
    later.stop()
    expect(request(cluster, 1).outages[0]?.reason).toContain('429')
  })
  test('are slowed, while probes are not', () => {
    const cluster = forkApp()
    cluster.faults.inject({ kind: 'slow-http', ...WEB, count: 'all', latency: '1m' })
    expect(request(cluster, 1).outages[0]?.reason).toContain('to respond because of the fault "slow HTTP')
    expect(cluster.deployment('web').availableReplicas).toBe(2)
  })
})

test.each<Fault>([
  { kind: 'fail-http', ...WEB, count: 'all' },
  { kind: 'slow-http', ...WEB, count: 'all', latency: '1s' },
])('$kind counts as injected only when a request has met it', (fields) => {
  const cluster = forkApp()
  const fault = cluster.faults.inject(fields)
  cluster.run('5s')
  expect(fault.injected).toBe(0)
  request(cluster, 1)
  expect(fault.injected).toBe(1)
})

test('a failing startup probe counts as injected only when the container starts again', () => {
  const cluster = forkApp(toPod('started', { startupProbe: HTTP, readinessProbe: HTTP }))
  const fault = cluster.faults.inject({ kind: 'fail-probe', pods: 'pod/started', probe: 'startup' })
  cluster.run('5s')
  expect(fault.injected).toBe(0)
  cluster.faults.crash('pod/started')
  cluster.run('5s')
  expect(fault.injected).toBe(1)
})

test('overlapping amounts and latencies add up, and each leaves with its fault', () => {
  const cluster = forkApp()
  const consume = () => cluster.faults.inject({ kind: 'consume-memory', ...API, quantity: '40Mi' })
  consume().stop()
  consume()
  cluster.run('3s')
  expect(getLastExit(cluster)).toBeUndefined()
  consume()
  cluster.runUntil(() => getLastExit(cluster)?.reason === 'OOMKilled', { within: '5s' })
  const [first] = [300, 100].map((latency) => cluster.faults.inject({ kind: 'slow-http', ...WEB, count: 2, latency }))
  expect(cluster.request('http://web').durationMs).toBeCloseTo(400, -2)
  first?.stop()
  expect(cluster.request('http://web').durationMs).toBeCloseTo(100, -2)
})

test('consume-cpu needs metrics, and is no random fault without them', () => {
  const cluster = createCluster({ nodes: 1 })
  expect(() => cluster.faults.inject({ kind: 'consume-cpu', ...API, quantity: '1' })).toThrow('metricsServer: true')
  const faults = generateRandomFaults(cluster, { kinds: ['pods'], every: '1s', until: '50m' })
  expect(faults.map(({ kind }) => kind)).not.toContain('consume-cpu')
})

test.each<Fault>([
  { kind: 'power', host: 'node-1', duration: '5s' },
  { kind: 'crash', process: 'containerd/node-1' },
  { kind: 'crash', process: 'kubelet/node-1' },
])('a fault in a pod outlasts %j, and can still be ended', (outage) => {
  const cluster = forkApp()
  const fault = cluster.faults.inject({ kind: 'fail-probe', ...API, probe: 'readiness' })
  cluster.faults.inject(outage)
  cluster.run('40s')
  expect([cluster.pod('api').ready, cluster.deployment('web').availableReplicas]).toEqual([false, 2])
  fault.stop()
  cluster.runUntil(() => cluster.pod('api').ready, { within: '5s' })
})

test('a recording file replays the faults in and around pods', () => {
  const cluster = forkApp()
  cluster.traffic('http://web', { requests: 20, perSecond: 2 })
  cluster.faults.inject({ kind: 'fail-http', ...WEB, count: 'all', duration: '12s' })
  cluster.faults.inject({ kind: 'delay', ...WEB, count: 'all', latency: 200, duration: '12s' })
  cluster.faults.inject({ kind: 'pause', ...API, start: { after: '1s' } })
  cluster.faults.inject({ kind: 'delete', ...WEB, start: { after: '2s' } })
  cluster.run('20s')
  const summarize = (each: Cluster) => [
    each.get('pods'),
    each.faults.list().map(({ status, injected, pods }) => ({ status, injected, pods })),
  ]
  expect(cluster.faults.list().filter(({ injected }) => injected === 0)).toEqual([])
  const recording: Recording<Cluster['options']> = JSON.parse(JSON.stringify(cluster.recording))
  const replayed = createCluster(recording.setting)
  replayRecording(replayed.system, recording)
  expect(summarize(replayed)).toEqual(summarize(cluster))
})

describe('why leads to the fault', () => {
  test.each<[Fault, string]>([
    [{ kind: 'crash', ...API }, 'exit'],
    [{ kind: 'pause', ...API }, 'probe'],
    [{ kind: 'fail-probe', ...API, probe: 'readiness' }, 'probe'],
    [{ kind: 'fail-probe', ...API, probe: 'liveness' }, 'probe'],
    [{ kind: 'consume-memory', ...API, quantity: '65Mi' }, 'OOM'],
    [{ kind: 'consume-disk', ...API, quantity: '2Gi' }, 'began to stop'],
  ])('%j', (fault, symptom) => {
    const text = explain(forkApp(), 'pod/api', fault, '30s')
    expect(text.split('\n')[0]).toContain(describeFault(fault))
    expect(text).toContain(symptom)
  })
  test.runIf(IS_SOAK)('and not to one that has ended, when the history includes the start of the container', () => {
    const cluster = forkApp()
    const metadata = { name: 'old', annotations: { 'orrery.dev/behaviour': 'failsAfter: 40s' } }
    cluster.apply({ ...toPod('old', { readinessProbe: HTTP }), metadata })
    cluster.runUntil(() => cluster.pod('old').ready)
    const ask = () => cluster.why('pod/old').lines.map(({ text }) => text)
    cluster.faults.inject({ kind: 'fail-probe', pods: 'pod/old', probe: 'readiness', duration: '15s' })
    cluster.run('10s')
    expect(ask()[0]).toContain('fault: fail the readiness probe of pod/old')
    cluster.runUntil(() => !cluster.faults.list().some(({ status }) => status === 'active') && cluster.pod('old').ready)
    cluster.runUntil(() => !cluster.pod('old').ready)
    expect(ask().join()).not.toContain('fault')
  })
  test.each<Fault>([
    { kind: 'fail-http', ...WEB, count: 'all' },
    { kind: 'slow-http', ...WEB, count: 'all', latency: '3s' },
    { kind: 'pause', ...WEB, count: 'all' },
  ])('$kind of a server that a probe calls', (fault) => {
    const readinessProbe = { exec: { command: ['wget', '-qO-', 'http://web'] }, periodSeconds: 2, failureThreshold: 1 }
    const cluster = forkApp(toPod('front', { image: 'busybox', command: ['sleep', '999'], readinessProbe }))
    const text = explain(cluster, 'pod/front', fault, '5s')
    expect(text).toContain(`fault: ${describeFault(fault).split(' of ')[0]}`)
  })
  test.runIf(IS_SOAK)('at its start, after it has killed several containers', () => {
    const text = explain(
      forkApp(),
      'pod/api',
      { kind: 'consume-memory', ...API, quantity: '1Gi', duration: '40s' },
      '30s',
    )
    expect(text.match(/fault: .*/g)).toEqual(['fault: consume 1Gi of memory in pod/api for 40s'])
  })
  test('that has deleted the Service that a probe calls', () => {
    const readinessProbe = { exec: { command: ['wget', '-qO-', 'http://web'] }, periodSeconds: 2 }
    const cluster = forkApp(toPod('front', { readinessProbe }))
    const trace = recordTrace(cluster, () => {
      cluster.faults.inject({ kind: 'delete', object: 'service/web' })
      cluster.run('10s')
    })
    const unready = listChanges(trace).findLast(
      ({ key, topic }) => key === 'pods/default/front' && topic === 'readiness',
    )
    for (const { lines } of [explainObject(trace, 'pod/front'), explainChange(trace, unready as Change)])
      expect(lines.map(({ text }) => text)).toContain('fault: delete service/web')
  })
  test.runIf(IS_SOAK)('that has deleted a ConfigMap, without a hint about objects that programs create', () => {
    const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' } }
    const cluster = forkApp(
      settings,
      toWorkload('Deployment', 'reader', { envFrom: [{ configMapRef: { name: 'settings' } }] }),
    )
    cluster.faults.inject({ kind: 'delete', pods: 'deployment/reader', start: { after: '2s' } })
    const text = explain(cluster, 'deployment/reader', { kind: 'delete', object: 'configmap/settings' }, '10s')
    expect(text).toContain('fault: delete configmap/settings')
    expect(text).not.toContain('Add the missing object')
  })
  test('a restart that was too quick to change the readiness', () => {
    const livenessProbe = { exec: { command: ['wget', '-qO-', 'http://web'] }, periodSeconds: 2 }
    const cluster = forkApp(toPod('front', { livenessProbe }))
    cluster.faults.inject({ kind: 'slow-http', ...WEB, count: 'all', latency: '3s', duration: '8s' })
    cluster.run('15s')
    const lines = cluster.why('pod/front').lines.map(({ text }) => text)
    expect(lines.join()).toMatch(/Ready=True.*fault: slow HTTP.*liveness probe failed.*started container/)
  })
  test.runIf(IS_SOAK)('a failed request, which ends a script', () => {
    const command = ['sh', '-c', 'sleep 12; wget -qO- http://web']
    const cluster = forkApp(toPod('once', { image: 'busybox', command }, { restartPolicy: 'Never' }))
    const text = explain(cluster, 'pod/once', { kind: 'fail-http', ...WEB, count: 'all' }, '15s')
    expect(text).toContain('fault: fail HTTP requests to all pods of deployment/web')
  })
  test('memory without a limit, which causes an eviction', () => {
    const cluster = forkApp(toPod('hog'))
    const quantity = cluster.node('node-1').object?.status?.capacity?.['memory'] ?? ''
    const text = explain(cluster, 'pod/hog', { kind: 'consume-memory', pods: 'pod/hog', quantity }, '30s')
    expect(text).toMatch(/^fault: consume .* of memory in pod\/hog/)
    expect(text).toContain('it was evicted')
  })
  test('CPU up to the limit, which scales a Deployment', () => {
    const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }
    const spec = { scaleTargetRef, minReplicas: 2, maxReplicas: 3, targetCPUUtilizationPercentage: 80 }
    const cluster = forkApp({
      apiVersion: 'autoscaling/v1',
      kind: 'HorizontalPodAutoscaler',
      metadata: { name: 'web' },
      spec,
    })
    const text = explain(cluster, 'deployment/web', { kind: 'consume-cpu', ...WEB, quantity: '2' }, '70s')
    expect(text).toMatch(/^fault: consume 2 of CPU in 1 pod of deployment\/web \(default\/web-/)
    expect(cluster.deployment('web').availableReplicas).toBe(3)
    expect(JSON.stringify(cluster.get('hpa', 'web')?.status)).toContain('"averageValue":"134m"')
  })
})

describe('a fault that cannot act', () => {
  test.each([
    [{ kind: 'crash' }, 'crash: give either process or pods'],
    [{ kind: 'consume-memory', ...API, host: 'node-1', quantity: '1' }, 'give either host or pods, not both'],
    [{ kind: 'crash', process: 'kubelet/node-1', oom: true }, 'unknown field'],
    [{ kind: 'crash', pods: 'deployment/wbe' }, 'did you mean "deployment/web"'],
    [{ kind: 'crash', pods: 'deploymnt/web' }, "Did you mean 'deployment/web'?"],
    [{ kind: 'crash', ...WEB, namespace: 'shop' }, 'did you mean "default/deployment/web"?'],
    [{ kind: 'crash', pods: { labelSelector: 'app=web', namespace: 'shop' } }, '"namespace":"default"'],
    [{ kind: 'crash', pods: 'shop/deployment/wbe' }, 'did you mean "default/deployment/web"?'],
    [{ kind: 'crash', pods: 'app=web' }, 'must be "pod/NAME", a workload'],
    [{ kind: 'crash', ...WEB, count: 'half' }, 'must be a number of pods'],
    [{ kind: 'crash', ...WEB, duration: '5m' }, 'use pause or fail-probe'],
    [{ kind: 'delete', object: 'service/web', duration: '5m' }, 'has no duration'],
    [{ kind: 'consume-memory', ...API, quantity: '512m' }, 'did you mean "512Mi"?'],
    [{ kind: 'consume-disk', host: 'node-1', quantity: '0.5' }, 'did you mean "0.5Mi"?'],
    [{ kind: 'container-kill', ...API }, 'Coming from Chaos Mesh or Litmus'],
    [{ kind: 'crash', pods: 'pod/prepared', container: 'init' }, 'the init container init has finished'],
    [{ kind: 'crash', ...WEB, count: 3 }, '3 pods of deployment/web: only 2 running'],
    [{ kind: 'crash', ...WEB, container: 'ap' }, 'choose from app'],
    [{ kind: 'fail-probe', ...WEB, probe: 'liveness' }, 'no container has a liveness probe'],
    [{ kind: 'pause', pods: 'pod/pending' }, 'pod/pending: no container is running'],
    [{ kind: 'pause', pods: 'pod/fake' }, 'fake-1 is a fake node'],
  ])('%j is an error', (fault, message) => {
    const cluster = forkApp(
      toPod('pending', {}, { nodeSelector: { a: 'b' } }),
      toPod('prepared', {}, { initContainers: [{ name: 'init', image: 'busybox', command: ['true'] }] }),
      toPod('fake', {}, { nodeName: 'fake-1' }),
    )
    expect(() => cluster.faults.inject(fault as Fault)).toThrow(message)
  })
  test.each([
    ['deployment/web', 'passed', undefined],
    ['deployment/wbe', 'inconclusive', expect.stringContaining('did you mean "deployment/web"')],
  ])('a later fault on %s is %s', (pods, status, message) => {
    const later = scenario('later', { nodes: 1 }, ({ faults, apply, run, eventually }) => {
      faults.inject({ kind: 'crash', pods, start: { after: '20s' } })
      apply(APP)
      run('25s')
      eventually('web is available', (c) => c.deployment('web').available)
    })
    const verdict = runScenario(later)
    expect([verdict.status, verdict.inconclusive[0]?.message]).toEqual([status, message])
  })
})

test('skipping idle time and sleeping probes change nothing', () => {
  const runWith = (skipIdle: boolean) => {
    const cluster = createCluster({
      nodes: 1,
      skipIdle,
      latencies: { loopback: { jitter: 0 }, lan: { jitter: 0 } },
    })
    cluster.apply(toPod('api', { readinessProbe: HTTP }))
    cluster.faults.inject({ kind: 'fail-probe', ...API, probe: 'readiness', start: '200s', duration: '20s' })
    cluster.faults.inject({ kind: 'pause', ...API, start: '400s', duration: '20s' })
    const changes = [true, false, true, false, true].map((ready) => {
      cluster.runUntil(() => cluster.pod('api').ready === ready)
      return Math.round(cluster.now / 100)
    })
    return { changes, hasSkipped: cluster.system.idle.skippedMs > 0 }
  }
  expect(runWith(true)).toEqual({ ...runWith(false), hasSkipped: true })
})

describe('random faults', () => {
  test("choose among the user's pods when they start", () => {
    const cluster = forkApp()
    const faults = generateRandomFaults(cluster, { kinds: ['pods'], every: '1s', until: '50m' })
    expect(faults.map(({ kind }) => kind)).toEqual(
      expect.arrayContaining(['crash', 'pause', 'fail-http', 'consume-cpu']),
    )
    const chosen = faults.flatMap(
      (fault) => cluster.faults.inject({ ...fault, start: undefined }, { owner: 'generated' }).pods ?? [],
    )
    expect(new Set(chosen)).toEqual(
      new Set(cluster.get('pods', { namespace: 'default' }).map(({ metadata }) => `default/pod/${metadata.name}`)),
    )
  })
  test.each([
    [['fail-http', 'fail-dns'], 'inconclusive'],
    [['fail-http', 'fail-dns', 'all'], 'passed'],
  ] as const)('%j without any request are %s', (faults, status) => {
    const quiet = scenario('quiet', { nodes: 1 }, ({ apply, waitForReady, always, run }) => {
      apply(APP)
      waitForReady()
      always('web exists', (c) => c.deployment('web').object !== undefined)
      run('1m')
    })
    expect(checkScenario(quiet, { faults, every: '5s', seeds: 2 }).status).toBe(status)
  })
  test('spare the add-ons, and ask for a workload if there is none', () => {
    const empty = scenario('empty', { nodes: 1, ingress: true }, ({ always, run }) => {
      always('the node exists', (c) => c.exists('nodes', 'node-1'))
      run('1m')
    })
    const { inconclusive } = checkScenario(empty, { faults: 'pods', every: '5s', seeds: 1 })
    expect(inconclusive[0]?.details.join('\n')).toContain('need a running workload')
  })
  test('are shrunk, and the report names the pod', () => {
    const stable = scenario('stable', { nodes: 1 }, ({ apply, waitForReady, always, run }) => {
      apply(APP)
      waitForReady()
      always('api does not restart', (c) => c.pod('api').restarts === 0)
      run('2m')
    })
    const verdict = checkScenario(stable, { faults: 'pods', every: '5s', seeds: 5 })
    expect(verdict.failures[0]?.faults.map(describeFault)).toEqual([
      expect.stringContaining('of a random workload (default/api)'),
    ])
  })
})

describe('a terminating pod', () => {
  function forkTerminating(): Cluster {
    const cluster = forkApp(toPod('slow', { lifecycle: { preStop: { sleep: { seconds: 25 } } } }))
    cluster.kubectl('label pod slow app=slow')
    cluster.kubectl('delete pod slow --wait=false')
    return cluster
  }

  test.each<Fault>([
    { kind: 'crash', pods: 'pod/slow' },
    { kind: 'delete', pods: 'pod/slow', force: true },
  ])('ends early after %j', (fault) => {
    const cluster = forkTerminating()
    cluster.faults.inject(fault)
    cluster.runUntil((c) => !c.exists('pod', 'slow'), { within: '10s' })
  })

  test.each<Fault>([
    { kind: 'fail-http', pods: 'pod/slow' },
    { kind: 'partition', pods: 'pod/slow' },
  ])('answers no request after %j', (fault) => {
    const cluster = forkTerminating()
    const url = `http://${cluster.pod('slow').object?.status?.podIP}`
    expect(cluster.request(url).status).toBe(200)
    cluster.faults.inject(fault)
    expect(cluster.request(url).status).not.toBe(200)
  })

  test('is not chosen by its labels', () => {
    const inject = () => forkTerminating().faults.inject({ kind: 'crash', pods: { labelSelector: 'app=slow' } })
    expect(inject).toThrow('no container is running')
  })
})

describe('a load', () => {
  const readCpu = (cluster: Cluster, app: string) => {
    cluster.run('1m')
    const rows = cluster.kubectl(`top pods -l app=${app} --no-headers`).trim().split('\n')
    return rows.map((row) => Math.round(Number.parseInt(row.split(/ +/)[1] ?? '', 10) / 100) * 100)
  }

  test.each([
    ['rs', toWorkload('ReplicaSet', 'db', {}, { replicas: 2 })],
    [
      'rc',
      { ...toWorkload('ReplicationController', 'db', {}, { replicas: 2, selector: { app: 'db' } }), apiVersion: 'v1' },
    ],
  ])('is shared by the pods of an %s', (type, workload) => {
    const cluster = forkApp(workload)
    cluster.load(`${type}/db`, { cpu: '2' })
    expect(readCpu(cluster, 'db')).toEqual([1_000, 1_000])
    expect(readCpu(cluster, 'web')).toEqual([0, 0])
    expect(cluster.assumptions.map(({ feature }) => feature)).toContain('declared-load')
  })

  test.each(['deployment', 'statefulset'])('is no change of a %s', (type) => {
    const cluster = forkApp(toWorkload(type === 'deployment' ? 'Deployment' : 'StatefulSet', 'db', {}))
    const readState = () => ({
      generation: cluster.get(type, 'db')?.metadata.generation,
      versions: [...cluster.get('replicasets'), ...cluster.get('controllerrevisions')].map(
        ({ metadata }) => metadata.resourceVersion,
      ),
    })
    const before = readState()
    for (const load of [{ cpu: '1' }, { cpu: '2' }, {}]) {
      cluster.load(`${type}/db`, load)
      expect((type === 'deployment' ? cluster.deployment('db') : cluster.statefulSet('db')).available).toBe(true)
      cluster.run('1s')
      expect(readState()).toEqual(before)
    }
    cluster.kubectl(`annotate ${type}/db team=a`)
    expect(readState().generation).toBe(type === 'deployment' ? 2 : 1)
  })

  test('is not rolled back with a Deployment', () => {
    const cluster = forkApp()
    cluster.load('deployment/web', { cpu: '100m' })
    cluster.kubectl('rollout restart deployment/web')
    cluster.load('deployment/web', { cpu: '400m' })
    cluster.kubectl('rollout undo deployment/web')
    cluster.waitForReady({ stableFor: '5s' })
    expect(readCpu(cluster, 'web')).toEqual([200, 200])
  })

  test('leaves nothing on the ReplicaSet of a Deployment', () => {
    const cluster = forkApp()
    cluster.load('deployment/web', { cpu: '400m' })
    expect(readCpu(cluster, 'web')).toEqual([200, 200])
    cluster.load('deployment/web')
    cluster.kubectl('delete deployment web --cascade=orphan')
    expect(readCpu(cluster, 'web')).toEqual([0, 0])
  })

  test('is an error where it would have no effect', () => {
    const cluster = forkApp()
    expect(() => cluster.load('pod/api', { cpu: '1' })).toThrow('a Pod cannot have a load')
    const replicaSet = `rs/${cluster.get('rs', { namespace: 'default' })[0]?.metadata.name}`
    expect(() => cluster.load(replicaSet, { cpu: '1' })).toThrow('Set the load of that Deployment')
  })
})
