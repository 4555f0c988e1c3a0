/**
 * Lists the messages between actors that have led to an object's last change, such as watch events, API requests and
 * timers. An explanation names only the changes, whereas this file follows each step of the trace, which is the record
 * of the run, back to the step that caused it.
 */

import { findOrigin, listChanges } from '../changes/changes.ts'
import type { Change } from '../changes/types.ts'
import { findNamedActor } from '../trace/component-actor.ts'
import type { ClusterTrace } from '../trace/trace.ts'
import { explainObject, findLastTransition } from './explain.ts'

/** One delivery, or a fault. */
export interface CausalMessage {
  readonly step: number
  /** Simulated time since power-on, in milliseconds. */
  readonly at: number
  /** Addresses, or empty. */
  readonly from: string
  readonly to: string
  readonly label: string
  /** The states that the receiver left and entered. */
  readonly left: readonly string[]
  readonly entered: readonly string[]
}

/** Before the first change, a chain may go back through every tick of a periodic loop. */
const MAX_OPENING_MESSAGES = 30

/** Returns the step that a change's effects descend from. For a write, that is the step at which etcd received it. */
const getSourceStep = ({ revision, step }: Change): number => revision?.cause ?? step

/**
 * Lists the messages that led to the last change in the explanation of an object, or to the last transition of an
 * actor, oldest first.
 *
 * @throws As `explainObject`.
 */
export function listCausalMessages(trace: ClusterTrace, reference: string): CausalMessage[] {
  const changes = listChanges(trace)
  const actor = findNamedActor(trace, reference, Infinity)
  const last =
    changes[explainObject(trace, reference).lines.findLast((line) => line.change !== undefined)?.change ?? -1]
  const steps: number[] = []
  let start = actor >= 0 ? findLastTransition(trace, actor) : last && getSourceStep(last)
  let cause = actor >= 0 ? findOrigin(trace, start ?? -1) : changes[last?.cause ?? -1]
  while (start !== undefined) {
    const end = cause && getSourceStep(cause)
    const limit = end === undefined ? steps.length + MAX_OPENING_MESSAGES : Infinity
    for (const step of trace.walkCauses(start)) {
      if (step <= (end ?? -1) || steps.length >= limit) break
      steps.push(step)
    }
    start = end
    cause = changes[cause?.cause ?? -1]
  }
  return steps.reverse().map((step) => toMessage(trace, step))
}

function toMessage(trace: ClusterTrace, step: number): CausalMessage {
  const { actor = -1, sender = -1, label = '', states = [] } = trace.steps[step] ?? {}
  const before = listLeafStates(trace.getStates(actor, step - 1))
  const after = listLeafStates(states)
  return {
    step,
    at: trace.getTimeMs(step),
    from: trace.actors[sender]?.address ?? '',
    to: trace.actors[actor]?.address ?? '',
    label,
    left: before.filter((state) => !after.includes(state)),
    entered: after.filter((state) => !before.includes(state)),
  }
}

const listLeafStates = (paths: readonly string[]): string[] =>
  paths.filter((path) => !paths.some((other) => other.startsWith(`${path}.`)))
