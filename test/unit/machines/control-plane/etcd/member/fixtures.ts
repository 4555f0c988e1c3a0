/** Fixtures for etcd member tests: members in each role, events and accessors. */
import type { EventObject } from 'xstate'
import type { Effect } from '#actor-model/contract'
import type { EtcdMemberContext } from '#machines/control-plane/etcd/context'
import { etcdMachine } from '#machines/control-plane/etcd/member'
import type { MsgApp, RaftEntry, RaftMessage } from '#protocol/raft'
import { type MachineHarness, startMachine } from '#test/support/machine-harness'

export type MemberHarness = MachineHarness<EtcdMemberContext>
export const [MEMBER_1, MEMBER_2, MEMBER_3] = ['etcd/cp-1', 'etcd/cp-2', 'etcd/cp-3'] as const
export const START_TIME_MS = 86_400_000
export const FROM_CLIENT = { from: 'kube-apiserver/cp-1', call: 7 }

export const buildEvent = (type: string, rest: object = {}): EventObject => ({ type, ...rest })
export const DISK_SYNCED = buildEvent('disk.synced', { key: 'raft' })
export const ELECTION_DUE = buildEvent('election.due')
export const raftMessage = (message: RaftMessage): EventObject => message

/** Returns a leaderless follower in term 1, with its three bootstrap entries on disk. */
export const startMember = (): MemberHarness =>
  startMachine(etcdMachine, { name: 'cp-1', members: [MEMBER_1, MEMBER_2, MEMBER_3] }, MEMBER_1).on(DISK_SYNCED)
export const startSingleMember = (): MemberHarness =>
  startMachine(etcdMachine, { name: 'cp-1', members: [MEMBER_1] }, MEMBER_1).on(DISK_SYNCED)
/** Fires the timer exactly when it is due, because a later time would be treated as a process pause. */
export const fireElectionTimer = (member: MemberHarness): MemberHarness =>
  member.on(ELECTION_DUE, { at: member.context.electionTimer.checkAt })
export const startPreCandidate = (): MemberHarness => fireElectionTimer(startMember())
export const startCandidate = (): MemberHarness =>
  startPreCandidate().on(raftMessage({ type: 'MsgPreVoteResp', term: 2, reject: false }), { from: MEMBER_2 })
export const startNewLeader = (): MemberHarness =>
  startCandidate()
    .on(DISK_SYNCED)
    .on(raftMessage({ type: 'MsgVoteResp', term: 2, reject: false }), { from: MEMBER_2 })
export const acknowledgeAppend = (member: MemberHarness, from: string, index: number): MemberHarness =>
  member.on(raftMessage({ type: 'MsgAppResp', term: 2, index, reject: false, rejectHint: 0, logTerm: 0 }), { from })
/** Returns a leader whose first entry is committed and replicated to both followers. */
export const startLeader = (): MemberHarness =>
  acknowledgeAppend(acknowledgeAppend(startNewLeader().on(DISK_SYNCED), MEMBER_2, 4), MEMBER_3, 4)
export const heartbeatMessage = (term: number, commit = 0): EventObject =>
  raftMessage({ type: 'MsgHeartbeat', term, commit, context: '' })
export const startFollower = (): MemberHarness => startMember().on(heartbeatMessage(1), { from: MEMBER_2 })
export const startSingleLeader = (): MemberHarness => fireElectionTimer(startSingleMember()).on(DISK_SYNCED)

export const appendMessage = (rest: Partial<MsgApp>): EventObject =>
  raftMessage({ type: 'MsgApp', term: 1, index: 3, logTerm: 1, entries: [], commit: 3, ...rest })
export const putProposal = (key: string): RaftEntry['data'] => ({
  origin: MEMBER_2,
  incarnation: 1,
  number: 0,
  request: { type: 'etcd.Put', key, value: 'v' },
})
export const logEntry = (index: number, term: number, key = 'a'): RaftEntry => ({ index, term, data: putProposal(key) })

export const getSentMessages = (member: MemberHarness, to?: string): readonly RaftMessage[] =>
  member
    .effectsOfType('send')
    .filter((effect) => to === undefined || effect.to === to)
    .map(({ event: payload }) => payload as RaftMessage)
export const getResponses = (member: MemberHarness) =>
  member.effectsOfType('respond').map(({ event: payload }) => payload)
export const getRaftRole = ({ state }: MemberHarness): string =>
  /serving\.role\.([a-zA-Z.]+)/.exec(state)?.[1]?.replace('.leading', '') ?? state
export const getWrittenDiskKeys = (effects: readonly Effect[]): readonly string[] =>
  effects.flatMap((effect) => (effect.do === 'write' ? [effect.key] : []))
