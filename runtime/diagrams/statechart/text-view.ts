/** Chooses the states that a statechart shows in the language of another diagram tool, such as Mermaid. */
import { hasTooManyArrows } from './arrow-limit.ts'
import { createMainFlowView, type FlowOptions } from './flow.ts'
import { chooseView } from './layout.ts'
import type { Statechart } from './model.ts'
import { createTextSlideView } from './slide-layout.ts'
import { createStatechartView, type StatechartView, type ViewSelection } from './view.ts'

const MAX_STATES_DRAWN_WHOLE = 30

/** Returns whether a machine is small enough to be drawn with all its levels, and not as an overview. */
export const isDrawnWhole = ({ states }: Statechart): boolean => states.length - 1 <= MAX_STATES_DRAWN_WHOLE

/** Returns the states that the SVG shows, with labels that are not wrapped into lines. */
export async function createTextView(
  statechart: Statechart,
  options: FlowOptions & ViewSelection & { readonly slide?: boolean | undefined },
  depth: number | undefined,
): Promise<StatechartView> {
  if (options.slide) return createTextSlideView(statechart, options)
  const flow = createMainFlowView(statechart, options)
  // Unlike a slide, the flow runs downwards, because a document limits only its width.
  if (flow !== undefined) return { ...flow, isSlide: false }
  const whole = createStatechartView(statechart, options)
  const isFlat = whole.nodes.slice(1).every(({ kind }) => kind !== 'group')
  if (isFlat || depth !== undefined) return whole
  const overview = createStatechartView(statechart, { ...options, depth: 1 })
  if (hasTooManyArrows(overview)) return overview
  // Only a layout tells which states the overview has room to open.
  const { nodes } = (await chooseView(statechart, options)).view
  const opened = nodes.filter(({ kind }) => kind === 'group').flatMap(({ state }) => state?.path ?? [])
  return createStatechartView(statechart, { ...options, depth: 1 }, opened)
}
