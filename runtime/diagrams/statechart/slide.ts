/**
 * Reduces a statechart to its main flow, which is a short picture that the machine describes in its `meta`:
 *
 *     slide: { states: { idle: 'Idle', syncing: 'Sync' }, arrows: { 'idle > syncing': 'watch event' } }
 *
 * Each listed state becomes a box, called a step, which also stands for its children and for the states that `owns`
 * gives it. An arrow may pass through states that belong to no step, but real transitions must join its ends. Start
 * with `createSelectedStepsView`.
 *
 * `omitSidePaths` is a milder reduction. It removes only the states and transitions that are marked as side paths.
 */

import { DiagramOptionsError } from '../errors.ts'
import { findCaptionKind, isSideTransition, namesError } from './labels.ts'
import {
  formatTransitionLabel,
  isWithinState,
  listChildStates,
  listSideStates,
  type SlideMeta,
  type Statechart,
  type StatechartState,
  type StatechartTransition,
} from './model.ts'
import {
  listLegendNotes,
  resolveFocusState,
  resolveState,
  type StatechartView,
  type StatechartViewNode,
  type StatechartViewOptions,
  shorten,
} from './view.ts'

const MAX_NAMED_STATES = 6
const MAIN_FLOW_NOTE = 'This is the main flow. Details and most errors are left out.'
const TRANSIENT_STEPS_NOTE = 'Steps in italics take no simulated time.'
const START: StatechartViewNode = { id: 'initial:', kind: 'initial', parent: undefined, title: '', body: [] }

/** The arrows of a slide by their ends, `'SOURCE > TARGET'`, each with the transitions by which it leaves its source. */
type Arrows = Map<string, ArrowExit[]>

interface ArrowExit {
  readonly label: string
  /** Whether the exit is an `onDone` without alternatives. */
  readonly isCompletion: boolean
  readonly trigger: string
  readonly isSidePath: boolean
}

/** The step that each state belongs to, by the state's path. */
type Owners = ReadonlyMap<string, StatechartState>

const getNodeId = ({ path }: StatechartState): string => `state:${path}`

/**
 * Returns the steps and arrows that the `meta.slide` of the focus selects. Returns undefined if it selects none, or
 * if `statechart`, `depth` or `detail` asks for the real states.
 *
 * @throws {DiagramOptionsError} When the meta names a state or an arrow that the machine lacks, has a value of the
 * wrong type, leaves no step, gives a state to two steps, or uses as a step a state that is none.
 */
export function createSelectedStepsView(
  statechart: Statechart,
  options: StatechartViewOptions = {},
): StatechartView | undefined {
  const focus = resolveFocusState(statechart, options.focus)
  const name = [statechart.id, focus.path].filter(Boolean).join(': ')
  const meta = focus.slide ?? {}
  const wantsRealStates = options.statechart || options.depth !== undefined || options.detail
  if ((meta.states ?? meta.arrows ?? meta.owns ?? meta.optional) === undefined || wantsRealStates) return undefined
  const inner = statechart.states.filter((state) => state !== focus && isWithinState(state.path, focus.path))
  const resolve = (state: string) => resolveState(inner, state.trim(), `meta.slide of ${name} has no state`)
  for (const [key, text] of [...Object.entries(meta.states ?? {}), ...Object.entries(meta.arrows ?? {})])
    if (typeof text !== 'string')
      throw new DiagramOptionsError(
        `meta.slide of ${name} needs a string as the text of "${key}", not ${JSON.stringify(text)}`,
      )
  const steps = meta.states ? Object.keys(meta.states).map(resolve) : listChildStates(statechart, focus.path)
  if (steps.length === 0) throw new DiagramOptionsError(`the slide of ${name} is empty; set meta.slide.states`)
  const captions = meta.states ? Object.values(meta.states) : steps.map((step) => step.name)
  const resolveStep = (text: string) => {
    const state = resolve(text)
    if (steps.includes(state)) return state
    throw new DiagramOptionsError(`meta.slide of ${name} uses "${text}" as a step; add it to meta.slide.states`)
  }
  const optional = readStateNames(meta.optional ?? [], 'optional', name).map(resolveStep)
  const claims = listOwnedNames(meta, name).flatMap(([key, owned]) => {
    const step = resolveStep(key)
    return owned.map((state) => ({ state: resolve(state), step }))
  })
  const owners = findOwners(inner, [...steps.map((step) => ({ state: step, step })), ...claims], name)
  const allArrows = findArrows(statechart, steps, owners)
  const selected = Object.entries(meta.arrows ?? {}).flatMap(([chain, label]) => {
    const ids = chain.split('>').map((state) => getNodeId(resolve(state)))
    const keys = ids.slice(1).map((id, i) => `${ids[i]} > ${id}`)
    if (keys.length > 0 && keys.every((key) => allArrows.has(key))) return keys.map((key) => [key, [label]] as const)
    throw new DiagramOptionsError(`meta.slide of ${name} has the arrow "${chain}", but no transitions join these steps`)
  })
  const { main } = omitSidePaths(statechart, focus.path, steps)
  const arrows = meta.arrows ? selected : listLabels(findArrows(main, steps, owners))
  const listTriggers = (key: string) => listMainTriggers(allArrows.get(key) ?? [])
  const starts = findNextSteps(statechart, owners, [focus.path]).slice(0, 1)
  const edges = [
    ...starts.map((step) => ({ source: START.id, target: getNodeId(step), labels: [], transitions: [] })),
    ...arrows.map(([key, labels]) => {
      const [source = '', target = ''] = key.split(' > ')
      // After an event, a guard on its own would read as the guard of that event.
      const bareGuards = labels.filter((label) => label.startsWith('['))
      const siblings = arrows
        .map(([other]) => other)
        .filter((other) => other !== key && other.startsWith(`${source} > `))
      const captionKind =
        meta.arrows && findCaptionKind(labels.join(), listTriggers(key), siblings.flatMap(listTriggers))
      return {
        source,
        target,
        labels: shorten([...bareGuards, ...labels], Infinity),
        transitions: [],
        ...(labels.every(namesError) && { isFaint: true }),
        ...(captionKind && { captionKind }),
      }
    }),
  ]
  const nodes = steps.map((state, i): StatechartViewNode => {
    const [title = '', ...body] = captions[i]?.split(': ') ?? []
    const kind = state.type === 'final' ? 'final' : 'state'
    const owned = inner.filter(({ path }) => owners.get(path) === state)
    const isTransient = state.isTransient && claims.every((claim) => claim.step !== state || claim.state.isTransient)
    return {
      id: getNodeId(state),
      kind,
      parent: undefined,
      title,
      body,
      state: { ...state, isTransient },
      ownedStates: owned.map(({ path }) => path),
      isOptional: optional.includes(state),
    }
  })
  return {
    title: meta.title ?? name,
    focus: focus.path,
    isSlide: true,
    nodes: [...nodes, START],
    edges,
    notes: [
      { text: MAIN_FLOW_NOTE, transitions: [] },
      ...listLegendNotes(nodes).map((note) => ({ ...note, text: TRANSIENT_STEPS_NOTE })),
    ],
  }
}

/** XState does not check the type of `meta`, so a user's list can be anything. */
function readStateNames(value: unknown, field: string, name: string): string[] {
  const names = [value].flat()
  if (names.every((each) => typeof each === 'string')) return names
  throw new DiagramOptionsError(
    `meta.slide of ${name} needs a list of states as ${field}, not ${JSON.stringify(value)}`,
  )
}

function listOwnedNames({ owns = {} }: SlideMeta, name: string): [step: string, states: string[]][] {
  if (typeof owns !== 'object' || owns === null || Array.isArray(owns))
    throw new DiagramOptionsError(
      `meta.slide of ${name} needs { step: ['state'] } as owns, not ${JSON.stringify(owns)}`,
    )
  return Object.entries(owns).map(([step, states]) => [step, readStateNames(states, `owns.${step}`, name)])
}

/** Gives each state to the step that claims it or its nearest ancestor. Parents come first in `states`. */
function findOwners(
  states: readonly StatechartState[],
  claims: readonly { state: StatechartState; step: StatechartState }[],
  name: string,
): Owners {
  const owners = new Map<string, StatechartState>()
  for (const state of states) {
    const [claim, rival] = claims.filter((each) => each.state === state)
    if (rival !== undefined)
      throw new DiagramOptionsError(`meta.slide of ${name} names the state "${state.path}" twice; give it to one step`)
    const owner = claim?.step ?? owners.get(state.parent ?? '')
    if (owner !== undefined) owners.set(state.path, owner)
  }
  return owners
}

/** Removes the side paths within `focus`, apart from initial states and `steps`. `note` names them, if there are any. */
export function omitSidePaths(statechart: Statechart, focus: string, steps: readonly StatechartState[] = []) {
  const isNeeded = (path: string) =>
    statechart.states.some(({ initial }) => initial === path) || steps.some((step) => isWithinState(step.path, path))
  const sidePaths = [statechart.states[0]?.slide?.sidePaths ?? []].flat()
  const known = [
    ...statechart.states.flatMap(({ path, name }) => [path, name]),
    ...statechart.transitions.map(({ sidePath }) => sidePath),
  ]
  const unknown = sidePaths.find((name) => !known.includes(name))
  if (unknown !== undefined)
    throw new DiagramOptionsError(
      `meta.slide of ${statechart.id} has the side path "${unknown}"; name a state, an event type or a delay of the machine`,
    )
  const marked = listSideStates(statechart).filter(
    ({ path }) => path !== focus && isWithinState(path, focus) && !isNeeded(path),
  )
  const isOmitted = (path: string) => marked.some((state) => isWithinState(path, state.path))
  const main: Statechart = {
    ...statechart,
    states: statechart.states.filter(({ path }) => !isOmitted(path)),
    transitions: statechart.transitions.filter(
      ({ source, targets, sidePath }) => !sidePath && ![source, ...targets].some(isOmitted),
    ),
  }
  const arrows = statechart.transitions.filter(({ source, sidePath }) => sidePath && isWithinState(source, focus))
  const names = [...marked.map(({ name }) => name), ...arrows.map(({ trigger }) => trigger)]
  const text = `Side paths left out: ${shorten(names, MAX_NAMED_STATES).join(', ')}.`
  return { main, note: names.length === 0 ? [] : [{ text, transitions: [] }] }
}

/** Finds the arrows between steps. Each is labelled with the transitions by which it leaves its source. */
function findArrows(statechart: Statechart, steps: readonly StatechartState[], owners: Owners): Arrows {
  const arrows: Arrows = new Map()
  for (const source of steps)
    for (const exit of listStepExits(statechart, source, owners)) {
      const trigger = exit.trigger.startsWith('done') ? '' : exit.trigger
      const guard = exit.guard === 'else' && exit.source !== source.path ? undefined : exit.guard
      const label = formatTransitionLabel({ ...exit, trigger, guard }, false)
      // A transient step waits for nothing, even if it raises an event for itself.
      const awaited = source.isTransient ? '' : (exit.replacedTrigger ?? exit.trigger)
      const isCompletion = exit.trigger.startsWith('done') && exit.guard === undefined
      const arrowExit = { label, isCompletion, trigger: awaited, isSidePath: isSideTransition(exit) }
      for (const target of findNextSteps(statechart, owners, exit.targets)) {
        const key = `${getNodeId(source)} > ${getNodeId(target)}`
        if (target !== source) arrows.getOrInsert(key, []).push(arrowExit)
      }
    }
  return arrows
}

/** Errors often share an arrow whose caption is not about them. */
function listMainTriggers(exits: readonly ArrowExit[]): string[] {
  const main = exits.filter(({ isSidePath }) => !isSidePath)
  return (main.length > 0 ? main : exits).map(({ trigger }) => trigger)
}

/** An exit without a label gets one if it shares its arrow, which would otherwise seem to depend on the other labels. */
const listLabels = (arrows: Arrows): (readonly [key: string, labels: string[]])[] =>
  [...arrows].map(([key, exits]) => {
    const labels = new Set(exits.map(({ label }) => label))
    if (labels.size > 1 && labels.delete(''))
      for (const { label, isCompletion } of exits) if (label === '') labels.add(isCompletion ? 'done' : '[else]')
    return [key, [...labels]]
  })

/** Enters some states, and follows transitions as far as the first step on each way. The nearest step comes first. */
function findNextSteps(statechart: Statechart, owners: Owners, entered: readonly string[]) {
  const listSuccessors = (state: StatechartState): readonly string[] => {
    if (state.type === 'parallel') return listChildStates(statechart, state.path).map(({ path }) => path)
    if (state.type === 'compound' || state.type === 'history') return [state.initial ?? state.parent ?? '']
    return listExits(statechart, state).flatMap(({ targets }) => targets)
  }
  const paths = new Set(entered)
  const found = new Set<StatechartState>()
  for (const path of paths) {
    const step = owners.get(path)
    const state = statechart.states.find((each) => each.path === path)
    // The initial child of a compound state may belong to another step.
    if (step !== undefined && state?.type !== 'compound') found.add(step)
    else if (state !== undefined) for (const next of listSuccessors(state)) paths.add(next)
  }
  return [...found]
}

/** Lists the transitions that leave the states of a step. */
function listStepExits(statechart: Statechart, step: StatechartState, owners: Owners): StatechartTransition[] {
  const isOwned = (path = '') => owners.get(path) === step
  const outermost = statechart.states.filter(({ path, parent }) => isOwned(path) && !isOwned(parent))
  const outwards = outermost.flatMap((state) =>
    listExits(statechart, state).filter(({ source }) => isOwned(source) || isWithinState(state.path, source)),
  )
  // A transition can also leave the step for a nested state that belongs to another.
  const own = statechart.transitions.filter(({ source, targets }) => isOwned(source) && !targets.every(isOwned))
  return [...new Set([...outwards, ...own])]
}

/** Lists the transitions that leave a state. Unless it is a decision, that includes those that it inherits. */
function listExits({ transitions }: Statechart, { path, parent, type }: StatechartState): StatechartTransition[] {
  if (type === 'final') return transitions.filter(({ source, trigger }) => source === parent && trigger === 'done')
  const leaving = transitions.filter(({ targets }) => targets.some((target) => !isWithinState(target, path)))
  const own = leaving.filter(({ source }) => isWithinState(source, path))
  const handled = transitions
    .filter(({ source, guard = 'else' }) => source === path && guard === 'else')
    .map(({ trigger }) => trigger)
  if (handled.includes('')) return own
  const inherited = leaving.filter(({ source }) => source !== path && isWithinState(path, source))
  return [...own, ...inherited.filter(({ trigger }) => trigger !== 'done' && !handled.includes(trigger))]
}
