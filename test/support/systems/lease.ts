/** Two contenders for one lease. The keeper grants it to the first requester, who holds it until releasing it. */
import { setup } from 'xstate'
import { call, createActionHelpers, respond, send } from '#actor-model/contract'

interface AcquireRequest {
  readonly type: 'lease.acquire'
}
interface ReleaseRequest {
  readonly type: 'lease.release'
}
interface AcquireResponse {
  readonly type: 'lease.response'
  readonly granted: boolean
}
interface KeeperContext {
  readonly holder: string
}
const keeperHelpers = createActionHelpers<KeeperContext, AcquireRequest | ReleaseRequest>()
export const leaseKeeperMachine = setup({
  types: { context: {} as KeeperContext, events: {} as AcquireRequest | ReleaseRequest },
  actions: {
    grant: keeperHelpers.updateWithEffects('lease.acquire', (_, __, { from, call: number }) => [
      { holder: from },
      respond(from, number, { type: 'lease.response', granted: true }),
    ]),
    refuse: keeperHelpers.effect('lease.acquire', (_, __, { from, call: number }) =>
      respond(from, number, { type: 'lease.response', granted: false }),
    ),
    'clear holder': keeperHelpers.update(() => ({ holder: '' })),
  },
}).createMachine({
  id: 'keeper',
  context: { holder: '' },
  initial: 'free',
  states: {
    free: { on: { 'lease.acquire': { target: 'held', actions: 'grant' } } },
    held: {
      on: { 'lease.acquire': { actions: 'refuse' }, 'lease.release': { target: 'free', actions: 'clear holder' } },
    },
  },
})

const contenderHelpers = createActionHelpers<Record<string, never>, AcquireResponse>()
export const leaseContenderMachine = setup({
  types: { context: {} as Record<string, never>, events: {} as AcquireResponse },
  delays: { 'lease duration': 5_000, 'retry period': 2_000 },
  guards: { 'lease granted': contenderHelpers.when('lease.response', (_, { granted }) => granted) },
  actions: {
    'request lease': contenderHelpers.effect(() => call('keeper/k', { type: 'lease.acquire' })),
    'release lease': contenderHelpers.effect(() => send('keeper/k', { type: 'lease.release' })),
  },
}).createMachine({
  id: 'contender',
  context: {},
  initial: 'acquiring',
  states: {
    acquiring: {
      entry: 'request lease',
      on: { 'lease.response': [{ guard: 'lease granted', target: 'leading' }, { target: 'waiting' }] },
    },
    waiting: { after: { 'retry period': 'acquiring' } },
    leading: { exit: 'release lease', after: { 'lease duration': 'waiting' } },
  },
})
