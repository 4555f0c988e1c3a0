import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { fromClient } from '#runtime/cluster/controller-runtime/from-client'
import { createCluster } from '#runtime/cluster/create'
import { runModel } from '#runtime/public-api/testing'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import { configMap, runBody } from '../fixtures.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE
const createSleeper = (delayMs: number) =>
  createMachine({ initial: 'asleep', states: { asleep: { after: { [delayMs]: 'awake' } }, awake: {} } })

const holdPermit =
  (validMs: number): ScenarioBody =>
  ({ apply, always }) => {
    apply(configMap('permit', { expires: String(Date.now() + validMs) }))
    always('it is valid', (c) => Number(c.get('configmap', 'permit')?.data?.['expires']) > Date.now())
  }

test.each<[string, ScenarioBody]>([
  ['Date', holdPermit(30 * MINUTE)],
  ['the time of the cluster', ({ cluster, always }) => void always('it is early', () => cluster.now < 20 * HOUR)],
  [
    'Date, after the last timer',
    (context) => {
      context.cluster.spawn(createSleeper(3 * MINUTE))
      holdPermit(2 * HOUR)(context)
    },
  ],
])('an always fails at a deadline that it compares with %s', (_, body) => {
  const { failures } = runBody(body)
  expect(failures).toMatchObject([{ kind: 'always' }])
  expect(failures[0]?.details).toContainEqual(expect.stringMatching(/reads the clock.*last true at \d+[hm]/))
})

const hasNode = (c: Cluster): boolean => c.exists('node', 'node-1')

test.each([
  ['only the clock', () => true],
  ['a Node too', hasNode],
])('an always that reads %s fails soon after it turns false for an hour', (_, holds) => {
  const { failures } = runBody(
    ({ always }) => void always('it is open', (c) => holds(c) && (c.now < 2 * HOUR || c.now > 3 * HOUR)),
  )
  expect(failures).toMatchObject([{ kind: 'always' }])
  expect(failures[0]?.atMs).toBeLessThan(2 * HOUR + 20 * MINUTE)
})

/** An actor writes the time once in each period, and the condition limits the age of that. */
const keepFresh =
  (periodMs: number, maxAgeMs: number, holds: (c: Cluster) => boolean = () => true): ScenarioBody =>
  ({ cluster, run, always }) => {
    const metadata = { name: 'beat', namespace: 'default' }
    const src = fromClient((client) => client.apply({ ...configMap('beat', { at: String(Date.now()) }), metadata }))
    const states = { writing: { invoke: { src, onDone: 'asleep' } }, asleep: { after: { [periodMs]: 'writing' } } }
    cluster.spawn(createMachine({ initial: 'writing', states }))
    run('1s')
    always('it is fresh', (c) => holds(c) && Date.now() - Number(c.get('configmap', 'beat')?.data?.['at']) < maxAgeMs)
  }

test('an always that reads the clock is followed through a day of hourly timers', () => {
  const verdict = runBody(keepFresh(HOUR, HOUR + 1_000))
  expect(formatDiagnostics(verdict)).toBe('')
  expect(verdict.coverage.heldUntilMs).toBeGreaterThan(24 * HOUR)
})

test.each([
  ['long before a timer', keepFresh(2 * HOUR, 1.5 * HOUR)],
  ['just before a timer', keepFresh(2 * HOUR, 2 * HOUR - 1_000)],
  ['just before a timer, and reads a Node', keepFresh(2 * HOUR, 2 * HOUR - 1_000, hasNode)],
])('an always fails if it is false %s', (_, body) => {
  const { failures } = runBody(body)
  expect(failures).toMatchObject([{ kind: 'always' }])
  expect(failures[0]?.atMs).toBeLessThan(2 * HOUR + MINUTE)
})

test('so does an always of a model', async () => {
  const verdict = await runModel({
    machine: createMachine({ initial: 'idle', states: { idle: {} } }),
    cluster: { nodes: 0 },
    events: {},
    states: { '*': (c) => c.exists('namespace', 'default') },
    always: { 'it is early': (c) => c.now < 2 * HOUR },
  })
  expect(verdict.failures).toMatchObject([{ kind: 'always' }])
})

const isRecent = (time: string | undefined, limitMs: number): boolean => Date.now() - Date.parse(time ?? '') < limitMs
const LEASES = { namespace: 'kube-node-lease' }

test.each<[string, ScenarioBody]>([
  ['a deadline beyond the look-ahead', holdPermit(25 * HOUR)],
  [
    'the age of a Lease',
    ({ always }) =>
      void always('it is renewed', (c) => isRecent(c.get('lease', 'node-1', LEASES)?.spec?.renewTime, 15_000)),
  ],
  [
    'the age of the status of a Node',
    ({ always }) =>
      void always('it is reported', (c) =>
        isRecent(c.get('node', 'node-1')?.status?.conditions?.[0]?.lastHeartbeatTime, 6 * MINUTE),
      ),
  ],
])('an always holds for a day with %s', (_, body) => {
  const verdict = runBody(body)
  expect(formatDiagnostics(verdict)).toBe('')
  expect(verdict.coverage.heldUntilMs).toBeGreaterThan(24 * HOUR)
})

const isRenewed = (c: Cluster): boolean => isRecent(c.get('lease', 'node-1', LEASES)?.spec?.renewTime, 15_000)

test('the age of a Lease neither fails between timers, nor hides a deadline', () => {
  expect(formatDiagnostics(runBody(keepFresh(10 * HOUR, 11 * HOUR, isRenewed)))).toBe('')
  const { failures } = runBody(({ always }) => void always('it is early', (c) => isRenewed(c) && c.now < 20 * HOUR))
  expect(failures).toMatchObject([{ kind: 'always' }])
  expect(failures[0]?.atMs).toBeGreaterThan(20 * HOUR)
})

test.each<[string, ScenarioBody, { lookAhead?: number }]>([
  ['lookAhead ends earlier', holdPermit(30 * MINUTE), { lookAhead: MINUTE }],
  ['lookAhead is 0', holdPermit(30 * MINUTE), { lookAhead: 0 }],
  [
    'the condition has been stopped',
    ({ always }) => {
      always('web exists', (c) => c.exists('deployment', 'web'))
      always('it is early', (c) => c.now < HOUR).stop()
    },
    {},
  ],
])('a deadline does not count if %s', (_, body, options) => {
  const verdict = runBody(body, options)
  expect(formatDiagnostics(verdict)).toBe('')
  expect(verdict.cluster.now).toBeLessThan(10 * MINUTE)
})

test('a deadline that is out of reach, because no time can be skipped, gets a warning', () => {
  const verdict = runBody(holdPermit(20 * HOUR), { cluster: createCluster({ nodes: 0, skipIdle: false }) })
  expect(verdict).toMatchObject({ status: 'passed', warnings: [{ id: 'short-look-ahead' }] })
  expect(verdict.warnings[0]?.message).toContain('`always` condition "it is valid"')
})
