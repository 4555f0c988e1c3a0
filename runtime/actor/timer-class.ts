/**
 * How a machine declares that a timer is periodic or housekeeping. Every other timer is ordinary. See
 * docs/reference/idle-time.md.
 */

import type { AnyStateMachine, AnyStateNode } from 'xstate'
import { listAllStateNodes } from '../statechart/nodes.ts'
import type { SetTimerEffect } from './effects.ts'
import type { PeriodicOptions, TimerDeclaration } from './timer-declaration.ts'

/**
 * Computes `idleForMs` or `roundMs` when the timer is set. `at` is the host's time in milliseconds since the epoch, of
 * which `skewMs` is the offset of its clock.
 */
type ComputeTime<Context> = (context: Context, at: number, skewMs: number) => number
type Delay<Args> = (args: Args) => number

/**
 * Declares a timer whose tick changes nothing but heartbeat times and counters, so that the runtime may skip it while
 * nothing else happens. It takes a named delay of `setup`, or in a built-in machine the effect of `setTimer`.
 *
 * @example
 * setup({ delays: { 'heartbeat interval': periodic(1_000), 'peer timeout': periodic(5_000, { heartbeatMs: 1_000 }) } })
 */
export function periodic(timer: SetTimerEffect, options?: PeriodicOptions): SetTimerEffect
export function periodic<Context>(
  delayMs: number,
  options?: PeriodicOptions<ComputeTime<Context>>,
): Delay<{ context: Context }>
export function periodic<Args extends { context: unknown }>(
  delay: Delay<Args>,
  options?: PeriodicOptions<ComputeTime<Args['context']>>,
): Delay<Args>
export function periodic(timer: Declarable, options: PeriodicOptions<unknown> = {}): unknown {
  return declare(timer, { class: 'periodic', ...options })
}

/**
 * Declares a timer that always fires on time, but that no test needs to wait for, such as the expiry of a cache entry.
 * It takes a named delay of `setup`, or in a built-in machine the effect of `setTimer`.
 */
export function housekeeping(timer: SetTimerEffect): SetTimerEffect
export function housekeeping<Args>(delay: number | Delay<Args>): Delay<Args>
export function housekeeping(timer: Declarable): unknown {
  return declare(timer, { class: 'housekeeping' })
}

type Declarable = SetTimerEffect | number | Delay<never>

function declare(timer: Declarable, declaration: TimerDeclaration<unknown>): unknown {
  if (typeof timer === 'object') return { ...timer, declaration }
  if (typeof timer === 'function') return Object.assign((args: never) => timer(args), timer, { declaration })
  const run = (): number => timer
  return Object.assign(run, { compilable: { kind: 'delay', on: undefined, run }, declaration, fixedMs: timer })
}

/** Returns the length of a named delay in milliseconds, unless it is computed. */
export function getFixedDelayMs(implementation: unknown): number | undefined {
  if (typeof implementation === 'number') return implementation
  return (implementation as { readonly fixedMs?: number } | undefined)?.fixedMs
}

type DeclaredDelays = ReadonlyMap<string, TimerDeclaration<ComputeTime<unknown>>>
const declaredDelays = new WeakMap<AnyStateMachine, DeclaredDelays>()

/** Returns the declarations of a machine's `after` transitions, by the keys of their timers. */
export function getDeclaredDelays(machine: AnyStateMachine): DeclaredDelays {
  const known = declaredDelays.get(machine)
  if (known !== undefined) return known
  const declared = new Map<string, TimerDeclaration<ComputeTime<unknown>>>()
  for (const { after } of listAllStateNodes(machine.root as AnyStateNode))
    for (const { delay, eventType } of after) {
      const implementation = machine.implementations.delays[delay as string] as { declaration?: never } | undefined
      if (implementation?.declaration !== undefined) declared.set(eventType, implementation.declaration)
    }
  declaredDelays.set(machine, declared)
  return declared
}
