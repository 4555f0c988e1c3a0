/** Generates the paths of a finite model with `@xstate/graph`. */
import { getAdjacencyMap, getShortestPaths, getSimplePaths } from '@xstate/graph'
import type { AnyMachineSnapshot, AnyStateMachine } from 'xstate'
import type { MachineModel } from '../graph/machine-model.ts'
import { type ModelEdge, mergePrefixes, type PathSource } from './path.ts'

type Step = Pick<ModelEdge, 'event' | 'state'>

export function enumeratePaths(
  model: MachineModel<AnyStateMachine>,
  kind: 'transitions' | 'shortest' | 'simple',
  toState: (snapshot: AnyMachineSnapshot) => boolean,
): PathSource {
  const { logic, options } = model
  const toEdge = ({ event, state }: Step): ModelEdge => ({
    key: options.serializeEvent(event),
    event,
    state,
  })
  const adjacency = Object.values(getAdjacencyMap(logic, options))
  const edges = new Map(
    adjacency.map(({ state, transitions }) => [state, Object.values<Step>(transitions).map(toEdge)]),
  )
  const paths = (kind === 'simple' ? getSimplePaths : getShortestPaths)(logic, options).flatMap(({ state, steps }) => {
    const path = steps.map(toEdge)
    const extensions = kind === 'transitions' ? (edges.get(state) ?? []) : []
    return [path, ...extensions.map((edge) => [...path, edge])]
  })
  return {
    paths: mergePrefixes(paths.filter((path) => toState((path.at(-1) as ModelEdge).state))),
    takenEvents: new Set([...edges.values()].flat().map(({ event }) => event.type)),
    isBounded: !model.complete,
    findEdge: ({ state }, choice) => edges.get(state)?.find(({ key }) => key === choice.key),
    listEdges: ({ state }) => edges.get(state) ?? [],
    getCoverage: (covered) => model.getCoverage(covered.map((steps) => ({ steps }))),
  }
}
