/** How the results of a test look on a statechart. Each has a symbol and a line style as well as a colour. */
import { type DiagramColors, type Point, round } from '../svg.ts'

export type StateMark = 'active' | 'covered' | 'partial' | 'failed'

/** A triangle, a tick, a half circle and a cross. They are paths, because a viewer's fonts may lack the characters. */
const SYMBOLS: Readonly<Record<StateMark, string>> = {
  active: 'M-1.5 -2.5L2.7 0L-1.5 2.5ZM-1 0H1',
  covered: 'M-3.2 0.2L-1 2.5L3.2 -2.3',
  partial: 'M0.9 -4.3A4.4 4.4 0 0 1 0.9 4.3Z',
  failed: 'M-2.6 -2.6L2.6 2.6M2.6 -2.6L-2.6 2.6',
}

const PARTIAL_STROKE = 'stroke-width:1.3;stroke-dasharray:9 3'

/** Renders a round badge with a diameter of 14 px around `centre`. */
export const renderStateMark = (mark: StateMark, centre: Point): string =>
  `<g class="mark mark-${mark}" transform="translate(${round(centre.x)} ${round(centre.y)})"><circle r="7"/><path d="${SYMBOLS[mark]}"/></g>`

export const listMarkRules = (colors: DiagramColors): string[] => [
  `.mark path{fill:none;stroke:${colors.paper};stroke-width:1.8;stroke-linecap:round;stroke-linejoin:round}`,
  `.mark-active{fill:${colors.accent}}`,
  `.mark-covered{fill:${colors.good}}`,
  `.mark-partial{fill:${colors.good}}`,
  `.mark-partial path{fill:${colors.paper}}`,
  `.mark-failed{fill:${colors.bad}}`,
  `.uncovered>.box{fill:${colors.paper};stroke-dasharray:3 3}`,
  '.uncovered>.line{stroke-dasharray:3 3}',
  `.covered>.box{fill:${colors.goodFill};stroke:${colors.good}}`,
  `.covered>.line{stroke:${colors.good};stroke-width:1.3}`,
  `.covered>.head{fill:${colors.good}}`,
  `.partial>.box{fill:${colors.paper};stroke:${colors.good};${PARTIAL_STROKE}}`,
  `.partial>.line{stroke:${colors.good};${PARTIAL_STROKE}}`,
  `.partial>.head{fill:${colors.good}}`,
  `.failed>.box{fill:${colors.badFill};stroke:${colors.bad};stroke-width:2.5}`,
  `.failed>path.line{stroke:${colors.bad};stroke-width:2.5;stroke-dasharray:8 3}`,
  `.failed>.head{fill:${colors.bad}}`,
]
