/** Follows the paths that a test has generated with `@xstate/graph`, or written by hand. */
import type { AnyMachineSnapshot, EventObject } from 'xstate'
import { createEventKeys, formatValue } from '../../graph/identity.ts'
import { startMachine } from '../../graph/machine-model.ts'
import { listRuntimeStimuli, type SearchSettings } from '../../graph/search.ts'
import { handlesEventType, listHandledEventTypes, type ModelNode, matchesEventType } from '../../graph/step.ts'
import { LazyModel } from './lazy-model.ts'
import {
  createWait,
  formatModelEvent,
  formatSnapshot,
  getWaitMs,
  isTimerEvent,
  isWaitEvent,
  type PathSource,
  type PlannedStep,
  removeRepeatedPaths,
} from './path.ts'

interface GivenStep {
  readonly event: EventObject
  /** The snapshot after the event, if the path was generated. */
  readonly state?: AnyMachineSnapshot
}

/** A user-supplied path. If `@xstate/graph` generated it, its first step is `xstate.init` with the start state. */
export type GivenPath = { readonly steps: readonly GivenStep[] } | readonly EventObject[]

/**
 * Computes the model's state after each event of the user's paths.
 *
 * @param reject Called with the reason when the model cannot follow a path. It must throw.
 * @param allowsUnhandled Whether a hand-written path, like a generated one, may have an event that no active state handles.
 */
export function followGivenPaths(
  settings: SearchSettings,
  input: unknown,
  given: readonly GivenPath[],
  reject: (problem: string) => void,
  allowsUnhandled = false,
): PathSource {
  const stepLists = given.map(listSteps)
  // Such events would be sent without the input, the time and the sender that their guards read.
  if (stepLists.flat().some(({ event }) => '$delivery' in event))
    reject('paths: a list cannot have recorded events. Run such a path with model.replay(path).')
  const firstState = stepLists.find(([first]) => first?.state !== undefined)?.[0]?.state
  const model = new LazyModel(settings, findStartNode(settings, input, firstState))
  const getKey = createEventKeys()
  const events = new Map(stepLists.flatMap((steps) => steps.slice(1).map(({ event }) => [getKey(event), event])))
  const send = (from: PlannedStep, event: EventObject, mayBeIgnored = false): PlannedStep | undefined => {
    const key = getKey(event)
    const timer = listRuntimeStimuli(model.getNode(from)).find((stimulus) => getKey(stimulus.event) === key)
    return model.step(from, timer ?? { event }, { key }, mayBeIgnored)
  }
  const takeStep = (from: PlannedStep, step: GivenStep): PlannedStep | undefined => {
    const { event } = step
    if (isWaitEvent(event) && getWaitMs(event) > 0) return createWait(from, getWaitMs(event))
    const isNoOp = isGeneratedNoOp(from.state, step)
    const isAfterEnd = from.state.status === 'done' && (isNoOp || (allowsUnhandled && !isTimerEvent(event)))
    if (isAfterEnd) return { key: getKey(event), event, state: from.state, isIgnored: true }
    // A path may have an event that a guard refuses, to test that the event changes nothing.
    return send(from, event, allowsUnhandled || isNoOp || handlesEventType(from.state, event.type))
  }
  const follow = ([first, ...steps]: readonly GivenStep[], index: number): PlannedStep[] => {
    const start = model.root.state
    if (first?.state !== undefined && !isSameState(start, first.state))
      reject(
        `paths[${index}] starts in ${formatSnapshot(first.state)}, but the test starts in ${formatSnapshot(start)}. ${SINGLE_START_ADVICE}`,
      )
    const path = [model.root]
    for (const step of steps) {
      const { event, state } = step
      const from = path.at(-1) as PlannedStep
      // No action can fire a timer that is not running.
      const isStoppedTimer = isTimerEvent(event) && !handlesEventType(from.state, event.type)
      if (isStoppedTimer && isGeneratedNoOp(from.state, step)) continue
      const edge = takeStep(from, step)
      const problem = edge ? findStateMismatch(edge.state, state) : describeRejectedEvent(settings, from.state, event)
      if (problem !== undefined)
        reject(`paths[${index}], event ${path.length} (${formatModelEvent(event)}): ${problem}`)
      path.push(edge as PlannedStep)
    }
    return path
  }
  const hasPayload = (event: EventObject): boolean => Object.keys(event).length > 1
  const typesWithPayload = new Set([...events.values()].filter(hasPayload).map(({ type }) => type))
  return {
    paths: removeRepeatedPaths(stepLists.map(follow)),
    takenEvents: new Set([...events.values()].map(({ type }) => type)),
    isBounded: false,
    findEdge(from, { key }) {
      const event = events.get(key)
      return event && send(from, event)
    },
    listChoices: () => [...events.keys()].map((key) => ({ key })),
    listEdges: (from) =>
      model.listFixedEdges(from).filter(({ event }) => hasPayload(event) || !typesWithPayload.has(event.type)),
    getCoverage: (covered) => model.getCoverage(covered),
  }
}

const SINGLE_START_ADVICE = 'All paths share one setup, so write a separate test for each start state.'

/** Lists the steps of a path, always beginning with an `xstate.init` step, whose event is never sent. */
function listSteps(path: GivenPath): readonly GivenStep[] {
  const steps = 'steps' in path ? path.steps : path.map((event) => ({ event }))
  return steps[0]?.event.type === 'xstate.init' ? steps : [{ event: { type: 'xstate.init' } }, ...steps]
}

/**
 * Whether `@xstate/graph` has sent one of the machine's events without any effect. Given a list of `events`, it sends
 * each in every state, even in a final one. An event that no state handles is more likely to be misspelt.
 */
function isGeneratedNoOp(from: AnyMachineSnapshot, { event, state }: GivenStep): boolean {
  if (state === undefined || !from.matches(state.value)) return false
  return from.machine.events.some((descriptor: string) => matchesEventType(descriptor, event.type))
}

/** Returns the start node. It starts the machine if possible, so that transient initial states count as covered. */
function findStartNode({ machine, fromState }: SearchSettings, input: unknown, first?: AnyMachineSnapshot): ModelNode {
  if (first === undefined || fromState !== undefined || input !== undefined)
    return startMachine(machine, input, fromState)
  try {
    const initial = startMachine(machine, undefined)
    if (isSameState(initial.snapshot, first)) return initial
  } catch {
    // The machine cannot start without its input, so the first snapshot of the paths is used instead.
  }
  return startMachine(machine, undefined, first)
}

/** Compares snapshots. As in `@xstate/graph`, contexts are compared as text, so object identity does not matter. */
const isSameState = (a: AnyMachineSnapshot, b: AnyMachineSnapshot): boolean =>
  a.matches(b.value) && formatValue(a.context) === formatValue(b.context)

function findStateMismatch(actual: AnyMachineSnapshot, expected: AnyMachineSnapshot | undefined): string | undefined {
  if (expected === undefined || actual.matches(expected.value)) return undefined
  return `the model goes to ${formatSnapshot(actual)}, not to ${formatSnapshot(expected)}. Generate the paths from this machine.`
}

function describeRejectedEvent({ errors }: SearchSettings, state: AnyMachineSnapshot, { type }: EventObject): string {
  const exception = errors.get(type)
  if (exception !== undefined) return `the machine threw in ${formatSnapshot(state)}: ${exception.message}`
  const refusal = `the model does not accept the event in ${formatSnapshot(state)}`
  const handled = listHandledEventTypes(state)
  const reason = state.status === 'active' ? `handles ${[...handled].join(', ') || 'no event'}` : 'is final'
  return `${refusal}, which ${reason}. To send it anyway, set sendIgnoredEvents: true.`
}
