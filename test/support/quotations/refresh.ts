/** Rewrites a stale quotation from the present output. What needs an author's judgement is left as it is. */
import { diffArrays } from 'diff'
import { distance } from 'fastest-levenshtein'
import { type Extent, hideIncidental, hideLocation, isContent, isSameLine, listLines } from './compare.ts'

/** A reworded line keeps at least this share of its characters. */
const MIN_SIMILARITY = 0.5
/** The most similar line must lead the next one by this much. */
const MIN_LEAD = 0.1

/** The prose around a quotation explains its verdict, so an example that gets another verdict is broken, and not stale. */
const findVerdict = (line = ''): string | undefined =>
  /^(?:PASS|FAIL|WARN|INCONCLUSIVE|ERROR|\w*Error)\b/.exec(line)?.[0]

/** @returns The new quotation, which may still be stale. */
export function refreshQuotation(quotation: string, output: string, extent: Extent): string {
  const quoted = listLines(quotation)
  const printed = listLines(output)
  const matches = alignLines(quoted, printed)
  if (extent === 'excerpt') return replaceLines(quotation, printed, matches)
  if (findVerdict(quoted[0]) !== findVerdict(printed[0])) return quotation
  const ending = quotation.endsWith('\n') ? '\n' : ''
  if (extent === 'whole') return output.trimEnd() + ending
  const last = matches.at(-1) ?? quoted.length - 1
  return printed.slice(0, last + 1).join('\n') + ending
}

function replaceLines(quotation: string, printed: readonly string[], matches: readonly Match[]): string {
  let position = 0
  const lines = quotation.split('\n').map((line) => {
    if (!isContent(line)) return line
    const present = printed[matches[position++] ?? -1] ?? line
    return hideLocation(present) === hideLocation(line) ? line : present
  })
  return lines.join('\n')
}

/** The index of the printed line that a quoted line stands for, if that is known. */
type Match = number | undefined

/** The lines that have not changed are anchors. Each other line is looked for between the anchors around it. */
function alignLines(quoted: readonly string[], printed: readonly string[]): Match[] {
  const matches: Match[] = []
  let changed: string[] = []
  let gap: number[] = []
  const closeGap = (): void => {
    matches.push(...alignGap(changed, gap, printed))
    changed = []
    gap = []
  }
  let index = 0
  for (const { value, added, removed } of diffArrays([...quoted], [...printed], { comparator: isSameLine }))
    for (const line of value) {
      if (removed) changed.push(line)
      else if (added) gap.push(index++)
      else {
        closeGap()
        matches.push(index++)
      }
    }
  closeGap()
  return matches
}

function alignGap(changed: readonly string[], gap: readonly number[], printed: readonly string[]): Match[] {
  let previous = -1
  return changed.map((line, position) => {
    const candidates = gap.filter((index) => index > previous && findVerdict(printed[index]) === findVerdict(line))
    // If no line was left out here, the lines correspond by their positions.
    const inPlace = changed.length === gap.length ? candidates.find((index) => index === gap[position]) : undefined
    const match = inPlace ?? findMostSimilar(line, candidates, printed)
    previous = match ?? previous
    return match
  })
}

function findMostSimilar(line: string, candidates: readonly number[], printed: readonly string[]): Match {
  const [best, second] = candidates
    .map((index) => ({ index, similarity: measureSimilarity(line, printed[index] ?? '') }))
    .sort((a, b) => b.similarity - a.similarity)
  if (best === undefined || best.similarity < MIN_SIMILARITY) return undefined
  if (second === undefined) return best.index
  const differsOnlyInTimes = best.similarity === 1 && second.similarity < 1
  return differsOnlyInTimes || best.similarity - second.similarity >= MIN_LEAD ? best.index : undefined
}

function measureSimilarity(quoted: string, printed: string): number {
  const a = hideIncidental(quoted)
  const b = hideIncidental(printed)
  return 1 - distance(a, b) / Math.max(a.length, b.length)
}
