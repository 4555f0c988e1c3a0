/** Draws a run, which needs the simulator. */

import { join } from 'node:path'
import type { AnyStateMachine } from 'xstate'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { builtInMachines as machines } from '#machines/catalogue'
import type { DiagramView } from '#runtime/diagrams/steps'
import { listChanges } from '#runtime/inspection/changes/changes'
import {
  createStatechartRunOverlay,
  drawArchitecture,
  drawSequence,
  drawTimeline,
} from '#runtime/inspection/pictures/draw'
import {
  findOpeningNote,
  isOverviewFilter,
  type SequenceDiagramFilter,
  selectSequence,
} from '#runtime/inspection/pictures/sequence'
import type { ClusterTrace } from '#runtime/inspection/trace/trace'
import { InvalidInputError } from '../../common/errors.ts'
import { PACKAGE_ROOT } from '../../common/package-root.ts'
import { toClusterOptions } from '../../input/cluster-options.ts'
import { hasConfiguredManifests } from '../../input/configured-manifests.ts'
import { resolveRange } from '../../input/moment.ts'
import { recordInput, traceInputForDiagram, warnAboutUnmatchedNotes } from '../../inspector/run-input.ts'
import { renderLifecycleMachine } from '../../output/lifecycle.ts'
import { printErrorLine } from '../../output/terminal.ts'
import { loadLifecycle } from '../../testing/runs/lifecycle.ts'
import { type DrawFlags, type TextFormat, toPage, toUnresolvedFilter } from './flags.ts'
import { drawMachineWithFlags } from './pages.ts'

export async function drawRun(view: DiagramView, inputs: readonly string[], format: TextFormat, flags: DrawFlags) {
  const page = toPage(flags, format)
  if (flags.lifecycle !== undefined) {
    const lifecycle = await loadLifecycle(flags.lifecycle, inputs, flags, async () => {
      const trace = await loadTrace(inputs, flags)
      return { trace, filter: toFilter(flags, trace) }
    })
    if (format === 'json' || format === 'ts') return renderLifecycleMachine(lifecycle, format)
    return drawMachineWithFlags(lifecycle.machine, format, flags)
  }
  const hasRun = inputs.length > 0 || hasConfiguredManifests(flags)
  if (view === 'architecture') {
    const trace = await loadTrace(hasRun ? inputs : [join(PACKAGE_ROOT, 'docs/examples/shop')], flags)
    return drawArchitecture(trace, { ...toFilter(flags, trace), ...page })
  }
  if (!hasRun) throw new InvalidInputError('name the run to draw: manifests, a scenario or a recording')
  const trace = await loadTrace(inputs, flags)
  const options = { ...toFilter(flags, trace), ...page }
  if (view === 'timeline') return drawTimeline(trace, options)
  const sequence = { ...options, messages: flags.messages, background: flags.background }
  suggestMessages(trace, sequence)
  reportOmittedStart(trace, sequence)
  return drawSequence(trace, sequence)
}

/** Runs the inputs of `--overlay`, and returns what the machine did. */
export async function loadOverlay(inputs: readonly string[], machine: AnyStateMachine, flags: DrawFlags) {
  const trace = await loadTrace(inputs, flags)
  return createStatechartRunOverlay(trace, machine.id, { ...toFilter(flags, trace), actor: flags.actor })
}

/** Runs the manifests, scenario, model or recording, and returns the trace of that run. */
async function loadTrace(inputs: readonly string[], flags: DrawFlags): Promise<ClusterTrace> {
  const inputFlags = { ...flags, imitatesTestRunner: flags.config === undefined }
  const recorded = await recordInput(inputs, toClusterOptions(flags), inputFlags, {
    warnsAboutFailure: true,
    assumes: 'everything',
  })
  const trace = await traceInputForDiagram(recorded)
  warnAboutUnmatchedNotes(trace)
  return trace
}

const toFilter = (flags: DrawFlags, trace: ClusterTrace) => ({
  ...toUnresolvedFilter(flags),
  ...resolveRange(flags, trace),
})

function reportOmittedStart(trace: ClusterTrace, filter: SequenceDiagramFilter): void {
  const note = isOverviewFilter(trace, filter) ? findOpeningNote(trace, filter) : undefined
  if (note !== undefined && listChanges(trace).some(({ step, kind }) => step < note.step && kind === 'command'))
    printErrorLine(
      `The diagram begins at the first call of cluster.note(), at ${formatSimulatedTime(note.atMs)}. To draw the whole run, add --since 0s`,
    )
}

/** The user's actors have no lane in a diagram of changes if they only exchange messages with each other. */
function suggestMessages(trace: ClusterTrace, filter: SequenceDiagramFilter): void {
  if (filter.messages || filter.background || filter.object !== undefined || !trace.isCluster) return
  const builtInIds = new Set(machines.map(({ id }) => id))
  const userActors = trace.actors.filter(
    ({ address, process, machine }) => address === process && !builtInIds.has(machine),
  )
  const userLanes = new Set(userActors.map(({ component }) => component))
  if (userLanes.size === 0) return
  const allInRange = { since: filter.since, until: filter.until, limit: Infinity }
  const { messages } = selectSequence(trace, { ...allInRange, messages: true })
  const exchanged = messages.filter(({ from, to }) => userLanes.has(from) && userLanes.has(to))
  const names = [...new Set(exchanged.flatMap(({ from, to }) => [from, to]))]
  const { lanes } = selectSequence(trace, allInRange)
  if (names.some((name) => !lanes.includes(name)))
    printErrorLine(`To draw the messages between your actors, add --messages --actors ${names.join()}`)
}
