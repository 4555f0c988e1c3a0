/**
 * Answers DNS queries from cached Services and EndpointSlices.
 *
 * Models CoreDNS with kubeadm's Corefile: it is not ready until its caches have synced.
 */

import { setup } from 'xstate'
import {
  type Address,
  contextFromInput,
  createActionHelpers,
  type Effect,
  type EventDeliveryMetadata,
  type ProtocolEvent,
  spawn,
} from '#actor-model/contract'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import { type ReflectorInput, reflectorActor } from '#protocol/cache'
import type { CorednsInput, CorednsProtocol } from '#protocol/dns'
import type { DnsResponse } from '#protocol/network'
import { offerPacketToNextListener, type Packet, replyToPacket } from '#protocol/packet'
import { containerActor } from '#protocol/workload'
import { createEmptyDnsZone, type DnsZone, findServiceOfName, resolveRecursively } from './resolve.ts'
import { applyDnsZoneChanges } from './zone.ts'

export interface CorednsContext extends CorednsInput {
  readonly zone: DnsZone
  readonly filled: readonly string[]
}
type Events = ProtocolEvent<CorednsProtocol>
const { update, effect, when } = createActionHelpers<CorednsContext, Events, CorednsProtocol>()

const RESOURCES = ['services', 'endpointslices.discovery.k8s.io'] as const
const SERVFAIL_RESPONSE: DnsResponse = { type: 'dns.response', code: 'SERVFAIL', answers: [] }

/** @param zone Undefined until the caches have synced. */
function answerPacket(packet: Packet, zone: DnsZone | undefined, from: Address): Effect | readonly Effect[] {
  const { payload, port } = packet
  if (port !== 53) return offerPacketToNextListener(packet)
  if (payload.kind !== 'dns')
    return replyToPacket(packet, { kind: 'response', status: undefined, body: '', server: 'coredns' })
  const response = zone === undefined ? SERVFAIL_RESPONSE : resolveRecursively(zone, payload)
  const alias = response.answers.findLast(({ record }) => record === 'CNAME')
  const service = zone && findServiceOfName(zone, alias?.value ?? payload.name)
  const origin = containerActor.matches(from) && { nameServer: from }
  const reply = replyToPacket(packet, { kind: 'dns', response, ...(service && { service }), ...origin })
  if (!payload.name.startsWith('kube-dns.kube-system.svc.')) return reply
  return [
    reply,
    recordSimulatorAssumption({ feature: 'system-pods', object: 'Namespace/kube-system', field: 'services' }),
  ]
}

function spawnReflectors({ host, apiserver }: CorednsContext, _: unknown, { self }: EventDeliveryMetadata) {
  return RESOURCES.map((resource) => {
    const input: ReflectorInput = {
      apiserver,
      user: {
        name: 'system:serviceaccount:kube-system:coredns',
        groups: ['system:serviceaccounts', 'system:authenticated'],
      },
      resource,
      indexes: [],
      subscribers: [{ to: self }],
    }
    return spawn(reflectorActor.at(host, 'coredns', resource), 'reflector', input)
  })
}

export const corednsMachine = setup({
  types: { context: {} as CorednsContext, events: {} as Events, input: {} as CorednsInput },
  guards: { 'all caches synced': when(({ filled }) => filled.length === RESOURCES.length) },
  actions: {
    'start the reflectors': effect(spawnReflectors),
    'update DNS zone': update('cache.changed', ({ zone, filled }, event) => ({
      zone: applyDnsZoneChanges(zone, event),
      filled: event.isInitialList && !filled.includes(event.resource) ? [...filled, event.resource] : filled,
    })),
    'answer the query': effect('packet', ({ zone }, packet, { from }) => answerPacket(packet, zone, from)),
    'respond with SERVFAIL': effect('packet', (_, packet, { from }) => answerPacket(packet, undefined, from)),
  },
}).createMachine({
  id: 'coredns',
  description: 'Resolves cluster DNS names.',
  context: contextFromInput((input: CorednsInput) => ({
    ...input,
    zone: createEmptyDnsZone(input.domain, input.externalHosts),
    filled: [],
  })),
  initial: 'loading',
  entry: 'start the reflectors',
  on: { 'cache.changed': { actions: 'update DNS zone' } },
  states: {
    loading: {
      description: 'Responds with SERVFAIL until the caches have synced, to avoid NXDOMAIN for names that exist.',
      always: { guard: 'all caches synced', target: 'serving' },
      on: { packet: { actions: 'respond with SERVFAIL' } },
    },
    serving: {
      on: { packet: { actions: 'answer the query' } },
    },
  },
  meta: {
    slide: {
      title: 'How CoreDNS resolves names',
      states: {
        loading: 'Load the records: and answer SERVFAIL meanwhile',
        serving: 'Answer queries: from the Services and EndpointSlices that it watches',
      },
      arrows: { 'loading > serving': 'all caches have synced' },
    },
  },
})
