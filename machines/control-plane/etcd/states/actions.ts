/** Maps the action names of the etcd statechart to their implementations. */

import { respond } from '#actor-model/contract'
import type { EtcdErrorResponse, EtcdRequest, EtcdResponse } from '#protocol/etcd'
import type { RaftWriteRequest } from '#protocol/raft'
import * as errors from '../errors.ts'
import * as leaseHandlers from '../lease/handlers.ts'
import * as maintenance from '../maintenance/handlers.ts'
import * as joining from '../membership/joining.ts'
import * as reconfiguring from '../membership/reconfiguring.ts'
import * as proposals from '../proposals.ts'
import * as candidate from '../roles/candidate.ts'
import * as follower from '../roles/follower.ts'
import * as leader from '../roles/leader.ts'
import * as leaderTransfer from '../roles/leader-transfer.ts'
import * as reads from '../roles/reads.ts'
import * as tickAdvance from '../roles/tick-advance.ts'
import * as voter from '../roles/voter.ts'
import * as storage from '../storage.ts'
import * as watchServer from '../watch-server.ts'
import { type EtcdEventByType, effect, update, updateWithEffects } from './events.ts'

type ReadRequest = EtcdEventByType<'etcd.Range'> | EtcdEventByType<'etcd.Txn'> | EtcdEventByType<'etcd.MemberList'>

export const etcdActions = {
  'reset election timer': updateWithEffects(voter.startElectionTimer),
  'reschedule election timer': updateWithEffects('election.due', voter.rescheduleElectionTimer),
  'adopt higher term': update((context, message) => voter.adoptRaftTerm(context, message as EtcdEventByType<'MsgApp'>)),
  'reply with current term': update(voter.replyWithCurrentTerm),
  'grant the pre-vote': update('MsgPreVote', voter.grantPreVote),
  'reject the pre-vote': update('MsgPreVote', voter.rejectPreVote),
  'vote for the candidate': update('MsgVote', voter.grantVote),
  'reject the vote': update('MsgVote', voter.rejectVote),
  'request pre-votes': updateWithEffects(candidate.becomePreCandidate),
  'start election': updateWithEffects(candidate.becomeCandidate),
  'count the vote': update((context, vote, delivery) =>
    candidate.recordVote(context, vote as EtcdEventByType<'MsgVoteResp'>, delivery),
  ),
  'accept sender as leader': update(follower.acceptSenderAsLeader),
  'acknowledge heartbeat': updateWithEffects('MsgHeartbeat', follower.handleHeartbeat),
  'append received entries': update('MsgApp', follower.handleAppendEntries),
  'install received snapshot': update('MsgSnap', (context, message, delivery) => {
    const change = follower.installSnapshot(context, message, delivery)
    return change.replica === undefined ? change : { ...change, watchers: watchServer.markAllWatchersUnsynced(context) }
  }),
  'become leader': updateWithEffects(leader.becomeLeader),
  'schedule lease expiry check': effect(leaseHandlers.startLeaseExpiryChecks),
  'clear leader state': update(leader.clearLeaderState),
  'append the proposals': update(leader.appendProposals),
  'relay proposals to leader': update('MsgProp', proposals.relayProposalsToLeader),
  'append forwarded proposals': update('MsgProp', leader.appendForwardedProposals),
  'forward the proposals': update(proposals.forwardRaftProposals),
  'decrease follower next index': update('MsgAppResp', leader.handleAppendRejection),
  'advance follower match index': update('MsgAppResp', leader.handleAppendAcknowledgement),
  'mark follower active': update('MsgHeartbeatResp', leader.handleHeartbeatResponse),
  'mark follower unreachable': update('send.refused', leader.handlePeerUnreachable),
  'send heartbeats': updateWithEffects('heartbeat.due', leader.sendHeartbeats),
  'reject invalid request': effect((context, request, delivery) =>
    proposals.rejectInvalidRequest(context, request as EtcdRequest, delivery),
  ),
  'propose request to raft': updateWithEffects((context, request, delivery) =>
    proposals.proposeEtcdRequest(context, request as RaftWriteRequest, delivery),
  ),
  'fail timed-out requests': updateWithEffects('request.overdue', proposals.failTimedOutRequests),
  'apply the committed entries': updateWithEffects(proposals.applyCommittedEntries),
  'persist raft state': updateWithEffects(storage.persistRaftState),
  'advance stable log index': updateWithEffects('disk.synced', storage.handleDiskSynced),
  'send queued raft messages': updateWithEffects(storage.flushRaftOutbox),
  'serve read locally': effect((context, request, delivery) =>
    reads.serveLocalRead(context, request as ReadRequest, delivery),
  ),
  'queue the read': update((context, request, delivery) =>
    reads.queueLinearizableRead(context, request as ReadRequest, delivery),
  ),
  'batch queued reads': update(reads.startReadBatch),
  'request read index': update(reads.requestReadIndex),
  'confirm leadership with heartbeats': update('MsgReadIndex', reads.handleReadIndexRequest),
  'record read index': update('MsgReadIndexResp', reads.recordReadIndex),
  'serve batched reads': updateWithEffects(reads.serveReadBatch),
  'fail the reads: timed out': updateWithEffects(reads.failReadsOnTimeout),
  'fail the reads: leader changed': updateWithEffects(reads.failReadsOnLeaderChange),
  'renew the lease': updateWithEffects('etcd.LeaseKeepAlive', leaseHandlers.handleLeaseKeepAlive),
  'respond with lease TTL': effect('etcd.LeaseTimeToLive', leaseHandlers.handleLeaseTimeToLive),
  'list the leases': effect('etcd.LeaseLeases', leaseHandlers.listEtcdLeases),
  'revoke expired leases': updateWithEffects('lease.due', leaseHandlers.revokeExpiredLeases),
  'forward request to leader': updateWithEffects((context, request, delivery) =>
    leaseHandlers.forwardRequestToLeader(context, request as EtcdEventByType<'etcd.LeaseKeepAlive'>, delivery),
  ),
  'reject request: no leader': effect(leaseHandlers.rejectWithoutLeader),
  'relay response to client': updateWithEffects((context, reply, delivery) =>
    leaseHandlers.relayLeaderResponse(context, reply as EtcdResponse | EtcdErrorResponse, delivery),
  ),
  'fail forwarded request': updateWithEffects('call.lost', leaseHandlers.failForwardedRequest),
  'notify sender if removed': effect((context, message, delivery) =>
    voter.notifySenderOfMemberRemoval(context, message as EtcdEventByType<'MsgVote'>, delivery),
  ),
  'accept leadership transfer': update(candidate.acceptLeaderTransfer),
  'reject request: too large': effect((_, __, { from, call }) => respond(from, call, errors.ERR_REQUEST_TOO_LARGE)),
  // A removed member has no vote either, in the moment before it stops.
  'reject request: member is a learner': effect(({ membershipStatus }, _, { from, call }) =>
    respond(from, call, membershipStatus === 'removed' ? errors.ERR_STOPPED : errors.ERR_NOT_SUPPORTED_FOR_LEARNER),
  ),
  'raise NOSPACE alarm': updateWithEffects((context, request, delivery) =>
    proposals.raiseNoSpaceAlarm(context, request as RaftWriteRequest, delivery),
  ),
  'drop the proposals': updateWithEffects(leaderTransfer.dropRaftProposals),
  'start leadership transfer': updateWithEffects('etcd.MoveLeader', leaderTransfer.startLeaderTransfer),
  'send MsgTimeoutNow to transferee': update(leaderTransfer.sendTimeoutNow),
  'respond: already leader': effect('etcd.MoveLeader', leaderTransfer.respondAlreadyLeader),
  'reject request: bad transferee': effect(leaderTransfer.rejectLeaderTransferee),
  'reject request: not leader': effect(leaderTransfer.respondNotLeader),
  'complete leadership transfer': updateWithEffects(leaderTransfer.completeLeaderTransfer),
  'reject membership change': effect((context, request, delivery) =>
    reconfiguring.rejectMembershipChange(context, request as EtcdEventByType<'etcd.MemberRemove'>, delivery),
  ),
  'reject learner promotion': effect('etcd.MemberPromote', reconfiguring.rejectLearnerPromotion),
  'queue membership change': update((context, request, delivery) =>
    reconfiguring.queueMembershipChange(context, request as EtcdEventByType<'etcd.MemberRemove'>, delivery),
  ),
  'probe the peers': updateWithEffects(reconfiguring.probePeers),
  'respond with uptime': effect(reconfiguring.respondToPeerProbe),
  'record peer probe success': update('raft.probeResponse', reconfiguring.recordPeerProbeSuccess),
  'record peer probe failure': update('call.lost', reconfiguring.recordPeerProbeFailure),
  'dial the peers': updateWithEffects(tickAdvance.dialPeers),
  'record outbound peer connection': update('raft.probeResponse', tickAdvance.recordPeerDialSuccess),
  'record inbound peer connection': update(tickAdvance.recordInboundConnection),
  'record failed peer dial': update('call.lost', tickAdvance.recordPeerDialFailure),
  'advance election ticks': updateWithEffects(tickAdvance.advanceElectionTicks),
  'stop dialing peers': updateWithEffects(tickAdvance.stopDialingPeers),
  'reject next membership change': updateWithEffects(reconfiguring.rejectNextMembershipChange),
  'propose next membership change': updateWithEffects(proposals.proposeNextMembershipChange),
  'publish member name': update(proposals.proposeMemberPublish),
  'request member lists from peers': updateWithEffects(joining.requestMemberLists),
  'record peer response': update(joining.recordPeerResponse),
  'record unreachable peer': update('call.lost', joining.recordPeerUnreachable),
  'adopt assigned member ID': updateWithEffects('raft.membersResponse', joining.adoptMemberId),
  'respond with member list': effect(joining.respondWithMembers),
  'respond with empty member list': effect(joining.respondWithNoMembers),
  'respond with member status': effect(maintenance.handleEtcdStatusRequest),
  'respond with KV hash': effect('etcd.HashKV', maintenance.handleHashKvRequest),
  defragment: updateWithEffects(maintenance.handleDefragmentRequest),
  'stream snapshot': effect(maintenance.streamEtcdSnapshot),
  'respond with health': effect('etcd.Health', maintenance.handleHealthRequest),
  'end the watch': effect(watchServer.rejectWatch),
  'cancel empty-range watch': effect('etcd.Watch', watchServer.cancelEmptyRangeWatch),
  'open unsynced watch': updateWithEffects('etcd.Watch', watchServer.openUnsyncedWatch),
  'open synced watch': updateWithEffects('etcd.Watch', watchServer.openSyncedWatch),
  'close the watch': update('stream.closed', watchServer.closeWatch),
  'send missed events to watchers': updateWithEffects(watchServer.syncWatchers),
  'send requested watch progress': effect('etcd.WatchProgress', watchServer.handleWatchProgressRequest),
  'send periodic watch progress': effect('progress.due', watchServer.sendProgressNotifications),
}
