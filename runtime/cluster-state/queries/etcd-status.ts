/** Reads the state of etcd's members, without sending them a request. */

import { parseQuantityValue } from '#api/meta/quantity'
import { type EtcdMemberContext, etcdMemberActor, isRaftLeader } from '#machines/control-plane/etcd/context'
import { getMemberName } from '#machines/control-plane/etcd/membership/identity'
import { getStoreGeneration } from '#machines/control-plane/etcd/mvcc/store'
import type { RaftMember } from '#protocol/raft'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { ResolvedClusterOptions } from '../options/options.ts'
import { listCurrentControlPlanes, listCurrentEtcdMembers } from '../topology/control-planes.ts'
import { readContext, readFinalContext } from './actor-context.ts'
import type { ObjectReader } from './object-reader.ts'
import { hasStaleCaches } from './stale-caches.ts'

/** One row of `etcdctl endpoint status`. A member that is down has the values that it last had. */
export interface EtcdMemberStatus {
  /** The member's address, such as `etcd/cp-1`. */
  readonly member: string
  /**
   * The member's role in Raft. A candidate in an election is shown as a follower. A learner is a member that is
   * joining, and does not vote yet.
   */
  readonly role: 'leader' | 'follower' | 'learner' | 'down'
  /** The latest revision that the member has. */
  readonly revision: number
  /** The estimated size of the database file, which the quota limits and only defragmentation shrinks. */
  readonly sizeBytes: number
  /** The part of the file that holds revisions which have not been compacted. */
  readonly sizeInUseBytes: number
  /** The active alarms, such as `NOSPACE`. An alarm of one member applies to all. */
  readonly alarms: readonly string[]
}

/** Snapshots are kept as the disks of addresses with this prefix, so that forks and replays have them. */
export const ETCD_SNAPSHOT_PREFIX = 'etcd/snapshot-'

export const FULL_ETCD_MESSAGE =
  'etcd has the alarm NOSPACE and refuses writes: compact it, defragment it and disarm the alarm'
export const STALE_CACHES_MESSAGE =
  'etcd was restored from a snapshot without raising its revision far enough (a revision bump), so the caches of its clients have missed the restore and the writes after it'

/** Far more than the heartbeats of the largest cluster write between two compactions. */
const AMPLE_SPACE_BYTES = 2 ** 30

/** Returns the member list of the most up-to-date member. It can name hosts that no longer exist. */
export function readEtcdMembership(system: ActorSystem, options: ResolvedClusterOptions): readonly RaftMember[] {
  // A member that has just restarted may have applied less than it had before.
  const [latest] = listCurrentEtcdMembers(system, options)
    .flatMap((member) => [readContext(system, member), readFinalContext(system, member)])
    .filter((context) => context !== undefined)
    .sort((a, b) => getStoreGeneration(b.replica.store) - getStoreGeneration(a.replica.store) || b.applied - a.applied)
  return latest?.applied ? latest.replica.membership.members : []
}

/** Lists the addresses in etcd's member list or, before any member has one, those of the present hosts. */
export function listConfiguredEtcdMembers(system: ActorSystem, options: ResolvedClusterOptions) {
  const members = readEtcdMembership(system, options)
  if (members.length === 0) return listCurrentEtcdMembers(system, options)
  return members.map(({ id }) => etcdMemberActor.at(getMemberName(id)))
}

/** Lists the present control planes whose members vote or, before any member has a member list, all of them. */
export function listVotingHosts(system: ActorSystem, options: ResolvedClusterOptions): string[] {
  const hosts = listCurrentControlPlanes(system, options)
  const members = readEtcdMembership(system, options)
  if (members.length === 0) return hosts
  const voters = members.filter(({ isLearner }) => !isLearner).map(({ id }) => getMemberName(id))
  return hosts.filter((host) => voters.includes(host))
}

export function readEtcdStatus(system: ActorSystem, options: ResolvedClusterOptions): EtcdMemberStatus[] {
  // A learner that has not caught up does not know its own role.
  const learners = readEtcdMembership(system, options)
    .filter(({ isLearner }) => isLearner)
    .map(({ id }) => etcdMemberActor.at(getMemberName(id)))
  return listConfiguredEtcdMembers(system, options).map((member) => {
    const running = readContext(system, member)
    const context = running ?? readFinalContext(system, member)
    return {
      member,
      role: getRole(running, learners.includes(member)),
      revision: context?.replica.store.revision ?? 0,
      sizeBytes: context?.size.file ?? 0,
      sizeInUseBytes: context?.size.inUse ?? 0,
      alarms: [...new Set(context?.replica.alarms.map(({ alarm }) => alarm.toUpperCase()))],
    }
  })
}

function getRole(context: EtcdMemberContext | undefined, isLearner: boolean): EtcdMemberStatus['role'] {
  if (context === undefined) return 'down'
  if (isLearner) return 'learner'
  return isRaftLeader(context) ? 'leader' : 'follower'
}

/** Describes what keeps etcd from accepting writes, or watches from delivering them. */
export function describeEtcdProblems(
  system: ActorSystem,
  options: ResolvedClusterOptions,
  reader: ObjectReader,
): string[] {
  const isFull = readEtcdStatus(system, options).some(
    ({ role, alarms }) => role !== 'down' && alarms.includes('NOSPACE'),
  )
  if (isFull) return [FULL_ETCD_MESSAGE]
  return hasStaleCaches(system, reader) ? [STALE_CACHES_MESSAGE] : []
}

/**
 * Whether the number of heartbeats matters. They fill a database that is near its quota. After a snapshot, they decide
 * how far a restore sets the revision back, and when it catches up.
 */
export function doesEtcdCountHeartbeats(system: ActorSystem, options: ResolvedClusterOptions): boolean {
  const ampleBelowBytes = parseQuantityValue(options.etcdQuota) - AMPLE_SPACE_BYTES
  for (const member of listCurrentEtcdMembers(system, options)) {
    const context = readContext(system, member) ?? readFinalContext(system, member)
    if ((context?.size.file ?? 0) > ampleBelowBytes) return true
  }
  for (const address of system.internals.disks.keys()) if (address.startsWith(ETCD_SNAPSHOT_PREFIX)) return true
  return false
}
