/** Generates trees of XState actors that invoke, spawn, send, wait and throw. Each actor logs the events that it gets. */
import {
  type AnyActorRef,
  type AnyEventObject,
  type AnyMachineSnapshot,
  type AnyStateMachine,
  assign,
  cancel,
  createMachine,
  enqueueActions,
  raise,
  sendParent,
  sendTo,
  spawnChild,
  stopChild,
} from 'xstate'
import { deriveRandom } from '#actor-model/base/random'

const EVENT_TYPES = ['a', 'b', 'c']
const STATES = ['first', 'second', 'third']
/** The delays are few, so that timers are often due at the same instant. */
const DELAYS_MS = [10, 10, 20]

interface ActionArguments {
  readonly context: { readonly log: readonly string[] }
  readonly event: AnyEventObject
  readonly system: { get(name: string): AnyActorRef | undefined }
}

const logEvent = assign(({ context, event }) => ({
  log: [...context.log, `${event.type} ${event.from ?? event.error?.message ?? event.output ?? ''}`],
}))

export class ActorTreeGenerator {
  private readonly seed: number
  private readonly maxEvents: number
  private drawCount = 0
  private readonly names: string[] = []

  /** @param maxEvents How many events each actor reacts to, which keeps every run finite. */
  constructor(seed: number, maxEvents: number) {
    this.seed = seed
    this.maxEvents = maxEvents
  }

  /** Returns one to three events. */
  createBurst(): AnyEventObject[] {
    return Array.from({ length: this.pick([1, 2, 3]) }, () => ({ type: this.pick(EVENT_TYPES), from: 'test' }))
  }

  /** Each actor's `id` and `systemId` are its name. */
  createMachine(depth: number, name = 'root'): AnyStateMachine {
    this.names.push(name)
    const isRoot = name === 'root'
    const createChild = (key: string) => {
      const id = `${name}-${key}`
      return { id, systemId: id, src: this.createMachine(depth - 1, id) }
    }
    const spawned = depth > 0 ? createChild('spawned') : undefined
    const actions = () => Array.from({ length: this.pick([0, 1, 1, 2]) }, () => this.createAction(name, spawned))
    const transition = () => ({
      guard: ({ context }: ActionArguments) => context.log.length < this.maxEvents,
      target: this.pick([undefined, undefined, ...STATES, isRoot ? undefined : 'end']),
      reenter: this.pick([true, false]),
      actions: [logEvent, ...actions(), ...(!isRoot && this.isOneIn(12) ? [fail] : [])],
    })
    const states = STATES.map((key) => [
      key,
      {
        entry: actions(),
        exit: this.isOneIn(3) ? actions() : [],
        on: Object.fromEntries(EVENT_TYPES.map((type) => [type, transition()])),
        ...(this.isOneIn(3) && { after: { [this.pick(DELAYS_MS)]: transition() } }),
        ...(key !== 'third' && this.isOneIn(8) && { always: 'third' }),
        ...(depth > 0 &&
          this.isOneIn(2) && {
            invoke: {
              ...createChild(key),
              onDone: transition(),
              onError: transition(),
              ...(this.isOneIn(3) && { onSnapshot: transition() }),
            },
          }),
      },
    ])
    return createMachine({
      id: name,
      context: { log: [] },
      initial: 'first',
      output: name,
      invoke: depth > 0 ? [createChild('left'), createChild('right')].slice(this.pick([0, 1])) : [],
      on: isRoot || this.isOneIn(2) ? { 'xstate.error.*': { actions: logEvent } } : {},
      states: { ...Object.fromEntries(states), end: { type: 'final', entry: actions() } },
    } as never)
  }

  private createAction(
    name: string,
    spawned: { id: string; systemId: string; src: AnyStateMachine } | undefined,
  ): unknown {
    const event = { type: this.pick(EVENT_TYPES), from: name }
    const delay = this.pick(DELAYS_MS)
    const number = this.draw()
    const findPeer = ({ system }: Pick<ActionArguments, 'system'>) =>
      system.get(this.names[number % this.names.length] as string) as AnyActorRef
    // Without a receiver, XState sends to the actor itself.
    const actions: unknown[] = [
      sendTo(findPeer, event),
      sendTo(findPeer, event),
      sendTo(findPeer, event, { delay }),
      raise(event),
      cancel('reminder'),
      enqueueActions(({ enqueue }) => {
        enqueue.cancel('reminder')
        enqueue.raise(event, { delay, id: 'reminder' })
      }),
    ]
    if (name !== 'root') actions.push(sendParent(event), sendParent(event))
    if (spawned === undefined) return this.pick(actions)
    const { src, id, systemId } = spawned
    const spawn = this.pick<unknown>([
      spawnChild(src, { id, systemId }),
      assign(({ spawn }) => ({ spawned: spawn(src, { id, systemId }).id })),
    ])
    const spawnOnce = enqueueActions(({ enqueue, system }) => system.get(id) ?? enqueue(spawn as never))
    return this.pick([
      ...actions,
      spawnOnce,
      spawnOnce,
      stopChild(id),
      sendTo(`${name}-right`, event),
      sendTo(`${name}-right`, event),
    ])
  }

  private draw(): number {
    return deriveRandom(this.seed, 'tree', this.drawCount++)
  }
  private pick<T>(items: readonly T[]): T {
    return items[this.draw() % items.length] as T
  }
  private isOneIn(count: number): boolean {
    return this.draw() % count === 0
  }
}

function fail(): never {
  throw new Error('planned')
}

/** Returns the state and the context of an actor and, while it is active, of its descendants. */
export function describeTree({ status, value, context, children }: AnyMachineSnapshot): object {
  if (status !== 'active') return { status, context }
  const entries = Object.entries<AnyActorRef>(children).map(([id, child]) => [id, describeTree(child.getSnapshot())])
  return { value, context, children: Object.fromEntries(entries) }
}
