/** The options and defaults that every wait shares, and the check that a status is current. See docs/concepts/waiting.md. */

import * as v from 'valibot'
import { type Duration, formatElapsedTime, toMilliseconds } from '#actor-model/options/duration'
import { durationSchema, parseOptions } from '#actor-model/options/parse'
import { closedObject } from '#base/schema'
import type { ApiObject } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { ObjectReader, ReadableCluster } from '#runtime/cluster-state/queries/object-reader'
import { hasStaleCaches } from '#runtime/cluster-state/queries/stale-caches'
import { isReady } from '#runtime/cluster-state/queries/views'
import { acceptsWrites } from '#runtime/cluster-state/queries/write-probe'
import type { ClusterClock } from '../time/clock.ts'
import { isRoutineChange } from '../time/idle-time.ts'

/**
 * The options of a wait, such as `eventually` or `waitForReady`. Durations are in simulated time: milliseconds, or text
 * such as `'90s'` or `'30d'`.
 */
export interface WaitOptions {
  /**
   * The timeout: how long the condition may take to become true. The time for which it must then stay true
   * (`stableFor`) may end after this timeout. Default `'10m'`.
   */
  readonly within?: Duration | undefined
  /**
   * How long the condition must stay true once it has become true. With 0, a single moment is enough. The default is
   * one minute. The simulator extends that default, up to ten minutes, if a failure could take longer to appear, as
   * with a slow liveness probe or a lost node.
   */
  readonly stableFor?: Duration | undefined
}

/** The option of every command that blocks. */
export interface LimitOptions {
  /** The timeout in simulated time, including any retries: milliseconds, or text such as `'90s'`. Default `'10m'`. */
  readonly within?: Duration | undefined
}

/** Outlasts the eviction of a lost node's pods, which takes six minutes. */
export const DEFAULT_WITHIN = '10m'
export const DEFAULT_WITHIN_MS = toMilliseconds(DEFAULT_WITHIN)
export const MIN_WINDOW_MS = 60_000
/** After ten minutes the kubelet, too, stops treating a container as crash-looping. */
export const MAX_WINDOW_MS = 600_000
/** The time that a change may take to show in a status. */
export const STATUS_LAG_MS = 10_000

export const waitEntries = { within: v.optional(durationSchema), stableFor: v.optional(durationSchema) }
const waitSchema = closedObject(waitEntries)

/** The result may be parsed again, so it must not be in microseconds. */
function addUnit(duration: Duration): Duration {
  const isInRange = typeof duration === 'number' && (duration === 0 || duration >= 1) && duration < Infinity
  if (!isInRange) return duration
  return formatElapsedTime(duration) as Duration
}

export interface ResolvedWait {
  /** With its unit, for messages. */
  readonly within: Duration
  readonly withinMs: number
  /** Whether nobody has set the limit, so that generated faults extend it. */
  readonly isDefault?: boolean
  /** Undefined for the default window. */
  readonly stableForMs: number | undefined
}

/**
 * @param source The function that received the options, for error messages.
 * @throws {InvalidOptionsError} When an option is unknown or is not a duration.
 */
export function resolveWait(source: string, options: WaitOptions = {}, defaults: WaitOptions = {}): ResolvedWait {
  const parsed = parseOptions(waitSchema, options, source)
  const within = parsed.within ?? defaults.within ?? DEFAULT_WITHIN
  const stableFor = parsed.stableFor ?? defaults.stableFor
  return {
    within: addUnit(within),
    withinMs: toMilliseconds(within),
    isDefault: (parsed.within ?? defaults.within) === undefined,
    stableForMs: stableFor === undefined ? undefined : toMilliseconds(stableFor),
  }
}

export type ResolvedLimit = Pick<ResolvedWait, 'within' | 'withinMs' | 'isDefault'>
const limitSchema = closedObject({ within: waitEntries.within })

/** Like `resolveWait`, for a command, which has no stability window. */
export const resolveLimit = (source: string, options: LimitOptions = {}): ResolvedLimit =>
  resolveWait(source, parseOptions(limitSchema, options, source))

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

/** A shorter explicit window asks to be decided before a silent node or controller manager can be noticed. */
export const isFullWindow = (stableForMs: number | undefined): boolean =>
  (stableForMs ?? MIN_WINDOW_MS) >= MIN_WINDOW_MS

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
