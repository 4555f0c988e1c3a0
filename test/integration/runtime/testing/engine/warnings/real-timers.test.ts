import { promisify } from 'node:util'
import { take, timer } from 'rxjs'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { runModel } from '#runtime/public-api/testing'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import { deployed, runBody } from '../fixtures.ts'

const doNothing = (): void => undefined
const setTimer = (): void => clearTimeout(setTimeout(doNothing, 5_000))
const setRepeatingTimer = (): void => clearInterval(setInterval(doNothing, 5_000))
const subscribe = (cluster: Cluster): void => void cluster.watch$('secrets').subscribe(setTimer)

function listWarnings(body: ScenarioBody): string[] {
  const { status, warnings } = runBody((context) => {
    body(context)
    context.kubectl('create secret generic key')
    context.run('1s')
    context.assert(true)
  })
  expect(status).toBe('passed')
  return warnings.map(({ id }) => id)
}

test.each<[string, string, ScenarioBody]>([
  ['setTimeout', 'a scenario', setTimer],
  ['setInterval', 'a scenario', setRepeatingTimer],
  ['setImmediate', 'a scenario', () => clearImmediate(setImmediate(doNothing))],
  ['setTimeout', 'a subscriber', ({ cluster }) => subscribe(cluster)],
  ['setInterval', 'a subscriber', ({ cluster }) => void cluster.watch$('secrets').subscribe(setRepeatingTimer)],
  ['setTimeout', 'a callback of RxJS', () => void timer(10).subscribe(setTimer)],
])('%s in %s gets a warning', (name, _, body) => {
  expect(listWarnings(body)).toEqual([`unused-code:${name}`])
})

test('a timer of RxJS gets none, and neither does a scenario in real time', () => {
  expect(listWarnings(() => void timer(10).subscribe(doNothing))).toEqual([])
  const inRealTime: ScenarioBody = ({ cluster }) => {
    cluster.clock.peer = { synchronize: () => false, awaitLateWork: () => false }
    setTimer()
    subscribe(cluster)
  }
  expect(listWarnings(inRealTime)).toEqual([])
})

test('the timer stays real, and the globals are restored', async () => {
  const globals = [setTimeout, setInterval, setImmediate]
  const sleep = promisify(setTimeout)
  await new Promise((resolve) =>
    listWarnings(() => {
      expect(promisify(setTimeout)).toBe(sleep)
      setTimeout(resolve)
    }),
  )
  expect([setTimeout, setInterval, setImmediate]).toEqual(globals)
})

const sleep = () => new Promise((resolve) => setTimeout(resolve))

const wait = async (): Promise<void> => void (await sleep())

test.each<[string, ScenarioBody]>([
  ['a watch', ({ cluster }) => void cluster.watch$('secrets').subscribe(wait)],
  ['a pipe', ({ cluster }) => void cluster.watch$('secrets').pipe(take(1)).subscribe({ complete: wait })],
  ['an actor', ({ cluster }) => void cluster.actor('apiserver').subscribe(wait)],
])('an async subscriber of %s gets no warning', (_, body) => {
  expect(listWarnings(body)).toEqual([])
})

test.each<[string, (cluster: Cluster) => unknown, string[]]>([
  ['a synchronous action', setTimer, ['unused-code:setTimeout']],
  ['a subscriber', subscribe, ['unused-code:setTimeout']],
  ['an async action', async () => void (await sleep()), []],
  ['an action that returns a promise', sleep, []],
])('in a model, a timer of %s', async (_, prepare, ids) => {
  const { status, warnings } = await runModel({
    machine: createMachine({ initial: 'before', states: { before: { on: { go: 'after' } }, after: {} } }),
    setup: () => deployed.fork(),
    events: {
      go(cluster) {
        const result = prepare(cluster)
        cluster.kubectl('create secret generic key')
        return result
      },
    },
    states: { '*': (c, { value }) => c.exists('secret', 'key') === (value === 'after') },
    stableFor: 0,
    lookAhead: 0,
  })
  expect([status, warnings.map(({ id }) => id)]).toEqual(['passed', ids])
})

const runOneStep = (inEveryState: () => void) =>
  runModel({
    machine: createMachine({ initial: 'before', states: { before: { on: { go: 'after' } }, after: {} } }),
    setup: () => deployed.fork(),
    events: { go: (cluster) => cluster.kubectl('create secret generic key') },
    states: {
      '*'(cluster, { value }) {
        inEveryState()
        return cluster.exists('secret', 'key') === (value === 'after')
      },
    },
    stableFor: '1s',
    lookAhead: 0,
  })

test("a model's conditions share the wrapped timer functions, which are restored afterwards", async () => {
  const original = setTimeout
  const seen: unknown[] = []
  await runOneStep(() => void seen.push(setTimeout))
  expect(new Set(seen).size).toBeLessThan(seen.length)
  expect(setTimeout).toBe(original)
})

test("a timer of a model's condition is noticed after the global function has been replaced", async () => {
  onTestFinished(() => void vi.unstubAllGlobals())
  // This makes vitest restore the real function, and not a wrapper of it.
  vi.stubGlobal('setInterval', setInterval)
  let calls = 0
  const { warnings } = await runOneStep(() => {
    calls++
    if (calls === 1) vi.stubGlobal('setInterval', doNothing)
    if (calls === 2) setInterval(doNothing, 5_000)
  })
  expect(warnings.map(({ id }) => id)).toEqual(['unused-code:setInterval'])
})
