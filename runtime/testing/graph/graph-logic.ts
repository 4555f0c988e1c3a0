/** Adapts an explored state graph to the machine and traversal options that `@xstate/graph` expects. */

import type { AnyMachineSnapshot, AnyStateMachine, AnyStateNode, EventObject } from 'xstate'
import { mapValues } from '#actor-model/base/collections'
import { UsageError } from '#actor-model/options/usage-error'
import { formatStateValue } from '#runtime/actor-system/statechart/state-value'
import { withOwnEvents } from '#runtime/actor-system/statechart/xstate-internals'
import { createEventKeys } from './identity.ts'
import type { ModelGraph } from './search.ts'
import { type ModelEvent, type ModelNode, stepMachine, toModelEvent } from './step.ts'
import { summarizeEvent } from './written-events.ts'

/** The type of the event that `@xstate/graph` puts in the first step of each path. */
export const INIT_EVENT = 'xstate.init'

interface Edge {
  readonly key: string
  readonly event: ModelEvent
  readonly step: ModelNode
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
  const { snapshots, vertices, events, eventKeys, getSampleKey } = indexGraph(graph, isRecorded)
  const getVertex = (snapshot: AnyMachineSnapshot): Vertex => {
    const vertex = vertices.get(snapshot)
    if (vertex === undefined)
      throw new UsageError(
        `${machine.id}: this snapshot does not come from this model of the state machine. As the option fromState, pass the state of a step in a path that the same model has generated.`,
      )
    return vertex
  }
  const knownKeys = new Set(eventKeys.values())
  // What a partial event means depends on the state, which `serializeEvent` is not given. An equal copy is unambiguous.
  const getEventKey = (event: EventObject): string => {
    const key = eventKeys.get(event) ?? (isRecorded ? '' : getSampleKey(event))
    return knownKeys.has(key) ? key : rejectForeignEvent(machine, event)
  }
  const logic: AnyStateMachine = Object.assign(Object.create(machine), {
    root: hideTimersAndActors(machine.root),
    getInitialSnapshot: () => snapshots.get(root),
    transition(snapshot: AnyMachineSnapshot | undefined, event: EventObject) {
      if (snapshot === undefined) return undefined
      const edge = getVertex(snapshot).edges.get(getEventKey(event))
      if (edge !== undefined) return snapshots.get(edge.target)
      // `TestModel.getPathsFromEvents` tries each of its events in every state, so a missing edge must not throw.
      // Returning undefined makes it reject a path that takes the step.
      const isIgnored = !isRecorded && !snapshot.can(event)
      return isIgnored ? snapshot : undefined
    },
  })
  const options = {
    input: (root.stimulus.event as ModelEvent)['input'],
    events: (snapshot: AnyMachineSnapshot) => [...getVertex(snapshot).edges.values()].map(({ event }) => event),
    serializeState: (snapshot: AnyMachineSnapshot) => getVertex(snapshot).key,
    serializeEvent: (event: EventObject) => (event.type === INIT_EVENT ? JSON.stringify(event) : getEventKey(event)),
  }
  /** Returns the node at which a step of a path ends, unless that is the root or the step has no snapshot of the model. */
  const findNode = ({ state }: { readonly state?: AnyMachineSnapshot }): ModelNode | undefined => {
    const node = state && vertices.get(state)?.node
    return node === root ? undefined : node
  }
  /** Returns the snapshot and the event of a node. Within the graph, they are the objects that `logic` accepts. */
  const toStep = (node: ModelNode) => ({
    state: snapshots.get(node) ?? node.snapshot,
    event: events.get(node) ?? toModelEvent(node.stimulus),
  })
  /** Returns the steps that the search has computed for these events, or undefined if an event leaves the graph. */
  const findSteps = (path: readonly EventObject[]): ModelNode[] | undefined => {
    const steps = [root]
    let node = root
    for (const event of path) {
      const edge = getVertex(snapshots.get(node) as AnyMachineSnapshot).edges.get(eventKeys.get(event) ?? '')
      if (edge !== undefined) {
        steps.push(edge.step)
        node = edge.target
        continue
      }
      // An event that the machine ignores has no edge, and the path goes on from the same node.
      if (event.type === INIT_EVENT || stepMachine(machine, node, { event }).transitions.length > 0) return undefined
    }
    return steps
  }
  // Hiding `__xstatenode` makes `getPathsFromEvents` compare snapshots by their JSON, which is short for a recorded
  // snapshot, and accept an undefined one.
  return { logic: hideKey(logic, '__xstatenode'), options, root, findNode, findSteps, toStep }
}

function rejectForeignEvent({ id }: AnyStateMachine, event: EventObject): never {
  throw new UsageError(
    `${id}: the event ${summarizeEvent(event)} was not taken from this model. ` +
      'To follow hand-written events, use model.getPathsFromEvents(events). ' +
      'To traverse the model, pass its options, as in getShortestPaths(model.logic, model.options).',
  )
}

/** Gives each node of a graph its own snapshot object, and each edge its event and a key. */
export function indexGraph(graph: ModelGraph, isRecorded: boolean) {
  const snapshots = new Map<ModelNode, AnyMachineSnapshot>()
  const vertices = new Map<AnyMachineSnapshot, Vertex>()
  const events = new Map<ModelNode, ModelEvent>()
  const eventKeys = new Map<EventObject, string>()
  const getSampleKey = createEventKeys()
  for (const [node, outgoing] of graph) {
    const edges = outgoing.map(({ step, target }): Edge => {
      const event = toModelEvent(step.stimulus)
      // Recorded payloads can contain whole caches, so they are numbered instead of serialized.
      const key = isRecorded ? `${event.type} #${eventKeys.size}` : getSampleKey(event)
      events.set(step, event)
      eventKeys.set(event, key)
      return { key, event, step, target }
    })
    // `createTestModel` makes up an event for each type that a snapshot lists and `options.events` lacks, and drops the
    // other types. The copy also separates nodes that differ only in pending timers, which can share a snapshot.
    const copy = withOwnEvents(
      node.snapshot,
      edges.map(({ event }) => event.type),
    )
    const number = vertices.size
    const snapshot = isRecorded ? withTestName(copy, () => formatTestName(node, number)) : copy
    snapshots.set(node, snapshot)
    const key = `${formatStateValue(snapshot.value)} #${number}`
    vertices.set(snapshot, { key, node, edges: new Map(edges.map((edge) => [edge.key, edge])) })
  }
  return { snapshots, vertices, events, eventKeys, getSampleKey }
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
