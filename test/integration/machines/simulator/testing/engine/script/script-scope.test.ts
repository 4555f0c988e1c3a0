import { expect, test } from 'vitest'
import { type AnyActorRef, createMachine } from 'xstate'
import { MATCHER } from '#cli/library/vitest/front-end'
import { createCluster } from '#cluster/create'
import { runModel } from '#machines/testing'
import { withEventDeliveryMetadata } from '#runtime/actor/with-delivery'
import { runTest } from '#testing/engine/run'
import { runScenario, type ScenarioBody, scenario } from '#testing/scenario/scenario'

const RealDate = Date
const OPTIONS = { nodes: 0 }
const run = (body: ScenarioBody) => runScenario(scenario('clock', OPTIONS, body))
const isDateReal = (): boolean => Math.abs(Date.now() - RealDate.now()) < 1_000

test('a script has the Date of its machines, also after their steps, and no other global', () => {
  const listOthers = () => [setTimeout, setInterval, Math.random, performance.now, crypto.randomUUID]
  const others = listOthers()
  const verdict = run(({ cluster, assert, always }) => {
    const actor = cluster.spawn(createMachine({ context: () => ({ startMs: Date.now() }) }))
    assert(Date.now() === actor.getSnapshot().context.startMs && new Date().constructor === Date)
    expect(listOthers()).toEqual(others)
    // This one is also evaluated after the script has returned.
    always('Date follows the cluster', (c) => Date.now() === Math.floor(c.options.epochMs + c.now))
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
    lagsMs.add(Math.floor(options.epochMs + now) - Date.now()).size > 0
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
