/** Adapts an explored state graph to the machine and traversal options that `@xstate/graph` expects. */

import {
  type AnyMachineSnapshot,
  type AnyStateMachine,
  type AnyStateNode,
  createMachine,
  type EventObject,
} from 'xstate'
import { deepEqual } from '#base/collections/equality'
import { ACTOR_START_EVENT } from '#runtime/actor-system/trace'
import { mapValues } from '#runtime/base/collections'
import { UsageError } from '#runtime/base/options/usage-error'
import { formatStateValue } from '#runtime/statechart/state-value'
import { getActiveStates, withActiveStates } from '#runtime/statechart/xstate-internals'
import { createEventKeys } from './identity.ts'
import type { ModelGraph } from './search.ts'
import { type ModelEvent, type ModelNode, toModelEvent } from './step.ts'
import { hasFields, summarizeEvent } from './written-events.ts'

interface Edge {
  readonly key: string
  readonly event: ModelEvent
  readonly target: ModelNode
}
interface Vertex {
  readonly key: string
  readonly node: ModelNode
  readonly edges: ReadonlyMap<string, Edge>
}

export function createGraphLogic(machine: AnyStateMachine, graph: ModelGraph) {
  const [root] = [...graph.keys()] as [ModelNode]
  const isRecorded = root.stimulus.delivery !== undefined
  let lastStringified: ModelNode | undefined
  const { snapshots, vertices, eventKeys, getEventKey } = indexGraph(graph, isRecorded, (node) => {
    lastStringified = node
  })
  const allEdges = [...vertices.values()].flatMap(({ edges }) => [...edges.values()])
  const knownEvents = new Set(allEdges.map(({ key }) => key))
  const isHandWritten = (event: EventObject): boolean => isRecorded && !eventKeys.has(event)
  const getVertex = (snapshot: AnyMachineSnapshot): Vertex => {
    const vertex = vertices.get(snapshot)
    if (vertex === undefined)
      throw new UsageError(
        `${machine.id}: the snapshot is not part of this model; take fromState from one of its paths`,
      )
    return vertex
  }
  // `getPathsFromEvents` passes no state to `serializeEvent`, so remember the state that was serialized last.
  let current: Vertex | undefined
  let lastTried: EventObject | undefined
  const logic: AnyStateMachine = Object.assign(Object.create(machine), {
    root: hideTimersAndActors(machine.root),
    getInitialSnapshot() {
      current = undefined
      lastStringified = undefined
      return snapshots.get(root)
    },
    transition(snapshot: AnyMachineSnapshot | undefined, event: EventObject) {
      if (snapshot === undefined) return undefined
      const vertex = getVertex(snapshot)
      const lacksOptions = isHandWritten(event) && current !== vertex
      // Only `getPathsFromEvents` can do without the options. It is the one function that stringifies whole snapshots.
      if (lacksOptions && lastStringified !== vertex.node) rejectMissingOptions(machine)
      lastTried = event
      const edge = isHandWritten(event) ? findHandWrittenEdge(vertex, event) : vertex.edges.get(getEventKey(event))
      if (edge !== undefined) return snapshots.get(edge.target)
      // `TestModel.getPathsFromEvents` ignores the traversal options. Returning undefined makes it reject the step.
      if (lacksOptions) return undefined
      if (Object.keys(event).length === 1 || knownEvents.has(getEventKey(event))) return snapshot
      if (isRecorded && allEdges.some((other) => hasFields(other.event, event))) return snapshot
      throw new UsageError(
        `${machine.id}: this "${event.type}" event is not part of the model; pass it to createMachineModel in "events"`,
      )
    },
  })
  const options = {
    input: (root.stimulus.event as ModelEvent)['input'],
    events: (snapshot: AnyMachineSnapshot) => [...getVertex(snapshot).edges.values()].map(({ event }) => event),
    serializeState(snapshot: AnyMachineSnapshot, ...eventAndSource: unknown[]) {
      // Only a traversal passes the event and the previous snapshot; formatting a failed test does not.
      current = eventAndSource.length === 2 ? getVertex(snapshot) : undefined
      return getVertex(snapshot).key
    },
    serializeEvent(event: EventObject) {
      const wasTried = event === lastTried
      lastTried = undefined
      if (wasTried || current === undefined || !isHandWritten(event)) return getEventKey(event)
      return (findHandWrittenEdge(current, event) ?? rejectHandWrittenEvent(machine, current, event)).key
    },
  }
  /** Returns the node at which a step of a path ends, unless that is the root or the step has no snapshot of the model. */
  const findNode = ({ state }: { readonly state?: AnyMachineSnapshot }): ModelNode | undefined => {
    const node = state && vertices.get(state)?.node
    return node === root ? undefined : node
  }
  // Hiding `__xstatenode` makes `getPathsFromEvents` compare snapshots by name instead of by their large contexts.
  return { logic: isRecorded ? hideKey(logic, '__xstatenode') : logic, options, root, findNode }
}

function rejectMissingOptions({ id }: AnyStateMachine): never {
  throw new UsageError(
    `${id}: the recorded events are in model.options. Pass them too, as in getShortestPaths(model.logic, model.options).`,
  )
}

function indexGraph(graph: ModelGraph, isRecorded: boolean, onStringify: (node: ModelNode) => void) {
  const snapshots = new Map<ModelNode, AnyMachineSnapshot>()
  const vertices = new Map<AnyMachineSnapshot, Vertex>()
  // Recorded payloads can contain whole caches, so they are numbered instead of serialized.
  const eventKeys = new Map<EventObject, string>()
  const getSampleKey = createEventKeys()
  const getEventKey = (event: EventObject): string => eventKeys.get(event) ?? getSampleKey(event)
  for (const [node, outgoing] of graph) {
    const edges = outgoing.map(({ step: { stimulus }, target }): Edge => {
      const event = toModelEvent(stimulus)
      if (isRecorded) eventKeys.set(event, `${event.type} #${eventKeys.size}`)
      return { key: getEventKey(event), event, target }
    })
    // Nodes that differ only in pending timers can share a snapshot, so each gets a copy.
    const startStates = outgoing.some(({ step }) => step.parent === undefined) ? [createStartState()] : []
    const copy = withActiveStates(node.snapshot, [...getActiveStates(node.snapshot), ...startStates])
    const number = vertices.size
    const getName = (): string => {
      onStringify(node)
      return formatTestName(node, number)
    }
    const snapshot = isRecorded ? withTestName(copy, getName) : copy
    snapshots.set(node, snapshot)
    const key = `${formatStateValue(snapshot.value)} #${number}`
    vertices.set(snapshot, { key, node, edges: new Map(edges.map((edge) => [edge.key, edge])) })
  }
  return { snapshots, vertices, eventKeys, getEventKey }
}

/** Finds the edge that matches a hand-written event. The graph is a tree, so each target node stores its event. */
function findHandWrittenEdge({ edges }: Vertex, written: EventObject): Edge | undefined {
  const all = [...edges.values()]
  const exact = all.find(({ target }) => deepEqual(target.stimulus.written, written))
  return exact ?? all.find(({ event }) => hasFields(event, written))
}

function rejectHandWrittenEvent({ id }: AnyStateMachine, { node, edges }: Vertex, written: EventObject): never {
  const known = [...new Set([...edges.values()].map(({ event }) => summarizeEvent(event)))].join(', ') || 'none'
  throw new UsageError(
    `${id}: event ${node.depth + 1}, ${summarizeEvent(written)}, is not in the model after ` +
      `${formatStateValue(node.snapshot.value)}; it has ${known}. Pass the sequence to createMachineModel in "paths".`,
  )
}

const MAX_EVENTS_IN_TEST_NAME = 3
const MAX_STATE_NAME_LENGTH = 120

/** Returns the test name for the path to a node. `number` keeps the names of similar paths unique. */
function formatTestName(node: ModelNode, number: number): string {
  const events: string[] = []
  for (
    let step: ModelNode | undefined = node;
    step?.depth && events.length < MAX_EVENTS_IN_TEST_NAME;
    step = step.parent
  )
    events.unshift(summarizeEvent(step.stimulus.event).replace(/^xstate\.after\.([^.]+)\..*/, 'after $1'))
  if (node.depth > events.length) events.unshift(`${node.depth - events.length} earlier`)
  const state = formatStateValue(node.snapshot.value)
  const shown = state.length > MAX_STATE_NAME_LENGTH ? `${state.slice(0, MAX_STATE_NAME_LENGTH)}…` : state
  return `#${number} reaches ${shown}: ${events.join(' → ') || 'start'}`
}

/**
 * Makes `createTestModel`, which has no option for names, use `getName` for a path. If the last snapshot has no `machine`
 * property, `createTestModel` uses the snapshot's JSON as the name, so this hides that property and overrides `toJSON`.
 */
const withTestName = (snapshot: AnyMachineSnapshot, getName: () => string): AnyMachineSnapshot =>
  hideKey({ ...snapshot, toJSON: getName }, 'machine')

/** Hides a property from the `in` operator. It can still be read. */
const hideKey = <T extends object>(object: T, hidden: string): T =>
  new Proxy(object, { has: (target, key) => key !== hidden && key in target })

/** Creates a dummy state that handles the start event, so that a path can restart the machine with another input. */
const createStartState = (): AnyStateNode => createMachine({ on: { [ACTOR_START_EVENT]: { actions: 'start' } } }).root

/** Hides delays and invocations, which `createTestModel` rejects. Their events remain as ordinary transitions. */
const hideTimersAndActors = (state: AnyStateNode): AnyStateNode =>
  Object.create(
    state,
    Object.getOwnPropertyDescriptors({
      after: [],
      invoke: [],
      entry: [],
      exit: [],
      transitions: new Map(
        [...state.transitions].map(([type, list]) => [
          type,
          list.map((transition) => ({ ...transition, actions: [] })),
        ]),
      ),
      states: mapValues(state.states, (child) => hideTimersAndActors(child)),
    }),
  )
