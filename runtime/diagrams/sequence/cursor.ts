/** What a sequence diagram shows while a viewer's cursor is at one step of the run. */
import type { SequenceDiagram, SequenceMessage } from '../sequence.ts'

/** A wait is given in whole seconds. */
const WAIT_PRECISION_MS = 1_000

interface SequenceCursor {
  /** The rows to draw. The fold that the cursor is in is followed by its rows. */
  readonly rows: readonly SequenceMessage[]
  /** The row that stands for the step, or else the latest one before it. */
  readonly currentRow: SequenceMessage | undefined
  /** The steps of the neighbouring rows, which may be folded. */
  readonly previousStep: number | undefined
  readonly nextStep: number | undefined
}

/** Lists the rows at which the cursor can stop. */
const listStops = (rows: readonly SequenceMessage[]): SequenceMessage[] =>
  rows.flatMap((row) => (row.folded ? listStops(row.folded) : row)).filter(({ kind }) => kind !== 'wait')

/** Adds a banner below the last row that has begun by the cursor's step, for a picture that is saved. */
export function markCursor(diagram: SequenceDiagram, step: number, atMs: number): SequenceDiagram {
  const { messages, lanes } = diagram
  const hasBegun = (row: SequenceMessage): boolean => listStops([row]).some((stop) => stop.step <= step)
  const index = messages.findLastIndex(hasBegun)
  const latestMs = listStops(messages.slice(index, index + 1)).at(-1)?.atMs ?? atMs
  // Directly above "48s later", the banner would seem to be the start of that wait.
  const isInWait = messages[index + 1]?.kind === 'wait' && atMs - latestMs >= WAIT_PRECISION_MS
  const label = isInWait ? 'The moment shown, during the wait above' : 'The moment shown'
  const lane = lanes[0] ?? ''
  const banner = { kind: 'cursor', step, atMs, from: lane, to: lane, label } as const
  return { ...diagram, messages: messages.toSpliced(index + (isInWait ? 2 : 1), 0, banner) }
}

export function placeCursor(messages: readonly SequenceMessage[], step: number): SequenceCursor {
  const stops = listStops(messages).sort((a, b) => a.step - b.step)
  const currentRow =
    stops.findLast((row) => row.step === step) ??
    stops.findLast((row) => row.steps?.includes(step)) ??
    stops.findLast((row) => row.step < step)
  const open = (row: SequenceMessage): SequenceMessage[] => {
    if (row.folded === undefined) return [row]
    const hidden = listStops(row.folded)
    // A click moves the cursor to a row's step, and so opens a fold.
    const fold = { ...row, step: hidden[0]?.step ?? row.step }
    if (!hidden.some((each) => each.step === currentRow?.step)) return [{ ...fold, label: `+ ${row.label}` }]
    return [fold, ...row.folded.flatMap(open)]
  }
  return {
    rows: messages.flatMap(open),
    currentRow,
    // Several rows can belong to one step.
    previousStep: stops.findLast((row) => row.step < (currentRow?.step ?? 0))?.step,
    nextStep: stops.find((row) => row.step > step)?.step,
  }
}
