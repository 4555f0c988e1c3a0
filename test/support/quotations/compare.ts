/**
 * The rule for all quoted output: a time may differ by one second, and the suffix of a pod's name freely. Any change to
 * a duration in the simulator moves these two. Every other difference makes a quotation stale.
 */
import { toMilliseconds } from '#actor-model/options/duration'

/** How much of the output a quotation has: all lines, the first lines, or any lines in their order. */
export type Extent = 'whole' | 'start' | 'excerpt'

const TIME_TOLERANCE_MS = 1_000
/** A duration such as `47s` or `1m13.019s`, with the spaces that align it in a column. */
const TIME = / *(?<![\w.-])((?:\d+[dhm])*\d+(?:\.\d+)?m?s)\b */g
/** The five characters that the API server appends to `generateName`. */
const GENERATED_SUFFIX = /(?<=\w-)[bcdfghj-np-tv-xz24-9]{5}(?![\w-])/g

/** Hides what depends on where a command runs: the folder and the hash of a result, and the `npx` of a user's project. */
export const hideLocation = (line: string): string =>
  line.replaceAll(/\S*[\\/]([\w-]+)-[\da-f]{8}\.(json|html)/g, '$1.$2').replaceAll('npx orrery', 'orrery')

/** Returns the part of a line that must not differ. */
export const hideIncidental = (line: string): string =>
  hideLocation(line).replaceAll(GENERATED_SUFFIX, '*').replaceAll(TIME, ' TIME ')

const listTimesMs = (line: string): number[] => [...line.matchAll(TIME)].map(([, time = '']) => toMilliseconds(time))

export function isSameLine(quoted: string, printed: string): boolean {
  if (quoted === printed) return true
  if (hideIncidental(quoted) !== hideIncidental(printed)) return false
  const printedTimesMs = listTimesMs(printed)
  // Rounding removes the error of binary fractions, which would otherwise decide a difference of exactly one second.
  return listTimesMs(quoted).every((ms, i) => Math.round(Math.abs(ms - (printedTimesMs[i] ?? 0))) <= TIME_TOLERANCE_MS)
}

/** Blank lines and `…`, which marks an omission, quote nothing. */
export const isContent = (line: string): boolean => !['', '…'].includes(line.trim())

export const listLines = (text: string): string[] => text.split('\n').filter(isContent)

/** Returns the first line in which a quotation differs from the output, or undefined if the quotation is current. */
export function findStaleLine(quotation: string, output: string, extent: Extent): string | undefined {
  const quoted = listLines(quotation)
  const printed = listLines(output)
  let next = 0
  for (const line of quoted) {
    const index = printed.findIndex((each, i) => i >= next && isSameLine(line, each))
    if (index < 0 || (index > next && extent !== 'excerpt')) return line
    next = index + 1
  }
  return extent === 'whole' ? printed[next] : undefined
}

/** The attributes of an SVG element that follow from the times of a run, and from the widths of generated names. */
const GEOMETRY = / (?:[cr]?[xy][12]?|width|height|d|points|transform|viewBox|textLength)="[^"]*"/g
const COORDINATE = /-?\d*\.?\d+/g
/** The number of a step is not drawn. */
const STEP = / data-step="\d+"/g

/**
 * How far a shifted time or another suffix may move an element. One second is 24 px wide in the shortest timeline of the
 * lessons, and the lanes of a sequence diagram are more than twice this distance apart.
 */
const POSITION_TOLERANCE_PX = 25

/** Returns a line for each tag and for each text. */
const listParts = (svg: string): string[] => listLines(svg.replaceAll(STEP, '').replaceAll(/<[^>]*>/g, '\n$&\n'))

const hideCoordinates = (part: string): string =>
  part.replaceAll(GEOMETRY, (attribute) => attribute.replace(/".*/, (value) => value.replaceAll(COORDINATE, '#')))

const listCoordinates = (part: string): number[] => (part.match(GEOMETRY)?.join().match(COORDINATE) ?? []).map(Number)

/**
 * Returns the first tag or text in which a stored picture of a run differs from the present one, or undefined if the
 * picture is current. Texts follow the rule for quotations. Elements may move a little, but only if a text has changed
 * too, because otherwise the layout has changed, and not the run.
 */
export function findStalePart(storedSvg: string, presentSvg: string): string | undefined {
  const stored = listParts(storedSvg)
  const present = listParts(presentSvg)
  const storedText = stored.map(hideCoordinates).join('\n')
  const presentText = present.map(hideCoordinates).join('\n')
  const staleLine = findStaleLine(storedText, presentText, 'whole')
  if (staleLine !== undefined) return staleLine

  const tolerancePx = storedText === presentText ? 0 : POSITION_TOLERANCE_PX
  return stored.find((part, index) => {
    const presentCoordinates = listCoordinates(present[index] ?? '')
    return listCoordinates(part).some((value, i) => Math.abs(value - (presentCoordinates[i] ?? 0)) > tolerancePx)
  })
}
