/** Helpers for running actions, shared by the XState interpreter and the compiled step function. */
import type { EventObject } from 'xstate'
import type { Effect, Effects } from './effects.ts'

export const NO_EFFECTS: readonly Effect[] = []

export const toEffectList = (effects: Effects): readonly Effect[] => (isList(effects) ? effects : [effects])
const isList = (effects: Effects): effects is readonly Effect[] => Array.isArray(effects)

/** Adds the effects that an action has returned to a list. */
export function appendEffects(list: Effect[], effects: Effects): void {
  if (!isList(effects)) list.push(effects)
  else for (let i = 0; i < effects.length; i++) list.push(effects[i] as Effect)
}

/** Throws unless the event has the type that an action was declared for. An undefined type accepts any event. */
export function assertEventType(expectedType: string | undefined, { type }: EventObject): void {
  if (expectedType !== undefined && expectedType !== type)
    throw new Error(`Action for event "${expectedType}" was run on event "${type}"`)
}
