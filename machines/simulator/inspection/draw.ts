/** Diagrams of a recorded run. */

import { DiagramOptionsError } from '#runtime/diagrams/errors'
import { renderSequenceMermaid, renderSequenceSvg } from '#runtime/diagrams/sequence'
import { layoutStatechartView } from '#runtime/diagrams/statechart/layout'
import { renderStatechartSvg, type StatechartOverlay } from '#runtime/diagrams/statechart/render-svg'
import type { DiagramTheme } from '#runtime/diagrams/svg'
import { formatShortTime } from '#runtime/diagrams/text'
import { renderTimelineSvg, type TimelineSvgOptions } from '#runtime/diagrams/timeline/render-svg'
import { createArchitectureView } from './architecture.ts'
import { listPodLanes } from './object-lanes.ts'
import { toProgramMachineId } from './program-actors.ts'
import { type SequenceDiagramFilter, selectSequence } from './sequence.ts'
import { selectTimeline, type TimelineFilter } from './timeline-diagram.ts'
import type { ClusterTrace } from './trace.ts'

export interface DrawSequenceOptions extends SequenceDiagramFilter {
  /** Default `'svg'`. */
  readonly format?: 'svg' | 'mermaid' | 'json' | undefined
  readonly theme?: DiagramTheme | undefined
}

/**
 * Draws who changed which object as a sequence diagram, with replicas folded into one row. With `messages`, and for a
 * simulation without a cluster, it draws each message.
 *
 * @throws {DiagramOptionsError} When the format or an actor is unknown, or nothing matches.
 * @throws {UsageError} When the run has no such object; names the nearest one.
 * @example
 * drawSequence(trace, { object: 'deployment/web' })
 */
export function drawSequence(
  trace: ClusterTrace,
  { format = 'svg', theme, ...filter }: DrawSequenceOptions = {},
): string {
  const diagram = selectSequence(trace, filter)
  if (diagram.messages.every(({ kind }) => kind === 'note'))
    throw new DiagramOptionsError(explainEmptySequence(trace, filter))
  if (format === 'svg') return renderSequenceSvg(diagram, { theme })
  if (format === 'mermaid') return renderSequenceMermaid(diagram)
  if (format === 'json') return `${JSON.stringify(diagram, undefined, 2)}\n`
  throw new DiagramOptionsError('a sequence diagram is drawn as svg, mermaid or json')
}

function explainEmptySequence(trace: ClusterTrace, filter: SequenceDiagramFilter): string {
  const { object, actors } = filter
  const rows = filter.messages || filter.background || !trace.isCluster ? 'messages' : 'changes'
  const involving = actors === undefined ? '' : ` that involve ${actors.join(' or ')}`
  const range = filter.fromMs === undefined && filter.toMs === undefined ? '' : ' in this time range'
  const remedies = [
    range && 'widen it',
    object && 'choose another object',
    actors && 'choose other actors',
    rows === 'changes' && 'draw its messages instead',
  ].filter(Boolean)
  const problem = `${object ?? 'the run'} has no ${rows}${involving}${range}`
  return remedies.length === 0 ? problem : `${problem}; ${remedies.join(' or ')}`
}

export interface DrawTimelineOptions extends TimelineFilter, TimelineSvgOptions {
  /** Default `'svg'`. */
  readonly format?: 'svg' | 'json' | undefined
}

/**
 * Draws a lane per node and pod, coloured by state, with commands, faults, ready pods and failed requests. Quiet
 * periods are shortened, and the pods or nodes of a large cluster are counted by state.
 *
 * @throws {DiagramOptionsError} When the format is unknown, or the range or the namespace contains nothing.
 * @example
 * drawTimeline(trace, { namespace: 'shop', fromMs: 60_000 })
 */
export function drawTimeline(trace: ClusterTrace, { format = 'svg', ...options }: DrawTimelineOptions = {}): string {
  const { namespace } = options
  const namespaces = namespace === undefined ? [] : [...new Set(listPodLanes(trace).map((pod) => pod.namespace))]
  if (namespace !== undefined && !namespaces.includes(namespace))
    throw new DiagramOptionsError(
      `the run has no pod in namespace "${namespace}"; choose from ${namespaces.join(', ')}`,
    )
  const diagram = selectTimeline(trace, options)
  if (diagram.sections.length === 0) {
    const [first, last] = [0, trace.steps.length - 1].map((step) => formatShortTime(trace.getTimeMs(step)))
    throw new DiagramOptionsError(`no node or pod exists in the time range; the run lasts from ${first} to ${last}`)
  }
  if (format === 'svg') return renderTimelineSvg(diagram, options)
  if (format === 'json') return `${JSON.stringify(diagram, undefined, 2)}\n`
  throw new DiagramOptionsError('a timeline is drawn as svg, png or json')
}

/** Draws the control plane and the nodes as SVG, with an arrow for each kind of request in the trace. */
export async function drawArchitecture(
  trace: ClusterTrace,
  options: { readonly theme?: DiagramTheme | undefined } = {},
): Promise<string> {
  return renderStatechartSvg(await layoutStatechartView(createArchitectureView(trace)), options)
}

/**
 * Returns the `overlay` option of `drawStatechart`: the transitions taken in a run, and the states active at its end.
 *
 * @param address One actor of the machine. Default: all of them.
 * @throws {DiagramOptionsError} When no such actor ran.
 */
export function createStatechartRunOverlay(
  trace: ClusterTrace,
  machineId: string,
  address?: string,
): StatechartOverlay {
  const tracedId = trace.statecharts.has(toProgramMachineId(machineId)) ? toProgramMachineId(machineId) : machineId
  const candidates = trace.actors.filter(({ machine }) => machine === tracedId)
  if (candidates[0] === undefined) throw new DiagramOptionsError(`the run has no actor of machine ${machineId}`)
  const actors = candidates.filter((actor) => address === undefined || actor.address === address)
  if (actors.length === 0)
    throw new DiagramOptionsError(`the run has no actor "${address}"; it has for example ${candidates[0].address}`)
  return {
    activeStates: actors.flatMap(
      ({ steps, stoppedAt }) => (stoppedAt === Infinity && trace.steps[steps.at(-1) ?? -1]?.states) || [],
    ),
    takenTransitions: [
      ...new Set(actors.flatMap(({ steps }) => steps.flatMap((step) => trace.steps[step]?.transitions ?? []))),
    ],
  }
}
