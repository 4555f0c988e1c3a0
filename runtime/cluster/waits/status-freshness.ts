/** The check that a status is current, which every wait makes. See docs/concepts/waiting.md. */

import type { ApiObject } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { ObjectReader, ReadableCluster } from '#runtime/cluster-state/queries/object-reader'
import { hasStaleCaches } from '#runtime/cluster-state/queries/stale-caches'
import { isReady } from '#runtime/cluster-state/queries/views'
import { acceptsWrites } from '#runtime/cluster-state/queries/write-probe'
import type { ClusterClock } from '../time/clock.ts'
import { isRoutineChange } from '../time/idle-time.ts'
import { STATUS_LAG_MS } from './waiting.ts'

/** Nodes and leaders renew their Leases at least every ten seconds. After a longer gap, a write is tried. */
const MAX_WRITE_GAP_MS = 15_000
const PROBE_INTERVAL_MS = 5_000
/** A write that was in flight when a wait began says nothing about the control plane since. */
export const IN_FLIGHT_MS = 1_000
/** Three missed heartbeats. */
const SILENT_NODE_MS = 30_000
const NODE_CHECK_INTERVAL_MS = 5_000
/** How long after a change idle time is simulated while a Lease is overdue. That suffices to call its holder silent. */
const LEASE_WATCH_MS = SILENT_NODE_MS + 2 * NODE_CHECK_INTERVAL_MS
/** Waits call `update` at least once a second. */
const MAX_UPDATE_GAP_MS = 2_000

export interface ObservedControlPlane extends ReadableCluster {
  readonly clock: ClusterClock
}

/** Finds out, during a wait, whether the stored status still follows the cluster. Call `update` as time passes. */
export class StatusFreshness {
  /** Whether the control plane cannot write at present. */
  isStale = false
  /** A node that has stopped sending heartbeats but is still Ready. */
  silentNode: string | undefined
  /** Whether the controller manager has stopped renewing its Lease. */
  isControllerManagerSilent = false
  /** Until then, the loss of a node may not have reached the status of its workloads. */
  nodeLossPendingUntilMs = -Infinity
  private readonly reader: ObjectReader
  private readonly clock: ClusterClock
  private readonly system: ActorSystem
  private readonly acceptsWrites: () => boolean
  private readonly hasControllerManager: boolean
  private lastWriteMs = -Infinity
  private lastChange = { atMs: -Infinity, revision: 0 }
  /** The writes that `hasNewWrite` has looked at. */
  private seenWrites: { readonly changeCount: number; readonly revision: number } | undefined
  /** Whether every heartbeat has been seen recently, and since the last change. */
  private areLeasesRenewed = false
  private lastProbeMs = -Infinity
  /** The times leave out idle time that was skipped, in which no Lease was renewed. */
  private samples: { readonly atMs: number; readonly revision: number }[] = []

  constructor({ reader, clock, system, options }: ObservedControlPlane) {
    this.reader = reader
    this.clock = clock
    this.system = system
    this.acceptsWrites = () => acceptsWrites(system, options)
    this.hasControllerManager = !options.apiOnly
  }

  /**
   * Whether a write has shown that the control plane worked after `startMs`. A short stability window may end before
   * one does, so a wait must go on until then, or until the status is stale.
   */
  isConfirmedAfter(startMs: number): boolean {
    return this.lastWriteMs > startMs + IN_FLIGHT_MS
  }

  update(nowMs: number): void {
    const { isServing, mirror } = this.reader
    // The Leases of a real cluster are checked when the run ends, so only the connection is checked here.
    if (mirror !== undefined) {
      this.lastWriteMs = mirror.lastHeartbeatMs
      this.isStale = !isServing
      return
    }
    const isQuiet = (): boolean => nowMs - this.lastWriteMs > MAX_WRITE_GAP_MS
    this.lastWriteMs = Math.max(this.lastWriteMs, this.clock.findLastWriteMs())
    if (isServing && isQuiet() && nowMs - this.lastProbeMs >= PROBE_INTERVAL_MS) {
      this.lastProbeMs = nowMs
      if (this.acceptsWrites()) this.lastWriteMs = nowMs
    }
    this.isStale = !isServing || isQuiet()
    this.trackChanges(nowMs)
    const simulatedMs = nowMs - this.system.idle.skippedMs
    if (simulatedMs - (this.samples.at(-1)?.atMs ?? -Infinity) >= NODE_CHECK_INTERVAL_MS)
      this.checkLeases(nowMs, simulatedMs)
    // A Lease that is no longer renewed shows only in time that is simulated.
    if (!this.areLeasesRenewed)
      this.clock.postponeSkipping(Math.min(nowMs + MAX_UPDATE_GAP_MS, this.lastChange.atMs + LEASE_WATCH_MS))
  }

  /**
   * Notes the start of the wait, and each later fault, command, ordinary timer or write. Any of these may stop a
   * heartbeat, as a new admission policy can, so only the renewals that follow it count.
   */
  private trackChanges(nowMs: number): void {
    const { reader, lastChange } = this
    const atMs = Math.max(this.hasNewWrite() ? nowMs : lastChange.atMs, this.system.idle.lastActivityMs)
    if (atMs === lastChange.atMs && nowMs > atMs + IN_FLIGHT_MS) return
    this.lastChange = { atMs, revision: reader.revision }
    this.areLeasesRenewed = false
  }

  /** Whether a write since the previous call was more than a kubelet's routine report. The first call returns true. */
  private hasNewWrite(): boolean {
    const { reader, seenWrites } = this
    const { changeCount } = reader
    if (changeCount === seenWrites?.changeCount) return false
    this.seenWrites = { changeCount, revision: reader.revision }
    if (seenWrites === undefined) return true
    const changes = reader.listChangesAfter(seenWrites.revision)
    // No changes are listed after a restore.
    return changes.length === 0 || !changes.every(isRoutineChange)
  }

  private checkLeases(nowMs: number, simulatedMs: number): void {
    const { reader } = this
    // A restore of etcd can set the revision back.
    if (reader.revision < (this.samples.at(-1)?.revision ?? 0)) this.samples = []
    this.samples.push({ atMs: simulatedMs, revision: reader.revision })
    const findSample = (ageMs: number) => this.samples.findLast(({ atMs }) => atMs <= simulatedMs - ageMs)
    const recentRevision = Math.max(this.lastChange.revision, findSample(MAX_WRITE_GAP_MS)?.revision ?? 0)
    const overdue = this.findLapsedLeases(recentRevision)
    this.areLeasesRenewed = overdue.node === undefined && !overdue.includesControllerManager
    const earlier = findSample(SILENT_NODE_MS)
    if (earlier === undefined) return
    this.samples = this.samples.slice(this.samples.indexOf(earlier))
    const silent = this.findLapsedLeases(earlier.revision)
    this.isControllerManagerSilent = silent.includesControllerManager
    this.silentNode = silent.node
    if (this.silentNode !== undefined) this.nodeLossPendingUntilMs = nowMs + NODE_CHECK_INTERVAL_MS + STATUS_LAG_MS
  }

  /** Finds out whether the controller manager, or a Ready node, has not renewed its Lease after `revision`. */
  private findLapsedLeases(revision: number) {
    const { reader } = this
    const hasLapsed = (lease: ApiObject | undefined): boolean =>
      lease === undefined || Number(lease.metadata.resourceVersion) <= revision
    const isSilent = (lease: ApiObject): boolean =>
      hasLapsed(lease) && isReady(reader.find('nodes', lease.metadata.name))
    return {
      includesControllerManager:
        this.hasControllerManager && hasLapsed(reader.find('leases', 'kube-controller-manager', 'kube-system')),
      node: reader.list('leases', 'kube-node-lease').find(isSilent)?.metadata.name,
    }
  }

  /**
   * Returns why the status cannot be trusted at present, if so.
   *
   * @param needsControllers Whether the controller manager maintains the status in question.
   */
  findProblem(needsControllers: boolean): string | undefined {
    const { isStale, silentNode, isControllerManagerSilent } = this
    if (isStale && this.reader.mirror) return 'the connection to the cluster is interrupted, so the status is stale'
    if (isStale) return 'the control plane cannot write, so the status is stale'
    if (this.hasControllerManager && hasStaleCaches(this.system, this.reader))
      return 'caches have missed the restore of etcd, so the status is stale'
    if (silentNode) return `Node ${silentNode} sends no heartbeats but is still Ready, so the status is stale`
    if (needsControllers && isControllerManagerSilent) return 'no controller manager is leading, so the status is stale'
    return undefined
  }
}
