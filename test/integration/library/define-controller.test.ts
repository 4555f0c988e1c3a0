import { expect, test } from 'vitest'
import type { AnyStateMachine } from 'xstate'
import {
  ApiError,
  type ControllerOptions,
  type CustomObject,
  createCluster,
  defineController,
  defineExternalSystem,
  type ExternalSystem,
} from '#runtime/public-api/index'
import { createCoverageRecorder } from '#runtime/testing/graph/coverage-recorder'
import { normalizeClusterState } from '#runtime/testing/search/normalized-state'

type Note = CustomObject<{ text: string }, { copies: number }>
const note = { apiVersion: 'example.com/v1', kind: 'Note', metadata: { name: 'a' }, spec: { text: 'hello' } }
const configMap = (name: string, text = '') => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  data: { text },
})

function start(reconcile: ControllerOptions<Note>['reconcile'], externalSystems: ExternalSystem[] = []) {
  const controller = defineController<Note>({ for: { group: 'example.com', kind: 'Note' }, owns: ['cm'], reconcile })
  const cluster = createCluster({ nodes: 0, controllers: [controller], externalSystems })
  cluster.apply(note)
  cluster.run('10s')
  return cluster
}

test('reconciles dependents, status and finalizers, and then stops writing', () => {
  const cluster = start((object, { client, setControllerReference }) => {
    if (object.metadata.deletionTimestamp) {
      client.apply(configMap('archive'))
      return client.removeFinalizer(object, 'example.com/archive')
    }
    client.addFinalizer(object, 'example.com/archive')
    client.apply(setControllerReference(configMap('a', object.spec.text)))
    client.updateStatus({ ...object, status: { copies: client.list('cm', { controlledBy: object }).length } })
  })
  expect(cluster.get<Note>('notes', 'a')?.status).toEqual({ copies: 1 })
  cluster.kubectl.patch('cm/a', { data: { text: 'drift' } })
  cluster.run('5s')
  expect(cluster.get('cm', 'a')?.data).toEqual({ text: 'hello' })
  const { changeCount } = cluster.reader
  cluster.run('1m')
  expect(cluster.reader.changeCount).toBe(changeCount)
  cluster.kubectl.delete('note/a')
  cluster.run('5s')
  expect(cluster.get('cm', { namespace: 'default' }).map(({ metadata }) => metadata.name)).toEqual([
    'archive',
    'kube-root-ca.crt',
  ])
})

test('a catch-all does not act on a request in flight, and API errors can be handled', () => {
  const cluster = start((_, { client, recordEvent }) => {
    for (const _attempt of [1, 2])
      try {
        client.create(configMap('a'))
      } catch (error) {
        recordEvent('Warning', error instanceof ApiError ? error.reason : 'Unexpected', 'create failed')
      }
  })
  expect(cluster.events('note/a')).toMatchObject([{ reason: 'AlreadyExists', count: 1 }])
})

test('errors are retried and reported, and requeueAfter polls', () => {
  const cluster = start((_, { client, nowMs }) => {
    if (client.get('secrets', 'key') === undefined) throw new Error('no key')
    client.apply(configMap('clock', String(nowMs)))
    return { requeueAfter: '1m' }
  })
  expect(cluster.events('note/a')).toMatchObject([{ reason: 'ReconcileError', message: 'no key' }])
  const times: number[] = []
  cluster.watch$('cm').subscribe(({ object }) => object.data?.text && times.push(Number(object.data.text)))
  cluster.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'key' } })
  cluster.runUntil(() => times.length === 2)
  expect(Number(times[1]) - Number(times[0])).toBeCloseTo(60_000, -3)
})

test('the object statechart handles lost and late responses, and is fully covered', () => {
  const printer = defineExternalSystem({ name: 'printer', state: null, latency: '2s', calls: { print: () => ({}) } })
  const cluster = start(
    (object, { client, external }) => {
      client.apply(configMap('a', object.spec.text))
      external(printer).print()
    },
    [printer],
  )
  const recorder = createCoverageRecorder(cluster.system.machine('note-reconciler') as AnyStateMachine)
  recorder.observe(cluster)
  const actor = cluster.actor('note-controller/cp-1/default/a')
  const timeout = (state: string) => ({ type: `xstate.after.request timeout.note-reconciler.${state}` })
  const events = [
    ['waitingForResponse', { type: 'call.lost', reason: 'reset' }],
    ['waitingForResponse', timeout('waitingForResponse')],
    ['waitingForExternalSystem', { type: 'call.lost', reason: 'reset' }],
    ['waitingForExternalSystem', timeout('waitingForExternalSystem')],
    ['waitingForExternalSystem', { type: 'external.exception', error: new Error('no paper') }],
    ['waitingForExternalSystem', { type: 'external.failure', message: 'injected' }],
  ] as const
  cluster.faults.inject({ kind: 'slow-disk', host: 'cp-1', latency: '200ms' })
  for (const [i, [state, event]] of events.entries()) {
    cluster.apply({ ...note, spec: { text: String(i) } })
    cluster.runUntil(() => actor.getSnapshot().matches(state))
    actor.send(event)
    cluster.run('10s')
  }
  expect(cluster.events('note/a').map(({ message }) => message)).toEqual([
    'unexpected EOF',
    'context deadline exceeded',
    'printer.print: unexpected EOF',
    'printer.print: context deadline exceeded',
    'no paper',
    'printer.print: injected',
  ])
  cluster.kubectl.delete('note/a')
  cluster.run('1s')
  expect(recorder.coverage).toMatchObject({ states: { unreached: [] }, transitions: { unreached: [] } })
})

test('a controller waits for a CRD that is applied later', () => {
  const controller = defineController<Note>({
    for: 'notes.example.com',
    reconcile: (object, { client }) => void client.patch(object, { spec: { text: 'seen' } }),
  })
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const spec = {
    group: 'example.com',
    scope: 'Namespaced',
    names: { kind: 'Note', plural: 'notes' },
    versions: [{ name: 'v1', served: true, storage: true, schema }],
  }
  const cluster = createCluster({ nodes: 0, controllers: [controller] })
  cluster.apply([
    {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'notes.example.com' },
      spec,
    },
    note,
  ])
  cluster.runUntil((c) => c.get<Note>('notes', 'a')?.spec.text === 'seen')
})

test('rejects async and nondeterministic functions, and unknown resources', () => {
  let count = 0
  expect(() => start((_, { client }) => void client.create(configMap(`a${count++}`)))).toThrow(/not deterministic/)
  // @ts-expect-error reconcile is synchronous.
  expect(() => start(async () => {})).toThrow(/synchronous/)
  expect(() => defineController({ for: 'podz', reconcile: () => {} })).toThrow(/unknown resource "podz"/)
  expect(() => defineController({ for: 'depots', reconcile: () => {} })).toThrow(
    /needs its group: write 'depots\.GROUP'.*for: \{ group, kind \}/,
  )
})

test.each([
  [{ ...configMap('b'), metadata: { name: 'b', namespace: 'kube-system' } }, 'cross-namespace owner references'],
  [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'b' } }, 'cluster-scoped resource must not'],
])('refuses invalid dependent %#, and a timeout shows the error', (dependent, message) => {
  const cluster = start((_, { setControllerReference }) => void setControllerReference(dependent))
  expect(() => cluster.runUntil(() => false, { within: '1s' })).toThrow(
    `Warning ReconcileError on Note default/a: ${message}`,
  )
})

test('a timeout shows an error for the dependents of its object, and for no other object', () => {
  const cluster = start((_, { client, setControllerReference }) => {
    client.apply(setControllerReference(configMap('owned')))
    throw new Error('no key')
  })
  const wait = (name: string) => () => cluster.runUntil((c) => !c.exists('configmaps', name), { within: 0 })
  expect(wait('owned')).toThrow(/exists = true\n {2}Warning ReconcileError on Note default\/a: no key$/)
  expect(wait('kube-root-ca.crt')).toThrow(/exists = true$/)
})

test('rejects list options and watch keys that would be ignored', () => {
  expect(() => start((_, { client }) => void client.list('cm', { matchingLabels: { a: 'b' } } as never))).toThrow(
    'write labelSelector',
  )
  const controller = defineController({
    for: 'configmaps',
    watches: { namespaces: () => ['a'] },
    reconcile: ({ data }) => ({ requeue: data === undefined }),
  })
  expect(() => createCluster({ nodes: 0, controllers: [controller] }).run('10s')).toThrow('"namespace/name"')
})

test('final states differ by an outdated observedGeneration, but not by the generation', () => {
  const cluster = start((object, { client }) => {
    if (object.metadata.labels === undefined)
      client.updateStatus({ ...object, status: { observedGeneration: object.metadata.generation } })
  })
  const editAndRevert = (metadata = {}) => {
    for (const text of ['edited', 'hello'])
      cluster.apply({ ...note, metadata: { name: 'a', ...metadata }, spec: { text } })
    cluster.run('1s')
    return normalizeClusterState(cluster, ['labels', 'annotations'], ['Note'])
  }
  const current = editAndRevert()
  expect(editAndRevert()).toEqual(current)
  expect(editAndRevert({ labels: { paused: 'true' } })).not.toEqual(current)
})
