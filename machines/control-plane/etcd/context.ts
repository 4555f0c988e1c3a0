/** The context of an etcd member, and its initialization by bootstrap or from disk. */

import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type Address,
  type CallId,
  defineActor,
  deriveRandom,
  type EventDeliveryMetadata,
  getMonotonicTime,
} from '#actor-model/contract'
import type { EtcdCallResponse, EtcdErrorResponse, RangeRequest, TxnRequest } from '#protocol/etcd'
import type { EtcdHealthRequest, MemberAddRequest, MemberListRequest, MemberRemoveRequest } from '#protocol/etcd-admin'
import {
  type EtcdPeerAddress,
  type EtcdPeerProtocol,
  etcdPeerActor,
  type HardState,
  type MemberId,
  type RaftEntry,
  type RaftMessage,
  type RaftProposal,
  type RaftSnapshot,
} from '#protocol/raft'
import {
  applyInitialEtcdMember,
  applyRaftProposal,
  EMPTY_ETCD_REPLICATED_STATE,
  type EtcdReplicatedState,
} from './apply.ts'
import { EMPTY_LESSOR, type Lessor } from './lease/lessor.ts'
import { buildRestoredSnapshot, RESTORE_DISK_KEY, type RestoreSettings } from './maintenance/restore.ts'
import {
  BACKEND_SIZE_DISK_KEY,
  EMPTY_BACKEND_SIZE,
  type EtcdBackendSize,
  measureEtcdBackendSize,
} from './maintenance/size.ts'
import { type ClusterMembership, getVoterIds } from './membership/members.ts'
import { EMPTY_WATCHER_GROUP, type WatcherGroup } from './mvcc/watch.ts'
import {
  computeInitialTickAdvanceMs,
  type ElectionTimer,
  RAFT_HEARTBEAT_INTERVAL_MS,
  randomizeElectionTicks,
  resetElectionTimer,
} from './raft/election.ts'
import {
  appendLogEntries,
  createRaftLog,
  getLogEntry,
  type RaftLog,
  type RaftLogSegment,
  toRaftLogSegmentKey,
  toRaftLogSegmentNumber,
} from './raft/log.ts'
import type { FollowerProgress } from './raft/progress.ts'

export interface EtcdMemberInput {
  readonly name: string
  /** The addresses of all configured members, including this one. */
  readonly members: readonly EtcdPeerAddress[]
  /**
   * `--initial-cluster-state`, used when the disk is empty. With `existing`, the member gets its ID from its peers and
   * joins. With `new`, it bootstraps unless its peers report that it already did. If omitted, it bootstraps without
   * checking.
   */
  readonly initialClusterState?: 'new' | 'existing'
  /** `--quota-backend-bytes`. If omitted, the database size is not tracked. */
  readonly quotaBackendBytes?: number
  /** `--experimental-watch-progress-notify-interval` */
  readonly progressNotifyIntervalMs?: number
  /**
   * `--initial-election-tick-advance`: shortens the first election timeout in a multi-member cluster. Defaults to true.
   */
  readonly initialElectionTickAdvance?: boolean
}

export interface EtcdMemberProtocol extends EtcdPeerProtocol {
  readonly machine: 'etcd'
  readonly input: EtcdMemberInput
}
export const etcdMemberActor = defineActor<EtcdMemberProtocol>(etcdPeerActor.role)

export interface OutboundRaftMessage {
  readonly to: MemberId
  readonly message: RaftMessage
}
/** A caller that awaits a response, and when its request arrived. */
export interface PendingEtcdRequest {
  readonly from: Address
  readonly call: CallId<EtcdCallResponse>
  readonly since: number
  /** An error to return when the entry is applied, instead of the entry's result. */
  readonly failure?: EtcdErrorResponse
}
export interface PendingLinearizableRead extends PendingEtcdRequest {
  readonly request: RangeRequest | TxnRequest | MemberListRequest | EtcdHealthRequest
}
/** The reads that share one read index. */
export interface LinearizableReadBatch {
  /** The batch ID. Each ReadIndex request appends its attempt number. */
  readonly context: string
  readonly attempts: number
  readonly reads: readonly PendingLinearizableRead[]
  /** The index to apply before serving the reads; undefined until the leader confirms it. */
  readonly index: number | undefined
  /** The value of `leadersSeen` when the batch started, used to detect a leader change. */
  readonly leadersSeen: number
}
/** A ReadIndex request for which the leader awaits a quorum of heartbeat acknowledgements. */
export interface ReadIndexStatus {
  readonly context: string
  readonly from: MemberId
  readonly index: number
  readonly acks: readonly MemberId[]
}

/** A leadership transfer in progress, with the caller of MoveLeader. */
export interface LeaderTransfer extends PendingEtcdRequest {
  readonly transferee: MemberId
  readonly timeoutNowSent: boolean
}
export interface QueuedMembershipChange extends PendingEtcdRequest {
  readonly request: MemberAddRequest | MemberRemoveRequest
}
/**
 * Peer probes for a membership change. `open` lists peers yet to respond; `connected` gives the others' connection age
 * in ms.
 */
export interface PeerProbeState {
  readonly open: readonly MemberId[]
  readonly connected: Readonly<Record<MemberId, number>>
}
/** The progress of dialing peers at startup. `open` lists peers yet to respond. */
export interface PeerDialState {
  readonly pollCount: number
  readonly open: readonly MemberId[]
  readonly connected: readonly MemberId[]
}

/**
 * The state of an etcd member.
 *
 * Invariants: `applied` ≤ min(`commit`, `stable`); `stable` ≤ `log.last.index`; `lead` is '' or the only leader of
 * `term`; `progress` has every peer on the leader and is empty otherwise; messages in `outbox` are waiting for a disk
 * write.
 */
export interface EtcdMemberContext extends HardState {
  readonly self: Address
  /** This member's raft ID. */
  readonly id: MemberId
  readonly input: EtcdMemberInput
  /** The voting members in the applied configuration. */
  readonly voters: readonly MemberId[]
  /** All other members, including learners. */
  readonly peers: readonly MemberId[]
  readonly membershipStatus: MembershipStatus
  readonly incarnation: number
  readonly startedAt: number
  readonly progressNotifyIntervalMs: number

  readonly log: RaftLog
  /** The leader of the current term, or '' if unknown. */
  readonly lead: MemberId | ''
  readonly leadersSeen: number
  readonly electionTimer: ElectionTimer
  readonly connecting: PeerDialState
  readonly votes: Readonly<Record<MemberId, boolean>>
  /** Set after MsgTimeoutNow, so that the next election bypasses the leader lease. */
  readonly isTransferee: boolean

  /**
   * The last log index synced to disk. `onDisk` also covers the write in flight; its `first` and `last` are segment
   * numbers.
   */
  readonly stable: number
  readonly onDisk: {
    readonly term: number
    readonly vote: MemberId | ''
    readonly first: number
    readonly last: number
    readonly snapshot: number
  }
  readonly writing: { readonly last: number; readonly held: readonly OutboundRaftMessage[] } | undefined
  readonly outbox: readonly OutboundRaftMessage[]

  readonly applied: number
  readonly replica: EtcdReplicatedState
  readonly snapshot: RaftSnapshot
  readonly size: EtcdBackendSize

  /** Each peer's replication progress (leader only). */
  readonly progress: Readonly<Record<MemberId, FollowerProgress>>
  /** Peers that need a MsgApp. `true` sends one even if there are no new entries. */
  readonly pendingAppends: Readonly<Record<MemberId, boolean>>
  /** An upper bound on the index of the latest membership change. No other is accepted until this index is applied. */
  readonly pendingConfIndex: number
  readonly leaderTransfer: LeaderTransfer | undefined
  /** Heartbeats since the quorum was last checked. */
  readonly ticks: number
  readonly electedAt: number
  readonly lessor: Lessor
  readonly rounds: readonly ReadIndexStatus[]
  /** ReadIndex requests that wait for the first commit of this term. */
  readonly postponed: readonly { readonly from: MemberId; readonly context: string }[]

  /** The next ID for a proposal, read batch or forwarded request. */
  readonly nextNumber: number
  readonly proposals: readonly RaftProposal[]
  readonly waiting: SortedMap<PendingEtcdRequest>
  readonly queuedReads: readonly PendingLinearizableRead[]
  readonly batch: LinearizableReadBatch | undefined
  readonly forwardedRequests: SortedMap<PendingEtcdRequest>
  readonly watchers: WatcherGroup

  /** Membership changes that wait for the peer health check. */
  readonly queuedChanges: readonly QueuedMembershipChange[]
  readonly probing: PeerProbeState
  /** During bootstrap, the peers that have not yet returned their member list. */
  readonly awaitedPeers: readonly Address[]
}
export type EtcdContextUpdate = Partial<EtcdMemberContext>

export const isRaftLeader = ({ lead, id }: EtcdMemberContext): boolean => lead === id

export function createEtcdMemberContext(input: EtcdMemberInput, delivery: EventDeliveryMetadata): EtcdMemberContext {
  const { self, seed, disk } = delivery
  const at = getMonotonicTime(delivery)
  const durable =
    disk === undefined || disk.size === 0 ? bootstrapState(input, self) : restoreFromDisk(disk, self, input)
  const ticks = randomizeElectionTicks(deriveRandom(seed, 'election timeout', durable.term))
  const config = deriveRaftConfig(durable.replica, durable.id)
  const advanceMs = input.members.length === 1 && config.peers.length === 0 ? computeInitialTickAdvanceMs(1) : 0
  const clock = {
    resetAt: at,
    ticks,
    tickedAt: at + (deriveRandom(seed, 'tick') % RAFT_HEARTBEAT_INTERVAL_MS),
    checkAt: at,
  }
  return {
    self,
    input,
    ...durable,
    ...config,
    incarnation: seed,
    startedAt: at,
    progressNotifyIntervalMs: input.progressNotifyIntervalMs ?? 600_000,
    lead: '',
    leadersSeen: 0,
    electionTimer: resetElectionTimer(clock, at - advanceMs, ticks),
    ...INITIAL_VOLATILE_STATE,
  }
}

/** A member's status in its applied configuration. `not-added` means it has not yet applied the entry that adds it. */
export type MembershipStatus = 'voter' | 'learner' | 'not-added' | 'removed'

/** Derives the voters, the peers and this member's status from the applied membership. */
export function deriveRaftConfig({ membership }: EtcdReplicatedState, id: MemberId) {
  const voters = getVoterIds(membership)
  const peers = membership.members.map((member) => member.id).filter((member) => member !== id)
  return { voters, peers, membershipStatus: getMembershipStatus(membership, id) }
}
function getMembershipStatus({ members, removed }: ClusterMembership, id: MemberId): MembershipStatus {
  if (removed.includes(id)) return 'removed'
  const ownEntry = members.find((member) => member.id === id)
  return ownEntry === undefined ? 'not-added' : ownEntry.isLearner ? 'learner' : 'voter'
}

export const EMPTY_PEER_DIAL_STATE: PeerDialState = { pollCount: 0, open: [], connected: [] }

const INITIAL_VOLATILE_STATE = {
  connecting: EMPTY_PEER_DIAL_STATE,
  votes: {},
  isTransferee: false,
  writing: undefined,
  outbox: [],
  progress: {},
  pendingAppends: {},
  pendingConfIndex: 0,
  leaderTransfer: undefined,
  queuedChanges: [],
  probing: { open: [], connected: {} },
  awaitedPeers: [],
  ticks: 0,
  electedAt: 0,
  lessor: EMPTY_LESSOR,
  rounds: [],
  postponed: [],
  nextNumber: 0,
  proposals: [],
  waiting: SortedMap.of<PendingEtcdRequest>(),
  queuedReads: [],
  batch: undefined,
  forwardedRequests: SortedMap.of<PendingEtcdRequest>(),
  watchers: EMPTY_WATCHER_GROUP,
} satisfies EtcdContextUpdate

const NO_SNAPSHOT: RaftSnapshot = { index: 0, term: 0, state: EMPTY_ETCD_REPLICATED_STATE }

const EMPTY_DISK_STATE = { term: 0, vote: '' as const, first: 0, last: -1, snapshot: 0 }

/** Every member of a new cluster starts with the same term 1 entries, one per initial member (raft's `Bootstrap`). */
function bootstrapState(input: EtcdMemberInput, self: Address) {
  const members = input.initialClusterState === 'existing' ? [] : input.members
  const entries = members.map((addNode, i): RaftEntry => ({ index: i + 1, term: 1, data: { addNode } }))
  return {
    id: self,
    term: Math.min(1, members.length),
    vote: '' as const,
    commit: members.length,
    log: appendLogEntries(createRaftLog(), entries),
    stable: 0,
    onDisk: EMPTY_DISK_STATE,
    applied: 0,
    replica: members.reduce(applyInitialEtcdMember, EMPTY_ETCD_REPLICATED_STATE),
    snapshot: NO_SNAPSHOT,
    size: EMPTY_BACKEND_SIZE,
  }
}

/** Reads a member's disk, or a backup of it, and applies the committed entries. */
export function readEtcdDisk(disk: SortedMap<unknown>) {
  const snapshot = readSnapshot(disk)
  const hardState = (disk.get('hard-state') ?? { term: Math.max(1, snapshot.term), vote: '', commit: 0 }) as HardState
  const log = readLog(disk, snapshot)
  const [applied, replica] = replayLog(log, snapshot, Math.min(hardState.commit, log.last.index))
  return { hardState, snapshot, log, applied, replica }
}

const readBackup = (disk: SortedMap<unknown>) => disk.get('backup') as SortedMap<unknown> | undefined

/** A restored member starts from its backup, until it has taken a snapshot of its own. */
function readSnapshot(disk: SortedMap<unknown>): RaftSnapshot {
  if (disk.has('snapshot')) return disk.get('snapshot') as RaftSnapshot
  const backup = readBackup(disk)
  if (backup === undefined) return NO_SNAPSHOT
  return buildRestoredSnapshot(readEtcdDisk(backup).replica, disk.get(RESTORE_DISK_KEY) as RestoreSettings)
}

/** A backup is a copy of the database file, including its free pages. */
function readBackendSize(disk: SortedMap<unknown>): EtcdBackendSize {
  if (disk.has(BACKEND_SIZE_DISK_KEY)) return disk.get(BACKEND_SIZE_DISK_KEY) as EtcdBackendSize
  const backup = readBackup(disk)
  if (backup === undefined) return EMPTY_BACKEND_SIZE
  return measureEtcdBackendSize(readBackendSize(backup), readEtcdDisk(backup).replica.store)
}

/** Measures a store that has replaced the member's own, unless the member has no quota. */
export const measureTrackedSize = (
  input: EtcdMemberInput,
  size: EtcdBackendSize,
  { store }: EtcdReplicatedState,
): EtcdBackendSize => (input.quotaBackendBytes === undefined ? size : measureEtcdBackendSize(size, store))

function restoreFromDisk(disk: SortedMap<unknown>, self: Address, input: EtcdMemberInput) {
  const { hardState, snapshot, log, applied, replica } = readEtcdDisk(disk)
  const { term, vote } = hardState
  const segments = readSegments(disk)
  return {
    id: (disk.get('id') ?? self) as MemberId,
    term,
    vote,
    commit: applied,
    log,
    stable: log.last.index,
    onDisk: {
      term,
      vote,
      first: getSegmentNumber(segments[0]),
      last: getSegmentNumber(segments.at(-1)),
      snapshot: snapshot.index,
    },
    applied,
    replica,
    snapshot,
    size: measureTrackedSize(input, readBackendSize(disk), replica),
  }
}

/**
 * Reads the entries after the snapshot. A power loss while installing a snapshot can leave stale entries, which are
 * skipped because their term is lower than their predecessor's.
 */
function readLog(disk: SortedMap<unknown>, { index, term }: RaftSnapshot): RaftLog {
  const entries: RaftEntry[] = []
  for (const segment of readSegments(disk)) {
    for (const entry of segment)
      if (entry.index === index + 1 + entries.length && entry.term >= (entries.at(-1)?.term ?? term))
        entries.push(entry)
  }
  return appendLogEntries(createRaftLog({ index, term }), entries)
}
function readSegments(disk: SortedMap<unknown>): readonly RaftLogSegment[] {
  const segments: RaftLogSegment[] = []
  disk.range('log/', 'log0', (segment) => {
    segments.push(segment as RaftLogSegment)
    return true
  })
  return segments
}
const getSegmentNumber = (segment: RaftLogSegment | undefined): number =>
  toRaftLogSegmentNumber(segment?.[0]?.index ?? 0)

function replayLog(log: RaftLog, snapshot: RaftSnapshot, commit: number): readonly [number, EtcdReplicatedState] {
  let replica = snapshot.state as EtcdReplicatedState
  let index = snapshot.index
  while (index < commit) {
    const data = getLogEntry(log, ++index)?.data
    if (data === undefined) continue
    replica =
      'request' in data ? applyRaftProposal(replica, data).replica : applyInitialEtcdMember(replica, data.addNode)
  }
  return [index, replica]
}

/** Returns the disk key of a log segment. */
export const toRaftLogSegmentDiskKey = (segment: number): string => ['log', toRaftLogSegmentKey(segment)].join('/')
