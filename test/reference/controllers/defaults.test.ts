/** Compares constants that no recording exercises with the values in the upstream source. */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { evaluatePdb } from '#machines/control-plane/kube-controller-manager/controllers/disruption/evaluate'
import { getTimeUntilDisruptionStaleMs } from '#machines/control-plane/kube-controller-manager/controllers/disruption/stale-condition'
import { CREATION_TIMESTAMP, makeCaches, makeRunningPod, NOW_MS } from '#test/support/fixtures/controllers'
import { makeBudget } from '#test/support/fixtures/disruption'
import { getRecordingsDir, readJsonFile } from '../recording-files.ts'

const timings = readJsonFile<Readonly<Record<string, { readonly value: Readonly<Record<string, number>> }>>>(
  join(getRecordingsDir(), 'controllers', 'timings.json'),
)
const getUpstreamSeconds = (name: string): number | undefined => timings?.['defaultsFromSource']?.value[name]

test('an evicted pod stays in disruptedPods for the upstream DeletionTimeout', () => {
  const granted = makeBudget({ minAvailable: 1 }, { disruptedPods: { a: CREATION_TIMESTAMP } })
  const { recheckMs = 0 } = evaluatePdb(granted, makeCaches({ pods: [makeRunningPod('a')] }), {}, NOW_MS)
  expect(Math.floor(recheckMs / 1_000)).toBe(getUpstreamSeconds('disruption DeletionTimeout'))
})
test('a DisruptionTarget condition becomes stale after the upstream stalePodDisruptionTimeout', () => {
  const conditions = [{ type: 'DisruptionTarget', status: 'True', lastTransitionTime: CREATION_TIMESTAMP }]
  expect((getTimeUntilDisruptionStaleMs(makeRunningPod('a', { status: { conditions } }), NOW_MS) ?? 0) / 1_000).toBe(
    getUpstreamSeconds('stalePodDisruptionTimeout'),
  )
})
