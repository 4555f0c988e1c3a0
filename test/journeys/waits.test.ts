/** Both implementations of a wait must fail what is false, late or brief. */
import { describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { createCluster, scenario } from '#runtime/public-api/index'
import { runModel, runScenario } from '#runtime/public-api/testing'

const WAIT = { within: '10s', stableFor: '5s' } as const
const machine = createMachine({ initial: 'only', states: { only: {} } })

const TIMELINES: [string, string, (seconds: number) => boolean][] = [
  ['is never true', 'failed', () => false],
  ['becomes true just in time', 'passed', (seconds) => seconds >= 9],
  ['becomes true too late', 'failed', (seconds) => seconds >= 12],
  ['does not stay true', 'failed', (seconds) => seconds < 3],
  ['recovers in time', 'passed', (seconds) => seconds < 3 || seconds >= 6],
  ['recovers too late', 'failed', (seconds) => (seconds >= 8 && seconds < 11) || seconds >= 13],
]

describe.each(TIMELINES)('a condition that %s has %s', (_, status, isTrueAt) => {
  test('in a scenario', () => {
    const wait = scenario('wait', { nodes: 0 }, ({ cluster, eventually }) => {
      const startMs = cluster.now
      eventually('it is true', ({ now }) => isTrueAt((now - startMs) / 1_000), WAIT)
    })
    expect(runScenario(wait).status).toBe(status)
  })

  test('in a model of a cluster', async () => {
    const verdict = await runModel({
      machine,
      ...WAIT,
      setup() {
        const cluster = createCluster({ nodes: 0 })
        return { cluster, startMs: cluster.now }
      },
      events: {},
      states: { only: ({ cluster, startMs }) => isTrueAt((cluster.now - startMs) / 1_000) },
    })
    expect(verdict.status).toBe(status)
  })

  test('in a model of a system with its own clock', async () => {
    const verdict = await runModel({
      machine,
      ...WAIT,
      setup() {
        let nowMs = 0
        const sleep = async (durationMs: number): Promise<void> => {
          nowMs += durationMs
        }
        return { clock: { now: () => nowMs, sleep } }
      },
      events: {},
      states: { only: ({ clock }) => isTrueAt(clock.now() / 1_000) },
    })
    expect(verdict.status).toBe(status)
  })
})
