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

/** Names the state of an actor in the words of its chart: by the active box of its main flow, if it has one. */
export function getStateLabel(trace: ClusterTrace, actor: number, step: number): string {
  const { machine = '' } = trace.actors[actor] ?? {}
  const statechart = trace.statecharts.get(machine)
  const states = trace.getStates(actor, step)
  const heading = statechart && states.map((path) => getFlowHeadings(statechart).get(path)).find(Boolean)
  const region = machine === 'etcd' && states.some((path) => isWithinState(path, 'serving')) ? 'serving.role' : ''
  return heading ?? (nameState(trace, actor, step, region) || 'running')
}
