/** Numbers the rows, and tells each repetition and each long error once. */
import { deepEqual } from '#base/collections/equality'
import type { SequenceMessage } from '#runtime/diagrams/sequence'
import type { ClusterTrace } from '../../trace/trace.ts'
import { formatNames } from './names.ts'
import { type Repetition, RepetitionFinder } from './repetitions.ts'
import type { Row } from './types.ts'
import { formatSpan, MIN_WAIT_MS } from './waits.ts'

/** A shorter error is easier to read again than to look up. */
const MIN_REFERENCED_ERROR_LENGTH = 60
const MAX_LISTED_RENAMINGS = 2

/** Repetitions that directly follow each other. */
interface Fold {
  readonly start: number
  readonly rounds: [Repetition, ...Repetition[]]
  end: number
}

const toMessage = ({ facts, ...message }: Row): SequenceMessage => message
const formatRange = (first: number, last: number): string => (first === last ? `${first}` : `${first}–${last}`)

const formatAbsentSteps = (numbers: readonly number[]): string =>
  numbers.length === 0 ? '' : `without ${numbers.length === 1 ? 'step' : 'steps'} ${formatNames(numbers.map(String))}`

/** A long list of replacements is cut down to the new pods and nodes, from which the claims and volumes follow. */
function describeRenaming({ renamed = [] }: Repetition, hidden: readonly Row[]): string {
  if (renamed.length === 0) return ''
  if (renamed.length <= MAX_LISTED_RENAMINGS)
    return `with ${renamed.map(([old, name]) => `${name} in place of ${old}`).join(', and ')}`
  const others = new Set(hidden.flatMap(({ facts }) => (facts?.isAboutPod ? [] : (facts?.subjects ?? []))))
  const names = renamed.map(([, name]) => name)
  const main = names.filter((name) => !others.has(name))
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

/** Names the failures among the repeated steps that do not recur. `failures` has the drawn ones by their numbers. */
function describeAbsentFailures(
  hidden: readonly Row[],
  failures: ReadonlyMap<number, Row>,
  first: number,
  last: number,
): string {
  // A failure is certainly absent if nothing fails between its lanes.
  const identify = ({ from, to }: Row): string => `${from} ${to}`
  const recurring = new Set(hidden.filter(({ isFailure }) => isFailure).map(identify))
  const numbers = [...failures].flatMap(([number, row]) =>
    first <= number && number <= last && !recurring.has(identify(row)) ? number : [],
  )
  return formatAbsentSteps(numbers)
}

function toFoldRow(
  rows: readonly Row[],
  { start, end, rounds }: Fold,
  failures: ReadonlyMap<number, Row>,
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
  const label = isExact ? again : `${hidden.length} more steps like ${range}`
  const hasNewNames = rounds.some(({ renamed }) => renamed?.length !== 0)
  const details =
    isExact && rounds.length === 1 ? [describeRenaming(rounds[0], hidden)] : summarizeRows(hidden, hasNewNames)
  details.push(isExact ? formatAbsentSteps(absentPulls) : describeAbsentFailures(hidden, failures, first, last))
  const spanMs = (hidden.at(-1)?.atMs ?? atMs) - atMs
  const sublabel = [spanMs >= MIN_WAIT_MS && `over ${formatSpan(spanMs)}`, ...details].filter(Boolean).join('; ')
  const folded = hidden.map(toMessage)
  return {
    step,
    atMs,
    from: to,
    to,
    kind: 'fold',
    label,
    ...(sublabel && { sublabel }),
    repeats: [first, last],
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
  const failures = new Map<number, Row>()
  let fold: Fold | undefined
  for (const [index, row] of rows.entries()) {
    if (fold !== undefined && index < fold.end) continue
    let repetition = finder.find(index)
    if (fold?.end === index) repetition ??= finder.findBridge(index) ?? finder.findRetry(index, fold.rounds[0].repeats)
    if (repetition === undefined) {
      const number = finder.markDrawn(index)
      if (row.isFailure && number !== undefined) failures.set(number, row)
      parts.push({ ...toMessage(row), ...(number !== undefined && { number }) })
    } else if (fold?.end === index) {
      fold.rounds.push(repetition)
      fold.end += repetition.length
    } else {
      fold = { start: index, end: index + repetition.length, rounds: [repetition] }
      parts.push(fold)
    }
  }
  return referToErrors(parts.map((part) => ('rounds' in part ? toFoldRow(rows, part, failures) : part)))
}
