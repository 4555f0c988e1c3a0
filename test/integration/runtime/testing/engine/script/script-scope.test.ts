import { bufferTime, debounceTime, delay, firstValueFrom, interval, timer } from 'rxjs'
import { AsyncAction } from 'rxjs/internal/scheduler/AsyncAction'
import { AsyncScheduler } from 'rxjs/internal/scheduler/AsyncScheduler'
import { expect, test } from 'vitest'
import { type AnyActorRef, createMachine } from 'xstate'
import { withEventDeliveryMetadata } from '#actor-model/with-delivery'
import { MATCHER } from '#cli/public-api/vitest/front-end'
import { createCluster, listSchedulingAttempts } from '#runtime/cluster/create'
import { defineController, defineExternalSystem } from '#runtime/public-api/index'
import { runModel } from '#runtime/public-api/testing'
import { runTest, type TestRun } from '#runtime/testing/engine/run'
import { judge } from '#runtime/testing/engine/verdict'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'

const RealDate = Date
const realNow = Date.now
const OPTIONS = { nodes: 0 }
const run = (body: ScenarioBody) => runScenario(scenario('clock', OPTIONS, body))
const isDateReal = (): boolean => Math.abs(Date.now() - realNow()) < 1_000

test('a script has the Date of its machines, also after their steps, and the real randomness and stopwatch', () => {
  const listOthers = () => [Math.random, performance.now, crypto.randomUUID]
  const others = listOthers()
  const verdict = run(({ cluster, assert, always }) => {
    const actor = cluster.spawn(createMachine({ context: () => ({ startMs: Date.now() }) }))
    assert(Date.now() === actor.getSnapshot().context.startMs && new Date().constructor === Date)
    expect(listOthers()).toEqual(others)
    // This one is also evaluated after the script has returned.
    always('Date follows the cluster', (c) => Date.now() === Math.floor(c.options.epoch + c.now))
    cluster.run('2s')
  })
  expect(verdict).toMatchObject({ status: 'passed', failures: [] })
  expect([Date, new Date().constructor]).toEqual([RealDate, RealDate])
})

test('Date is restored when a script throws', () => {
  expect(() =>
    run(() => {
      throw new ReferenceError('typo')
    }),
  ).toThrow('typo')
  expect(Date).toBe(RealDate)
})

test('a condition that reads Date keeps idle time from being skipped past it', () => {
  let lateMs = Number.NaN
  run(({ runUntil }) => {
    const endMs = Date.now() + 120_000
    runUntil(() => Date.now() >= endMs)
    lateMs = Date.now() - endMs
  })
  expect(lateMs).toBeLessThan(1_000)
})

test('Date is real in a built-in step, with a peer, and in a matcher', () => {
  const seen: boolean[] = []
  run(({ cluster }) => {
    seen.push(isDateReal(), withEventDeliveryMetadata({} as never, isDateReal))
    cluster.clock.peer = { synchronize: () => false, awaitLateWork: () => false }
    seen.push(isDateReal())
  })
  runTest(createCluster(OPTIONS), () => seen.push(isDateReal()), {}, MATCHER)
  expect(seen).toEqual([false, true, true, true])
})

test('a model on a cluster has its time from setup on', async () => {
  const lagsMs = new Set<number>()
  const note = ({ options, now }: ReturnType<typeof createCluster>) =>
    lagsMs.add(Math.floor(options.epoch + now) - Date.now()).size > 0
  await runModel({
    machine: createMachine({ initial: 'idle', states: { idle: { on: { go: 'gone' } }, gone: {} } }),
    setup() {
      const cluster = createCluster(OPTIONS)
      cluster.run('1s')
      note(cluster)
      return cluster
    },
    events: { go: note },
    states: { '*': note },
    lookAhead: 0,
  })
  expect([...lagsMs]).toEqual([0])
})

test('a script ends with the refusal of a late send, even if a listener catches it', () => {
  const body: ScenarioBody = ({ cluster }) => {
    const listeners: AnyActorRef[] = []
    cluster.spawn(createMachine({ entry: ({ self }) => void listeners.push(self) }))
    expect(() => listeners[0]?.send({ type: 'late' })).toThrow('outside')
  }
  expect(() => run(body)).toThrow('was used outside an action or guard')
})

test('a script that stubs and restores Date.now leaves the real function alone', () => {
  run(() => {
    const original = Date.now
    Date.now = () => 5
    Date.now = original
  })
  expect(Date.now).toBe(realNow)
})

const WEBHOOK = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: { name: clock }
webhooks:
  - name: clock.example.com
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig: { url: 'https://clock.example.com' }
    rules: [{ apiGroups: [''], apiVersions: [v1], resources: [secrets], operations: [CREATE] }]`

test('the functions that a cluster calls have its Date, even in a plain test', () => {
  const seen = new Set<string>()
  const note = <T>(name: string, result: T): T => {
    seen.add(`${name} ${new Date().toISOString().slice(0, 13)}`)
    return result
  }
  const vault = defineExternalSystem({ name: 'vault', state: {}, calls: { read: () => note('call', { result: 1 }) } })
  const controller = defineController({
    for: 'secrets',
    watches: { pods: () => note('watches', []) },
    reconcile: (_, { external }) => void note('reconcile', external(vault).read()),
  })
  const cluster = createCluster({
    nodes: 1,
    controllers: [controller],
    externalSystems: [vault],
    schedulerPlugins: [{ name: 'Clock', filter: () => note('plugin', undefined) }],
    webhooks: { admission: { 'clock.example.com': () => note('webhook', { allowed: true }) } },
  })
  cluster.apply(WEBHOOK)
  cluster.kubectl('run web --image=nginx')
  cluster.run('2s')
  cluster.kubectl('create secret generic key')
  cluster.run('2s')
  cluster.explainScheduling('pod/web')
  listSchedulingAttempts(cluster, 'pod/web')
  const names = ['call', 'plugin', 'reconcile', 'watches', 'webhook']
  expect([...seen].sort()).toEqual(names.map((name) => `${name} 2026-01-01T00`))
})

test('the pipes of a plain test follow their own fork, and other timers the real clock', async () => {
  const left = createCluster(OPTIONS)
  const seen: string[] = []
  for (const [name, cluster] of Object.entries({ left, right: left.fork() })) {
    const secrets$ = cluster.watch$('secrets', { namespace: 'default' })
    secrets$.pipe(delay(2_000)).subscribe(() => seen.push(`${name} delay`))
    secrets$.pipe(bufferTime(3_000)).subscribe(() => seen.push(`${name} buffer`))
    cluster.trace$.pipe(bufferTime(4_000)).subscribe(() => seen.push(`${name} trace`))
    cluster.kubectl('create secret generic key')
  }
  left.run('5s')
  expect(seen).toEqual(['left delay', 'left buffer', 'left trace'])
  expect(await firstValueFrom(timer(1))).toBe(0)
})

test('a pipe has the real clock if its cluster has a peer', async () => {
  const cluster = createCluster(OPTIONS)
  cluster.clock.peer = { synchronize: () => false, awaitLateWork: () => false }
  expect(await firstValueFrom(cluster.watch$('namespaces').pipe(debounceTime(1)))).toMatchObject({ type: 'ADDED' })
})

test('the scheduler of a second copy of RxJS is refused, even if the subscriber ignores errors', () => {
  const delayed$ = createCluster(OPTIONS)
    .watch$('namespaces')
    .pipe(delay(1, new AsyncScheduler(AsyncAction)))
  expect(() => delayed$.subscribe({ error: () => undefined })).toThrow('two copies of rxjs')
})

test.for([
  ['by default', {}, 'failed'],
  ['within its limit', { lookAhead: '3h' }, 'failed'],
  ['but not beyond its limit', { lookAhead: '1h' }, 'passed'],
] as const)('the look-ahead sees what an RxJS timer does for a second, %s', ([, options, status]) => {
  const script = ({ conditions }: TestRun) => {
    let hasLapsed = false
    conditions.always('it never lapses', () => !hasLapsed)
    timer(7_200_000).subscribe(() => (hasLapsed = true))
    timer(7_201_000).subscribe(() => (hasLapsed = false))
  }
  expect(judge([runTest(createCluster(OPTIONS), script, options).result]).status).toBe(status)
})

test.for([4_100, 600_000])('a wait sees what an RxJS timer does for a millisecond after %i ms', (delayMs) => {
  const verdict = run(({ always, cluster }) => {
    let hasLapsed = false
    always('it never lapses', () => !hasLapsed)
    timer(delayMs).subscribe(() => (hasLapsed = true))
    timer(delayMs + 1).subscribe(() => (hasLapsed = false))
    cluster.run('20m')
  })
  expect(verdict.status).toBe('failed')
})

test('an interval ends the look-ahead through its budget, without a warning', () => {
  let ticks = 0
  const verdict = run(({ always }) => {
    always('the namespace exists', (c) => c.exists('namespaces', 'default'))
    interval(5).subscribe(() => ticks++)
  })
  expect(verdict).toMatchObject({ status: 'passed', warnings: [] })
  expect(ticks * 5).toBeGreaterThanOrEqual(600_000)
  expect(ticks * 5).toBeLessThan(900_000)
})
