/** The clock and the randomness that a user's machine sees while its paths are generated. */
import type { AnyMachineSnapshot, AnyStateNode, EventObject } from 'xstate'
import { hashString } from '#actor-model/base/random'
import { tryCall } from '#actor-model/base/try-call'
import { DEFAULT_EPOCH_MS } from '#runtime/actor-system/actor-system'
import {
  isClock,
  type SimulatedGlobals,
  withSimulatedGlobals,
} from '#runtime/actor-system/engines/xstate/simulated-globals'
import { formatStatePath, type TransitionInfo } from '#runtime/actor-system/statechart/coverage'
import { evaluateGuard } from '#runtime/actor-system/statechart/xstate-internals'
import { formatValue } from './identity.ts'

/**
 * The clock stands at the simulation's epoch, because a guard would take 0 for a missing timestamp. Random numbers
 * depend only on the snapshot and the event, so that every path to a snapshot has the same steps from there.
 *
 * @param clockMs The time of an event that was recorded from a cluster.
 */
export function createModelGlobals(
  owner: string,
  from: AnyMachineSnapshot | undefined,
  event: EventObject,
  clockMs = DEFAULT_EPOCH_MS,
): SimulatedGlobals {
  let seed: number | undefined
  return {
    owner,
    clockMs,
    elapsedMs: 0,
    get seed() {
      seed ??= from === undefined ? 0 : hashString(formatValue([from.value, event.type]) + formatContext(from))
      return seed
    },
    drawCount: 0,
    reads: [],
  }
}

/** Leaves out the fields that have a cycle, such as a client of a library. */
function formatContext({ context }: AnyMachineSnapshot): string {
  const fields = Object.values(context ?? {}).map((field) => tryCall(() => formatValue(field)) ?? '')
  return fields.join()
}

/**
 * Returns a warning if a transition's guard reads the clock or randomness. XState does not say when it evaluates a
 * guard, so the guard is evaluated once more.
 */
export function describeImpureGuard(
  transition: TransitionInfo,
  snapshot: AnyMachineSnapshot,
  event: EventObject,
): string | undefined {
  const globals = createModelGlobals(snapshot.machine.id, snapshot, event)
  try {
    withSimulatedGlobals(globals, () => evaluateGuard(Reflect.get(transition.definition, 'guard'), snapshot, event))
  } catch {
    // The step itself may not have reached this guard. What it read before it threw still counts.
  }
  const [name] = globals.reads
  if (name === undefined) return undefined
  const guard = transition.guard === undefined ? 'a guard' : `the guard "${transition.guard}"`
  const consequence = isClock(name)
    ? 'which stands still in a model. Use "after", or send the time in an event.'
    : 'of which a model tries only one value. Send the value in an event.'
  return `In ${formatSource(transition.source)}, ${guard} reads ${name}, ${consequence}`
}

const formatSource = (state: AnyStateNode): string => (state.parent ? `"${formatStatePath(state)}"` : 'the root state')
