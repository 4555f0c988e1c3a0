import { assert, describe, expect, test } from 'vitest'
import { traceCluster } from '#cli/inspector/report'
import { replayRecording } from '#runtime/actor-system/replay/record'
import { checkConvergence, replayConvergence } from '#test/support/convergence/check-convergence'
import {
  alwaysWritingController,
  cacheTrustingController,
  correctController,
  crashUnsafeController,
  edgeTriggeredController,
  makeConvergenceTest,
} from '#test/support/convergence/sample-controllers'
import type { ConvergenceTest } from '#test/support/convergence/types'
import { createObjectAction, makeObject } from '#test/support/object-builders'
import { sampleEvenly } from '#test/support/sample-evenly'
import { IS_SOAK } from '#test/support/soak'

const createOnly = { userActions: [createObjectAction('namespaces', makeObject('v1', 'Namespace', 'shop'))] }
const within = '3m'
const getFailures = (convergenceTest: ConvergenceTest) =>
  checkConvergence(convergenceTest, { injectionPoints: 4, within }).failures

describe('checkConvergence', () => {
  test('passes a level-triggered controller', () => {
    const descriptions: string[] = []
    const { status, coverage } = checkConvergence(makeConvergenceTest(correctController), {
      injectionPoints: 2,
      progress: (description) => descriptions.push(description),
    })
    expect(status).toBe('passed')
    expect([coverage.runs, descriptions[0]]).toEqual([descriptions.length, 'run 1, no faults'])
    expect(coverage.steps).toBeGreaterThan(10)
  })
  test('detects unnecessary writes', () => {
    const [first] = getFailures(makeConvergenceTest(alwaysWritingController))
    expect(first).toMatchObject({
      property: 'a converged controller sends no writes',
      object: 'ConfigMap/shop/kept',
      details: expect.arrayContaining(['patch ConfigMap/shop/kept']),
      faults: [{ kind: 'crash' }],
    })
  })
  test('detects a controller that trusts a stale cache', () => {
    const failures = getFailures({ ...makeConvergenceTest(cacheTrustingController), ...createOnly })
    expect(failures.map(({ variant }) => variant)).toContain(
      'controller crashes and relists from an API server that lags',
    )
  })
  // CI plants the two bugs above, and the soak these two as well.
  test.runIf(IS_SOAK)('detects an edge-triggered controller, and shrinks the scenario to one fault', () => {
    const failures = getFailures({ ...makeConvergenceTest(edgeTriggeredController), ...createOnly })
    const failure = failures.find(({ variant }) => variant === 'every informer event is delivered twice')
    expect(failure).toMatchObject({ object: 'ConfigMap/shop/kept', originalFaultCount: 7, faults: [{}] })
  })
  test.runIf(IS_SOAK)(
    'detects a controller that cannot recover from a crash between two writes, and replays the failure',
    () => {
      // Only two steps lie between the writes, so faults are injected at every step.
      const unsafe = { ...makeConvergenceTest(crashUnsafeController), ...createOnly }
      const failure = checkConvergence(unsafe, { seed: 7, within }).failures.find(
        ({ variant }) => variant === 'controller crashes',
      )
      assert(failure !== undefined)
      const { failures, cluster } = replayConvergence(unsafe, failure, { within })
      expect(failures).toMatchObject([{ seed: 7, object: 'ConfigMap/shop/kept', atMs: failure.atMs }])
      const replayed = cluster.history.rewindToStart()
      replayRecording(replayed.system, failure.recording)
      expect(replayed.get('configmaps', { namespace: 'shop' })).toEqual(
        cluster.get('configmaps', { namespace: 'shop' }),
      )
      const fixed = replayConvergence({ ...unsafe, controller: correctController }, failure)
      expect(fixed.status).toBe('passed')
      expect(JSON.stringify(traceCluster(fixed.cluster))).toContain('good-controller/manager')
    },
  )
  test('fails if the expected state is not reached even without faults', () => {
    expect(checkConvergence(makeConvergenceTest(correctController, () => false))).toMatchObject({
      failures: [{ property: 'namespace shop has one ConfigMap', faults: [] }],
      coverage: { runs: 1 },
    })
  })
})

test('injection points are evenly spaced and include the first and last step', () => {
  const steps = Array.from({ length: 11 }, (_, i) => i * 10)
  expect(sampleEvenly(steps, 3)).toEqual([0, 50, 100])
  expect(sampleEvenly(steps, 1)).toEqual([0])
  expect(sampleEvenly(steps)).toEqual(steps)
})
