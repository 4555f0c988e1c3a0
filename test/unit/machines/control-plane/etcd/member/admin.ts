/** Tests of membership changes, leadership transfer and maintenance requests on one member. */
import { describe, expect, test } from 'vitest'
import type { EventObject } from 'xstate'
import type { EtcdMemberContext } from '#machines/control-plane/etcd/context'
import { etcdMachine } from '#machines/control-plane/etcd/member'
import { toNumericMemberId } from '#machines/control-plane/etcd/membership/identity'
import { getLogEntry } from '#machines/control-plane/etcd/raft/log'
import type { RaftMessage } from '#protocol/raft'
import { putRequest } from '#test/support/etcd/test-cluster'
import { type MachineHarness, startMachine } from '#test/support/machine-harness'

type MemberHarness = MachineHarness<EtcdMemberContext>
const [MEMBER_1, MEMBER_2, MEMBER_3] = ['etcd/cp-1', 'etcd/cp-2', 'etcd/cp-3'] as const
const MEMBER_4 = 'etcd/cp-4'
const START_TIME_MS = 86_400_000
const client = { from: 'client/1', call: 7 }
const event = (type: string, rest: object = {}): EventObject => ({ type, ...rest })
const synced = event('disk.synced', { key: 'raft' })
const getResponses = (member: MemberHarness) => member.effectsOfType('respond').map(({ event: response }) => response)
const getSentMessages = (member: MemberHarness, to: string) =>
  member.effectsOfType('send').flatMap((effect) => (effect.to === to ? [effect.event as RaftMessage] : []))
const getRaftRole = ({ state }: MemberHarness): string => /serving\.role\.([a-zA-Z.]+)/.exec(state)?.[1] ?? state

const startMember = (members: readonly string[] = [MEMBER_1, MEMBER_2, MEMBER_3], rest: object = {}): MemberHarness =>
  startMachine(etcdMachine, { name: 'cp-1', members, ...rest }, MEMBER_1).on(synced)
const fireElectionTimer = (member: MemberHarness): MemberHarness =>
  member.on(event('election.due'), { at: member.context.electionTimer.checkAt })
const startSingleLeader = (rest: object = {}): MemberHarness =>
  fireElectionTimer(startMember([MEMBER_1], rest)).on(synced)
const follower = (): MemberHarness =>
  startMember().on(event('MsgHeartbeat', { term: 1, commit: 0, context: '' }), { from: MEMBER_2 })
const acknowledgeAppend = (member: MemberHarness, from: string, index: number, term = 2): MemberHarness =>
  member.on(event('MsgAppResp', { term, index, reject: false, rejectHint: 0, logTerm: 0 }), { from })
function leader(): MemberHarness {
  const candidate = fireElectionTimer(startMember()).on(event('MsgPreVoteResp', { term: 2, reject: false }), {
    from: MEMBER_2,
  })
  const elected = candidate.on(synced).on(event('MsgVoteResp', { term: 2, reject: false }), { from: MEMBER_2 })
  return acknowledgeAppend(acknowledgeAppend(elected.on(synced), MEMBER_2, 4), MEMBER_3, 4)
}
const add = event('etcd.MemberAdd', { peerUrls: ['http://cp-4:2380'] })
const probeResponse = (uptimeMs: number): EventObject => event('raft.probeResponse', { uptimeMs })
const later = { at: START_TIME_MS + 60_000 }
const onProbeChannel = (id: string) => ({ channel: `probe ${id}`, ...later })

export default () => {
  describe('membership change', () => {
    test('is rejected immediately if invalid', () => {
      for (const type of ['etcd.MemberAdd', 'etcd.MemberUpdate'])
        expect(getResponses(leader().on(event(type, { peerUrls: ['nonsense'] }), client))).toMatchObject([{ code: 3 }])
      const membership = leader().context.replica.membership
      expect(membership.members).toHaveLength(3)
      const remove = event('etcd.MemberRemove', { id: toNumericMemberId(MEMBER_1) })
      expect(getResponses(startSingleLeader().on(remove, client))).toMatchObject([
        { code: 2, error: 'etcdserver: re-configuration failed due to not enough started members' },
      ])
    })

    test('is proposed if a quorum has been connected long enough', () => {
      const requested = leader().on(add, { ...client, ...later })
      expect(requested.effectsOfType('call').map(({ to }) => to)).toEqual([MEMBER_2, MEMBER_3])
      expect(requested.on(probeResponse(9_000), onProbeChannel(MEMBER_2)).state).toContain('probing')
      const both = requested
        .on(probeResponse(9_000), onProbeChannel(MEMBER_2))
        .on(probeResponse(9_000), onProbeChannel(MEMBER_3))
      expect(getSentMessages(both, MEMBER_2)).toMatchObject([
        { entries: [{ data: { request: { type: 'etcd.MemberAdd' } } }] },
      ])
      const applied = acknowledgeAppend(both.on(synced), MEMBER_2, 5)
      expect(getResponses(applied)).toMatchObject([{ reply: { member: { name: '' }, members: [{}, {}, {}, {}] } }])
      expect(applied.context.voters).toHaveLength(4)
    })

    test('is rejected if one of three members is disconnected or only recently connected', () => {
      const requested = leader().on(add, { ...client, ...later })
      const young = requested
        .on(probeResponse(9_000), onProbeChannel(MEMBER_2))
        .on(probeResponse(100), onProbeChannel(MEMBER_3))
      expect(getResponses(young)).toMatchObject([{ code: 14, error: 'etcdserver: unhealthy cluster' }])
      const lost = event('call.lost', { channel: `probe ${MEMBER_3}`, reason: 'refused' })
      expect(getResponses(requested.on(probeResponse(9_000), onProbeChannel(MEMBER_2)).on(lost))).toMatchObject([
        { code: 14 },
      ])
      expect(
        getResponses(requested.on(probeResponse(9_000), onProbeChannel(MEMBER_2)).after('probe timeout')),
      ).toMatchObject([{ code: 14 }])
      expect(requested.on(event('call.lost', { channel: 'another', reason: 'refused' })).state).toContain('probing')
      expect(requested.on(probeResponse(9_000), { channel: 'another' }).context.probing.open).toHaveLength(2)
    })

    test('can remove an unresponsive member or update its peer URLs', () => {
      const remove = event('etcd.MemberRemove', { id: toNumericMemberId(MEMBER_3) })
      const requested = leader().on(remove, { ...client, ...later })
      const overdue = requested.on(probeResponse(9_000), onProbeChannel(MEMBER_2)).after('probe timeout')
      expect(getSentMessages(overdue, MEMBER_2)).toMatchObject([{ entries: [{ data: { request: remove } }] }])
      const update = event('etcd.MemberUpdate', { id: toNumericMemberId(MEMBER_3), peerUrls: ['http://cp-9:2380'] })
      expect(getSentMessages(leader().on(update, client), MEMBER_2)).toMatchObject([
        { entries: [{ data: { request: update } }] },
      ])
    })

    test('prevents campaigning while committed but not applied', () => {
      const data = {
        origin: MEMBER_2,
        incarnation: 1,
        number: 1,
        request: event('etcd.MemberRemove', { id: toNumericMemberId(MEMBER_3) }),
      }
      const app = event('MsgApp', { term: 1, index: 3, logTerm: 1, entries: [{ index: 4, term: 1, data }], commit: 4 })
      const member = follower().on(app, { from: MEMBER_2 })
      expect(getRaftRole(fireElectionTimer(fireElectionTimer(member)))).toBe('follower.withLeader')
      expect(getRaftRole(fireElectionTimer(fireElectionTimer(member.on(synced))))).toBe('preCandidate')
    })

    test('is dropped until a new leader has applied its existing log', () => {
      const data = {
        origin: MEMBER_2,
        incarnation: 1,
        number: 1,
        request: event('etcd.MemberRemove', { id: toNumericMemberId(MEMBER_3) }),
      }
      const app = event('MsgApp', { term: 1, index: 3, logTerm: 1, entries: [{ index: 4, term: 1, data }], commit: 3 })
      const candidate = fireElectionTimer(fireElectionTimer(follower().on(app, { from: MEMBER_2 }).on(synced)))
        .on(event('MsgPreVoteResp', { term: 2, reject: false }), { from: MEMBER_3 })
        .on(synced)
      const elected = candidate.on(event('MsgVoteResp', { term: 2, reject: false }), { from: MEMBER_3 }).on(synced)
      expect(getRaftRole(elected)).toBe('leader.leading')
      const update = event('etcd.MemberUpdate', { id: toNumericMemberId(MEMBER_2), peerUrls: ['http://cp-9:2380'] })
      const getLastEntry = ({ context: { log } }: MemberHarness) => getLogEntry(log, log.last.index)
      expect(getLastEntry(elected.on(update, client))).toEqual({ index: 6, term: 2, data: undefined })
      const settled = acknowledgeAppend(elected, MEMBER_2, 5)
      expect(getLastEntry(settled.on(synced).on(update, client))).toMatchObject({ index: 6, data: { request: update } })
    })

    test('makes peers notify the removed member', () => {
      const data = {
        origin: MEMBER_2,
        incarnation: 1,
        number: 1,
        request: event('etcd.MemberRemove', { id: toNumericMemberId(MEMBER_3) }),
      }
      const app = event('MsgApp', { term: 1, index: 3, logTerm: 1, entries: [{ index: 4, term: 1, data }], commit: 4 })
      const member = follower().on(app, { from: MEMBER_2 }).on(synced)
      for (const type of ['MsgPreVote', 'MsgVote']) {
        const voteRequest = event(type, { term: 9, index: 9, logTerm: 9 })
        expect(getSentMessages(member.on(voteRequest, { from: MEMBER_3 }), MEMBER_3)).toEqual([{ type: 'member.gone' }])
        expect(member.on({ ...voteRequest, to: `${MEMBER_1}#3` } as EventObject, { from: MEMBER_2 }).effects).toEqual(
          [],
        )
      }
      expect(follower().on(event('member.gone'), { from: MEMBER_2 }).state).toBe('removed')
    })

    test('makes a removed leader keep replicating but drop proposals', () => {
      const remove = event('etcd.MemberRemove', { id: toNumericMemberId(MEMBER_1) })
      const requested = leader().on(remove, { ...client, ...later })
      const proposed = requested
        .on(probeResponse(9_000), onProbeChannel(MEMBER_2))
        .on(probeResponse(9_000), onProbeChannel(MEMBER_3))
        .on(synced)
      const removed = acknowledgeAppend(acknowledgeAppend(proposed, MEMBER_2, 5), MEMBER_3, 5)
      expect(removed.state).toContain('membership.leaving')
      expect(getRaftRole(removed)).toBe('leader.leading')
      expect(getResponses(removed.on(putRequest('a'), client))).toMatchObject([{ error: 'raft proposal dropped' }])
    })

    test('promotes a learner only through the leader', () => {
      const promote = (id: string): EventObject => event('etcd.MemberPromote', { id: toNumericMemberId(id) })
      expect(getResponses(leader().on(promote(MEMBER_4), client))).toMatchObject([{ code: 5 }])
      expect(getSentMessages(leader().on(promote(MEMBER_2), client), MEMBER_2)).toHaveLength(1)
      expect(getSentMessages(leader().on(promote(MEMBER_1), client), MEMBER_2)).toHaveLength(1)
      expect(follower().on(promote(MEMBER_4), client).effectsOfType('call')).toMatchObject([{ to: MEMBER_2 }])
      const candidate = fireElectionTimer(startMember()).on(event('MsgPreVoteResp', { term: 2, reject: false }), {
        from: MEMBER_2,
      })
      for (const member of [startMember(), fireElectionTimer(startMember()), candidate])
        expect(getResponses(member.on(promote(MEMBER_4), client))).toMatchObject([{ code: 14 }])
    })

    test('reports the member list to peers and clients', () => {
      expect(getResponses(follower().on(event('raft.Members'), client))).toMatchObject([{ members: [{}, {}, {}] }])
      expect(getResponses(follower().on(event('raft.Probe'), { ...client, ...later }))).toMatchObject([
        { uptimeMs: 60_000 },
      ])
      const list = (linearizable: boolean): EventObject => event('etcd.MemberList', { linearizable })
      expect(getResponses(follower().on(list(false), client))).toMatchObject([{ reply: { members: [{}, {}, {}] } }])
      const requested = follower().on(list(true), client)
      const [{ context }] = getSentMessages(requested, MEMBER_2) as unknown as [{ context: string }]
      const confirmed = requested.on(event('MsgReadIndexResp', { term: 1, index: 3, context }), { from: MEMBER_2 })
      expect(getResponses(confirmed)).toMatchObject([{ reply: { members: [{}, {}, {}] } }])
    })
  })

  describe('leadership transfer', () => {
    const move = (id: string): EventObject => event('etcd.MoveLeader', { targetId: toNumericMemberId(id) })
    const timeoutNow = event('MsgTimeoutNow', { term: 1 })

    test('succeeds if the transferee has the whole log', () => {
      const transferring = leader().on(move(MEMBER_2), client)
      expect(getRaftRole(transferring)).toBe('leader.transferringLeadership')
      expect(getSentMessages(transferring, MEMBER_2)).toEqual([{ type: 'MsgTimeoutNow', term: 2 }])
      expect(getResponses(transferring.on(putRequest('a'), client))).toMatchObject([{ error: 'raft proposal dropped' }])
      const waits = transferring.after('leader poll interval')
      expect(getResponses(waits)).toEqual([])
      const led = waits.on(event('MsgHeartbeat', { term: 3, commit: 4, context: '' }), { from: MEMBER_2 })
      expect(getResponses(led)).toMatchObject([{ type: 'etcd.response' }])
    })

    test('skips the pre-vote and bypasses the leader lease', () => {
      const transferee = follower().on(timeoutNow, { from: MEMBER_2 })
      expect(getRaftRole(transferee)).toBe('candidate')
      expect(getSentMessages(transferee.on(synced), MEMBER_3)).toEqual([
        { type: 'MsgVote', term: 2, index: 3, logTerm: 1, isTransfer: true },
      ])
      const requested = follower().on(event('MsgVote', { term: 2, index: 3, logTerm: 1, isTransfer: true }), {
        from: MEMBER_3,
      })
      expect(requested.context.vote).toBe(MEMBER_3)
      expect(getRaftRole(follower().on(event('MsgTimeoutNow', { term: 0 }), { from: MEMBER_2 }))).toBe(
        'follower.withLeader',
      )
    })

    test('waits for a lagging transferee and aborts on its removal or a timeout', () => {
      const behind = leader().on(putRequest('a'), client).on(move(MEMBER_2), client)
      expect(getSentMessages(behind, MEMBER_2).map(({ type }) => type)).not.toContain('MsgTimeoutNow')
      expect(
        getSentMessages(acknowledgeAppend(behind.on(synced), MEMBER_2, 5), MEMBER_2).map(({ type }) => type),
      ).toContain('MsgTimeoutNow')
      expect(getRaftRole(behind.after('election timeout'))).toBe('leader.leading')
      expect(getResponses(behind.after('leader poll interval').after('election timeout'))).toEqual([])
      expect(getResponses(behind.on(move(MEMBER_3), { ...client, call: 8 }))).toMatchObject([{ code: 2 }])
      const requested = leader().on(event('etcd.MemberRemove', { id: toNumericMemberId(MEMBER_2) }), {
        ...client,
        ...later,
      })
      const proposed = requested
        .on(probeResponse(9_000), onProbeChannel(MEMBER_2))
        .on(probeResponse(9_000), onProbeChannel(MEMBER_3))
      const transferring = proposed.on(move(MEMBER_2), client).on(synced)
      expect(getRaftRole(transferring)).toBe('leader.transferringLeadership')
      expect(getRaftRole(acknowledgeAppend(transferring, MEMBER_3, 5))).toBe('leader.leading')
    })

    test('must be requested from the leader and target a voter', () => {
      expect(getResponses(follower().on(move(MEMBER_2), client))).toMatchObject([{ error: 'etcdserver: not leader' }])
      expect(getResponses(leader().on(move(MEMBER_4), client))).toMatchObject([
        { error: 'etcdserver: bad leader transferee' },
      ])
      expect(getResponses(leader().on(move(MEMBER_1), client))).toMatchObject([{ type: 'etcd.response' }])
    })
  })

  describe('maintenance', () => {
    test('reports the member status', () => {
      expect(getResponses(startSingleLeader().on(event('etcd.Status'), client))).toMatchObject([
        { reply: { leader: toNumericMemberId(MEMBER_1), raftTerm: 2, errors: [], isLearner: false } },
      ])
      expect(getResponses(startMember().on(event('etcd.Status'), client))).toMatchObject([
        { reply: { leader: 0, errors: ['etcdserver: no leader'] } },
      ])
    })

    test('hashes the store by revision and rejects compacted or future revisions', () => {
      const hash = (revision: number): EventObject => event('etcd.HashKV', { revision })
      const member = startSingleLeader()
        .on(putRequest('a', 1), client)
        .on(synced)
        .on(putRequest('a', 2), client)
        .on(synced)
      const [latest] = getResponses(member.on(hash(0), client)) as unknown as [{ reply: { hash: number } }]
      expect(getResponses(member.on(hash(3), client))).toEqual([latest])
      expect(getResponses(member.on(hash(2), client))).not.toEqual([latest])
      expect(getResponses(member.on(hash(9), client))).toMatchObject([{ code: 11 }])
      const compacted = member.on(event('etcd.Compact', { revision: 3 }), client).on(synced)
      expect(getResponses(compacted.on(hash(2), client))).toMatchObject([{ code: 11 }])
    })

    test('streams a snapshot in chunks', () => {
      const member = startSingleLeader().on(putRequest('a', 1), client).on(synced).on(event('etcd.Snapshot'), client)
      expect(member.effectsOfType('push').map(({ event: part }) => part)).toMatchObject([
        { revision: 2, remaining: 0, changes: [{ key: 'a' }] },
        { changes: [], digest: expect.any(Number) },
      ])
      expect(member.effectsOfType('end')).toHaveLength(1)
    })

    test('raises NOSPACE when over quota and blocks writes until it is disarmed', () => {
      const text = 'x'.repeat(30_000)
      const alarm = (action: string, memberId = toNumericMemberId(MEMBER_1)): EventObject =>
        event('etcd.Alarm', { action, memberId, alarm: 'nospace' })
      const full = startSingleLeader({ quotaBackendBytes: 65_536 }).on(putRequest('a', text), client).on(synced)
      expect(getResponses(full)).toMatchObject([{ revision: 2 }])
      const grant = event('etcd.LeaseGrant', { id: 5, ttlSeconds: 10 })
      const txn = event('etcd.Txn', { compare: [], success: [putRequest('b', text)], failure: [] })
      for (const request of [putRequest('b', text), txn]) {
        const raised = full.on(request, client).on(synced)
        expect(getResponses(raised)).toMatchObject([{ code: 8, error: 'etcdserver: mvcc: database space exceeded' }])
        expect(getResponses(raised.on(putRequest('c', ''), client).on(synced))).toMatchObject([{ code: 8 }])
        expect(getResponses(raised.on(event('etcd.Status'), client))).toMatchObject([
          { reply: { errors: [`memberID:${toNumericMemberId(MEMBER_1)} alarm:NOSPACE `] } },
        ])
        expect(getResponses(raised.on(event('etcd.Health'), client))).toMatchObject([
          { reply: { reason: 'ALARM NOSPACE' } },
        ])
        const none = raised.on(alarm('deactivate', 0), client).on(synced)
        expect(getResponses(none)).toMatchObject([{ reply: { alarms: [] } }])
        const disarmed = none.on(alarm('deactivate'), client).on(synced)
        expect(getResponses(disarmed)).toMatchObject([{ reply: { alarms: [{ alarm: 'nospace' }] } }])
        expect(getResponses(disarmed.on(putRequest('c', ''), client).on(synced))).toMatchObject([{ revision: 3 }])
      }
      const nearlyFull = startSingleLeader({ quotaBackendBytes: 20_500 })
      expect(getResponses(nearlyFull.on(grant, client).on(synced))).toMatchObject([{ code: 8 }])
    })

    test('defragmentation shrinks the database file', () => {
      const dbSize = (member: MemberHarness): number =>
        (getResponses(member.on(event('etcd.Status'), client)) as unknown as [{ reply: { dbSize: number } }])[0].reply
          .dbSize
      const written = startSingleLeader({ quotaBackendBytes: 1e9 })
        .on(putRequest('a', 'x'.repeat(9_000)), client)
        .on(synced)
        .on(putRequest('a', ''), client)
        .on(synced)
      const compacted = written.on(event('etcd.Compact', { revision: 3 }), client).on(synced)
      expect(dbSize(compacted)).toBe(dbSize(written))
      expect(dbSize(compacted.on(event('etcd.Defragment'), client))).toBeLessThan(dbSize(written) - 8_000)
    })

    test('rejects requests over the raft or gRPC size limit', () => {
      const large = 'x'.repeat(1_572_864)
      const txn = event('etcd.Txn', { compare: [], success: [putRequest('b', large)], failure: [] })
      for (const request of [putRequest('k', large), txn])
        expect(getResponses(startSingleLeader().on(request, client))).toMatchObject([
          { error: 'etcdserver: request is too large' },
        ])
      expect(getResponses(startSingleLeader().on(putRequest('k', 'x'.repeat(2_621_440)), client))).toMatchObject([
        { code: 8, error: 'grpc: received message larger than max (2621448 vs. 2097152)' },
      ])
    })

    test('reports healthy if a quorum read succeeds', () => {
      const health = event('etcd.Health')
      expect(getResponses(startMember().on(health, client))).toMatchObject([
        { reply: { health: 'false', reason: 'RAFT NO LEADER' } },
      ])
      expect(getResponses(startMember().on(event('etcd.Health', { serializable: true }), client))).toMatchObject([
        { reply: { health: 'true' } },
      ])
      const requested = follower().on(health, client)
      const [{ context }] = getSentMessages(requested, MEMBER_2) as unknown as [{ context: string }]
      const confirmed = requested.on(event('MsgReadIndexResp', { term: 1, index: 3, context }), { from: MEMBER_2 })
      expect(getResponses(confirmed)).toMatchObject([{ reply: { health: 'true', reason: '' } }])
      expect(getResponses(requested.after('request timeout'))).toMatchObject([
        { reply: { health: 'false', reason: 'RANGE ERROR:etcdserver: request timed out' } },
      ])
    })
  })
}
