/** Checks invariants on every step of an actor system, given the actor's context before and after. */
import type { EventObject } from 'xstate'
import type { ActorSystem } from '#runtime/actor-system/actor-system'

export interface WatchedStep {
  readonly before: unknown
  readonly after: unknown
  readonly event: EventObject
}
/** Returns a message for each invariant that a machine's step violates. */
export type StepInvariant = (machine: string, step: WatchedStep) => readonly string[]

/** Checks every subsequent step. Returns a function that lists the violations so far, with time and address. */
export function watchStepInvariants(system: ActorSystem, check: StepInvariant): () => readonly string[] {
  const violations: string[] = []
  let finish: () => void = () => {}
  // Observers run before a step is committed, so its result is read when the next step is observed.
  system.observers.trace.subscribe(({ to, at, machine, event }) => {
    finish()
    const before = system.snapshot(to)?.context
    finish = () => {
      const after = system.snapshot(to)?.context
      if (before === undefined || after === undefined) return
      for (const message of check(machine, { before, after, event })) violations.push(`${at} ms, ${to}: ${message}`)
    }
  })
  return () => {
    finish()
    finish = () => {}
    return violations
  }
}
