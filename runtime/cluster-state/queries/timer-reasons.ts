/**
 * Says what a timer waits for, in the words that its machine declares with `declareWaits`. Sequence diagrams use those
 * words for a timer that has fired, and verdicts for one that is pending. Start with `describeTimerReason`.
 */

import type { AnyStateMachine, AnyStateNode, EventObject } from 'xstate'
import { listAllStateNodes } from '#actor-model/base/state-nodes'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { DeclaredStep, WaitDeclarations } from '#protocol/causes'
import { DELAYED_SEND } from '#runtime/actor-system/engines/xstate/snapshot'

/** Nearly every machine that calls a server has this delay, so none has to declare it. */
const SHARED_WAITS: WaitDeclarations<unknown> = { 'request timeout': 'a request that timed out' }

/** The name of the delay and the state of each `after` transition, by the type of its event. */
const getDelays = memoizeByIdentity((machine: AnyStateMachine) => {
  const nodes = listAllStateNodes(machine.root as AnyStateNode)
  return new Map(
    nodes.flatMap(({ after, key }) => after.map(({ eventType, delay }) => [eventType, { name: `${delay}`, key }])),
  )
})

/** @internal Returns what a machine declares for a timer, which goes by the name of its delay or the type of its event. */
export function findDeclaredWait(machine: AnyStateMachine, name: string) {
  const waits: WaitDeclarations<unknown> = { ...SHARED_WAITS, ...machine.root.meta?.waits }
  return Object.hasOwn(waits, name) ? waits[name] : undefined
}

/** Returns a noun phrase. A timer without a declaration is one of the user's, who knows it by its name. */
export function describeTimerReason(machine: AnyStateMachine, step: DeclaredStep<unknown>): string {
  const { event } = step
  const delay = getDelays(machine).get(event.type)
  const { type } = event.type === DELAYED_SEND ? (event as EventObject & { event: EventObject }).event : event
  const declared = findDeclaredWait(machine, delay?.name ?? type)
  if (typeof declared === 'string') return declared
  if (typeof declared === 'function') return declared(step)
  if (delay === undefined) return `the delayed event "${type}"`
  return Number.isNaN(Number(delay.name)) ? `the delay "${delay.name}"` : `the timer of the state "${delay.key}"`
}
