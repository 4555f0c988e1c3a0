/**
 * Numbers the rows of a sequence diagram, and shortens what repeats. Rows that repeat earlier ones, as for each further
 * pod of a rollout, become a fold: one row such as "Steps 4–9 again, 2 times". A long error that an earlier row has in
 * full becomes "as in step 7".
 *
 * Start with `foldRows`. In these labels, a step is the number of a row. The field `step` is instead a position in the
 * trace, which is the record of the run.
 */
import { deepEqual } from '#base/collections/equality'
import { listRepeatedRanges, type SequenceMessage } from '#runtime/diagrams/sequence'
import { type ClusterTrace, findLastAtMost } from '../../trace/trace.ts'
import { listSequenceEvents } from './events.ts'
import { formatNames, shortenNames } from './names.ts'
import { BACK_OFF_DELAY, type Repetition, RepetitionFinder } from './repetitions.ts'
import { getName } from './subjects.ts'
import type { Row, SequenceEvent } from './types.ts'
import { describeFoldedWaits, formatSpan, MIN_WAIT_MS } from './waits.ts'

/** A shorter error is easier to read again than to look up. */
const MIN_REFERENCED_ERROR_LENGTH = 60
const MAX_LISTED_RENAMINGS = 2
const MAX_LISTED_RANGES = 4

/** Repetitions that directly follow each other. */
interface Fold {
  readonly start: number
  readonly rounds: [Repetition, ...Repetition[]]
  end: number
}

const toMessage = ({ facts, ...message }: Row): SequenceMessage => message
const formatRange = (first: number, last: number): string => (first === last ? `${first}` : `${first}–${last}`)

/** Returns `3–6` if all of these steps have recurred, `3, 5–6` if some have, and `some of 3–40` in place of a long list. */
function formatRepeatedSteps(fold: Required<Pick<SequenceMessage, 'repeats' | 'unrepeated'>>): string {
  const ranges = listRepeatedRanges(fold)
  if (ranges.length > MAX_LISTED_RANGES) return `some of ${formatRange(...fold.repeats)}`
  return ranges.map((range) => formatRange(...range)).join(', ')
}

const formatSteps = (numbers: readonly number[]): string =>
  `${numbers.length === 1 ? 'step' : 'steps'} ${formatNames(numbers.map(String))}`

const formatAbsentSteps = (numbers: readonly number[]): string =>
  numbers.length === 0 ? '' : `without ${formatSteps(numbers)}`

/**
 * A long list of replacements is cut down to the new pods and nodes, from which the claims and volumes follow. Names
 * that have only changed places, as the two nodes of a drain do, are not new.
 */
function describeRenaming({ renamed = [] }: Repetition, hidden: readonly Row[]): string {
  if (renamed.length === 0) return ''
  if (renamed.length <= MAX_LISTED_RENAMINGS)
    return `with ${renamed.map(([old, name]) => `${name} in place of ${old}`).join(', and ')}`
  const others = new Set(hidden.flatMap(({ facts }) => (facts?.isAboutPod ? [] : (facts?.subjects ?? []))))
  const names = renamed.map(([, name]) => name)
  const isSwapped = ([old, name]: readonly string[]): boolean => renamed.some((pair) => deepEqual(pair, [name, old]))
  const main = renamed.flatMap((pair) => (others.has(pair[1]) || isSwapped(pair) ? [] : pair[1]))
  return `this time for ${formatNames(main.length > 0 ? main : names)}`
}

/** Says whom the hidden rows concern, and where they leave each count. */
function summarizeRows(rows: readonly Row[], hasNewNames: boolean): string[] {
  const subjects = formatNames(rows.flatMap(({ facts }) => (facts?.isAboutPod ? facts.subjects : [])))
  const results = new Map(rows.flatMap(({ facts }) => (facts?.result ? [[facts.family, facts.result] as const] : [])))
  return [
    subjects && hasNewNames ? `for ${subjects}` : '',
    results.size > 0 ? `ending with ${formatNames([...results.values()])}` : '',
  ]
}

/** Lists the events from one step to another, including those that have no row. */
function listEventsBetween(trace: ClusterTrace, firstStep: number, lastStep: number): SequenceEvent[] {
  const events = listSequenceEvents(trace)
  const countUntil = (limit: number): number => findLastAtMost(events, limit, ({ step }) => step) + 1
  return events.slice(countUntil(firstStep - 1), countUntil(lastStep))
}

/** Whether a pull or a failure happens again during some rows. A prompt pull and a counted retry have no row there. */
function recursDuring(trace: ClusterTrace, row: Row | undefined, hidden: readonly Row[]): boolean {
  if (row === undefined) return false
  const isPull = row.facts?.isPull
  const identify = ({ component, topic, label }: SequenceEvent): string => [component, topic, label].join()
  const originals = listEventsBetween(trace, row.step, row.step)
    .filter(({ call, isFailure }) => (isPull ? call === 'PullImage' : isFailure))
    .map(identify)
  const pods = new Set(hidden.flatMap(({ facts }) => facts?.subjects ?? []))
  const lastStep = hidden.reduce((latest, { step, steps }) => Math.max(latest, steps?.at(-1) ?? step), 0)
  return listEventsBetween(trace, hidden[0]?.step ?? 0, lastStep).some(
    (event) => originals.includes(identify(event)) && (!isPull || pods.has(shortenNames(trace, getName(event)))),
  )
}

function describeLastBackOff(hidden: readonly Row[]): string {
  const delay = hidden.flatMap(({ sublabel }) => sublabel?.match(BACK_OFF_DELAY) ?? []).at(-1)
  return delay === undefined ? '' : `the last back-off is ${delay}`
}

/** Names the failures among the repeated steps that do not recur. `drawn` has the rows by their numbers. */
function describeAbsentFailures(
  trace: ClusterTrace,
  hidden: readonly Row[],
  drawn: ReadonlyMap<number, Row>,
  first: number,
  last: number,
): string {
  // Another failure between the same lanes may be the same one in other words.
  const identify = ({ from, to }: Row): string => `${from} ${to}`
  const recurring = new Set(hidden.filter(({ isFailure }) => isFailure).map(identify))
  const numbers = [...drawn].flatMap(([number, row]) =>
    row.isFailure && first <= number && number <= last && !recurring.has(identify(row)) ? number : [],
  )
  const absent = numbers.filter((number) => !recursDuring(trace, drawn.get(number), hidden))
  // Other steps may be absent too, so this must not read as a complete list.
  return absent.length === 0 ? '' : `no failure as in ${formatSteps(absent)}`
}

function toFoldRow(
  trace: ClusterTrace,
  rows: readonly Row[],
  { start, end, rounds }: Fold,
  drawn: ReadonlyMap<number, Row>,
  finder: RepetitionFinder,
): SequenceMessage {
  const hidden = rows.slice(start, end)
  const { step, atMs, to } = rows[start] as Row
  const first = rounds.reduce((lowest, { repeats }) => Math.min(lowest, repeats[0]), Infinity)
  const last = rounds.reduce((highest, { repeats }) => Math.max(highest, repeats[1]), 0)
  const [{ absentPulls = [] }] = rounds
  const isExact = rounds.every(
    (round) => round.renamed && deepEqual([round.repeats, round.absentPulls ?? []], [[first, last], absentPulls]),
  )
  const range = formatRange(first, last)
  const times = rounds.length === 1 ? '' : `, ${rounds.length} times`
  const again = first === last ? `Step ${first} again, ${hidden.length} times` : `Steps ${range} again${times}`
  const repeats = [first, last] as const
  const unrepeated = isExact ? [] : finder.listUnrepeated(repeats, start, end)
  const label = isExact ? again : `${hidden.length} more steps like ${formatRepeatedSteps({ repeats, unrepeated })}`
  const hasNewNames = rounds.some(({ renamed }) => renamed?.length !== 0)
  const details =
    isExact && rounds.length === 1 ? [describeRenaming(rounds[0], hidden)] : summarizeRows(hidden, hasNewNames)
  details.push(isExact ? formatAbsentSteps(absentPulls) : describeAbsentFailures(trace, hidden, drawn, first, last))
  details.push(describeLastBackOff(hidden))
  const spanMs = (hidden.at(-1)?.atMs ?? atMs) - atMs
  const span = [`over ${formatSpan(spanMs)}`, describeFoldedWaits(trace, hidden)].filter(Boolean).join(', ')
  const sublabel = [spanMs >= MIN_WAIT_MS && span, ...details].filter(Boolean).join('; ')
  const folded = hidden.map(toMessage)
  return {
    step,
    atMs,
    from: to,
    to,
    kind: 'fold',
    label,
    ...(sublabel && { sublabel }),
    repeats,
    ...(unrepeated.length > 0 && { unrepeated }),
    folded,
  }
}

/** Replaces an error that an earlier row has in full by a reference to that row. */
function referToErrors(rows: readonly SequenceMessage[]): SequenceMessage[] {
  const numbers = new Map<string, number>()
  return rows.map((row) => {
    const { sublabel = '', number, isFailure } = row
    if (!isFailure || number === undefined || sublabel.length < MIN_REFERENCED_ERROR_LENGTH) return row
    // Go wraps an error by putting its context and a colon before it.
    const offsets = [0, ...[...sublabel.matchAll(/: /g)].map(({ index }) => index + 2)]
    for (const offset of offsets) {
      const earlier = numbers.get(sublabel.slice(offset))
      if (earlier !== undefined) return { ...row, sublabel: `${sublabel.slice(0, offset)}as in step ${earlier}` }
    }
    numbers.set(sublabel, number)
    return row
  })
}

export function foldRows(trace: ClusterTrace, rows: readonly Row[]): SequenceMessage[] {
  const subjects = rows.flatMap(({ facts }) => facts?.subjects ?? [])
  const finder = new RepetitionFinder(rows, new Set([...subjects, ...trace.actors.map(({ host }) => host)]))
  const parts: (SequenceMessage | Fold)[] = []
  const drawn = new Map<number, Row>()
  let fold: Fold | undefined
  for (const [index, row] of rows.entries()) {
    if (fold !== undefined && index < fold.end) continue
    let repetition = finder.find(index)
    if (fold?.end === index) repetition ??= finder.findBridge(index) ?? finder.findRetry(index, fold.rounds[0].repeats)
    if (repetition?.absentPulls?.length) {
      const round = rows.slice(index, index + repetition.length)
      const absentPulls = repetition.absentPulls.filter((number) => !recursDuring(trace, drawn.get(number), round))
      repetition = { ...repetition, absentPulls }
    }
    if (repetition === undefined) {
      const number = finder.markDrawn(index)
      if (number !== undefined) drawn.set(number, row)
      parts.push({ ...toMessage(row), ...(number !== undefined && { number }) })
    } else if (fold?.end === index) {
      fold.rounds.push(repetition)
      fold.end += repetition.length
    } else {
      fold = { start: index, end: index + repetition.length, rounds: [repetition] }
      parts.push(fold)
    }
  }
  return referToErrors(parts.map((part) => ('rounds' in part ? toFoldRow(trace, rows, part, drawn, finder) : part)))
}
