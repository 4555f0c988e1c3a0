import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { runKubectl } from '#runtime/cluster/commands/run-kubectl'
import { createCluster } from '#runtime/cluster/create'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { checkScenario } from '#runtime/testing/search/seeds'

const base = createCluster({ nodes: 1 })
const report = (body: ScenarioBody) =>
  formatDiagnostics(runScenario(scenario('test', {}, body), { cluster: base.fork(), stableFor: 0, lookAhead: 0 }))

const account = createMachine({
  id: 'account',
  initial: 'open',
  states: { open: { after: { 5000: 'due' } }, due: { after: { 1: 'late' } }, late: { after: { 1: 'paid' } }, paid: {} },
})
const bank = createMachine({ id: 'bank', invoke: { id: 'account', src: account } })

test.each([account, bank])('a condition sees a state that lasts 1 ms in $id', (machine) => {
  const text = report(({ cluster, always, run }) => {
    cluster.spawn(machine)
    const [actor] = cluster.actors({ machine: account })
    always('never late', () => !actor?.getSnapshot().matches('late'))
    run('6s')
  })
  expect(text).toMatch(
    /FAIL.*never late.*\n +It read: +actor \S+: state = late\n +Actors: +the last states .* → late [^→]*$/,
  )
})

test('a reference to a child has no src', () => {
  const seen: unknown[] = []
  const cluster = base.fork()
  cluster.spawn(
    createMachine({
      invoke: { id: 'account', src: account },
      after: { 1: { actions: ({ self }) => void seen.push(self.getSnapshot().children['account']) } },
    }),
  )
  cluster.run(10)
  expect(seen).toMatchObject([{ id: 'account' }])
  expect(seen[0]).not.toHaveProperty('src')
})

test('a failure names the stopped actors, whether or not the condition reads them', () => {
  const text = report(({ cluster, eventually }) => {
    const actor = cluster.spawn(account, { host: 'node-1' })
    cluster.spawn(bank, { host: 'node-1' })
    cluster.spawn(bank).stop()
    cluster.faults.inject({ kind: 'power', host: 'node-1', duration: '1s' })
    eventually('paid', () => actor.getSnapshot().matches('paid'), { within: '2s' })
  })
  expect(text).toContain('actor account/node-1: stopped')
  expect(text).toMatch(
    /Actors: +account\/node-1 is down.*\n +bank\/node-1 is down.*\n +bank\/workstation was ended by stop/,
  )
})

const paysInTime = scenario('pays in time', { nodes: 1 }, ({ cluster, run, assert }) => {
  const actor = cluster.spawn(account)
  run('6s')
  assert.equal(actor.getSnapshot().value, 'paid')
})
const options = { every: '1s', stableFor: 0, lookAhead: 0 } as const

test('a random pause hits an actor that the body spawns, and the failure is reproduced', () => {
  const verdict = checkScenario(paysInTime, { ...options, faults: ['pause'] })
  expect(verdict.failures[0]?.faults).toMatchObject([{ kind: 'pause', process: 'account/workstation' }])
  expect(formatDiagnostics(verdict)).not.toContain('did not recur')
})

test.each(['crash', 'restart'] as const)(
  'a random %s hits the actor, and the report does not suggest standIn',
  (kind) => {
    const verdict = checkScenario(paysInTime, { ...options, faults: [kind] })
    expect(verdict.failures[0]?.faults).toMatchObject([{ kind, process: 'account/workstation' }])
    expect(formatDiagnostics(verdict)).toMatch(/ account has restarted once\. .* and events\.$/m)
  },
)

test.each(['snapshot', 'pod'])('spawn suggests no unrelated option for %s', (name) => {
  expect(() => base.spawn(account, { [name]: 'x' })).toThrow(`${name}: unknown field. Choose from host, id,`)
})

test('an exception in an actor is reported with its source line', () => {
  const fail = () => {
    throw new Error('no funds')
  }
  const text = report(({ cluster, run }) => {
    cluster.spawn(createMachine({ id: 'payer', after: { 1000: { actions: fail } } }))
    run('2s')
  })
  expect(text).toMatch(/actor payer\/workstation \(payer\) crashed on the event xstate.after.1000.payer: no funds/)
  expect(text).toMatch(/thrown at spawned-actors.test.ts:\d+/)
  expect(text).not.toContain('delivery')
})

test.each([
  [{ kind: 'partition', from: 'node-1' }, 'i/o timeout'],
  [{ kind: 'power', host: 'cp-1' }, 'i/o timeout'],
  [{ kind: 'pause', process: 'kube-apiserver/cp-1' }, 'TLS handshake timeout'],
  [{ kind: 'stop', process: 'kube-apiserver/cp-1' }, 'was refused'],
] as const)('runKubectl tells a timeout from a refusal: %o', (fault, message) => {
  const cluster = base.fork()
  cluster.faults.inject(fault)
  cluster.run('1s')
  cluster.spawn(createMachine({ id: 'reader', invoke: { src: runKubectl, input: 'get nodes' } }), { host: 'node-1' })
  expect(() => cluster.run('40s')).toThrow(message)
})

test("a user's fork freezes the contexts of spawned machines, and the simulator's own does not", () => {
  const cluster = createCluster({ nodes: 0, ready: false })
  const counter = { current: 0 }
  cluster.spawn(createMachine({ context: { counter } }))
  cluster.forkUnfrozen()
  expect(Object.isFrozen(counter)).toBe(false)
  cluster.fork()
  expect(Object.isFrozen(counter)).toBe(true)
})

test('a rewind refuses to mutate a literal context a second time', () => {
  const cluster = createCluster({ nodes: 0, ready: false })
  const items: number[] = []
  cluster.spawn(
    createMachine({ context: { items }, after: { 1: { actions: ({ context }) => context.items.push(1) } } }),
  )
  cluster.run(10)
  expect(() => cluster.rewind('-5ms')).toThrow('mutates the context')
  expect(items).toEqual([1])
})
