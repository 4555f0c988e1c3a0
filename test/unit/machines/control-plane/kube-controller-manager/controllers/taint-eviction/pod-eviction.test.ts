import { describe, expect, test } from 'vitest'
import { podEvictionMachine } from '#machines/control-plane/kube-controller-manager/controllers/taint-eviction/pod-eviction'
import { controllerInput, makeRunningPod, NOW_MS } from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'

const start = (afterMs: number) =>
  startMachine(
    podEvictionMachine,
    { ...controllerInput, pod: 'default/p', uid: 'uid-p', afterMs, controller: 'taint-eviction-controller/cp-1' },
    'taint-eviction-controller/cp-1/default/p',
    { at: NOW_MS },
  )
const cancel = { type: 'eviction.cancelled' }
const ended = { event: { type: 'eviction.ended', pod: 'default/p', uid: 'uid-p' } }
const marked = makeRunningPod('p', {
  status: {
    conditions: [
      {
        type: 'DisruptionTarget',
        status: 'True',
        reason: 'DeletionByTaintManager',
        message: 'Taint manager: deleting due to NoExecute taint',
      },
    ],
  },
})

describe('the eviction of a pod', () => {
  test('waits for the toleration, adds DisruptionTarget and deletes the pod', () => {
    const waiting = start(10_000)
    expect(waiting.state).toBe('tolerating')
    const reading = waiting.after('toleration seconds')
    expect(reading.effectsOfType('send')).toMatchObject([
      {
        event: {
          reason: 'TaintManagerEviction',
          message: 'Marking for deletion Pod default/p',
          involvedObject: { kind: 'Pod', namespace: 'default', name: 'p' },
        },
      },
    ])
    const marking = reading.on(okResponse(makeRunningPod('p')))
    expect(marking.effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'patch',
      subresource: 'status',
      body: { metadata: { uid: 'uid-p' }, status: { conditions: [{ reason: 'DeletionByTaintManager' }] } },
    })
    const deleting = marking.on(okResponse())
    expect(deleting.effectsOfType('call')[0]?.event).toMatchObject({ verb: 'delete', name: 'p' })
    const finished = deleting.on(okResponse())
    expect(finished.state).toBe('evicted')
    expect(finished.on(cancel).effectsOfType('send')).toMatchObject([ended])
    const again = finished.on({ type: 'toleration.ended' })
    expect(again.effectsOfType('send'), 'once more for new taints').toMatchObject([
      { event: { reason: 'TaintManagerEviction' } },
    ])
  })

  test('starts immediately without a toleration, and does not add the condition twice', () => {
    const reading = start(0)
    expect(reading.state).toBe('evicting.reading')
    expect(reading.on(okResponse(marked)).state).toBe('evicting.deleting')
  })

  test('can be cancelled or expedited', () => {
    const finished = start(10_000).on(cancel)
    expect([finished.done, finished.effectsOfType('send')]).toMatchObject([
      true,
      [{ event: { message: 'Cancelling deletion of Pod default/p' } }, ended],
    ])
    const expedited = start(10_000).on({ type: 'toleration.ended' })
    expect(expedited.effectsOfType('send')).toMatchObject([
      { event: { message: 'Cancelling deletion of Pod default/p' } },
      { event: { message: 'Marking for deletion Pod default/p' } },
    ])
  })

  test('ends if it was cancelled before the delete response arrived', () => {
    const finished = start(0).on(okResponse(marked)).on(cancel).on(okResponse())
    expect([finished.done, finished.effectsOfType('send')]).toMatchObject([true, [ended]])
  })

  test('tries five times, 10 ms apart', () => {
    let actor = start(0)
    for (const fail of [errorResponse(500, 'x'), callLostEvent(), errorResponse(404, 'NotFound'), callLostEvent()]) {
      actor = actor.on(fail).after('retry')
      expect(actor.state).toBe('evicting.reading')
    }
    expect(actor.on(okResponse(makeRunningPod('p'))).on(callLostEvent()).state).toBe('evicting.waiting')
    expect(actor.on(okResponse(makeRunningPod('p'))).on(errorResponse(409, 'Conflict')).state).toBe('evicting.waiting')
    expect(actor.on(okResponse(marked)).on(callLostEvent()).state).toBe('evicting.waiting')
    const last = actor.on(okResponse(marked)).on(errorResponse(500, 'x')).after('retry')
    expect([last.done, last.effectsOfType('send')]).toMatchObject([true, [ended]])
    expect(start(0).after('request timeout').done).toBe(true)
  })
})

expectFullCoverage(podEvictionMachine)
