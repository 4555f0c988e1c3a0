/**
 * A harness for runtime tests. Its puppet actors perform effects on command and record the events they receive.
 * Latencies are fixed at 1 ms between hosts and 0.1 ms within a host, so timings are easy to predict.
 */
import { setup } from 'xstate'
import {
  type Address,
  busy,
  createActionHelpers,
  type Effect,
  getAddressHost,
  initialContext,
} from '#actor-model/contract'
import { ActorSystem, type ActorSystemOptions, type EventQueueItem } from '#runtime/actor-system/actor-system'
import { createCompiledLogic, createInterpretedLogic } from '#runtime/actor-system/engines/logic'
import { roundToMicroseconds } from '#runtime/actor-system/state/network'
import { EVENT_QUEUE_ITEM_DEFAULTS } from '#runtime/actor-system/stepping/stepper'

export interface ReceivedEvent {
  readonly type: string
  readonly event: { readonly type: string }
  /** The time on the receiver's host clock, in ms since `TEST_EPOCH_MS`. */
  readonly at: number
  readonly from: Address
  readonly call: number
  readonly channel: string
}
interface PuppetContext {
  readonly received: readonly ReceivedEvent[]
  readonly disk: readonly (readonly [string, unknown])[] | undefined
  readonly seed: number
}
interface PuppetEvent {
  readonly type: 'do' | 'work' | 'fail' | 'finish' | (typeof MESSAGE_TYPES)[number]
  readonly effects?: readonly Effect[]
}
const MESSAGE_TYPES = ['hello', 'request', 'response', 'opened', 'news', 'tick', 'tock'] as const
const RUNTIME_EVENT_TYPES = [
  'call.lost',
  'stream.ended',
  'stream.closed',
  'peer.lost',
  'send.refused',
  'disk.synced',
  'chosen',
]

const TEST_EPOCH_MS = 1_000_000
export const WORK_DURATION_MS = 10
const { effect, update } = createActionHelpers<PuppetContext, PuppetEvent>()
const recordEvent = { actions: 'note' } as const

export const puppetMachine = setup({
  types: { context: {} as PuppetContext, events: {} as PuppetEvent },
  actions: {
    'perform effects': effect('do', (_, { effects }) => effects ?? []),
    note: update(({ received }, event, { at, from, call, channel }) => ({
      received: [
        ...received,
        { type: event.type, event, at: roundToMicroseconds(at - TEST_EPOCH_MS), from, call, channel },
      ],
    })),
    'become busy': effect(() => busy(WORK_DURATION_MS)),
    break: update(() => {
      throw new Error('injected failure')
    }),
  },
}).createMachine({
  id: 'puppet',
  context: initialContext((_: unknown, { disk, seed }) => ({ received: [], disk: disk?.entries(), seed })),
  initial: 'running',
  states: {
    running: {
      on: {
        ...Object.fromEntries([...MESSAGE_TYPES, ...RUNTIME_EVENT_TYPES].map((type) => [type, recordEvent])),
        do: { actions: 'perform effects' },
        work: { actions: ['note', 'become busy'] },
        fail: { actions: ['note', 'break'] },
        finish: 'finished',
      },
    },
    finished: { type: 'final' },
  },
})

/** A puppet that handles no runtime events, including `send.refused`. */
const sendOnlyMachine = setup({
  types: { context: {} as PuppetContext, events: {} as PuppetEvent },
  actions: { 'perform effects': effect('do', (_, { effects }) => effects ?? []) },
}).createMachine({
  id: 'send-only',
  context: { received: [], disk: undefined, seed: 0 },
  initial: 'running',
  states: { running: { on: { do: { actions: 'perform effects' } } } },
})

/** A machine whose initial entry action throws. */
export const throwOnStartMachine = setup({
  types: { context: {} as Record<string, never>, events: {} as PuppetEvent },
  actions: {
    break: createActionHelpers<Record<string, never>, PuppetEvent>().update(() => {
      throw new Error('startup failed')
    }),
  },
}).createMachine({
  id: 'throw-on-start',
  context: {},
  initial: 'running',
  states: { running: { entry: 'break', tags: 'at rest' } },
})

const FIXED_LATENCY_OPTIONS: Partial<ActorSystemOptions> = {
  epochMs: TEST_EPOCH_MS,
  diskMs: 5,
  latencies: { loopback: { baseMs: 0.1, jitterMs: 0 }, lan: { baseMs: 1, jitterMs: 0 } },
}

export class RuntimeHarness {
  readonly system: ActorSystem

  /** Starts a puppet process at each address and boots the hosts named in the addresses. */
  constructor(
    processes: readonly Address[],
    { interpreted = false, ...options }: Partial<ActorSystemOptions> & { interpreted?: boolean } = {},
    source?: RuntimeHarness,
  ) {
    const logics = [puppetMachine, sendOnlyMachine, throwOnStartMachine].map(
      interpreted ? createInterpretedLogic : createCompiledLogic,
    )
    this.system =
      source?.system.fork() ??
      new ActorSystem(new Map(logics.map((logic) => [logic.id, logic])), { ...FIXED_LATENCY_OPTIONS, ...options })
    if (source !== undefined) return
    for (const host of new Set(processes.map(getAddressHost))) {
      this.system.addHost(host)
      this.system.boot(host)
    }
    for (const address of processes) this.system.spawn(address, 'puppet', {})
  }

  fork(): RuntimeHarness {
    return new RuntimeHarness([], {}, this)
  }

  /** Makes a puppet perform the effects immediately. */
  perform(address: Address, ...effects: readonly Effect[]): this {
    return this.deliver(address, { type: 'do', effects })
  }

  /** Delivers an event immediately, bypassing the event queue. */
  deliver(address: Address, event: Pick<PuppetEvent, 'effects'> & { readonly type: string }): this {
    const item = { ...INJECTED_ITEM, due: this.system.now, to: address, event }
    this.system.perform(item)
    return this
  }

  /** Advances simulated time by `ms`. */
  wait(ms: number): this {
    this.system.run(this.system.now + ms)
    return this
  }

  /** Returns the events that the actor's current incarnation has received. */
  received(address: Address): readonly ReceivedEvent[] {
    return this.context(address)?.received ?? []
  }
  /** Returns the types of the events that the actor has received. */
  receivedTypes(address: Address): readonly string[] {
    return this.received(address).map(({ type }) => type)
  }
  /** Returns the last received event of a type. Throws if there is none. */
  last(address: Address, type: string): ReceivedEvent {
    const match = this.received(address).findLast((received) => received.type === type)
    if (match === undefined) throw new Error(`${address} has not received ${type}`)
    return match
  }
  context(address: Address): PuppetContext | undefined {
    return this.system.snapshot(address)?.context as PuppetContext | undefined
  }
  isRunning(address: Address): boolean {
    return this.system.snapshot(address) !== undefined
  }
}

const INJECTED_ITEM: EventQueueItem = { ...EVENT_QUEUE_ITEM_DEFAULTS, from: 'director/stage' }
