import { expect, test } from 'vitest'
import { RevisionLog } from '#base/collections/revision-log'
import type { ActorStepSnapshots, TraceRecord } from '#runtime/actor-system/observation/trace'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { formatInvariantViolation, InvariantMonitor } from '#runtime/testing/invariants/invariants'

const base = createCluster({ nodes: 1 })
const web = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', namespace: 'default' },
  spec: {
    replicas: 2,
    selector: { matchLabels: { app: 'web' } },
    template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'web', image: 'nginx' }] } },
  },
}
type ObservedStep = readonly [TraceRecord, ActorStepSnapshots]
/** Returns a falsified step, or undefined to leave the step unchanged. */
type StepMutator = (record: TraceRecord, around: ActorStepSnapshots) => ObservedStep | undefined

const createMonitor = ({ system, reader, options }: Cluster): InvariantMonitor =>
  new InvariantMonitor(system, reader.profile, options)

/** Applies a Deployment and passes every step to an invariant monitor, falsifying one of them. */
function runWithMutatedStep(
  mutate: StepMutator,
  run: (cluster: Cluster) => void = (cluster) => cluster.run('20s'),
): InvariantMonitor {
  const cluster = base.fork()
  const monitor = createMonitor(cluster)
  let isDone = false
  cluster.system.observers.trace.subscribe((record, around) => {
    const mutated = isDone ? undefined : mutate(record, around)
    if (mutated === undefined) return monitor.sink(record, around)
    isDone = true
    monitor.sink(...mutated)
  })
  cluster.apply(web)
  run(cluster)
  expect(isDone, 'no step matched the mutator').toBe(true)
  return monitor
}
/** Returns the step with `change` merged into its resulting context. */
const withContextChange = (record: TraceRecord, around: ActorStepSnapshots, change: object): ObservedStep => [
  record,
  {
    ...around,
    after: { ...(around.after as object), context: { ...(around.after?.context as object), ...change } } as never,
  },
]

test('a normal run violates no invariant', () => {
  const cluster = base.fork()
  const monitor = createMonitor(cluster)
  cluster.system.observers.trace.subscribe(monitor.sink)
  cluster.apply(web)
  cluster.run('20s')
  expect(monitor.violation).toBeUndefined()
})

test('detects an etcd member that applies uncommitted entries', () => {
  const { violation } = runWithMutatedStep((record, around) =>
    record.machine === 'etcd' && record.event.type === 'disk.synced'
      ? withContextChange(record, around, { commit: 0 })
      : undefined,
  )
  expect(violation).toMatchObject({ description: 'raft keeps its five safety properties', actor: 'etcd/cp-1' })
  expect(formatInvariantViolation(violation as NonNullable<typeof violation>)).toMatch(
    /^always: raft keeps .* \(at [\d.m]+s, etcd\/cp-1: order: /,
  )
})

type Replica = {
  readonly store: {
    readonly revision: number
    readonly changes: { get(key: string): unknown; set(key: string, value: unknown): unknown }
  }
}
const getReplica = (snapshot: ActorStepSnapshots['after']): Replica =>
  (snapshot?.context as { readonly replica: Replica }).replica

test('detects different changes applied at the same revision', () => {
  const { violation } = runWithMutatedStep((record, around) => {
    if (record.machine !== 'etcd' || around.before === undefined) return undefined
    const [previous, current] = [getReplica(around.before), getReplica(around.after)]
    const { revision } = previous.store
    if (previous === current || revision < base.revision + 3) return undefined
    const other = [
      { kv: { key: '/registry/other', value: {}, version: 1, modRevision: revision, createRevision: revision } },
    ]
    const store = { ...current.store, changes: RevisionLog.of([{ revision, changes: other }]) }
    const before = {
      ...around.before,
      context: {
        ...(around.before.context as object),
        replica: { store: { ...previous.store, revision: revision - 1 } },
      },
    }
    return withContextChange(record, { ...around, before }, { replica: { ...current, store } })
  })
  expect(violation).toMatchObject({
    description: 'no acknowledged write is lost',
    detail: expect.stringContaining('/registry/other'),
  })
})

test('detects an acknowledged write that no member committed', () => {
  const { violation } = runWithMutatedStep((record, around) => {
    const response =
      record.machine === 'api-request' ? record.effects.find((effect) => effect.do === 'respond') : undefined
    const event = response?.event as
      | { readonly code?: number; readonly object?: { readonly metadata: object } }
      | undefined
    if (response === undefined || event?.object === undefined || (event.code ?? 500) >= 300) return undefined
    const metadata = { ...event.object.metadata, resourceVersion: '99999' }
    const effects = [{ ...response, event: { ...response.event, object: { ...event.object, metadata } } }]
    return [{ ...record, effects }, around]
  })
  expect(violation).toMatchObject({
    description: 'no acknowledged write is lost',
    detail: expect.stringContaining('at revision 99999'),
  })
})

test('detects a missed watch event', () => {
  type WatchChange = { readonly object: { readonly metadata: { readonly resourceVersion: string } } }
  const { violation } = runWithMutatedStep((record, around) => {
    const { changes = [] } = record.event as { readonly changes?: readonly WatchChange[] }
    const isNew = changes.some(({ object }) => Number(object.metadata.resourceVersion) > base.revision)
    if (record.machine !== 'reflector' || !isNew) return undefined
    return [{ ...record, event: { ...record.event, changes: changes.slice(0, -1) } as never }, around]
  })
  expect(violation?.description).toBe('inside one watch no event is missed or out of order')
})

test('detects a cache that differs from the list after a relist', () => {
  const { violation } = runWithMutatedStep(
    (record, around) => {
      const { list } = record.event as { readonly list?: object }
      if (record.machine !== 'reflector' || list === undefined) return undefined
      return [{ ...record, event: { ...record.event, list: { ...list, resourceVersion: '1' } } as never }, around]
    },
    (cluster) => {
      cluster.faults.crash('kube-scheduler/cp-1')
      cluster.run('40s')
    },
  )
  expect(violation?.description).toBe('after a relist, the informer cache matches the list response')
})

test('does not check a leader before its first observed lease renewal', () => {
  const { violation } = runWithMutatedStep((record, around) => {
    const isWrite =
      record.machine === 'replicaset' && record.effects.some(({ do: effectType }) => effectType === 'call')
    return isWrite ? [{ ...record, at: record.at + 20_000 }, around] : undefined
  })
  expect(violation).toBeUndefined()
})

test('detects a leader that writes after its lease has expired', () => {
  const cluster = base.fork()
  const monitor = createMonitor(cluster)
  let late: ObservedStep | undefined
  cluster.system.observers.trace.subscribe((record, around) => {
    monitor.sink(record, around)
    const isWrite =
      record.machine === 'replicaset' && record.effects.some(({ do: effectType }) => effectType === 'call')
    if (isWrite) late ??= [{ ...record, at: record.at + 20_000 }, around]
  })
  cluster.run('5s')
  cluster.apply(web)
  cluster.run('5s')
  expect(monitor.violation).toBeUndefined()
  monitor.sink(...(late as ObservedStep))
  expect(monitor.violation?.description).toBe('a leader acts no longer than its lease timings allow')
})
