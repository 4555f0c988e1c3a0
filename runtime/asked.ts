/** What both ways to step a chart, by XState and compiled, make of an action and what it gives. */
import type { EventObject } from 'xstate'
import type { Effect, Effects } from './effects.ts'

export const NO_EFFECTS: readonly Effect[] = []

export const listed = (effects: Effects): readonly Effect[] => (isList(effects) ? effects : [effects])
const isList = (effects: Effects): effects is readonly Effect[] => Array.isArray(effects)

/** What several actions asked for, as one list. */
export function gathered(asked: readonly Effects[]): readonly Effect[] {
  if (!asked.some(isList)) return asked as readonly Effect[]
  const all: Effect[] = []
  for (let i = 0; i < asked.length; i++) {
    const some = asked[i] as Effects
    if (!isList(some)) all.push(some)
    else for (let j = 0; j < some.length; j++) all.push(some[j] as Effect)
  }
  return all
}

/** @param on the event that the action is for; undefined: any. @throws when it is for another */
export function checkEvent(on: string | undefined, { type }: EventObject): void {
  if (on !== undefined && on !== type) throw new Error(`an action for "${on}" was run on "${type}"`)
}
