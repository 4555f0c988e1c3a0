/** The types and helpers that enumerated, random and user-supplied model paths share. */
import type { AnyMachineSnapshot, EventObject } from 'xstate'
import { formatStatePath } from '#runtime/coverage'
import { formatStateValue } from '#runtime/inspect/state'
import type { ModelCoverage } from '../graph/coverage.ts'
import { formatValue } from '../graph/identity.ts'
import type { DrawnEvent } from './payloads.ts'

/** An event to try as the next step of a path. */
export interface EventChoice {
  /** Identifies the event, with its payload, as text. */
  readonly key: string
  /** Set if a fast-check arbitrary has generated the payload. */
  readonly drawn?: DrawnEvent | undefined
}

/** An event, and the snapshot to which it leads. */
export interface ModelEdge extends EventChoice {
  readonly event: EventObject
  readonly state: AnyMachineSnapshot
  /** Set if the event takes no transition, because a guard refuses it or no active state handles it. */
  readonly isIgnored?: boolean
}

/** A step in the tree of paths. Paths with a common prefix share its steps. */
export interface PlannedStep extends ModelEdge {
  readonly next: Map<string, PlannedStep>
}
/** A path through the model. Its first step is the state in which the model starts. */
export type PlannedPath = readonly PlannedStep[]

export interface PathSource {
  /** The paths that are not a prefix of another, shortest first. */
  readonly paths: readonly PlannedPath[]
  /** The types of the events that the model is known to take. */
  readonly takenEvents: ReadonlySet<string>
  /** Whether a limit such as `maxDepth` has left some of the model's snapshots unexplored. */
  readonly isBounded: boolean
  /** Returns the edge for an event, or undefined if the model does not accept the event in the state of `from`. */
  findEdge(from: ModelEdge, choice: EventChoice): ModelEdge | undefined
  /** Lists events with which the shrinker can look for a shorter path. Absent if all paths were enumerated. */
  listChoices?(from: ModelEdge): readonly EventChoice[]
  /** Lists the edges that a user may choose besides the planned ones and those of `listChoices`. */
  listEdges?(from: ModelEdge): readonly ModelEdge[]
  getCoverage(paths: readonly PlannedPath[]): ModelCoverage
}

/** Merges paths into a tree, and returns those that are not a prefix of another, shortest first. */
export function mergePrefixes(paths: readonly (readonly ModelEdge[])[]): PlannedPath[] {
  const roots = new Map<string, PlannedStep>()
  const pathsByEnd = new Map<PlannedStep['next'], PlannedPath>()
  for (const edges of paths) {
    let siblings = roots
    const path = edges.map((edge) => {
      const step = siblings.get(edge.key) ?? { ...edge, next: new Map() }
      siblings.set(edge.key, step)
      siblings = step.next
      return step
    })
    pathsByEnd.set(siblings, path)
  }
  return [...pathsByEnd].flatMap(([next, path]) => (next.size === 0 ? [path] : [])).sort((a, b) => a.length - b.length)
}

/** Returns the step that an event leads to, planned or not, or undefined if the model does not accept the event. */
export function takeEvent(source: PathSource, from: PlannedStep, choice: EventChoice): PlannedStep | undefined {
  const planned = from.next.get(choice.key)
  if (planned !== undefined) return planned
  const edge = source.findEdge(from, choice)
  return edge && { ...edge, next: new Map() }
}

/** Builds the path that these events take from the start. Events that the model does not accept are skipped. */
export function followEvents(source: PathSource, choices: readonly EventChoice[]): PlannedPath {
  const path = (source.paths[0] as PlannedPath).slice(0, 1)
  for (const choice of choices) {
    const step = takeEvent(source, path.at(-1) as PlannedStep, choice)
    if (step !== undefined) path.push(step)
  }
  return path
}

/** Lists the keys of a test's `states` and `assertions` that apply: each active state's path, and then `*`. */
export const listActiveKeys = ({ _nodes }: AnyMachineSnapshot): string[] => [
  ..._nodes
    .filter(({ parent }) => parent)
    .sort((a, b) => a.order - b.order)
    .map(formatStatePath),
  '*',
]

/** Whether the event is that of an `after` transition. */
export const isTimerEvent = ({ type }: EventObject): boolean => type.startsWith('xstate.after.')

/** Lists the event keys of a path, from which `followEvents` can rebuild the path. */
export const listEventKeys = (path: readonly ModelEdge[]): string[] => path.slice(1).map(({ key }) => key)

export const getPathKey = (path: readonly ModelEdge[]): string => listEventKeys(path).join('\n')

/** Formats an event as its type and payload. A payload recorded from a cluster run is too large, and is omitted. */
export const formatModelEvent = ({ type, ...payload }: EventObject): string =>
  Object.keys(payload).length === 0 || '$delivery' in payload ? type : `${type} ${formatValue(payload)}`

/** Formats a snapshot as `"open" with {"count":1}`, or as `the context {"count":1}` if the machine has no states. */
export function formatSnapshot({ value, context }: AnyMachineSnapshot): string {
  const state = formatStateValue(value)
  if (state === '') return `the context ${formatValue(context)}`
  const hasContext = Object.keys(context ?? {}).length > 0
  return `"${state}"${hasContext ? ` with ${formatValue(context)}` : ''}`
}

export const formatPath = (path: PlannedPath): string =>
  path
    .slice(1)
    .map(({ event }) => formatModelEvent(event))
    .join(' → ') || 'initial state'
