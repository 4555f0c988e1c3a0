/**
 * Trails written out as one function. A loop that calls the guards and actions of all charts is the worst that an engine
 * can meet; here each call has a place of its own and a callee that never changes, so that most are no calls in the end.
 * Nothing but numbers that are counted here goes into the text.
 */
import type { EventObject } from 'xstate'
import { gathered, listed, NO_EFFECTS } from '../asked.ts'
import { delivery } from '../contract.ts'
import type { CompiledSnapshot, CompiledStep } from './compile.ts'
import type { Operation } from './operations.ts'
import type { Trails } from './trail.ts'

/** @returns undefined when the step leaves the trails, or brings a field that the context lacks */
export type Shortcut = (snapshot: CompiledSnapshot, event: EventObject) => CompiledStep | undefined

/** Gives a value the name under which the text knows it. */
type Naming = (value: unknown) => string

/** Of equal texts an engine makes one function, and learns of all their callees together: each text has its number. */
let written = 0

/** @returns undefined where code may not be made from text, as on a page with a strict policy */
export function shortcutOf(trails: Trails): Shortcut | undefined {
  const known: unknown[] = []
  const body = along(trails, [], (value) => `k${known.includes(value) ? known.indexOf(value) : known.push(value) - 1}`)
  const text = `'use strict'
    return function shortcut${written++}(snapshot, event) {
      let { context, merge } = snapshot, decided
      ${body}
    }`
  try {
    return new Function('delivery', ...known.map((_, i) => `k${i}`), text)(delivery, ...known) as Shortcut
  } catch (error) {
    if (error instanceof SyntaxError) throw error
    return undefined
  }
}

/** @param asked the names of what was asked for so far */
function along(trails: Trails | undefined, asked: readonly string[], name: Naming): string {
  if (trails === undefined) return 'return undefined'
  const { mark, next, otherwise } = trails
  switch (mark.is) {
    case 'guard':
      return `if (${mark.held ? '!' : ''}${name(mark.guard.run)}${TOLD}) { ${along(otherwise, asked, name)} }
        ${along(next, asked, name)}`
    case 'operation': {
      const into = `asked${asked.length}`
      return `${done(mark.operation, into, name)}
        ${along(next, mark.operation.does === 'update' ? asked : [...asked, into], name)}`
    }
    case 'event':
      return `event = ${name(mark.event)}; ${along(next, asked, name)}`
    case 'end': {
      const [value, status, configuration] = [mark.configuration.value, mark.status, mark.configuration].map(name)
      const snapshot = `{ value: ${value}, context, status: ${status}, configuration: ${configuration}, merge }`
      return `return { snapshot: ${snapshot}, effects: ${all(asked, name)} }`
    }
    case 'ignored':
      return `return { snapshot, effects: ${name(NO_EFFECTS)} }`
  }
}

function done(operation: Operation, into: string, name: Naming): string {
  switch (operation.does) {
    case 'update':
      return changed(`${name(operation.run)}${TOLD}`)
    case 'ask':
      return `const ${into} = ${name(operation.run)}${TOLD}`
    case 'decide':
      return `decided = ${name(operation.run)}${TOLD}; const ${into} = decided[1]; ${changed('decided[0]')}`
    case 'wake': {
      const { key, ms, event } = operation
      const afterMs = typeof ms === 'number' ? name(ms) : `${name(ms)}${TOLD}`
      return `const ${into} = { do: 'wake', key: ${name(key)}, afterMs: ${afterMs}, event: ${name(event)} }`
    }
    case 'cancel':
      return `const ${into} = ${name(operation.effect)}`
  }
}

const TOLD = '(context, event, delivery)'
const changed = (by: string): string => `if ((context = merge(context, ${by})) === undefined) return undefined`

function all(asked: readonly string[], name: Naming): string {
  if (asked.length === 0) return name(NO_EFFECTS)
  return asked.length === 1 ? `${name(listed)}(${asked[0]})` : `${name(gathered)}([${asked.join(', ')}])`
}
