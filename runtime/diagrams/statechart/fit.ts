/** Lays out a statechart for a panel of a given size. */
import type { Size } from '../svg.ts'
import { layoutStatechart, layoutStatechartView, SPACIOUS, type StatechartLayout } from './layout.ts'
import type { Statechart } from './model.ts'
import { createStatechartView } from './view.ts'

/** A larger view is drawn a level at a time. */
const MAX_NODES = 48
/** A less conventional layout is chosen only if it can be shown this much larger. */
const MIN_GAIN = 1.1
const COMPACT = { ...SPACIOUS, textWidthPx: 110, isCompact: true }
const ALTERNATIVE_STYLES = [COMPACT, { ...COMPACT, stacksRegions: true }, { ...COMPACT, direction: 'RIGHT' }]

/** Lays out all levels below `focus`, in the style that has to be reduced least to fit into `panel`. */
export async function layoutStatechartToFit(
  statechart: Statechart,
  focus: string,
  panel: Size,
): Promise<StatechartLayout> {
  const view = createStatechartView(statechart, { focus })
  if (view.nodes.length > MAX_NODES) return layoutStatechart(statechart, { focus })
  const getScale = ({ width, height }: Size) => Math.min(panel.width / width, panel.height / height)
  let best = await layoutStatechartView(view)
  for (const style of ALTERNATIVE_STYLES) {
    if (getScale(best) >= 1) break
    const layout = await layoutStatechartView(view, style)
    if (getScale(layout) > MIN_GAIN * getScale(best)) best = layout
  }
  return best
}
