import { describe, expect, test } from 'vitest'
import { nodeLifecycleControllerMachine } from '#control-plane/kube-controller-manager/controllers/node-lifecycle/node-lifecycle'
import { MAX_NODE_LEASE_INTERVAL_MS } from '#protocol/heartbeats'
import { periodic } from '#runtime/contract'
import { assertSkippingAgrees, compareWithPlainRuns, listDifferences } from './compare.ts'
import { generateCase, type IdleCase } from './generate.ts'
import type { Outcome } from './run.ts'

test('a generated case agrees with and without skipping', () => {
  expect(assertSkippingAgrees(7).skipping.skippedShare).toBeGreaterThan(0.2)
})

test('the comparison catches a watchdog that stays periodic when its heartbeats stop', () => {
  const lostNode: IdleCase = {
    options: { nodes: 2 },
    workloads: generateCase(6).workloads.slice(0, 1),
    steps: [{ waitMs: 10_000, action: { fault: { kind: 'stop', process: 'kubelet/node-2' } } }],
    finalWaitMs: 150_000,
    hasRandomFaults: false,
  }
  const careless = nodeLifecycleControllerMachine.provide({
    delays: { 'node monitor period': periodic(5_000, { heartbeatMs: MAX_NODE_LEASE_INTERVAL_MS }) },
  })
  expect(compareWithPlainRuns(lostNode, 1).differences).toEqual([])
  expect(compareWithPlainRuns(lostNode, 1, { machines: [careless] }).differences).toContainEqual(
    expect.stringContaining('Node node-2: NotReady'),
  )
})

describe('what counts as a difference', () => {
  const createOutcome = (times: readonly number[], verdict = 'passed'): Outcome => ({
    results: new Map([['verdict', verdict]]),
    milestones: new Map([['evicted', times]]),
    skippedShare: 0,
  })

  test.for([
    [[111_000], [[100_000]], 0],
    [[111_001], [[100_000]], 1],
    [[88_999], [[100_000]], 1],
    [[125_000], [[100_000], [115_000]], 0],
    [[500_000], [[100_000], [115_000]], 1],
    [[], [[100_000], [115_000]], 1],
    [[], [[100_000], [100_000, 200_000]], 0],
  ] as const)('a milestone at %j ms, and in plain runs at %j ms', ([times, plainTimes, count]) => {
    const plain = plainTimes.map((each) => createOutcome(each))
    expect(listDifferences(createOutcome(times), plain)).toHaveLength(count)
  })

  test.for([
    [['failed', 'failed'], 1],
    [['failed', 'inconclusive'], 0],
  ] as const)('a pass, where the plain runs are %j', ([verdicts, count]) => {
    const plain = verdicts.map((verdict) => createOutcome([], verdict))
    expect(listDifferences(createOutcome([]), plain)).toHaveLength(count)
  })
})
