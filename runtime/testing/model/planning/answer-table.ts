/**
 * Computes what the machine of a model-based test answers to any event in any snapshot, also where no planned path
 * sends that event. An answer is the `meta.answer` of a transition, which the user's action for the event must return.
 * The table has a row for each distinct snapshot, and is filled on demand.
 */
import type { AnyMachineSnapshot, AnyStateMachine, AnyStateNode, AnyTransitionDefinition } from 'xstate'
import { fingerprintValue } from '../../graph/identity.ts'
import { startMachine } from '../../graph/machine-model.ts'
import { stepMachine } from '../../graph/step.ts'
import { listActiveKeys, type PlannedStep } from '../paths/path.ts'
import { computeAnswers } from '../steps/step-claims.ts'

/** Equal snapshots share one row. */
export interface AnswerRow {
  readonly id: number
  readonly snapshot: AnyMachineSnapshot
  /** By the key of each event that has been looked up. */
  readonly reactions: Map<string, Reaction | undefined>
}

/** What one event does in one snapshot. */
export interface Reaction {
  readonly eventType: string
  readonly transitions: readonly AnyTransitionDefinition[]
  /** Empty if no transition has an answer. */
  readonly answers: readonly unknown[]
  readonly target: AnswerRow
}

export class AnswerTable {
  private readonly machine: AnyStateMachine
  private readonly rowsByKey = new Map<string, AnswerRow>()
  private readonly rowsBySnapshot = new WeakMap<AnyMachineSnapshot, AnswerRow>()

  constructor(machine: AnyStateMachine) {
    this.machine = machine
  }

  getRow(snapshot: AnyMachineSnapshot): AnswerRow {
    const known = this.rowsBySnapshot.get(snapshot)
    if (known !== undefined) return known
    const history = Object.values<AnyStateNode[]>(snapshot.historyValue).flatMap((states) => states.map(({ id }) => id))
    const key = JSON.stringify([listActiveKeys(snapshot), fingerprintValue(snapshot.context), history.sort()])
    const row = this.rowsByKey.getOrInsertComputed(key, () => ({
      id: this.rowsByKey.size,
      snapshot,
      reactions: new Map(),
    }))
    this.rowsBySnapshot.set(snapshot, row)
    return row
  }

  /** Returns undefined if the model does not say what the event of `step` does in the snapshot of `row`. */
  findReaction(row: AnswerRow, step: PlannedStep): Reaction | undefined {
    if (!row.reactions.has(step.key)) row.reactions.set(step.key, this.computeReaction(row, step))
    return row.reactions.get(step.key)
  }

  private computeReaction({ snapshot }: AnswerRow, { event }: PlannedStep): Reaction | undefined {
    const { machine } = this
    // The recorded events of a built-in machine are no claims of the user.
    if (snapshot.status !== 'active' || '$delivery' in event) return undefined
    try {
      const next = stepMachine(machine, startMachine(machine, undefined, snapshot), { event })
      const transitions = next.transitions as readonly AnyTransitionDefinition[]
      if (transitions.length === 0) return undefined
      const answers = computeAnswers(transitions, snapshot, event)
      return { eventType: event.type, transitions, answers, target: this.getRow(next.snapshot) }
    } catch {
      // The payload may be meant for another snapshot. If a path does send it here, its run reports the exception.
      return undefined
    }
  }
}
