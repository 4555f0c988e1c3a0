import { describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { runModel } from '#runtime/public-api/testing'
import { passes } from '#runtime/testing/engine/evaluation/passes'
import { runTest, type TestRun } from '#runtime/testing/engine/run'
import { formatDiagnostics, judge, type Verdict } from '#runtime/testing/engine/verdict'

const booted = createCluster({ nodes: 1 })
booted.kubectl('create configmap settings --from-literal=colour=red')
const options = { within: '2s', stableFor: '1s', lookAhead: 0 } as const
const machine = createMachine({ initial: 'on', states: { on: {} } })
const simulated = { machine, events: {}, setup: () => booted.fork(), ...options }
const external = { machine, events: {}, setup: () => ({ get: booted.get.bind(booted) }) }
const runScript = (script: (run: TestRun) => void) => judge([runTest(booted.fork(), script, options).result])

type Reader = Pick<Cluster, 'get'>
const readData = (c: Reader) => c.get('configmaps', 'settings')?.data ?? {}
const states = { on: (c: Reader) => 'colour' in readData(c) }

describe.each<[string, (on: (c: Reader) => boolean | undefined) => Promise<Verdict>]>([
  ['eventually', async (on) => runScript((run) => run.conditions.eventually('on', on))],
  ['always', async (on) => runScript((run) => run.conditions.always('on', on))],
  ['sometimes', async (on) => runScript((run) => run.conditions.sometimes('on', on))],
  ['a state', (on) => runModel({ ...simulated, states: { on } })],
  ["a model's always", (on) => runModel({ ...simulated, states, always: { on } })],
  ['a state of another system', (on) => runModel({ ...external, states: { on } })],
  ['an always of another system', (on) => runModel({ ...external, states, always: { on } })],
])('%s', (_, check) => {
  test('holds if its block passes, and otherwise shows the exception', async () => {
    const hasColour = (colour: string) => passes((c: Reader) => expect(readData(c)['colour']).toBe(colour))
    expect(await check(hasColour('red'))).toMatchObject({ status: 'passed', warnings: [] })
    const verdict = await check(hasColour('blue'))
    expect(verdict.status).toBe('failed')
    expect(formatDiagnostics(verdict)).toContain("threw: expected 'red' to be 'blue'")
  })

  test('is not true when it is undefined, whatever it has asserted', async () => {
    const verdict = await check((c) => {
      expect(readData(c)).toBeDefined()
      return readData(c)['mode']?.startsWith('r')
    })
    expect(verdict.ok).toBe(false)
    expect(formatDiagnostics(verdict)).toContain('in passes(…)')
  })

  test('must not return a Chai assertion, or have an async block', async () => {
    await expect(check(() => expect([1]).to.have.length(1) as never)).rejects.toThrow(/got object.*in passes/)
    await expect(check(passes(async () => expect.fail()))).rejects.toThrow('passes: the function cannot be async')
  })

  test('fails on malformed data, but gives no verdict on a ReferenceError', async () => {
    expect((await check((c) => JSON.parse(readData(c)['colour'] ?? ''))).status).toBe('failed')
    await expect(check(() => new Function('return typo')())).rejects.toThrow(ReferenceError)
  })
})

test('malformed data fails a script', () => {
  expect(runScript(() => JSON.parse('{"orders":[')).status).toBe('failed')
})

describe('a state that calls kubectl', () => {
  const hasPhase = (phase: string) => (c: Cluster) => c.kubectl('get pod task -o jsonpath={.status.phase}') === phase
  const setup = () => {
    const cluster = booted.fork()
    cluster.kubectl('run task --image=busybox --restart=Never --command -- sleep 30')
    return cluster
  }
  const model = { ...simulated, setup, within: '20s' } as const

  test.each([
    ['Running', 'passed'],
    ['Failed', 'failed'],
  ])('is polled for %s', async (phase, status) => {
    expect(await runModel({ ...model, states: { on: hasPhase(phase) } })).toMatchObject({ status, warnings: [] })
  })

  test.each([
    [30_000, undefined],
    [15_000, '"done" became true after 3'],
    [60_000, 'the state ended after'],
  ])('is watched for a timer of %d ms', async (delayMs, failure) => {
    const verdict = await runModel({
      ...model,
      machine: createMachine({ initial: 'on', states: { on: { after: { [delayMs]: 'done' } }, done: {} } }),
      states: { on: hasPhase('Running'), done: hasPhase('Succeeded') },
    })
    if (failure === undefined) expect(verdict).toMatchObject({ status: 'passed', warnings: [] })
    else expect(verdict.failures[0]?.message).toContain(failure)
  })
})
