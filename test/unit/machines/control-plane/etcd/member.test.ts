import { describe, expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { etcdMachine } from '#machines/control-plane/etcd/member'
import { assertCompiledMatchesXState } from '#test/support/equivalence'
import { putRequest, rangeRequest } from '#test/support/etcd/test-cluster'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import administered from './member/admin.ts'
import beginning from './member/bootstrap.ts'
import candidates from './member/candidate.ts'
import {
  appendMessage,
  buildEvent,
  DISK_SYNCED,
  ELECTION_DUE,
  getRaftRole,
  getWrittenDiskKeys,
  heartbeatMessage,
  logEntry,
  MEMBER_1,
  MEMBER_2,
  MEMBER_3,
  START_TIME_MS,
  startSingleLeader,
  startSingleMember,
} from './member/fixtures.ts'
import followers from './member/follower.ts'
import leaders from './member/leader.ts'
import reads from './member/reads.ts'
import headStarts from './member/tick-advance.ts'
import voters from './member/voter.ts'
import watching from './member/watching.ts'
import clients from './member/writes.ts'

describe('member startup', () => {
  test('writes the bootstrap entries and has no leader', () => {
    const member = startMachine(etcdMachine, { name: 'cp-1', members: [MEMBER_1, MEMBER_2, MEMBER_3] }, MEMBER_1)
    expect(getRaftRole(member)).toBe('follower.withoutLeader')
    expect(getWrittenDiskKeys(member.effects)).toEqual(['log/000000000000', 'hard-state'])
    expect(member.effectsOfType('sync')).toEqual([{ do: 'sync', key: 'raft' }])
    expect(member.on(DISK_SYNCED).context).toMatchObject({ term: 1, applied: 3, stable: 3 })
  })

  test('restores its state from disk', () => {
    const disk = SortedMap.of<unknown>([
      ['hard-state', { term: 4, vote: MEMBER_2, commit: 2 }],
      [
        'log/000000000000',
        [{ index: 1, term: 1, data: { addNode: MEMBER_1 } }, logEntry(2, 3), logEntry(3, 4), logEntry(4, 1)],
      ],
      ['log/000000000064', [logEntry(64, 4)]],
    ])
    const { context, effects } = startMachine(
      etcdMachine,
      { name: 'cp-1', members: [MEMBER_1, MEMBER_2, MEMBER_3] },
      MEMBER_1,
      { disk },
    )
    expect(context).toMatchObject({
      term: 4,
      vote: MEMBER_2,
      commit: 2,
      applied: 2,
      log: { last: { index: 3, term: 4 } },
    })
    expect(context.replica.store.keys.get('a')).toMatchObject({ version: 1 })
    expect(effects.map((effect) => effect.do)).toEqual(['setTimer'])
  })

  test('a single member elects itself within the election timeout and commits its first entry', () => {
    const member = startSingleMember()
    const remainingMs = member.context.electionTimer.checkAt - START_TIME_MS
    expect(remainingMs).toBeGreaterThan(0)
    expect(remainingMs).toBeLessThanOrEqual(1_100)
    const elected = startSingleLeader()
    expect(getRaftRole(elected)).toBe('leader')
    expect(elected.context).toMatchObject({ term: 2, commit: 2, applied: 2 })
    expect(startSingleLeader().effectsOfType('setTimer')).toEqual([])
  })
})

test('the compiled step matches XState', () => {
  const members = [MEMBER_1, MEMBER_2, MEMBER_3]
  const resp = { term: 2, index: 4, reject: false, rejectHint: 0, logTerm: 0 }
  const events = [
    ELECTION_DUE,
    DISK_SYNCED,
    putRequest('a'),
    rangeRequest('a'),
    heartbeatMessage(1),
    heartbeatMessage(2),
    appendMessage({ entries: [logEntry(4, 1)], commit: 4 }),
    appendMessage({ term: 3, entries: [logEntry(4, 3)], commit: 4 }),
    buildEvent('MsgPreVoteResp', { term: 2, reject: false }),
    buildEvent('MsgVoteResp', { term: 2, reject: false }),
    buildEvent('MsgVote', { term: 2, index: 9, logTerm: 1 }),
    buildEvent('MsgAppResp', resp),
    buildEvent('heartbeat.due'),
    buildEvent('MsgHeartbeatResp', { term: 2, context: '' }),
    buildEvent('etcd.Watch', { key: 'a', startRevision: 1 }),
    buildEvent('etcd.LeaseGrant', { id: 3, ttlSeconds: 5 }),
    buildEvent('lease.due'),
    buildEvent('request.overdue'),
  ]
  const inputs = [{ name: 'cp-1', members }]
  const delivery = () => ({ self: MEMBER_1, from: MEMBER_2, call: 7, at: START_TIME_MS })
  expect(assertCompiledMatchesXState(etcdMachine, { inputs, events }, { getDelivery: delivery }).steps).toBeGreaterThan(
    500,
  )
})

for (const defineSuite of [
  beginning,
  candidates,
  voters,
  followers,
  leaders,
  clients,
  reads,
  watching,
  administered,
  headStarts,
])
  defineSuite()
expectFullCoverage(etcdMachine)
