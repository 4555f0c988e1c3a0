/**
 * Remembers which transitions the user's XState machines have taken, for the coverage of a fault search. No machine can
 * read the record. It is a part of the state and not an observer, so it includes the steps of a model's `setup`, and a
 * fork inherits it.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { MachineLogic } from '../engines/logic.ts'
import type { XStateActorSnapshot } from '../engines/xstate/snapshot.ts'
import type { ActorSystemState, TakenTransitions } from '../state/state.ts'

/** The ID that XState gives a machine that has none. */
export const ANONYMOUS_MACHINE = '(machine)'

/** Adds the transitions of one step. Logic that is no machine, such as `fromWatch`, has no chart of the user's. */
export function recordTakenTransitions(
  state: ActorSystemState,
  { id, machine }: MachineLogic,
  { identity }: XStateActorSnapshot,
  transitions: readonly object[] = [],
): void {
  const { root, logic, names } = identity
  if (logic !== undefined) return
  const key = `${root} ${id}`
  const known = state.takenTransitions?.get(key)
  if (known !== undefined && transitions.every((transition) => known.transitions.has(transition))) return
  const name = machine.id === ANONYMOUS_MACHINE ? (names.at(-1) ?? id) : machine.id
  const taken = { root, machine, name, ...known, transitions: new Set([...(known?.transitions ?? []), ...transitions]) }
  state.takenTransitions = (state.takenTransitions ?? SortedMap.of<TakenTransitions>()).set(key, taken)
}
