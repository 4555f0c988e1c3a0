/**
 * `cluster.etcd`: the maintenance operations of etcdctl and etcdutl, such as a backup and its restoration:
 *
 *     const backup = cluster.etcd.snapshot()
 *     cluster.kubectl.delete('deployment/web')
 *     cluster.etcd.restore(backup)
 *
 * Most operations send requests to a simulated member, and advance simulated time until it responds. `status`,
 * `snapshot` and `restore` work directly on the members' state and disks. An operation that etcd cannot serve throws a
 * `PreconditionError`, on which `awaitPrecondition` repeats it if a random fault may be the cause.
 */

import * as v from 'valibot'
import { type Address, type CallLostEvent, deriveRandom, getAddressHost } from '#actor-model/contract'
import { checkArguments, rejectExtraArguments } from '#actor-model/options/arguments'
import { refuseUnknownMembers } from '#actor-model/options/members'
import { parseOptions } from '#actor-model/options/parse'
import { UsageError } from '#actor-model/options/usage-error'
import { closedObject, stringSchema, wholeNumber } from '#base/schema'
import { type EtcdMemberContext, isRaftLeader, readEtcdDisk } from '#machines/control-plane/etcd/context'
import { RESTORE_DISK_KEY, type RestoreSettings } from '#machines/control-plane/etcd/maintenance/restore'
import { getMemberName, getPeerUrl, toNumericMemberId } from '#machines/control-plane/etcd/membership/identity'
import { getLatestKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import type { EtcdErrorResponse, EtcdRequest, EtcdResponse } from '#protocol/etcd'
import type { EtcdAlarm } from '#protocol/etcd-admin'
import type { HardState, RaftMember } from '#protocol/raft'
import { reportOtherRead } from '#runtime/actor-system/handles/reads'
import { EMPTY_DISK } from '#runtime/actor-system/state/disk'
import { FailedCommandError, PreconditionError } from '#runtime/cluster-state/precondition'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import {
  ETCD_SNAPSHOT_PREFIX,
  type EtcdMemberStatus,
  listConfiguredEtcdMembers,
  listVotingHosts,
  readEtcdMembership,
  readEtcdStatus,
} from '#runtime/cluster-state/queries/etcd-status'
import { hasCaughtUp } from '#runtime/cluster-state/queries/objects'
import { hasStackedEtcd, listCurrentEtcdMembers } from '#runtime/cluster-state/topology/control-planes'
import { requireNamed } from '#runtime/cluster-state/topology/node-membership'
import { sendToUnit } from '#runtime/faults/kinds/processes'
import type { ObservedControlPlane } from '../waits/status-freshness.ts'
import { runAsCommand } from './announce.ts'
import { awaitPrecondition } from './command-retry.ts'

/**
 * A backup of etcd, from `cluster.etcd.snapshot()`. You can restore it any number of times, in the cluster that took it
 * and in later copies of that cluster from `fork()`.
 */
export interface EtcdSnapshot {
  readonly id: string
  /** The last revision that the snapshot contains. */
  readonly revision: number
}

/** The options of `cluster.etcd.restore`. */
export interface EtcdRestoreOptions {
  /**
   * How many revisions to add to the snapshot's revision, up to ten billion. All earlier revisions are marked as
   * compacted, as with `etcdutl`'s `--bump-revision` and `--mark-compacted`. Choose a number above the number of writes
   * since the snapshot. Default 0.
   */
  readonly bumpRevision?: number
}

const restoreSchema = closedObject({ bumpRevision: v.optional(wholeNumber(0, 10_000_000_000), 0) })

/** Outlasts etcd's own request timeout, and several elections. */
const TIMEOUT_MS = 10_000
/** kubeadm's timeout `etcdAPICall`. */
const MEMBER_CHANGE_TIMEOUT_MS = 120_000
const MEMBER_CHANGE_RETRY_MS = 500

/**
 * Maintains a cluster's etcd. See docs/guides/etcd.md.
 *
 * @example
 * cluster.etcd.compact()
 * cluster.etcd.defragment()
 * cluster.etcd.disarm()
 */
export class EtcdMaintenance {
  static {
    const internal = [
      'addLearner',
      'awaitFollowers',
      'awaitLeader',
      'awaitRestoredMembers',
      'changeMember',
      'cluster',
      'ensureRemoved',
      'listMembers',
      'listMembersToRestore',
      'listRunning',
      'planRestore',
      'promote',
      'readDisk',
      'request',
      'requireOtherVoter',
      'requirePoweredHosts',
      'selectMember',
    ]
    refuseUnknownMembers(EtcdMaintenance.prototype, 'etcd', { cures: { backup: 'Write etcd.snapshot().' }, internal })
  }

  private readonly cluster: ObservedControlPlane

  /** @internal */
  constructor(cluster: ObservedControlPlane) {
    this.cluster = cluster
  }

  /** Returns each member's role, revision, size and alarms. Simulated time does not advance. */
  status(...none: []): EtcdMemberStatus[] {
    refuseArguments('status', none, 'lists every member')
    const { system, options } = this.cluster
    system.idle.noteTimeRead()
    const members = readEtcdStatus(system, options)
    const formatRoles = () => members.map(({ member, role }) => `${member} = ${role}`).join(', ')
    reportOtherRead(system, 'etcd status', () => `the status of etcd: ${formatRoles()}`)
    return members
  }

  /**
   * Discards the history before the current revision, as `etcdctl compact` does. The file keeps its size.
   *
   * @throws {UsageError} When etcd has no quorum.
   */
  compact(...none: []): void {
    refuseArguments('compact', none, 'compacts up to the current revision')
    awaitPrecondition(this.cluster, () => {
      const { self } = this.selectMember('compact')
      const { revision } = this.request('compact', self, { type: 'etcd.Range', key: 'health' })
      const isCompacted = this.listRunning().some(({ replica }) => replica.store.compactRevision >= revision)
      if (!isCompacted) this.request('compact', self, { type: 'etcd.Compact', revision })
      this.awaitFollowers()
    })
  }

  /**
   * Shrinks the file of each member to the size in use, as `etcdctl defrag --cluster` does.
   *
   * @throws {UsageError} When a member is down or does not respond. The members that are running are defragmented
   *   before that.
   */
  defragment(...none: []): void {
    refuseArguments('defragment', none, 'defragments every member')
    awaitPrecondition(this.cluster, () => {
      for (const { self } of this.listRunning()) this.request('defragment', self, { type: 'etcd.Defragment' })
      const down = this.status().find(({ role }) => role === 'down')
      if (down !== undefined) throw new PreconditionError(`etcd.defragment: ${down.member} is not running`)
    })
  }

  /**
   * Clears all alarms, as `etcdctl alarm disarm` does. A member that is still full raises its alarm again.
   *
   * @throws {UsageError} When etcd has no quorum.
   */
  disarm(...none: []): void {
    refuseArguments('disarm', none, 'clears all alarms')
    awaitPrecondition(this.cluster, () => {
      const { self } = this.selectMember('disarm')
      const { reply } = this.request('disarm', self, { type: 'etcd.Alarm', action: 'get', memberId: 0, alarm: 'none' })
      for (const alarm of (reply as { readonly alarms: readonly EtcdAlarm[] }).alarms)
        this.request('disarm', self, { type: 'etcd.Alarm', action: 'deactivate', ...alarm })
      this.awaitFollowers()
    })
  }

  /**
   * Backs up the most up-to-date member, as `etcdctl snapshot save` does. From then on, the simulator no longer skips
   * idle time, so long waits become slower.
   *
   * @throws {UsageError} When no member is running.
   */
  snapshot(...none: []): EtcdSnapshot {
    refuseArguments('snapshot', none, 'returns a backup of the most up-to-date member')
    const { system } = this.cluster
    const { self } = awaitPrecondition(this.cluster, () => this.selectMember('snapshot'))
    const { revision, keys } = readEtcdDisk(this.readDisk(self)).replica.store
    // A counter would let a snapshot of another cluster or fork pass for one of this cluster's.
    const contentHash = keys
      .values()
      .reduce((hash, history) => deriveRandom(hash, JSON.stringify(getLatestKeyVersion(history))), system.seed)
    const id = `${ETCD_SNAPSHOT_PREFIX}${[system.counts.steps, revision, contentHash].join('-')}`
    system.operate({ op: 'saveDisk', process: self, backup: id })
    return { id, revision }
  }

  /**
   * Restores etcd from a snapshot. It stops all members, replaces their data as `etcdutl snapshot restore` does, starts
   * them, and waits up to ten seconds for a leader. A member that you had stopped stays stopped. No other component is
   * restarted, so their caches can hold newer data than etcd.
   *
   * @throws {UsageError} When the snapshot is not one of this cluster, the host of a member has no power, or the
   *   members that were started again elect no leader.
   * @throws {InvalidOptionsError} When an option is unknown or out of range.
   */
  restore(snapshot: EtcdSnapshot, options: EtcdRestoreOptions = {}): void {
    rejectExtraArguments('etcd.restore(snapshot, options)', arguments)
    const { cluster } = this
    const { system } = cluster
    const { bumpRevision } = parseOptions(restoreSchema, options, 'etcd.restore')
    if (!system.internals.disks.has(snapshot?.id))
      throw new UsageError(
        'etcd.restore: expected a result of etcd.snapshot() from this cluster, or from the cluster that it was forked from (taken before the fork)',
      )
    awaitPrecondition(cluster, () => this.requirePoweredHosts())
    const running = this.listRunning().map(({ self }) => self)
    for (const member of running) sendToUnit(member, 'unit.stop')(cluster)
    const settings = this.planRestore(snapshot, bumpRevision)
    const files = { [RESTORE_DISK_KEY]: settings }
    system.operate({ op: 'restoreDisks', processes: settings.members, backup: snapshot.id, files })
    for (const member of running) sendToUnit(member, 'unit.start')(cluster)
    // A script that has stopped every member, as the runbooks say, starts them itself.
    if (running.length > 0) awaitPrecondition(cluster, () => this.awaitRestoredMembers(running.length))
  }

  /**
   * Removes a member, as `etcdctl member remove` does. Its host stays.
   *
   * @param name Such as `cp-2` or `etcd/cp-2`.
   * @throws {UsageError} When there is no such member, or etcd still refuses after two minutes.
   */
  removeMember(name: string): void {
    checkArguments('etcd.removeMember(name)', arguments, [stringSchema])
    const host = getMemberName(name)
    requireNamed('etcd member', host, this.listMembers())
    this.requireOtherVoter('etcd.removeMember', host)
    runAsCommand(this.cluster.system, `etcdctl member remove ${host}`, () => {
      this.ensureRemoved(host)
      this.awaitLeader()
    })
  }

  /**
   * Refuses a removal after which no host would have a voting member, so that not even a restore could help.
   *
   * @internal
   */
  requireOtherVoter(method: string, host: string): void {
    const voters = listVotingHosts(this.cluster.system, this.cluster.options)
    if (voters.length === 1 && voters[0] === host)
      throw new UsageError(`${method}: ${host} has the last voting member of etcd`)
  }

  /** @internal */
  ensureRemoved(host: string): void {
    this.changeMember(
      'MemberRemove',
      host,
      (member) => member && { type: 'etcd.MemberRemove', id: toNumericMemberId(member.id) },
    )
  }

  /** @internal */
  addLearner(host: string): void {
    this.changeMember('MemberAdd', host, (member) =>
      member ? undefined : { type: 'etcd.MemberAdd', peerUrls: [getPeerUrl(host)], isLearner: true },
    )
  }

  /** @internal */
  promote(host: string): void {
    this.changeMember('MemberPromote', host, (member) =>
      member?.isLearner ? { type: 'etcd.MemberPromote', id: toNumericMemberId(member.id) } : undefined,
    )
  }

  /**
   * Waits for the election that follows the removal of a leader, so that the script's next write is not lost.
   *
   * @internal
   */
  awaitLeader(): void {
    const hasLeader = (): boolean => this.listRunning().some((member) => isRaftLeader(member) && hasCaughtUp(member))
    this.cluster.clock.advance(hasLeader, { withinMs: TIMEOUT_MS, every: 'step' })
  }

  /** Names each member after its host, because a member that has never started has not published a name. */
  private listMembers(): RaftMember[] {
    const { system, options } = this.cluster
    return readEtcdMembership(system, options).map((member) => ({ ...member, name: getMemberName(member.id) }))
  }

  /**
   * Repeats a change until the member list shows it. A change can be applied although its response is lost.
   *
   * @param planRequest Returns the request that the host's member still needs, if any.
   */
  private changeMember(
    operation: string,
    host: string,
    planRequest: (member: RaftMember | undefined) => EtcdRequest | undefined,
  ): void {
    const { clock } = this.cluster
    const deadlineMs = clock.now + MEMBER_CHANGE_TIMEOUT_MS
    const findRequest = () => planRequest(this.listMembers().find(({ name }) => name === host))
    awaitPrecondition(this.cluster, () => {
      for (let request = findRequest(); request !== undefined; request = findRequest()) {
        try {
          this.request(operation, this.selectMember(operation).self, request)
          return
        } catch (error) {
          if (!(error instanceof PreconditionError) || clock.now >= deadlineMs) throw error
          clock.run(MEMBER_CHANGE_RETRY_MS)
        }
      }
    })
  }

  /** Neither a member whose host is gone nor a host whose member was removed takes part in the new cluster. */
  private listMembersToRestore() {
    const { system, options } = this.cluster
    const configured = listConfiguredEtcdMembers(system, options)
    return listCurrentEtcdMembers(system, options).filter((member) => configured.includes(member))
  }

  private requirePoweredHosts(): void {
    const { system, options } = this.cluster
    const hosts = this.listMembersToRestore().map(getAddressHost)
    const dead = hosts.filter((host) => !system.isUp(host))
    if (dead.length === 0) return
    const formatCalls = (method: string): string => dead.map((host) => `${method}('${host}')`).join(' and ')
    const advice = [`call ${formatCalls('faults.powerOn')} first`]
    // `removeNode` refuses the last member, and any host unless each control plane has a member.
    if (dead.length < hosts.length && hasStackedEtcd(options))
      advice.push(`${formatCalls('removeNode')} to restore on the remaining hosts`)
    throw new PreconditionError(
      `etcd.restore: cannot write to ${dead.join(' and ')} without power; ${advice.join(', or ')}`,
    )
  }

  private awaitRestoredMembers(count: number): void {
    const countServing = (): number => this.listRunning().filter(hasCaughtUp).length
    this.cluster.clock.advance(() => countServing() >= count, { withinMs: TIMEOUT_MS, every: 'step' })
    // A member that is cut off does not keep the others from serving.
    if (countServing() > 0) return
    const roles = this.status().map(({ member, role }) => `${member} = ${role}`)
    throw new FailedCommandError(
      `etcd.restore: the data was restored, but etcd has elected no leader (${roles.join(', ')}); a majority of the members must run and reach each other`,
    )
  }

  private planRestore({ revision }: EtcdSnapshot, bumpRevision: number): RestoreSettings {
    const { system, reader } = this.cluster
    const members = this.listMembersToRestore()
    const terms = members.map((member) => (this.readDisk(member).get('hard-state') as HardState | undefined)?.term ?? 0)
    const previousRevision = Math.max(reader.revision, reader.store?.restore?.previousRevision ?? 0)
    // A watch resumes after the last revision that it saw, and fails only if that next one is below the compaction.
    const invalidatesCaches = revision + bumpRevision > previousRevision + 1
    // A pre-vote carries the term after its sender's.
    const term = Math.max(...terms) + 2
    return { generation: system.counts.steps, previousRevision, invalidatesCaches, members, term, bumpRevision }
  }

  private readDisk(member: Address) {
    return (this.cluster.system.internals.disks.get(member) ?? EMPTY_DISK).written
  }

  private listRunning(): EtcdMemberContext[] {
    const { system, options } = this.cluster
    return listConfiguredEtcdMembers(system, options).flatMap((member) => readContext(system, member) ?? [])
  }

  /**
   * Returns the most up-to-date voting member. A leader that is cut off does not know it at once, so the applied index
   * counts before the role.
   */
  private selectMember(operation: string): EtcdMemberContext {
    // A learner refuses most requests.
    const learners = this.listMembers()
      .filter(({ isLearner }) => isLearner)
      .map(({ name }) => name)
    const voters = this.listRunning().filter(({ self }) => !learners.includes(getAddressHost(self)))
    const [best] = voters.sort((a, b) => b.applied - a.applied || Number(isRaftLeader(b)) - Number(isRaftLeader(a)))
    if (best === undefined) throw new PreconditionError(`etcd.${operation}: no etcd member is running`)
    return best
  }

  /**
   * Waits until each member that has a leader has caught up. A script is faster than a person, and would otherwise
   * defragment a follower before that has compacted.
   */
  private awaitFollowers(): void {
    const index = Math.max(...this.listRunning().map(({ applied }) => applied))
    const haveApplied = (): boolean => this.listRunning().every(({ applied, lead }) => applied >= index || lead === '')
    this.cluster.clock.advance(haveApplied, { withinMs: TIMEOUT_MS, every: 'step' })
  }

  /** Sends a request and waits for its response. The request comes from the member's own host, so no partition stops it. */
  private request(operation: string, member: Address, event: EtcdRequest): EtcdResponse {
    const { system, clock } = this.cluster
    const from = `etcdctl/${getAddressHost(member)}`
    const replies = new Map<number, EtcdResponse | EtcdErrorResponse | CallLostEvent>()
    system.bindExternal(from, (item) => replies.set(item.number, item.event as EtcdResponse))
    const id = system.call(member, event, from)
    clock.advance(() => replies.has(id), { withinMs: TIMEOUT_MS, every: 'step' })
    const reply = replies.get(id)
    if (reply?.type === 'etcd.response') return system.toPrivate(reply)
    if (reply === undefined) system.operate({ op: 'closeChannel', number: id, from })
    const problem = reply?.type === 'etcd.failed' ? `answered "${reply.error}"` : 'did not respond'
    throw new PreconditionError(
      `etcd.${operation}: ${member} ${problem}; see etcd.status() for the state of the members`,
    )
  }
}

/** etcdctl takes a revision or a member here, and scripts run without a type check, so an argument would go unnoticed. */
function refuseArguments(operation: string, given: readonly unknown[], behaviour: string): void {
  if (given.length > 0) throw new UsageError(`etcd.${operation} takes no arguments: it ${behaviour}`)
}
