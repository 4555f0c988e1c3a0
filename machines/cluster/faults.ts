/** The fault injection API, `cluster.faults`. Every fault is recorded, so runs with faults can be replayed. */

import { parseQuantity, parseQuantityValue } from '#api/meta/quantity'
import type { AssignClients } from '#control-plane/apiserver-load-balancer/load-balancer'
import {
  DEFAULT_SHUTDOWN_GRACE_PERIODS,
  type HostUsageChanged,
  type MemoryAndDiskUsage,
  type NodeShutdownRequest,
} from '#protocol/node-pressure'
import type { ActorSystem } from '#runtime/actor-system'
import { type Address, getAddressHost } from '#runtime/contract'
import { CloudFaultInjector } from './cloud-faults.ts'
import type { ClusterOptions } from './options/options.ts'
import { type Duration, toMilliseconds } from './time.ts'
import { LOAD_BALANCER_ADDRESS } from './topology/topology.ts'
import { UsageError } from './usage-error.ts'

const withHost = (process: Address, host: string): Address => `${process.split('/')[0]}/${host}`

/**
 * Injects faults into a cluster. Processes are identified by address (`kubelet/node-2`) and hosts by name (`node-2`).
 * Durations are milliseconds or Go durations.
 *
 * @example
 * cluster.faults.partition('node-2', '*')
 * cluster.run('6m')
 * cluster.faults.heal('node-2', '*')
 */
export class FaultInjector extends CloudFaultInjector {
  private readonly system: ActorSystem

  constructor(system: ActorSystem, options: ClusterOptions) {
    super({ system, options })
    this.system = system
  }

  /** Kills a process immediately. The host's init system restarts it. */
  crash(process: Address): void {
    this.system.operate({ op: 'crash', process })
  }
  /**
   * Stops a process and keeps it down until `start` is called.
   *
   * @throws {UsageError} When the process is unknown.
   */
  stop(process: Address): void {
    this.system.send(this.getUnitAddress(process), { type: 'unit.stop' })
  }
  /** Starts a process that was stopped with `stop`. */
  start(process: Address): void {
    this.system.send(this.getUnitAddress(process), { type: 'unit.start' })
  }
  /** Suspends a process, like SIGSTOP. It handles no events until `resume` is called. */
  pause(process: Address): void {
    this.system.operate({ op: 'pause', process })
  }
  /** Resumes a paused process, like SIGCONT. */
  resume(process: Address): void {
    this.system.operate({ op: 'resume', process })
  }
  /**
   * Buffers all watch events for an actor until `releaseWatches` is called, which makes its cache stale.
   *
   * @param address For example `reflector/cp-1/kube-scheduler/pods` or `kube-apiserver/cp-2`.
   * @throws {UsageError} When no actor is running at the address.
   */
  holdWatches(address: Address): void {
    this.requireActor('holdWatches', address)
    this.system.operate({ op: 'hold', to: address })
  }
  /**
   * Delivers the watch events buffered by `holdWatches`, in order.
   *
   * @throws {UsageError} When the address is not held and no actor is running at it.
   */
  releaseWatches(address: Address): void {
    if (!this.system.internals.heldStreams.has(address)) this.requireActor('releaseWatches', address)
    this.system.operate({ op: 'release', to: address })
  }
  /**
   * Freezes an API server's watch cache at its current revision until `releaseWatches` is called for it. The load
   * balancer's clients move to another server, so the rest of the cluster carries on.
   *
   * @throws {UsageError} When `apiserver` is not a running API server, or the cluster has one control plane.
   * @example
   * faults.freezeApiServer('kube-apiserver/cp-3')
   * kubectl.drain('node-1')
   * faults.restartAgainst('kubelet/node-1', 'kube-apiserver/cp-3')
   */
  freezeApiServer(apiserver: Address): void {
    this.requireBalancedApiServer('freezeApiServer', apiserver)
    this.holdWatches(apiserver)
    const current = this.listReplicas(apiserver).find((server) => !this.system.internals.heldStreams.has(server))
    if (current !== undefined) this.assignClients(this.system.hosts, current)
  }
  /**
   * Restarts a process so that it fills its caches from the given API server. If that server is frozen, the process
   * sees a state older than the one that it has already acted on (kubernetes/kubernetes#59848).
   *
   * A leader-elected process uses the API server on its own host, so the replica there restarts and the other replicas
   * are stopped.
   *
   * @returns The stopped replicas. Pass them to `start` to end the fault.
   * @throws {UsageError} When the process is unknown, `apiserver` is not a running API server, or the cluster has one
   *   control plane.
   */
  restartAgainst(process: Address, apiserver: Address): readonly Address[] {
    this.requireBalancedApiServer('restartAgainst', apiserver)
    this.requireProcess(process)
    const replicas = this.listReplicas(process).filter(
      (replica) => this.system.internals.actors.get(replica)?.incarnation.logic.id === 'leading-process',
    )
    const restarted = replicas.length === 0 ? process : withHost(process, getAddressHost(apiserver))
    const stopped = replicas.filter((replica) => replica !== restarted)
    for (const replica of stopped) this.stop(replica)
    if (this.system.snapshot(restarted) !== undefined) this.crash(restarted)
    this.assignClients([getAddressHost(restarted)], apiserver)
    return stopped
  }
  /** Powers a host off. Its processes end, and unsynced disk writes can be lost. */
  powerOff(host: string): void {
    this.system.operate({ op: 'powerOff', host })
  }
  /**
   * Starts a graceful shutdown. The node becomes NotReady, its kubelet terminates regular pods and then critical ones,
   * and the host powers off. `powerOn` boots it again.
   *
   * @param options.gracePeriod The kubelet's `shutdownGracePeriod`. Default `'30s'`.
   * @param options.criticalPodsGracePeriod The part of it that is reserved for critical pods. Default: a third.
   * @throws {UsageError} When the host is unknown or powered off, or the periods are invalid.
   */
  shutdown(host: string, options: { gracePeriod?: Duration; criticalPodsGracePeriod?: Duration } = {}): void {
    const totalMs = toMilliseconds(options.gracePeriod ?? DEFAULT_SHUTDOWN_GRACE_PERIODS.totalMs)
    const criticalPodsMs = toMilliseconds(options.criticalPodsGracePeriod ?? Math.floor(totalMs / 3))
    if (!(totalMs > 0 && Number.isFinite(totalMs) && criticalPodsMs >= 0 && criticalPodsMs <= totalMs))
      throw new UsageError('shutdown: gracePeriod must be positive, and criticalPodsGracePeriod must not exceed it')
    if (this.system.snapshot(`host/${host}`) === undefined)
      throw new UsageError(`shutdown: the host "${host}" is unknown or powered off; write for example node-1`)
    const event: NodeShutdownRequest = { type: 'node.shutdown', periods: { totalMs, criticalPodsMs } }
    this.system.send(`host/${host}`, event)
  }
  /**
   * Sets how much memory processes outside pods use, until the node reboots. Pods are evicted below 100Mi of free memory.
   *
   * @param quantity For example `'7Gi'`. `'0'` releases the memory.
   * @throws {UsageError} When the quantity is invalid or the node is not running.
   */
  consumeMemory(node: string, quantity: string): void {
    this.setHostUsage(node, 'memoryBytes', quantity)
  }
  /** Like `consumeMemory`, for the node's disk. Pods are evicted below 15% of free space. */
  consumeDisk(node: string, quantity: string): void {
    this.setHostUsage(node, 'diskBytes', quantity)
  }
  /** Boots a host that was powered off. A removed node stays off, as does a cloud instance that is stopped or in a failed zone. */
  powerOn(host: string): void {
    if (!this.isKeptOffByCloud(host)) this.system.operate({ op: 'powerOn', host })
  }
  /**
   * Blocks network traffic between two hosts until `heal` is called.
   *
   * @param to A host name, or `*` for all other hosts.
   * @param options.oneWay Blocks only the traffic that `from` sends. Default false.
   */
  partition(from: string, to: string, { oneWay = false }: { oneWay?: boolean } = {}): void {
    for (const other of this.resolvePeers(from, to)) this.system.operate({ op: 'partition', from, to: other, oneWay })
  }
  /** Removes a network partition. `to` may be `*` for all other hosts. */
  heal(from: string, to: string): void {
    for (const other of this.resolvePeers(from, to)) this.system.operate({ op: 'heal', from, to: other })
  }
  /** Resets the open connections between two hosts. New connections are not affected. */
  reset(from: string, to: string): void {
    this.system.operate({ op: 'reset', from, to })
  }
  /** Sets the extra network latency from one host to another. Pass 0 to remove it. */
  delay(from: string, to: string, latency: Duration): void {
    this.system.operate({ op: 'delay', from, to, ms: toMilliseconds(latency) })
  }
  /** Offsets a host's wall clock. */
  skew(host: string, offset: Duration): void {
    this.system.operate({ op: 'skew', host, ms: toMilliseconds(offset) })
  }
  /** Sets how long each disk sync (fsync) on a host takes. */
  slowDisk(host: string, syncDuration: Duration): void {
    this.system.operate({ op: 'slowDisk', host, ms: toMilliseconds(syncDuration) })
  }
  /** Reverts `slowDisk`: disk syncs take `diskMs` again. */
  restoreDiskSpeed(host: string): void {
    this.system.operate({ op: 'slowDisk', host, ms: this.system.internals.options.diskMs })
  }
  /** Fills a host's disk, so that a process crashes on its next disk sync. */
  fillDisk(host: string): void {
    this.system.operate({ op: 'fillDisk', host })
  }
  /** Reverts `fillDisk`. */
  freeDisk(host: string): void {
    this.system.operate({ op: 'freeDisk', host })
  }
  /** Erases a process's persisted data. The process notices at its next start. */
  loseDisk(process: Address): void {
    this.requireProcess(process)
    this.system.operate({ op: 'loseDisk', process })
  }

  private setHostUsage(node: string, field: keyof MemoryAndDiskUsage, quantity: string): void {
    if (parseQuantity(quantity) === undefined || parseQuantityValue(quantity) < 0)
      throw new UsageError(`"${quantity}" is not a valid size; use for example 7Gi, or 0 to release it`)
    if (this.system.snapshot(`unit/${node}/kubelet`) === undefined)
      throw new UsageError(`"${node}" is not a running node with a kubelet; write for example node-1`)
    const event: HostUsageChanged = { type: 'usage.hostChanged', usage: { [field]: parseQuantityValue(quantity) } }
    this.system.send(`host/${node}`, event)
  }

  /** Lists the running processes of the same program on all hosts. */
  private listReplicas(process: Address): readonly Address[] {
    return this.system.hosts
      .map((host) => withHost(process, host))
      .filter((replica) => this.system.snapshot(replica) !== undefined)
  }

  private assignClients(hosts: readonly string[], backend: Address): void {
    const event: AssignClients = { type: 'clients.assign', hosts, backend }
    this.system.send(LOAD_BALANCER_ADDRESS, event)
  }

  private requireBalancedApiServer(method: string, apiserver: Address): void {
    if (!this.system.hosts.includes(getAddressHost(LOAD_BALANCER_ADDRESS)))
      throw new UsageError(`${method} needs several API servers; create the cluster with controlPlanes: 3`)
    const running = this.listReplicas('kube-apiserver/cp-1')
    if (!running.includes(apiserver))
      throw new UsageError(`${method}: "${apiserver}" is not a running API server; choose from ${running.join(', ')}`)
  }

  private resolvePeers(from: string, to: string): readonly string[] {
    return to === '*' ? this.system.hosts.filter((host) => host !== from) : [to]
  }

  private requireActor(method: string, address: Address): void {
    if (this.system.snapshot(address) === undefined)
      throw new UsageError(`${method}: no actor is running at "${address}"; use one of cluster.system.addresses`)
  }

  /** A misspelled process would make the fault a no-op. A host without power has no units to compare with. */
  private requireProcess(process: Address): void {
    const { addresses, hosts } = this.system
    const host = process.split('/')[1] ?? ''
    const hostProcesses = addresses
      .filter((address) => address.startsWith(`unit/${host}/`))
      .map((unit) => `${unit.split('/')[2]}/${host}`)
    if (
      hostProcesses.includes(process) ||
      addresses.includes(process) ||
      (hostProcesses.length === 0 && hosts.includes(host))
    )
      return
    throw new UsageError(
      `there is no process "${process}"; write for example ${hostProcesses.join(', ') || 'kubelet/node-1'}`,
    )
  }

  private getUnitAddress(process: Address): Address {
    this.requireProcess(process)
    return `unit/${getAddressHost(process)}/${process.slice(0, process.indexOf('/'))}`
  }
}
