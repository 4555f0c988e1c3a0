/** What every tool of the benchmark is told about a system. All tools send the same events, and see the same things. */
import type { AnyMachineSnapshot, AnyStateMachine } from 'xstate'

/** A system in memory. A test lets time pass by adding milliseconds to `now`. */
export interface System {
  now: number
}

/** An event. `name` is its payload, such as a key or a user, and is empty if the event needs none. */
export interface Command {
  readonly type: string
  readonly name: string
}

/** The model that a user of fast-check would write: a plain object that behaves as the system should. */
export interface Reference {
  /** Returns what the system's action must return. */
  send(command: Command): unknown
  advance(ms: number): void
  /** Returns what `Specification.observe` must return. */
  observe(): unknown
}

export interface Specification<S extends System = System> {
  /** The name of the system's file in `systems`, without its extension. */
  readonly name: string
  readonly machine: AnyStateMachine
  /** The delays of the machine's `after` transitions. */
  readonly delaysMs: readonly number[]
  readonly commands: readonly Command[]
  /** Calls the system, and returns its answer, if it gives one. */
  send(system: S, command: Command): unknown
  /** Returns all that a test may see of the system. Its counters and deadlines are private. */
  observe(system: S): unknown
  /** Returns what `observe` must return in a snapshot of the machine. */
  expect(snapshot: AnyMachineSnapshot): unknown
  createReference(): Reference
}

/** Lists each type of event with each payload. */
export const listCommands = (types: readonly string[], names: readonly string[] = ['']): Command[] =>
  types.flatMap((type) => names.map((name) => ({ type, name })))

/** Lists the times that a random test lets pass: each delay, its half, and one millisecond less than the delay. */
export const listWaitsMs = ({ delaysMs }: Specification): number[] => delaysMs.flatMap((ms) => [ms / 2, ms - 1, ms])

export function advance(system: System, ms: number): void {
  system.now += ms
}
