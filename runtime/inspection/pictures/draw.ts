/** The views of a recorded run. Each function takes the source, and the options of the filter, the view and the page. */

import * as v from 'valibot'
import { checkArguments } from '#actor-model/options/arguments'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { openObject, optionsObjectSchema, stringSchema } from '#actor-model/options/schema'
import { getWorkingActor, resolveComponentName } from '#runtime/cluster-state/names/component-name'
import { DiagramOptionsError } from '#runtime/diagrams/errors'
import { renderSequenceMermaid } from '#runtime/diagrams/sequence/render-mermaid'
import { renderSequenceSvg } from '#runtime/diagrams/sequence/render-svg'
import { layoutSequenceSlides } from '#runtime/diagrams/sequence/slide-layout'
import { layoutStatechartView } from '#runtime/diagrams/statechart/layout'
import { SPACIOUS } from '#runtime/diagrams/statechart/layout-style'
import { renderArchitectureMermaid } from '#runtime/diagrams/statechart/render-flowchart'
import {
  renderStatechartSvg,
  type StatechartOverlay,
  toStatechartFigure,
} from '#runtime/diagrams/statechart/render-svg'
import { layoutViewSlides } from '#runtime/diagrams/statechart/slide-layout'
import {
  checkDiagramOptions,
  checkKnownOptions,
  type Drawing,
  omitObjectNamespace,
  type PageOptions,
  RUN_FILTER_OPTIONS,
  renderSlides,
} from '#runtime/diagrams/steps'
import { layoutTimelineSlides, renderTimelineSvg, type TimelineSvgOptions } from '#runtime/diagrams/timeline/render-svg'
import { applyRunFilter, formatFilterObject, getUntilMs, isInRange, type RunFilter } from '../changes/run-filter.ts'
import { suggestLifecycleResource } from '../lifecycle/machines.ts'
import { type RunSource, toTrace } from '../recording/diagram-source.ts'
import { toProgramMachineId } from '../recording/labels.ts'
import { listStatesOfSteps } from '../summaries/component-state.ts'
import type { ClusterTrace } from '../trace/trace.ts'
import { createArchitectureView } from './architecture.ts'
import { listPodLanes } from './object-lanes.ts'
import { shortenTimelineNames } from './rows/names.ts'
import { isOverviewFilter, type SequenceDiagramFilter, selectSequence } from './sequence.ts'
import { PLOT_TITLES, selectTimeline, type TimelineFilter } from './timeline-diagram.ts'

/** The options of `drawSequence`. */
export interface DrawSequenceOptions<Slide = boolean | undefined> extends SequenceDiagramFilter, PageOptions<Slide> {
  /** The output format. Default `'svg'`. `'html'` needs the option `slide`. */
  readonly format?: 'svg' | 'mermaid' | 'json' | 'html' | undefined
  /**
   * The width of the diagram in pixels, at least 400. The diagram is wider only if its columns cannot be narrower.
   * Default: what the labels need, up to 826, at which the text prints at 7 pt on 170 mm.
   */
  readonly width?: number | undefined
}

/** A slide is named after its scenario, or else after its view and its object. */
function getSlideTitle(trace: ClusterTrace, view: string, filter: RunFilter): string {
  const object = formatFilterObject(filter)
  const name = trace.markers.findLast(({ verdict }) => verdict !== undefined)?.verdict?.name
  if (name) return name.replace(/^[a-z](?=[a-z]*( |$))/, (letter) => letter.toUpperCase())
  return object === undefined ? view : `${view} of ${object}`
}

/**
 * Draws what has happened in a cluster as a numbered sequence diagram, with the components' decisions, failures and
 * outcomes. With the option `messages`, it draws every message instead, as it always does for a simulation without
 * Kubernetes.
 *
 * Unless you set `object`, `actors` or `since`, the diagram leaves out the boot, the components that only listen, and
 * whatever a scenario does before its first `note`.
 *
 * @throws {DiagramOptionsError} When the format or an actor is unknown, or nothing matches.
 * @throws {UsageError} When `object` has never existed. The message suggests a similar name.
 * @example
 * drawSequence(cluster, { object: 'deployment/web' })
 */
export function drawSequence<Slide extends boolean | undefined = undefined>(
  source: RunSource,
  options: DrawSequenceOptions<Slide> = {},
): Drawing<Slide> {
  checkArguments('drawSequence(cluster, options)', arguments, [v.unknown(), optionsObjectSchema])
  checkDiagramOptions('run', 'sequence', options)
  const trace = toTrace(source, 'drawSequence')
  const { format, slide } = options
  const diagram = selectSequence(trace, options, isOverviewFilter(trace, options))
  if (diagram.messages.every(({ kind }) => kind === 'note' || kind === 'wait'))
    throw new DiagramOptionsError(explainEmptySequence(trace, options))
  if (slide)
    return renderSlides(layoutSequenceSlides(diagram, getSlideTitle(trace, 'Sequence diagram', options)), options)
  if (format === 'json') return `${JSON.stringify(diagram, undefined, 2)}\n` as Drawing<Slide>
  if (format === 'mermaid') return renderSequenceMermaid(diagram) as Drawing<Slide>
  return renderSequenceSvg(diagram, { theme: options.theme, widthPx: options.width }) as Drawing<Slide>
}

const hasTimeRange = ({ since, until }: RunFilter): boolean => since !== undefined || until !== undefined

function formatRunTimes(trace: ClusterTrace): string {
  const [first, last] = [0, trace.steps.length - 1].map((step) => formatSimulatedTime(trace.getTimeMs(step)))
  return `the run lasts from ${first} to ${last}`
}

function explainEmptySequence(trace: ClusterTrace, filter: SequenceDiagramFilter): string {
  const { actors } = filter
  const object = formatFilterObject(filter)
  const rows = filter.messages || filter.background || !trace.isCluster ? 'messages' : 'changes'
  const involving = actors === undefined ? '' : ` that involve ${actors.join(' or ')}`
  const range = hasTimeRange(filter) ? ` in this time range (${formatRunTimes(trace)})` : ''
  const remedies = [
    range && 'widen it',
    object && 'choose another object',
    actors && 'choose other actors',
    rows === 'changes' && 'draw its messages instead, with the option "messages"',
  ].filter(Boolean)
  const problem = `${object ?? 'the run'} has no ${rows}${involving}${range}`
  return remedies.length === 0 ? problem : `${problem}; ${remedies.join(' or ')}`
}

/** The options of `drawTimeline`. */
export interface DrawTimelineOptions<Slide = boolean | undefined>
  extends TimelineFilter,
    TimelineSvgOptions,
    PageOptions<Slide> {
  /** The output format. Default `'svg'`. `'html'` needs the option `slide`. */
  readonly format?: 'svg' | 'json' | 'html' | undefined
}

/**
 * Draws what has happened in a cluster as a timeline. It has a lane for each node and pod, and for each component that
 * stops or changes its role. It also shows commands, faults, ready pods and failed requests. Quiet periods are
 * shortened. In a large cluster, pods and nodes are counted by state, and not drawn one by one.
 *
 * With the option `actors`, the timeline shows those components, and the pods and nodes that they changed. Pods get
 * short names such as `web-B2`, except in the format `'json'`.
 *
 * @throws {DiagramOptionsError} When the format is unknown, or nothing matches.
 * @example
 * drawTimeline(cluster, { namespace: 'shop', since: '1m' })
 */
export function drawTimeline<Slide extends boolean | undefined = undefined>(
  source: RunSource,
  options: DrawTimelineOptions<Slide> = {},
): Drawing<Slide> {
  checkArguments('drawTimeline(cluster, options)', arguments, [v.unknown(), optionsObjectSchema])
  checkDiagramOptions('run', 'timeline', options)
  const trace = toTrace(source, 'drawTimeline')
  const { namespace, object, actors, format, slide } = options
  const namespaces = namespace === undefined ? [] : [...new Set(listPodLanes(trace).map((pod) => pod.namespace))]
  if (namespace !== undefined && !namespaces.includes(namespace))
    throw new DiagramOptionsError(
      `the run has no pod in namespace "${namespace}"; choose from ${namespaces.join(', ')}`,
    )
  const diagram = selectTimeline(trace, options)
  const hasNoLanes = ({ sections }: typeof diagram) => sections.every(({ title }) => PLOT_TITLES.includes(title))
  if ((object ?? actors) !== undefined && hasNoLanes(diagram)) {
    if (hasNoLanes(selectTimeline(trace, { ...options, since: undefined, until: undefined })))
      throw new DiagramOptionsError(
        'the options object and actors match no component, node or pod, so the timeline would be empty; draw a sequence diagram instead',
      )
    throw new DiagramOptionsError(`the filter matches nothing in this time range (${formatRunTimes(trace)}); widen it`)
  }
  if (diagram.sections.length === 0)
    throw new DiagramOptionsError(`no node or pod exists in the time range; ${formatRunTimes(trace)}`)
  const picture = shortenTimelineNames(trace, diagram)
  if (slide) return renderSlides(layoutTimelineSlides(picture, getSlideTitle(trace, 'Timeline', options)), options)
  if (format === 'json') return `${JSON.stringify(diagram, undefined, 2)}\n` as Drawing<Slide>
  return renderTimelineSvg(picture, options) as Drawing<Slide>
}

/** The options of `drawArchitecture`. */
export interface DrawArchitectureOptions<Slide = boolean | undefined> extends RunFilter, PageOptions<Slide> {
  /** The output format. Default `'svg'`. `'html'` needs the option `slide`. */
  readonly format?: 'svg' | 'mermaid' | 'html' | undefined
}

/**
 * Draws the control plane and the nodes with their pods, and an arrow for each kind of request that the components have
 * sent.
 *
 * @throws {DiagramOptionsError} When the format or an actor is unknown, or nothing matches.
 */
export async function drawArchitecture<Slide extends boolean | undefined = undefined>(
  source: RunSource,
  options: DrawArchitectureOptions<Slide> = {},
): Promise<Drawing<Slide>> {
  checkArguments('drawArchitecture(cluster, options)', arguments, [v.unknown(), optionsObjectSchema])
  checkDiagramOptions('run', 'architecture', options)
  const trace = toTrace(source, 'drawArchitecture')
  const view = createArchitectureView(trace, options, options.slide)
  if (view.nodes.length === 0) {
    const range = hasTimeRange(options) ? ` in this time range (${formatRunTimes(trace)})` : ''
    throw new DiagramOptionsError(`the filter matches no request between components${range}`)
  }
  if (options.format === 'mermaid') return renderArchitectureMermaid(view) as Drawing<Slide>
  if (!options.slide) {
    const layout = await layoutStatechartView(view, { ...SPACIOUS, keepsOrder: true })
    return renderStatechartSvg(layout, options) as Drawing<Slide>
  }
  const figures = (await layoutViewSlides(view)).map((layout) => toStatechartFigure(layout))
  return renderSlides(figures, options)
}

function explainMissingActor(machineId: string): string {
  const resource = suggestLifecycleResource(machineId)
  if (resource === undefined) return `the run has no actor of machine ${machineId}`
  return `${machineId} only describes the states of objects, and no component runs it, so an overlay has nothing to highlight; to draw the states in a run, use "orrery draw RUN --lifecycle ${resource}" or drawLifecycle`
}

/**
 * Returns a value for the `overlay` option of `drawStatechart`, which highlights what a machine did in a simulation:
 * the transitions that it took, and the states that it ended in. If the machine has a main flow (`meta.slide`), the
 * highlights are drawn on that flow, unless you set `statechart`.
 *
 * By default, all actors of the machine are included. To select one, give its address in the option `actor`.
 *
 * @throws {DiagramOptionsError} When an option is unknown, or no such actor ran.
 */
export function createStatechartRunOverlay(
  source: RunSource,
  machineId: string,
  { actor: address, ...filter }: RunFilter & { readonly actor?: string | undefined } = {},
): StatechartOverlay & { readonly activeStates: readonly string[] } {
  checkArguments('createStatechartRunOverlay(cluster, machineId, options)', arguments, [
    openObject(),
    stringSchema,
    optionsObjectSchema,
  ])
  checkKnownOptions(omitObjectNamespace(filter), [...RUN_FILTER_OPTIONS, 'actor'])
  const trace = toTrace(source, 'createStatechartRunOverlay')
  const tracedId = trace.statecharts.has(toProgramMachineId(machineId)) ? toProgramMachineId(machineId) : machineId
  const candidates = trace.actors.filter(({ machine }) => machine === tracedId)
  if (candidates[0] === undefined) throw new DiagramOptionsError(explainMissingActor(machineId))
  const addresses = address === undefined ? undefined : [address, getWorkingActor(resolveComponentName(address))]
  const actors = candidates.filter((actor) => addresses?.includes(actor.address) ?? true)
  if (actors.length === 0)
    throw new DiagramOptionsError(`the run has no actor "${address}"; it has for example ${candidates[0].address}`)
  const { key, hasActor, hasStep } = applyRunFilter(trace, {
    object: formatFilterObject(filter),
    actors: filter.actors,
  })
  const selected = actors.filter((actor) => hasActor(actor) && (key === undefined || actor.steps.some(hasStep)))
  if (selected.length === 0) throw new DiagramOptionsError(`the filter matches no actor of machine ${machineId}`)
  const isShown = (step: number) => isInRange(trace.getTimeMs(step), filter)
  const stepsByActor = selected.map(({ steps }) => steps.filter(isShown).flatMap((step) => trace.steps[step] ?? []))
  const lastStep = trace.findStepAt(getUntilMs(filter))
  return {
    activeStates: selected.flatMap((actor) =>
      actor.stoppedAt > lastStep ? trace.getStates(trace.actors.indexOf(actor), lastStep) : [],
    ),
    takenTransitions: [...new Set(stepsByActor.flat().flatMap(({ transitions }) => transitions))],
    visitedStates: stepsByActor.map((steps) => listStatesOfSteps(trace.statecharts.get(tracedId), steps)),
  }
}
