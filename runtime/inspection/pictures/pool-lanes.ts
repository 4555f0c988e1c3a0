/** The instances of each node pool over time, from which a timeline plots the pool's size. */
import type { TimelineLane, TimelineSegment } from '#runtime/diagrams/timeline/types'
import { type ClusterTrace, findAtStep, type TracedNodePool } from '../trace/trace.ts'
import { type LaneState, listNodeLanes, toSegments } from './object-lanes.ts'

export interface PoolLanes {
  /** The pool's name, with its limits if it is autoscaled. */
  readonly label: string
  /** One for each instance, from its order to its deletion. */
  readonly lanes: readonly TimelineLane[]
}

const LAUNCHING: LaneState = { label: 'Launching', tone: 'starting' }

/** Lists every pool if one of them is autoscaled or changes its size, and otherwise none. */
export function listPoolLanes(trace: ClusterTrace): PoolLanes[] {
  const pools = trace.topologies[0]?.pools ?? []
  const hasInitialSize = ({ hosts }: TracedNodePool, i: number): boolean => hosts.length === pools[i]?.hosts.length
  const isConstant = trace.topologies.every((topology) => topology.pools?.every(hasInitialSize) ?? true)
  if (isConstant && pools.every(({ limits }) => limits === undefined)) return []
  const nodes = new Map(listNodeLanes(trace).map(({ label, segments }) => [label, segments]))
  return pools.map(({ name, limits }, i) => {
    const memberships = trace.topologies.map(({ step, pools: all }) => ({ step, hosts: all?.[i]?.hosts ?? [] }))
    const names = new Set(memberships.flatMap(({ hosts }) => hosts))
    const lanes = [...names].map((host) => {
      const present = memberships.map(({ hosts }) => hosts.includes(host))
      const first = memberships[present.indexOf(true)]?.step ?? 0
      const end = memberships[present.lastIndexOf(true) + 1]?.step ?? Infinity
      return { label: host, segments: listInstanceSegments(trace, nodes.get(host) ?? [], first, end) }
    })
    return { label: limits ? `${name} (${limits.minSize} to ${limits.maxSize})` : name, lanes }
  })
}

/** An instance that is added counts as launching until its Node is first Ready, and then has the states of that Node. */
function listInstanceSegments(
  trace: ClusterTrace,
  node: readonly TimelineSegment[],
  first: number,
  end: number,
): TimelineSegment[] {
  const readyStep = first === 0 ? 0 : (node.find(({ tone }) => tone === 'healthy')?.step ?? Infinity)
  const steps = [first, ...node.map(({ step }) => step).filter((step) => step > first && step < end)]
  const states = steps.map(
    (step) => [step, step < readyStep ? LAUNCHING : (findAtStep(node, step) ?? LAUNCHING)] as const,
  )
  return toSegments(trace, end === Infinity ? states : [...states, [end, undefined]])
}
