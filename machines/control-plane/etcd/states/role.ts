/** The raft roles: follower, pre-candidate, candidate, leader and learner. */
import { declareCauses } from '#protocol/causes'
import type { MemberId } from '#protocol/raft'
import type { EtcdMemberContext } from '../context.ts'
import { getMemberAddress } from '../membership/identity.ts'
import { ELECTION_TIMEOUT_MS } from '../raft/election.ts'
import { commonRaftTransitions, followLeaderTransitions, noLeaderTransitions } from './any-role.ts'
import { learnerRequestTransitions } from './requests.ts'
import { etcdSetup } from './setup.ts'

/** Handles messages from the current leader, and relays misdirected proposals to it. */
const currentLeaderTransitions = {
  MsgProp: { actions: 'relay proposals to leader' },
  MsgHeartbeat: { guard: 'term is current and local log is intact', actions: 'acknowledge heartbeat' },
  MsgApp: { guard: 'message has the current term', actions: ['accept sender as leader', 'append received entries'] },
  MsgSnap: { guard: 'message has the current term', actions: ['accept sender as leader', 'install received snapshot'] },
} as const

/** Declares that a transition is caused by whatever silenced the members that `listAwaited` returns, if any. */
const blameSilence = (listAwaited: (member: EtcdMemberContext) => readonly MemberId[]) =>
  declareCauses<EtcdMemberContext>({
    step({ before }) {
      const peers = listAwaited(before).map(getMemberAddress)
      return peers.length === 0 ? undefined : { silent: { peers, timeoutMs: ELECTION_TIMEOUT_MS } }
    },
  })

const follower = etcdSetup.createStateConfig({
  description: 'Replicates the log from the leader, and campaigns after an election timeout without contact.',
  entry: 'reset election timer',
  initial: 'withoutLeader',
  on: {
    'election.due': [
      {
        guard: 'election timed out, no membership change pending',
        target: 'preCandidate',
        meta: blameSilence(({ lead }) => (lead === '' ? [] : [lead])),
      },
      {
        guard: 'election timeout has passed',
        actions: 'reset election timer',
        description:
          'Does not campaign while a committed membership change is unapplied, because the voter set may be stale.',
      },
      {
        actions: 'reschedule election timer',
        description: 'The leader made contact after the timer was set, so the timeout counts from then.',
      },
    ],
  },
  states: {
    withoutLeader: {
      description: 'Writes wait here until a leader is known.',
      always: { guard: 'member is not a voter', target: '#etcd.serving.role.learner.withoutLeader' },
      on: { ...followLeaderTransitions, ...noLeaderTransitions },
    },
    withLeader: {
      description: 'Forwards writes and lease requests to the leader.',
      always: [
        { guard: 'member is not a voter', target: '#etcd.serving.role.learner.withLeader' },
        { guard: 'proposals are waiting', actions: 'forward the proposals' },
      ],
      on: {
        ...currentLeaderTransitions,
        MsgTimeoutNow: {
          guard: 'leadership transfer targets this member',
          target: '#etcd.serving.role.candidate',
          actions: 'accept leadership transfer',
          description: 'A leadership transfer skips the pre-vote.',
        },
        'etcd.LeaseKeepAlive': { actions: 'forward request to leader' },
        'etcd.LeaseTimeToLive': { actions: 'forward request to leader' },
        'etcd.MemberPromote': { actions: 'forward request to leader' },
      },
    },
  },
})

const learner = etcdSetup.createStateConfig({
  description: 'Replicates without voting. The member is either catching up after being added, or was removed.',
  initial: 'withoutLeader',
  on: learnerRequestTransitions,
  states: {
    withoutLeader: {
      always: { guard: 'member is a voter', target: '#etcd.serving.role.follower.withoutLeader' },
      on: {
        MsgApp: {
          guard: 'message has the current term',
          target: 'withLeader',
          actions: ['accept sender as leader', 'append received entries'],
        },
        MsgHeartbeat: {
          guard: 'term is current and local log is intact',
          target: 'withLeader',
          actions: ['accept sender as leader', 'acknowledge heartbeat'],
        },
        MsgSnap: {
          guard: 'message has the current term',
          target: 'withLeader',
          actions: ['accept sender as leader', 'install received snapshot'],
        },
      },
    },
    withLeader: {
      always: [
        { guard: 'member is a voter', target: '#etcd.serving.role.follower.withLeader' },
        { guard: 'proposals are waiting', actions: 'forward the proposals' },
      ],
      on: currentLeaderTransitions,
    },
  },
})

const preCandidate = etcdSetup.createStateConfig({
  description: 'Requests pre-votes before incrementing the term, so a member that cannot win causes no disruption.',
  entry: 'request pre-votes',
  always: [
    { guard: 'quorum granted the vote', target: 'candidate' },
    { guard: 'quorum rejected the vote', target: 'follower' },
  ],
  on: {
    MsgPreVoteResp: [
      { guard: 'response is for the current pre-vote', actions: 'count the vote' },
      { guard: 'pre-vote rejected with a higher term', target: 'follower', actions: 'adopt higher term' },
    ],
    'election.due': { target: 'preCandidate', reenter: true },
    ...followLeaderTransitions,
    ...noLeaderTransitions,
  },
})

const candidate = etcdSetup.createStateConfig({
  description:
    'Starts a new term and votes for itself. Each member votes once per term, so at most one candidate wins.',
  entry: 'start election',
  always: [
    { guard: 'quorum granted the vote', target: 'leader' },
    { guard: 'quorum rejected the vote', target: 'follower' },
  ],
  on: {
    MsgVoteResp: { guard: 'message has the current term', actions: 'count the vote' },
    'election.due': 'preCandidate',
    ...followLeaderTransitions,
    ...noLeaderTransitions,
  },
})

const leader = etcdSetup.createStateConfig({
  description: 'Appends writes to its log and replicates them. An entry is committed once a majority has it.',
  entry: ['become leader', 'schedule lease expiry check'],
  exit: 'clear leader state',
  initial: 'leading',
  on: {
    MsgAppResp: [
      { guard: 'follower rejected the append', actions: 'decrease follower next index' },
      { guard: 'response is from a member in the current term', actions: 'advance follower match index' },
      { guard: 'message has a higher term', target: 'follower', actions: 'adopt higher term' },
    ],
    MsgHeartbeatResp: [
      { guard: 'follower is up to date' },
      { guard: 'response is from a member in the current term', actions: 'mark follower active' },
    ],
    'heartbeat.due': [
      {
        guard: 'quorum inactive for an election timeout',
        target: 'follower',
        description: 'Steps down, because another leader may have been elected and reads could be stale.',
        meta: blameSilence(({ peers }) => peers),
      },
      { actions: 'send heartbeats' },
    ],
    'send.refused': { actions: 'mark follower unreachable' },
    MsgReadIndex: { actions: 'confirm leadership with heartbeats' },
    'lease.due': { actions: 'revoke expired leases' },
    'etcd.LeaseKeepAlive': { actions: 'renew the lease' },
    'etcd.LeaseTimeToLive': { actions: 'respond with lease TTL' },
    'etcd.MemberPromote': [
      { guard: 'learner is not ready', actions: 'reject learner promotion' },
      { actions: 'propose request to raft' },
    ],
    'etcd.MoveLeader': [
      { guard: 'transferee is not a voter', actions: 'reject request: bad transferee' },
      { guard: 'transferee is this member', actions: 'respond: already leader' },
      { target: '.transferringLeadership', actions: 'start leadership transfer' },
    ],
  },
  states: {
    leading: {
      always: [
        { guard: 'non-voting member has queued proposals', actions: 'drop the proposals' },
        { guard: 'proposals are waiting', actions: 'append the proposals' },
      ],
      on: { MsgProp: { guard: 'member is a voter', actions: 'append forwarded proposals' } },
    },
    transferringLeadership: {
      description: 'Drops new proposals so that the transferee can catch up and then start an election.',
      always: [
        { guard: 'transferee was removed', target: 'leading' },
        { guard: 'transferee has caught up', actions: 'send MsgTimeoutNow to transferee' },
        { guard: 'proposals are waiting', actions: 'drop the proposals' },
      ],
      after: {
        'election timeout': {
          target: 'leading',
          description: 'The transfer timed out, so this member remains leader.',
        },
      },
    },
  },
})

export const raftRoleState = etcdSetup.createStateConfig({
  description: 'The raft role. Each term has at most one leader, elected by a majority.',
  initial: 'follower',
  on: commonRaftTransitions,
  states: { follower, preCandidate, candidate, leader, learner },
})
