/** Generates seeded random machines with arbitrary nesting and targets, using the actions and guards of fixtures.ts. */
import type { AnyStateMachine } from 'xstate'
import { deriveRandom } from '#actor-model/contract'
import { createTestContext, testMachineSetup } from '#test/support/fixtures/compile'

type Node = Record<string, unknown> & { states?: Record<string, Node>; type?: string }

const EVENTS = ['a', 'b', 'c', 'go']
const NON_RESETTING_ACTIONS = ['note', 'count up', 'send count', 'send and count', 'send nothing']
/** Only transitions on events may reset the count. Otherwise many generated machines would loop forever. */
const ACTIONS = [...NON_RESETTING_ACTIONS, 'reset count']
const GUARDS = ['count is even', 'count is small', 'count is large', 'event is go']
const DELAYS = ['short', 'as long as counted']

const isHistory = (path: readonly string[]): boolean => ['shallow', 'deep'].includes(path.at(-1) ?? '')

export function generateRandomMachine(seed: number): AnyStateMachine {
  const id = `chart-${seed}`
  const config = { id, context: createTestContext, ...new MachineGenerator(seed, id).root() }
  return testMachineSetup.createMachine(config as never) as unknown as AnyStateMachine
}

type Path = readonly string[]

class MachineGenerator {
  private readonly seed: number
  private readonly id: string
  private randomCounter = 0
  private readonly paths: Path[] = []
  private readonly parallel = new Set<string>()

  constructor(seed: number, id: string) {
    this.seed = seed
    this.id = id
  }

  /** Generates all states first, then the transitions between them. */
  root(): Node {
    return this.withTransitions(this.state([], 3, false), [])
  }

  private randomInt(max: number): number {
    return deriveRandom(this.seed, this.randomCounter++) % max
  }
  private oneOf<T>(list: readonly T[]): T {
    return list[this.randomInt(list.length)] as T
  }
  private sample<T>(list: readonly T[], max: number): T[] {
    return Array.from({ length: this.randomInt(max + 1) }, () => this.oneOf(list))
  }

  private state(path: Path, depth: number, inParallel: boolean): Node {
    this.paths.push(path)
    const kind = depth === 0 ? 'atomic' : this.oneOf(['atomic', 'compound', 'compound', 'parallel'])
    const actions = {
      entry: ['report entry', ...this.sample(NON_RESETTING_ACTIONS, 1)],
      exit: ['report exit', ...this.sample(NON_RESETTING_ACTIONS, 1)],
    }
    if (path.length > 0 && kind === 'atomic')
      return !inParallel && this.randomInt(3) === 0 ? { ...actions, type: 'final' } : { ...actions }
    const keys = ['p', 'q', 'r'].slice(0, 1 + this.randomInt(3))
    const states = this.childStates(path, keys, Math.max(0, depth - 1), kind === 'parallel')
    if (kind === 'parallel') {
      this.parallel.add(path.join('.'))
      return { ...actions, type: 'parallel', states }
    }
    const target = this.oneOf(keys)
    return {
      ...actions,
      initial: this.randomInt(3) === 0 ? { target, actions: this.sample(NON_RESETTING_ACTIONS, 2) } : target,
      states,
    }
  }

  private childStates(path: Path, keys: readonly string[], depth: number, inParallel: boolean): Record<string, Node> {
    const states: Record<string, Node> = {}
    for (const key of keys) states[key] = this.state([...path, key], depth, inParallel)
    for (const history of ['shallow', 'deep'].filter(() => this.randomInt(4) === 0)) {
      this.paths.push([...path, history])
      states[history] = { type: 'history', history, ...(this.randomInt(2) === 0 ? { target: this.oneOf(keys) } : {}) }
    }
    return states
  }

  private withTransitions(state: Node, path: Path): Node {
    if (state.type === 'history') return state
    const children = Object.entries(state.states ?? {})
    const states = children.map(([key, child]) => [key, this.withTransitions(child, [...path, key])])
    const childConfig = states.length > 0 ? { states: Object.fromEntries(states) } : {}
    return {
      ...state,
      ...(state.type === 'final' ? {} : this.transitionConfig(path, states.length > 0)),
      ...childConfig,
    }
  }

  private transitionConfig(path: Path, canComplete: boolean): object {
    const several = () => Array.from({ length: 1 + this.randomInt(2) }, () => this.transition(path))
    return {
      on: Object.fromEntries(this.sample(EVENTS, 3).map((type) => [type, several()])),
      ...(this.randomInt(6) === 0 ? { always: [this.always(path)] } : {}),
      ...(this.randomInt(5) === 0 ? { after: { [this.oneOf(DELAYS)]: this.transition(path) } } : {}),
      ...(canComplete && this.randomInt(2) === 0
        ? { onDone: { ...this.transition(path), actions: this.sample(NON_RESETTING_ACTIONS, 1) } }
        : {}),
    }
  }

  private transition(from: Path): object {
    return {
      ...(this.randomInt(4) === 0 ? {} : { target: this.targets(from) }),
      ...(this.randomInt(2) === 0 ? { guard: this.oneOf(GUARDS) } : {}),
      ...(this.randomInt(4) === 0 ? { reenter: true } : {}),
      actions: this.sample(ACTIONS, 2),
    }
  }

  /** Generates an `always` transition that increments a bounded count, so that loops terminate. */
  private always(from: Path): object {
    const actions = ['count up', ...this.sample(['note', 'send count'], 1)]
    return { ...this.transition(from), guard: 'count is small', actions }
  }

  /** Picks one target, or two in different regions. Never picks the history state of an ancestor. */
  private targets(from: Path): string[] {
    const possible = this.paths.filter(
      (path) => !isHistory(path) || !path.slice(0, -1).every((key, i) => key === from[i]),
    )
    const [a, b] = [this.oneOf(possible), this.oneOf(possible)]
    const branchIndex = a.findIndex((key, i) => key !== b[i])
    const together = branchIndex >= 0 && branchIndex < b.length && this.parallel.has(a.slice(0, branchIndex).join('.'))
    const coversAllRegions = [a, b].some((path) => path.length === branchIndex + 1 && isHistory(path))
    return (together && !coversAllRegions ? [a, b] : [a]).map((path) => `#${[this.id, ...path].join('.')}`)
  }
}
