/** Lists what the user's programs sent, received and logged around the faults of a failed run. It claims no cause. */

import { formatSimulatedTime } from '#actor-model/options/duration'
import { describeFault } from '#runtime/faults/kinds'
import { type FaultState, nameChosenPods } from '#runtime/faults/schedule'
import { TEST_CLIENT, toLane } from '../trace/program-requests.ts'
import type { ClusterTrace, FailedCheck } from '../trace/trace.ts'

/** How many calls, and how many log lines, are shown on each side of a moment. */
const CONTEXT_ROWS = { before: 4, after: 6 }
/** Shrinking leaves few faults, but a script can inject many. */
const MAX_FAULTS = 3
const MAX_TEXT_LENGTH = 200
/** The kinds of failure whose condition is called until it is decided. */
const POLLING_KINDS: readonly FailedCheck['kind'][] = ['always', 'eventually', 'wait']
const MIN_POLLS = 3

interface Row {
  readonly atMs: number
  /** Orders the rows of the same time. */
  readonly step: number
  readonly text: string
  /** The pods that the row is about. */
  readonly lanes: readonly string[]
}

/**
 * Returns a heading and the rows, or nothing if no program has made or served a call, or logged a line.
 *
 * @param faults The faults that have taken effect.
 */
export function describeProgramActivity(
  trace: ClusterTrace,
  faults: readonly FaultState[],
  { atMs: failedAtMs, kind }: Pick<FailedCheck, 'kind'> & { readonly atMs: number },
): string[] {
  const calls = trace.requests.map(({ step = 0, from, to, label, sublabel }): Row => {
    const ends = from === to ? '' : `${from} → ${to}: `
    const reason = sublabel === undefined ? '' : ` (${sublabel})`
    return { atMs: trace.getTimeMs(step), step, text: ends + label + reason, lanes: [from, to] }
  })
  const logs = trace.logLines.map(
    ({ step, lane, text }): Row => ({
      atMs: trace.getTimeMs(step),
      step,
      text: `${lane} logs: ${text}`,
      lanes: [lane],
    }),
  )
  if (calls.length + logs.length === 0) return []
  const latestFaults = faults.toSorted((a, b) => (a.startedAtMs ?? 0) - (b.startedAtMs ?? 0)).slice(-MAX_FAULTS)
  const faultRows = latestFaults.flatMap(toFaultRows).filter(({ atMs }) => atMs <= failedAtMs)
  const shown = new Set(faultRows)
  // Calls and log lines are selected separately, so that many of one sort cannot crowd out the other.
  for (const moment of faultRows)
    for (const row of [...selectAround(calls, moment), ...selectAround(logs, moment)]) shown.add(row)
  const failure = { atMs: failedAtMs, lanes: [] }
  const lastCalls = POLLING_KINDS.includes(kind) ? omitPolls(calls) : calls
  for (const row of [...selectAround(lastCalls, failure), ...selectAround(logs, failure)]) shown.add(row)
  if (shown.size === 0) return []
  const all = [...calls, ...logs, ...faultRows].sort((a, b) => a.atMs - b.atMs || a.step - b.step)
  return ['Calls and log lines of the programs:', ...formatRows(all, shown)]
}

/** Leaves out what the test has sent or received again and again. The failed condition already says what it read. */
function omitPolls(calls: readonly Row[]): Row[] {
  const byText = Map.groupBy(calls, ({ text }) => text)
  const isRepeated = ({ text }: Row): boolean => (byText.get(text)?.length ?? 0) >= MIN_POLLS
  return calls.filter((row) => !(row.lanes.includes(TEST_CLIENT.lane) && isRepeated(row)))
}

function toFaultRows(state: FaultState): Row[] {
  const { startedAtMs = 0, endsAtMs = startedAtMs, pods = [], fault } = state
  const lanes = pods.map(toLane)
  const start = { atMs: startedAtMs, step: Infinity, lanes, text: `FAULT: ${describeFault(nameChosenPods(state))}` }
  if (endsAtMs === startedAtMs) return [start]
  return [start, { atMs: endsAtMs, step: -1, lanes, text: `FAULT ENDS: ${fault.kind}` }]
}

/** Prefers the rows of the pods that a fault has hit, which other traffic would hide. */
function selectAround(rows: readonly Row[], moment: Pick<Row, 'atMs' | 'lanes'>): Row[] {
  const own = rows.filter(({ lanes }) => lanes.some((lane) => moment.lanes.includes(lane)))
  const candidates = own.length > 0 ? own : rows
  return [
    ...candidates.filter(({ atMs }) => atMs <= moment.atMs).slice(-CONTEXT_ROWS.before),
    ...candidates.filter(({ atMs }) => atMs > moment.atMs).slice(0, CONTEXT_ROWS.after),
  ]
}

function formatRows(rows: readonly Row[], shown: ReadonlySet<Row>): string[] {
  const lines: string[] = []
  const addLine = (time: string, text: string) => lines.push(`${time.padStart(10)}  ${text}`)
  let omitted = 0
  for (const row of rows) {
    if (!shown.has(row)) {
      omitted++
      continue
    }
    if (omitted > 0) addLine('', `… ${omitted} more`)
    omitted = 0
    const { atMs, text } = row
    addLine(formatSimulatedTime(atMs), text.length > MAX_TEXT_LENGTH ? `${text.slice(0, MAX_TEXT_LENGTH - 1)}…` : text)
  }
  return lines
}
