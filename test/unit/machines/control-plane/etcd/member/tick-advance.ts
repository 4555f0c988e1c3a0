/** Tests of the initial election tick advance. */
import { describe, expect, test } from 'vitest'
import type { EventObject } from 'xstate'
import { etcdMachine } from '#machines/control-plane/etcd/member'
import { getElectionDeadline } from '#machines/control-plane/etcd/raft/election'
import { startMachine } from '#test/support/machine-harness'
import {
  buildEvent,
  ELECTION_DUE,
  getRaftRole,
  MEMBER_1,
  MEMBER_2,
  MEMBER_3,
  type MemberHarness,
  START_TIME_MS,
  startMember,
  startNewLeader,
  startSingleMember,
} from './fixtures.ts'

const getTickAdvanceState = ({ state }: MemberHarness): string => /tickAdvance\.([a-zA-Z]+)/.exec(state)?.[1] ?? state
const probeResponse = buildEvent('raft.probeResponse', { uptimeMs: 1 })
const lost = (channel: string): EventObject => buildEvent('call.lost', { channel, reason: 'refused' })
const peerChannel = (id: string): string => `peer ${id}`
const dialed = (member: MemberHarness): readonly string[] => member.effectsOfType('call').map(({ to }) => to)
const poll = (member: MemberHarness, at = START_TIME_MS + 50): MemberHarness =>
  member.after('connection poll interval', { at })
const connected = (member: MemberHarness): MemberHarness =>
  member.on(probeResponse, { channel: peerChannel(MEMBER_2) }).on(probeResponse, { channel: peerChannel(MEMBER_3) })
const startWithMembers = (members: readonly string[], rest: object = {}): MemberHarness =>
  startMachine(etcdMachine, { name: 'cp-1', members, ...rest }, MEMBER_1)

export default () => {
  describe('initial election tick advance', () => {
    test('applies at startup to a single member', () => {
      expect(getTickAdvanceState(startSingleMember())).toBe('finished')
      expect(startSingleMember().context.electionTimer.resetAt).toBe(START_TIME_MS - 900)
    })

    test('applies once two peers have responded', () => {
      const member = startWithMembers([MEMBER_1, MEMBER_2, MEMBER_3])
      expect(dialed(member)).toEqual([MEMBER_2, MEMBER_3])
      expect(member.context.electionTimer.resetAt).toBe(START_TIME_MS)
      const onePeer = poll(member.on(probeResponse, { channel: peerChannel(MEMBER_2) }))
      expect([getTickAdvanceState(onePeer), dialed(onePeer)]).toEqual(['waitingForPeers', []])
      const both = poll(connected(member))
      expect(getTickAdvanceState(both)).toBe('finished')
      expect(both.context.electionTimer.resetAt).toBe(START_TIME_MS - 800)
      const { checkAt } = both.context.electionTimer
      expect(checkAt).toBe(getElectionDeadline(both.context.electionTimer))
      expect(both.effectsOfType('setTimer')).toMatchObject([
        { do: 'setTimer', key: 'election', afterMs: checkAt - START_TIME_MS - 50, event: { type: 'election.due' } },
      ])
      expect(getRaftRole(both.on(ELECTION_DUE, { at: checkAt }))).toBe('preCandidate')
      expect(both.effectsOfType('closeChannel')).toEqual([])
      expect(both.context.connecting).toEqual({ pollCount: 0, open: [], connected: [] })
    })

    test('counts inbound probes as connections and responds to them', () => {
      const probe = buildEvent('raft.Probe')
      const probedByPeer = startMember().on(probe, { from: MEMBER_2, call: 7 }).on(probe, { from: MEMBER_2, call: 8 })
      expect(probedByPeer.effectsOfType('respond')).toMatchObject([{ event: { type: 'raft.probeResponse' } }])
      expect(getTickAdvanceState(poll(probedByPeer.on(probe, { from: 'etcd/cp-9', call: 9 })))).toBe('waitingForPeers')
      const finished = poll(probedByPeer.on(probe, { from: MEMBER_3, call: 9 }))
      expect(getTickAdvanceState(finished)).toBe('finished')
      expect(finished.effectsOfType('closeChannel').map(({ channel }) => channel)).toEqual([
        peerChannel(MEMBER_2),
        peerChannel(MEMBER_3),
      ])
      expect(finished.on(probe, { from: MEMBER_3, call: 10 }).effectsOfType('respond')).toHaveLength(1)
    })

    test('redials an unreachable peer every 100 ms', () => {
      const refused = startMember()
        .on(lost(peerChannel(MEMBER_2)))
        .on(lost('another'))
        .on(probeResponse, { channel: 'another' })
      expect(dialed(poll(refused))).toEqual([])
      expect(dialed(poll(poll(refused), START_TIME_MS + 100))).toEqual([MEMBER_2])
      expect(dialed(poll(poll(startMember()), START_TIME_MS + 100))).toEqual([])
    })

    test('is skipped if no peers connect within five seconds', () => {
      let member = startMember()
      for (let at = START_TIME_MS + 50; at < START_TIME_MS + 5_000; at += 50) member = poll(member, at)
      expect(getTickAdvanceState(member)).toBe('waitingForPeers')
      const finished = poll(member, START_TIME_MS + 5_000)
      expect(getTickAdvanceState(finished)).toBe('finished')
      expect(finished.context.electionTimer.resetAt).toBe(START_TIME_MS)
      expect(getTickAdvanceState(poll(connected(member), START_TIME_MS + 5_000))).toBe('finished')
    })

    test('starts an election immediately if it covers the remaining timeout', () => {
      const late = START_TIME_MS + startMember().context.electionTimer.ticks * 100 - 250
      const advanced = poll(connected(startMember()), late)
      expect(advanced.effectsOfType('setTimer')).toMatchObject([{ key: 'election', afterMs: 0 }])
      expect(getRaftRole(advanced.on(ELECTION_DUE, { at: late }))).toBe('preCandidate')
    })

    test('has no effect on a leader', () => {
      const before = connected(startNewLeader())
      const advanced = poll(before)
      expect([getTickAdvanceState(advanced), advanced.effectsOfType('setTimer')]).toEqual(['finished', []])
      expect(advanced.context.electionTimer).toEqual(before.context.electionTimer)
    })

    test('is skipped in a two-member cluster or when disabled', () => {
      for (const member of [
        startWithMembers([MEMBER_1, MEMBER_2]),
        startWithMembers([MEMBER_1, MEMBER_2, MEMBER_3], { initialElectionTickAdvance: false }),
      ]) {
        expect([getTickAdvanceState(member), dialed(member)]).toEqual(['finished', []])
        expect(member.context.electionTimer.resetAt).toBe(START_TIME_MS)
      }
    })
  })
}
