/** The receiving side of a BGP session (RFC 4271) with graceful restart (RFC 4724), with Calico's timers for BIRD. */
import { setup } from 'xstate'
import {
  createActionHelpers,
  defineActor,
  type Exchange,
  initialContext,
  openStream,
  periodic,
  type StreamEndedEvent,
  send,
  withConnectTimeout,
} from '#actor-model/contract'
import type { InformerCacheChanged } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'

export interface BgpSessionInput {
  readonly node: string
  readonly peer: string
}

export interface BgpSessionProtocol {
  readonly machine: 'bgp-session'
  readonly input: BgpSessionInput
}
export const bgpSessionActor = defineActor<BgpSessionProtocol, [node: string, peer: string]>('bgp-session')

/** Opens a stream of `bgp.update` events. */
export interface BgpOpen {
  readonly type: 'bgp.open'
}
/** Replaces all prefixes that are reachable through `peer`. */
export interface BgpUpdate {
  readonly type: 'bgp.update'
  readonly peer: string
  readonly prefixes: readonly string[]
}
type Events = BgpUpdate | StreamEndedEvent
const { effect } = createActionHelpers<BgpSessionInput, Events>()

export const bgpSessionMachine = setup({
  types: { context: {} as BgpSessionInput, events: {} as Events, input: {} as BgpSessionInput },
  delays: { 'connect retry time': periodic(5_000), 'graceful restart time': 120_000 },
  actions: {
    // BIRD repeats an unanswered attempt for ever. One attempt without a limit stands for them, so idle time is skipped.
    'connect to peer': effect(({ peer }) =>
      withConnectTimeout(openStream(birdActor.at(peer), { type: 'bgp.open' }), Infinity),
    ),
    'import routes': effect('bgp.update', ({ node }, event) => send(birdActor.at(node), event)),
    'withdraw stale routes': effect(({ node, peer }) =>
      send(birdActor.at(node), { type: 'bgp.update', peer, prefixes: [] }),
    ),
  },
}).createMachine({
  id: 'bgp-session',
  description: "Calico's BGP connection to one other node, from which it learns the routes to that node's pods.",
  meta: declareWaits({
    'graceful restart time': "BGP's graceful restart time",
    'connect retry time': "BGP's next attempt to connect",
  }),
  context: initialContext((input: BgpSessionInput) => input),
  initial: 'down',
  on: { 'bgp.update': { target: '.established', actions: 'import routes' } },
  states: {
    down: {
      description: "The peer's routes are kept for the graceful restart time, so a restart does not interrupt traffic.",
      initial: 'connecting',
      after: { 'graceful restart time': { actions: 'withdraw stale routes' } },
      states: {
        connecting: {
          description: 'Waits for the first update.',
          entry: 'connect to peer',
          on: { 'stream.ended': 'idle' },
        },
        idle: { description: 'The peer is unreachable or not running.', after: { 'connect retry time': 'connecting' } },
      },
    },
    established: {
      description: 'The peer sends an update whenever its blocks change.',
      on: { 'stream.ended': 'down' },
    },
  },
})

export interface BirdInput {
  readonly node: string
}

export interface BirdProtocol {
  readonly machine: 'bird'
  readonly input: BirdInput
  readonly events: InformerCacheChanged | BgpUpdate
  readonly streams: Exchange<BgpOpen, BgpUpdate>
}
export const birdActor = defineActor<BirdProtocol>('bird')
