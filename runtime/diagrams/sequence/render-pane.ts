/**
 * Renders a sequence diagram for a pane of the inspector. The pane pins the headings of the lanes, so they are not
 * repeated at the bottom. A low pane makes room for more rows: only its current row has all of a long sublabel.
 */

import type { SequenceDiagram, SequenceMessage } from '../sequence.ts'
import { renderSvgDocument, renderText, type Size } from '../svg.ts'
import { LINE_HEIGHT_PX, wrapFootnote } from '../text.ts'
import { listFootnotes } from './annotations.ts'
import { fitColumns, renderBody } from './render-svg.ts'
import { type RowFrame, renderRow } from './rows.ts'

const MARGIN_PX = 2
/** A lower pane may not hold eight rows with their whole sublabels. */
const LOW_PANE_PX = 560
/** Fewer words of a sublabel say nothing, as in `6 …`. */
const MIN_KEPT_WORDS = 3

/** Cuts a sublabel after the words that add no line to the row. */
function shortenSublabel(row: SequenceMessage, frame: RowFrame): SequenceMessage {
  if (row.sublabel === undefined) return row
  const measure = (sublabel: string): number => renderRow({ ...row, sublabel }, frame, 0).bottom
  const tooHighPx = measure('…') + LINE_HEIGHT_PX / 2
  if (measure(row.sublabel) < tooHighPx) return row
  const kept: string[] = []
  for (const word of row.sublabel.split(' ')) {
    if (measure([...kept, word, '…'].join(' ')) >= tooHighPx) break
    kept.push(word)
  }
  return { ...row, sublabel: kept.length < MIN_KEPT_WORDS ? '…' : `${kept.join(' ')} …` }
}

/**
 * @param pane The picture is wider only if even the turned headings of its lanes need that.
 * @param currentRow The element of `diagram.messages` to highlight.
 */
export function renderSequencePane(diagram: SequenceDiagram, pane: Size, currentRow?: SequenceMessage): string {
  const fitted = fitColumns(diagram, pane.width)
  const { left, right, width } = fitted
  // A label that begins to the left of its arrow saves a line.
  const columns = { ...fitted, minLabelPx: right - left }
  const isLow = pane.height < LOW_PANE_PX
  const messages = diagram.messages.map((row) => (isLow && row !== currentRow ? shortenSublabel(row, columns) : row))
  // Turned headings are so high that they leave no room for the titles of their groups.
  const groups = isLow && columns.hasTurnedHeads ? [] : (diagram.groups ?? [])
  const body = renderBody({ ...diagram, messages, groups }, columns, { top: MARGIN_PX, currentRow })
  const footnotes = listFootnotes(diagram).flatMap((text) => wrapFootnote(text, right - left))
  const height = body.height + (footnotes.length + 1) * LINE_HEIGHT_PX
  const elements = [renderText(footnotes, { x: left, y: body.height + LINE_HEIGHT_PX / 2 }, 'muted'), ...body.elements]
  return renderSvgDocument(body.title, { width, height }, elements, undefined, body.listExtraRules)
}
