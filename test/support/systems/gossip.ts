/** A gossip protocol among three identical actors, as one actor system and as a compositional model. */
import { setup } from 'xstate'
import { createActionHelpers, getAddressHost, send } from '#actor-model/contract'
import { ActorSystem } from '#runtime/actor-system/actor-system'
import { createCompiledLogic } from '#runtime/actor-system/engines/logic'
import type { CompositionalModel, ModelAction } from '#test/support/model-checker/compositional-model'

/** Each actor sends the rumour to its peers when it first receives it or when its timer fires. */
interface GossipContext {
  readonly self: string
  readonly receivedCount: number
}
type Event = { readonly type: 'rumour' } | { readonly type: 'question' }
const { effect, update, when } = createActionHelpers<GossipContext, Event>()
export const GOSSIP_ADDRESSES = ['gossip/a', 'gossip/b', 'gossip/c']
export const listGossipPeers = (self: string): readonly string[] =>
  GOSSIP_ADDRESSES.filter((address) => address !== self)
const gossipMachine = setup({
  types: { context: {} as GossipContext, events: {} as Event, input: {} as { self: string } },
  delays: { 'gossip timeout': 1_000 },
  guards: { 'rumour received twice': when(({ receivedCount }) => receivedCount > 1) },
  actions: {
    'broadcast rumour': effect(({ self }) => listGossipPeers(self).map((to) => send(to, { type: 'rumour' }))),
    remember: update(({ receivedCount }) => ({ receivedCount: receivedCount + 1 })),
  },
}).createMachine({
  id: 'gossip',
  context: ({ input }) => ({ self: input.self, receivedCount: 0 }),
  initial: 'quiet',
  states: {
    quiet: { on: { rumour: { target: 'excited', actions: 'remember' } }, after: { 'gossip timeout': 'excited' } },
    excited: { entry: 'broadcast rumour', on: { rumour: { target: 'knowing', actions: 'remember' } } },
    knowing: { on: { rumour: [{ guard: 'rumour received twice' }, { actions: 'remember' }] } },
  },
})

export function createGossipSystem(addresses: readonly string[]): ActorSystem {
  const system = new ActorSystem(new Map([['gossip', createCompiledLogic(gossipMachine)]]))
  for (const address of addresses) {
    system.addHost(getAddressHost(address), { address, machine: 'gossip', input: { self: address } })
    system.boot(getAddressHost(address))
  }
  return system
}
export const getGossipContext = (system: ActorSystem): GossipContext =>
  system.snapshot(system.addresses[0] as string)?.context as GossipContext

export function createGossipModel(overrides: Partial<CompositionalModel> = {}): CompositionalModel {
  return {
    parts: GOSSIP_ADDRESSES.map((address) => ({ address, system: createGossipSystem([address]) })),
    budgets: {},
    linkCapacity: 10,
    actions: (system, address) =>
      system.snapshot(address)?.value === 'quiet' ? [createGossipTimeoutAction(address)] : [],
    view: (system, address) =>
      JSON.stringify([system.snapshot(address)?.value, getGossipContext(system).receivedCount]),
    isOutOfBounds: () => false,
    ...overrides,
  }
}
export const createGossipTimeoutAction = (address: string): ModelAction => ({
  label: `${address} has waited long enough`,
  apply: (system) => {
    const timer = system.internals.eventQueue.items.find(({ kind }) => kind === 'timer')
    if (timer === undefined) throw new Error('no timer is set')
    system.internals.eventQueue.remove(timer)
    system.perform(timer)
  },
})

/** The gossip model with symmetry reduction, which is valid because the actors ignore who sent a message. */
export const createSymmetricGossipModel = (overrides: Partial<CompositionalModel> = {}): CompositionalModel =>
  createGossipModel({ renameParts: (text, name) => text.replace(/gossip\/[abc]/g, name), ...overrides })
