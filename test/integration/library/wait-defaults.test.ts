/** The `within` and `stableFor` of a test are the defaults of its scenario's `waitForReady`. */
import { expect, test } from 'vitest'
import type { WaitOptions } from '#runtime/cluster/waits/waiting'
import { scenario } from '#runtime/public-api/index'
import { runScenario } from '#runtime/public-api/testing'

/** Waits for a pod that crashes after 100 s. */
function awaitPod(defaults: WaitOptions, options?: WaitOptions) {
  const crashing = scenario('a late crash', { nodes: 1 }, ({ kubectl, waitForReady }) => {
    kubectl('run job --image=busybox:1.36 -- sh -c "sleep 100; exit 1"')
    waitForReady(options)
  })
  return runScenario(crashing, { ...defaults, lookAhead: 0 })
}

test('a longer window sees a later crash', () => {
  expect(awaitPod({ within: '30s', stableFor: '90s' }).status).toBe('passed')
  expect(awaitPod({ within: '30s', stableFor: '2m' }).failures[0]?.message).toContain('not ready within 30s')
})

test('the options of the call come first', () => {
  expect(awaitPod({ within: 1, stableFor: '2m' }, { within: '30s', stableFor: '10s' }).status).toBe('passed')
})
