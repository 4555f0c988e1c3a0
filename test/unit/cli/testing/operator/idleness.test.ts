import { expect, test } from 'vitest'
import { IdleDetector } from '#cli/testing/operator/idleness'
import { parseOperatorSettings } from '#cli/testing/operator/options'
import { choosePacing } from '#cli/testing/operator/pacing'
import type { ApiRequest } from '#protocol/api'

/** Returns a function that sends a request after a delay, and tells whether the exchange counted as work. */
function startPolling(verb: string) {
  let nowMs = 0
  const idleness = new IdleDetector(50, choosePacing(parseOperatorSettings({}), undefined, false), () => nowMs)
  return (delayMs: number, status: object): boolean => {
    nowMs += delayMs
    const request = { verb, resource: 'widgets', name: 'a' } as ApiRequest
    const response = { type: 'api.response', code: 200, object: { metadata: { resourceVersion: `${nowMs}` }, status } }
    const isWork = idleness.noteRequest(`${verb} /widgets/a`, request)
    return idleness.noteDelivery(request, response) || isWork
  }
}

test('a read is no work from its third repetition on, until its result changes', () => {
  const poll = startPolling('get')
  const phases = ['Starting', 'Starting', 'Starting', 'Starting', 'Ready', 'Ready']
  expect(phases.map((phase) => poll(1_000, { phase }))).toEqual([true, true, true, false, true, true])
})

test('the repeated reads of a burst of reconciles are work', () => {
  const poll = startPolling('get')
  expect([0, 1, 1, 497, 1].map((delayMs) => poll(delayMs, {}))).toEqual([true, true, true, true, false])
})

test('a write that only renews a timestamp is a poll too', () => {
  const poll = startPolling('patch')
  const isWork = [1, 2, 3, 4].map((second) => poll(1_000, { checkedAt: `2026-01-01T00:00:0${second}Z` }))
  expect(isWork).toEqual([true, true, true, false])
})

test('an unchanged object is news to a restarted operator, so a slow start does not use up the wait for its timers', () => {
  let nowMs = 0
  const idleness = new IdleDetector(50, choosePacing(parseOperatorSettings({}), undefined, false), () => nowMs)
  const added = { type: 'watch.events', changes: [{ type: 'ADDED', object: { metadata: { uid: 'a' } } }] }
  const deliverAt = (atMs: number): number => {
    nowMs = atMs
    idleness.noteDelivery({ verb: 'watch', resource: 'widgets' } as ApiRequest, added)
    return idleness.lastChangeAt
  }
  expect([deliverAt(1), deliverAt(2)]).toEqual([1, 1])
  idleness.noteStart()
  expect(deliverAt(5_000)).toBe(5_000)
})
