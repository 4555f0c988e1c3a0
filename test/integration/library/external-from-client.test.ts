/** Calls of an external system from the function of `fromClient`. */

import { expect, expectTypeOf, test } from 'vitest'
import { type AnyActorLogic, assign, createMachine } from 'xstate'
import {
  createCluster,
  defineExternalSystem,
  ExternalCallError,
  type Fault,
  fromClient,
  scenario,
} from '#runtime/public-api/index'
import { checkScenario, exploreFaults, formatDiagnostics, runScenario } from '#runtime/public-api/testing'

const storage = defineExternalSystem({
  name: 'storage',
  state: { buckets: [] as string[] },
  calls: {
    create: (state, name: string) => ({ state: { buckets: [...state.buckets, name] }, result: name }),
    has: (state, name: string) => ({ result: state.buckets.includes(name) }),
    exceed(): never {
      throw new Error('over quota')
    },
  },
})
const OPTIONS = { nodes: 0, externalSystems: [storage] }
const booted = createCluster(OPTIONS)

const createProvisioner = (src: AnyActorLogic, afterError = 'backingOff') =>
  createMachine({
    id: 'provisioner',
    context: { error: undefined as unknown },
    initial: 'creating',
    states: {
      creating: {
        invoke: {
          src,
          onDone: 'ready',
          onError: { target: afterError, reenter: true, actions: assign({ error: ({ event }) => event.error }) },
        },
      },
      backingOff: { after: { 5000: 'creating' } },
      ready: {},
    },
  })

const create = fromClient((_client, _input, { external }) => external(storage).create('photos'))
const exceed = fromClient((_client, _input, { external }) => external(storage).exceed())
const createIfMissing = fromClient((_client, _input, { external }) => {
  if (!external(storage).has('photos')) external(storage).create('photos')
})

const provision = (src: AnyActorLogic, afterError?: string) =>
  scenario('provision', OPTIONS, ({ cluster, run, always, eventually }) => {
    always('there is at most one bucket', (c) => c.external(storage).state.buckets.length <= 1)
    cluster.spawn(createProvisioner(src, afterError))
    run('8s')
    eventually('the bucket exists', (c) => c.external(storage).state.buckets.length > 0)
  })

test('a call is executed once, although the function runs again after each later response', () => {
  const cluster = booted.fork()
  const record = fromClient((client, _input, { external }) => {
    const name = external(storage).create('photos')
    expectTypeOf(name).toEqualTypeOf<string>()
    client.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: 'default' } })
    external(storage).create('videos')
  })
  cluster.spawn(createProvisioner(record))
  cluster.run('2s')
  expect(cluster.external(storage).state.buckets).toEqual(['photos', 'videos'])
  expect(cluster.exists('configmap', 'photos')).toBe(true)
})

test.each<[string, AnyActorLogic, Fault[], unknown]>([
  ['what the system throws', exceed, [], new Error('over quota')],
  ['a rejection', create, [{ kind: 'fail-request', system: 'storage', status: 503 }], expect.any(ExternalCallError)],
  ['a lost response', create, [{ kind: 'lose-response', system: 'storage' }], expect.any(ExternalCallError)],
])('onError gets %s', (_, src, faults, error) => {
  const cluster = booted.fork()
  for (const fault of faults) cluster.faults.inject(fault)
  const actor = cluster.spawn(createProvisioner(src))
  cluster.run('2s')
  expect(actor.getSnapshot().context.error).toEqual(error)
})

test('a system that the cluster lacks is a mistake, and no outage', () => {
  const cluster = createCluster({ nodes: 0 })
  expect(() => {
    cluster.spawn(createProvisioner(create))
    cluster.run('2s')
  }).toThrow(/fromClient at .*no external system "storage"; add it to the externalSystems option/)
})

test('a system that only a machine calls counts as used', () => {
  expect(runScenario(provision(create))).toMatchObject({ status: 'passed', warnings: [] })
})

test('a call that always throws gets a warning, and a retry without a delay ends the test', () => {
  const wait = (afterError?: string) =>
    scenario('wait', OPTIONS, ({ cluster, run, assert }) => {
      cluster.spawn(createProvisioner(exceed, afterError))
      run(afterError ? '10m' : '10s')
      assert.ok(true)
    })
  expect(formatDiagnostics(runScenario(wait(), { lookAhead: 0 }))).toMatch(/Every call .* failed.*over quota/)
  expect(formatDiagnostics(runScenario(wait('creating'), { lookAhead: 0 }))).toContain('in a row without a pause')
})

const LIMITS = { lookAhead: 0, stableFor: '1s' } as const

test.each([
  ['default', (src: AnyActorLogic) => checkScenario(provision(src), { ...LIMITS, seeds: 1, budget: 5 })],
  ['systematic', (src: AnyActorLogic) => exploreFaults(provision(src), { ...LIMITS, faults: 'default', budget: 5 })],
])('the %s search finds a call that is unsafe to repeat', (_, search) => {
  expect(search(create).failures[0]).toMatchObject({
    property: 'there is at most one bucket',
    faults: [expect.anything()],
  })
  const fixed = search(createIfMissing)
  expect(fixed.status, formatDiagnostics(fixed)).toBe('passed')
})
