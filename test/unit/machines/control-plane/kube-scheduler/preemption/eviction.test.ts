import { describe, expect, test } from 'vitest'
import { evictionMachine } from '#machines/control-plane/kube-scheduler/preemption/eviction'
import { makePodWithRequests } from '#test/support/fixtures/scheduler'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const START = 86_400_000
const input = {
  victim: makePodWithRequests('low'),
  key: 'default/low',
  preemptor: makePodWithRequests('high', { spec: { schedulerName: 'default-scheduler' } }),
  node: 'node-1',
  scheduler: 'scheduler/cp',
  apiserver: 'kube-apiserver/cp',
  user: { name: 'system:kube-scheduler', groups: [] },
  recorder: 'event-recorder/cp/kube-scheduler',
  sendTimes: [START, START + 20] as const,
}
const startEviction = (overrides: object = {}) =>
  startMachine(evictionMachine, { ...input, ...overrides }, 'eviction/cp/default/low')
const startPatching = () => startEviction().after('rate limit delay before victim patch')
const startDeleting = () => startPatching().on(apiResponse(200)).after('rate limit delay before victim deletion')
const apiResponse = (code: number, reason = '') => ({
  type: 'api.response',
  code,
  ...(code < 300 ? {} : { status: { message: `no: ${reason}`, reason } }),
})
const lost = { type: 'call.lost', channel: 'condition', reason: 'reset' }
const getSentEvents = (actor: ReturnType<typeof startEviction>) =>
  actor.effectsOfType('send').map(({ event }) => event as unknown as { type: string; error?: string; message?: string })

describe('the eviction of a victim', () => {
  test('sets DisruptionTarget, deletes the pod, emits an Event and notifies the scheduler', () => {
    expect(startPatching().effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'patch',
      subresource: 'status',
      body: { status: { conditions: [{ type: 'DisruptionTarget', reason: 'PreemptionByScheduler' }] } },
    })
    expect(startDeleting().effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'delete',
      resource: 'pods',
      name: 'low',
    })
    const evicted = startDeleting().on(apiResponse(200))
    expect([evicted.state, evicted.done]).toEqual(['evicted', true])
    expect(getSentEvents(evicted)).toMatchObject([
      { reason: 'Preempted', message: 'Preempted by pod uid-high on node node-1' },
      { type: 'eviction.finished', key: 'default/low', error: undefined },
    ])
  })
  test('skips the status patch if the condition is already set', () => {
    const conditions = [
      {
        type: 'DisruptionTarget',
        status: 'True',
        reason: 'PreemptionByScheduler',
        message: 'default-scheduler: preempting to accommodate a higher priority pod',
      },
    ]
    expect(startEviction({ victim: makePodWithRequests('low', { status: { conditions } } as object) }).state).toBe(
      'waitingToDelete',
    )
  })
  test('succeeds without an Event if the victim is not found', () => {
    for (const actor of [startPatching(), startDeleting()]) {
      const evicted = actor.on(apiResponse(404, 'NotFound'))
      expect(evicted.state).toBe('evicted')
      expect(getSentEvents(evicted)).toMatchObject([{ type: 'eviction.finished', error: undefined }])
    }
  })
  test('fails on an API error, a lost connection or a timeout', () => {
    for (const actor of [startPatching(), startDeleting()]) {
      expect(getSentEvents(actor.on(apiResponse(403, 'Forbidden')))).toMatchObject([{ error: 'no: Forbidden' }])
      expect(getSentEvents(actor.on({ type: 'api.response', code: 500 }))).toMatchObject([{ error: 'code 500' }])
      expect(getSentEvents(actor.on(lost))).toMatchObject([{ error: 'connection reset' }])
      expect(getSentEvents(actor.after('request timeout'))).toMatchObject([{ error: 'context deadline exceeded' }])
    }
  })
})

expectFullCoverage(evictionMachine)
