/**
 * Checks the invariants that must hold after every step under any fault: those of single components and those that span
 * several. Only the state that a step changed is checked.
 */

import { formatSimulatedTime } from '#actor-model/options/duration'
import type { ApiProfile } from '#api/schema/schema'
import {
  findRelistViolation,
  findWatchViolation,
  findWriteAfterLeaseDeadline,
  hasRenewedLease,
  type LeaderElectorInvariantContext,
  type LeadershipTimes,
  type ReflectorInvariantContext,
} from '#client/invariants'
import { type EtcdMemberContext, isRaftLeader } from '#machines/control-plane/etcd/context'
import { checkLeaderAppendOnly, findRaftViolations } from '#machines/control-plane/etcd/invariants'
import { getStoreGeneration, type MvccStore, type StoreRestore } from '#machines/control-plane/etcd/mvcc/store'
import { getLogTerm } from '#machines/control-plane/etcd/raft/log'
import { evictionInvariants } from '#machines/control-plane/kube-apiserver/invariants'
import type { SelectionPredicate } from '#machines/control-plane/kube-apiserver/watch-cache/selection-predicate'
import { deploymentInvariants } from '#machines/control-plane/kube-controller-manager/controllers/deployment/invariants'
import { schedulerInvariants } from '#machines/control-plane/kube-scheduler/invariants'
import { findKubeletViolations } from '#machines/node/kubelet/invariants'
import type { ApiRequest, ApiResponse, WatchChange, WatchEvents } from '#protocol/api'
import type { ReflectorInput } from '#protocol/cache'
import type { ActorTransitionToCheck, Invariant } from '#protocol/invariants'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { ActorStepSnapshots, TraceRecord } from '#runtime/actor-system/observation/trace'
import type { ActorIncarnation } from '#runtime/actor-system/state/state'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import { findLatestEtcdStore } from '#runtime/cluster-state/queries/objects'
import { getReflectorSelection } from '#runtime/cluster-state/queries/stale-caches'
import { listCurrentEtcdMembers } from '#runtime/cluster-state/topology/control-planes'
import { EtcdCommitHistory } from './commit-history.ts'
import { ObjectInvariants } from './objects.ts'

const STEP_INVARIANTS: readonly Invariant<never>[] = [
  ...schedulerInvariants,
  ...deploymentInvariants,
  ...evictionInvariants,
]

/** A violated invariant, with the actor and the simulated time of the violating step. */
export interface ClusterInvariantViolation {
  readonly description: string
  readonly actor: string
  readonly detail: string
  readonly at: number
}
export const formatInvariantViolation = ({ description, actor, detail, at }: ClusterInvariantViolation): string =>
  `always: ${description} (at ${formatSimulatedTime(at)}, ${actor}: ${detail})`

/** Checks invariants on each step of an actor system. Its bookkeeping is kept outside the simulation's state. */
export class InvariantMonitor {
  private readonly system: ActorSystem
  private readonly profile: ApiProfile
  private readonly listMembers: () => readonly string[]
  private history: EtcdCommitHistory
  private restore: StoreRestore | undefined
  private readonly objects: ObjectInvariants
  private readonly invariantsByMachine = new Map<string, Invariant<never>[]>()
  private readonly leaderships = new Map<string, LeadershipTimes>()
  private readonly electionRevisions = new Map<string, number>()
  private readonly selections = new WeakMap<ActorIncarnation, SelectionPredicate>()
  /** The first violation. Checking stops once it is set. */
  violation: ClusterInvariantViolation | undefined
  /** The violations that known bugs of Kubernetes have caused. Checking continues after them. */
  readonly upstreamBugs: { readonly property: string; readonly message: string }[] = []

  constructor(system: ActorSystem, profile: ApiProfile, options: ResolvedClusterOptions) {
    this.system = system
    this.profile = profile
    this.listMembers = () => listCurrentEtcdMembers(system, options)
    const store = findLatestEtcdStore(system, this.listMembers())
    this.history = new EtcdCommitHistory(profile, store?.revision ?? 0)
    this.restore = store?.restore
    this.objects = new ObjectInvariants(system, this.listMembers)
    system.observers.operations.subscribe((operation) => {
      if (operation.op === 'resume') this.recordResume(operation.process)
      // When idle time is skipped, each leader is assumed to have renewed its lease meanwhile.
      if (operation.op === 'skip') for (const process of this.leaderships.keys()) this.recordResume(process)
    })
    for (const invariant of STEP_INVARIANTS) {
      const { machine } = invariant
      this.invariantsByMachine.set(machine, [...(this.invariantsByMachine.get(machine) ?? []), invariant])
    }
  }

  /** The trace sink to register with the actor system. */
  readonly sink = (record: TraceRecord, { before, after }: ActorStepSnapshots): void => {
    if (this.violation !== undefined || after === undefined) return
    const { at, from, to: self, event, effects } = record
    this.checkStep(record.machine, {
      self,
      at,
      from,
      event,
      effects,
      previousState: record.before,
      state: record.after,
      before: before?.context,
      after: after.context,
    })
  }

  private checkStep(machine: string, step: ActorTransitionToCheck): void {
    for (const { description, findViolation } of this.invariantsByMachine.get(machine) ?? [])
      this.recordViolation(description, step, findViolation(step as never))
    if (step.before !== undefined)
      for (const description of findKubeletViolations(machine, step))
        this.recordViolation(description, step, `after ${step.event.type}`)
    if (machine === 'etcd') this.checkEtcdMember(step as ActorTransitionToCheck<EtcdMemberContext>)
    else if (machine === 'reflector')
      this.checkReflector(step as ActorTransitionToCheck<ReflectorInvariantContext & ReflectorInput>)
    else if (machine === 'leader-elector')
      this.recordLeaseRenewal(step as ActorTransitionToCheck<LeaderElectorInvariantContext>)
    else if (machine === 'api-request') this.checkAcknowledgedWrite(step)
    this.checkObjects(machine, step)
    if (step.effects.length > 0) this.checkLeaderLease(machine, step)
  }

  private checkObjects(machine: string, step: ActorTransitionToCheck): void {
    const violation = this.objects.findViolation(machine, step)
    if (violation === undefined) return
    const [description, detail, upstreamBug] = violation
    if (upstreamBug === undefined) this.recordViolation(description, step, detail)
    else this.upstreamBugs.push({ property: description, message: `${detail}. ${upstreamBug}` })
  }

  private recordViolation(description: string, { self, at }: ActorTransitionToCheck, detail: string | undefined): void {
    if (detail !== undefined) this.violation ??= { description, actor: self, detail, at }
  }

  /** A restore discards writes on purpose, so the history begins again with the first member that starts from it. */
  private followRestore(store: MvccStore): void {
    if (getStoreGeneration(store) <= (this.restore?.generation ?? 0)) return
    this.restore = store.restore
    this.history = new EtcdCommitHistory(this.profile, store.revision)
    this.electionRevisions.clear()
    this.objects.recordRestore()
  }

  private checkEtcdMember(step: ActorTransitionToCheck<EtcdMemberContext>): void {
    const { before, after } = step
    this.followRestore(after.replica.store)
    if (before?.replica.store !== after.replica.store)
      this.recordViolation(
        DURABILITY_INVARIANT,
        step,
        this.history.recordApplied(before?.replica.store, after.replica.store),
      )
    if (before !== undefined && isRaftStateUnchanged(before, after)) return
    const members: EtcdMemberContext[] = []
    for (const member of this.listMembers()) {
      const context = member === after.self ? undefined : this.system.peek(member)?.context
      if (context !== undefined) members.push(context as EtcdMemberContext)
    }
    members.push(after)
    const lostEntry = before && checkLeaderAppendOnly(before, after).at(0)
    this.recordViolation('raft keeps its five safety properties', step, lostEntry ?? findRaftViolations(members).at(0))
    this.checkLeaderCompleteness(step)
  }

  /**
   * A leader that has applied an entry of its own term must have applied every write acknowledged before its election.
   */
  private checkLeaderCompleteness(step: ActorTransitionToCheck<EtcdMemberContext>): void {
    const { before, after } = step
    const { self, term, log, replica } = after
    if (!isRaftLeader(after)) return
    const termKey = `${self} ${term}`
    if (before === undefined || !isRaftLeader(before) || before.term !== term)
      this.electionRevisions.set(termKey, this.history.revision)
    const electionRevision = this.electionRevisions.get(termKey)
    if (
      electionRevision === undefined ||
      replica.store.revision >= electionRevision ||
      getLogTerm(log, after.applied) !== term
    )
      return
    this.recordViolation(
      DURABILITY_INVARIANT,
      step,
      `leads in term ${term} with revision ${replica.store.revision}; ${electionRevision} was acknowledged`,
    )
  }

  private checkAcknowledgedWrite(step: ActorTransitionToCheck): void {
    for (const effect of step.effects) {
      if (effect.do !== 'respond' || effect.event.type !== 'api.response') continue
      const { code, object } = effect.event as ApiResponse
      const revision = Number(object?.metadata?.resourceVersion)
      if (code >= 300 || object === undefined || !(revision > this.history.startRevision)) continue
      // The response may have been under way during a restore, or come from a cache that has missed it.
      if (revision <= (this.restore?.previousRevision ?? 0)) continue
      const { name } = object.metadata
      if (isDryRun(step.after) || this.history.hasWrite(revision, name)) continue
      this.recordViolation(
        DURABILITY_INVARIANT,
        step,
        `acknowledges a write to ${object.kind} ${name} at revision ${revision}, but no etcd member has committed that write`,
      )
    }
  }

  private checkReflector(step: ActorTransitionToCheck<ReflectorInvariantContext & ReflectorInput>): void {
    const { event, before, after } = step
    if (event.type === 'api.response' && (event as ApiResponse).list !== undefined && after.cache !== before?.cache)
      this.recordViolation(
        'after a relist, the informer cache matches the list response',
        step,
        findRelistViolation(step),
      )
    if (event.type !== 'watch.events' || before === undefined) return
    // Watches do miss events after such a restore, in a real cluster too.
    if (this.restore?.invalidatesCaches === false) return
    const { changes, resourceVersion } = event as WatchEvents
    const from = Math.max(Number(before.cache.resourceVersion), this.history.startRevision)
    const committed = this.history.listChanges(after.resource, this.getSelection(step), from, Number(resourceVersion))
    // Changes from before monitoring began cannot be verified.
    const isMonitored = ({ object }: WatchChange): boolean =>
      Number(object.metadata.resourceVersion) > this.history.startRevision
    const monitoredStep = changes.every(isMonitored)
      ? step
      : { ...step, event: { ...event, changes: changes.filter(isMonitored) } }
    this.recordViolation(
      'inside one watch no event is missed or out of order',
      step,
      findWatchViolation(monitoredStep, committed),
    )
  }

  private getSelection({ self, after }: ActorTransitionToCheck<ReflectorInput>): SelectionPredicate {
    const reflector = this.system.incarnation(self) as ActorIncarnation
    const cached = this.selections.get(reflector)
    if (cached !== undefined) return cached
    const selection = getReflectorSelection(this.profile, after)
    this.selections.set(reflector, selection)
    return selection
  }

  private recordLeaseRenewal(step: ActorTransitionToCheck<LeaderElectorInvariantContext>): void {
    if (!hasRenewedLease(step)) return
    const { notify } = step.after
    const thawedAt = this.leaderships.get(notify)?.thawedAt ?? Number.NEGATIVE_INFINITY
    this.leaderships.set(notify, { renewedAt: step.at, thawedAt })
  }

  private checkLeaderLease(machine: string, step: ActorTransitionToCheck): void {
    if (LEASE_EXEMPT_MACHINES.has(machine)) return
    const process = this.system.incarnation(step.self)?.process
    const leadership = process === undefined ? undefined : this.leaderships.get(process)
    if (leadership !== undefined)
      this.recordViolation(
        'a leader acts no longer than its lease timings allow',
        step,
        findWriteAfterLeaseDeadline(step, leadership),
      )
  }

  private recordResume(process: string): void {
    const leadership = this.leaderships.get(process)
    if (leadership !== undefined) this.leaderships.set(process, { ...leadership, thawedAt: this.system.now })
  }
}

const DURABILITY_INVARIANT = 'no acknowledged write is lost'
/** Machines that may write without holding the leader lease. */
const LEASE_EXEMPT_MACHINES: ReadonlySet<string> = new Set(['leader-elector', 'event-recorder'])

const isRaftStateUnchanged = (a: EtcdMemberContext, b: EtcdMemberContext): boolean =>
  a.term === b.term && a.lead === b.lead && a.log === b.log && a.applied === b.applied && a.commit === b.commit

const isDryRun = (context: unknown): boolean =>
  (context as { readonly request?: ApiRequest }).request?.options?.dryRun === true
