/** Counts how often actors enter their states, for `ActorHandle.timesEntered`. No machine can read the counts. */
import type { AnyMachineSnapshot, AnyStateMachine, AnyStateNode } from 'xstate'
import type { CompiledSnapshot } from '../compile/compile.ts'
import { type ActiveStates, computeInitialMicrostep, computeMicrostep } from '../compile/microstep.ts'
import type { Address } from '../contract.ts'
import { formatStatePath } from '../coverage.ts'
import type { ActorSnapshot } from '../logic.ts'
import { SortedMap } from '../sorted-map.ts'
import type { TakenMicrostep } from '../taken-microstep.ts'
import { isXStateSnapshot } from '../xstate/step.ts'
import type { ActorSystemState, EntryCount } from './state.ts'
import type { StepInput } from './step-cache.ts'

const NEVER_ENTERED: EntryCount = { count: 0, lastAtMs: -Infinity }

const toKey = (address: Address, node: AnyStateNode): string => `${address} ${formatStatePath(node)}`

/** Tracks the counts that have been read only when they began, at which time they are always 0. */
export class EntryCountReads {
  /** By machine id: the virtual time at which its count began. */
  readonly unread = new Map<string, number>()

  /** Call it before `startCountingEntries`. */
  record({ entryCounts, now }: ActorSystemState, { id }: AnyStateMachine): void {
    if (!entryCounts?.has(id)) this.unread.set(id, now)
    else if (this.unread.get(id) !== now) this.unread.delete(id)
  }
}

/** All actors of the machine are counted, because a condition finds a new one only after its first steps. */
export function startCountingEntries(state: ActorSystemState, { id }: AnyStateMachine): void {
  const byMachine = state.entryCounts ?? SortedMap.of<SortedMap<EntryCount>>()
  if (!byMachine.has(id)) state.entryCounts = byMachine.set(id, SortedMap.of())
}

export const readEntryCount = (state: ActorSystemState, address: Address, node: AnyStateNode): EntryCount =>
  state.entryCounts?.get(node.machine.id)?.get(toKey(address, node)) ?? NEVER_ENTERED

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
    const key = toKey(delivery.self, node)
    const { count }: EntryCount = counts.get(key) ?? NEVER_ENTERED
    counts = counts.set(key, { count: count + 1, lastAtMs: state.now })
  }
  state.entryCounts = state.entryCounts?.set(machine.id, counts)
}

/** Follows the transitions, because a state that is left and entered again looks the same in the snapshots. */
function listEnteredStates(
  machine: AnyStateMachine,
  before: ActorSnapshot | undefined,
  after: ActorSnapshot,
  microsteps: readonly TakenMicrostep[],
): AnyStateNode[] {
  const hasStatusChart = isXStateSnapshot(after) && after.identity.logic !== undefined
  if (hasStatusChart)
    return Object.values(machine.states).filter(({ key }) => key === after.value && key !== before?.value)

  const entered: AnyStateNode[] = []
  let active: ActiveStates
  if (before === undefined) {
    active = computeInitialMicrostep(machine.root).to
    entered.push(...active.nodes)
  } else active = getActiveStates(before)
  for (const { transitions } of microsteps) {
    const microstep = computeMicrostep(active, transitions)
    entered.push(...microstep.entered)
    active = microstep.to
  }
  return entered
}

function getActiveStates(snapshot: ActorSnapshot): ActiveStates {
  if ('configuration' in snapshot) return (snapshot as CompiledSnapshot).configuration
  const { _nodes, historyValue } = isXStateSnapshot(snapshot) ? snapshot.xstate : (snapshot as AnyMachineSnapshot)
  return { nodes: _nodes, history: historyValue }
}
