/**
 * A coverage-guided search for machines whose context is too large to enumerate, such as the kubelet's.
 * `createMachineModel` turns the result into paths for model-based tests.
 *
 * `add` replays histories, which are the events that the machine's actors have received in a simulated cluster. It
 * keeps the shortest known path to each state and transition, and tries other events at the end of each such path. For
 * example, a history has a 404 only as the response to its tenth read of a pod. Trying that response at the first read
 * gives a shorter path to the same transition. `searchPairs` then does the same for pairs of parallel states.
 *
 * - A `ModelNode` is a snapshot together with the event that has led to it. A variable named `step` holds the node that
 *   follows another.
 * - A `Stimulus` is an event to send, with its time and sender (`delivery`). If the machine was waiting for the event,
 *   `cause` is the key in `node.pending`: `timer:KEY`, `synced:KEY` for a disk, or `channel:NAME` for a request.
 * - A sample is a recorded stimulus that is tried again elsewhere. Its kind says where it fits, and is no Kubernetes
 *   kind: see `getRequestKind` and `getMessageKind`.
 */
import type { EventObject } from 'xstate'
import { listStateNodes } from '#runtime/actor-system/statechart/coverage'
import { getActiveStates } from '#runtime/actor-system/statechart/xstate-internals'
import type { RunSamples } from './record.ts'
import {
  listEventsWithoutPayload,
  listRuntimeStimuli,
  type ModelGraph,
  type SearchSettings,
  tryStep,
} from './search.ts'
import { listHandledEventTypes, type ModelEvent, type ModelNode, type Stimulus, stepMachine } from './step.ts'

const MAX_SAMPLES_PER_KIND = 8
/** The number of steps after which the search for pairs of parallel states ends. */
const MAX_PAIR_STEPS = 2_000

export class GuidedSearch {
  private readonly settings: SearchSettings
  private readonly triesEventsWithoutPayload: boolean
  /** The end of the shortest known path, by state node or transition definition. */
  private readonly shortest = new Map<object, ModelNode>()
  /** The end of the shortest known path, by pair of states that are active together. */
  private readonly shortestToPair = new Map<string, ModelNode>()
  private readonly expanded = new WeakSet<ModelNode>()
  /**
   * Recorded events, grouped by kind. Responses are grouped by the kind of their request, and other messages by
   * receiver and event type. Each group keeps the latest event for each transition.
   */
  private readonly samples = new Map<string, Map<object | undefined, Stimulus>>()
  /** The error responses that any machine has received. Each is tried for every request of the same protocol. */
  private readonly failures = new Map<string, EventObject>()

  constructor(settings: SearchSettings, triesEventsWithoutPayload: boolean) {
    this.settings = settings
    this.triesEventsWithoutPayload = triesEventsWithoutPayload
  }

  get hasStarted(): boolean {
    return this.shortest.size > 0
  }

  get hasReachedAllStates(): boolean {
    return listStateNodes(this.settings.machine).every((state) => this.shortest.has(state))
  }

  /** Continues the search with the samples of another run. */
  add({ histories, failures }: RunSamples): void {
    for (const [kind, event] of failures) this.failures.set(kind, event)
    for (const history of histories.get(this.settings.machine.config) ?? []) this.replay(history)
    for (const step of this.expand(this.shortest, this.expanded)) this.keepIfShorter(step)
  }

  /**
   * Searches for short paths to pairs of parallel states. Call this after the last run, so that it has all samples and
   * cannot divert the search for single states.
   */
  searchPairs(): void {
    for (const node of new Set(this.shortest.values())) this.keepPairsIfShorter(node)
    let steps = 0
    for (const step of this.expand(this.shortestToPair, new WeakSet())) {
      this.keepIfShorter(step)
      this.keepPairsIfShorter(step)
      if (++steps === MAX_PAIR_STEPS) return
    }
  }

  /** Returns the shortest paths as a tree. Each alternative machine input branches from the root. */
  toGraph(): ModelGraph {
    const root = this.shortest.get(this.settings.machine.root) as ModelNode
    const graph: ModelGraph = new Map([[root, []]])
    // Pairs come last, so that they take no room from a state or a transition.
    for (const end of [...sortByDepth(this.shortest), ...sortByDepth(this.shortestToPair)]) {
      const missing: ModelNode[] = []
      for (let node = end; !graph.has(node); node = node.parent ?? root) missing.push(node)
      if (graph.size + missing.length > this.settings.maxStates) {
        this.settings.log.limits.add('maxStates')
        continue
      }
      // An edge's `target` differs from its `step` only if it leads to a node that is known already. A tree has no such
      // edge.
      for (const step of missing.reverse())
        graph
          .set(step, [])
          .get(step.parent ?? root)
          ?.push({ step, target: step })
    }
    return graph
  }

  /** Yields the steps from the end of each path, shortest first, including the paths that are added meanwhile. */
  private *expand(ends: PathEnds, expanded: WeakSet<ModelNode>): Generator<ModelNode> {
    for (let node = findUnexpanded(ends, expanded); node !== undefined; node = findUnexpanded(ends, expanded)) {
      expanded.add(node)
      if (!this.canExtend(node)) continue
      for (const stimulus of this.listStimuli(node)) {
        const step = tryStep(this.settings, node, stimulus)
        if (step !== undefined) yield step
      }
    }
  }

  private canExtend({ depth, snapshot }: ModelNode): boolean {
    if (snapshot.status !== 'active') return false
    if (depth < this.settings.maxDepth) return true
    this.settings.log.limits.add('maxDepth')
    return false
  }

  private keepIfShorter(node: ModelNode): void {
    for (const goal of [...node.states, ...node.transitions])
      if (node.depth < (this.shortest.get(goal)?.depth ?? Infinity)) this.shortest.set(goal, node)
  }

  private keepPairsIfShorter(node: ModelNode): void {
    for (const pair of listStatePairs(node))
      if (node.depth < (this.shortestToPair.get(pair)?.depth ?? Infinity)) this.shortestToPair.set(pair, node)
  }

  private replay([start, ...stimuli]: readonly Stimulus[]): void {
    // The first history's start is the root. A later one may have another input, and becomes a child of that root.
    let node = { ...stepMachine(this.settings.machine, undefined, start as Stimulus), depth: this.hasStarted ? 1 : 0 }
    this.settings.log.addStep(node)
    this.keepIfShorter(node)
    for (const stimulus of stimuli) {
      const { cause, event } = stimulus
      if (!this.canExtend(node)) return
      // Stop at a response to a request that was never sent, as happens if the user has replaced guards or actions.
      if (cause?.startsWith('channel:') && !node.pending.has(cause)) return
      const step = tryStep(this.settings, node, stimulus)
      if (step === undefined) return
      if (step.transitions.length === 0) {
        // An ignored event is left out of the path. A timer or a response stays in it, because it may end an entry of
        // `pending`.
        node = cause === undefined ? node : step
        continue
      }
      const kind = cause === undefined ? getMessageKind(node, event.type) : getRequestKind(node, cause)
      if (kind !== undefined) this.addSample(kind, step)
      this.keepIfShorter(step)
      node = step
    }
  }

  private addSample(kind: string, { transitions, stimulus }: ModelNode): void {
    const samples = this.samples.get(kind) ?? new Map<object | undefined, Stimulus>()
    this.samples.set(kind, samples.set(transitions.at(-1), stimulus))
  }

  private getSamples(kind: string): Stimulus[] {
    return [...(this.samples.get(kind)?.values() ?? [])].slice(-MAX_SAMPLES_PER_KIND)
  }

  /**
   * Lists the events to try at a node: its timers, disk syncs and broken connections, then responses to its open
   * requests, recorded messages, the user's events, and events without a payload.
   */
  listStimuli(node: ModelNode, userEvents = this.settings.events(node.snapshot)): Stimulus[] {
    const {
      snapshot,
      pending,
      stimulus: { delivery: last },
    } = node
    // A sample keeps its sender, the `call` ID under which it is answered, and its time, unless the path is already
    // later. The receiver and the seed are the path's own. Only a response has a `channel`, and only a start has a
    // `disk`.
    const redeliver = (sample: Stimulus, changes = {}): Stimulus => {
      const { from = '', call = 0, at = 0 } = sample.delivery ?? {}
      return {
        ...sample,
        delivery: last && { ...last, from, call, at: Math.max(at, last.at), channel: '', disk: undefined, ...changes },
      }
    }
    const stimuli = listRuntimeStimuli(node)
    for (const [cause, { effect }] of pending) {
      if (effect.do !== 'call' && effect.do !== 'stream') continue
      const failures = [...this.failures.values()].filter((event) => getProtocol(event) === getProtocol(effect.event))
      // A response arrives at once, on the channel of this request.
      for (const sample of [
        ...this.getSamples(getRequestKind(node, cause) ?? ''),
        ...failures.map((event) => ({ event })),
      ])
        stimuli.push(redeliver({ ...sample, cause }, { channel: effect.channel, from: effect.to, at: last?.at }))
    }
    for (const type of listHandledEventTypes(snapshot))
      stimuli.push(...this.getSamples(getMessageKind(node, type)).map((sample) => redeliver(sample)))
    stimuli.push(...userEvents.map((event) => redeliver({ event })))
    const bareEvents = this.triesEventsWithoutPayload
      ? listEventsWithoutPayload(
          snapshot,
          stimuli.map(({ event }) => event),
        )
      : []
    return [...stimuli, ...bareEvents.map((event) => redeliver({ event }))]
  }
}

type PathEnds = ReadonlyMap<unknown, ModelNode>

const sortByDepth = (ends: PathEnds): ModelNode[] => [...ends.values()].sort((a, b) => a.depth - b.depth)

function findUnexpanded(ends: PathEnds, expanded: WeakSet<ModelNode>): ModelNode | undefined {
  let best: ModelNode | undefined
  for (const node of ends.values()) if (node.depth < (best?.depth ?? Infinity) && !expanded.has(node)) best = node
  return best
}

/** Returns a key for each pair of active states without children. Two such states are always in parallel regions. */
function listStatePairs({ snapshot }: ModelNode): string[] {
  const leaves = getActiveStates(snapshot).filter(({ type }) => type === 'atomic' || type === 'final')
  const ids = leaves.map(({ id }) => id).sort()
  return ids.flatMap((first, index) => ids.slice(index + 1).map((second) => `${first} ${second}`))
}

/** Returns `api` for both `api.request` and `api.response`. */
const getProtocol = ({ type }: EventObject): string | undefined => type.split('.')[0]

/** Returns a key that is equal for events of one type to one actor. */
const getMessageKind = ({ stimulus }: ModelNode, type: string): string => `${stimulus.delivery?.self} ${type}`

/** Returns a key that is equal for requests whose responses have the same shape. */
function getRequestKind({ pending }: ModelNode, cause: string): string | undefined {
  const effect = pending.get(cause)?.effect
  if (effect?.do !== 'call' && effect?.do !== 'stream') return undefined
  const { type, verb, resource, subresource, call } = effect.event as ModelEvent
  return [type, verb, resource, subresource, call].join(' ')
}
