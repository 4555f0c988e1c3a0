/** This example is too long to repeat under faults and mutations, as the others are. */
import { expect, test } from 'vitest'
import { createCluster } from '#cluster/create'
import { drawTimeline } from '#inspection/pictures/draw'
import { TraceRecorder } from '#inspection/recording/recorder'
import { ClusterTrace } from '#inspection/trace/trace'
import { formatDiagnostics } from '#testing/engine/verdict'
import { runScenario } from '#testing/scenario/scenario'
import { daylightSavingScenario } from '../../../docs/examples/scenarios/daylight-saving.ts'

test('a month of CronJobs passes, and its timeline labels the days', () => {
  const cluster = createCluster(daylightSavingScenario.options)
  const recorder = new TraceRecorder(cluster, { payloads: false })
  const verdict = runScenario(daylightSavingScenario, { cluster })
  expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')

  const trace = new ClusterTrace().append(recorder.takeChunk())
  expect(new Set(drawTimeline(trace).match(/>\d+d</g)).size).toBeGreaterThanOrEqual(10)
})
