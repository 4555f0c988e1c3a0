import { describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { WaitOptions } from '#runtime/cluster/waits/waiting'
import { runModel } from '#runtime/public-api/testing'
import { runTest, type TestRun } from '#runtime/testing/engine/run'
import { formatDiagnostics, judge, type Verdict } from '#runtime/testing/engine/verdict'

const booted = createCluster({ apiOnly: true })
const machine = createMachine({ initial: 'on', states: { on: {} } })
const runScript = (script: (run: TestRun) => void) => judge([runTest(booted.fork(), script).result])
const summarize = (verdict: Verdict): string => `${verdict.status} ${formatDiagnostics(verdict)}`

/** The time of a system, in milliseconds since the wait began. */
interface Time {
  now(): number
  block(durationMs: number): void
}
type TimedCondition = (time: Time) => boolean
type State = WaitOptions & { readonly condition: TimedCondition }

const toTime = (c: Cluster): Time => ({ now: () => c.now - booted.now, block: (durationMs) => c.clock.run(durationMs) })

/** Like a client that retries, it always returns true, but only once the present one of `lapses` is over. */
const waitOut =
  (...lapses: readonly (readonly [fromMs: number, toMs: number])[]): TimedCondition =>
  ({ now, block }) => {
    const [, toMs = 0] = lapses.find(([from, to]) => now() >= from && now() < to) ?? []
    block(Math.max(100, toMs - now()))
    return true
  }

const failSlowly =
  (fromMs: number, toMs: number): TimedCondition =>
  (time) => {
    const isTrue = time.now() < fromMs || time.now() >= toMs
    return waitOut([fromMs, toMs])(time) && isTrue
  }

const toStates = <S>(states: Record<string, State>, getTime: (system: S) => Time) =>
  Object.fromEntries(
    Object.entries(states).map(([key, state]) => [
      key,
      { ...state, condition: (system: S) => state.condition(getTime(system)) },
    ]),
  )

const runSimulated = (states: Record<string, State>, model = machine) =>
  runModel({ machine: model, events: {}, setup: () => booted.fork(), states: toStates(states, toTime), lookAhead: 0 })

function runExternal(states: Record<string, State>): Promise<Verdict> {
  let nowMs = 0
  const time: Time = { now: () => nowMs, block: (durationMs) => void (nowMs += durationMs) }
  const clock = { now: time.now, sleep: async (durationMs: number) => time.block(durationMs) }
  return runModel({ machine, events: {}, setup: () => ({ clock }), states: toStates(states, () => time) })
}

const runEventually = async ({ condition, ...wait }: State) =>
  runScript((run) => run.conditions.eventually('on', (c) => condition(toTime(c)), wait))

type Wait = [string, (state: State) => Promise<Verdict>]
const WAITS_WITH_WINDOW: Wait[] = [
  ['eventually', runEventually],
  ['a state', (on) => runSimulated({ on })],
  ['a state of another system', (on) => runExternal({ on })],
]
const RUN_UNTIL: Wait = [
  'runUntil',
  async ({ condition, within }) => runScript((run) => run.cluster.runUntil((c) => condition(toTime(c)), { within })),
]

describe.each([...WAITS_WITH_WINDOW, RUN_UNTIL])('the limit of %s', (_, check) => {
  const wait = { within: '5s', stableFor: 0 } as const

  test.each([
    [6_000, /^passed/],
    [6_001, /^failed.*not within 5s(?!: the condition became).*returned true only after 6s, from a call that took 6s/s],
  ])('includes a call that returns after %i ms', async (endMs, expected) => {
    expect(summarize(await check({ ...wait, condition: waitOut([0, endMs]) }))).toMatch(expected)
  })

  test('is not met by a quick call after a slow one that was false', async () => {
    const condition: TimedCondition = (time) => time.now() > 0 || !waitOut([0, 8_000])(time)
    expect((await check({ ...wait, condition })).status).toBe('failed')
  })
})

test('runUntil does not report a late result for a condition that is true only while it is explained', () => {
  const cluster = booted.fork()
  const earlier = cluster.get('namespace', 'default')
  const wait = () => cluster.runUntil((c) => c.get('namespace', 'default') !== earlier, { within: '1s' })
  expect(wait).toThrow(/^not within 1s(?!.*returned true)/s)
})

describe.each(WAITS_WITH_WINDOW)('the window of %s', (_, check) => {
  const wait = { within: '8s', stableFor: '4s' } as const

  test.each<[string, TimedCondition, RegExp]>([
    ['goes on through a slow call that ends after the limit', waitOut([2_000, 10_000]), /^passed/],
    ['restarts after a slow call that is false', failSlowly(2_000, 7_000), /^passed/],
    ['cannot restart after the limit', failSlowly(2_000, 10_000), /^failed.*did not stay true/s],
    [
      'holds if only false calls are quick',
      (time) => time.now() > 500 && waitOut([0, time.now() + 3_000])(time),
      /^passed/,
    ],
    [
      'holds if the calls become slower',
      (time) => time.now() < 500 || waitOut([0, time.now() + 1_500])(time),
      /^passed/,
    ],
    ['holds if every call is slow', (time) => waitOut([0, time.now() + 3_000])(time), /^passed/],
  ])('%s', async (_name, condition, expected) => {
    expect(summarize(await check({ ...wait, condition }))).toMatch(expected)
  })
})

describe('the window of a condition that sends requests', () => {
  const LONG = { timeout: '5s' } as const
  const served = createCluster({ nodes: 1, images: [{ image: 'slow', requestTime: '2s' }] })
  for (const name of ['quick', 'slow']) served.kubectl(`run ${name} --image=${name} --port=80 --expose`)
  served.kubectl('run client --image=busybox -- sleep 99999')
  served.waitForReady({ stableFor: '5s' })

  /** Every second call sends its requests to the slow pod. */
  function judgeRequests(send: (c: Cluster, host: string) => boolean): string {
    let calls = 0
    const isAnswered = (c: Cluster): boolean => send(c, calls++ % 2 === 0 ? 'quick' : 'slow')
    const { result } = runTest(served.fork(), ({ conditions }) => {
      conditions.eventually('another is called meanwhile', (c) => c.pod('quick').ready, { stableFor: '15s' })
      conditions.eventually('it answers', isAnswered, { within: '5s', stableFor: '10s' })
    })
    return summarize(judge([result]))
  }

  test('does not restart when responses are slow', () => {
    const sendTwice = (c: Cluster, host: string) => [1, 2].every(() => c.request(`http://${host}`, LONG).status === 200)
    expect(judgeRequests(sendTwice)).toMatch(/^passed/)
  })

  test('does not restart when failures are slow', () => {
    const failTwice = (c: Cluster, host: string) => {
      const timeout = host === 'slow' ? '1500ms' : '100ms'
      return [1, 2].every(() => c.request('http://slow', { timeout }).failure !== undefined)
    }
    expect(judgeRequests(failTwice)).toMatch(/^passed/)
  })

  test('does not restart when a command in a container is slow', () => {
    const download = (c: Cluster, host: string) => c.exec('client', `wget -q -T 5 -O- http://${host}`).exitCode === 0
    expect(judgeRequests(download)).toMatch(/^passed/)
  })

  test('restarts when a request fails, unless the condition itself retries', () => {
    const send = (c: Cluster, host: string) => c.request(`http://${host}`, { timeout: '1500ms' }).status === 200
    expect(judgeRequests(send)).toMatch(/did not stay true/)
    expect(judgeRequests((c, host) => send(c, host) || send(c, 'quick'))).toMatch(/^passed/)
  })
})

describe('while one condition blocks', () => {
  const slow = { condition: waitOut([0, 8_000]), stableFor: 0 }

  test.each([
    [2_000, 'passed'],
    [5_000, 'failed'],
  ])('another state that is true after %i ms keeps its own limit', async (fromMs, status) => {
    const quick: State = { condition: ({ now }) => now() >= fromMs, within: '3s', stableFor: 0 }
    expect((await runSimulated({ on: slow, '*': quick })).status).toBe(status)
    expect((await runSimulated({ on: quick, '*': slow })).status).toBe(status)
  })

  test('a state that was true before it must still be true afterwards', async () => {
    const on: State = { condition: (time) => waitOut()(time) && time.now() < 2_000, within: '3s', stableFor: 0 }
    expect((await runSimulated({ on, '*': slow })).status).toBe('failed')
    expect((await runExternal({ on, '*': slow })).status).toBe('failed')
  })

  test.each([
    [2_000, 'failed'],
    [5_000, 'passed'],
  ])('an earlier eventually that lapses after %i ms is judged by its own window', (lapseMs, status) => {
    const verdict = runScript(({ conditions }) => {
      const isOutsideLapse = ({ now }: Time): boolean => now() < lapseMs || now() > lapseMs + 1_000
      conditions.eventually('quick', (c) => isOutsideLapse(toTime(c)), { within: '1s', stableFor: '4s' })
      conditions.eventually('slow', (c) => slow.condition(toTime(c)), { stableFor: 0 })
    })
    expect(verdict.status).toBe(status)
  })
})

test.each([
  [20_000, /^passed/],
  [40_000, /^failed.*"done" became true after 4/s],
])("a timer's target that blocks for %i ms is reached when it returns", async (endMs, expected) => {
  const timed = createMachine({ initial: 'on', states: { on: { after: { 20000: 'done' } }, done: {} } })
  const done = { condition: waitOut([0, endMs]), stableFor: 0 }
  const on = { condition: ({ now }: Time) => now() < endMs, stableFor: 0 }
  expect(summarize(await runSimulated({ on, done }, timed))).toMatch(expected)
})

describe("a timer's state whose condition blocks", () => {
  const timed = createMachine({ initial: 'on', states: { on: { after: { 60000: 'done' } }, done: {} } })
  const done = { condition: ({ now }: Time) => now() >= 60_000, stableFor: 0 }
  const runWith = async (condition: TimedCondition) =>
    summarize(await runSimulated({ on: { condition, stableFor: 0 }, done }, timed))

  test.each([
    [35_000, /^failed.*the state ended after 37s/s],
    [60_000, /^passed/],
  ])('has ended when a false call returns, at %i ms', async (endMs, expected) => {
    expect(await runWith((time) => waitOut([30_000, endMs])(time) && time.now() < endMs)).toMatch(expected)
  })

  test('lasts through a slow call that is true', async () => {
    expect(await runWith((time) => waitOut([30_000, 40_000])(time) && time.now() < 60_000)).toMatch(/^passed/)
  })
})
