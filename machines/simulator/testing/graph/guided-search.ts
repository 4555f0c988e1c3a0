/**
 * A coverage-guided search for machines whose context is too large to enumerate. It replays recorded histories, keeps
 * the shortest known path to each state and transition, and tries other events at the end of each such path.
 */
import type { EventObject } from 'xstate'
import { deepEqual } from '#base/collections/equality'
import { ACTOR_START_EVENT } from '#runtime/actor-system/trace'
import { UsageError } from '#runtime/base/options/usage-error'
import { listStateNodes } from '#runtime/statechart/coverage'
import { formatStateValue } from '#runtime/statechart/state-value'
import type { RunSamples } from './record.ts'
import {
  listEventsWithoutPayload,
  listRuntimeStimuli,
  type ModelGraph,
  type SearchSettings,
  tryStep,
} from './search.ts'
import { listHandledEventTypes, type ModelEvent, type ModelNode, type Stimulus, stepMachine } from './step.ts'
import { hasFields, summarizeEvent } from './written-events.ts'

const MAX_SAMPLES_PER_TYPE = 8

export class GuidedSearch {
  private readonly settings: SearchSettings
  private readonly triesEventsWithoutPayload: boolean
  /** The end of the shortest known path, by state node or transition definition. */
  private readonly shortest = new Map<object, ModelNode>()
  private readonly expanded = new WeakSet<ModelNode>()
  /**
   * Recorded events, grouped by kind. Responses are grouped by the kind of their request, and other messages by
   * receiver and event type. Each group keeps the latest event for each transition.
   */
  private readonly samples = new Map<string, Map<object | undefined, Stimulus>>()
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
    for (let node = this.findUnexpanded(); node !== undefined; node = this.findUnexpanded()) {
      this.expanded.add(node)
      if (!this.canExtend(node)) continue
      for (const stimulus of this.listStimuli(node)) {
        const step = tryStep(this.settings, node, stimulus)
        if (step !== undefined) this.keepIfShorter(step)
      }
    }
  }

  /**
   * Returns the shortest and the hand-written paths as a tree. Each alternative machine input branches from the root.
   *
   * @throws {UsageError} When the machine ignores a hand-written event, or throws on it.
   */
  toGraph(writtenPaths: readonly (readonly EventObject[])[]): ModelGraph {
    const root = this.shortest.get(this.settings.machine.root) as ModelNode
    const graph: ModelGraph = new Map([[root, []]])
    for (const end of [...this.shortest.values()].sort((a, b) => a.depth - b.depth)) {
      const missing: ModelNode[] = []
      for (let node = end; !graph.has(node); node = node.parent ?? root) missing.push(node)
      if (graph.size + missing.length > this.settings.maxStates) {
        this.settings.log.limits.add('maxStates')
        continue
      }
      for (const step of missing.reverse())
        graph
          .set(step, [])
          .get(step.parent ?? root)
          ?.push({ step, target: step })
    }
    for (const events of writtenPaths) events.reduce((node, event) => this.addHandWrittenEdge(graph, node, event), root)
    return graph
  }

  private addHandWrittenEdge(graph: ModelGraph, node: ModelNode, written: EventObject): ModelNode {
    const edges = graph.get(node) ?? []
    const known = edges.find(({ step }) => deepEqual(step.stimulus.written, written))
    if (known !== undefined) return known.target
    const step = this.applyHandWrittenEvent(
      node,
      written,
      edges.map((edge) => edge.step.stimulus),
    )
    edges.push({ step, target: step })
    graph.set(step, [])
    return step
  }

  /**
   * Applies a hand-written event, taking omitted fields from a matching recorded event, or else one of the same type.
   */
  private applyHandWrittenEvent(node: ModelNode, written: EventObject, kept: readonly Stimulus[]): ModelNode {
    const { machine } = this.settings
    const samples = [...kept, ...this.listStimuli(node, [written])].filter(({ event }) => event.type === written.type)
    const recorded = samples.filter(({ event }) => event !== written)
    const candidates = [
      ...recorded.filter(({ event }) => hasFields(event, written)),
      ...samples.map((sample) => ({ ...sample, event: { ...sample.event, ...written } })),
    ]
    const isStart = written.type === ACTOR_START_EVENT && node.depth === 0
    const errors = new Map<string, string>()
    for (const candidate of candidates) {
      const stimulus = { ...candidate, written }
      if (isStart) return { ...stepMachine(machine, undefined, stimulus), depth: 1 }
      const step = tryStep({ ...this.settings, errors }, node, stimulus)
      if (step !== undefined && step.transitions.length > 0) return step
    }
    const event = `event ${node.depth + 1}, ${summarizeEvent(written)}`
    const handled = [...listHandledEventTypes(node.snapshot)].join(', ')
    const problem = errors.size > 0 ? `throws: ${errors.get(written.type)}` : `ignores it; it handles ${handled}`
    throw new UsageError(
      `${machine.id}: paths: ${event}: in ${formatStateValue(node.snapshot.value)} the machine ${problem}`,
    )
  }

  private findUnexpanded(): ModelNode | undefined {
    let best: ModelNode | undefined
    for (const node of this.shortest.values())
      if (node.depth < (best?.depth ?? Infinity) && !this.expanded.has(node)) best = node
    return best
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

  private replay([start, ...stimuli]: readonly Stimulus[]): void {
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
    return [...(this.samples.get(kind)?.values() ?? [])].slice(-MAX_SAMPLES_PER_TYPE)
  }

  private listStimuli(node: ModelNode, userEvents = this.settings.events(node.snapshot)): Stimulus[] {
    const {
      snapshot,
      pending,
      stimulus: { delivery: last },
    } = node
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

const getProtocol = ({ type }: EventObject): string | undefined => type.split('.')[0]

const getMessageKind = ({ stimulus }: ModelNode, type: string): string => `${stimulus.delivery?.self} ${type}`

/** Returns a key that is equal for requests whose responses have the same shape. */
function getRequestKind({ pending }: ModelNode, cause: string): string | undefined {
  const effect = pending.get(cause)?.effect
  if (effect?.do !== 'call' && effect?.do !== 'stream') return undefined
  const { type, verb, resource, subresource, call } = effect.event as ModelEvent
  return [type, verb, resource, subresource, call].join(' ')
}
