import { type Cluster, createCluster, formatExplanation, scenario } from 'kube-orrery'
import { describe, expect, test } from 'vitest'
import { ACTOR_START_EVENT } from '#runtime/actor-system/observation/trace'
import { replayRecording } from '#runtime/actor-system/replay/record'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { InvariantMonitor } from '#runtime/testing/invariants/invariants'
import { runScenario } from '#runtime/testing/scenario/scenario'
import { checkEtcdHistory, recordEtcdHistories } from '#test/support/etcd/history/consistency'

const BUMP = 1_000_000_000
const configMap = (name: string, text = '') => [
  { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { text } },
]
const why = (cluster: Cluster, target: string) => formatExplanation(cluster.why(target))
const listSizes = (cluster: Cluster) => cluster.etcd.status().map(({ sizeBytes }) => sizeBytes)
const listAlarms = (cluster: Cluster) => cluster.etcd.status().flatMap(({ alarms }) => alarms)
const readState = (cluster: Cluster) => [
  cluster.now,
  cluster.system.counts.steps,
  cluster.etcd.status(),
  cluster.get('pods'),
]

function deploy(cluster: Cluster, name = 'web'): void {
  cluster.kubectl(`create deployment ${name} --image=nginx`)
  cluster.runUntil(() => cluster.deployment(name).rolledOut, { within: '1m' })
}

function fill(cluster: Cluster): void {
  expect(() => {
    for (let i = 0; i < 50; i++)
      cluster.kubectl('apply -f - --server-side', { stdin: configMap('large', String(i).padEnd(400_000)) })
  }).toThrow('database space exceeded')
  cluster.run('1s')
}

function repair({ etcd }: Cluster): void {
  etcd.compact()
  etcd.defragment()
  etcd.disarm()
}

function monitorInvariants({ system, reader, options }: Cluster): InvariantMonitor {
  const monitor = new InvariantMonitor(system, reader.profile, options)
  system.observers.trace.subscribe(monitor.sink)
  return monitor
}

describe.each([1, 3])('with %i members', (controlPlanes) => {
  const options = { nodes: 1, controlPlanes, etcdQuota: '4Mi' }

  test('only defragmentation shrinks the file, and neither a restart nor a restore clears the alarm', () => {
    const cluster = createCluster(options)
    const restart = (): void => {
      cluster.faults.crash('etcd/cp-1')
      cluster.run('15s')
    }
    fill(cluster)
    const full = listSizes(cluster)
    cluster.etcd.compact()
    cluster.etcd.compact()
    restart()
    expect(listSizes(cluster)).toEqual(full)
    cluster.etcd.restore(cluster.etcd.snapshot(), { bumpRevision: BUMP })
    expect(listSizes(cluster)).toEqual(full)
    cluster.etcd.defragment()
    restart()
    expect(Math.max(...listSizes(cluster))).toBeLessThan(1_500_000)
    expect(listAlarms(cluster)).toHaveLength(controlPlanes)
    cluster.etcd.disarm()
    expect(listAlarms(cluster)).toEqual([])
    deploy(cluster)
  })

  test.each([0, BUMP])('queries and checks follow a restore with a bump of %i', (bumpRevision) => {
    const cluster = createCluster(options)
    const monitor = monitorInvariants(cluster)
    const histories = recordEtcdHistories(cluster)
    deploy(cluster)
    cluster.apply([...configMap('changed', 'old'), ...configMap('deleted')])
    const saved = cluster.get('configmaps', { namespace: 'default' })
    const snapshot = cluster.etcd.snapshot()
    cluster.apply([...configMap('changed', 'new'), ...configMap('lost')])
    cluster.kubectl.delete('configmap/deleted')
    deploy(cluster, 'lost')
    const events: string[] = []
    cluster
      .watch$('configmaps', { namespace: 'default' })
      .subscribe(({ type, object }) => events.push(`${type} ${object.metadata.name}`))
    events.length = 0
    cluster.etcd.restore(snapshot, { bumpRevision })
    expect(cluster.revision - snapshot.revision - bumpRevision).toBeOneOf([0, 1, 2, 3])
    expect(cluster.etcd.status().filter(({ role }) => role === 'leader')).toHaveLength(1)
    expect(cluster.get('configmaps', { namespace: 'default' })).toEqual(saved)
    expect(events.sort()).toEqual(['ADDED deleted', 'DELETED lost', 'MODIFIED changed'])
    cluster.run('50s')
    cluster.kubectl('create deployment lost --image=nginx')
    cluster.run('10s')
    expect(monitor.violation).toBeUndefined()
    const consistent = { violations: [], unchecked: [] }
    expect(histories.map((history) => checkEtcdHistory(history))).toEqual([consistent, consistent])
  })

  test('a fork and a replay from JSON agree with the run', () => {
    const cluster = createCluster(options)
    const snapshot = cluster.etcd.snapshot()
    const fork = cluster.fork()
    for (const each of [cluster, fork]) {
      fill(each)
      repair(each)
      each.etcd.restore(snapshot)
      each.run('2s')
      each.etcd.restore(each.etcd.snapshot(), { bumpRevision: BUMP })
      each.run('3s')
      deploy(each)
    }
    const replay = createCluster(options)
    replayRecording(replay.system, JSON.parse(JSON.stringify(cluster.recording)))
    expect(readState(fork)).toEqual(readState(cluster))
    expect(readState(replay)).toEqual(readState(cluster))
  })
})

test('a stopped member is restored too, and its old data is not read', () => {
  const cluster = createCluster({ nodes: 0, controlPlanes: 3 })
  const monitor = monitorInvariants(cluster)
  const snapshot = cluster.etcd.snapshot()
  for (let i = 0; i < 20; i++) cluster.apply(configMap('lost', String(i)))
  cluster.faults.stop('etcd/cp-3')
  cluster.run('1s')
  cluster.etcd.restore(snapshot)
  expect(cluster.exists('configmap', 'lost')).toBe(false)
  expect(() => cluster.etcd.defragment()).toThrow('etcd/cp-3 is not running')
  cluster.faults.start('etcd/cp-3')
  cluster.runUntil(() =>
    cluster.etcd.status().every(({ role, revision }) => role !== 'down' && revision === cluster.revision),
  )
  expect(cluster.exists('configmap', 'lost')).toBe(false)
  expect(monitor.violation).toBeUndefined()
})

test('a restore throws if no leader is elected, but not if only a minority is cut off', () => {
  const cluster = createCluster({ nodes: 0, controlPlanes: 3 })
  const snapshot = cluster.etcd.snapshot()
  cluster.faults.partition('cp-3', '*')
  cluster.etcd.restore(snapshot)
  cluster.faults.stop('etcd/cp-2')
  cluster.run('1s')
  expect(() => cluster.etcd.restore(snapshot)).toThrow(/no leader.*etcd\/cp-2 = down/)
})

test('a restore does not advise removing the only control plane', () => {
  const cluster = createCluster({ nodes: 0 })
  const snapshot = cluster.etcd.snapshot()
  cluster.faults.powerOff('cp-1')
  expect(() => cluster.etcd.restore(snapshot)).toThrow(/call faults\.powerOn\('cp-1'\) first$/)
  cluster.faults.powerOn('cp-1')
  cluster.etcd.restore(snapshot)
  cluster.run('30s')
  expect(cluster.kubectl.attempt('create configmap restored').exitCode).toBe(0)
})

test('raft messages that were under way during a restore do not affect the restored members', () => {
  const cluster = createCluster({ nodes: 0, controlPlanes: 3 })
  const snapshot = cluster.etcd.snapshot()
  const findHost = (wanted: string) =>
    cluster.etcd
      .status()
      .find(({ role }) => role === wanted)
      ?.member.split('/')[1] ?? ''
  const to = findHost('follower')
  // The runtime drops a message whose receiver has restarted, unless that was down when the message was sent.
  cluster.system.operate({ op: 'delay', from: findHost('leader'), to, ms: 900 })
  cluster.faults.crash(`etcd/${to}`)
  cluster.run('800ms')
  const started: string[] = []
  cluster.trace$.subscribe(({ machine, event, to }) => {
    if (machine === 'etcd' && event.type === ACTOR_START_EVENT) started.push(to)
  })
  cluster.etcd.restore(snapshot)
  cluster.run('15s')
  expect(started.sort()).toEqual(['etcd/cp-1', 'etcd/cp-2', 'etcd/cp-3'])
  expect(
    cluster.etcd
      .status()
      .map(({ role }) => role)
      .sort(),
  ).toEqual(['follower', 'follower', 'leader'])
})

test('a write that is lost after a restore is still reported', () => {
  const cluster = createCluster({ nodes: 0 })
  const monitor = monitorInvariants(cluster)
  cluster.etcd.restore(cluster.etcd.snapshot())
  cluster.apply(configMap('a'))
  cluster.faults.inject({ kind: 'lose-disk', process: 'etcd/cp-1' })
  cluster.faults.crash('etcd/cp-1')
  cluster.run('5s')
  expect(monitor.violation?.description).toBe('no acknowledged write is lost')
})

describe('skipping idle time does not change', () => {
  // Steps and message jitter differ even without a skip, since only a plain run sends the kubelets' polls of their runtimes.
  const readOutcome = (cluster: Cluster) => [
    cluster.system.idle.skippedMs,
    cluster.revision,
    cluster.etcd.status(),
    cluster.get('pods'),
  ]

  test('when heartbeats fill the database', () => {
    const [skipped, plain] = [true, false].map((skipIdle) => {
      const cluster = createCluster({ nodes: 8, etcdQuota: '1Mi', skipIdle })
      cluster.run('10m')
      expect(listAlarms(cluster)).toEqual(['NOSPACE'])
      return readOutcome(cluster)
    })
    expect(skipped).toEqual(plain)
  })

  test('how long caches stay ahead of a restored etcd', () => {
    const [skipped, plain] = [true, false].map((skipIdle) => {
      const cluster = createCluster({ nodes: 1, skipIdle })
      const snapshot = cluster.etcd.snapshot()
      cluster.run('6m')
      cluster.etcd.restore(snapshot)
      cluster.run('7m')
      deploy(cluster)
      return readOutcome(cluster)
    })
    expect(skipped).toEqual(plain)
  })
})

describe('why', () => {
  test('names the alarm while it holds up a rollout', { tags: 'update' }, () => {
    const cluster = createCluster({ nodes: 1, etcdQuota: '4Mi' })
    cluster.kubectl('create deployment web --image=nginx')
    fill(cluster)
    expect(() => cluster.waitForReady({ within: '30s' })).toThrow('alarm NOSPACE')
    expect(why(cluster, 'deployment/web')).toMatchInlineSnapshot(`
      "Why is Deployment default/web not ready (0/1 available)?
          7.003s  kubectl create deployment web --image=nginx
          7.005s  kubectl created the Deployment
          7.006s  deployment-controller created ReplicaSet default/web-7887448d46
          7.009s  replicaset-controller created Pod default/web-7887448d46-2tmdx
          7.011s  kube-scheduler bound Pod default/web-7887448d46-2tmdx to node-1
          7.033s  kubectl apply -f - --server-side
          7.036s  etcd reached its quota and raised the alarm NOSPACE
         11.575s  kubelet pulled an image for Pod default/web-7887448d46-2tmdx: docker.io/library/nginx:latest
         11.695s  kubelet started container nginx of Pod default/web-7887448d46-2tmdx
         32.003s  kubelet could not patch Pod default/web-7887448d46-2tmdx: etcdserver: mvcc: database space exceeded
         38.036s  the kubelet has not reported the container's latest start yet, so the status still says that container nginx of Pod default/web-7887448d46-2tmdx has not started yet
         38.036s  etcd has the alarm NOSPACE and refuses writes: compact it, defragment it and disarm the alarm"
    `)
    repair(cluster)
    cluster.waitForReady()
    expect(why(cluster, 'deployment/web')).not.toContain('refuses writes')
  })

  test('names the restore for what it has undone or hidden, and for nothing else', { tags: 'update' }, () => {
    const cluster = createCluster({ nodes: 1 })
    deploy(cluster)
    cluster.apply(configMap('kept'))
    const snapshot = cluster.etcd.snapshot()
    cluster.apply(configMap('lost'))
    cluster.run('1m')
    const bumped = cluster.fork()
    bumped.etcd.restore(snapshot, { bumpRevision: BUMP })
    expect(why(bumped, 'configmap/lost')).toMatchInlineSnapshot(`
      "Why was ConfigMap default/lost deleted?
       1m12.012s  etcd was restored from a snapshot
       1m12.012s  the restore removed the ConfigMap"
    `)
    cluster.etcd.restore(snapshot)
    cluster.kubectl.scale('deployment/web', 2)
    expect(() => cluster.waitForReady({ within: '20s' })).toThrow('etcd was restored')
    expect(why(cluster, 'deployment/web')).toMatchInlineSnapshot(`
      "Why is Deployment default/web not ready (1/2 available)?
       1m12.012s  etcd was restored from a snapshot
       1m12.609s  kubectl scale deployment/web --replicas=2
       1m13.015s  kubectl scaled the Deployment from 1 to 2
       1m33.015s  etcd was restored from a snapshot without raising its revision far enough (a revision bump), so the caches of its clients have missed the restore and the writes after it"
    `)
    expect(why(cluster, 'configmap/kept')).not.toContain('restore')
  })
})

describe('the explanation of a failure', () => {
  const options = { nodes: 1, etcdQuota: '4Mi' }
  const explain = (definition: Parameters<typeof runScenario>[0]) =>
    runScenario(definition).failures[0]?.explanation?.lines.map(({ text }) => text)

  test('names the alarm for a refused command', () => {
    const refused = scenario('refused', options, ({ cluster }) => {
      fill(cluster)
      deploy(cluster)
    })
    expect(explain(refused)).toContain('etcd reached its quota and raised the alarm NOSPACE')
  })

  test.each([0, BUMP])('names the restore that has made a condition false (bump of %i)', (bumpRevision) => {
    const undone = scenario('undone', options, ({ cluster, always }) => {
      cluster.apply(configMap('a', 'old'))
      const snapshot = cluster.etcd.snapshot()
      cluster.apply(configMap('a', 'new'))
      always('it stays new', () => cluster.get('configmaps', 'a')?.data?.['text'] === 'new')
      cluster.etcd.restore(snapshot, { bumpRevision })
    })
    expect(explain(undone)).toContain('etcd was restored from a snapshot')
  })
})

test('a workload does not count as ready while caches are ahead of etcd', () => {
  const cluster = createCluster({ nodes: 1 })
  deploy(cluster)
  const snapshot = cluster.etcd.snapshot()
  cluster.kubectl.delete('deployment/web')
  cluster.run('8m')
  cluster.etcd.restore(snapshot)
  expect(() => cluster.waitForReady({ within: '1m' })).toThrow('caches have missed the restore of etcd')
  for (const host of ['cp-1', 'node-1']) cluster.faults.powerOff(host)
  for (const host of ['cp-1', 'node-1']) cluster.faults.powerOn(host)
  cluster.waitForReady({ within: '2m' })
})

test.each([
  ['delete deployment web', true],
  ['scale deployment web --replicas=2', true],
  ['set image pods --all nginx=nginx:2', true],
  ['create configmap lost', false],
])('when etcd has caught up after a restore has undone "%s", the status is stale: %s', (command, isStale) => {
  const cluster = createCluster({ nodes: 2 })
  deploy(cluster)
  const snapshot = cluster.etcd.snapshot()
  cluster.kubectl(command)
  cluster.run('10s')
  const { revision } = cluster
  cluster.etcd.restore(snapshot)
  for (let i = 0; cluster.revision <= revision; i++) cluster.apply(configMap(`filler-${i}`))
  const wait = () => cluster.waitForReady({ within: '1m' })
  if (isStale) expect(wait).toThrow('the caches of its clients have missed the restore')
  else expect(wait).not.toThrow()
})

test('bad input and a lost quorum are refused', () => {
  expect(() => createCluster({ etcdQuota: '4MB' })).toThrow('a quantity such as 4Mi')
  expect(() => createCluster({ etcdQuota: '4m' })).toThrow('did you mean "4Mi"?')
  expect(() => createCluster({ etcdQuota: '4Ki' })).toThrow('at least 1Mi')
  const cluster = createCluster({ nodes: 0, controlPlanes: 3 })
  for (const method of ['status', 'compact', 'defragment', 'disarm', 'snapshot'] as const)
    expect(() => Reflect.apply(cluster.etcd[method], cluster.etcd, ['cp-2'])).toThrow(`${method} takes no arguments`)
  expect(() => cluster.etcd.restore(cluster.fork().etcd.snapshot())).toThrow('from this cluster')
  expect(() => cluster.etcd.restore(cluster.etcd.snapshot(), { bumpRevision: -1 })).toThrow('bumpRevision')
  for (const host of ['cp-2', 'cp-3']) cluster.faults.powerOff(host)
  expect(() => cluster.etcd.compact()).toThrow('etcd.compact: etcd/cp-1')
})

test('the snapshot of a fork that has made a change of the same size is refused', () => {
  const cluster = createCluster({ nodes: 0 })
  const fork = cluster.fork()
  cluster.apply(configMap('settings', 'a'))
  fork.apply(configMap('settings', 'b'))
  cluster.etcd.snapshot()
  expect(() => cluster.etcd.restore(fork.etcd.snapshot())).toThrow('from this cluster')
})

test('waitForReady keeps its limit while etcd is full', () => {
  const cluster = createCluster({ nodes: 1, etcdQuota: '4Mi' })
  deploy(cluster)
  fill(cluster)
  const startMs = cluster.now
  expect(() => cluster.waitForReady({ within: '2m' })).toThrow('NOSPACE')
  expect(cluster.now - startMs).toBeCloseTo(120_000)
})

test.each<[string, (cluster: Cluster) => boolean, RegExp]>([
  ['an object', (c) => c.exists('configmaps', 'large'), /the status is stale.*NOSPACE/s],
  ['the alarms', (c) => listAlarms(c).length === 0, /It read: +the status of etcd.*NOSPACE/s],
])('a condition that reads %s of a full etcd names the alarm', (_, condition, expected) => {
  const full = scenario('full', { nodes: 0, etcdQuota: '4Mi' }, ({ cluster, eventually }) => {
    fill(cluster)
    eventually('all is well', condition, { within: '1m' })
  })
  expect(formatDiagnostics(runScenario(full))).toMatch(expected)
})
