import assert from 'node:assert'
import { expect, expectTypeOf, test } from 'vitest'
import { replayRecording } from '#runtime/actor-system/replay/record'
import { generateRandomFaults } from '#runtime/faults/random'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import {
  type Cluster,
  type ControllerOptions,
  type CustomObject,
  createCluster,
  defineController,
  defineExternalSystem,
  type ExternalCallError,
  type Fault,
  scenario,
} from '#runtime/public-api/index'
import { runScenario } from '#runtime/testing/scenario/scenario'
import { diffClusterStates, normalizeClusterState } from '#runtime/testing/search/normalized-state'
import { exploreFaults } from '#runtime/testing/search/systematic/explore-faults'

class QuotaError extends Error {}

const storage = defineExternalSystem({
  name: 'storage',
  state: { buckets: [] as string[] },
  latency: 0,
  calls: {
    create: (state, name: string) => ({ state: { buckets: [...state.buckets, name] }, result: name }),
    delete: (state, name: string) => ({ state: { buckets: state.buckets.filter((other) => other !== name) } }),
    has: (state, name: string) => ({ result: state.buckets.includes(name) }),
    exceed(state): never {
      state.buckets.push('partial')
      throw new QuotaError('over quota')
    },
  },
})
type Reconcile = ControllerOptions<CustomObject>['reconcile']
const bucket = (name = 'one') => ({ apiVersion: 'example.com/v1', kind: 'Bucket', metadata: { name } })
const toOptions = (reconcile: Reconcile) => ({
  nodes: 0,
  controllers: [defineController({ for: { group: 'example.com', kind: 'Bucket' }, reconcile })],
  externalSystems: [storage],
})
const listBuckets = (cluster: Cluster) => cluster.external(storage).state.buckets

/** The forks of one cluster run whichever function a test has chosen. */
let chosen: Reconcile = () => undefined
const booted = createCluster(toOptions((object, context) => chosen(object, context)))
booted.run('5s')
function run(reconcile: Reconcile, ...faults: Fault[]): Cluster {
  chosen = reconcile
  const cluster = booted.fork()
  for (const fault of faults) cluster.faults.inject(fault)
  cluster.apply(bucket())
  cluster.run('5s')
  return cluster
}

const createOnce: Reconcile = (object, { client, external }) => {
  if (object.status?.bucket) return
  client.updateStatus({ ...object, status: { bucket: external(storage).create(object.metadata.name) } })
}
const createIfMissing: Reconcile = ({ metadata: { name } }, { external }) => {
  if (!external(storage).has(name)) external(storage).create(name)
}

test('a call happens once, and its state forks, rewinds, replays and outlasts an outage', () => {
  const cluster = run(createOnce)
  expect(cluster.get<CustomObject>('buckets', 'one')?.status).toEqual({ bucket: 'one' })
  listBuckets(cluster).push('only in a copy')
  expect(listBuckets(cluster)).toEqual(['one'])
  expect(listBuckets(booted)).toEqual([])
  expect(listBuckets(cluster.rewind(booted.now))).toEqual([])
  const replayed = cluster.history.rewindToStart()
  replayRecording(replayed.system, cluster.recording)
  expect(listBuckets(replayed)).toEqual(['one'])
  cluster.faults.inject({ kind: 'power', host: 'external', duration: '5s' })
  cluster.apply(bucket('two'))
  cluster.run('4s')
  expect(listBuckets(cluster)).toEqual(['one'])
  cluster.run('2m')
  expect(listBuckets(cluster)).toEqual(['one', 'two'])
})

test('a trace has the statechart of the system, and a sequence diagram its calls', () => {
  chosen = createOnce
  const cluster = booted.fork()
  const trace = recordTrace(cluster, () => {
    cluster.apply(bucket())
    cluster.run('1s')
  })
  expect(trace.actors.map(({ machine }) => machine)).toContain('external-storage')
  expect(selectSequence(trace, { object: 'bucket/one', messages: true }).messages).toContainEqual(
    expect.objectContaining({ from: 'bucket-controller', to: 'external-storage', label: 'call create' }),
  )
})

function traceReconcile(reconcile: Reconcile, ...faults: Fault[]) {
  chosen = reconcile
  const cluster = booted.fork()
  return recordTrace(cluster, () => {
    for (const fault of faults) cluster.faults.inject(fault)
    cluster.apply(bucket())
    cluster.run('1s')
  })
}

const CREATE = '→ storage.create "one"'
test.for<[string, Reconcile, Fault[], string[]]>([
  ['results', createIfMissing, [], ['→ storage.has "one"', '← result false', CREATE, '← result "one"']],
  [
    'no result that was lost',
    createOnce,
    [{ kind: 'lose-response', system: 'storage', times: 1 }],
    [CREATE, CREATE, '← result "one"'],
  ],
  ['an error', (_, { external }) => external(storage).exceed(), [], ['→ storage.exceed', '← error']],
])('the lane of a system shows calls and %s', ([, reconcile, faults, expected]) => {
  const rows = selectSequence(traceReconcile(reconcile, ...faults))
    .messages.filter(({ from, to }) => from !== to && [from, to].includes('external-storage'))
    .map(({ to, label, sublabel = '' }) => `${to === 'external-storage' ? '→' : '←'} ${label} ${sublabel}`.trim())
  expect(rows.slice(0, expected.length)).toEqual(expected)
})

test('a trace hides an argument or result that is later stored in a Secret', () => {
  const trace = traceReconcile((_, { client, external }) => {
    const key = external(storage).create('hunter2-key')
    client.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'key' }, stringData: { key } })
  })
  const details = JSON.stringify(trace.steps.map((_, step) => trace.getDetails(step)))
  expect(details).toContain('"result":"<redacted>"')
  expect(details).not.toContain('hunter2-key')
})

test('a trace hides the message of an exception that is later stored in a Secret', () => {
  const trace = traceReconcile((_, { client, external }) => {
    expect(() => external(storage).exceed()).toThrow()
    client.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'key' }, stringData: { key: 'over quota' } })
  })
  expect(trace.actions.find(({ isFailure }) => isFailure)?.detail).toBe('<redacted>')
})

test('states, arguments and results are typed', () => {
  expectTypeOf(booted.external(storage).state).toEqualTypeOf<{ buckets: string[] }>()
  run((_, { external }) => {
    const client = external(storage)
    expectTypeOf(client.create).toEqualTypeOf<(name: string) => string>()
    expectTypeOf(client.has).toEqualTypeOf<(name: string) => boolean>()
    expectTypeOf(client.delete).toEqualTypeOf<(name: string) => undefined>()
    expectTypeOf(client).not.toHaveProperty('missing')
  })
  // @ts-expect-error The next state has another type.
  defineExternalSystem({ name: 'a', state: { count: 0 }, calls: { set: () => ({ state: { count: 'one' } }) } })
})

test('concurrent calls each take the latency', () => {
  const slow = defineExternalSystem({
    name: 'slow',
    state: 0,
    latency: '3s',
    calls: { add: (n) => ({ state: n + 1 }) },
  })
  const controller = defineController({
    for: { group: 'example.com', kind: 'Bucket' },
    maxConcurrentReconciles: 2,
    reconcile(_, { external, recordEvent }) {
      external(slow).add()
      recordEvent('Normal', 'Added', 'added')
    },
  })
  const cluster = createCluster({ nodes: 0, controllers: [controller], externalSystems: [slow] })
  cluster.apply([bucket('a'), bucket('b')])
  cluster.runUntil((c) => c.external(slow).state === 2)
  const observe = () => [cluster.actor('external-slow').getSnapshot().value, cluster.events('bucket/a').length]
  cluster.run('2500ms')
  expect(observe()).toEqual(['handlingCalls', 0])
  cluster.run('1s')
  expect(observe()).toEqual(['idle', 1])
})

test('an error reaches the caller, and leaves the state unchanged', () => {
  const cluster = run((_, { external }) => {
    try {
      external(storage).exceed()
    } catch (error) {
      if (!(error instanceof QuotaError)) throw error
      external(storage).create(error.message)
    }
  })
  expect(listBuckets(cluster)).toEqual(['over quota'])
})

test.each<[Fault, string[], string]>([
  [
    { kind: 'fail-request', system: 'storage', call: 'create', status: 503, times: 1 },
    ['one'],
    '503 ServiceUnavailable',
  ],
  [{ kind: 'lose-response', system: 'storage', times: 1 }, ['one', 'one'], '0 ConnectionReset'],
  [{ kind: 'fail-request', system: 'storage', call: 'delete' }, ['one'], ''],
  [{ kind: 'delay-request', system: 'storage', delay: '1m' }, [], ''],
])('%j', (fault, buckets, expected) => {
  let seen = ''
  const cluster = run((object, context) => {
    try {
      createOnce(object, context)
    } catch (error) {
      const { name, code, reason } = error as ExternalCallError
      if (name === 'ExternalCallError') seen = `${code} ${reason}`
      throw error
    }
  }, fault)
  expect([listBuckets(cluster), seen]).toEqual([buckets, expected])
})

test('a fault of API requests spares external calls, and random faults include them', () => {
  const cluster = run(createIfMissing, { kind: 'fail-request', clients: 'components' })
  expect(listBuckets(cluster)).toEqual(['one'])
  const faults = generateRandomFaults(booted, { kinds: ['fail-request'], every: '1ms', until: '16m40s' })
  expect(new Set(faults.map((fault) => 'system' in fault && fault.system))).toEqual(new Set(['storage', false]))
})

test.each<[object, string]>([
  [{ system: 'storge' }, 'no external system "storge"; did you mean "storage"?'],
  [{ system: 'storage', call: 'crate' }, 'no storage call "crate"; did you mean "create"?'],
  [{ call: 'create' }, 'call needs the option system'],
  [{ system: 'storage', verb: 'create' }, 'verb selects Kubernetes API requests'],
])('the filter %j is rejected', (filter, message) => {
  expect(() => booted.fork().faults.inject({ kind: 'fail-request', ...filter })).toThrow(message)
})

test('a condition sees a state that lasts for less than a millisecond', () => {
  chosen = (_, { external }) => {
    external(storage).create('brief')
    external(storage).delete('brief')
  }
  const brief = scenario('brief', {}, ({ always, apply }) => {
    always('no bucket exists', (c) => listBuckets(c).length === 0)
    apply(bucket())
  })
  expect(runScenario(brief, { cluster: booted.fork() }).failures).toMatchObject([{ property: 'no bucket exists' }])
})

test('a system that is never called gives a warning', () => {
  const idle = scenario('idle', {}, ({ runUntil }) => runUntil((c) => c.now > 0))
  const { warnings } = runScenario(idle, { cluster: booted.fork() })
  expect(warnings.map(({ property }) => property)).toContain('the external system storage was never called')
})

test('mistakes are not retried in silence', () => {
  const other = defineExternalSystem({ name: 'other', state: null, calls: { get: () => ({}) } })
  expect(() => run((_, { external }) => external(other).get())).toThrow('add it to the externalSystems option')
  expect(() => booted.external(other)).toThrow('add it to the externalSystems option')
  expect(() => run((_, { external }) => void external(storage).create(new Set() as never))).toThrow('[0] is a Set')
  expect(() => defineExternalSystem({ name: 'a', state: { all: new Map() }, calls: other.calls as never })).toThrow(
    'state.all is a Map',
  )
  expect(() => createCluster({ externalSystems: [other, other] })).toThrow('two systems have the same name')
  let count = 0
  expect(() => run((_, { external }) => void external(storage).create(`b${count++}`))).toThrow(
    'did not repeat "storage.create"',
  )
})

test.each<[string, () => object]>([
  ['must return { state }', () => ({ buckets: [] })],
  ['cannot be async', async () => ({})],
  ['checked in the call', () => assert.fail('checked in the call')],
])('a faulty call ends the run: %s', (message, get) => {
  const faulty = defineExternalSystem({ name: 'faulty', state: null, calls: { get } })
  const options = toOptions((_, { external }) => void external(faulty).get())
  const cluster = createCluster({ ...options, externalSystems: [faulty] })
  expect(() => {
    cluster.apply(bucket())
    cluster.run('30s')
  }).toThrow(message)
})

test('final states differ by entries, not by the order of a list', () => {
  const normalize = (...names: string[]) =>
    normalizeClusterState(
      run((_, { external }) => names.forEach((name) => external(storage).create(name))),
      [],
      ['ExternalSystem'],
    )
  expect(normalize('a', 'b')).toEqual(normalize('b', 'a'))
  expect(diffClusterStates(normalize('a', 'a'), normalize('a'))).toMatchObject([
    { object: 'ExternalSystem/storage', message: 'ExternalSystem storage.state.buckets is ["a","a"], not ["a"]' },
  ])
})

test('final states keep entries whose keys are masked', () => {
  const normalize = (state: object) => {
    const dns = defineExternalSystem({ name: 'dns', state, calls: { get: () => ({}) } })
    return normalizeClusterState(createCluster({ ready: false, externalSystems: [dns] }))
  }
  const [first, second] = ['a'.repeat(64), 'b'.repeat(64)]
  expect(normalize({ [first]: {} })).toEqual(normalize({ [second]: {} }))
  expect(normalize({ [first]: {} })).not.toEqual(normalize({ [first]: {}, [second]: {} }))
})

test("in a final state, a Service's IP stands for the Service", () => {
  const normalize = (clusterIP: string) => {
    const cluster = run((_, { external }) => void external(storage).create(`${clusterIP}:80`))
    cluster.apply({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'web' },
      spec: { clusterIP, ports: [{ port: 80 }] },
    })
    return normalizeClusterState(cluster, [], ['ExternalSystem'])
  }
  expect(normalize('10.96.0.50')).toEqual(normalize('10.96.0.51'))
})

test('a search finds a wrong IP', () => {
  const options = toOptions((_, { external }) => {
    try {
      external(storage).create('192.0.2.1')
    } catch (error) {
      if ((error as ExternalCallError).code !== 500) throw error
      external(storage).create('192.0.2.2')
    }
  })
  const publish = scenario('publish', options, ({ apply, runUntil }) => {
    apply(bucket())
    runUntil((c) => listBuckets(c).length > 0)
  })
  const { failures } = exploreFaults(publish, { faults: ['fail-request'], depth: 1, within: '10s' })
  expect(failures).toMatchObject([{ object: 'ExternalSystem/storage' }])
})

const swallowErrors: Reconcile = (object, context) => {
  try {
    createIfMissing(object, context)
  } catch {}
}
test.each([
  ['repeats a call', createOnce, ['crash', 'fail-request', 'lose-response']],
  ['ignores an error', swallowErrors, ['fail-request', 'lose-response']],
  ['is correct', createIfMissing, []],
])('a search of a controller that %s', (_, reconcile, kinds) => {
  const provision = scenario('provision', toOptions(reconcile), ({ apply, runUntil }) => {
    apply(bucket())
    runUntil((c) => c.exists('buckets', 'one'))
  })
  const faults = ['crash', 'lose-response', 'fail-request'] as const
  const verdict = exploreFaults(provision, { faults, depth: 1, within: '10s' })
  expect(
    verdict.failures.flatMap(({ exposedBy = [], object }) => exposedBy.map((kind) => [kind, object])).sort(),
  ).toEqual(kinds.map((kind) => [kind, 'ExternalSystem/storage']))
  expect(verdict.status).toBe(kinds.length === 0 ? 'passed' : 'failed')
  expect(verdict.coverage.exhausted).toBe(true)
})
