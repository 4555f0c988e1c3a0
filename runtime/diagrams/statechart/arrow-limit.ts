/** Refuses a picture with so many arrows that nobody could read it, and that its layout would take minutes. */

import { describeExceededLimit, LIMITS } from '#actor-model/options/limits'
import { TooManyArrowsError } from '../errors.ts'
import type { Statechart } from './model.ts'
import { resolveFocusState, type StatechartView, type ViewSelection } from './view.ts'

const ADVICE = 'Draw a part with --focus or --depth, or use a text format: --format mermaid, dot or plantuml.'

const createError = (title: string): TooManyArrowsError =>
  new TooManyArrowsError(`${title}: ${describeExceededLimit(LIMITS.arrows, ADVICE)}`)

/** The arrows that mark initial states do not count, because they are no transitions. */
export const hasTooManyArrows = ({ edges }: StatechartView): boolean =>
  edges.filter(({ source }) => !source.startsWith('initial:')).length > LIMITS.arrows.max

/** @throws {TooManyArrowsError} When the view exceeds the limit. */
export function requireFewEnoughArrows(view: StatechartView): void {
  if (hasTooManyArrows(view)) throw createError(view.title)
}

/**
 * Refuses a very large machine before its view is made, which takes seconds for thousands of states. A view merges
 * arrows and moves some into footnotes, but a box that can be left or entered keeps an arrow for that.
 *
 * @throws {TooManyArrowsError} When every view of this focus and depth exceeds the limit.
 */
export function requireFewEnoughBoxes(statechart: Statechart, { focus, depth = 1 }: ViewSelection): void {
  const { path: focusPath } = resolveFocusState(statechart, focus)
  const boxes = new Map([[focusPath, { path: focusPath, level: 0 }]])
  // A parent comes before its children. A state below `depth` is in the box of its ancestor.
  for (const { path, parent } of statechart.states) {
    const outer = parent === undefined ? undefined : boxes.get(parent)
    if (outer !== undefined) boxes.set(path, outer.level < depth ? { path, level: outer.level + 1 } : outer)
  }
  const left = new Set<unknown>()
  const entered = new Set<unknown>()
  for (const { source, targets } of statechart.transitions)
    for (const target of targets) {
      const [from, to] = [boxes.get(source), boxes.get(target)]
      if (from === undefined || to === undefined || from === to) continue
      left.add(from)
      entered.add(to)
    }
  if (Math.max(left.size, entered.size) > LIMITS.arrows.max)
    throw createError(focusPath === '' ? statechart.id : `${statechart.id}: ${focusPath}`)
}
