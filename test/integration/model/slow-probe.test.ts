/** A model names the liveness probe that has lengthened its stability windows. */
import { expect, test, vi } from 'vitest'
import { createMachine } from 'xstate'
import { createModelAssertion } from '#cli/public-api/vitest/model-report'
import { formatModelTestCoverage } from '#cli/testing/runs/declared-tests'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import { planModelTest } from '#runtime/testing/model/planning/test-plan'
import { ModelRunner } from '#runtime/testing/model/run-model'
import { describeSlowProbe } from '#runtime/testing/model/steps/slow-probe'

const machine = createMachine({ id: 'web', on: { look: {} } })
const origin = createCluster({ nodes: 1 })

function judge(initialDelaySeconds: number, eventCount: number, options: { stableFor?: '5m' } = {}) {
  const livenessProbe = { tcpSocket: { port: 80 }, initialDelaySeconds }
  const labels = { app: 'web' }
  const containers = [
    { name: 'proxy', image: 'example/proxy:1', livenessProbe: { tcpSocket: { port: 81 } } },
    { name: 'app', image: 'example/app:1', livenessProbe },
  ]
  const plan = planModelTest({
    machine,
    setup(): Cluster {
      const cluster = origin.fork()
      const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } }
      cluster.apply({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec })
      return cluster
    },
    events: { look: () => undefined },
    states: { '*': (cluster) => cluster.deployment('web').available },
    paths: [Array.from({ length: eventCount }, () => ({ type: 'look' }))],
    lookAhead: 0,
    ...options,
  })
  return new ModelRunner(plan).judgeModel()
}

test('a slow test names the probe and stableFor, in Vitest and on the command line', async () => {
  const judged = await judge(230, 3)
  const hint =
    "The liveness probe of container app of Deployment default/web needs up to 5m to show a failure, so each state had to last that long. That added 16m of simulated time. For a faster test that may miss such a failure, set stableFor: '1m'."
  expect(judged.verdict).toMatchObject({ status: 'passed', coverage: { slowProbe: hint } })
  expect(formatModelTestCoverage(judged.verdict.coverage)).toContain(`Slow:          ${hint}`)

  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  await createModelAssertion(machine)(judged, undefined)
  const printed = write.mock.calls.map(([text]) => text).join('')
  write.mockRestore()
  expect(printed).toContain(hint)
})

test.each([
  { name: 'has chosen the window itself', delaySeconds: 230, eventCount: 3, options: { stableFor: '5m' } },
  { name: 'has windows of under two minutes', delaySeconds: 49, eventCount: 15, options: {} },
] as const)('a test that $name gets no hint', async ({ delaySeconds, eventCount, options }) => {
  const { verdict } = await judge(delaySeconds, eventCount, options)
  expect(verdict.status).toBe('passed')
  expect(verdict.coverage).not.toHaveProperty('slowProbe')
})

test('the hint is for the probe that has cost most, from 15 minutes on', () => {
  const delay = (container: string, extraMs: number) => ({ container, windowMs: 600_000, extraMs })
  expect(describeSlowProbe([delay('a', 450_000), delay('a', 449_999)])).toBeUndefined()
  expect(describeSlowProbe([delay('b', 540_000), delay('a', 450_000), delay('a', 450_000)])).toContain(
    'probe of a needs',
  )
})
