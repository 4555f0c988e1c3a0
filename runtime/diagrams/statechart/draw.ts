import type { AnyStateMachine, StateValue } from 'xstate'
import { listStateNodes } from '../../coverage.ts'
import { resolveStateNodes } from '../../inspect/checked-matches.ts'
import { DiagramOptionsError } from '../errors.ts'
import { checkDiagramOptions, type Drawing, type PageOptions, renderSlides } from '../steps.ts'
import { layoutStatechart, type StatechartLayout } from './layout.ts'
import { toMachineConfig } from './machine-config.ts'
import { describeStatechart, type Statechart } from './model.ts'
import { renderStatechartSvg, type StatechartSvgOptions, toStatechartFigure } from './render-svg.ts'
import { TEXT_RENDERERS } from './render-text.ts'
import { createTextSlideView, layoutStatechartSlides } from './slide-layout.ts'
import { createStatechartView, type StatechartView, type StatechartViewOptions } from './view.ts'

export interface DrawStatechartOptions<Slide = boolean | undefined>
  extends StatechartViewOptions,
    StatechartSvgOptions,
    PageOptions<Slide> {
  /** Default `'svg'`. `'json'` is a configuration of the whole machine for `createMachine`. `'html'` needs `slide`. */
  readonly format?: 'svg' | 'mermaid' | 'dot' | 'plantuml' | 'json' | 'html' | undefined
  /** Called with the dotted paths of the states that are drawn without their children, if there are any. */
  readonly onCollapsed?: ((paths: readonly string[]) => void) | undefined
}

/**
 * Draws any XState 5 machine. As SVG, a small machine is drawn whole and a large one as an overview; use `focus` to
 * open a compound state. The other formats include all levels unless `depth` is given.
 *
 * Slides show the steps that the machine's `meta.slide` selects, or else the whole machine. If that does not fit on
 * one slide, they leave out what `meta.slide.sidePaths` names.
 *
 * @throws {DiagramOptionsError} When an option is invalid or does not apply to the format.
 * @throws {UsageError} When `overlay.activeStates` is a state value that the machine lacks.
 * @example
 * const svg = await drawStatechart(machine, { focus: 'rolling', theme: 'light' })
 */
export async function drawStatechart<Slide extends boolean | undefined = undefined>(
  machine: AnyStateMachine,
  options: DrawStatechartOptions<Slide> = {},
): Promise<Drawing<Slide>> {
  const { format = 'svg', overlay, slide } = options
  if (machine?.root === undefined) throw new DiagramOptionsError('drawStatechart takes the result of createMachine')
  checkDiagramOptions(overlay === undefined ? 'machine' : 'run', 'statechart', options)
  checkActiveStates(machine, options)
  if (format === 'json') return `${JSON.stringify(toMachineConfig(machine.root), undefined, 2)}\n` as Drawing<Slide>
  const statechart = describeStatechart(machine)
  if (format !== 'svg' && format !== 'html') {
    const view = (slide ? createTextSlideView : createStatechartView)(statechart, options)
    reportCollapsedStates(view, options)
    const text = TEXT_RENDERERS[format](view)
    return (slide ? [text] : text) as Drawing<Slide>
  }
  if (slide) {
    const layouts = await layoutStatechartSlides(statechart, options, overlay !== undefined)
    const figures = layouts.map((layout) => toStatechartFigure(layout, { overlay }))
    return renderSlides(figures, options)
  }
  const layout = await layoutStatechart(statechart, options)
  reportCollapsedStates(layout, options)
  return renderStatechartSvg(layout, options) as Drawing<Slide>
}

/** Either mistake would highlight nothing. The paths of a list come from a run, whose machine may have had others. */
function checkActiveStates(machine: AnyStateMachine, options: DrawStatechartOptions): void {
  if ('activeStates' in options)
    throw new DiagramOptionsError('put activeStates in the overlay: { overlay: { activeStates } }')
  const value = options.overlay?.activeStates
  if (value === undefined || Array.isArray(value)) return
  // A snapshot's value does not escape a dot in a key, so it cannot be told from a path.
  if (
    listStateNodes(machine)
      .slice(1)
      .some(({ key }) => key.includes('.'))
  )
    return
  resolveStateNodes(machine, value as StateValue, 'activeStates')
}

function reportCollapsedStates({ nodes }: StatechartView, { onCollapsed }: DrawStatechartOptions): void {
  const paths = nodes.filter(({ kind }) => kind === 'collapsed').flatMap(({ state }) => state?.path ?? [])
  if (paths.length > 0) onCollapsed?.(paths)
}

/** Lays out the overview and, recursively, a view of every state that is collapsed in it. */
export async function layoutAllStatechartViews(
  statechart: Statechart,
  options: StatechartViewOptions = {},
): Promise<StatechartLayout[]> {
  const layout = await layoutStatechart(statechart, options)
  const collapsed = layout.nodes.filter(({ kind }) => kind === 'collapsed')
  const nested = await Promise.all(
    collapsed.map(({ state }) => layoutAllStatechartViews(statechart, { ...options, focus: state?.path })),
  )
  return [layout, ...nested.flat()]
}
