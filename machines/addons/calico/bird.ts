/** BIRD, Calico's routing daemon, in a node-to-node mesh without encapsulation. Every node that owns a block is a peer. */
import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type ActionResult,
  type CallId,
  createActionHelpers,
  type Effect,
  initialContext,
  type ProtocolEvent,
  pushToStream,
  type StreamClosedEvent,
  send,
  spawn,
  stop,
} from '#actor-model/contract'
import type { InformerCacheChanged } from '#protocol/cache'
import { nodeNetworkActor } from '#protocol/cni'
import { type BgpUpdate, type BirdInput, type BirdProtocol, bgpSessionActor, birdActor } from './bgp-session.ts'
import { listBlocks, listNodeBlocks } from './blocks.ts'

interface BirdContext extends BirdInput {
  readonly peers: readonly string[]
  /** Prefixes by node. This node's own are absent until the informer has synced. */
  readonly prefixes: SortedMap<readonly string[]>
  /** The sessions that peers have opened. */
  readonly streams: readonly CallId<BgpUpdate>[]
}
type Events = ProtocolEvent<BirdProtocol> | StreamClosedEvent
const { update, updateWithEffects } = createActionHelpers<BirdContext, Events, BirdProtocol>()

const writeRoutes = (node: string, peer: string, prefixes: readonly string[]): Effect =>
  send(nodeNetworkActor.at(node), {
    type: 'routes.written',
    owner: birdActor.at(peer),
    routes: prefixes.map((cidr) => ({ cidr, via: nodeNetworkActor.at(peer) })),
  })

const advertise = (
  streams: readonly CallId<BgpUpdate>[],
  peer: string,
  prefixes: readonly string[] | undefined,
): readonly Effect[] =>
  prefixes === undefined ? [] : streams.map((stream) => pushToStream(stream, { type: 'bgp.update', peer, prefixes }))

function advertiseOwnBlocks(
  { node, prefixes, streams }: BirdContext,
  { cache }: InformerCacheChanged,
): ActionResult<BirdContext> {
  const own = listNodeBlocks(cache.objects, node)
  if (own.join() === prefixes.get(node)?.join()) return [{}, []]
  return [{ prefixes: prefixes.set(node, own) }, [writeRoutes(node, node, own), ...advertise(streams, node, own)]]
}

function reconcileSessions(
  { node, peers, prefixes }: BirdContext,
  { cache }: InformerCacheChanged,
): ActionResult<BirdContext> {
  const [current, desired] = [new Set(peers), new Set(listBlocks(cache.objects).map((block) => block.node))]
  desired.delete(node)
  const [added, removed] = [
    [...desired].filter((peer) => !current.has(peer)),
    peers.filter((peer) => !desired.has(peer)),
  ]
  return [
    { peers: [...desired], prefixes: removed.reduce((rest, peer) => rest.delete(peer), prefixes) },
    [
      ...added.map((peer) => spawn(bgpSessionActor.at(node, peer), 'bgp-session', { node, peer })),
      ...removed.flatMap((peer) => [stop(bgpSessionActor.at(node, peer)), writeRoutes(node, peer, [])]),
    ],
  ]
}

export const birdMachine = setup({
  types: { context: {} as BirdContext, events: {} as Events, input: {} as BirdInput },
  actions: {
    'advertise own blocks': updateWithEffects('cache.changed', advertiseOwnBlocks),
    'reconcile sessions': updateWithEffects('cache.changed', reconcileSessions),
    'accept session': updateWithEffects(({ node, streams, prefixes }, _, { call }) => [
      { streams: [...streams, call] },
      advertise([call], node, prefixes.get(node)),
    ]),
    'remove session': update('stream.closed', ({ streams }, { stream }) => ({
      streams: streams.filter((id) => id !== stream),
    })),
    'write routes of peer': updateWithEffects('bgp.update', (context, { peer, prefixes }) => [
      { prefixes: context.prefixes.set(peer, prefixes) },
      writeRoutes(context.node, peer, prefixes),
    ]),
  },
}).createMachine({
  id: 'bird',
  description:
    "BIRD is Calico's routing daemon. It tells the other nodes over BGP which pod IPs are on its node, and installs routes to theirs.",
  context: initialContext(
    (input: BirdInput): BirdContext => ({ ...input, peers: [], prefixes: SortedMap.of(), streams: [] }),
  ),
  initial: 'routing',
  on: {
    'cache.changed': { actions: ['advertise own blocks', 'reconcile sessions'] },
    'bgp.open': { actions: 'accept session' },
    'bgp.update': { actions: 'write routes of peer' },
    'stream.closed': { actions: 'remove session' },
  },
  states: {
    routing: { description: 'The kernel has all learned routes. They stay there if BIRD exits.' },
  },
})
