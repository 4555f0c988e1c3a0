/** `npm run soak -- --only idle-time` runs more cases, and `--from n --idle-cases 1` repeats one. */

import { expect, test } from 'vitest'
import { periodic } from '#actor-model/contract'
import { nodeLifecycleControllerMachine } from '#machines/control-plane/kube-controller-manager/controllers/node-lifecycle/node-lifecycle'
import { MAX_NODE_LEASE_INTERVAL_MS } from '#protocol/heartbeats'
import { IS_SOAK } from '#test/support/soak'
import { assertSkippingAgrees, compareWithPlainRuns } from './compare.ts'
import { generateCase, type IdleCase } from './generate.ts'

const NUMBERS = Array.from({ length: 21 }, (_, i) => 7 + i)

// In CI, the next test makes this comparison.
test.runIf(IS_SOAK).each(NUMBERS)('case %i agrees with and without skipping', (number) => {
  expect(assertSkippingAgrees(number).skipping.milestones.size).toBeGreaterThan(0)
})

test('a generated case skips a good part of its time', () => {
  expect(assertSkippingAgrees(8).skipping.skippedShare).toBeGreaterThan(0.2)
})

test.runIf(IS_SOAK)('the comparison catches a watchdog that stays periodic when its heartbeats stop', () => {
  const lostNode: IdleCase = {
    options: { nodes: 2 },
    workloads: generateCase(6).workloads.slice(0, 1),
    steps: [{ waitMs: 10_000, action: { fault: { kind: 'stop', process: 'kubelet/node-2' } } }],
    finalWaitMs: 150_000,
    hasRandomFaults: false,
  }
  const careless = nodeLifecycleControllerMachine.provide({
    delays: { 'node monitor period': periodic(5_000, { heartbeat: MAX_NODE_LEASE_INTERVAL_MS }) },
  })
  expect(compareWithPlainRuns(lostNode, 1).differences).toEqual([])
  expect(compareWithPlainRuns(lostNode, 1, { machines: [careless] }).differences).toContainEqual(
    expect.stringContaining('Node node-2: NotReady'),
  )
})
