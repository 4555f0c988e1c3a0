/** Builds a trace by replaying a finished run, so that tracing does not slow down the original run. */

import { isAssertionError } from '#actor-model/contract'
import { MachineCrashedError } from '#runtime/actor-system/actor-system'
import { type Recording, replayRecording } from '#runtime/actor-system/replay/record'
import type { SecretRedactor } from '../redaction/redact.ts'
import { ClusterTrace } from '../trace/trace.ts'
import { type RecordedCluster, TraceRecorder } from './recorder.ts'

/** Without the contexts of actors a step is small, so an explanation can look further back than the inspector. */
const MAX_EXPLAINED_STEPS = 2_000_000

/** How many steps a trace with contexts and payloads holds. */
export const MAX_TRACE_STEPS = 300_000

/**
 * Replays a recording, and returns a trace without the contexts of actors. It is for diagnoses, and is not redacted.
 *
 * @param cluster As it was when the recording began.
 * @param redactor Learns the Secrets of the run. Default: that of `cluster`.
 * @throws {ReplayDivergedError} When the run departs from the recording, because the user's code is not deterministic.
 */
export function traceRecording(
  cluster: RecordedCluster,
  recording: Recording,
  redactor?: SecretRedactor,
): ClusterTrace {
  const startRecorder = () => new TraceRecorder(cluster, { payloads: false, redactor })
  const recorder = recordLastSteps(cluster, recording, MAX_EXPLAINED_STEPS, startRecorder)
  recorder.mark('note', 'Run ends')
  return new ClusterTrace().append(recorder.takeUnredactedChunk())
}

/** Like `traceRecording`, but returns the trace that `recordTrace` would have made: redacted, and with payloads. */
export function traceRecordingInFull(
  cluster: RecordedCluster,
  recording: Recording,
  redactor: SecretRedactor,
): ClusterTrace {
  const startRecorder = () => new TraceRecorder(cluster, { redactor, defersDetails: true })
  const recorder = recordLastSteps(cluster, recording, MAX_TRACE_STEPS, startRecorder)
  return new ClusterTrace().append(recorder.takeLazyChunk())
}

function recordLastSteps(
  { system }: RecordedCluster,
  recording: Recording,
  maxSteps: number,
  startRecorder: () => TraceRecorder,
): TraceRecorder {
  const isNearEnd = () => recording.end.count - system.counts.count <= maxSteps
  const isRecordedFailure = (error: unknown) => error instanceof MachineCrashedError || isAssertionError(error)
  let recorder = isNearEnd() ? startRecorder() : undefined
  try {
    replayRecording(system, recording, undefined, () => {
      if (recorder === undefined && isNearEnd()) recorder = startRecorder()
      try {
        return system.now <= recording.end.at && system.step()
      } catch (error) {
        // The script may have caught the error and gone on.
        if (isRecordedFailure(error)) return true
        throw error
      }
    })
  } catch (error) {
    if (!isRecordedFailure(error)) throw error
  }
  recorder ??= startRecorder()
  recorder.stop()
  return recorder
}
