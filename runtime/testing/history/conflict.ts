/** Selects and describes the few operations that show why a history is not linearizable. */

import { formatSimulatedTime } from '#actor-model/options/duration'
import type { HistoryEntry } from '#machines/container/network/history'
import type { LinearizabilityViolation } from '#runtime/actor-system/simulation/explore/linearizable'
import { formatStateValue } from '#runtime/actor-system/statechart/state-value'
import { toPodKey } from '#runtime/cluster-state/names/pod-name'
import type { ConflictingOperation } from '#runtime/inspection/trace/trace'
import type { Diagnostic } from '../engine/verdict.ts'
import { formatValue } from '../graph/identity.ts'
import type { MachineModel, MachineState, RequestOperation } from './machine-model.ts'

type Violation = LinearizabilityViolation<RequestOperation>

const MAX_SHOWN_OPERATIONS = 8
const MAX_OVERLAPPING_WRITES = 3
const MAX_VALUE_LENGTH = 200

export function describeConflict(
  operations: readonly RequestOperation[],
  model: MachineModel,
  violation: Violation,
): Pick<Diagnostic, 'message' | 'details' | 'atMs' | 'conflict'> {
  const { longest, stuck } = violation
  // `states[i]` is the state before `longest[i]`.
  const states = [model.initial]
  for (const operation of longest) states.push(model.apply(states.at(-1) as MachineState, operation))
  const lastPossible = states.findLastIndex((state) => model.step(state, stuck).length > 0)
  const shown = selectOperations(operations, violation, lastPossible)
  const describeModel = (operation: RequestOperation): string => {
    if (operation === stuck) return `impossible in ${formatState(states.at(-1) as MachineState)}`
    const index = longest.indexOf(operation)
    return index < 0 ? 'not in this order' : formatState(states[index + 1] as MachineState)
  }
  // Races take less than the millisecond to which simulated times are printed.
  const originMs = Math.floor((shown[0] as RequestOperation).began)
  const formatOffset = (atMs: number): string => `+${(atMs - originMs).toFixed(3)}ms`
  const inOrder = new Set([...longest.filter((operation) => shown.includes(operation)), stuck, ...shown])
  const rows = [...inOrder].map((operation) => [
    formatOffset(operation.began),
    operation.ended === undefined ? 'unknown' : formatOffset(operation.ended),
    formatEntry(operation.entry),
    operation.entry.server ?? '',
    describeModel(operation),
  ])
  const details = [
    `The order that gets furthest, with times from ${formatSimulatedTime(originMs)}:`,
    ...alignColumns([['Start', 'End', 'Operation', 'Pod', 'Model'], ...rows]),
  ]
  const atMs = stuck.ended as number
  const earlier = operations.filter((each) => each.began <= atMs && !shown.includes(each))
  const unanswered = earlier.filter(({ ended }) => ended === undefined)
  if (earlier.length > 0)
    details.push(`Other operations until then: ${earlier.length}, of which ${unanswered.length} had no answer.`)
  return {
    message: `no order of the operations explains ${formatEntry(stuck.entry)}`,
    details,
    atMs,
    conflict: shown.map(
      (operation): ConflictingOperation => ({
        label: formatEntry(operation.entry),
        server: operation.entry.server === undefined ? null : toPodKey(operation.entry.server),
        startMs: operation.began,
        endMs: operation.ended ?? null,
        isImpossible: operation === stuck,
      }),
    ),
  }
}

const overlaps = ({ entry: a }: RequestOperation, { entry: b }: RequestOperation): boolean =>
  a.startMs <= (b.endMs ?? Infinity) && b.startMs <= (a.endMs ?? Infinity)

/**
 * A proof can need the whole history, since a counter depends on every add. So this selects by relevance: the write
 * that made the response impossible, the writes that raced with that, and what followed the last good response.
 *
 * @param lastPossible The index in `longest` of the operation before which the response was last possible, or -1.
 */
function selectOperations(
  operations: readonly RequestOperation[],
  { longest, stuck }: Violation,
  lastPossible: number,
): RequestOperation[] {
  const writes = operations.filter(({ isReadOnly, began }) => !isReadOnly && began <= (stuck.ended as number))
  const contradicted = longest[lastPossible] ?? stuck
  const racing = writes.filter((write) => write !== contradicted && overlaps(write, contradicted))
  const witnesses = longest.filter(({ check, eventKey }) => check !== undefined && eventKey === stuck.eventKey)
  const lastGood = witnesses.findLast(({ ended = Infinity }) => ended < stuck.began)
  const recent = writes.filter(({ entry: { endMs = Infinity } }) => endMs >= (lastGood?.began ?? 0))
  const byRelevance = new Set([
    stuck,
    contradicted,
    ...racing.slice(-MAX_OVERLAPPING_WRITES),
    lastGood ?? stuck,
    witnesses.at(-1) ?? stuck,
    ...recent.reverse(),
  ])
  return [...byRelevance].slice(0, MAX_SHOWN_OPERATIONS).sort((a, b) => a.began - b.began)
}

/** A long value is left out whole, because a truncated Secret value would escape redaction. */
const omitIfLong = (text: string): string => (text.length > MAX_VALUE_LENGTH ? `(${text.length} characters)` : text)

function formatEntry({ event: { type, ...fields }, response, failure }: HistoryEntry): string {
  const event = Object.keys(fields).length === 0 ? type : `${type} ${omitIfLong(formatValue(fields))}`
  if (response === undefined) return `${event} → ${failure?.error ?? 'still open'}`
  const { status, body } = response
  if (!body) return `${event} → ${status}`
  const isOneLineOfJson = /^[[{].*$/.test(body)
  return `${event} → ${status} ${omitIfLong(isOneLineOfJson ? body : JSON.stringify(body))}`
}

function formatState({ node: { snapshot } }: MachineState): string {
  const context = formatValue(snapshot.context)
  return omitIfLong(`${formatStateValue(snapshot.value)} ${context === '{}' ? '' : context}`.trim())
}

function alignColumns(rows: readonly (readonly string[])[]): string[] {
  const pad = (cell: string, column: number) => cell.padEnd(Math.max(...rows.map((row) => row[column]?.length ?? 0)))
  return rows.map((row) => row.map(pad).join('  ').trimEnd())
}
