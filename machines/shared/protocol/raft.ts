/**
 * Messages between etcd members, named as in etcd's raft library (raftpb). They are one-way and may be lost with the
 * connection; the sender retransmits when needed.
 */
import { type ActorAddress, type Address, defineActor, type Exchange } from '#actor-model/contract'
import type {
  CompactRequest,
  DeleteRangeRequest,
  EtcdProtocol,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  PutRequest,
  TxnRequest,
} from './etcd.ts'
import type {
  AlarmRequest,
  MemberAddRequest,
  MemberPromoteRequest,
  MemberRemoveRequest,
  MemberUpdateRequest,
} from './etcd-admin.ts'

/**
 * A member's permanent identity: its address, followed by `#` and the second in which it was added unless it is an
 * initial member. A member that is removed and re-added with an empty disk gets a new ID, so its earlier votes do not
 * apply.
 */
export type MemberId = string

/** Publishes the name of a newly started member through the raft log. */
export interface MemberPublishRequest {
  readonly type: 'etcd.Publish'
  readonly member: MemberId
  readonly name: string
}
/** A MemberAdd request together with the ID assigned to the new member. */
export interface ResolvedMemberAddRequest extends MemberAddRequest {
  readonly member: MemberId
}
/** A change to a single member, which guarantees that the old and new majorities overlap. */
export type MembershipChange =
  ResolvedMemberAddRequest | MemberRemoveRequest | MemberUpdateRequest | MemberPromoteRequest

/** A request that is replicated through the raft log. */
export type RaftWriteRequest =
  | MembershipChange
  | MemberPublishRequest
  | AlarmRequest
  | PutRequest
  | DeleteRangeRequest
  | TxnRequest
  | CompactRequest
  | LeaseGrantRequest
  | LeaseRevokeRequest
/**
 * A write proposed to raft. `origin`, `incarnation` and `number` identify the member process and the pending request to
 * respond to.
 */
export interface RaftProposal {
  readonly origin: Address
  readonly incarnation: number
  readonly number: number
  readonly request: RaftWriteRequest
}
/** Adds an initial voting member. These are the first entries of every log. */
export interface ConfChange {
  readonly addNode: MemberId
}
/** An entry of the raft log. `data` is undefined in the no-op entry with which a new leader commits earlier entries. */
export interface RaftEntry {
  readonly index: number
  readonly term: number
  readonly data: RaftProposal | ConfChange | undefined
}
/** The applied state at one index, for members that are too far behind for the entries. `state` is opaque to raft. */
export interface RaftSnapshot {
  readonly index: number
  readonly term: number
  readonly state: unknown
}
/** The raft state that a member persists before it sends messages that depend on it. */
export interface HardState {
  readonly term: number
  readonly vote: MemberId | ''
  readonly commit: number
}

/** Sender and recipient IDs. Omitted when they equal the actor addresses, as they do for initial members. */
interface MessageEndpoints {
  readonly from?: MemberId
  readonly to?: MemberId
}

/**
 * Requests a pre-vote for `term` without changing any member's term. `index` and `logTerm` identify the sender's last
 * entry.
 */
export interface MsgPreVote extends MessageEndpoints {
  readonly type: 'MsgPreVote'
  readonly term: number
  readonly index: number
  readonly logTerm: number
}
/** A granted pre-vote carries the requested term; a rejection carries the responder's term. */
export interface MsgPreVoteResp extends MessageEndpoints {
  readonly type: 'MsgPreVoteResp'
  readonly term: number
  readonly reject: boolean
}
export interface MsgVote extends MessageEndpoints {
  readonly type: 'MsgVote'
  readonly term: number
  readonly index: number
  readonly logTerm: number
  /** The election is part of a leadership transfer, so voters need not wait for the leader's lease to expire. */
  readonly isTransfer?: true
}
export interface MsgVoteResp extends MessageEndpoints {
  readonly type: 'MsgVoteResp'
  readonly term: number
  readonly reject: boolean
}
/** Appends entries after the one at (`index`, `logTerm`) and carries the leader's commit index. */
export interface MsgApp extends MessageEndpoints {
  readonly type: 'MsgApp'
  readonly term: number
  readonly index: number
  readonly logTerm: number
  readonly entries: readonly RaftEntry[]
  readonly commit: number
}
/**
 * Confirms that the logs match up to `index`. On rejection they differ at `index`, and (`rejectHint`, `logTerm`) is the
 * last possible match.
 */
export interface MsgAppResp extends MessageEndpoints {
  readonly type: 'MsgAppResp'
  readonly term: number
  readonly index: number
  readonly reject: boolean
  readonly rejectHint: number
  readonly logTerm: number
}
/** A leader heartbeat. Followers echo `context`, which confirms leadership for a ReadIndex request. */
export interface MsgHeartbeat extends MessageEndpoints {
  readonly type: 'MsgHeartbeat'
  readonly term: number
  readonly commit: number
  readonly context: string
}
export interface MsgHeartbeatResp extends MessageEndpoints {
  readonly type: 'MsgHeartbeatResp'
  readonly term: number
  readonly context: string
}
export interface MsgSnap extends MessageEndpoints {
  readonly type: 'MsgSnap'
  readonly term: number
  readonly snapshot: RaftSnapshot
}
/** Proposals that a follower passes on to the leader. */
export interface MsgProp extends MessageEndpoints {
  readonly type: 'MsgProp'
  readonly proposals: readonly RaftProposal[]
}
/** Requests the index that a member must apply before it serves a linearizable read. */
export interface MsgReadIndex extends MessageEndpoints {
  readonly type: 'MsgReadIndex'
  readonly context: string
}
export interface MsgReadIndexResp extends MessageEndpoints {
  readonly type: 'MsgReadIndexResp'
  readonly term: number
  readonly index: number
  readonly context: string
}
/** Makes the target of a leadership transfer start an election immediately. */
export interface MsgTimeoutNow extends MessageEndpoints {
  readonly type: 'MsgTimeoutNow'
  readonly term: number
}
/** Notifies the recipient that it was removed from the cluster (rafthttp's 410 Gone). */
export interface MemberRemovedMessage extends MessageEndpoints {
  readonly type: 'member.gone'
}
/** A peer liveness probe (rafthttp's prober). Returns `raft.probeResponse`. */
export interface RaftProbeRequest {
  readonly type: 'raft.Probe'
}
export interface RaftProbeResponse {
  readonly type: 'raft.probeResponse'
  readonly uptimeMs: number
}
/** An etcd member in the replicated cluster configuration. */
export interface RaftMember {
  readonly id: MemberId
  readonly peerUrls: readonly string[]
  /** Empty until the member has started. */
  readonly name: string
  readonly isLearner: boolean
  /** Whether the member has published its name through the raft log. */
  readonly isPublished: boolean
}
/**
 * Requests the member list (`GET /members` on the peer port). Returns `raft.membersResponse`, whose list may be empty.
 */
export interface RaftMembersRequest {
  readonly type: 'raft.Members'
}
export interface RaftMembersResponse {
  readonly type: 'raft.membersResponse'
  readonly members: readonly RaftMember[]
}
export type RaftMessageWithTerm =
  | MsgPreVote
  | MsgPreVoteResp
  | MsgVote
  | MsgVoteResp
  | MsgApp
  | MsgAppResp
  | MsgHeartbeat
  | MsgHeartbeatResp
  | MsgSnap
  | MsgReadIndexResp
  | MsgTimeoutNow
export type RaftMessage = RaftMessageWithTerm | MsgProp | MsgReadIndex | MemberRemovedMessage

/** An etcd member as its peers see it. */
export interface EtcdPeerProtocol extends Pick<EtcdProtocol, 'streams'> {
  readonly events: EtcdProtocol['events'] | RaftMessage
  readonly calls:
    | EtcdProtocol['calls']
    | Exchange<RaftProbeRequest, RaftProbeResponse>
    | Exchange<RaftMembersRequest, RaftMembersResponse>
}
export const etcdPeerActor = defineActor<EtcdPeerProtocol>('etcd')
export type EtcdPeerAddress = ActorAddress<EtcdPeerProtocol>
