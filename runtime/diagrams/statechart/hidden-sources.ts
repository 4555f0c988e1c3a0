/**
 * Says where an arrow starts if it leaves a collapsed state, which is drawn as one box without its children. For
 * example, two exits that are both labelled `cancel` become `cancel (from pending)` and `cancel (from rejected)`.
 */

import { getEvent } from './guard-order.ts'
import { isWithinState, type Statechart, type StatechartTransition } from './model.ts'

interface Arrow {
  readonly source: string
  readonly labels: readonly string[]
  readonly transitions: readonly number[]
  readonly transitionsByLabel?: readonly (readonly number[])[] | undefined
}

const MAX_NAMED_SOURCES = 3
const OMITTED_LABELS = /^\+\d+ more$/

/**
 * Adds a text such as `(from rejected)` to an exit of a collapsed state that has no label or the label of another
 * exit. It also does so if the whole label is an event on which other hidden states stay inside.
 *
 * @param path The path of the collapsed state that is the source of `arrow`.
 * @param arrows All arrows of the picture.
 */
export function nameHiddenSources<T extends Arrow>(
  statechart: Statechart,
  path: string,
  arrow: T,
  arrows: readonly Arrow[],
): T {
  const hidden = statechart.transitions.filter(({ source }) => source !== path && isWithinState(source, path))
  const otherExits = arrows.filter((other) => other !== arrow && other.source === arrow.source)
  const labels = arrow.labels.length === 0 ? [''] : arrow.labels
  const transitionsByLabel = arrow.labels.length === 0 ? [arrow.transitions] : (arrow.transitionsByLabel ?? [])
  const staysInside = (exit: StatechartTransition) =>
    hidden.some(
      (other) =>
        other.source !== exit.source &&
        getEvent(other) === getEvent(exit) &&
        other.targets.length > 0 &&
        other.targets.every((target) => isWithinState(target, path)),
    )
  const named = labels.map((label, i) => {
    const ids = transitionsByLabel[i] ?? []
    const exits = hidden.filter(({ id }) => ids.includes(id))
    if (exits.length === 0 || exits.length < new Set(ids).size || OMITTED_LABELS.test(label)) return label
    const isRepeated = otherExits.some((other) => other.labels.includes(label))
    const isBareEvent = labels.length === 1 && exits.every(({ trigger }) => trigger === label)
    const isUnclear = label === '' || isRepeated || (isBareEvent && exits.some(staysInside))
    return isUnclear ? `${label} (from ${formatSources(exits, path)})`.trimStart() : label
  })
  return named.includes('') ? arrow : { ...arrow, labels: named, transitionsByLabel }
}

function formatSources(exits: readonly StatechartTransition[], path: string): string {
  const names = [...new Set(exits.map(({ source }) => source.slice(path.length + 1)))]
  if (names.length <= MAX_NAMED_SOURCES) return names.join(', ')
  return `${names[0]} and ${names.length - 1} other states`
}
