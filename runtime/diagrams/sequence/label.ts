/**
 * Wraps and renders the label of a row in a sequence diagram. A short name, such as `web-B2` in place of a pod's
 * generated name, gets a coloured background, by which a reader can follow it from row to row.
 */

import type { SequenceDiagram, SequenceMessage } from '../sequence.ts'
import { type Point, renderRect, renderText, type Size } from '../svg.ts'
import { LINE_HEIGHT_PX, measureText, splitLongWord, type TextStyle } from '../text.ts'

/** These are drawn translucent, so that they suit both themes. Red is left to failures. */
const NAME_COLOURS = ['#3b8eea', '#e0a010', '#2fae66', '#a565e0', '#18b5c4', '#e068b0', '#8a8f3a', '#8391a7']
const NAME_PADDING_PX = 3
const SPACE_PX = 4
const SUBLABEL_GAP_PX = 9

/** The colour of each short name that has one. */
export type NameColours = ReadonlyMap<string, string | undefined>

export function assignNameColours({ names = [] }: SequenceDiagram): NameColours {
  const indexes = [...new Set(names.flatMap(({ colourIndex }) => colourIndex ?? []))].sort((a, b) => a - b)
  const colours = new Map(indexes.map((index, rank) => [index, NAME_COLOURS[rank % NAME_COLOURS.length]]))
  return new Map(names.map(({ short, colourIndex = -1 }) => [short, colours.get(colourIndex)]))
}

/** A piece of text in one style. */
interface Span {
  readonly text: string
  readonly className: string
  readonly colour?: string
}

export interface Label extends Size {
  /** Their positions are relative to the label's top left corner. */
  readonly spans: readonly (Span & Point)[]
}

/** The text of a wait is bold, and some viewers do not squeeze a text into its `textLength`. */
const STYLES_BY_CLASS: Readonly<Record<string, TextStyle>> = { heading: 'heading', timer: 'name' }

const measureSpan = ({ text, className, colour }: Span): number =>
  measureText(text, STYLES_BY_CLASS[className]) + (colour ? 2 * NAME_PADDING_PX : 0)

/** Splits text into words, each of which stays on one line. A short name and its punctuation are separate spans. */
function splitIntoWords(phrase: Span, colours: NameColours, maxWidthPx: number): Span[][] {
  const splitWord = (text: string): Span[][] => {
    const [, before = '', name = '', after = ''] = /^([("]?(?:[\w-]+\/)?)(.*?)([*,:;.)"]*)$/.exec(text) ?? []
    const colour = phrase.className === 'heading' ? undefined : colours.get(name)
    const hasRoomForChip = measureSpan({ ...phrase, text }) + 2 * NAME_PADDING_PX <= maxWidthPx
    if (colour && hasRoomForChip) {
      const spans = [
        { ...phrase, text: before },
        { text: name, className: '', colour },
        { ...phrase, text: after },
      ]
      return [spans.filter((span) => span.text !== '')]
    }
    const pieces = splitLongWord(text, maxWidthPx, STYLES_BY_CLASS[phrase.className])
    return pieces.map((piece) => [{ ...phrase, text: piece }])
  }
  return (phrase.text.match(/\S+/g) ?? []).flatMap(splitWord)
}

function getLabelClass({ kind, isFailure }: SequenceMessage): string {
  if (kind === 'wait') return 'timer'
  if (kind === 'skip') return 'muted'
  if (kind === undefined || kind === 'watch' || kind === 'fold') return isFailure ? 'problem' : ''
  return 'heading'
}

/** Wraps a row's label and sublabel at `maxWidthPx`. A sublabel that does not fit after the label begins a new line. */
export function layoutLabel(row: SequenceMessage, colours: NameColours, maxWidthPx = Infinity): Label {
  const phrases = [
    { text: row.label, className: getLabelClass(row) },
    { text: row.sublabel ?? '', className: 'muted' },
  ]
  const spans: (Span & Point)[] = []
  let right = 0
  let y = 0
  let width = 0
  const append = (span: Span, gapPx: number): void => {
    const last = spans.at(-1)
    const continuesLast = last?.y === y && last.className === span.className && !last.colour && !span.colour
    let placed = { ...span, x: right === 0 ? 0 : right + gapPx, y }
    if (continuesLast) {
      placed = { ...last, text: `${last.text} ${span.text}` }
      spans.pop()
    }
    spans.push(placed)
    right = placed.x + measureSpan(placed)
    width = Math.max(width, right)
  }
  for (const phrase of phrases) {
    for (const [index, word] of splitIntoWords(phrase, colours, maxWidthPx).entries()) {
      const gapPx = index === 0 ? SUBLABEL_GAP_PX : SPACE_PX
      const wordPx = word.reduce((sum, span) => sum + measureSpan(span), 0)
      const neededPx = index === 0 ? Math.max(wordPx, measureSpan(phrase)) : wordPx
      if (right > 0 && right + gapPx + neededPx > maxWidthPx) {
        right = 0
        y += LINE_HEIGHT_PX
      }
      for (const span of word) append(span, span === word[0] ? gapPx : 0)
    }
  }
  return { spans, width, height: y + LINE_HEIGHT_PX }
}

export function renderLabel({ spans }: Label, corner: Point): string {
  const elements = spans.map((span) => {
    const x = corner.x + span.x
    const y = corner.y + span.y
    if (!span.colour) return renderText([span.text], { x, y }, span.className, 'start', STYLES_BY_CLASS[span.className])
    const chip = renderRect({ x, y: y + 0.5, width: measureSpan(span), height: LINE_HEIGHT_PX - 1 }, 'chip', 4)
    return `<g fill="${span.colour}" fill-opacity=".3">${chip}</g>${renderText([span.text], { x: x + NAME_PADDING_PX, y })}`
  })
  // The spaces separate the words for a reader who copies or searches the text.
  return elements.join(' ')
}
