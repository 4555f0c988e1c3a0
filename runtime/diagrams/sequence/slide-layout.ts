/** Splits a sequence diagram into slides. */
import { isBanner, type SequenceDiagram, type SequenceMessage } from '../sequence.ts'
import { type Figure, MAX_FIGURE_SIZE, splitIntoSlides } from '../slides.ts'
import { LINE_HEIGHT_PX, measureText, wrapText } from '../text.ts'
import { listFootnotes } from './annotations.ts'
import { dropUnusedLanes, findTitleRow, layoutColumns, MIN_ROW_GAP_PX, renderBody } from './render-svg.ts'

/** Rows move apart to fill a slide, or a little closer to fit on it. */
const MAX_ROW_GAP_PX = 10
/** A title that is wider than this as body text would be set too small. */
const MAX_TITLE_PX = 600
/** This many rows never fit on a slide, so the search for a break need not lay out more. */
const TOO_MANY_ROWS = Math.ceil(MAX_FIGURE_SIZE.height / LINE_HEIGHT_PX)
/** A label and a sublabel of this many characters each still fit on one slide. */
const MAX_LABEL_LENGTH = 600

const shorten = (text: string): string =>
  text.length > MAX_LABEL_LENGTH ? `${text.slice(0, MAX_LABEL_LENGTH)}…` : text

/**
 * All slides have the same lanes if those fit, and otherwise the ones that they use. Each has the key to its own names,
 * and the last one has the caption.
 */
export function layoutSequenceSlides(diagram: SequenceDiagram, runTitle: string): Figure[] {
  const { width, height } = MAX_FIGURE_SIZE
  const command = findTitleRow(diagram)?.label
  const fullTitle = `${runTitle}: ${command}`
  const hasCommandInTitle = command !== undefined && measureText(fullTitle) <= MAX_TITLE_PX
  const title = hasCommandInTitle ? fullTitle : runTitle
  const parts = diagram.messages
    .slice(hasCommandInTitle ? 1 : 0)
    .map((row): SequenceMessage => ({ ...row, label: shorten(row.label), sublabel: shorten(row.sublabel ?? '') }))
  const sharedColumns = layoutColumns(diagram, { targetWidthPx: width })
  const layOut = (rows: readonly SequenceMessage[]): Figure => {
    let page: SequenceDiagram = { ...diagram, messages: rows.slice(0, TOO_MANY_ROWS) }
    if (rows.at(-1) !== parts.at(-1)) page = { ...page, omitted: 0, caption: '' }
    let columns = sharedColumns
    if (columns.width > width) {
      page = dropUnusedLanes(page)
      columns = layoutColumns(page, { targetWidthPx: width })
    }
    const notes = [{ text: listFootnotes(page).join(' · ') }]
    const minBottom = height - notes.flatMap(({ text }) => wrapText(text, width)).length * LINE_HEIGHT_PX
    const sparePx = minBottom - renderBody(page, columns, { top: 1 }).height
    const rowGapPx = Math.max(MIN_ROW_GAP_PX, Math.min(MAX_ROW_GAP_PX, Math.floor(sparePx / rows.length)))
    return { ...renderBody(page, columns, { top: 1, minBottom, rowGapPx }), title, notes }
  }
  const lastChange = parts.findLast(({ kind }) => kind !== 'note')
  const rankBreak = (previous: SequenceMessage, row: SequenceMessage): number => {
    // A note that only a later note follows concludes the rows before it.
    if (previous.kind === 'note' && row.kind === 'note' && previous.atMs < row.atMs) return 5
    // Any other note, a command, a wait and a watch event lead to the next row. A fold refers to the rows above it.
    const leadsToRow = previous.kind !== undefined && ['note', 'command', 'wait', 'watch'].includes(previous.kind)
    if (leadsToRow || row.kind === 'fold' || previous === lastChange) return 0
    if (row.kind === 'note') return 4
    if (isBanner(row)) return 3
    return row.atMs - previous.atMs >= 1_000 ? 2 : 1
  }
  return splitIntoSlides({ parts, rankBreak, layOut })
}
