/** Administrative requests to an etcd member: the Cluster and Maintenance services of the v3 API, and `/health`. */

/** An etcd member as the API reports it. The name is empty if the member was added but never started. */
export interface EtcdMember {
  readonly id: number
  readonly name: string
  readonly peerUrls: readonly string[]
  readonly clientUrls: readonly string[]
  /** A learner replicates the log but does not vote. */
  readonly isLearner: boolean
}

export interface MemberAddRequest {
  readonly type: 'etcd.MemberAdd'
  /** URLs of the form `http://host:port`, naming the host on which the member runs. */
  readonly peerUrls: readonly string[]
  readonly isLearner?: boolean
}
export interface MemberRemoveRequest {
  readonly type: 'etcd.MemberRemove'
  readonly id: number
}
export interface MemberUpdateRequest {
  readonly type: 'etcd.MemberUpdate'
  readonly id: number
  readonly peerUrls: readonly string[]
}
/** Promotes a learner to a voting member. */
export interface MemberPromoteRequest {
  readonly type: 'etcd.MemberPromote'
  readonly id: number
}
export interface MemberListRequest {
  readonly type: 'etcd.MemberList'
  readonly linearizable?: boolean
}

export interface EtcdStatusRequest {
  readonly type: 'etcd.Status'
}
/** Requests a hash of the key history up to `revision` (0 for the current revision). */
export interface HashKvRequest {
  readonly type: 'etcd.HashKV'
  readonly revision: number
}
export interface DefragmentRequest {
  readonly type: 'etcd.Defragment'
}
export type AlarmKind = 'none' | 'nospace' | 'corrupt'
export interface AlarmRequest {
  readonly type: 'etcd.Alarm'
  readonly action: 'get' | 'activate' | 'deactivate'
  /** The member that raised the alarm. 0 matches no member, so it disarms nothing. */
  readonly memberId: number
  /** `none` selects alarms of every kind. */
  readonly alarm: AlarmKind
}
/** Opens a stream that sends the whole store in chunks, followed by a digest. */
export interface EtcdSnapshotRequest {
  readonly type: 'etcd.Snapshot'
}
export interface MoveLeaderRequest {
  readonly type: 'etcd.MoveLeader'
  readonly targetId: number
}
/** `GET /health` on etcd's client port. */
export interface EtcdHealthRequest {
  readonly type: 'etcd.Health'
  /** Alarms that the health check ignores. */
  readonly exclude?: readonly string[]
  readonly serializable?: boolean
}

export type EtcdAdminRequest =
  | MemberAddRequest
  | MemberRemoveRequest
  | MemberUpdateRequest
  | MemberPromoteRequest
  | MemberListRequest
  | EtcdStatusRequest
  | HashKvRequest
  | DefragmentRequest
  | AlarmRequest
  | MoveLeaderRequest
  | EtcdHealthRequest

export interface EtcdMembersReply {
  readonly members: readonly EtcdMember[]
  /** The member that was added. */
  readonly member?: EtcdMember
}
export interface EtcdStatusReply {
  readonly version: string
  /** The leader's id; 0 when none is known. */
  readonly leader: number
  readonly raftIndex: number
  readonly raftAppliedIndex: number
  readonly raftTerm: number
  readonly dbSize: number
  readonly dbSizeInUse: number
  readonly isLearner: boolean
  readonly errors: readonly string[]
}
export interface HashKvReply {
  readonly hash: number
  readonly compactRevision: number
}
export interface EtcdAlarm {
  readonly memberId: number
  readonly alarm: AlarmKind
}
export interface AlarmReply {
  readonly alarms: readonly EtcdAlarm[]
}
export interface EtcdHealthReply {
  readonly health: 'true' | 'false'
  readonly reason: string
}
export type EtcdAdminReply = EtcdMembersReply | EtcdStatusReply | HashKvReply | AlarmReply | EtcdHealthReply

/** One chunk of a snapshot. `remaining` is the number of keys still to come; the last chunk carries the digest. */
export interface EtcdSnapshotChunk {
  readonly type: 'etcd.snapshotPart'
  readonly revision: number
  readonly remaining: number
  readonly changes: readonly unknown[]
  readonly digest?: number
}
