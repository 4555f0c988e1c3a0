import { describe, expect, test } from 'vitest'
import { buildLeaderLease, NO_OBSERVED_LEASE, observeWrittenLease } from '#client/leader-election/election-record'
import { leaderElectorMachine } from '#client/leader-election/leader-elector'
import type { LeaderElectorInput } from '#protocol/cache'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { callLostEvent, errorResponse, okResponse } from '../response-fixtures.ts'

const T0 = 86_400_000
const input: LeaderElectorInput = {
  apiserver: 'kube-apiserver/cp-1',
  user: { name: 'system:kube-controller-manager', groups: [] },
  lease: 'kube-controller-manager',
  identity: 'cp-1_a',
  notify: 'kube-controller-manager/cp-1',
  recorder: 'event-recorder/cp-1/kube-controller-manager',
}
const buildLease = (holder: string, at = T0) => buildLeaderLease(NO_OBSERVED_LEASE, holder, input.lease, at)
const candidate = () => startMachine(leaderElectorMachine, input)
const leader = () =>
  candidate()
    .on(errorResponse(404, 'NotFound'))
    .on(okResponse(buildLease('cp-1_a')))
const holding = () => leader().on(okResponse(buildLease('cp-1_a', T0 + 10)))
const renewing = () => holding().after('retry period', { at: T0 + 2_000 })

describe('a candidate', () => {
  test('creates the lease when there is none, and leads', () => {
    const creating = candidate().on(errorResponse(404, 'NotFound'))
    expect(creating.effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'create',
      namespace: 'kube-system',
      body: { spec: { holderIdentity: 'cp-1_a', leaseDurationSeconds: 15, leaseTransitions: 0 } },
    })
    const leads = creating.on(okResponse(buildLease('cp-1_a')))
    expect(leads.state).toBe('leading.renewing.renewingOptimistically')
    expect(leads.effectsOfType('send').map(({ to, event }) => [to, event.type])).toEqual([
      ['kube-controller-manager/cp-1', 'leadership.gained'],
      ['event-recorder/cp-1/kube-controller-manager', 'event.record'],
    ])
    expect(leads.effectsOfType('send')[1]?.event).toMatchObject({
      reason: 'LeaderElection',
      message: 'cp-1_a became leader',
      involvedObject: { kind: 'Lease', name: 'kube-controller-manager' },
    })
  })

  test('waits 2 to 4.4 s while another candidate holds the lease', () => {
    const waits = candidate().on(okResponse(buildLease('cp-2_b')))
    expect(waits.state).toBe('acquiring.waiting')
    expect(waits.effectsOfType('setTimer')[0]?.afterMs).toBeGreaterThanOrEqual(2_000)
    expect(waits.effectsOfType('setTimer')[0]?.afterMs).toBeLessThan(4_400)
    expect(waits.after('jittered retry period').state).toBe('acquiring.gettingLease')
  })

  test('does not take over a lease because its own clock has jumped', () => {
    const response = okResponse(buildLease('cp-2_b'))
    const clock = { at: T0 + 33_000, skewMs: 30_000 }
    const actor = candidate().on(response).after('jittered retry period', clock).on(response, clock)
    expect(actor.state).toBe('acquiring.waiting')
  })

  test('takes over a lease observed unchanged for 15 s, regardless of its timestamps', () => {
    const oldLease = buildLease('cp-2_b', 0)
    let actor = candidate().on(okResponse(oldLease))
    for (let s = 3; s < 15; s += 3) {
      actor = actor.after('jittered retry period', { at: T0 + s * 1_000 }).on(okResponse(oldLease))
      expect(actor.state).toBe('acquiring.waiting')
    }
    actor = actor.after('jittered retry period', { at: T0 + 15_000 }).on(okResponse(oldLease))
    expect(actor.state).toBe('acquiring.updatingLease')
    expect(actor.effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'update',
      body: { spec: { holderIdentity: 'cp-1_a', leaseTransitions: 1 } },
    })
    expect(actor.on(errorResponse(409, 'Conflict')).state).toBe('acquiring.waiting')
    expect(actor.on(callLostEvent()).state).toBe('acquiring.waiting')
    expect(actor.after('request timeout').state).toBe('acquiring.waiting')
    expect(actor.on(okResponse(buildLeaderLease(observeWrittenLease(oldLease, 0), 'cp-1_a', '', T0))).state).toBe(
      'leading.renewing.renewingOptimistically',
    )
  })

  test('retries after an error, a lost connection or a timeout', () => {
    for (const actor of [candidate(), candidate().on(errorResponse(404, 'NotFound'))]) {
      expect(actor.on(errorResponse(403, 'Forbidden')).state).toBe('acquiring.waiting')
      expect(actor.on(callLostEvent()).state).toBe('acquiring.waiting')
      expect(actor.after('request timeout').state).toBe('acquiring.waiting')
    }
  })
})

describe('a leader', () => {
  test('renews every 2 s with one write', () => {
    expect(holding().state).toBe('leading.holding')
    expect(holding().effectsOfType('setTimer')[0]?.afterMs).toBe(2_000)
    const write = renewing()
    expect(write.effectsOfType('call').map(({ event }) => (event as unknown as { verb: string }).verb)).toEqual([
      'update',
    ])
    expect(write.on(okResponse(buildLease('cp-1_a', T0 + 2_000))).state).toBe('leading.holding')
  })

  test('rereads the lease after a failed write and updates it if there is no other holder', () => {
    for (const actor of [
      renewing().on(errorResponse(409, 'Conflict')),
      renewing().on(callLostEvent()),
      renewing().after('request timeout'),
    ]) {
      expect(actor.state).toBe('leading.renewing.gettingLease')
      expect(actor.on(errorResponse(500, 'InternalError')).state).toBe('leading.renewing.waiting')
      expect(actor.on(callLostEvent()).state).toBe('leading.renewing.waiting')
      expect(actor.after('request timeout').state).toBe('leading.renewing.waiting')
    }
    const updating = renewing()
      .on(errorResponse(409, 'Conflict'))
      .on(okResponse(buildLease('cp-1_a')))
    expect(updating.state).toBe('leading.renewing.updatingLease')
    expect(updating.on(okResponse(buildLease('cp-1_a'))).state).toBe('leading.holding')
    expect(updating.on(errorResponse(409, 'Conflict')).state).toBe('leading.renewing.waiting')
    expect(updating.on(callLostEvent()).state).toBe('leading.renewing.waiting')
    expect(updating.after('request timeout').state).toBe('leading.renewing.waiting')
  })

  test('recreates a deleted lease', () => {
    const creating = renewing().on(errorResponse(404, 'NotFound')).on(errorResponse(404, 'NotFound'))
    expect(creating.state).toBe('leading.renewing.creating')
    expect(creating.on(okResponse(buildLease('cp-1_a'))).state).toBe('leading.holding')
    expect(creating.on(errorResponse(409, 'AlreadyExists')).state).toBe('leading.renewing.waiting')
    expect(creating.on(callLostEvent()).state).toBe('leading.renewing.waiting')
    expect(creating.after('request timeout').state).toBe('leading.renewing.waiting')
  })

  test('gives up after 10 s if it was replaced while frozen', () => {
    const thawed = holding().after('retry period', { at: T0 + 30_000 })
    expect(thawed.state).toBe('leading.renewing.gettingLease')
    const superseded = thawed.on(okResponse(buildLease('cp-2_b', T0 + 20_000)))
    expect(superseded.state).toBe('leading.renewing.waiting')
    const again = superseded.after('retry period', { at: T0 + 32_000 })
    expect(again.state).toBe('leading.renewing.gettingLease')
    const deposed = again.after('renew deadline', { at: T0 + 40_000 })
    expect(deposed.state).toBe('lost')
    expect(deposed.done).toBe(true)
    expect(deposed.effectsOfType('send')).toMatchObject([
      { to: 'kube-controller-manager/cp-1', event: { type: 'leadership.lost' } },
    ])
  })

  test('keeps leading after an 8 s freeze', () => {
    expect(holding().after('retry period', { at: T0 + 8_000 }).state).toBe('leading.renewing.renewingOptimistically')
  })
})

expectFullCoverage(leaderElectorMachine)
