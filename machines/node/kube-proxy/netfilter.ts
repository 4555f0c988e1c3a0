/**
 * A node's netfilter tables, which route connections by kube-proxy's rules. They survive a kube-proxy exit but not a
 * power loss.
 */

import { setup } from 'xstate'
import { getIndexedIp, parseCidr } from '#base/net/ipv4'
import { type NodeNetworkProtocol, nodeNetworkActor } from '#protocol/cni'
import type { RoutesWritten } from '#protocol/packet'
import { ROUTER_ADDRESS } from '#protocol/router'
import {
  createActionHelpers,
  defineActor,
  type Exchange,
  initialContext,
  monitor,
  type PeerLostEvent,
  type ProtocolEvent,
  respond,
  send,
} from '#runtime/actor/contract'
import { SortedMap } from '#runtime/base/sorted-map'
import { EMPTY_BALANCER_STATE } from './balancer.ts'
import type { NetfilterConfig } from './config.ts'
import { removeConnections } from './conntrack.ts'
import { handlePacket, type NodeNetwork } from './forward.ts'
import { EMPTY_PROXY_RULES, type ProxyRules } from './rules.ts'
import { bindSocket, closeSockets, isPortTaken, reportPortConflict } from './sockets.ts'

/** Replaces all rules atomically, as `iptables-restore` does. The rules are passed by reference. */
export interface ProxyRulesWrittenEvent {
  readonly type: 'rules.written'
  /** A short version label, such as `rules@3`, that marks the event as carrying a large value. */
  readonly view: string
  readonly rules: ProxyRules
}
/** Sent by kube-proxy at startup. The response is `tables.found`; the call is refused if the host has just booted. */
export interface NetfilterCheckRequest {
  readonly type: 'tables.check'
}
export interface NetfilterCheckResponse {
  readonly type: 'tables.found'
}
type Events = ProtocolEvent<NetfilterProtocol> | PeerLostEvent
const { update, effect, updateWithEffects } = createActionHelpers<NodeNetwork, Events, NetfilterProtocol>()

/** The pod bridge has the first address of the node's pod CIDR. */
const listBridgeIps = ({ routes }: RoutesWritten, self: string): readonly string[] =>
  routes.flatMap(({ cidr, via }) => {
    const range = via === self ? parseCidr(cidr) : undefined
    return range === undefined || range.size === 1 ? [] : getIndexedIp(range, 1)
  })

export const netfilterMachine = setup({
  types: { context: {} as NodeNetwork, events: {} as Events, input: {} as NetfilterConfig },
  actions: {
    'announce node IP': effect(({ nodeIP }, _, { self }) =>
      send(ROUTER_ADDRESS, {
        type: 'routes.written',
        owner: self,
        routes: [{ cidr: `${nodeIP}/32`, via: self }],
      }),
    ),
    'forward packet': updateWithEffects('packet', handlePacket),
    'replace routes': update('routes.written', ({ routes }, event, { self }) => ({
      routes: routes.set(event.owner, event.routes),
      ...(event.owner === 'router' ? { localIPs: listBridgeIps(event, self) } : {}),
    })),
    'replace policy rules': update('policy.written', (_, { policy }) => ({ policy })),
    'remove conntrack entry': update('connection.closed', ({ conntrack }, { connection }, { from }) => ({
      conntrack: removeConnections(conntrack, from, connection),
    })),
    'remove conntrack entries of client': update('peer.lost', ({ conntrack }, { address }) => ({
      conntrack: removeConnections(conntrack, address),
    })),
    'bind socket': updateWithEffects('socket.bound', ({ sockets }, event, { from }) => {
      if (event.exclusivePort !== undefined && isPortTaken(sockets, from, event.ip, event.exclusivePort))
        return [{}, send(from, { type: 'socket.refused' })]
      return [
        { sockets: bindSocket(sockets, from, event) },
        [monitor(from), ...reportPortConflict(sockets, from, event)],
      ]
    }),
    'close sockets': update('peer.lost', ({ sockets }, { address }) => ({ sockets: closeSockets(sockets, address) })),
    'replace proxy rules': update('rules.written', (_, { rules }) => ({ rules })),
    'confirm tables exist': effect('tables.check', (_, __, { from, call }) =>
      respond(from, call, { type: 'tables.found' }),
    ),
  },
}).createMachine({
  id: 'netfilter',
  description: 'Routes connections by the rules that kube-proxy last wrote.',
  context: initialContext(
    (input: NetfilterConfig): NodeNetwork => ({
      ...input,
      routes: SortedMap.of(),
      sockets: SortedMap.of(),
      rules: EMPTY_PROXY_RULES,
      ...EMPTY_BALANCER_STATE,
    }),
  ),
  initial: 'empty',
  entry: 'announce node IP',
  on: {
    packet: { actions: 'forward packet' },
    'routes.written': { actions: 'replace routes' },
    'socket.bound': { actions: 'bind socket' },
    'peer.lost': { actions: ['close sockets', 'remove conntrack entries of client'] },
    'connection.closed': { actions: 'remove conntrack entry' },
    'policy.written': { actions: 'replace policy rules' },
    'tables.check': { actions: 'confirm tables exist' },
  },
  states: {
    empty: {
      description: 'No rules are written yet: pod IPs are reachable, but Service IPs are not.',
      on: { 'rules.written': { target: 'programmed', actions: 'replace proxy rules' } },
    },
    programmed: { on: { 'rules.written': { actions: 'replace proxy rules' } } },
  },
})

export interface NetfilterProtocol {
  readonly machine: 'netfilter'
  readonly input: NetfilterConfig
  readonly events: NodeNetworkProtocol['events'] | ProxyRulesWrittenEvent
  readonly calls: Exchange<NetfilterCheckRequest, NetfilterCheckResponse>
}
export const netfilterActor = defineActor<NetfilterProtocol>(nodeNetworkActor.role)
