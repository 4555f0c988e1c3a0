/**
 * Charts stepped without XState's interpreter: the state nodes that XState parsed are walked once, and what is left,
 * run and entered is flattened per configuration, so that a step is a few loops over arrays. The same states,
 * contexts and effects as ../step.ts, the reference, or an error at once: test/kit/equivalence.ts holds them together.
 */

import type { AnyStateMachine, EventObject, StateValue } from 'xstate'
import { checkEvent, gathered, NO_EFFECTS } from '../asked.ts'
import { delivery, type Effect, type Effects } from '../contract.ts'
import { MOST_TURNS } from '../step.ts'
import { type Configuration, Configurations, type Plan } from './configurations.ts'
import { Habit, OFTEN } from './habit.ts'
import { Births, type Merge, mergeFor } from './merge.ts'
import type { Context, Operation } from './operations.ts'
import { placeOf } from './refuse.ts'
import { type Mark, noted } from './trail.ts'

export interface CompiledSnapshot {
  readonly value: StateValue
  readonly context: Context
  readonly status: 'active' | 'done'
  /** Private, but for `configuration.key`: with the context it is all that the next step depends on. */
  readonly configuration: Configuration
  /** Private: for contexts of this one's fields. */
  readonly merge: Merge
}
export interface CompiledStep {
  readonly snapshot: CompiledSnapshot
  readonly effects: readonly Effect[]
}
export interface Compiled {
  readonly machine: AnyStateMachine
  /** @throws what a guard, an action or the context factory threw. */
  start(input: unknown): CompiledStep
  /** @throws what a guard or an action threw. A chart that is done stays as it is. */
  step(snapshot: CompiledSnapshot, event: EventObject): CompiledStep
}

const compiled = new WeakMap<AnyStateMachine, Compiled>()

/** @throws when the chart holds something that is not known, with where and what to write instead. */
export function compile(machine: AnyStateMachine): Compiled {
  let known = compiled.get(machine)
  if (known === undefined) {
    known = new Steps(machine, OFTEN)
    compiled.set(machine, known)
  }
  return known
}

const NO_EVENTS: readonly EventObject[] = []

export class Steps implements Compiled {
  readonly machine: AnyStateMachine
  private readonly configurations: Configurations
  private readonly context: unknown
  private readonly births = new Births()
  private readonly atBirth = new Habit()
  private readonly often: number

  /** @param often after how many steps of one kind they become a habit */
  constructor(machine: AnyStateMachine, often: number) {
    this.often = often
    this.machine = machine
    this.configurations = new Configurations(machine)
    this.context = (machine.config as { context?: unknown }).context ?? {}
  }

  start(input: unknown): CompiledStep {
    const { to } = this.configurations.birth
    const context = (typeof this.context === 'function' ? this.context({ input }) : this.context) as Context
    const unborn = snapshotOf(to, context, 'active', this.births.mergeFor(context))
    const event = { type: 'xstate.init', input }
    return this.atBirth.shortcut?.(unborn, event) ?? this.learning(this.atBirth, unborn, event)
  }

  step(snapshot: CompiledSnapshot, event: EventObject): CompiledStep {
    if (snapshot.status === 'done') return { snapshot, effects: NO_EFFECTS }
    const { habits } = snapshot.configuration
    let habit = habits.get(event.type)
    if (habit === undefined) {
      habit = new Habit()
      habits.set(event.type, habit)
    }
    return habit.shortcut?.(snapshot, event) ?? this.learning(habit, snapshot, event)
  }

  private learning(habit: Habit, snapshot: CompiledSnapshot, event: EventObject): CompiledStep {
    const marks: Mark[] | undefined = habit.counts(this.often) ? [] : undefined
    noted.marks = marks
    const taken = this.theLongWay(snapshot, event, habit === this.atBirth)
    noted.marks = undefined
    if (marks === undefined) return taken
    const { configuration, status, merge: fitting } = taken.snapshot
    marks.push(taken.snapshot === snapshot ? { is: 'ignored' } : { is: 'end', configuration, status })
    // Its context has grown by a field, which no shortcut follows.
    if (fitting !== snapshot.merge) habit.giveUp()
    else habit.learn(marks, this.often)
    return taken
  }

  private theLongWay(snapshot: CompiledSnapshot, event: EventObject, isBirth: boolean): CompiledStep {
    const { configuration, context } = snapshot
    const plan = isBirth ? this.configurations.birth : this.configurations.onEvent(configuration, context, event)
    if (plan === undefined && configuration.always === undefined) return { snapshot, effects: NO_EFFECTS }
    merge = snapshot.merge
    return this.settled(configuration, plan, context, event)
  }

  /** Takes the first plan, then always-transitions and done events, in XState's order, until none is left. */
  private settled(from: Configuration, first: Plan | undefined, before: Context, trigger: EventObject): CompiledStep {
    const { configurations } = this
    let configuration = from
    let event = trigger
    let queue = NO_EVENTS
    let looking = true
    let plan = first
    asked = []
    let context = before
    for (let turns = 0; ; turns++) {
      if (plan !== undefined) {
        context = perform(plan.operations, context, event)
        configuration = plan.to
        if (plan.doneEvents.length > 0) queue = [...queue, ...plan.doneEvents]
        if (plan.done) return stepped(configuration, context, 'done')
      }
      if (turns >= MOST_TURNS) this.goesRound(configuration)
      plan = looking ? configurations.always(configuration, context, event) : undefined
      if (plan !== undefined) {
        looking = plan.changes
        continue
      }
      const [told] = queue
      if (told === undefined) return stepped(configuration, context, 'active')
      queue = queue.slice(1)
      event = told
      noted.marks?.push({ is: 'event', event })
      looking = true
      plan = configurations.onEvent(configuration, context, event)
    }
  }

  private goesRound({ nodes }: Configuration): never {
    const where = nodes.filter(({ parent }) => parent !== undefined).map(placeOf)
    throw new Error(
      `${where.at(-1) ?? this.machine.id}: the always-transitions go round for ever (more than ${MOST_TURNS} turns). ` +
        'Give them a guard that ends them, or wait for an event.',
    )
  }
}

type Status = CompiledSnapshot['status']
const stepped = (configuration: Configuration, context: Context, status: Status): CompiledStep => ({
  snapshot: snapshotOf(configuration, context, status, merge),
  effects: gathered(asked),
})
function snapshotOf(configuration: Configuration, context: Context, status: Status, merge: Merge): CompiledSnapshot {
  return { value: configuration.value, context, status, configuration, merge }
}

/** Of the step under way: steps are never re-entered. */
let asked: Effects[] = []
let merge: Merge

function perform(operations: readonly Operation[], before: Context, event: EventObject): Context {
  let context = before
  for (let i = 0; i < operations.length; i++) {
    const operation = operations[i] as Operation
    noted.marks?.push({ is: 'operation', operation })
    switch (operation.does) {
      case 'update':
        checkEvent(operation.on, event)
        context = merged(context, operation.run(context, event, delivery))
        break
      case 'ask':
        checkEvent(operation.on, event)
        asked.push(operation.run(context, event, delivery))
        break
      case 'decide': {
        checkEvent(operation.on, event)
        const [change, effects] = operation.run(context, event, delivery)
        context = merged(context, change)
        asked.push(effects)
        break
      }
      case 'wake': {
        const { key, ms, event: timer } = operation
        const afterMs = typeof ms === 'number' ? ms : ms(context, event, delivery)
        asked.push({ do: 'wake', key, afterMs, event: timer })
        break
      }
      case 'cancel':
        asked.push(operation.effect)
    }
  }
  return context
}

function merged(context: Context, change: Context): Context {
  const copy = merge(context, change)
  if (copy !== undefined) return copy
  const grown = { ...context, ...change }
  merge = mergeFor(grown)
  return grown
}
