/** Short names for the states of an actor. */
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { findMainFlow } from '#runtime/diagrams/statechart/fit'
import { isWithinState, type Statechart } from '#runtime/diagrams/statechart/model'
import type { ClusterTrace } from './trace.ts'

/** Names the outermost active state within `region` that is neither parallel nor a region, as those are always active. */
export function nameState(trace: ClusterTrace, actor: number, step: number, region: string): string {
  const { states = [] } = trace.statecharts.get(trace.actors[actor]?.machine ?? '') ?? {}
  const leaf = trace.getStates(actor, step).find((path) => isWithinState(path, region))
  if (leaf === undefined) return 'inactive'
  const chain = states.filter(({ path }) => isWithinState(leaf, path) && isWithinState(path, region))
  return chain.find(({ type }, i) => type !== 'parallel' && chain[i - 1]?.type === 'compound')?.name ?? leaf
}

/** Maps each state of a main flow to the heading of its box. */
const getFlowHeadings = memoizeByIdentity((statechart: Statechart) => {
  const { nodes = [] } = findMainFlow(statechart, '') ?? {}
  return new Map(nodes.flatMap(({ title, ownedStates = [] }) => ownedStates.map((path) => [path, title] as const)))
})

export function hasMainFlow(trace: ClusterTrace, machine: string): boolean {
  const statechart = trace.statecharts.get(machine)
  return statechart !== undefined && getFlowHeadings(statechart).size > 0
}

/** Names the state of an actor in the words of its chart: by the active box of its main flow, if it has one. */
export function getStateLabel(trace: ClusterTrace, actor: number, step: number): string {
  const { machine = '' } = trace.actors[actor] ?? {}
  const statechart = trace.statecharts.get(machine)
  const states = trace.getStates(actor, step)
  const heading = statechart && states.map((path) => getFlowHeadings(statechart).get(path)).find(Boolean)
  return heading ?? nameMainState(trace, actor, step)
}

function nameMainState(trace: ClusterTrace, actor: number, step: number): string {
  const isServing = trace.getStates(actor, step).some((path) => isWithinState(path, 'serving'))
  const region = trace.actors[actor]?.machine === 'etcd' && isServing ? 'serving.role' : ''
  return nameState(trace, actor, step, region) || 'running'
}

/** Names the state of an actor in lower-case words, such as `waiting for caches`. */
export function getStateWords(trace: ClusterTrace, actor: number, step: number): string {
  const name = nameMainState(trace, actor, step)
  return name
    .replaceAll(/(?<=[a-z])(?=[A-Z])/g, ' ')
    .toLowerCase()
    .replace(/^pre /, 'pre-')
}
