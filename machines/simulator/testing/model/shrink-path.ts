/** Generates smaller valid paths of the model, to shrink a failing path. */
import { shrinkStepwise } from '../engine/shrink.ts'
import { type EventChoice, followEvents, getPathKey, type PathSource, type PlannedPath, takeEvent } from './path.ts'

/** The maximum number of paths that `listShortcuts` explores. */
const MAX_SEARCHED_PATHS = 5_000

/**
 * Yields candidate paths. The caller passes back the prefix that fails in the same way, or undefined if none does.
 *
 * @param maxShortcuts The maximum number of alternative routes to try, besides paths made by removing events.
 */
export function* shrinkPath(
  source: PathSource,
  failed: PlannedPath,
  maxShortcuts: number,
): Generator<PlannedPath, void, PlannedPath | undefined> {
  let smallest = failed
  let remainingShortcuts = maxShortcuts
  for (let key: string | undefined; key !== getPathKey(smallest); ) {
    key = getPathKey(smallest)
    const shrinking = shrinkStepwise<EventChoice>(smallest.slice(1), simplifyPayload)
    for (let next = shrinking.next(); !next.done; ) {
      const candidate = followEvents(source, next.value)
      const failing = candidate.length <= smallest.length ? yield candidate : undefined
      smallest = failing ?? smallest
      next = shrinking.next(failing !== undefined)
    }
    if (key !== getPathKey(smallest)) continue
    for (const shortcut of listShortcuts(source, smallest, [...smallest.slice(1), ...failed.slice(1)])) {
      if (remainingShortcuts-- <= 0) return
      smallest = (yield shortcut) ?? smallest
      if (key !== getPathKey(smallest)) break
    }
  }
}

function* simplifyPayload(choice: EventChoice): Generator<EventChoice> {
  for (const drawn of choice.drawn?.shrink() ?? []) yield { key: drawn.key, drawn }
}

/** Lists shorter routes to the same final state or event, shortest first. Removing events alone cannot find them. */
function* listShortcuts(source: PathSource, path: PlannedPath, known: readonly EventChoice[]): Generator<PlannedPath> {
  const last = path.at(-1)
  if (source.listChoices === undefined || last === undefined) return
  const queue = [path.slice(0, 1)]
  for (const prefix of queue) {
    const from = prefix.at(-1)
    if (from === undefined || prefix.length + 1 >= path.length || queue.length > MAX_SEARCHED_PATHS) return
    const choices = new Map([...known, ...source.listChoices(from)].map((choice) => [choice.key, choice]))
    for (const choice of choices.values()) {
      const step = takeEvent(source, from, choice)
      if (step === undefined) continue
      queue.push([...prefix, step])
      if (step.event.type === last.event.type || step.state.matches(last.state.value)) yield [...prefix, step]
    }
  }
}
