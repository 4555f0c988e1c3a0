import { expect, test } from 'vitest'
import { ActorSystem } from '#runtime/actor-system/actor-system'
import type { Cluster } from '#runtime/cluster/cluster'
import { StatusFreshness } from '#runtime/cluster/waits/status-freshness'
import { resolveClusterOptions } from '#runtime/cluster-state/options/options'

/** A wait that begins at time 0 and revision 1, with one node whose lease was written at that revision. */
function startWait() {
  const lease = { metadata: { name: 'node-1', resourceVersion: '1' } }
  const ready = { type: 'Ready', status: 'True' }
  const reader = {
    revision: 1,
    isServing: true,
    list: () => [lease],
    find: (resource: string) => (resource === 'nodes' ? { status: { conditions: [ready] } } : undefined),
  }
  let lastWriteMs = 0
  const clock = { postponeSkipping: () => undefined, findLastWriteMs: () => lastWriteMs }
  // The trial write fails, because the fork has no API server.
  const fork = () => new ActorSystem(new Map())
  const freshness = new StatusFreshness({
    reader,
    clock,
    options: resolveClusterOptions({}),
    system: { fork, idle: { skippedMs: 0, lastActivityMs: 0 } },
  } as unknown as Cluster)
  freshness.update(0)
  const writeAt = (nowMs: number): void => {
    reader.revision++
    lastWriteMs = nowMs
    freshness.update(nowMs)
  }
  return { freshness, lease, ready, writeAt }
}

test.each([
  [1_000, 16_000, false],
  [1_000, 16_001, true],
])('after a write at %i ms, the staleness at %i ms is %s', (writeMs, nowMs, isStale) => {
  const { freshness, writeAt } = startWait()
  writeAt(writeMs)
  freshness.update(nowMs)
  expect(freshness.isStale).toBe(isStale)
})

test.each([
  [1_000, false],
  [1_001, true],
])('whether a write %i ms into a wait confirms the status is %s', (writeMs, isConfirmed) => {
  const { freshness, writeAt } = startWait()
  writeAt(writeMs)
  expect(freshness.isConfirmedAfter(0)).toBe(isConfirmed)
})

test('a node is silent after 30 s without a heartbeat, and its loss is pending for 15 s after each check', () => {
  const early = startWait()
  early.writeAt(29_999)
  expect(early.freshness.findProblem(false)).toBeUndefined()
  const { freshness, writeAt } = startWait()
  writeAt(30_000)
  writeAt(34_999)
  expect(freshness).toMatchObject({ silentNode: 'node-1', nodeLossPendingUntilMs: 45_000 })
  writeAt(35_000)
  expect(freshness.nodeLossPendingUntilMs).toBe(50_000)
})

test.each<[string, (wait: ReturnType<typeof startWait>) => unknown]>([
  ['renews its lease', ({ lease }) => Object.assign(lease.metadata, { resourceVersion: '2' })],
  ['is no longer Ready', ({ ready }) => Object.assign(ready, { status: 'Unknown' })],
])('a node stops being silent when it %s', (_, change) => {
  const wait = startWait()
  wait.writeAt(30_000)
  change(wait)
  wait.writeAt(35_000)
  expect(wait.freshness).toMatchObject({ silentNode: undefined, nodeLossPendingUntilMs: 45_000 })
})
