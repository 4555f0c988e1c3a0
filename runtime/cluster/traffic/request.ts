/** `cluster.request`, and how it waits out the generated faults of a search. See docs/reference/faults.md#time-limits. */

import { type Address, getAddressHost } from '#actor-model/contract'
import { deepFreeze } from '#base/collections/deep-freeze'
import { describePendingConnection, type NetworkClientContext } from '#machines/container/network/client-context'
import { classifyDelivery } from '#machines/container/network/delivery'
import type { RequestResult } from '#machines/container/network/types'
import { netfilterActor } from '#machines/node/kube-proxy/netfilter'
import { NETWORK_POLICIES } from '#protocol/cni'
import { objectKey } from '#protocol/objects'
import { createLiveReader, type DiagnosedCluster } from '#runtime/cluster-state/diagnosis/live-reader'
import { findUnsyncedService, PROXY_LAG_HINT } from '#runtime/cluster-state/diagnosis/proxy-lag'
import { listInstances } from '#runtime/cluster-state/names/component-instances'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { listCurrentControlPlanes } from '#runtime/cluster-state/topology/control-planes'
import { listHostsWithNetwork } from '#runtime/cluster-state/topology/node-membership'
import { getClusterObservers } from '#runtime/faults/observers'
import { type FaultState, listScheduledFaults } from '#runtime/faults/schedule'
import { RETRY_INTERVAL_MS } from '../commands/command-retry.ts'
import {
  Deadline,
  isObserving,
  type Limit,
  listFiredGeneratedFaults,
  mayHaveGeneratedFaults,
} from '../waits/default-limits.ts'
import type { ObservedControlPlane } from '../waits/status-freshness.ts'
import { DEFAULT_TIMEOUT_MS, type RequestOptions, readTrafficContext, startRequest, type Traffic } from './traffic.ts'
import type { TrafficCluster } from './traffic-source.ts'

type RequestCluster = TrafficCluster & ObservedControlPlane

/** A fault can fire while a request is under way, so the client gets this timeout, and is told when to give up. */
const OPEN_ENDED_TIMEOUT = '24h'
const DEFAULT_LIMIT: Limit = { withinMs: DEFAULT_TIMEOUT_MS, isDefault: true }
/** A node that lacks the current NetworkPolicies after this time is affected by a fault, which the request must meet. */
const POLICY_SYNC_LIMIT: Limit = { withinMs: 50, isDefault: false }

/** Returns undefined if the request has not ended within `limit`. */
export function sendRequest(
  cluster: RequestCluster,
  url: string,
  options: RequestOptions,
  limit: Limit,
): RequestResult | undefined {
  if (!isObserving(cluster)) {
    waitForPolicies(cluster)
    getClusterObservers(cluster.system).beforeRequest.emit()
  }
  const hasOwnLimit = options.timeout !== undefined || !limit.isDefault
  const deadline = new Deadline(cluster, limit)
  if (hasOwnLimit || !mayHaveGeneratedFaults(cluster.system) || isObserving(cluster)) {
    const traffic = startRequest(cluster, url, options)
    deadline.advance(() => readResult(cluster, traffic) !== undefined, { every: 'step' })
    return takeResult(cluster, traffic)
  }
  const timeout = new Deadline(cluster, DEFAULT_LIMIT, () => listDisturbingFaults(cluster))
  for (;;) {
    const result = sendWithDefaultTimeout(cluster, url, options, deadline)
    if (result === undefined || !shouldSendAgain(result) || !timeout.isPostponed) return result
    cluster.clock.run(RETRY_INTERVAL_MS)
  }
}

/** A script takes no time between two calls, so its request would overtake the policy that it has just applied. */
function waitForPolicies(cluster: RequestCluster): void {
  const { options, reader, system } = cluster
  if (options.cni === 'flannel') return
  const stored = reader.list(NETWORK_POLICIES)
  const hasStoredPolicies = (node: string): boolean => {
    const known = readContext(system, netfilterActor.at(node))?.policy?.policies
    if ((known?.size ?? 0) !== stored.length) return false
    return stored.every(
      (policy) => known?.get(objectKey(policy))?.metadata.resourceVersion === policy.metadata.resourceVersion,
    )
  }
  const nodes = listHostsWithNetwork(system)
  const isSynced = () => nodes.every(hasStoredPolicies)
  if (!isSynced()) new Deadline(cluster, POLICY_SYNC_LIMIT).advance(isSynced, { every: 'step' })
}

function sendWithDefaultTimeout(cluster: RequestCluster, url: string, options: RequestOptions, deadline: Deadline) {
  const traffic = startRequest(cluster, url, { ...options, timeout: OPEN_ENDED_TIMEOUT })
  const listFaults = () => (isDeniedByPolicy(cluster, traffic) ? [] : listDisturbingFaults(cluster))
  // If its own node does not respond, the traffic starts over on another, where the timeout applies again.
  while (cluster.clock.now < deadline.atMs) {
    const timeout = new Deadline(cluster, DEFAULT_LIMIT, listFaults)
    if (timeout.advance(() => readResult(cluster, traffic) !== undefined, { every: 'step' })) break
    for (const client of listClients(cluster, traffic)) cluster.system.send(client, { type: 'request.abort' })
  }
  return takeResult(cluster, traffic)
}

/** Reading `lastResult` would put the counters of this one request into a failure's report, in place of its status. */
const readResult = ({ system }: RequestCluster, traffic: Traffic): RequestResult | undefined =>
  readTrafficContext(system, traffic.address)?.last

function takeResult(cluster: RequestCluster, traffic: Traffic): RequestResult | undefined {
  const result = readResult(cluster, traffic)
  // The caller gets the result, so the test needs no warning that it has ignored the counters.
  getClusterObservers(cluster.system).counterReads.set(traffic.address, 'read')
  cluster.system.send(traffic.address, { type: 'traffic.delete' })
  // The step cache shares the result with the other runs of a search.
  return deepFreeze(result)
}

/** Returns advice to append to the description of a request that has failed while a generated fault was active. */
export function adviseOnFailure(cluster: RequestCluster, { failure }: RequestResult, startMs: number): string {
  if (failure === undefined) return ''
  const met = listDisturbingFaults(cluster).findLast(
    ({ status, startedAtMs = 0, endsAtMs = startedAtMs }) => status === 'active' || endsAtMs >= startMs,
  )
  if (met === undefined) return ''
  return `. An injected ${met.fault.kind} fault was active; if the request is allowed to fail during a fault, send it inside eventually(…), which retries`
}

/** Says in the failure's `reason` if the request has preceded kube-proxy's next sync, which the node cannot know. */
export function withProxyLagHint(cluster: DiagnosedCluster, result: RequestResult): RequestResult {
  const { failure } = result
  if (failure === undefined) return result
  // A fault may keep kube-proxy from syncing at all.
  if (listScheduledFaults(cluster.system).some(({ status }) => status === 'active')) return result
  if (findUnsyncedService(createLiveReader(cluster), failure) === undefined) return result
  const reason = `${failure.reason}. A pod is ready, but ${PROXY_LAG_HINT}. Send the request inside eventually(…), which retries`
  return deepFreeze({ ...result, failure: { ...failure, reason } })
}

/** A request must not take effect twice, and a NetworkPolicy's denial does not end with a fault. */
function shouldSendAgain(result: RequestResult): boolean {
  if (result.failure?.policies !== undefined) return false
  // An unacknowledged request is lost: its client has waited out any delay, and generated partitions block both ways.
  return classifyDelivery(result) !== 'possible'
}

/** Lists the generated faults that may be why a request fails now. A script must see the effect of its own faults. */
function listDisturbingFaults({ system, options }: RequestCluster): readonly FaultState[] {
  const own = listScheduledFaults(system).filter(({ owner }) => owner === 'script')
  if (own.some(({ status }) => status === 'active')) return []
  const lastOwnMs = Math.max(...own.map(({ startedAtMs = -Infinity }) => startedAtMs))
  const controlPlanes = listCurrentControlPlanes(system, options)
  return listFiredGeneratedFaults(system).filter(({ fault, pods, endsAtMs, startedAtMs = 0 }) => {
    const process = 'process' in fault && pods === undefined ? fault.process : undefined
    const hosts = process === undefined ? [] : listInstances(system, process).map(getAddressHost)
    const isOffDataPath = hosts.length > 0 && hosts.every((host) => controlPlanes.includes(host))
    return !isOffDataPath && (endsAtMs ?? startedAtMs) > lastOwnMs
  })
}

const readClient = ({ system }: RequestCluster, address: Address) =>
  system.peek(address)?.context as NetworkClientContext

const listClients = (cluster: RequestCluster, traffic: Traffic): readonly Address[] =>
  cluster.system.addresses.filter(
    (address) =>
      cluster.system.machineId(address) === 'network-client' && readClient(cluster, address).owner === traffic.address,
  )

const isDeniedByPolicy = (cluster: RequestCluster, traffic: Traffic): boolean =>
  listClients(cluster, traffic).some(
    (address) => describePendingConnection(readClient(cluster, address))?.failure.policies !== undefined,
  )
