import { timer } from 'rxjs'
import { describe, expect, test } from 'vitest'
import { replayRecording } from '#runtime/actor-system/replay/record'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { isReady } from '#runtime/cluster-state/queries/views'
import type { Fault } from '#runtime/faults/kinds'
import { TraceRecorder } from '#runtime/inspection/recording/recorder'
import { defineController } from '#runtime/public-api/index'
import { makePod } from '#test/support/make-pod'

const MINUTE_MS = 60_000

const makeSleepingPod = (container: object) =>
  makePod('app', { container: { name: 'app', image: 'busybox', command: ['sleep', 'infinity'], ...container } })

function startIdleCluster(options: ClusterOptions = {}): Cluster {
  const cluster = createCluster({ nodes: 2, ...options })
  cluster.run('30s')
  return cluster
}

/** Returns the share of the time that is skipped during `wait`. */
function measureSkipping(cluster: Cluster, wait = (): void => cluster.run('5m')): number {
  const { now } = cluster
  const { skippedMs } = cluster.system.idle
  wait()
  return (cluster.system.idle.skippedMs - skippedMs) / (cluster.now - now)
}

const listSkips = ({ system }: Cluster) => system.recordedOperations.filter(({ operation }) => operation.op === 'skip')
const summarize = (cluster: Cluster) => [cluster.now, cluster.system.counts.count, cluster.get('leases')]
const listEventReasons = (cluster: Cluster) => cluster.get('events').map(({ reason }) => reason)

/** Runs for an hour, and returns how long it took until `isReached` was true, in seconds. */
function measureSecondsUntil(cluster: Cluster, isReached: () => boolean): number {
  const startMs = cluster.now
  cluster.runUntil(isReached, { within: '1h' })
  return (cluster.now - startMs) / 1_000
}

describe('what is idle', () => {
  test('nodes stay Ready and leaders keep their Leases through an idle week', () => {
    const cluster = startIdleCluster({ controlPlanes: 3, fakeNodes: 1 })
    const listTransitions = () => [
      cluster.get('nodes').map(({ status }) => status?.conditions?.map(({ lastTransitionTime }) => lastTransitionTime)),
      cluster.get('leases').map(({ spec }) => [spec?.holderIdentity, spec?.leaseTransitions]),
    ]
    const before = listTransitions()
    expect(measureSkipping(cluster, () => cluster.run('7d'))).toBeGreaterThan(0.99)
    expect(listTransitions()).toEqual(before)
  })

  test('skipIdle: false runs every tick', () => {
    expect(measureSkipping(startIdleCluster({ skipIdle: false }))).toBe(0)
  })

  test('a cluster is idle while one of three control plane hosts is off', () => {
    const cluster = startIdleCluster({ nodes: 1, controlPlanes: 3 })
    cluster.faults.powerOff('cp-2')
    expect(measureSkipping(cluster, () => cluster.run('10m'))).toBeGreaterThan(0.25)
  })

  test('a cluster is idle while a claim waits for its first consumer', () => {
    const cluster = startIdleCluster()
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
    cluster.apply(JSON.stringify({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' }, spec }))
    expect(measureSkipping(cluster, () => cluster.run('50m'))).toBeGreaterThan(0.5)
  })

  test('an Event expires on time', () => {
    const cluster = startIdleCluster()
    cluster.run(59 * MINUTE_MS - cluster.now)
    expect(listEventReasons(cluster)).toContain('LeaderElection')
    cluster.run('3m')
    expect(listEventReasons(cluster)).not.toContain('LeaderElection')
  })
})

describe('exec probes', () => {
  function startProbedPod(script: string): Cluster {
    const cluster = startIdleCluster()
    cluster.apply(makeSleepingPod({ readinessProbe: { exec: { command: ['sh', '-c', script] } } }))
    cluster.runUntil((c) => isReady(c.get('pods', 'app')))
    return cluster
  }

  test('one that only reads a file is skipped', () => {
    expect(measureSkipping(startProbedPod('test ! -f /tmp/stop'))).toBeGreaterThan(0.5)
  })

  test.for([
    ['reads the clock', `test $(date +%s) -lt ${Date.parse('2026-01-01T00:05:30Z') / 1_000}`],
    ['writes a file', 'echo >> /tmp/count; test $(wc -l < /tmp/count) -lt 30'],
  ] as const)('one that %s fails on time', ([, script]) => {
    const cluster = startProbedPod(script)
    expect(measureSecondsUntil(cluster, () => !isReady(cluster.get('pods', 'app')))).toBeCloseTo(310, -2)
  })
})

describe('who needs every tick', () => {
  const waitInVain = (cluster: Cluster, read: () => unknown) => (): void =>
    void cluster.clock.advance(() => read() === 'never', { withinMs: 5 * MINUTE_MS })

  test.for<readonly [string, (cluster: Cluster) => unknown, boolean]>([
    ['a Node', (c) => c.get('nodes', 'node-1'), true],
    ['the view of a Deployment', (c) => c.deployment('web').available, true],
    ['the time', (c) => c.now, false],
    ['the revision', (c) => c.revision, false],
    ['a Lease', (c) => c.get('leases', 'node-1', { namespace: 'kube-node-lease' }), false],
    ['all Leases', (c) => c.get('leases'), false],
  ])('a condition that reads %s', ([, read, skips]) => {
    const cluster = startIdleCluster()
    const wait = waitInVain(cluster, () => read(cluster))
    expect(measureSkipping(cluster, wait) > 0).toBe(skips)
  })

  test('a wait for a time ends at that time', () => {
    const cluster = startIdleCluster()
    cluster.runUntil((c) => c.now >= 5 * MINUTE_MS, { within: '1h' })
    expect(cluster.now).toBeCloseTo(5 * MINUTE_MS, -3)
  })

  test('a subscriber to Leases, until it unsubscribes', () => {
    const cluster = startIdleCluster()
    const subscription = cluster.watch$('leases').subscribe(() => undefined)
    expect(measureSkipping(cluster)).toBe(0)
    subscription.unsubscribe()
    expect(measureSkipping(cluster)).toBeGreaterThan(0.5)
  })

  test.for([
    ['leases', false],
    ['configmaps', true],
  ] as const)('a controller for %s', ([resource, skips]) => {
    const controller = defineController({ name: 'audit', for: resource, reconcile: () => undefined })
    expect(measureSkipping(startIdleCluster({ controllers: [controller] })) > 0).toBe(skips)
  })

  test.for<readonly [Fault, boolean]>([
    [{ kind: 'fail-request', verb: 'create', resource: 'pods' }, true],
    [{ kind: 'fail-request', verb: 'watch', resource: 'pods' }, false],
    [{ kind: 'fail-request', verb: 'patch', resource: 'nodes' }, false],
    [{ kind: 'crash', process: 'kubelet/node-1', start: { request: { verb: 'create', resource: 'pods' } } }, true],
    [{ kind: 'crash', process: 'kubelet/node-1', start: { request: { verb: 'watch' } } }, false],
    [{ kind: 'hold-watch', resource: 'pods' }, false],
    [{ kind: 'stale-cache', address: 'kube-apiserver/cp-1' }, false],
  ])('the fault %j', ([fault, skips]) => {
    const cluster = startIdleCluster()
    cluster.faults.inject(fault)
    expect(measureSkipping(cluster, () => cluster.run('2m')) > 0).toBe(skips)
  })
})

describe('the same run', () => {
  function loseNode(cluster: Cluster): Cluster {
    cluster.apply(makeSleepingPod({}))
    cluster.run('20m')
    cluster.faults.powerOff('node-1')
    cluster.run('20m')
    return cluster
  }

  test.for<readonly [string, (cluster: Cluster) => unknown]>([
    ['an observer that reads the time and the Leases', (c) => c.clock.addObserver(() => void [c.now, c.get('leases')])],
    ['watch$', (c) => c.watch$('nodes').subscribe(() => undefined)],
    ['trace$', (c) => c.trace$.subscribe(() => undefined)],
    ['a trace recorder', (c) => new TraceRecorder(c)],
  ])('%s does not change the skips', ([, observe]) => {
    const expected = loseNode(startIdleCluster())
    const observed = startIdleCluster()
    observe(observed)
    loseNode(observed)
    expect(listSkips(expected)).not.toEqual([])
    expect(listSkips(observed)).toEqual(listSkips(expected))
    expect(summarize(observed)).toEqual(summarize(expected))
  })

  test('a fork in the middle of a quiet round skips as its original does', () => {
    const cluster = startIdleCluster()
    const fork = cluster.fork()
    for (const each of [cluster, fork]) each.run('20m')
    expect(listSkips(fork)).toEqual(listSkips(cluster))
  })

  test('an RxJS timer ends a skip, and a wait for it', () => {
    const cluster = startIdleCluster()
    const startMs = cluster.now
    let hasFired = false
    timer(600_000, cluster.rxjsScheduler).subscribe(() => (hasFired = true))
    cluster.clock.advance(() => hasFired, { withinMs: 1_200_000 })
    expect(cluster.now).toBeCloseTo(startMs + 600_000)
    expect(cluster.system.idle.skippedMs).toBeGreaterThan(500_000)
  })

  test.for([true, false])('an RxJS timer gives a command in idle time, which replays (observed: %s)', (isObserved) => {
    const cluster = startIdleCluster()
    const startMs = cluster.now
    if (isObserved) cluster.clock.addObserver(() => undefined)
    timer(600_000, cluster.rxjsScheduler).subscribe(() => cluster.apply(makeSleepingPod({})))
    cluster.run('20m')
    const command = cluster.recording.operations.find(({ at, operation }) => at > startMs && operation.op !== 'skip')
    expect(command?.at).toBeCloseTo(startMs + 600_000)
    expect(cluster.now).toBeCloseTo(startMs + 1_200_000)
    expect(cluster.get('pods', { namespace: 'default' })).toMatchObject([{ status: { phase: 'Running' } }])
    const replay = cluster.history.rewindToStart()
    replayRecording(replay.system, cluster.recording)
    expect(summarize(replay)).toEqual(summarize(cluster))
  })

  test('a replay repeats the skips', () => {
    const cluster = loseNode(startIdleCluster())
    const replay = cluster.history.rewindToStart()
    replayRecording(replay.system, JSON.parse(JSON.stringify(cluster.recording)))
    expect(summarize(replay)).toEqual(summarize(cluster))
  })

  test('rewind returns the state after a skip', () => {
    const cluster = startIdleCluster()
    cluster.run('20m')
    const past = cluster.fork()
    cluster.run('20m')
    expect(summarize(cluster.rewind(past.now))).toEqual(summarize(past))
  })

  test('rewind into a skip returns fresh Leases, so a node that is then lost has its full grace period', () => {
    const cluster = startIdleCluster()
    cluster.run('50m')
    const past = cluster.rewind('30m')
    expect(past.now).toBe(30 * MINUTE_MS)
    past.faults.powerOff('node-1')
    const seconds = measureSecondsUntil(past, () => !isReady(past.get('nodes', 'node-1')))
    expect(seconds).toBeGreaterThan(39)
    expect(seconds).toBeLessThan(56)
  })
})
