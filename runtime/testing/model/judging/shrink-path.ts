/** Generates smaller valid paths of the model, to shrink a failing path. */
import { shrinkStepwise } from '../../engine/faults/shrink.ts'
import { fingerprintValue } from '../../graph/identity.ts'
import {
  type EventChoice,
  followEvents,
  getLastStep,
  getPathKey,
  getStateKey,
  type PathSource,
  type PlannedPath,
  parseStepKey,
  takeEvent,
} from '../paths/path.ts'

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
  function* listRemainingShortcuts(): Generator<PlannedPath> {
    for (const shortcut of listShortcuts(source, smallest, [...smallest.slice(1), ...failed.slice(1)])) {
      if (remainingShortcuts-- <= 0) return
      yield shortcut
    }
  }
  for (;;) {
    const smaller =
      (yield* findFailing(listWithoutDetours(source, smallest))) ??
      (yield* removeEvents(source, smallest)) ??
      (yield* findFailing(listRemainingShortcuts()))
    if (smaller === undefined) return
    smallest = smaller
  }
}

/** Yields candidates like `shrinkPath`, and returns a smaller failing path if it finds one. */
type ShrinkPass = Generator<PlannedPath, PlannedPath | undefined, PlannedPath | undefined>

function* findFailing(candidates: Iterable<PlannedPath>): ShrinkPass {
  for (const candidate of candidates) {
    const failing = yield candidate
    if (failing !== undefined) return failing
  }
  return undefined
}

/** Removes events by delta debugging, and simplifies those that remain. */
function* removeEvents(source: PathSource, path: PlannedPath): ShrinkPass {
  let smallest = path
  const shrinking = shrinkStepwise<EventChoice>(path.slice(1), simplifyEvent)
  for (let next = shrinking.next(); !next.done;) {
    const candidate = followEvents(source, next.value)
    const failing = candidate.length <= smallest.length ? yield candidate : undefined
    smallest = failing ?? smallest
    next = shrinking.next(failing !== undefined)
  }
  return getPathKey(smallest) === getPathKey(path) ? undefined : smallest
}

function* simplifyEvent(choice: EventChoice): Generator<EventChoice> {
  const { key, timing } = parseStepKey(choice.key)
  if (timing !== undefined) yield { key, drawn: choice.drawn }
  for (const drawn of choice.drawn?.shrink() ?? []) yield { key: choice.key.replace(key, () => drawn.key), drawn }
}

/**
 * Lists the path without one of its detours, shortest first. A detour is a cycle, or a longer way to a snapshot than
 * the shortest. Its events can only be removed together, which delta debugging finds only by luck.
 */
function listWithoutDetours(source: PathSource, path: PlannedPath): PlannedPath[] {
  const snapshots = path.map((step) => getStateKey(step) + fingerprintValue(step.state.context))
  const candidates = path.flatMap(({ state }, end) => {
    const earlierVisits = snapshots.flatMap((each, i) => (each === snapshots[end] ? [path.slice(0, i + 1)] : []))
    const shortest = source.shortestPaths?.filter((each) => getLastStep(each).state === state) ?? []
    return [...earlierVisits, ...shortest]
      .filter((prefix) => prefix.length <= end)
      .map((prefix) => followEvents(source, [...prefix.slice(1), ...path.slice(end + 1)]))
  })
  return candidates.sort((a, b) => a.length - b.length)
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
      const step = takeEvent(source, prefix, choice)
      if (step === undefined) continue
      queue.push([...prefix, step])
      if (step.event.type === last.event.type || step.state.matches(last.state.value)) yield [...prefix, step]
    }
  }
}
