/** Generates seeded random walks through a model. */

import type { AnyMachineSnapshot, AnyStateNode } from 'xstate'
import { deriveRandom } from '#actor-model/contract'
import { listTransitions } from '#runtime/actor-system/statechart/coverage'
import { getActiveStates } from '#runtime/actor-system/statechart/xstate-internals'
import { getNodeKey, type SearchSettings } from '../../graph/search.ts'
import type { ModelNode } from '../../graph/step.ts'
import { type Arbitraries, LazyModel } from './lazy-model.ts'
import { type EventChoice, getPathKey, type PathSource, type PlannedStep } from './path.ts'
import { type DrawnEvent, drawEvent, type PayloadArbitrary } from './payloads.ts'

export interface WalkOptions {
  readonly count: number
  readonly length: number
  readonly seed: number
  readonly arbitraries: Arbitraries
  /** A walk is kept only if this returns true for its last snapshot. */
  readonly toState: (snapshot: AnyMachineSnapshot) => boolean
}

type Walk = readonly PlannedStep[]

/** A walk that repeats another is replaced, up to this many attempts per requested walk. */
const ATTEMPTS_PER_WALK = 5
/** How many payloads to generate for one event type at each step, in search of one that a guard accepts. */
const MAX_PAYLOAD_ATTEMPTS = 20
/** The number of new payloads per event type with which the shrinker looks for a shorter path. */
const PAYLOADS_TO_TRY_WHEN_SHRINKING = 3

/** Generates distinct random paths. Exceptions that the machine throws are collected in `settings.errors`. */
export function generateRandomPaths(settings: SearchSettings, root: ModelNode, options: WalkOptions): PathSource {
  const model = new LazyModel(settings, root, options.arbitraries)
  const walker = new RandomWalker(model, options)
  const walks = new Map<string, Walk>()
  for (let i = 0; walks.size < options.count && i < options.count * ATTEMPTS_PER_WALK; i++) {
    const walk = walker.walk(i % 2 === 1)
    if (options.toState((walk.at(-1) as PlannedStep).state)) walks.set(getPathKey(walk), walk)
  }
  const paths = [...walks.values()]
  return {
    paths,
    takenEvents: new Set(paths.flat().map(({ event }) => event.type)),
    isBounded: false,
    findEdge: (from, choice) => model.findEdge(from, choice),
    listChoices: (from) => [
      ...model.listFixedEdges(from),
      ...[...options.arbitraries].flatMap(([type, arbitrary]) =>
        Array.from({ length: PAYLOADS_TO_TRY_WHEN_SHRINKING }, (_, i) =>
          toChoice(drawEvent(type, arbitrary, deriveRandom(options.seed, 'shrink', i))),
        ),
      ),
    ],
    getCoverage: (covered) => model.getCoverage(covered),
  }
}

const toChoice = (drawn: DrawnEvent): EventChoice => ({ key: drawn.key, drawn })

/** Generates random walks, and prefers transitions that earlier walks have not covered. */
class RandomWalker {
  private readonly model: LazyModel
  private readonly options: WalkOptions
  private readonly covered: Set<object>
  /** The shortest known walk that ends with each transition, including those that were seen but not chosen. */
  private readonly shortest = new Map<object, Walk>()
  /** The shortest known walk to each snapshot that a walk has visited. */
  private readonly routes = new Map<string, Walk>()
  private randomCount = 0

  constructor(model: LazyModel, options: WalkOptions) {
    this.model = model
    this.options = options
    this.covered = new Set(model.getNode(model.root).transitions)
  }

  /** @param isDirected Whether to start with a known path to a state that has an uncovered transition. */
  walk(isDirected: boolean): Walk {
    const walk = [...(this.findPrefix(isDirected) ?? [this.model.root])]
    let route: Walk = []
    for (let i = 0; i <= this.options.length; i++) {
      const edge = walk[i] ?? this.chooseEdge(route)
      if (edge === undefined) break
      walk[i] = edge
      this.cover(edge)
      route = this.findRoute(route, edge)
    }
    return walk
  }

  private findPrefix(isDirected: boolean): Walk | undefined {
    const known = [...this.shortest]
    const unchosen = known.find(([transition]) => !this.covered.has(transition))
    if (unchosen !== undefined || !isDirected) return unchosen?.[1]
    const leadsToUncoveredTransition = (walk: Walk): boolean =>
      walk.length <= this.options.length && this.listUncoveredEvents(walk.at(-1) as PlannedStep).length > 0
    return this.pick(known.map(([, walk]) => walk).filter(leadsToUncoveredTransition))
  }

  private chooseEdge(route: Walk): PlannedStep | undefined {
    const from = route.at(-1) as PlannedStep
    const drawn = [...this.options.arbitraries].flatMap(
      ([type, arbitrary]) => this.drawEdge(from, type, arbitrary) ?? [],
    )
    const edges = [...this.model.listFixedEdges(from), ...drawn]
    for (const edge of edges)
      for (const transition of this.model.getNode(edge).transitions)
        if (route.length + 1 < (this.shortest.get(transition)?.length ?? Infinity))
          this.shortest.set(transition, [...route, edge])
    return this.pick(edges.filter((edge) => this.isNew(edge))) ?? this.pick(edges)
  }

  /** Extends a route by an edge, unless a shorter one leads to the same snapshot. */
  private findRoute(previous: Walk, edge: PlannedStep): Walk {
    const key = getNodeKey(this.model.settings, this.model.getNode(edge))
    const known = this.routes.get(key)
    const route = known !== undefined && known.length <= previous.length + 1 ? known : [...previous, edge]
    this.routes.set(key, route)
    return route
  }

  private drawEdge(from: PlannedStep, type: string, arbitrary: PayloadArbitrary<unknown>): PlannedStep | undefined {
    const handlesType = ({ transitions }: AnyStateNode): boolean =>
      [...transitions.keys()].some((key) => key === type || key.endsWith('*'))
    if (!getActiveStates(from.state).some(handlesType)) return undefined
    const mayCoverMore = this.listUncoveredEvents(from).includes(type)
    let first: PlannedStep | undefined
    for (let i = 0; i < MAX_PAYLOAD_ATTEMPTS; i++) {
      const edge = this.model.findEdge(from, toChoice(drawEvent(type, arbitrary, this.nextRandom())))
      if (edge !== undefined && (!mayCoverMore || this.isNew(edge))) return edge
      first ??= edge
    }
    return first
  }

  /** Lists the event type of each uncovered transition of the active states. */
  private listUncoveredEvents({ state }: PlannedStep): string[] {
    return getActiveStates(state)
      .flatMap(listTransitions)
      .filter(({ definition }) => !this.covered.has(definition))
      .map(({ event }) => event)
  }

  private isNew(edge: PlannedStep): boolean {
    return this.model.getNode(edge).transitions.some((transition) => !this.covered.has(transition))
  }

  private cover(edge: PlannedStep): void {
    for (const transition of this.model.getNode(edge).transitions) this.covered.add(transition)
  }

  private pick<T>(items: readonly T[]): T | undefined {
    return items[this.nextRandom() % items.length]
  }

  private nextRandom(): number {
    return deriveRandom(this.options.seed, 'walk', this.randomCount++)
  }
}
