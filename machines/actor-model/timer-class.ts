/**
 * How a machine declares that a timer is periodic or housekeeping. Every other timer is ordinary. See
 * docs/concepts/simulated-time.md.
 */

import * as v from 'valibot'
import type { AnyStateMachine, AnyStateNode } from 'xstate'
import { listAllStateNodes } from './base/state-nodes.ts'
import type { SetTimerEffect } from './effects.ts'
import { rejectExtraArguments } from './options/arguments.ts'
import { type Duration, toMilliseconds } from './options/duration.ts'
import { durationSchema, parseOptions } from './options/parse.ts'
import { closedObject } from './options/schema.ts'
import type { PeriodicOptions, TimerDeclaration } from './timer-declaration.ts'

/**
 * Computes `idleFor` or `round`, in milliseconds, when the timer is set. `at` is the host's time in milliseconds since the epoch, of
 * which `skewMs` is the offset of its clock.
 */
type ComputeTime<Context> = (context: Context, at: number, skewMs: number) => number
type Delay<Args> = (args: Args) => number

const timeSchema = v.optional(
  v.lazy((time) => (typeof time === 'string' ? durationSchema : v.union([v.number(), v.function()]))),
)
const periodicOptionsSchema = closedObject({
  round: timeSchema,
  heartbeat: v.optional(durationSchema),
  idleFor: timeSchema,
  catchUpMs: v.optional(v.number()),
  tickMs: v.optional(v.number()),
  hasRandomPhase: v.optional(v.boolean()),
})

/**
 * Marks a repeating timer whose ticks change nothing important, such as a heartbeat. The simulator may then skip its
 * ticks while nothing else happens, which makes long waits fast. Use it for a named delay in `setup`. Built-in machines
 * also use it on the effect of `setTimer`.
 *
 * @example
 * setup({ delays: { 'heartbeat interval': periodic('1s'), 'peer timeout': periodic('5s', { heartbeat: '1s' }) } })
 */
export function periodic(timer: SetTimerEffect, options?: PeriodicOptions): SetTimerEffect
export function periodic<Context>(
  delay: Duration,
  options?: PeriodicOptions<ComputeTime<Context>>,
): Delay<{ context: Context }>
export function periodic<Args extends { context: unknown }>(
  delay: Delay<Args>,
  options?: PeriodicOptions<ComputeTime<Args['context']>>,
): Delay<Args>
export function periodic(timer: Declarable, options: PeriodicOptions<unknown> = {}): unknown {
  // Built-in machines declare the effect of a timer on every tick, so only the options of a named delay are checked.
  if (typeof timer !== 'object') {
    rejectExtraArguments('periodic(delay, options)', arguments)
    parseOptions(periodicOptionsSchema, options, 'periodic')
  }
  const { round, heartbeat, idleFor, ...internal } = options
  return declare(timer, {
    class: 'periodic',
    ...internal,
    ...(round !== undefined && { roundMs: convertText(round) }),
    ...(heartbeat !== undefined && { heartbeatMs: toMilliseconds(heartbeat) }),
    ...(idleFor !== undefined && { idleForMs: convertText(idleFor) }),
  })
}

const convertText = (time: unknown): unknown => (typeof time === 'string' ? toMilliseconds(time) : time)

/**
 * Marks a timer that must fire on time, but that should not keep a test running, such as the expiry of a cache entry.
 * Use it for a named delay in `setup`. Built-in machines also use it on the effect of `setTimer`.
 */
export function housekeeping(timer: SetTimerEffect): SetTimerEffect
export function housekeeping<Args>(delay: Duration | Delay<Args>): Delay<Args>
export function housekeeping(timer: Declarable): unknown {
  if (typeof timer !== 'object') rejectExtraArguments('housekeeping(delay)', arguments)
  return declare(timer, { class: 'housekeeping' })
}

type Declarable = SetTimerEffect | Duration | Delay<never>

function declare(timer: Declarable, declaration: TimerDeclaration<unknown>): unknown {
  if (typeof timer === 'object') return { ...timer, declaration }
  if (typeof timer === 'function') return Object.assign((args: never) => timer(args), timer, { declaration })
  const fixedMs = toMilliseconds(timer)
  const run = (): number => fixedMs
  return Object.assign(run, { compilable: { kind: 'delay', on: undefined, run }, declaration, fixedMs })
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
