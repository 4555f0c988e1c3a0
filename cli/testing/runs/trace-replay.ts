/** Replays a run under a trace recorder, with the steps of its model. */

import { deepEqual } from '#base/collections/equality'
import { createRecording, type Recording } from '#runtime/actor-system/replay/record'
import { rewindSimulation, type Simulation } from '#runtime/actor-system/simulation/simulation'
import type { Cluster } from '#runtime/cluster/cluster'
import { type RecorderOptions, TraceRecorder } from '#runtime/inspection/recording/recorder'
import { MAX_TRACE_STEPS } from '#runtime/inspection/recording/replay'
import type { TraceChunk } from '#runtime/inspection/trace/trace'
import { withoutConsoleOutput } from '#runtime/testing/engine/diagnostics/silence'
import { InvalidInputError } from '../../common/errors.ts'
import { ProgressLine, printErrorLine } from '../../output/terminal.ts'
import { replayRecording } from './recording.ts'
import type { RecordedModelRun, RunRecording } from './recording-setup.ts'
import type { RecordedModelStep } from './types.ts'

export function addModelStep(recorder: TraceRecorder, { position, ...step }: RecordedModelStep): void {
  recorder.addModelStep(step)
}

/** @param source As it was when the recording began. */
export function recordReplay(
  source: Cluster | Simulation,
  recording: Recording & Pick<RunRecording, 'failure' | 'model'>,
  addStep = addModelStep,
  options: RecorderOptions = {},
): TraceRecorder {
  const { end, model } = recording
  const progress = new ProgressLine()
  const isNearEnd = () => end.count - source.system.counts.count <= MAX_TRACE_STEPS
  let recorder = isNearEnd() ? new TraceRecorder(source, options) : undefined
  // The model's steps from before the start of the trace are added at its start, so that the path stays complete.
  const begunSteps = model?.steps.filter(({ position }) => position === undefined) ?? []
  const addBegunSteps = (): void => {
    if (recorder === undefined) return
    for (const step of begunSteps.splice(0)) addStep(recorder, step)
  }
  const breakpoints = model?.steps.flatMap((step) => {
    const onReached = (): void => {
      begunSteps.push(step)
      addBegunSteps()
    }
    return step.position ? { position: step.position, onReached } : []
  })
  const beforeStep = (): void => {
    progress.show(`Tracing: ${source.system.counts.count} of ${end.count} steps`)
    if (recorder !== undefined || !isNearEnd()) return
    const note = `The run has ${end.count} steps. Only the last ${MAX_TRACE_STEPS} are traced.`
    progress.done()
    printErrorLine(note)
    recorder = new TraceRecorder(source, options)
    recorder.mark('note', note)
    addBegunSteps()
  }
  addBegunSteps()
  replayRecording(source.system, recording, undefined, beforeStep, breakpoints)
  progress.done()
  return recorder ?? new TraceRecorder(source, options)
}

/** Records the run of a model on a simulation. If that cannot be replayed, the trace has only its last state. */
export function recordSimulationRun(
  finished: Simulation,
  run: RecordedModelRun,
  addStep = addModelStep,
): TraceRecorder {
  const recording = { ...createRecording(finished.system, undefined), ...run }
  const start = canReplay(finished, recording) ? rewindSimulation(finished) : undefined
  if (start !== undefined) return withoutConsoleOutput(() => recordReplay(start, recording, addStep))
  const recorder = new TraceRecorder(finished)
  recorder.mark('note', 'The simulation cannot be replayed, so only its last state is shown.')
  for (const step of run.model.steps) addStep(recorder, step)
  return recorder
}

/** The machines of a model may depend on variables of the test, and then end a replay in other states. */
function canReplay(finished: Simulation, recording: Recording): boolean {
  const copy = rewindSimulation(finished)
  if (copy === undefined) return false
  try {
    withoutConsoleOutput(() => replayRecording(copy.system, recording))
  } catch (error) {
    if (error instanceof InvalidInputError) return false
    throw error
  }
  return deepEqual(listStates(copy), listStates(finished))
}

const listStates = ({ system }: Simulation) => system.addresses.map((address) => system.peek(address)?.value)

/** The run of a model without a cluster, as data that a worker can send. */
export interface TracedModelRun extends RecordedModelRun {
  /** The trace of its simulation, if it has one. The last marker holds the place of the verdict. */
  readonly chunk?: TraceChunk
}

export function addSimulationTrace(run: RecordedModelRun, simulation: Simulation | undefined): TracedModelRun {
  if (simulation === undefined) return run
  const recorder = recordSimulationRun(simulation, run)
  recorder.mark('note', 'Run ends')
  return { ...run, chunk: recorder.takeChunk() }
}
