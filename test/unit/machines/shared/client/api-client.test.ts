import { describe, expect, test } from 'vitest'
import { apiClientMachine } from '#client/api-client'
import { buildGetRequest } from '#client/requests'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { asEvent, callLostEvent, okResponse } from './response-fixtures.ts'

const client = () => startMachine(apiClientMachine, { apiserver: 'kube-apiserver/cp-1', perSecond: 20, burst: 2 })
const request = (name: string) => buildGetRequest({ name: 'a', groups: [] }, { resource: 'pods', name })
const fromCaller = (call: number) => ({ from: `object/cp-1/${call}`, call })

describe('rate-limited API client', () => {
  test('forwards requests while tokens last, then one every 50 ms in order', () => {
    const burst = client().on(request('a'), fromCaller(1)).on(request('b'), fromCaller(2))
    expect(burst.effectsOfType('call')).toMatchObject([{ to: 'kube-apiserver/cp-1', channel: '1' }])
    const full = burst.on(request('c'), fromCaller(3))
    expect(full.state).toBe('throttling')
    expect(full.effectsOfType('call')).toEqual([])
    expect(full.effectsOfType('setTimer')[0]?.afterMs).toBe(50)
    const two = full.on(request('d'), fromCaller(4))
    const first = two.on({ type: 'token.available' }, { at: 86_400_050 })
    expect(first.effectsOfType('call')[0]?.event).toMatchObject({ name: 'c' })
    expect(first.effectsOfType('setTimer')[0]?.afterMs).toBe(50)
    const second = first.on({ type: 'token.available' }, { at: 86_400_100 })
    expect(second.effectsOfType('call')[0]?.event).toMatchObject({ name: 'd' })
    expect(second.state).toBe('forwarding')
  })

  test('routes each response to its caller', () => {
    const two = client().on(request('a'), fromCaller(1)).on(request('b'), fromCaller(2))
    expect(two.on(okResponse(), { channel: '1' }).effectsOfType('respond')).toMatchObject([
      { to: 'object/cp-1/2', call: 2 },
    ])
    expect(two.on(callLostEvent('0')).effectsOfType('respond')).toMatchObject([
      { to: 'object/cp-1/1', call: 1, event: { code: 503 } },
    ])
    expect(two.on(asEvent({ ...callLostEvent('0'), reason: 'refused' })).effectsOfType('respond')).toMatchObject([
      { event: { status: { message: 'connection refused' } } },
    ])
    expect(client().on(okResponse(), { channel: '7' }).effects).toEqual([])
  })
})

expectFullCoverage(apiClientMachine)
