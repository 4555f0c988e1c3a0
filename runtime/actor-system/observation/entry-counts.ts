/** Counts how often actors enter their states, for `ActorHandle.countEntries`. No machine can read the counts. */

import type { AnyMachineSnapshot, AnyStateMachine, AnyStateNode } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import type { Address } from '#actor-model/contract'
import type { CompiledSnapshot } from '../engines/compile/compile.ts'
import { type ActiveStates, computeInitialMicrostep, computeMicrostep } from '../engines/compile/microstep.ts'
import type { ActorSnapshot } from '../engines/logic.ts'
import type { StepInput } from '../engines/step-cache.ts'
import { isXStateSnapshot } from '../engines/xstate/snapshot.ts'
import type { ActorSystemState, EntryCount } from '../state/state.ts'
import { formatStatePath } from '../statechart/coverage.ts'
import type { TakenMicrostep } from '../statechart/taken-microstep.ts'
import { getActiveStates } from '../statechart/xstate-internals.ts'

const NEVER_ENTERED: EntryCount = { count: 0, unseenCount: 0, lastAtMs: -Infinity }

/** The counts of one machine, by actor and state. */
export type EntryCounts = SortedMap<EntryCount>

/** Replaces the host in an address with `*`. */
export function maskHost(address: Address): string {
  const [role, _host, ...path] = address.split('/')
  return [role, '*', ...path].join('/')
}

/** Returns a key for a state of an actor. Unless `isFixed`, the key stays the same when the actor moves to another host. */
export function toEntryKey(
  { options }: ActorSystemState,
  address: Address,
  node: AnyStateNode,
  isFixed: boolean,
): string {
  const moves = !isFixed && options.movesBetweenHosts?.(address, node.machine.id)
  const actor = moves ? maskHost(address) : address
  return `${actor} ${formatStatePath(node)}`
}

/** Returns the counts so far. All actors of the machine are counted, because a handle may not know its address yet. */
export function startCountingEntries(state: ActorSystemState, { id }: AnyStateMachine): EntryCounts {
  const byMachine = state.entryCounts ?? SortedMap.of<EntryCounts>()
  const counts = byMachine.get(id) ?? SortedMap.of<EntryCount>()
  state.entryCounts = byMachine.set(id, counts)
  return counts
}

/** @param counts Default: the present ones. */
export function readEntryCount(
  state: ActorSystemState,
  key: string,
  node: AnyStateNode,
  counts = state.entryCounts?.get(node.machine.id),
): EntryCount {
  return counts?.get(key) ?? NEVER_ENTERED
}

/** Adds the entries of one step, if its machine is being counted. */
export function countEntries(
  state: ActorSystemState,
  { logic: { machine }, snapshot: before, delivery }: StepInput,
  after: ActorSnapshot,
  microsteps: readonly TakenMicrostep[],
): void {
  let counts = state.entryCounts?.get(machine.id)
  if (counts === undefined) return
  for (const node of listEnteredStates(machine, before, after, microsteps)) {
    const isShown = hasStatusChart(after) || [...readConfiguration(after).nodes].includes(node)
    const keys = new Set([true, false].map((isFixed) => toEntryKey(state, delivery.self, node, isFixed)))
    for (const key of keys) {
      const { count, unseenCount }: EntryCount = counts.get(key) ?? NEVER_ENTERED
      counts = counts.set(key, {
        count: count + 1,
        unseenCount: isShown ? unseenCount : unseenCount + 1,
        lastAtMs: state.now,
      })
    }
  }
  state.entryCounts = state.entryCounts?.set(machine.id, counts)
}

const hasStatusChart = (snapshot: ActorSnapshot): boolean =>
  isXStateSnapshot(snapshot) && snapshot.identity.logic !== undefined

/** Follows the transitions, because a state that is left and entered again looks the same in the snapshots. */
export function listEnteredStates(
  machine: AnyStateMachine,
  before: ActorSnapshot | undefined,
  after: ActorSnapshot,
  microsteps: readonly TakenMicrostep[],
): AnyStateNode[] {
  if (hasStatusChart(after))
    return Object.values(machine.states).filter(({ key }) => key === after.value && key !== before?.value)

  const entered: AnyStateNode[] = []
  let active: ActiveStates
  if (before === undefined) {
    active = computeInitialMicrostep(machine.root).to
    entered.push(...active.nodes)
  } else active = readConfiguration(before)
  for (const { transitions } of microsteps) {
    const microstep = computeMicrostep(active, transitions)
    entered.push(...microstep.entered)
    active = microstep.to
  }
  return entered
}

export function readConfiguration(snapshot: ActorSnapshot): ActiveStates {
  if ('configuration' in snapshot) return (snapshot as CompiledSnapshot).configuration
  const xstate = isXStateSnapshot(snapshot) ? snapshot.xstate : (snapshot as AnyMachineSnapshot)
  return { nodes: getActiveStates(xstate), history: xstate.historyValue }
}
