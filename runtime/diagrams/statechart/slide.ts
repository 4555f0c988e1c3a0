/** Reduces a statechart to its main flow: a few steps, and the arrows that lead from one to the next. */
import { DiagramOptionsError } from '../errors.ts'
import {
  formatTransitionLabel,
  isWithinState,
  listChildStates,
  type Statechart,
  type StatechartState,
  type StatechartTransition,
} from './model.ts'
import {
  isReachable,
  resolveFocusState,
  resolveState,
  type StatechartView,
  type StatechartViewNode,
  shorten,
} from './view.ts'

const ERROR_WORDS = /\b(errors?|fail(s|ed|ing|ures?)?|retry\w*|backoff|backing off|lost|timeout)\b/i
const MAX_NAMED_STATES = 6
const MAX_LABELS = 2
const START: StatechartViewNode = { id: 'initial:', kind: 'initial', parent: undefined, title: '', body: [] }

/** The arrows of a slide by their ends, `'SOURCE > TARGET'`, each with its labels. */
type Arrows = Map<string, string[]>

const toWords = (name: string): string =>
  name.replaceAll(/(?<=[a-z])(?=[A-Z])|_/g, ' ').replaceAll(/\b[A-Z][a-z]+/g, (word) => word.toLowerCase())
const isErrorState = ({ name, tags }: StatechartState) => tags.includes('error') || ERROR_WORDS.test(toWords(name))
const isErrorTransition = ({ trigger }: StatechartTransition) => ERROR_WORDS.test(toWords(trigger))
const getNodeId = ({ path }: StatechartState): string => `state:${path}`

/**
 * Returns the view of a slide. The `meta.slide` of the focus can select and name its steps and arrows.
 *
 * @throws {DiagramOptionsError} When the meta names a state or an arrow that the machine lacks, has a text that is
 * not a string, or leaves no step.
 */
export function createSlideView(statechart: Statechart, focusName?: string): StatechartView {
  const focus = resolveFocusState(statechart, focusName)
  const name = [statechart.id, focus.path].filter(Boolean).join(': ')
  const meta = focus.slide ?? {}
  const inner = statechart.states.filter((state) => state !== focus && isWithinState(state.path, focus.path))
  const resolve = (state: string) => resolveState(inner, state.trim(), `meta.slide of ${name} has no state`)
  for (const [key, text] of [...Object.entries(meta.states ?? {}), ...Object.entries(meta.arrows ?? {})])
    if (typeof text !== 'string')
      throw new DiagramOptionsError(
        `meta.slide of ${name} needs a string as the text of "${key}", not ${JSON.stringify(text)}`,
      )
  const steps = meta.states ? Object.keys(meta.states).map(resolve) : listMainStates(statechart, focus)
  const captions = meta.states ? Object.values(meta.states) : steps.map((step) => toWords(step.name))
  const allArrows = findArrows(statechart, steps)
  const selected = Object.entries(meta.arrows ?? {}).flatMap(([chain, label]) => {
    const ids = chain.split('>').map((state) => getNodeId(resolve(state)))
    const keys = ids.slice(1).map((id, i) => `${ids[i]} > ${id}`)
    if (keys.length > 0 && keys.every((key) => allArrows.has(key))) return keys.map((key) => [key, [label]] as const)
    throw new DiagramOptionsError(`meta.slide of ${name} has the arrow "${chain}", but no transitions join these steps`)
  })
  const arrows = meta.arrows ? selected : [...findArrows(omitErrors(statechart, steps), steps)]
  const starts = findNextSteps(statechart, steps, [focus.path]).slice(0, 1)
  const edges = [
    ...starts.map((step) => ({ source: START.id, target: getNodeId(step), labels: [], transitions: [] })),
    ...arrows.map(([key, labels]) => {
      const [source = '', target = ''] = key.split(' > ')
      return { source, target, labels: shorten(labels, MAX_LABELS), transitions: [] }
    }),
  ]
  const shown = steps.filter((step) => meta.states !== undefined || isReachable(edges, START.id, getNodeId(step)))
  if (shown.length === 0) throw new DiagramOptionsError(`the slide of ${name} is empty; set meta.slide.states`)
  const nodes = shown.map((state): StatechartViewNode => {
    const [title = '', ...body] = captions[steps.indexOf(state)]?.split(': ') ?? []
    const kind = state.type === 'final' ? 'final' : 'state'
    return { id: getNodeId(state), kind, parent: undefined, title, body, state }
  })
  return {
    title: meta.title ?? name,
    focus: focus.path,
    isSlide: true,
    nodes: [...nodes, START],
    edges: edges.filter(({ source }) => [START, ...nodes].some(({ id }) => id === source)),
    notes: [{ text: describeHidden(statechart, inner, shown, allArrows.size - arrows.length), transitions: [] }],
  }
}

/** Lists the children of a state. It opens one that holds most of the states, and a parallel state's first region. */
function listMainStates(statechart: Statechart, parent: StatechartState): StatechartState[] {
  const count = (ancestor: StatechartState) =>
    statechart.states.filter(({ path }) => isWithinState(path, ancestor.path)).length
  const isParallel = parent.type === 'parallel'
  return listChildStates(statechart, parent.path)
    .filter((child) => child.type !== 'history' && !isErrorState(child))
    .slice(0, isParallel ? 1 : undefined)
    .flatMap((child) => {
      const isOpened = count(child) > 1 && (isParallel || 2 * count(child) > count(parent))
      return isOpened ? listMainStates(statechart, child) : [child]
    })
}

/** Removes the transitions that an error triggers, and those into an error state that is not a step. */
function omitErrors(statechart: Statechart, steps: readonly StatechartState[]): Statechart {
  const errors = statechart.states.filter(
    (state) => isErrorState(state) && !steps.some(({ path }) => isWithinState(path, state.path)),
  )
  const isError = (target: string) => errors.some(({ path }) => isWithinState(target, path))
  const transitions = statechart.transitions.filter((each) => !isErrorTransition(each) && !each.targets.some(isError))
  return { ...statechart, transitions }
}

/** Finds the arrows between steps. Each is labelled with the transitions by which it leaves its source. */
function findArrows(statechart: Statechart, steps: readonly StatechartState[]): Arrows {
  const arrows: Arrows = new Map()
  for (const source of steps)
    for (const exit of listExits(statechart, source)) {
      const trigger = exit.trigger.startsWith('done') ? '' : exit.trigger
      const guard = exit.guard === 'else' && exit.source !== source.path ? undefined : exit.guard
      const label = formatTransitionLabel({ ...exit, trigger, guard }, false)
      for (const target of findNextSteps(statechart, steps, exit.targets)) {
        const key = `${getNodeId(source)} > ${getNodeId(target)}`
        if (target !== source) arrows.set(key, [...new Set(arrows.get(key)).add(label)])
      }
    }
  return arrows
}

/** Enters some states, and follows transitions as far as the first step on each way. The nearest step comes first. */
function findNextSteps(statechart: Statechart, steps: readonly StatechartState[], entered: readonly string[]) {
  const listSuccessors = (state: StatechartState): readonly string[] => {
    if (state.type === 'parallel') return listChildStates(statechart, state.path).map(({ path }) => path)
    if (state.type === 'compound' || state.type === 'history') return [state.initial ?? state.parent ?? '']
    return listExits(statechart, state).flatMap(({ targets }) => targets)
  }
  const paths = new Set(entered)
  const found = new Set<StatechartState>()
  for (const path of paths) {
    const step = steps.find((each) => isWithinState(path, each.path))
    const state = statechart.states.find((each) => each.path === path)
    if (step !== undefined) found.add(step)
    else if (state !== undefined) for (const next of listSuccessors(state)) paths.add(next)
  }
  return [...found]
}

/** Lists the transitions that leave a state. Only a state that has none of its own takes those of its ancestors. */
function listExits({ transitions }: Statechart, { path, parent, type }: StatechartState): StatechartTransition[] {
  if (type === 'final') return transitions.filter(({ source, trigger }) => source === parent && trigger === 'done')
  const leaving = transitions.filter(({ targets }) => targets.some((target) => !isWithinState(target, path)))
  const own = leaving.filter(({ source }) => isWithinState(source, path))
  if (own.length > 0) return own
  return leaving.filter(({ source, trigger }) => isWithinState(path, source) && trigger !== 'done')
}

function describeHidden(
  { transitions }: Statechart,
  states: readonly StatechartState[],
  steps: readonly StatechartState[],
  arrowCount: number,
): string {
  const hidden = states.filter(({ path }) => !steps.some((step) => isWithinState(step.path, path)))
  const isDecision = ({ path, type }: StatechartState) =>
    type === 'atomic' && transitions.some(({ source, trigger }) => source === path && trigger === '')
  const examples = hidden
    .filter(({ parent }) => ![...hidden, ...steps].some(({ path }) => path === parent))
    .filter((state) => !isDecision(state) && state.name !== 'done')
    .map(({ name }) => toWords(name))
  const names = [...new Set(examples)].slice(0, MAX_NAMED_STATES).join(', ')
  const isUndrawn = ({ source, targets }: StatechartTransition) =>
    steps.some(({ path }) => (path === source ? targets.every((to) => to === path) : isWithinState(path, source)))
  const parts = [
    (hidden.some(isErrorState) || transitions.some(isErrorTransition)) && 'error and retry paths',
    hidden.length > 0 && `${hidden.length} of ${states.length} states${names && `, including ${names}`}`,
    arrowCount > 0 && `${arrowCount} more ${arrowCount === 1 ? 'arrow' : 'arrows'} between steps`,
    transitions.some(isUndrawn) && 'self-loops and shared transitions',
  ]
  return `Hidden: ${parts.filter(Boolean).join('; ') || 'nothing'}.`
}
