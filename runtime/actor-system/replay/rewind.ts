/** Time travel to any time of a run, by replaying from an earlier checkpoint. */

import type { ActorSystem } from '../actor-system.ts'
import { createRecording, replayRecording } from './record.ts'

/**
 * Returns an independent copy of `system` as it was at a simulated time, including the operations applied at that time.
 *
 * @param checkpoint An earlier fork of `system`.
 */
export function rewindToTime(checkpoint: ActorSystem, system: ActorSystem, atMs: number): ActorSystem {
  if (atMs >= system.now) return system.fork()
  const past = checkpoint.fork()
  past.copyMachinesFrom(system)
  const operations = system.recordedOperations.slice(past.recordedOperations.length).filter(({ at }) => at <= atMs)
  const last = operations.pop()
  if (last !== undefined) {
    // The recorded counts precede the operation, which may itself start actors.
    replayRecording(past, { ...createRecording(system, undefined), operations, end: { ...last, count: last.after } })
    const endsInSkip = last.operation.op === 'skip' && last.operation.toMs > atMs
    if (endsInSkip) return runSkipping(past, atMs)
    past.operate(last.operation)
  }
  past.run(atMs)
  return past
}

/** The original run was idle at that time, so the copy makes a shorter skip of its own. */
function runSkipping(system: ActorSystem, untilMs: number): ActorSystem {
  system.run(untilMs, () => system.idle.skip(untilMs))
  return system
}
