/** Turns recordings into inspector reports. */

import { Option } from '@commander-js/extra-typings'
import type { Cluster } from '#cluster/cluster'
import { MAX_TRACE_STEPS } from '#inspection/live-session'
import { TraceRecorder } from '#inspection/recorder'
import type { TraceChunk } from '#inspection/trace'
import type { Scenario } from '#testing/scenario/scenario'
import { replayRecording } from '../input/recording.ts'
import { createClusterForReplay, type RunRecording } from '../input/recording-setup.ts'
import { writeOutputFile } from '../output/files.ts'
import { ProgressLine, printErrorLine, printLine } from '../output/terminal.ts'
import { renderReportPage } from './page.ts'
import type { ModelSummary } from './protocol.ts'

/**
 * Replays a recording under a trace recorder, so that the original run pays nothing for the trace.
 *
 * @param scenarioFile The scenario file named on the command line, if the recording needs its machines.
 */
export async function replayRecordingToTrace(
  recording: RunRecording,
  scenarioFile?: string | Scenario,
): Promise<TraceChunk> {
  return traceReplay(await createClusterForReplay(recording.setting, scenarioFile), recording)
}

/** Traces the run that led to a cluster's present state. */
export function traceCluster(finished: Cluster, failure?: RunRecording['failure']): TraceChunk {
  const { recording, system } = finished
  const cluster = finished.rewindToStart()
  cluster.system.internals.logics = system.internals.logics
  return traceReplay(cluster, { ...recording, ...(failure && { failure }) })
}

export async function writeTraceReport(
  file: string,
  title: string,
  trace: TraceChunk,
  model?: ModelSummary,
): Promise<void> {
  writeOutputFile(file, await renderReportPage(title, trace, undefined, model), 'html')
}

function traceReplay(cluster: Cluster, recording: RunRecording): TraceChunk {
  const { end, failure } = recording
  const progress = new ProgressLine()
  const isNearEnd = () => end.count - cluster.system.counts.count <= MAX_TRACE_STEPS
  let recorder = isNearEnd() ? new TraceRecorder(cluster) : undefined
  replayRecording(cluster.system, recording, undefined, () => {
    progress.show(`Tracing: ${cluster.system.counts.count} of ${end.count} steps`)
    if (recorder !== undefined || !isNearEnd()) return
    const note = `The run has ${end.count} steps. Only the last ${MAX_TRACE_STEPS} are traced.`
    progress.done()
    printErrorLine(note)
    recorder = new TraceRecorder(cluster)
    recorder.mark('note', note)
  })
  progress.done()
  recorder ??= new TraceRecorder(cluster)
  if (failure === undefined) recorder.mark('note', 'Run ends')
  else recorder.mark('failure', [`FAIL  ${failure.name}`, ...failure.messages].join('\n  '))
  return recorder.takeChunk()
}

export const createReportOption = () =>
  new Option('--report <file>', 'write an inspector report: one HTML file that opens at the failure')

/** Writes the report if `--report` was given. */
export async function writeRequestedReport(
  { report, json }: { readonly report?: string | undefined; readonly json?: boolean | undefined },
  title: string,
  recording: RunRecording,
  scenarioFile?: string,
): Promise<void> {
  if (report === undefined) return
  await writeTraceReport(report, title, await replayRecordingToTrace(recording, scenarioFile))
  if (!json) printLine(`  Inspect: ${report} (${title})`)
}

/** Opens a file or URL in the default browser, but only from an interactive terminal. */
export async function openInBrowser(target: string): Promise<void> {
  if (!process.stdout.isTTY || process.env.CI) return
  const { default: open } = await import('open')
  // The caller has printed the target, so a machine without a browser needs no error.
  await open(target).then(
    (child) => child.on('error', () => undefined),
    () => undefined,
  )
}
