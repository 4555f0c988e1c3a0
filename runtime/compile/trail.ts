/**
 * What a step does depends on where it begins, on the type of its event, and on what its guards say: nothing else. So
 * all steps from one place are a tree that forks at guards, and a single step is a trail through it.
 */
import type { EventObject } from 'xstate'
import type { Configuration } from './configurations.ts'
import type { Guard, Operation } from './operations.ts'

/** What a step passes on its way. */
export type Mark =
  | { readonly is: 'guard'; readonly guard: Guard; readonly held: boolean }
  | { readonly is: 'operation'; readonly operation: Operation }
  /** From here on a done event is the event. */
  | { readonly is: 'event'; readonly event: EventObject }
  | { readonly is: 'end'; readonly configuration: Configuration; readonly status: 'active' | 'done' }
  /** The event means nothing here: the snapshot stays the very same. */
  | { readonly is: 'ignored' }

/** Of the step under way, while somebody wants to know them. */
export const noted: { marks: Mark[] | undefined } = { marks: undefined }

/** Trails that begin alike. */
export interface Trails {
  readonly mark: Mark
  next: Trails | undefined
  /** Where a guard said the opposite of its mark. */
  otherwise: Trails | undefined
}

/** Adds a trail to those that are known, in place. */
export function withTrail(known: Trails | undefined, marks: readonly Mark[], from = 0): Trails | undefined {
  const mark = marks[from]
  if (mark === undefined) return known
  const here = known ?? { mark, next: undefined, otherwise: undefined }
  const side = mark.is === 'guard' && here.mark.is === 'guard' && mark.held !== here.mark.held ? 'otherwise' : 'next'
  here[side] = withTrail(here[side], marks, from + 1)
  return here
}

/** How many marks there are. */
export const sizeOf = (trails: Trails | undefined): number =>
  trails === undefined ? 0 : 1 + sizeOf(trails.next) + sizeOf(trails.otherwise)

/** Regions ask the guards of the states around them, each for itself: until something is done, the answer stays. */
export function noteGuard(marks: Mark[], guard: Guard, held: boolean): void {
  const last = marks.findLast((mark) => mark.is !== 'guard' || mark.guard === guard)
  if (last?.is !== 'guard') marks.push({ is: 'guard', guard, held })
}
