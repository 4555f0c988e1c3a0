import strict from 'node:assert/strict'
import { chai, describe, expect, expectTypeOf, test } from 'vitest'
import { createMachine, type SnapshotFrom } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { passes, UsageError } from '#runtime/public-api/index'
import { runModel } from '#runtime/public-api/testing'
import { runTest, type TestRun } from '#runtime/testing/engine/run'
import { judge } from '#runtime/testing/engine/verdict'

const booted = createCluster({ nodes: 1 })
const laterMs = booted.now + 1_000
const options = { within: '2s', stableFor: '2s', lookAhead: 0 } as const
const runScript = (script: (run: TestRun) => void) => judge([runTest(booted.fork(), script, options).result])

describe('a block that throws', () => {
  const throwText = (): never => {
    throw 'not yet' as unknown as Error
  }

  test.for<[string, (isLater: boolean, localExpect: typeof expect) => unknown]>([
    ["vitest's expect", (isLater) => expect(isLater).toBe(true)],
    ["the test context's expect", (isLater, localExpect) => localExpect(isLater).toBe(true)],
    ['node:assert', (isLater) => strict.ok(isLater)],
    ['Chai', (isLater) => chai.expect(isLater).to.equal(true)],
    ['a SyntaxError', (isLater) => JSON.parse(isLater ? '{}' : '{')],
    ['a string', (isLater) => isLater || throwText()],
    ['the result false', (isLater) => isLater],
  ])('is not true yet with %s', ([, check], context) => {
    const condition = passes((c) => check(c.now >= laterMs, context.expect))
    const cluster = booted.fork()
    cluster.runUntil(condition, { within: '2s' })
    expect(cluster.now).toBeGreaterThanOrEqual(laterMs)
    expect(runScript((run) => run.conditions.eventually('later', condition)).status).toBe('passed')
    expect(runScript((run) => run.conditions.sometimes('later', condition)).status).toBe('passed')
    expect(runScript((run) => run.conditions.always('later', condition)).failures).toMatchObject([{ kind: 'always' }])
  })

  test('is quoted with its last exception at the limit of runUntil', () => {
    const hasNoNodes = passes((c) => strict.equal(c.get('nodes').length, 0, 'a node is left'))
    expect(() => booted.fork().runUntil(hasNoNodes, { within: '1s' })).toThrow(
      /not within 1s: passes\(.*"nodes".*The last attempt threw: a node is left/s,
    )
  })

  test('does not hide a usage error', () => {
    expect(() => booted.fork().runUntil(passes((c) => c.get('pdos')))).toThrow(UsageError)
  })

  test('does not hide the exception of an observer while it waits', () => {
    const cluster = booted.fork()
    const stop = cluster.clock.addObserver(() => {
      stop()
      throw new Error('from the observer')
    })
    expect(() => cluster.runUntil(passes((c) => c.kubectl('get nodes')))).toThrow('from the observer')
  })
})

describe('without passes', () => {
  const failAssertion = (): never => strict.fail('too early')

  test('an exception ends runUntil and a sometimes at once', () => {
    expect(() => booted.fork().runUntil(failAssertion)).toThrow(strict.AssertionError)
    const { failures } = runScript((run) => run.conditions.sometimes('x', failAssertion))
    expect(failures).toMatchObject([{ kind: 'assertion', atMs: booted.now }])
  })

  test('a function that returns nothing is a type error, and never true', () => {
    const block = (c: Cluster): void => strict.equal(c.get('nodes').length, 1)
    // @ts-expect-error A condition must not return void.
    expect(() => booted.fork().runUntil(block, { within: '1s' })).toThrow(/returned undefined.*in passes/)
  })
})

test("a block gets a model's system and snapshot, with their types", async () => {
  const machine = createMachine({ initial: 'on', states: { on: {} } })
  const verdict = await runModel({
    machine,
    setup: () => ({ state: 'on' }),
    events: {},
    states: {
      on: passes((system, snapshot) => {
        expectTypeOf(system).toEqualTypeOf<{ state: string }>()
        expectTypeOf(snapshot).toEqualTypeOf<SnapshotFrom<typeof machine>>()
        expect(system.state).toBe(snapshot.value)
      }),
      '*': { condition: passes((system, snapshot) => expect(system.state).toBe(snapshot.value)) },
    },
    always: { on: passes((system) => expect(system.state).toBe('on')) },
  })
  expect(verdict.status).toBe('passed')
})

test('a failed expect.soft fails only one attempt, and not the vitest case', () => {
  expect(passes<[]>(() => expect.soft(1).toBe(2))).toThrow('expected 1 to be 2')
})
