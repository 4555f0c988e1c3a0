/** Adds and removes control planes, as `kubeadm join --control-plane` and `kubeadm reset` do. */

import { isNotFound } from '#client/errors'
import { listZones } from '#cluster-core/options/cloud-options'
import { PreconditionError } from '#cluster-core/precondition'
import { readContext } from '#cluster-core/queries/actor-context'
import {
  getControlPlaneZone,
  isControlPlaneHost,
  listCurrentApiServers,
  listCurrentControlPlanes,
  mayChangeControlPlanes,
} from '#cluster-core/topology/control-planes'
import {
  type AddNodeOptions,
  destroyWorker,
  requireNamed,
  requireZone,
  startHost,
} from '#cluster-core/topology/node-membership'
import { createProcessInputFactories } from '#cluster-core/topology/processes'
import { type HostBootPlan, LOAD_BALANCER_ADDRESS, planClusterHosts } from '#cluster-core/topology/topology'
import { etcdMemberActor } from '#control-plane/etcd/context'
import { kubeApiserverActor } from '#control-plane/kube-apiserver/setup'
import { sendToUnit } from '#faults/kinds/processes'
import { toForcedDrain } from '#protocol/kubectl'
import { UsageError } from '#runtime/base/options/usage-error'
import type { EtcdMaintenance } from './etcd.ts'
import type { Kubectl } from './kubectl.ts'
import type { RemoveNodeOptions } from './node-removal.ts'
import type { ObservedControlPlane } from '../waits/waiting.ts'

type ManagedCluster = ObservedControlPlane & { readonly etcd: EtcdMaintenance; readonly kubectl: Kubectl }

/** kubeadm's `controlPlaneComponentHealthCheck`. */
const START_TIMEOUT_MS = 240_000

function requireStackedEtcd({ options }: ManagedCluster): void {
  if (!mayChangeControlPlanes(options))
    throw new UsageError(
      'control planes can only change behind a load balancer, with an etcd member on each; create the cluster with controlPlanes: 3',
    )
}

function updateLoadBalancer({ system, options, clock }: ManagedCluster): void {
  const backends = listCurrentApiServers(system, options)
  const isRunning = () => system.snapshot(LOAD_BALANCER_ADDRESS) !== undefined
  clock.advance(isRunning, { withinMs: START_TIMEOUT_MS, every: 500 })
  if (!isRunning()) throw new PreconditionError('the load balancer of the API servers is not running')
  system.send(LOAD_BALANCER_ADDRESS, { type: 'backends.set', backends })
}

/** Returns the zone with the fewest control planes; among equals, that of the oldest, which is replaced next. */
function chooseZone({ system, options }: ManagedCluster): string | undefined {
  const used = listCurrentControlPlanes(system, options).map((host) => getControlPlaneZone(system, options, host))
  const count = (zone: string): number => used.filter((each) => each === zone).length
  return listZones(options).toSorted((a, b) => count(a) - count(b) || used.indexOf(a) - used.indexOf(b))[0]
}

export function joinControlPlane(cluster: ManagedCluster, request: AddNodeOptions): string {
  const { system, options, etcd, clock } = cluster
  requireStackedEtcd(cluster)
  if ((request.pool ?? request.labelsOf) !== undefined)
    throw new UsageError('a control plane takes no pool or labelsOf')
  const zone = request.zone === undefined ? chooseZone(cluster) : requireZone(cluster, request.zone)
  // Removed hosts count, so names and addresses are never reused.
  const count = [...system.internals.hosts.keys()].filter(isControlPlaneHost).length + 1
  const name = `cp-${count}`
  const local = etcdMemberActor.at(name)
  const members = [local, ...etcd.status().map(({ member }) => member)]
  etcd.addLearner(name)
  const nodePools = [...options.nodePools, { name, size: 0, ...(zone && { zones: [zone] }) }]
  const grown = { ...options, controlPlanes: count, etcd: count, nodePools }
  const processes = createProcessInputFactories(grown)
  const plan = planClusterHosts(grown, {
    ...processes,
    etcd: (host) => ({ ...processes.etcd(host, members), initialClusterState: 'existing' }),
    apiserver: (host) => processes.apiserver(host, [local]),
  }).find((host) => host.name === name) as HostBootPlan
  const input = { ...plan.input, zone }
  startHost(cluster, grown, name, input)
  const wait = { withinMs: START_TIMEOUT_MS, every: 500 }
  clock.advance(() => system.snapshot(local) !== undefined, wait)
  etcd.promote(name)
  const isServing = () => (readContext(system, kubeApiserverActor.at(name))?.cache.revision ?? 0) > 0
  clock.advance(isServing, wait)
  updateLoadBalancer(cluster)
  if (!isServing()) throw new PreconditionError(`addNode: the API server of ${name} did not start`)
  return name
}

export function resetControlPlane(
  cluster: ManagedCluster,
  name: string,
  { drain = true, ...limit }: RemoveNodeOptions,
): void {
  const { system, options, etcd, kubectl, clock } = cluster
  requireStackedEtcd(cluster)
  const hosts = listCurrentControlPlanes(system, options).map((host) => ({ name: host }))
  requireNamed('control plane', name, hosts)
  if (hosts.length === 1) throw new UsageError(`${name} is the last control plane`)
  const isRegistered = () => options.systemPods && !isNotFound(kubectl.attempt(['get', 'node', name], limit))
  if (drain && system.isUp(name) && isRegistered()) kubectl.runner.run(toForcedDrain(name), limit)
  try {
    if (etcd.status().some(({ member }) => member === etcdMemberActor.at(name))) etcd.removeMember(name)
  } catch (error) {
    // A dead host goes even without a quorum, so that a restore can form a cluster of the survivors.
    if (system.isUp(name) || !(error instanceof PreconditionError)) throw error
  }
  if (system.isUp(name)) {
    // The processes end before the host does, so that their clients' connections are reset.
    for (const actor of [kubeApiserverActor, etcdMemberActor]) sendToUnit(actor.at(name), 'unit.stop')(cluster)
    clock.run(1_000)
  }
  destroyWorker(cluster, name)
  updateLoadBalancer(cluster)
  if (isRegistered()) kubectl.delete(`node/${name}`, { wait: false, ...limit })
}
