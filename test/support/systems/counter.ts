/** A counter that acknowledges each increment once it is durable, and a client that increments it. */
import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  createActionHelpers,
  type DiskSyncedEvent,
  initialContext,
  respond,
  syncDisk,
  writeDisk,
} from '#actor-model/contract'

interface Increment {
  readonly type: 'increment'
}
interface Incremented {
  readonly type: 'incremented'
}
interface CounterContext {
  readonly count: number
  readonly client: string
  readonly number: number
}
type Events = Increment | DiskSyncedEvent
const { updateWithEffects, effect } = createActionHelpers<CounterContext, Events>()

export const counterMachine = setup({
  types: { context: {} as CounterContext, events: {} as Events },
  actions: {
    'write the next count': updateWithEffects('increment', ({ count }, _, { from, call: number }) => [
      { count: count + 1, client: from, number },
      [writeDisk('count', count + 1), syncDisk()],
    ]),
    acknowledge: effect(({ client, number }) => respond(client, number, { type: 'incremented' })),
  },
}).createMachine({
  id: 'counter',
  context: initialContext((_: unknown, { disk }) => ({
    count: (disk?.get('count') as number | undefined) ?? 0,
    client: '',
    number: 0,
  })),
  initial: 'idle',
  states: {
    idle: { on: { increment: { target: 'syncing', actions: 'write the next count' } } },
    syncing: {
      description: 'The write is not acknowledged yet, because a power loss could lose it.',
      on: { 'disk.synced': { target: 'idle', actions: 'acknowledge' } },
    },
  },
})

interface IncrementerContext {
  readonly acknowledged: number
}
const TARGET_INCREMENTS = 2
const client = createActionHelpers<IncrementerContext, Incremented | CallLostEvent>()
export const incrementerMachine = setup({
  types: { context: {} as IncrementerContext, events: {} as Incremented | CallLostEvent },
  guards: { 'increments remain': client.when(({ acknowledged }) => acknowledged < TARGET_INCREMENTS) },
  actions: {
    increment: client.effect(() => call('counter/b', { type: 'increment' })),
    'count acknowledgement': client.update(({ acknowledged }) => ({ acknowledged: acknowledged + 1 })),
  },
}).createMachine({
  id: 'incrementer',
  context: { acknowledged: 0 },
  initial: 'deciding',
  states: {
    deciding: { always: [{ guard: 'increments remain', target: 'waiting' }, { target: 'succeeded' }] },
    waiting: {
      entry: 'increment',
      on: { incremented: { target: 'deciding', actions: 'count acknowledgement' }, 'call.lost': 'disconnected' },
    },
    disconnected: { description: 'The call failed, so the outcome of the last increment is unknown.', tags: 'at rest' },
    succeeded: { tags: 'at rest' },
  },
})
