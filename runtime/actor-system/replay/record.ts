/**
 * Recording and replay. A run is fully determined by its seed, its initial configuration and its external operations,
 * so a replay produces an identical log.
 */

import type { Address } from '#actor-model/contract'
import type { ActorSystem, RecordedExternalOperation } from '../actor-system.ts'

export const RECORDING_VERSION = 4

/** The data needed to replay a run. */
export interface Recording<Setting = unknown> {
  readonly version: number
  readonly seed: number
  /** The configuration from which the caller rebuilds the initial actor system. The runtime does not interpret it. */
  readonly setting: Setting
  readonly operations: readonly RecordedExternalOperation[]
  /** The delivery count, step count and simulated time at the end of the run. */
  readonly end: { readonly count: number; readonly steps: number; readonly at: number }
}

/** A moment of a run: the `end` that its recording had then, and the number of its operations. */
export type RecordingPosition = Recording['end'] & { readonly operations: number }

/** Chooses and performs the next step of an actor system. Returns false when no step is left. */
export type SimulationDriver = (system: ActorSystem) => boolean

/** A function to call when a replay reaches a position. */
export interface ReplayBreakpoint {
  readonly position: RecordingPosition
  readonly onReached: () => void
}

/**
 * Captures the run so far for `replayRecording`.
 *
 * @throws {Error} After `system.discardRecording()`.
 */
export const createRecording = <S>(system: ActorSystem, setting: S): Recording<S> => ({
  version: RECORDING_VERSION,
  seed: system.seed,
  setting,
  operations: system.recordedOperations,
  end: { count: system.counts.count, steps: system.counts.steps, at: system.now },
})

/** Thrown when a replay departs from its recording because the configuration, machines or runtime differ. */
export class ReplayDivergedError extends Error {
  override name = 'ReplayDivergedError'
}

/**
 * Replays a recording on a new actor system that has the same configuration.
 *
 * @param until The delivery number at which to stop. Defaults to the end of the recording.
 * @param driver The driver that the recorded run used. Defaults to time order.
 * @param breakpoints In the order of the run. They need a replay to the end.
 * @throws {ReplayDivergedError} When the run departs from the recording.
 */
export function replayRecording(
  system: ActorSystem,
  recording: Recording,
  until = recording.end.count,
  driver: SimulationDriver = () => system.step(),
  breakpoints: readonly ReplayBreakpoint[] = [],
): void {
  const { operations, end } = recording
  for (const address of findExternalAddresses(recording))
    if (!system.internals.externalHandlers.has(address)) system.bindExternal(address, () => undefined)
  const visitBreakpoints = (operationCount: number): void => {
    for (const { position, onReached } of breakpoints) {
      if (position.operations !== operationCount) continue
      advanceTo(system, position, driver)
      onReached()
    }
  }
  visitBreakpoints(0)
  for (const [i, { after, steps, at, operation }] of operations.entries()) {
    if (after >= until && until < end.count) break
    advanceTo(system, { count: after, steps, at }, driver)
    system.operate(operation)
    visitBreakpoints(i + 1)
  }
  if (until >= end.count) return advanceTo(system, end, driver)
  while (system.counts.count < until) stepOrThrow(system, until, driver)
}

/** Finds the external actors whose responses were recorded. Replay binds them so that calls to them are not refused. */
export const findExternalAddresses = ({ operations }: Recording): ReadonlySet<Address> => {
  const addresses = new Set(operations.flatMap(({ operation }) => (operation.op === 'respond' ? [operation.from] : [])))
  for (const { operation } of operations) if (operation.op === 'bindExternal') addresses.delete(operation.address)
  return addresses
}

function advanceTo(system: ActorSystem, { count, steps, at }: Recording['end'], driver: SimulationDriver): void {
  while (system.counts.steps < steps) stepOrThrow(system, count, driver)
  const actual = system.counts
  if (actual.count !== count || actual.steps !== steps)
    throw new ReplayDivergedError(
      `the replay differs from the recording, so the cluster's configuration must have changed: event ${count} (step ${steps}) of the recording is now event ${actual.count} (step ${actual.steps})`,
    )
  system.sleep(at)
}

function stepOrThrow(system: ActorSystem, count: number, driver: SimulationDriver): void {
  if (!driver(system))
    throw new ReplayDivergedError(
      `the replay ended early: no events are left after delivery ${system.counts.count} of ${count}`,
    )
}
