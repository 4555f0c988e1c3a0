/** Adds and removes hosts during a run. The membership is kept in the actor system, so it forks and replays. */

import * as v from 'valibot'
import { type Address, describeActor } from '#actor-model/contract'
import { abbreviateInput } from '#actor-model/options/abbreviate-input'
import { closedObject, oneOf, stringSchema } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import type { cloudInstanceMachine } from '#machines/cloud/provider/instance'
import {
  CLOUD_CONTROL_ADDRESS,
  type CloudCommand,
  getCloudCommandKey,
  getInstanceAddress,
} from '#machines/cloud/provider/messages'
import { getNodePoolAddress, type NodePoolEvent, type WorkerOrder } from '#machines/cloud/provider/node-pool/messages'
import type { TrafficNodeRole } from '#machines/container/network/traffic'
import type { RequestSource } from '#machines/container/network/types'
import { nodeNetworkActor } from '#protocol/cni'
import { type HostInput, hostActor, KUBEADM_ADDRESS } from '#protocol/host'
import { isInState } from '#protocol/states'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { PlannedOperation } from '#runtime/actor-system/operations'
import type { HostPlanner } from '#runtime/actor-system/processes/host-planner'
import { listZones } from '../options/cloud-options.ts'
import { findNodeCountProblem, type ResolvedNodePool } from '../options/node-options.ts'
import type { ResolvedClusterOptions } from '../options/options.ts'
import { PreconditionError } from '../precondition.ts'
import { readContext } from '../queries/actor-context.ts'
import { isControlPlaneHost } from './control-planes.ts'
import { getNodesFromClusterDump } from './dump.ts'
import {
  getCloudInstance,
  getNodePlacement,
  listNodePools,
  type NodePlacement,
  toPoolSettings,
} from './node-placement.ts'
import { createProcessInputFactories } from './processes.ts'
import { type HostBootPlan, listWorkerHosts, planClusterHosts } from './topology.ts'
import { createNodeSource } from './traffic-nodes.ts'

export interface ClusterHosts {
  readonly system: ActorSystem
  readonly options: ResolvedClusterOptions
}
interface WorkerHost extends NodePlacement {
  readonly name: string
}
/** The options do not describe a worker that joined later, so its host carries its placement. */
interface JoinedHostInput extends HostInput {
  readonly placement: NodePlacement
}

export interface AddNodeOptions {
  /** A control plane joins etcd as a learner, and the call waits until it votes and serves. Default: `worker`. */
  readonly role?: 'worker' | 'control-plane' | undefined
  /** Default: the first pool that the cluster was created with. */
  readonly pool?: string | undefined
  /** Default: the working zone in which the pool has the fewest nodes, or that with the fewest control planes. */
  readonly zone?: string | undefined
  /** A worker whose labels from the cluster option `labels` are copied, except the hostname. Default: none. */
  readonly labelsOf?: string | undefined
}

export const addNodeSchema = closedObject({
  role: v.optional(oneOf(['worker', 'control-plane'])),
  pool: v.optional(stringSchema),
  zone: v.optional(stringSchema),
  labelsOf: v.optional(stringSchema),
})

/** Returns the current workers, oldest first, including those without power. */
export function listWorkers({ system, options }: ClusterHosts): WorkerHost[] {
  const initial = new Set(listWorkerHosts(options))
  return system.hosts.flatMap((name) => {
    const input = system.host(name)?.boot?.input as Partial<JoinedHostInput> | undefined
    const placement = initial.has(name) ? getNodePlacement(options, name) : input?.placement
    return placement === undefined ? [] : [{ name, ...placement }]
  })
}

/** Returns the workers that count towards a pool's size, oldest first. An interrupted one that was replaced does not. */
export function listPoolMembers(cluster: ClusterHosts, pool: string): string[] {
  const { system } = cluster
  const members = readContext(system, getNodePoolAddress(pool, true))?.members
  const isReplaced = (name: string): boolean =>
    isInState<typeof cloudInstanceMachine>(system.peek(getInstanceAddress(name))?.value, 'interrupted') &&
    members?.every((member) => member.name !== name) === true
  return listWorkers(cluster)
    .filter((worker) => worker.pool.name === pool && !isReplaced(worker.name))
    .map(({ name }) => name)
}

export function requireNamed<T extends { readonly name: string }>(kind: string, name: string, items: readonly T[]): T {
  const found = items.find((item) => item.name === name)
  if (found !== undefined) return found
  const names = items
    .slice(0, 20)
    .map((item) => item.name)
    .join(', ')
  throw new UsageError(
    `there is no ${kind} "${abbreviateInput(name)}"; ${names ? `choose from ${names}` : `the cluster has no ${kind}s`}`,
  )
}
export function requireWorker(cluster: ClusterHosts, name: string): WorkerHost {
  if (cluster.system.host(name)?.removed)
    throw new PreconditionError(`there is no worker "${name}"; it has been removed`)
  return requireNamed('worker', name, listWorkers(cluster))
}
export const requireZone = ({ options }: ClusterHosts, zone: string): string =>
  requireNamed(
    'zone',
    zone,
    listZones(options).map((name) => ({ name })),
  ).name

/** The command also reaches a cloud API that is down or restarts. Does nothing in a cluster without a cloud. */
export function sendCloudCommand({ system, options }: ClusterHosts, command: CloudCommand, from?: Address): void {
  if (options.cloud !== undefined)
    system.sendRetained(CLOUD_CONTROL_ADDRESS, getCloudCommandKey(command), command, from)
}

function chooseZone(cluster: ClusterHosts, pool: ResolvedNodePool): string | undefined {
  const workers = listWorkers(cluster)
  const getCost = (zone: string): number => {
    const inZone = workers.filter((worker) => worker.zone === zone)
    const booted = inZone.filter(({ name }) => cluster.system.host(name)?.boots !== 0)
    const isDown = booted.length > 0 && !booted.some(({ name }) => cluster.system.isUp(name))
    return inZone.filter((worker) => worker.pool.name === pool.name).length + (isDown ? workers.length : 0)
  }
  return [...(pool.zones ?? listZones(cluster.options))].sort((a, b) => getCost(a) - getCost(b))[0]
}

function findGrowthProblem(cluster: ClusterHosts, added: number): string | undefined {
  if (added > 0 && getNodesFromClusterDump(cluster.options.objects).size > 0)
    return 'nodes cannot join a cluster that was started from exported objects (--from)'
  return findNodeCountProblem(listWorkers(cluster).length + added, cluster.options)
}

export function requireRoomForWorkers(cluster: ClusterHosts, added: number): void {
  const problem = findGrowthProblem(cluster, added)
  if (problem !== undefined) throw new UsageError(problem)
}

/** Returns the number and name of the worker that joins next. Those of removed hosts are never reused. */
export function getNextWorker(system: ActorSystem) {
  const ordinal = [...system.internals.hosts.keys()].filter((host) => host.startsWith('node-')).length + 1
  return { ordinal, host: `node-${ordinal}` }
}

/** Adds the host at once, because the caller needs its name, and has the pool start it. */
export function addWorker(cluster: ClusterHosts, request: AddNodeOptions, planned: PlannedOperation = {}): string {
  const { system, options } = cluster
  requireRoomForWorkers(cluster, 1)
  const pools = listNodePools(options)
  const firstPool = options.nodes > 0 ? pools[0] : (pools[1] ?? pools[0])
  const pool = requireNamed('node pool', request.pool ?? firstPool.name, pools)
  if (request.zone !== undefined) requireZone(cluster, request.zone)
  // A test first completes its open stability windows. A pool can grow meanwhile, so the name is chosen afterwards.
  if (!planned.isPlanned)
    system.observers.beforeOperation.emit({ op: 'addHost', host: getNextWorker(system).host, boot: undefined })
  const zone = request.zone ?? chooseZone(cluster, pool)
  const { ordinal, host: name } = getNextWorker(system)
  const { 'kubernetes.io/hostname': _, ...own } = options.labels[request.labelsOf ?? name] ?? {}
  const labels = { [name]: own }
  // The new host is planned as the last worker of a larger cluster, so it gets the same processes as any other.
  const grown = {
    ...options,
    nodes: ordinal - 1,
    labels,
    nodePools: [{ ...pool, size: 1, ...(zone && { zones: [zone] }) }],
  }
  const plan = planClusterHosts(grown, createProcessInputFactories(grown)).find((host) => host.name === name)
  const input: JoinedHostInput = { ...(plan as HostBootPlan).input, placement: { pool, zone } }
  if (options.cloud === undefined) startPool(cluster, pool)
  addHost(cluster, name, input, planned)
  if (options.cloud === undefined) tellPool(cluster, pool, { type: 'pool.hostAdded', member: { name, zone } })
  else createInstance(cluster, grown, name)
  updateTrafficSources(cluster)
  return name
}

/** Lets node pools add workers by themselves. */
export const createHostPlanner = (options: ResolvedClusterOptions): HostPlanner<ActorSystem> => ({
  addHosts(system, request) {
    const { pool, count, zone } = request as WorkerOrder
    const problem = findGrowthProblem({ system, options }, count)
    if (problem !== undefined) return problem
    for (let i = 0; i < count; i++) addWorker({ system, options }, { pool, zone }, PLANNED)
    return undefined
  },
  onHostRemoved: (system) => updateTrafficSources({ system, options }),
})

/** Starts a pool of a cluster without a cloud, unless it is running. In a cloud, the cloud API does that. */
function startPool(cluster: ClusterHosts, pool: ResolvedNodePool): void {
  const address = getNodePoolAddress(pool.name, false)
  if (cluster.system.peek(address) !== undefined) return
  const members = listWorkers(cluster)
    .filter((worker) => worker.pool.name === pool.name)
    .map(({ name, zone }) => ({ name, zone }))
  const { machine, input } = describeActor(address, 'node-pool', { settings: toPoolSettings(pool), members })
  cluster.system.operate({ op: 'spawn', address, machine, input })
}

/** Returns when the pool has handled the event, which takes no time. A new host then has power, and a fault can cut it. */
function tellPool({ system }: ClusterHosts, pool: ResolvedNodePool, event: NodePoolEvent): void {
  const to = getNodePoolAddress(pool.name, false)
  const before = system.peek(to)
  system.sendUrgent(to, event)
  while (system.peek(to) === before && system.due === system.now) system.step()
}

const PLANNED: PlannedOperation = { isPlanned: true }

function addHost({ system }: ClusterHosts, name: string, input: HostInput, planned: PlannedOperation): void {
  system.operate({ op: 'addHost', host: name, boot: describeActor(hostActor.at(name), 'host', input), ...planned })
}

function createInstance(cluster: ClusterHosts, grown: ResolvedClusterOptions, name: string): void {
  const instance = { ...getCloudInstance(grown, name), state: 'pending' } as const
  sendCloudCommand(cluster, { type: 'cloud.createInstance', instance })
}

/** @param grown The options of a cluster that would have been created with this host. */
export function startControlPlaneHost(
  cluster: ClusterHosts,
  grown: ResolvedClusterOptions,
  name: string,
  input: HostInput,
): void {
  addHost(cluster, name, input, PLANNED)
  if (cluster.options.cloud === undefined) cluster.system.operate({ op: 'powerOn', host: name, ...PLANNED })
  else createInstance(cluster, grown, name)
  updateTrafficSources(cluster)
}

/** Removes a host and its instance, without telling Kubernetes. A worker's pool takes that as a loss. */
export function destroyHost(cluster: ClusterHosts, name: string): void {
  // A fault can remove a worker, but only a command removes a control plane.
  const isPlanned = isControlPlaneHost(name)
  cluster.system.operate({ op: 'removeHost', host: name, ...(isPlanned && PLANNED) })
  const from = isPlanned ? KUBEADM_ADDRESS : undefined
  sendCloudCommand(cluster, { type: 'cloud.controlInstance', name, command: 'instance.delete' }, from)
  updateTrafficSources(cluster)
}

/** Removes a worker's host, and has its pool shrink and delete the instance. It does not tell Kubernetes. */
export function removeFromPool(cluster: ClusterHosts, { name, pool }: WorkerHost): void {
  const hasCloud = cluster.options.cloud !== undefined
  if (!hasCloud) startPool(cluster, pool)
  cluster.system.operate({ op: 'removeHost', host: name, shrinksPool: true })
  if (hasCloud)
    sendCloudCommand(cluster, { type: 'cloud.controlInstance', name, command: 'instance.delete', shrinksPool: true })
  else tellPool(cluster, pool, { type: 'pool.hostRemoved', name })
  updateTrafficSources(cluster)
}

export const listHostsWithNetwork = (system: ActorSystem): string[] =>
  system.hosts.filter((host) => system.peek(nodeNetworkActor.at(host)) !== undefined)

/** Lists one source for each node, running ones first. A node that is down now may be the only one that is up later. */
export function listTrafficSources(cluster: ClusterHosts, role: TrafficNodeRole): RequestSource[] {
  const workers = listWorkers(cluster).map(({ name }) => name)
  const hosts = new Set([...listHostsWithNetwork(cluster.system), ...workers])
  return [...hosts].map((host) => createNodeSource(cluster.options, host, role))
}

/** Traffic cannot watch the Nodes instead, because it must also work while the API server is down. */
function updateTrafficSources(cluster: ClusterHosts): void {
  const { system } = cluster
  for (const address of system.addresses.filter((each) => system.machineId(each) === 'traffic')) {
    const role = readContext<'traffic'>(system, address)?.input.nodeRole
    if (role === undefined) continue
    const sources = listTrafficSources(cluster, role)
    // Without any node, the requests go on failing at the last one.
    if (sources.length > 0) system.send(address, { type: 'traffic.sourcesChanged', sources })
  }
}
