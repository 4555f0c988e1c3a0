/** The colours of a timeline, and the legend that explains them. */
import { type Box, renderRect, renderText } from '../svg.ts'
import { LINE_HEIGHT_PX, measureText, wrapText } from '../text.ts'
import { getVersionColor, sortVersions } from '../versions.ts'
import type { TimelineDiagram, TimelinePlot, TimelineSegment, TimelineTone } from './types.ts'

/** Each fill is legible on both themes, under dark text. Segments are labelled, so colour is never the only clue. */
const TONES: Readonly<Record<TimelineTone, { readonly fill: string; readonly legend: string }>> = {
  waiting: { fill: '#c3cad5', legend: 'waiting' },
  starting: { fill: '#f6cd61', legend: 'starting or not fully working' },
  healthy: { fill: '#6fcf97', legend: 'ready' },
  standby: { fill: '#cfe6d8', legend: 'on standby' },
  failed: { fill: '#f4796b', legend: 'failing' },
  ending: { fill: '#c5a8e8', legend: 'terminating or cordoned' },
  completed: { fill: '#a5d8d8', legend: 'completed' },
  answered: { fill: '#8fc1e3', legend: 'answered' },
  unanswered: { fill: '#d9d4c7', legend: 'unanswered: may happen later, or never' },
  impossible: { fill: '#ff8fa3', legend: 'no order explains this response' },
  median: { fill: '#d98e4a', legend: 'median (p50)' },
  tail: { fill: '#f0cfae', legend: '99th percentile (p99)' },
}
/** Further reds, for failures that only their colours tell apart. They also differ in a print without colours. */
const FAILURE_SHADES = ['#fbcac3', '#d9483c', '#c9a09a']
export const SEGMENT_INK = '#10161f'
export const BADGE_GAP_PX = 4
const MAX_LEGEND_VERSIONS = 6
const ENTRY_GAP_PX = 14

export const getFill = (tone: TimelineTone, version?: string): string =>
  tone === 'healthy' && version ? getVersionColor(version) : TONES[tone].fill

export const renderFill = (box: Box, tone: TimelineTone, fill = getFill(tone)): string =>
  renderRect(box, tone, 2).replace('/>', ` fill="${fill}"/>`)

/** The fills of failures that have a red of their own, by the names of their states. */
export type FailureShades = ReadonlyMap<string, string>

/**
 * Gives each of some states its own red, as far as the shades last. The first keeps the usual red, unless other states
 * or a plot need that.
 *
 * @param otherNames The other failures of the diagram's lanes.
 */
export function assignFailureShades(
  { sections }: TimelineDiagram,
  names: readonly string[],
  otherNames: readonly string[],
): FailureShades {
  const isPlotted = sections.some(({ plots }) => plots.flatMap(listVisibleLayers).some(({ tone }) => tone === 'failed'))
  const isRedFree = !isPlotted && otherNames.length === 0 && names.length <= FAILURE_SHADES.length + 1
  const fills = isRedFree ? [getFill('failed'), ...FAILURE_SHADES] : FAILURE_SHADES
  return new Map(names.slice(0, fills.length).map((name, i) => [name, fills[i] as string]))
}

export const measureBadge = (version: string): number => 7 + 10 * version.length

export function renderBadge(version: string, x: number, y: number): string {
  const box = { x, y, width: measureBadge(version), height: LINE_HEIGHT_PX }
  const text = renderText([version], { x: x + box.width / 2, y }, 'letter', 'middle')
  return (
    renderFill(box, 'healthy', getFill('healthy', version)) + text.replace('<text', `<text style="fill:${SEGMENT_INK}"`)
  )
}

const listVisibleLayers = ({ tones, versions = [], samples }: TimelinePlot) =>
  tones
    .map((tone, i) => ({ tone, version: versions[i] || undefined }))
    .filter((_, i) => samples.some(([, values]) => values[i]))

interface LegendEntry {
  readonly text: string
  readonly symbols: readonly { readonly widthPx: number; readonly render: (x: number, y: number) => string }[]
}

const TONE_ORDER = Object.keys(TONES) as TimelineTone[]

/**
 * Returns the meaning of a colour, with the states that have no label. A state that has several colours, such as
 * Pending, is an example of the first only. Being ready needs no example.
 */
function explainTone(tone: TimelineTone, unlabelled: readonly TimelineSegment[]): string {
  const { legend } = TONES[tone]
  if (tone === 'healthy') return legend
  const earlierTones = TONE_ORDER.slice(0, TONE_ORDER.indexOf(tone)).filter((each) => each !== 'healthy')
  const taken = unlabelled
    .filter((each) => earlierTones.some((earlier) => earlier === each.tone))
    .map(({ label }) => label)
  const names = new Set(unlabelled.filter((segment) => segment.tone === tone).map(({ label }) => label))
  const examples = [...names].filter((name) => !legend.split(' ').includes(name.toLowerCase()) && !taken.includes(name))
  const last = examples.pop()
  if (last === undefined) return legend
  return examples.length === 0 ? `${legend}, such as ${last}` : `${legend}, such as ${examples.join(', ')} or ${last}`
}

const createSwatch = (tone: TimelineTone, fill?: string): LegendEntry['symbols'][number] => ({
  widthPx: 16,
  render: (x, y) => renderFill({ x, y: y + 2, width: 12, height: 12 }, tone, fill),
})

/** Returns the entry of a tone. For failures, each shade has an entry too, and the usual red may be one of them. */
function listToneEntries(
  tone: TimelineTone,
  unlabelled: readonly TimelineSegment[],
  shades: FailureShades,
): LegendEntry[] {
  const unshaded = unlabelled.filter((segment) => segment.tone !== 'failed' || !shades.has(segment.label))
  const entry = { text: explainTone(tone, unshaded), symbols: [createSwatch(tone)] }
  if (tone !== 'failed') return [entry]
  const shaded = [...shades].map(([name, fill]) => ({ text: `failing: ${name}`, symbols: [createSwatch(tone, fill)] }))
  return [...shades.values()].includes(getFill(tone)) ? shaded : [entry, ...shaded]
}

function listEntries(
  { sections }: TimelineDiagram,
  unlabelled: readonly TimelineSegment[],
  shades: FailureShades,
): LegendEntry[] {
  const segments = sections.flatMap(({ lanes }) => lanes).flatMap((lane) => lane.segments)
  const shown = [...segments, ...sections.flatMap(({ plots }) => plots).flatMap(listVisibleLayers)]
  const used = new Set(shown.filter(({ tone, version }) => tone !== 'healthy' || !version).map(({ tone }) => tone))
  const versions = sortVersions(shown.map(({ version }) => version))
  const entries = TONE_ORDER.filter((tone) => used.has(tone) && (tone !== 'healthy' || versions.length === 0)).flatMap(
    (tone) => listToneEntries(tone, unlabelled, shades),
  )
  if (versions.length === 0) return entries
  const symbols = versions.slice(0, MAX_LEGEND_VERSIONS).map((version) => ({
    widthPx: measureBadge(version) + BADGE_GAP_PX,
    render: (x: number, y: number) => renderBadge(version, x, y),
  }))
  const ellipsis = symbols.length < versions.length ? '… ' : ''
  const plain = used.has('healthy') ? [createSwatch('healthy')] : []
  return [
    ...entries,
    { text: `${ellipsis}ready, with a letter for each pod template`, symbols: [...plain, ...symbols] },
  ]
}

/** Explains the colours that a diagram uses, and then adds the notes. An entry that does not fit begins a new line. */
export function layoutLegend(
  diagram: TimelineDiagram,
  notes: readonly string[],
  area: Omit<Box, 'height'>,
  unlabelled: readonly TimelineSegment[] = [],
  shades: FailureShades = new Map(),
) {
  const entries: LegendEntry[] = [
    ...listEntries(diagram, unlabelled, shades),
    ...notes.map((text) => ({ text, symbols: [] })),
  ]
  const parts: string[] = []
  let { x, y } = area
  for (const { text, symbols } of entries) {
    const entryPx = symbols.reduce((sum, { widthPx }) => sum + widthPx, measureText(text))
    if (x > area.x && x + entryPx > area.x + area.width) {
      x = area.x
      y += LINE_HEIGHT_PX + 2
    }
    for (const { widthPx, render } of symbols) {
      parts.push(render(x, y))
      x += widthPx
    }
    const lines = wrapText(text, area.x + area.width - x)
    parts.push(renderText(lines, { x, y }, 'muted'))
    y += (lines.length - 1) * LINE_HEIGHT_PX
    x += measureText(text) + ENTRY_GAP_PX
  }
  return { svg: parts.join(''), bottom: y + LINE_HEIGHT_PX }
}
