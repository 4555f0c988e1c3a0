/** Faults of the network between hosts. Those between pods are in `pod-network.ts`. */

import { formatElapsedTime, toMilliseconds } from '#actor-model/options/duration'
import {
  checkHostPair,
  DELAY_FIELDS,
  type HostPair,
  listPeers,
  PAIR_FIELDS,
  PARTITION_FIELDS,
} from '#actor-model/options/faults'
import { UsageError } from '#actor-model/options/usage-error'
import { areHostsConnected } from '#runtime/actor-system/faults/faults'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { defineFault, type FaultEffect, isNeverShown, operate, orInPods, toPreviousValue } from '../definition.ts'
import { requireHost } from '../targets.ts'
import { isHost, POD_DELAY, POD_PARTITION, POD_RESET } from './pod-network.ts'

/** @throws {UsageError} When `from` has pods at either end, or `pods` names a host. The message has the right fault. */
export function checkLinkEnds(input: object): void {
  const { kind, from, pods, to, ...rest } = input as Readonly<Record<string, unknown>>
  const reject = (ends: object): never => {
    const corrected = JSON.stringify({ kind, ...ends, ...rest })
    throw new UsageError(`${kind}: "from" is for two hosts, and "pods" is for pods; write ${corrected}`)
  }
  if (isHost(pods)) reject({ from: pods, to })
  if (from !== undefined && !isHost(from)) reject({ pods: from, to })
  if (from !== undefined && !isHost(to ?? '*')) reject({ pods: to, count: 'all', to: from })
}

const checkPair = (pair: HostPair, cluster: ClusterHosts): void =>
  checkHostPair(pair, (host) => requireHost(cluster, host))
const describePeer = (to = '*'): string => (to === '*' ? 'all other hosts' : to)

/** The value is the host whose traffic is blocked, or `*` for both. */
const planPartition = (from: string, to: string, oneWay: boolean): FaultEffect => ({
  target: `partition ${[from, to].sort().join(' ')}`,
  value: oneWay ? from : '*',
  apply: operate({ op: 'partition', from, to, oneWay }),
  revert({ system }, remaining) {
    const isBlocked = (sender: string): boolean => remaining.some(({ value }) => value === '*' || value === sender)
    if (remaining.length === 0) system.operate({ op: 'heal', from, to })
    else if (!isBlocked(from)) system.operate({ op: 'heal', from, to, oneWay: true })
    else if (!isBlocked(to)) system.operate({ op: 'heal', from: to, to: from, oneWay: true })
  },
})

export const NETWORK_FAULTS = {
  partition: orInPods(
    defineFault(PARTITION_FIELDS, {
      summary: 'Blocks the traffic between two hosts. With `oneWay`, blocks only what the host `from` sends.',
      positional: ['from', 'to'],
      describe: ({ from, to, oneWay }) => `partition ${from} from ${describePeer(to)}${oneWay ? ' (one way)' : ''}`,
      check: checkPair,
      plan: (fault, cluster) =>
        listPeers(fault, cluster.system.hosts).map((to) => planPartition(fault.from, to, fault.oneWay === true)),
      pickRandom: ({ host, peer }) => ({ from: host, to: peer }),
    }),
    POD_PARTITION,
  ),

  reset: orInPods(
    defineFault(PAIR_FIELDS, {
      summary: 'Resets the open connections between two hosts.',
      positional: ['from', 'to'],
      isInstant: true,
      describe: ({ from, to }) => `reset ${from} and ${describePeer(to)}`,
      check: checkPair,
      plan: (fault, cluster) =>
        listPeers(fault, cluster.system.hosts).map((to) => ({
          target: `connections ${fault.from} ${to}`,
          ...(!areHostsConnected(cluster.system.internals, fault.from, to) && { isShownBy: isNeverShown }),
          apply: operate({ op: 'reset', from: fault.from, to }),
        })),
      pickRandom: ({ host, peer }) => ({ from: host, to: peer }),
    }),
    POD_RESET,
  ),

  delay: orInPods(
    defineFault(DELAY_FIELDS, {
      summary: 'Adds latency to the traffic from one host to another.',
      positional: ['from', 'to', 'latency'],
      describe: ({ from, to, latency }) =>
        `delay ${from} to ${describePeer(to)} by ${formatElapsedTime(toMilliseconds(latency))}`,
      check: checkPair,
      plan: ({ from, latency, ...peer }, cluster) =>
        listPeers({ from, ...peer }, cluster.system.hosts).map((to) => ({
          target: `latency ${from} ${to}`,
          apply: operate({ op: 'delay', from, to, ms: toMilliseconds(latency) }),
          revert: toPreviousValue(operate({ op: 'delay', from, to, ms: 0 })),
        })),
      pickRandom: ({ host, peer }) => ({ from: host, to: peer, latency: 300 }),
    }),
    POD_DELAY,
  ),
}
