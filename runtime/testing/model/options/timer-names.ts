/** The short names by which a model test may refer to the event of an `after`. */
import type { AnyStateMachine, StateMachine } from 'xstate'
import { formatElapsedTime } from '#actor-model/options/duration'
import { UsageError } from '#actor-model/options/usage-error'
import { formatStatePath, listStateNodes } from '#runtime/actor-system/statechart/coverage'
import { formatTrigger } from '#runtime/diagrams/statechart/model'
import { matchesEventType } from '../../graph/step.ts'

/** The names of the delays in a machine's `setup`. Without `setup` any string is one, which would allow any key. */
export type DelayName<M> =
  M extends StateMachine<
    infer _C,
    infer _E,
    infer _K,
    infer _A,
    infer _F,
    infer _G,
    infer Name,
    infer _V,
    infer _T,
    infer _I,
    infer _O,
    infer _X,
    infer _M,
    infer _S
  >
    ? string extends Name
      ? never
      : Name
    : never

interface Timer {
  readonly eventType: string
  /** Its short names that no event of the machine has taken. The first is the one to suggest. */
  readonly names: readonly string[]
}

function listTimers(machine: AnyStateMachine): Timer[] {
  const states = listStateNodes(machine)
  const descriptors = states.flatMap(({ transitions }) => [...transitions.keys()])
  return states
    .flatMap(({ after }) => after)
    .map((transition) => {
      const { eventType, delay } = transition
      const isNumeric = typeof delay === 'number'
      const prefixed = [`after ${delay}`, formatTrigger(transition)]
      if (isNumeric) prefixed.push(`after ${formatElapsedTime(delay)}`)
      const names = prefixed.filter((name) => !descriptors.includes(name))
      // A wildcard stands for the events that have an action, so it takes a name that does not look like a timer's.
      if (!descriptors.some((descriptor) => matchesEventType(descriptor, String(delay)))) names.push(String(delay))
      return { eventType, names }
    })
}

interface NamingTimers {
  readonly machine: AnyStateMachine
  readonly events: Readonly<Record<string, unknown>>
  readonly allowUnreached: readonly string[]
}

/**
 * Replaces the short names in `events` and `allowUnreached` with event types. A short name stands for every timer with
 * that delay, except those that have an action under their event type.
 *
 * @throws {UsageError} When a timer has two short names, or `after …` names no timer.
 */
export function expandTimerNames<Test extends NamingTimers>(test: Test, source: string): Test {
  // A value that is no machine gets its error when the paths are planned.
  if (test.machine?.root === undefined) return test
  const timers = listTimers(test.machine)
  const listTypes = (name: string): string[] => [
    ...new Set(timers.filter(({ names }) => names.includes(name)).map(({ eventType }) => eventType)),
  ]
  const events: Record<string, unknown> = {}
  const namesByType = new Map<string, string>()
  for (const [name, action] of Object.entries(test.events)) {
    const types = listTypes(name)
    if (types.length === 0) {
      rejectUnknownTimer(test.machine, timers, name, source)
      events[name] = action
    }
    for (const type of types) {
      const other = namesByType.get(type)
      if (other !== undefined)
        throw new UsageError(`${source}: events: "${other}" and "${name}" name the same timer; remove one of them`)
      namesByType.set(type, name)
      if (!Object.hasOwn(test.events, type)) events[type] = action
    }
  }
  const statePaths = listStateNodes(test.machine).map(formatStatePath)
  const allowUnreached = test.allowUnreached.flatMap((name) => {
    const types = listTypes(name)
    return types.length === 0 || statePaths.includes(name) ? [name] : types
  })
  return { ...test, events, allowUnreached }
}

function rejectUnknownTimer(machine: AnyStateMachine, timers: readonly Timer[], name: string, source: string): void {
  if (!/^(after |\d+$)/.test(name)) return
  const descriptors = listStateNodes(machine).flatMap(({ transitions }) => [...transitions.keys()])
  if (descriptors.some((descriptor) => matchesEventType(descriptor, name))) return
  const choices = new Set(timers.map(({ names, eventType }) => `"${names[0] ?? eventType}"`))
  const advice = choices.size === 0 ? 'the machine has no "after"' : `choose from ${[...choices].join(', ')}`
  throw new UsageError(`${source}: events: there is no timer "${name}"; ${advice}`)
}
