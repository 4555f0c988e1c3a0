/** Tests at the edges of the look-ahead. Each expects the verdict that its author would expect. */
import { describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { defineController } from '#runtime/cluster/controller-runtime/define-controller'
import { exploreFaults } from '#runtime/public-api/testing'
import { type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { configMap, runBody } from './fixtures.ts'
import {
  applying,
  checkDeploy,
  cronJob,
  HTTP_PROBE,
  MINUTE,
  pod,
  runBesideWeb,
  runManifest,
  summarize,
  TASK,
  TOO_LARGE,
  TURNING_UNREADY,
} from './verdict-fixtures.ts'

describe('a scenario with a late problem', () => {
  test('fails when a condition on the clock turns false within lookAhead', () => {
    const body: ScenarioBody = ({ always }) => void always('the licence is valid', (c) => c.now < 20 * MINUTE)
    expect(summarize(runBody(body, { lookAhead: '30m' }))).toBe('failed')
  })

  test('fails when Events expire within lookAhead', () => {
    const body: ScenarioBody = ({ always }) => void always('Events remain', (c) => c.get('events').length > 0)
    expect(summarize(runBody(body, { lookAhead: '3h' }))).toBe('failed')
  })

  test('warns when the control plane goes down for good in the look-ahead', () => {
    const body: ScenarioBody = ({ apply, faults }) => {
      apply(cronJob('0 1 * * *'))
      faults.inject({ kind: 'power', host: 'cp-1', start: { request: { verb: 'create', resource: 'jobs' } } })
    }
    expect(runBesideWeb(body)).toMatch(/^passed, .*web is up/)
  })

  test('fails at a late timer of a machine while a Deployment has lost its only node', () => {
    const machine = createMachine({
      initial: 'valid',
      states: { valid: { after: { [120 * MINUTE]: 'expired' } }, expired: {} },
    })
    const body: ScenarioBody = ({ cluster, always, faults }) => {
      const licence = cluster.spawn(machine)
      always('the licence is valid', () => licence.getSnapshot().matches('valid'))
      faults.powerOff('node-1')
    }
    expect(summarize(runBody(body))).toBe('failed')
  })
})

test.each([
  ['an unschedulable pod', applying(TOO_LARGE)],
  ['a pod that never becomes ready', applying(pod('', { readinessProbe: { exec: { command: ['false'] } } }))],
])('a correct scenario passes without a warning beside %s', (_, body) => expect(runBesideWeb(body)).toBe('passed'))

describe('a systematic search', () => {
  /** The controller creates one ConfigMap at once, and one more at each of `minutes` after that. */
  function explore(...minutes: number[]): string {
    const controller = defineController({
      for: { group: 'example.com', kind: 'Task' },
      reconcile(task, { client, nowMs }) {
        const ageMs = nowMs - Date.parse(task.metadata.creationTimestamp as string)
        for (const minute of [0, ...minutes]) {
          if (ageMs < minute * MINUTE) return { requeueAfter: Math.ceil(minute * MINUTE - ageMs) }
          if (!client.get('configmaps', `at-${minute}`)) client.create(configMap(`at-${minute}`))
        }
        return undefined
      },
    })
    const task = scenario('task', { nodes: 0, controllers: [controller] }, ({ apply, eventually }) => {
      apply(TASK)
      eventually('it starts', (c) => c.exists('configmaps', 'at-0'))
    })
    return summarize(exploreFaults(task, { faults: ['lose-response'], depth: 1, stableFor: 0, within: '1m' }))
  }

  test('passes a controller that acts just after ten minutes', () => expect(explore(10.25)).toBe('passed'))

  test('passes a controller that acts after five and after fifteen minutes', () =>
    expect(explore(5, 15)).toBe('passed'))
})

describe('a pod that turns unready for good', () => {
  test('fails orrery run', async () => expect(await runManifest(TURNING_UNREADY)).toBe('failed'))
  test('fails the manifest check', () => expect(checkDeploy(TURNING_UNREADY)).toBe('failed'))

  test('is not mistaken for one that recovers', async () =>
    expect(await runManifest(pod('failsAfter: 2h; recoversAfter: 3h', { readinessProbe: HTTP_PROBE }))).toBe('passed'))
})
