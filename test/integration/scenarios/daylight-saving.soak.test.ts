/** This example is too long to repeat under faults and mutations, as the others are. */
import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { drawTimeline } from '#runtime/inspection/pictures/draw'
import { TraceRecorder } from '#runtime/inspection/recording/recorder'
import { ClusterTrace } from '#runtime/inspection/trace/trace'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario } from '#runtime/testing/scenario/scenario'
import { daylightSavingScenario } from '../../../docs/examples/scenarios/daylight-saving.ts'

test('a month of CronJobs passes, and its timeline labels the days', () => {
  const cluster = createCluster(daylightSavingScenario.options)
  const recorder = new TraceRecorder(cluster, { payloads: false })
  const verdict = runScenario(daylightSavingScenario, { cluster })
  expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')

  const trace = new ClusterTrace().append(recorder.takeChunk())
  expect(new Set(drawTimeline(trace, { width: 1_200 }).match(/>\d+d</g)).size).toBeGreaterThanOrEqual(10)
})
