/** Measures and draws the rows at the bottom of a box, which stand for transitions. See `written-exits.ts`. */

import { sumBy } from '#actor-model/base/collections'
import { type Box, type DiagramColors, renderRect, renderText, type Size } from '../svg.ts'
import { LINE_HEIGHT_PX, measureText, wrapText } from '../text.ts'
import { measureEdgeLabel, renderEdgeLabel } from './labels.ts'
import { renderStateMark } from './marks.ts'
import type { WrittenExit } from './view.ts'

/** A row has room for a label and a target, so it can be this much wider than other text. */
const ROW_WIDTH_RATIO = 2
/** Around the text of a row, and between the row and the border of its box. */
const INSET_PX = 6
const ROW_PADDING_PX = 2
const ROW_GAP_PX = 3
const TARGET_GAP_PX = 10

/** Wraps the label of a row. The target stands at the right: on the last line if it fits there, or else below. */
export function wrapExit(exit: WrittenExit, textWidthPx: number): WrittenExit {
  const widthPx = ROW_WIDTH_RATIO * textWidthPx
  const lines = wrapText(exit.label, widthPx)
  const fits = measureEdgeLabel(lines.slice(-1)) + TARGET_GAP_PX + measureTarget(exit) <= widthPx
  return { ...exit, label: [...lines, ...(fits ? [] : [''])].join('\n') }
}

const formatTarget = ({ target }: WrittenExit): string => `→ ${target}`
const measureTarget = (exit: WrittenExit): number => measureText(formatTarget(exit), 'name')

function measureRow(exit: WrittenExit): Size {
  const lines = exit.label.split('\n')
  const lastLinePx = measureEdgeLabel(lines.slice(-1)) + TARGET_GAP_PX + measureTarget(exit)
  return {
    width: Math.max(measureEdgeLabel(lines), lastLinePx),
    height: lines.length * LINE_HEIGHT_PX + 2 * ROW_PADDING_PX,
  }
}

/** Returns the width of the text of wrapped rows, and the height that they add to their box. */
export function measureExits(exits: readonly WrittenExit[] = []): Size {
  if (exits.length === 0) return { width: 0, height: 0 }
  const rows = exits.map(measureRow)
  return {
    width: Math.max(...rows.map(({ width }) => width)),
    height: sumBy(rows, ({ height }) => height + ROW_GAP_PX) - ROW_GAP_PX + INSET_PX,
  }
}

/**
 * Renders the wrapped rows of a box. Like an arrow, each has the attribute `data-transitions`.
 *
 * @param getClass Returns the CSS class that an overlay gives to transitions.
 */
export function renderExits(
  { exits = [], ...box }: Box & { readonly exits?: readonly WrittenExit[] },
  getClass: (transitions: readonly number[]) => string | undefined,
): string {
  let y = box.y + box.height - measureExits(exits).height
  const rows = exits.map((exit) => {
    const row = { x: box.x + INSET_PX, y, width: box.width - 2 * INSET_PX, height: measureRow(exit).height }
    y += row.height + ROW_GAP_PX
    const labelTop = { x: row.x + INSET_PX, y: row.y + ROW_PADDING_PX }
    const targetTop = {
      x: row.x + row.width - INSET_PX - measureTarget(exit),
      y: row.y + row.height - ROW_PADDING_PX - LINE_HEIGHT_PX,
    }
    const className = getClass(exit.transitions)
    return [
      `<g${className ? ` class="${className}"` : ''} data-transitions="${exit.transitions.join(' ')}">`,
      renderRect(row, 'paper exit', 4),
      renderEdgeLabel(exit.label.split('\n').filter(Boolean), labelTop, { anchor: 'start' }),
      ' ',
      renderText([formatTarget(exit)], targetTop, 'exit-target', 'start', 'name'),
      className === 'partial' ? renderStateMark('partial', { x: row.x - 2, y: row.y + row.height / 2 }) : '',
      '</g>',
    ].join('')
  })
  return rows.join('')
}

export const listExitRules = (colors: DiagramColors): string[] => [
  '.exit-target{font-weight:700}',
  `.taken>.exit{fill:${colors.highlight};stroke:${colors.accent};stroke-width:2}`,
  `.covered>.exit{fill:${colors.goodFill};stroke:${colors.good}}`,
  `.partial>.exit{stroke:${colors.good};stroke-dasharray:9 3}`,
  `.uncovered>.exit{stroke:${colors.line};stroke-dasharray:3 3}`,
  `.failed>.exit{fill:${colors.badFill};stroke:${colors.bad};stroke-width:2.5;stroke-dasharray:8 3}`,
]
