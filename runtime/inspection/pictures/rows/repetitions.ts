/**
 * Finds the rows of a sequence diagram that repeat earlier ones, so that folds.ts can replace them by a fold, which is
 * one row such as "Steps 4–9 again". Start with `RepetitionFinder.find`.
 *
 * An exact repetition has the same rows in the same order, although names may differ, as for the next pod of a rollout.
 * Similar rows only have to resemble some earlier row each, as when the rows of several pods interleave. A banner is a
 * row across all lanes, and is never folded. A failure repeats only a failure, and a recovery only a recovery.
 */

import { deepEqual } from '#base/collections/equality'
import { isBanner } from '#runtime/diagrams/sequence'
import { WORD } from './names.ts'
import { collectRecoveries } from './recoveries.ts'
import type { Row } from './types.ts'

/** A shorter fold would take as long to read as its rows. */
const MIN_IDENTICAL_ROWS = 2
const MIN_RENAMED_ROWS = 5
const MIN_SIMILAR_ROWS = 8
/** Only the latest rows with a pattern are tried as the start of a repetition, which keeps the search linear. */
const MAX_CANDIDATES = 8
/** Matches the delay in a kubelet's message. It doubles in each round of a crash loop. */
export const BACK_OFF_DELAY = /(?<=back-off )\d[\dhms.]*/

/** Matches the placeholders for several names, as in `web-A2, web-A3 and 3 more`. */
const NAME_LIST = /\*(?:, \*)+(?: and \d+ more)?/g

/** What a row says, with placeholders for the names that may differ in a repetition. */
interface Pattern {
  readonly text: string
  readonly names: readonly string[]
  /** Equal for rows that differ only in names and counts. A failure is similar only to the same failure. */
  readonly shape: string
}

export interface Repetition {
  readonly length: number
  /** The numbers of the first and the last row that are repeated. */
  readonly repeats: readonly [first: number, last: number]
  /** The names that differ in an exact repetition. Absent if the rows are only similar. */
  readonly renamed?: readonly (readonly [earlier: string, later: string])[]
  /** The numbers of the pulls that have no row in an exact repetition, as on a node that has the image. */
  readonly absentPulls?: readonly number[]
}

function toPattern(row: Row, variables: ReadonlySet<string>, isRecovery: boolean): Pattern {
  const { from, to, label, sublabel = '', isFailure, facts } = row
  // A row such as `create pod sandbox` does not name its pod.
  const names = facts?.subjects.length === 1 ? [...facts.subjects] : []
  const sentence = `${label} ${sublabel.replace(BACK_OFF_DELAY, '')}`.replaceAll(WORD, (word) => {
    if (!variables.has(word)) return word
    names.push(word)
    return '*'
  })
  // The failure of one workload or node never stands for that of another.
  const failed = facts?.workload ?? label
  const text = [from, to, sentence, names.length, isFailure && failed, isRecovery].join()
  if (facts === undefined) return { text, names, shape: text }
  const shape = isFailure ? [sentence.replaceAll(NAME_LIST, '*'), failed] : [facts.shape, isRecovery]
  return { text, names, shape: [from, to, ...shape].join() }
}

/** Whether an earlier row is about an object that has already taken the place of another, and so begins a later round. */
function beginsNextRound(
  row: Row | undefined,
  pairs: readonly (readonly [string, string])[],
  names: ReadonlyMap<string, string>,
): boolean {
  const newNames = [...names.values()]
  return pairs.some(([old, name]) => old !== name && row?.facts?.subjects.includes(old) && newNames.includes(old))
}

export class RepetitionFinder {
  private readonly rows: readonly Row[]
  private readonly patterns: readonly (Pattern | undefined)[]
  /** By index, the number of each row that has been drawn. */
  private readonly numbers = new Map<number, number>()
  /** The indexes of the rows that have been drawn, in the order of their numbers. */
  private readonly indexes: number[] = []
  private readonly indexesByText = new Map<string, number[]>()
  /** Has only the rows since the last banner. */
  private readonly numbersByShape = new Map<string, number>()

  /** @param variables The names that may differ in a repetition. */
  constructor(rows: readonly Row[], variables: ReadonlySet<string>) {
    this.rows = rows
    const recoveries = collectRecoveries(rows)
    this.patterns = rows.map((row) => (isBanner(row) ? undefined : toPattern(row, variables, recoveries.has(row))))
  }

  /** Records that a row is drawn, and returns its number. A banner has none. */
  markDrawn(index: number): number | undefined {
    const pattern = this.patterns[index]
    if (pattern === undefined) {
      this.numbersByShape.clear()
      return undefined
    }
    const number = this.indexes.push(index)
    this.numbers.set(index, number)
    this.numbersByShape.set(pattern.shape, number)
    this.indexesByText.set(
      pattern.text,
      [...(this.indexesByText.get(pattern.text) ?? []), index].slice(-MAX_CANDIDATES),
    )
    return number
  }

  /** Returns the repetition of drawn rows that begins at an index, if it is long enough to fold. */
  find(start: number): Repetition | undefined {
    const candidates = this.indexesByText.get(this.patterns[start]?.text ?? '') ?? []
    const [longest] = candidates
      .flatMap((source) => this.matchExactly(source, start) ?? [])
      .sort((a, b) => b.length - a.length)
    return this.matchPrevious(start) ?? longest ?? this.matchSimilar(start)
  }

  /** Matches rows that are too few for a fold of their own, but that would otherwise split a fold in two. */
  findBridge(start: number): Repetition | undefined {
    const candidates = this.indexesByText.get(this.patterns[start]?.text ?? '') ?? []
    const repetitions = candidates.flatMap((source) => this.matchExactly(source, start, MIN_IDENTICAL_ROWS) ?? [])
    return repetitions.find(({ length }) => this.find(start + length) !== undefined)
  }

  /** Matches a single failure that a drawn row has word for word, as when a run ends in the middle of a retry. */
  findRetry(index: number, [first, last]: Repetition['repeats']): Repetition | undefined {
    const pattern = this.patterns[index]
    if (pattern === undefined || !this.rows[index]?.isFailure) return undefined
    const source = this.indexesByText.get(pattern.text)?.findLast((each) => deepEqual(this.patterns[each], pattern))
    const number = this.numbers.get(source ?? -1) ?? 0
    return first <= number && number <= last ? { length: 1, repeats: [number, number], renamed: [] } : undefined
  }

  /** Lists the numbers of the drawn rows in a range that no row from `start` to before `end` resembles. */
  listUnrepeated([first, last]: Repetition['repeats'], start: number, end: number): number[] {
    const hidden = this.patterns.slice(start, end).flatMap((pattern) => pattern ?? [])
    const recurring = new Set(hidden.flatMap(({ text, shape }) => [text, shape]))
    const unrepeated: number[] = []
    let isRepeated = true
    for (let number = last; number >= first; number--) {
      const index = this.indexes[number - 1] ?? -1
      const { text = '', shape = '' } = this.patterns[index] ?? {}
      // Only the first round has watch arrows, so such an arrow recurs if the row that it leads to does.
      const leadsToRepeatedRow: boolean = this.rows[index]?.kind === 'watch' && isRepeated
      isRepeated = leadsToRepeatedRow || recurring.has(text) || recurring.has(shape)
      if (!isRepeated) unrepeated.push(number)
    }
    return unrepeated.reverse()
  }

  /** Matches a row that is repeated on its own, as when a component polls. */
  private matchPrevious(start: number): Repetition | undefined {
    const number = this.numbers.get(start - 1)
    if (number === undefined) return undefined
    let length = 0
    while (deepEqual(this.patterns[start + length], this.patterns[start - 1])) length++
    return length < MIN_IDENTICAL_ROWS ? undefined : { length, repeats: [number, number], renamed: [] }
  }

  private matchExactly(source: number, start: number, minRenamed = MIN_RENAMED_ROWS): Repetition | undefined {
    const names = new Map<string, string>()
    const first = this.numbers.get(source) ?? 0
    let last = first
    let length = 0
    const pulls: number[] = []
    for (let index = source; this.numbers.has(index); index++) {
      // Only the first round has watch arrows.
      if (this.rows[index]?.kind === 'watch') continue
      const earlier = this.patterns[index]
      const later = this.patterns[start + length]
      if (this.rows[index]?.facts?.isPull && earlier?.text !== later?.text) {
        pulls.push(first + index - source)
        continue
      }
      if (earlier === undefined || earlier.text !== later?.text) break
      const pairs = earlier.names.map((name, i) => [name, later.names[i] ?? ''] as const)
      if (pairs.some(([old, name]) => (names.get(old) ?? name) !== name)) break
      if (beginsNextRound(this.rows[index], pairs, names)) break
      for (const [old, name] of pairs) names.set(old, name)
      last = first + index - source
      length++
    }
    const renamed = [...names].filter(([old, name]) => old !== name)
    const absentPulls = pulls.filter((number) => number < last)
    const minLength = renamed.length + absentPulls.length > 0 ? minRenamed : MIN_IDENTICAL_ROWS
    return length < minLength ? undefined : { length, repeats: [first, last], renamed, absentPulls }
  }

  private matchSimilar(start: number): Repetition | undefined {
    let first = Infinity
    let last = 0
    let length = 0
    for (; start + length < this.patterns.length; length++) {
      const number = this.numbersByShape.get(this.patterns[start + length]?.shape ?? '')
      if (number === undefined) break
      first = Math.min(first, number)
      last = Math.max(last, number)
    }
    return length < MIN_SIMILAR_ROWS ? undefined : { length, repeats: [first, last] }
  }
}
