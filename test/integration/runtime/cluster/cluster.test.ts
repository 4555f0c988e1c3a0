import { describe, expect, test } from 'vitest'
import type { Pod } from '#protocol/objects'
import { formatTraceRecord } from '#runtime/actor-system/inspect/log'
import { replayRecording } from '#runtime/actor-system/replay/record'
import type { Cluster } from '#runtime/cluster/cluster'
import { KubectlError } from '#runtime/cluster/commands/kubectl-result'
import { createCluster } from '#runtime/cluster/create'
import { InvalidManifestError } from '#runtime/cluster/install/invalid-manifest-error'
import { WaitTimeoutError } from '#runtime/cluster/waits/checked-waits'

const base = createCluster({ nodes: 1 })
const forkCluster = (): Cluster => base.fork()
const configMap = (name: string, data = {}) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data })
const POD = 'apiVersion: v1\nkind: Pod\nmetadata: {name: web}\nspec: {containers: [{name: web, image: nginx}]}\n'

describe('apply', () => {
  test('accepts YAML, an object or a list of objects', () => {
    const cluster = forkCluster()
    cluster.apply(POD)
    cluster.apply(configMap('a'))
    cluster.apply([configMap('b'), configMap('c')])
    const names = cluster.get('cm', { namespace: 'default' }).map(({ metadata }) => metadata.name)
    expect(names).toEqual(['a', 'b', 'c', 'kube-root-ca.crt'])
    expect(cluster.get('pod', 'web')).toBeDefined()
  })

  test('reports invalid manifests with source positions and applies nothing', () => {
    const cluster = forkCluster()
    const applyInvalid = () =>
      cluster.apply(`${POD}---\napiVersion: v1\nkind: Pod\nmetadata: {nme: b}\n`, { file: 'bad.yaml' })
    expect(applyInvalid).toThrow(InvalidManifestError)
    expect(applyInvalid).toThrow(/^bad\.yaml:8:12: metadata\.nme: unknown field; did you mean "name"\?/)
    expect(cluster.get('pod', 'web')).toBeUndefined()
  })

  test('throws KubectlError when the API rejects an object', () => {
    expect(() => forkCluster().apply(configMap('Not A Name'))).toThrow(KubectlError)
  })
})

describe('queries', () => {
  test('accept any name of a resource', () => {
    for (const name of ['nodes', 'no', 'node', 'Node']) expect(forkCluster().get(name), name).toHaveLength(1)
    expect(forkCluster().node('node-1').ready).toBe(true)
    expect(forkCluster().node('node-7')).toMatchObject({ object: undefined, ready: false })
    expect(forkCluster().get('ns', 'kube-system')).toMatchObject({ kind: 'Namespace' })
    expect(() => forkCluster().get('lamps')).toThrow(
      'unknown resource type "lamps"; use for example pods or deployments.apps',
    )
  })

  test('actor gives the state of an actor, and refuses an unknown address', () => {
    expect(forkCluster().actor('deployment-controller/cp-1').getSnapshot().value).toBe('running')
    expect(() => forkCluster().actor('kubelet/node-9')).toThrow('no actor is running at "kubelet/node-9"')
  })

  test('object reflects the latest write', () => {
    const cluster = forkCluster()
    cluster.apply(configMap('a', { x: '1' }))
    const before = cluster.get('cm', 'a')
    cluster.apply(configMap('a', { x: '2' }))
    expect([before, cluster.get('cm', 'a')]).toMatchObject([{ data: { x: '1' } }, { data: { x: '2' } }])
    cluster.kubectl.delete('cm/a')
    expect(cluster.get('cm', 'a')).toBeUndefined()
  })

  test('changeCount ignores heartbeats and counts other writes', () => {
    const cluster = forkCluster()
    cluster.run('5s')
    const { changeCount, revision } = cluster.reader
    cluster.run('30s')
    expect(cluster.revision).toBeGreaterThan(revision)
    expect(cluster.reader.changeCount).toBe(changeCount)
    cluster.apply(configMap('a'))
    expect(cluster.reader.changeCount).toBeGreaterThan(changeCount)
  })
})

describe('simulated time', () => {
  test('many short runs equal one long run', () => {
    const [once, often] = [forkCluster(), forkCluster()]
    once.run('3s')
    for (let i = 0; i < 30; i++) often.run(100)
    expect(often.now).toBe(once.now)
    expect(often.system.counts).toEqual(once.system.counts)
  })

  test('runUntil returns when the condition holds and throws at the limit', () => {
    const cluster = forkCluster()
    cluster.apply(POD)
    const startedAt = cluster.now
    cluster.runUntil((c) => c.pod('web').ready, { within: '1m' })
    expect(cluster.now - startedAt).toBeGreaterThan(1_000)
    expect(cluster.now - startedAt).toBeLessThan(20_000)
    expect(() => cluster.runUntil((c) => c.pod('other').ready, { within: '5s' })).toThrow(WaitTimeoutError)
    expect(() => cluster.runUntil((c) => c.pod('other').ready, { within: '5s' })).toThrow(
      /not within 5s: .*pod\(.other.\)/,
    )
  })

  test('an observer is called repeatedly until it is removed', () => {
    const cluster = forkCluster()
    const observedTimes: number[] = []
    const removeObserver = cluster.clock.addObserver(() => observedTimes.push(cluster.now))
    cluster.run('5s')
    expect(observedTimes.every((at, i) => i === 0 || at >= (observedTimes[i - 1] as number))).toBe(true)
    expect(observedTimes.length).toBeGreaterThan(10)
    removeObserver()
    const { length } = observedTimes
    cluster.run('5s')
    expect(observedTimes).toHaveLength(length)
  })
})

describe('a fork', () => {
  test('is independent of the original cluster', () => {
    const original = forkCluster()
    original.apply(POD)
    const fork = original.fork()
    original.kubectl.delete('pod/web')
    fork.runUntil((c) => c.pod('web').ready, { within: '1m' })
    expect(original.get('pod', 'web')).toBeUndefined()
    expect(fork.get<Pod>('pod', 'web')?.status?.phase).toBe('Running')
  })

  test('produces an identical trace for the same operations', () => {
    const lines = [forkCluster(), forkCluster()].map((cluster) => {
      const log: string[] = []
      cluster.system.observers.trace.subscribe((record) => log.push(formatTraceRecord(record)))
      cluster.apply(POD)
      cluster.run('5s')
      return log
    })
    expect(lines[0]).toEqual(lines[1])
  })
})

test('replaying a recording produces an identical trace', () => {
  const original = createCluster({ nodes: 1, seed: 5 })
  const log: string[] = []
  original.system.observers.trace.subscribe((record) => log.push(formatTraceRecord(record)))
  original.apply(POD)
  original.run('2s')
  original.faults.crash('kubelet/node-1')
  original.run('10s')
  const replayed = createCluster(original.recording.setting)
  const replayLog: string[] = []
  replayed.system.observers.trace.subscribe((record) => replayLog.push(formatTraceRecord(record)))
  replayRecording(replayed.system, JSON.parse(JSON.stringify(original.recording)))
  expect(replayLog).toEqual(log)
  expect(replayed.now).toBe(original.now)
})
