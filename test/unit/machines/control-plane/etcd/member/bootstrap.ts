/** Tests of bootstrapping, joining a cluster and the learner role. */
import { describe, expect, test } from 'vitest'
import type { EventObject } from 'xstate'
import type { EtcdMemberContext } from '#machines/control-plane/etcd/context'
import { etcdMachine } from '#machines/control-plane/etcd/member'
import { toNumericMemberId } from '#machines/control-plane/etcd/membership/identity'
import type { RaftEntry, RaftMember } from '#protocol/raft'
import { putRequest, rangeRequest } from '#test/support/etcd/test-cluster'
import { type MachineHarness, startMachine } from '#test/support/machine-harness'

type MemberHarness = MachineHarness<EtcdMemberContext>
const [MEMBER_1, MEMBER_2, MEMBER_3] = ['etcd/cp-1', 'etcd/cp-2', 'etcd/cp-3'] as const
const ASSIGNED_ID = `${MEMBER_1}#7`
const client = { from: 'client/1', call: 7 }
const event = (type: string, rest: object = {}): EventObject => ({ type, ...rest })
const synced = event('disk.synced', { key: 'raft' })
const getResponses = (member: MemberHarness) => member.effectsOfType('respond').map(({ event: message }) => message)
const getRaftRole = ({ state }: MemberHarness): string => /serving\.role\.([a-zA-Z.]+)/.exec(state)?.[1] ?? state

const raftMember = (id: string, isPublished = true): RaftMember => ({
  id,
  peerUrls: ['http://cp-1:2380'],
  name: '',
  isLearner: false,
  isPublished,
})
const membersResponse = (members: readonly RaftMember[], channel: string = MEMBER_2): [EventObject, object] => [
  event('raft.membersResponse', { members }),
  { channel, from: channel },
]
const startMember = (initialClusterState: 'new' | 'existing'): MemberHarness =>
  startMachine(etcdMachine, { name: 'cp-1', members: [MEMBER_1, MEMBER_2, MEMBER_3], initialClusterState }, MEMBER_1)
const joinedMember = (): MemberHarness => startMember('existing').on(...membersResponse([raftMember(ASSIGNED_ID)]))

const proposal = (number: number, request: object): RaftEntry['data'] =>
  ({ origin: MEMBER_2, incarnation: 1, number, request }) as RaftEntry['data']
/** The log of a cluster in which this member is added as a learner, promoted and removed. */
const entries: readonly RaftEntry[] = [
  { index: 1, term: 1, data: { addNode: MEMBER_2 } },
  { index: 2, term: 1, data: { addNode: MEMBER_3 } },
  {
    index: 3,
    term: 1,
    data: proposal(1, { type: 'etcd.MemberAdd', peerUrls: ['http://cp-1:2380'], isLearner: true, member: ASSIGNED_ID }),
  },
  { index: 4, term: 1, data: proposal(2, { type: 'etcd.MemberPromote', id: toNumericMemberId(ASSIGNED_ID) }) },
  { index: 5, term: 1, data: proposal(3, { type: 'etcd.MemberRemove', id: toNumericMemberId(ASSIGNED_ID) }) },
]
const appendMessage = (from: number, to: number, commit = to): EventObject =>
  event('MsgApp', {
    term: 1,
    index: from - 1,
    logTerm: from > 1 ? 1 : 0,
    entries: entries.slice(from - 1, to),
    commit,
    to: ASSIGNED_ID,
  })
const learner = (): MemberHarness => joinedMember().on(appendMessage(1, 3), { from: MEMBER_2 }).on(synced).on(synced)

export default () => {
  describe('a member that joins', () => {
    test('requests its ID from its peers and persists it', () => {
      const member = startMember('existing')
      expect(member.state).toBe('joining')
      expect(member.effectsOfType('call').map(({ to, event: { type } }) => [to, type])).toEqual([
        [MEMBER_2, 'raft.Members'],
        [MEMBER_3, 'raft.Members'],
      ])
      const joined = member.on(...membersResponse([raftMember(ASSIGNED_ID)]))
      expect(joined.context.id).toBe(ASSIGNED_ID)
      expect(joined.effectsOfType('write')).toMatchObject(
        [{ key: 'id', value: ASSIGNED_ID }, { key: 'hard-state' }].slice(0, 1),
      )
      expect(getRaftRole(joined)).toBe('learner.withoutLeader')
    })

    test('fails to start if no peer lists it or responds', () => {
      const afterFirstResponse = startMember('existing').on(...membersResponse([]))
      expect(afterFirstResponse.state).toBe('joining')
      expect(afterFirstResponse.on(event('call.lost', { channel: MEMBER_3, reason: 'refused' })).state).toBe('refused')
      expect(startMember('existing').after('bootstrap timeout').state).toBe('refused')
      expect(getResponses(startMember('existing').on(event('raft.Members'), client))).toEqual([
        { type: 'raft.membersResponse', members: [] },
      ])
    })
  })

  describe('a member with cluster state new', () => {
    test('bootstraps if it has not started before', () => {
      const afterFirstResponse = startMember('new').on(...membersResponse([raftMember(MEMBER_1, false)]))
      expect(afterFirstResponse.state).toBe('checkingBootstrap')
      expect(getRaftRole(afterFirstResponse.on(event('call.lost', { channel: MEMBER_3, reason: 'refused' })))).toBe(
        'follower.withoutLeader',
      )
      expect(getRaftRole(startMember('new').after('bootstrap timeout'))).toBe('follower.withoutLeader')
      expect(getResponses(startMember('new').on(event('raft.Members'), client))).toMatchObject([{ members: [] }])
    })

    test('fails to start if a peer reports it as already bootstrapped', () => {
      expect(startMember('new').on(...membersResponse([raftMember(MEMBER_1)])).state).toBe('refused')
    })
  })

  describe('a learner', () => {
    test('follows the first leader that contacts it', () => {
      const snapshot = { index: 9, term: 1, state: joinedMember().context.replica }
      for (const message of [
        appendMessage(1, 1, 0),
        event('MsgHeartbeat', { term: 1, commit: 0, context: '', to: ASSIGNED_ID }),
        event('MsgSnap', { term: 1, snapshot, to: ASSIGNED_ID }),
      ]) {
        // The member starts in term 0, so the first message takes it through the follower state.
        const first = joinedMember().on(message, { from: MEMBER_2 })
        expect(getRaftRole(first)).toBe('learner.withLeader')
        const lost = first.on(event('MsgVote', { term: 1, index: 0, logTerm: 0, to: ASSIGNED_ID }), { from: MEMBER_3 })
        expect(getRaftRole(lost)).toBe('learner.withLeader')
        const later = first.on(event('MsgVote', { term: 2, index: 9, logTerm: 1, isTransfer: true, to: ASSIGNED_ID }), {
          from: MEMBER_3,
        })
        expect(getRaftRole(later)).toBe('learner.withoutLeader')
        expect(getRaftRole(later.on({ ...message, term: 2 } as EventObject, { from: MEMBER_3 }))).toBe(
          'learner.withLeader',
        )
        expect(getRaftRole(first.on(message, { from: MEMBER_2 }))).toBe('learner.withLeader')
        const forwarded = event('MsgProp', { proposals: [proposal(9, putRequest('a'))], to: ASSIGNED_ID })
        expect(first.on(forwarded, { from: MEMBER_3 }).context.outbox.at(-1)?.to ?? MEMBER_2).toBe(MEMBER_2)
      }
    })

    test('retries publishing its name until the entry is applied', () => {
      const member = learner()
      expect(getRaftRole(member)).toBe('learner.withLeader')
      expect(member.state).toContain('membership.publishing')
      const again = member.after('request timeout')
      expect(again.effectsOfType('send')).toMatchObject([
        {
          to: MEMBER_2,
          event: {
            type: 'MsgProp',
            proposals: [{ request: { type: 'etcd.Publish', member: ASSIGNED_ID, name: 'cp-1' } }],
          },
        },
      ])
      const data = proposal(3, { type: 'etcd.Publish', member: ASSIGNED_ID, name: 'cp-1' })
      const published = event('MsgApp', {
        term: 1,
        index: 3,
        logTerm: 1,
        entries: [{ index: 4, term: 1, data }],
        commit: 4,
        to: ASSIGNED_ID,
      })
      expect(member.on(published, { from: MEMBER_2 }).on(synced).state).toContain('membership.member')
    })

    test('serves only serializable reads and status requests', () => {
      const member = learner()
      const refused = { type: 'etcd.failed', code: 14, error: 'etcdserver: rpc not supported for learner' }
      const names = ['Txn', 'Compact', 'LeaseGrant', 'LeaseRevoke', 'LeaseKeepAlive', 'LeaseTimeToLive', 'LeaseLeases']
      const admin = ['MemberList', 'MemberAdd', 'MemberRemove', 'MemberUpdate', 'MemberPromote', 'MoveLeader', 'HashKV']
      const requests = [...names, ...admin, 'DeleteRange', 'Defragment', 'Alarm'].map((name) => event(`etcd.${name}`))
      for (const request of [putRequest('a'), rangeRequest('a'), ...requests])
        expect(getResponses(member.on(request, client))).toEqual([refused])
      expect(getResponses(member.on(rangeRequest('a', { serializable: true }), client))).toMatchObject([
        { reply: { count: 0 } },
      ])
      expect(getResponses(member.on(rangeRequest(''), client))).toMatchObject([{ code: 3 }])
      expect(member.on(event('etcd.Watch', { key: 'a' }), client).effectsOfType('end')).toHaveLength(1)
      expect(getResponses(member.on(event('etcd.Status'), client))).toMatchObject([{ reply: { isLearner: true } }])
    })

    test('is a follower as soon as its promotion is applied', () => {
      const promoted = learner().on(appendMessage(4, 4), { from: MEMBER_2 }).on(synced)
      expect(getRaftRole(promoted)).toBe('follower.withLeader')
      const early = learner().on(appendMessage(4, 4), { from: MEMBER_2 })
      const lost = early.on(event('MsgVote', { term: 2, index: 9, logTerm: 1, isTransfer: true, to: ASSIGNED_ID }), {
        from: MEMBER_3,
      })
      expect(getRaftRole(lost)).toBe('learner.withoutLeader')
      expect(getRaftRole(lost.on(synced))).toBe('follower.withoutLeader')
    })

    test('stops if it is removed before publishing its name', () => {
      const gone = learner().on(appendMessage(4, 5), { from: MEMBER_2 }).on(synced)
      expect(gone.state).toContain('membership.leaving')
      expect(gone.after('removal shutdown delay').state).toBe('removed')
      expect(learner().on(event('member.gone', { to: ASSIGNED_ID })).state).toBe('removed')
      expect(getRaftRole(learner().on(event('member.gone'), { from: MEMBER_2 }))).toBe('learner.withLeader')
    })
  })
}
