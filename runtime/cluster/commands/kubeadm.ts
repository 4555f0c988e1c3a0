/** Adds and removes control planes, as `kubeadm join --control-plane` and `kubeadm reset` do. */

import { UsageError } from '#actor-model/options/usage-error'
import { deepEqual } from '#base/collections/equality'
import { endpointReconcilerActor } from '#machines/control-plane/kube-apiserver/endpoint-reconciler'
import { kubeApiserverActor } from '#machines/control-plane/kube-apiserver/setup'
import { KUBEADM_ADDRESS, unitActor } from '#protocol/host'
import { listZones } from '#runtime/cluster-state/options/cloud-options'
import { PreconditionError } from '#runtime/cluster-state/precondition'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { listConfiguredEtcdMembers, listVotingHosts, readEtcdStatus } from '#runtime/cluster-state/queries/etcd-status'
import { getHostIp } from '#runtime/cluster-state/topology/addresses'
import {
  getControlPlaneZone,
  getNextControlPlane,
  hasStackedEtcd,
  type JoinedControlPlaneInput,
  listCurrentControlPlanes,
} from '#runtime/cluster-state/topology/control-planes'
import {
  type AddNodeOptions,
  destroyHost,
  requireNamed,
  requireZone,
  startControlPlaneHost,
} from '#runtime/cluster-state/topology/node-membership'
import type { PlacementOptions } from '#runtime/cluster-state/topology/node-placement'
import { createProcessInputFactories } from '#runtime/cluster-state/topology/processes'
import { type HostBootPlan, LOAD_BALANCER_ADDRESS, planClusterHosts } from '#runtime/cluster-state/topology/topology'
import { listScheduledFaults } from '#runtime/faults/schedule'
import type { ObservedControlPlane } from '../waits/status-freshness.ts'
import { runAsCommand } from './announce.ts'
import { awaitPrecondition } from './command-retry.ts'
import type { EtcdMaintenance } from './etcd.ts'
import type { Kubectl } from './kubectl.ts'
import { KubectlError } from './kubectl-result.ts'
import { deleteNode, drainNode, type RemoveNodeOptions } from './node-removal.ts'

export type ManagedCluster = ObservedControlPlane & { readonly etcd: EtcdMaintenance; readonly kubectl: Kubectl }

/** kubeadm's `controlPlaneComponentHealthCheck`. */
const START_TIMEOUT_MS = 240_000
const POLL_INTERVAL_MS = 100
/** How long a host stays after its servers were told to stop. */
const SHUTDOWN_MS = 1_000
/** The time that a real API server needs to leave the `kubernetes` Service. */
const WITHDRAWAL_MS = 200

/** Adds the next control plane and returns its name. A join that fails after adding the learner leaves it and its host. */
export function joinControlPlane(cluster: ManagedCluster, request: AddNodeOptions): string {
  const { system, options, etcd } = cluster
  requireChangeableControlPlanes(cluster, 'addNode')
  if (request.pool !== undefined || request.labelsOf !== undefined)
    throw new UsageError('addNode: pool and labelsOf apply only to workers; omit them for a control plane')
  const joiningZone = request.zone === undefined ? chooseZone(cluster) : requireZone(cluster, request.zone)
  const { ordinal, host } = getNextControlPlane(system, options)
  // The new host is planned as the last control plane of a larger cluster, so it gets the same processes as any other.
  const grown = { ...options, controlPlanes: ordinal, etcd: ordinal, joiningZone }
  runAsCommand(system, `kubeadm join ${host}`, () => {
    waitForLoadBalancer(cluster)
    etcd.addLearner(host)
    startControlPlaneHost(cluster, grown, host, planHost(cluster, grown, host))
    waitFor(
      cluster,
      () => system.isUp(host),
      `the host ${host} did not start; call removeNode to remove it and its etcd member, which is still a learner`,
    )
    etcd.promote(host)
    const isServing = () => (readContext(system, kubeApiserverActor.at(host))?.cache.revision ?? 0) > 0
    waitFor(cluster, isServing, `the API server of ${host} did not start`)
    updateBackends(cluster)
  })
  return host
}

/** Drains a control plane, removes its etcd member, and deletes its host and its Node. */
export function resetControlPlane(
  cluster: ManagedCluster,
  host: string,
  { drain = true, ...limit }: RemoveNodeOptions,
): void {
  const { system, options, etcd } = cluster
  requireChangeableControlPlanes(cluster, 'removeNode')
  const present = listCurrentControlPlanes(system, options).map((name) => ({ name }))
  requireNamed('control plane', host, present)
  if (present.length === 1) throw new UsageError(`removeNode: ${host} is the last control plane; add another one first`)
  etcd.requireOtherVoter('removeNode', host)
  runAsCommand(system, `kubeadm reset ${host}`, () => {
    waitForLoadBalancer(cluster)
    // Without system pods, a control plane has no Node.
    if (drain && options.systemPods) drainNode(cluster, host, limit)
    const hasLeftEtcd = leaveEtcd(cluster, host)
    updateBackends(cluster, host)
    withdrawEndpoint(cluster, host)
    const wasUp = system.isUp(host)
    if (wasUp) stopServers(cluster, host)
    destroyHost(cluster, host)
    // An etcd that cannot remove a member cannot delete a Node either.
    if (!hasLeftEtcd) return
    etcd.awaitLeader()
    // The first withdrawal is lost if the removed member was the leader.
    withdrawEndpoint(cluster, host)
    try {
      if (options.systemPods) deleteNode(cluster, host, limit)
    } catch (error) {
      // The member of a dead host may have been removed earlier, and the quorum lost since.
      const hasLeader = readEtcdStatus(system, options).some(({ role }) => role === 'leader')
      if (wasUp || hasLeader || !(error instanceof KubectlError)) throw error
    }
  })
}

function requireChangeableControlPlanes({ options }: ManagedCluster, method: string): void {
  const refusal = `${method}: this cluster cannot change its control planes`
  if (options.controlPlanes === 1)
    throw new UsageError(
      `${refusal}, because it has no load balancer as a stable controlPlaneEndpoint; create it with controlPlanes: 3`,
    )
  if (!hasStackedEtcd(options))
    throw new UsageError(
      `${refusal}, because some of them run no etcd member; create it with controlPlanes: 3 or 5, and omit the option etcd`,
    )
}

/** Returns the working zone with the fewest control planes; among equals, that of the oldest, which is replaced next. */
function chooseZone({ system, options }: ManagedCluster): string | undefined {
  const used = listCurrentControlPlanes(system, options).map((host) => getControlPlaneZone(system, options, host))
  const count = (zone: string): number => used.filter((each) => each === zone).length
  const failed = listScheduledFaults(system).flatMap(({ fault, status }) =>
    fault.kind === 'zone-outage' && status === 'active' ? fault.zone : [],
  )
  const working = listZones(options).filter((zone) => !failed.includes(zone))
  return working.toSorted((a, b) => count(a) - count(b) || used.indexOf(a) - used.indexOf(b))[0]
}

function planHost({ system, options }: ManagedCluster, grown: PlacementOptions, host: string): JoinedControlPlaneInput {
  const members = listConfiguredEtcdMembers(system, options)
  const processes = createProcessInputFactories(grown)
  const plans = planClusterHosts(grown, {
    ...processes,
    etcd: (name) => ({ ...processes.etcd(name, members), initialClusterState: 'existing' }),
  })
  const { input } = plans.find(({ name }) => name === host) as HostBootPlan
  return { ...input, zone: grown.joiningZone }
}

/** Returns false if etcd keeps the member of a dead host. That host goes anyway, so that a restore can do without it. */
function leaveEtcd({ system, etcd }: ManagedCluster, host: string): boolean {
  try {
    etcd.ensureRemoved(host)
    return true
  } catch (error) {
    if (system.isUp(host) || !(error instanceof PreconditionError)) throw error
    return false
  }
}

/** Has the other API servers take a host out of the `kubernetes` Service. If they cannot, its lease expires. */
function withdrawEndpoint({ system, options, clock }: ManagedCluster, host: string): void {
  for (const peer of listCurrentControlPlanes(system, options)) {
    const reconciler = endpointReconcilerActor.at(peer)
    if (peer === host || system.peek(reconciler) === undefined) continue
    system.send(reconciler, { type: 'endpoint.withdrawn', ip: getHostIp(host) })
  }
  clock.run(WITHDRAWAL_MS)
}

/** The servers end before their host does, so that their clients' connections are reset instead of timing out. */
function stopServers({ system, clock }: ManagedCluster, host: string): void {
  for (const program of ['kube-apiserver', 'etcd'])
    system.send(unitActor.at(host, program), { type: 'unit.stop' }, KUBEADM_ADDRESS)
  clock.run(SHUTDOWN_MS)
}

/** Gives the load balancer the API servers whose etcd members vote. That of a failed join could not serve. */
function updateBackends(cluster: ManagedCluster, leavingHost?: string): void {
  const { system, options, clock } = cluster
  const backends = listVotingHosts(system, options)
    .filter((host) => host !== leavingHost)
    .map((host) => kubeApiserverActor.at(host))
  const isConfigured = (): boolean => {
    const servers = readContext(system, LOAD_BALANCER_ADDRESS)?.backends.servers.map(({ address }) => address)
    return deepEqual(servers, backends)
  }
  // A fault can end the load balancer while the message is on its way, so the result is checked.
  awaitPrecondition(cluster, () => {
    waitForLoadBalancer(cluster)
    system.send(LOAD_BALANCER_ADDRESS, { type: 'backends.set', backends })
    clock.advance(isConfigured, { withinMs: START_TIMEOUT_MS, every: 'step' })
    if (!isConfigured()) throw new PreconditionError(`${LOAD_BALANCER_ADDRESS} did not accept its new API servers`)
  })
}

function waitForLoadBalancer(cluster: ManagedCluster): void {
  const isRunning = () => cluster.system.peek(LOAD_BALANCER_ADDRESS) !== undefined
  waitFor(cluster, isRunning, `control planes cannot change while ${LOAD_BALANCER_ADDRESS} is not running`)
}

function waitFor(cluster: ManagedCluster, isDone: () => boolean, problem: string): void {
  awaitPrecondition(cluster, () => {
    if (!isDone()) cluster.clock.advance(isDone, { withinMs: START_TIMEOUT_MS, every: POLL_INTERVAL_MS })
    if (!isDone()) throw new PreconditionError(problem)
  })
}
