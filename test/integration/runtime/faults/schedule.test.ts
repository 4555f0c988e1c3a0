import { describe, expect, test } from 'vitest'
import { replayRecording } from '#runtime/actor-system/replay/record'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { Fault } from '#runtime/faults/kinds'
import { forkCloudCluster, forkCluster, GENERATED, getHost, getIncarnation, listPartitions } from './clusters.ts'

const host = 'node-1'
const process = 'kubelet/node-1'
const POWER = { kind: 'power', host } as const

function observeOperations({ system }: Cluster) {
  const operations: [string, number][] = []
  system.observers.operations.subscribe(({ op }) => void (op.startsWith('power') && operations.push([op, system.now])))
  return operations
}
const summarize = (cluster: Cluster) =>
  JSON.stringify([cluster.faults.list(), cluster.system.counts, getHost(cluster)?.boots])

describe('timing', () => {
  test.each<[string, (cluster: Cluster) => void]>([
    ['run', (cluster) => cluster.run('3s')],
    ['run with an observer', (cluster) => (cluster.clock.addObserver(() => undefined), cluster.run('3s'))],
    ['system.run', ({ system }) => system.run(system.now + 3_000)],
    ['runUntil', (cluster) => cluster.runUntil(() => getHost(cluster)?.boots === 2)],
  ])('a fault starts and ends exactly on time during %s, even while nothing else runs', (_, advance) => {
    const cluster = forkCluster()
    cluster.faults.powerOff('cp-1')
    const operations = observeOperations(cluster)
    const { now } = cluster
    const start = Math.ceil(now) + 657
    const fault = cluster.faults.inject({ ...POWER, start, duration: 1_609 })
    expect(cluster.now).toBe(now)
    const planned = { id: 2, owner: 'script', startsAtMs: start, endsAtMs: start + 1_609 }
    expect(fault).toMatchObject({ ...planned, status: 'pending', injected: 0, startedAtMs: undefined })
    advance(cluster)
    expect(operations).toEqual([
      ['powerOff', start],
      ['powerOn', start + 1_609],
    ])
    expect(fault).toMatchObject({ ...planned, status: 'ended', injected: 1, startedAtMs: start })
  })

  test('a fault ends before the next one starts at the same time', () => {
    const cluster = forkCluster()
    const operations = observeOperations(cluster)
    const start = Math.ceil(cluster.now) + 1
    for (const offset of [0, 10]) cluster.faults.inject({ ...POWER, start: start + offset, duration: 10 })
    cluster.run(50)
    expect(operations.map(([op]) => op)).toEqual(['powerOff', 'powerOn', 'powerOff', 'powerOn'])
  })

  test('a pending or cancelled fault does not change the run', () => {
    const [plain, faulty] = [forkCluster(), forkCluster()]
    const fault = faulty.faults.inject({ ...POWER, start: { after: '1s' }, duration: '1s' })
    expect(fault.startsAtMs).toBe(faulty.now + 1_000)
    expect(faulty.system.internals.interceptsMessages).toBe(false)
    fault.stop()
    faulty.faults.inject({ ...POWER, start: { request: { verb: 'deletecollection' } } })
    const [expected, actual] = [plain, faulty].map((cluster) => {
      const trace: string[] = []
      cluster.system.observers.trace.subscribe(({ at, to, event }) => void trace.push(`${at} ${to} ${event.type}`))
      cluster.run('5s')
      return trace
    })
    expect(actual).toEqual(expected)
    expect(fault).toMatchObject({ status: 'ended', injected: 0, startedAtMs: undefined })
  })

  test('the timer of a fault that was ended early does not end another', () => {
    const cluster = forkCluster()
    cluster.faults.inject({ ...POWER, duration: 10 }).stop()
    cluster.faults.powerOff(host)
    cluster.run(20)
    expect(cluster.system.isUp(host)).toBe(false)
  })

  test('a trigger starts a fault at the nth matching request, which is still executed', () => {
    const cluster = forkCluster()
    const create = (name: string) => cluster.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } })
    const request = { resource: 'cm', verb: 'create' } as const
    const fault = cluster.faults.inject({ ...POWER, start: { request, nth: 2 }, duration: '1s' })
    create('a')
    expect(fault).toMatchObject({ status: 'pending', startsAtMs: undefined, endsAtMs: undefined })
    create('b')
    expect(fault).toMatchObject({ status: 'active', endsAtMs: (fault.startedAtMs as number) + 1_000 })
    expect(fault.startedAtMs).toBeLessThan(cluster.now)
    cluster.run('1s')
    create('c')
    expect(getHost(cluster)).toMatchObject({ up: true, boots: 2 })
    expect(cluster.system.internals.interceptsMessages).toBe(false)
  })
})

describe('composition', () => {
  test.each<[string, Fault, (cluster: Cluster) => void, (cluster: Cluster) => unknown]>([
    ['powerOn', POWER, ({ faults }) => faults.powerOn(host), ({ system }) => !system.isUp(host)],
    ['powerOn', { kind: 'shutdown', host }, ({ faults }) => faults.powerOn(host), ({ system }) => !system.isUp(host)],
    [
      'heal',
      { kind: 'partition', from: host },
      ({ faults }) => faults.heal(host, '*'),
      (c) => listPartitions(c).length > 0,
    ],
    [
      'resume',
      { kind: 'pause', process },
      ({ faults }) => faults.resume(process),
      (c) => c.system.internals.paused.has(process),
    ],
    [
      'start',
      { kind: 'stop', process },
      ({ faults }) => faults.start(process),
      (c) => c.actor(process).getSnapshot().status === 'stopped',
    ],
    ['stop', { kind: 'fill-disk', host }, ({ faults }) => faults.list()[0]?.stop(), (c) => getHost(c)?.diskFull],
    [
      'stop',
      { kind: 'skew', host, offset: 5 },
      ({ faults }) => faults.list()[0]?.stop(),
      (c) => getHost(c)?.skewMs === 5,
    ],
  ])("%s ends only the script's %j, in either order", (_, fault, repair, isFaulty) => {
    for (const repairsFirst of [true, false]) {
      const cluster = forkCluster()
      const scripted = cluster.faults.inject(fault)
      const generated = cluster.faults.inject(fault, GENERATED)
      const [first, second] = repairsFirst
        ? [() => repair(cluster), generated.stop]
        : [generated.stop, () => repair(cluster)]
      cluster.run('3s')
      first()
      cluster.run(100)
      expect([scripted.status, generated.status]).toEqual(repairsFirst ? ['ended', 'active'] : ['active', 'ended'])
      expect(isFaulty(cluster)).toBe(true)
      second()
      cluster.run(100)
      expect(isFaulty(cluster)).toBe(false)
    }
  })

  test.each([0, 1])('a host with a zone outage and a power fault stays off when fault %i ends', (index) => {
    const { faults, system, zones } = forkCloudCluster()
    const outage = faults.inject({ kind: 'zone-outage', zone: zones[0] as string })
    faults.powerOff(host)
    const repairs = [() => outage.stop(), () => faults.powerOn(host)]
    repairs[index]?.()
    expect(system.isUp(host)).toBe(false)
    repairs[1 - index]?.()
    expect(system.isUp(host)).toBe(true)
  })

  test('the outages of two zones end independently', () => {
    const cluster = forkCloudCluster()
    const [first] = cluster.zones.map((zone) => cluster.faults.inject({ kind: 'zone-outage', zone }))
    const restored: unknown[] = []
    cluster.system.observers.trace.subscribe(
      ({ event }) => void (event.type === 'cloud.restoreZone' && restored.push(event)),
    )
    first?.stop()
    cluster.run(100)
    expect(restored).toMatchObject([{ zone: cluster.zones[0] }])
  })

  test('a host with a stopped instance and a power fault stays off until both end', () => {
    const cluster = forkCloudCluster()
    const instance = cluster.faults.inject({ kind: 'stop-instance', node: host })
    cluster.run(100)
    cluster.faults.inject(POWER).stop()
    expect(cluster.system.isUp(host)).toBe(false)
    const power = cluster.faults.inject(POWER)
    instance.stop()
    cluster.run('31s')
    expect(cluster.system.isUp(host)).toBe(false)
    power.stop()
    expect(cluster.system.isUp(host)).toBe(true)
  })

  test.each<[Partial<Extract<Fault<'partition'>, { from: string }>>, string[]]>([
    [{ from: host, to: 'cp-1' }, ['cp-1>node-1', 'node-1>cp-1']],
    [{ from: host, to: 'cp-1', oneWay: true }, ['node-1>cp-1']],
    [{ from: 'cp-1', to: host, oneWay: true }, ['cp-1>node-1']],
  ])('the partition %j outlasts one from all hosts, and the reverse', (pair, remaining) => {
    const cluster = forkCluster()
    const inject = (fields: object) => cluster.faults.inject({ kind: 'partition', from: host, ...fields })
    const all = inject({})
    const everything = listPartitions(cluster)
    inject(pair).stop()
    expect(listPartitions(cluster)).toEqual(everything)
    inject(pair)
    all.stop()
    expect(listPartitions(cluster)).toEqual(remaining)
  })

  test('heal frees one pair of a partition from all hosts, which ends with its last pair', () => {
    const cluster = forkCloudCluster()
    const fault = cluster.faults.inject({ kind: 'partition', from: host })
    cluster.faults.heal('cp-1', host)
    expect(listPartitions(cluster)).not.toContain('node-1>cp-1')
    expect(listPartitions(cluster)).toContain('node-1>node-2')
    expect(fault.status).toBe('active')
    cluster.faults.inject({ kind: 'delete-instance', node: 'node-2' })
    cluster.faults.heal(host, '*')
    expect([fault.status, listPartitions(cluster)]).toEqual(['ended', []])
  })

  test('the value of the fault that started last wins, and earlier values return', () => {
    const cluster = forkCluster()
    const skew = (offset: number, after: number, duration: number) =>
      cluster.faults.inject({ kind: 'skew', host, offset, start: { after }, duration })
    skew(3, 25, 20)
    skew(1, 5, 50)
    skew(2, 15, 20)
    const values = Array.from({ length: 6 }, () => (cluster.run(10), getHost(cluster)?.skewMs))
    expect(values).toEqual([1, 2, 3, 3, 1, 0])
  })

  test.each(['crash', 'restart', 'pause'] as const)(
    '%s does nothing to a process that is stopped or without power',
    (kind) => {
      for (const fault of [{ kind: 'stop', process }, POWER] as const) {
        const cluster = forkCluster()
        cluster.faults.inject(fault, GENERATED)
        expect(cluster.faults.inject({ kind, process } as Fault)).toMatchObject({ status: 'ended', injected: 0 })
      }
    },
  )

  test.each(['crash', 'restart', 'stop'] as const)("only the script's %s kills a paused process", (kind) => {
    const { faults } = forkCluster()
    faults.pause(process)
    expect([
      faults.inject({ kind, process } as Fault, GENERATED).injected,
      faults.inject({ kind, process } as Fault).injected,
    ]).toEqual([0, 1])
  })

  test('stop and pause outlast a reboot', () => {
    const cluster = forkCluster()
    cluster.faults.stop(process)
    cluster.faults.pause('containerd/node-1')
    cluster.faults.inject({ ...POWER, start: { after: 100 }, duration: 100 }, GENERATED)
    cluster.run(150)
    while (cluster.system.peek('unit/node-1/kubelet')?.value !== 'inactive') {
      cluster.system.step()
      expect(getIncarnation(cluster, process)).toBeUndefined()
    }
    expect([...cluster.system.internals.paused.keys()]).toEqual(['containerd/node-1'])
  })

  test('a generated fault whose target is gone does nothing', () => {
    const cluster = forkCloudCluster()
    const faults = [
      { ...POWER, start: { after: 5 } },
      { kind: 'crash', process: 'x/y' },
      { kind: 'zone-outage', zone: 'x' },
    ] as const
    const handles = faults.map((fault) => cluster.faults.inject(fault, GENERATED))
    cluster.faults.inject({ kind: 'delete-instance', node: host })
    cluster.run(10)
    for (const handle of handles) expect(handle).toMatchObject({ owner: 'generated', status: 'ended', injected: 0 })
  })

  test("a host that a generated fault powered off accepts the script's shutdown", () => {
    const { faults } = forkCluster()
    faults.powerOff(host)
    expect(() => faults.shutdown(host)).toThrow('powered off')
    faults.inject(POWER, GENERATED)
    faults.shutdown(host)
    expect(faults.list().map(({ fault }) => fault.kind)).toEqual(['power', 'power', 'shutdown'])
  })

  test("powerOn releases the script's memory only if it reboots the host", () => {
    const { faults } = forkCluster()
    faults.inject({ kind: 'consume-memory', host, quantity: '1Gi' })
    faults.powerOn(host)
    expect(faults.list()[0]?.status).toBe('active')
    faults.powerOff(host)
    faults.powerOn(host)
    expect(faults.list()[0]?.status).toBe('ended')
  })
})

describe('copies of a run', () => {
  function startRun(): Cluster {
    const cluster = forkCluster()
    cluster.faults.inject({ ...POWER, duration: '2s' }, GENERATED)
    cluster.faults.inject({ ...POWER, start: { after: '3s' }, duration: '1s' })
    cluster.faults.inject({ kind: 'delay-response', resource: 'leases', delay: '1500ms', times: 2 })
    return cluster
  }

  test('a fork continues the schedule independently', () => {
    const cluster = startRun()
    cluster.run('1s')
    const [same, changed] = [cluster.fork(), cluster.fork()]
    changed.faults.list()[1]?.stop()
    for (const each of [changed, cluster, same]) each.run('4s')
    expect(summarize(same)).toBe(summarize(cluster))
    expect([cluster, changed].map((each) => getHost(each)?.boots)).toEqual([3, 2])
  })

  test('a rewind and a replay from JSON apply each fault once', () => {
    const cluster = startRun()
    cluster.run(3_500)
    const [middleMs, middle] = [cluster.now, summarize(cluster)]
    cluster.run(1_000)
    cluster.faults.list()[2]?.stop()
    cluster.run(500)
    expect(summarize(cluster.rewind(middleMs))).toBe(middle)
    const { recording } = cluster
    const replayed = createCluster(recording.setting)
    replayRecording(replayed.system, { ...recording, operations: JSON.parse(JSON.stringify(recording.operations)) })
    expect(summarize(replayed)).toBe(summarize(cluster))
  })

  test('a restore brings back the saved faults, and the handle of a later one affects no other', () => {
    const cluster = startRun()
    const saved = cluster.system.fork()
    const later = cluster.faults.inject({ kind: 'fill-disk', host })
    cluster.run('5s')
    cluster.system.restore(saved)
    cluster.faults.inject({ kind: 'fill-disk', host })
    later.stop()
    expect(later).toMatchObject({ status: 'ended', injected: 0 })
    expect(cluster.faults.list().map(({ status }) => status)).toEqual(['active', 'pending', 'active', 'active'])
    cluster.run('5s')
    expect(getHost(cluster)).toMatchObject({ up: true, boots: 3 })
  })
})
