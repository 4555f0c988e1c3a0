import { describe, expect, test } from 'vitest'
import { reflectorMachine } from '#client/cache/reflector'
import type { ReflectorInput } from '#protocol/cache'
import type { ApiObject } from '#protocol/objects'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { asEvent, callLostEvent, errorResponse, listResponse } from '../response-fixtures.ts'

const input: ReflectorInput = {
  apiserver: 'kube-apiserver/cp-1',
  user: { name: 'system:kube-controller-manager', groups: [] },
  resource: 'pods',
  fieldSelector: 'spec.nodeName=node-1',
  labelSelector: 'app',
  indexes: ['node'],
  subscribers: [{ to: 'all/cp-1' }, { to: 'deletions/cp-1', only: 'deletions' }],
}
const pod = (name: string, version: number): ApiObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'default', resourceVersion: `${version}` },
})
const watchEvent = (name: string, version: number, type = 'ADDED') => ({
  type: 'watch.events',
  changes: [{ type, key: `default/${name}`, object: pod(name, version) }],
  resourceVersion: `${version}`,
})
const streamEnded = (reason: string) => ({ type: 'stream.ended', channel: 'watch', reason })
const listing = () => startMachine(reflectorMachine, input)
const watching = () => listing().on(listResponse([pod('a', 5)], '5'))

describe('a reflector', () => {
  test('lists at resourceVersion 0, notifies all subscribers and then watches', () => {
    const actor = listing()
    expect(actor.effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'list',
      options: { resourceVersion: '0', fieldSelector: 'spec.nodeName=node-1', labelSelector: 'app' },
    })
    const synced = watching()
    expect(synced.state).toBe('watching')
    expect(synced.effectsOfType('send').map(({ to }) => to)).toEqual(['all/cp-1', 'deletions/cp-1'])
    expect(synced.effectsOfType('send')[1]?.event).toMatchObject({
      isInitialList: true,
      deltas: [{ key: 'default/a' }],
    })
    const { verb, options } = synced.effectsOfType('stream')[0]?.event as unknown as {
      verb: string
      options: { timeoutSeconds: number }
    }
    expect(verb).toBe('watch')
    expect(options).toMatchObject({ resourceVersion: '5', allowWatchBookmarks: true })
    expect(options.timeoutSeconds).toBeGreaterThanOrEqual(300)
    expect(options.timeoutSeconds).toBeLessThan(600)
  })

  test('notifies a deletions-only subscriber only of deletions', () => {
    const changed = watching().on(watchEvent('b', 6))
    expect(changed.effectsOfType('send').map(({ to }) => to)).toEqual(['all/cp-1'])
    const deleted = changed.on(watchEvent('a', 7, 'DELETED'))
    expect(deleted.effectsOfType('send').map(({ to }) => to)).toEqual(['all/cp-1', 'deletions/cp-1'])
    expect(deleted.context.cache.objects.keys()).toEqual(['default/b'])
  })

  test('filters a mixed batch for a deletions-only subscriber', () => {
    const both = watching().on(
      asEvent({
        ...watchEvent('b', 6),
        changes: [...watchEvent('b', 6).changes, ...watchEvent('a', 6, 'DELETED').changes],
      }),
    )
    expect(
      both.effectsOfType('send').map(({ event }) => (event as unknown as { deltas: unknown[] }).deltas.length),
    ).toEqual([2, 1])
  })

  test('notifies a terminations subscriber when a pod terminates or is deleted', () => {
    const phaseChange = (name: string, version: number, phase: string) => {
      const object = { ...pod(name, version), status: { phase } }
      return asEvent({ ...watchEvent(name, version), changes: [{ type: 'MODIFIED', key: `default/${name}`, object }] })
    }
    const subscribers = [{ to: 'terminations/cp-1', only: 'terminations' as const }]
    const actor = startMachine(reflectorMachine, { ...input, subscribers }).on(listResponse([pod('a', 5)], '5'))
    const running = actor.on(phaseChange('a', 6, 'Running'))
    expect(running.effectsOfType('send')).toEqual([])
    const ended = running.on(phaseChange('a', 7, 'Failed'))
    expect(ended.effectsOfType('send').length).toBe(1)
    expect(ended.on(phaseChange('a', 8, 'Failed')).effectsOfType('send')).toEqual([])
    expect(ended.on(watchEvent('a', 8, 'DELETED')).effectsOfType('send').length).toBe(1)
  })

  test('notifies an ownership subscriber of additions and deletions but not of unrelated updates', () => {
    const subscribers = [{ to: 'all/cp-1' }, { to: 'owners/cp-1', only: 'ownership' }] as const
    const owners = startMachine(reflectorMachine, { ...input, subscribers }).on(listResponse([pod('a', 5)], '5'))
    const recipients = (actor: typeof owners) => actor.effectsOfType('send').map(({ to }) => to)
    expect(recipients(owners)).toEqual(['all/cp-1', 'owners/cp-1'])
    expect(recipients(owners.on(watchEvent('a', 6, 'MODIFIED')))).toEqual(['all/cp-1'])
    expect(recipients(owners.on(watchEvent('b', 6)))).toEqual(['all/cp-1', 'owners/cp-1'])
    expect(recipients(owners.on(watchEvent('a', 6, 'DELETED')))).toEqual(['all/cp-1', 'owners/cp-1'])
  })

  test('advances its resourceVersion on a bookmark without notifying subscribers', () => {
    const bookmarked = watching().on(asEvent({ ...watchEvent('', 90), changes: [] }))
    expect(bookmarked.effectsOfType('send')).toEqual([])
    expect(bookmarked.on(streamEnded('ended'), { at: 86_800_000 }).effectsOfType('stream')[0]?.event).toMatchObject({
      options: { resourceVersion: '90' },
    })
  })

  test('resumes an ended watch without relisting', () => {
    const again = watching().on(watchEvent('b', 6)).on(streamEnded('reset'))
    expect(again.state).toBe('watching')
    expect(again.effectsOfType('stream')[0]?.event).toMatchObject({ options: { resourceVersion: '6' } })
    expect(again.effectsOfType('call')).toEqual([])
  })

  test('relists after a failed health check, as a v1.34.3 kubelet did in a partition', () => {
    const actor = watching()
      .on(watchEvent('b', 6))
      .on({ ...streamEnded('reset'), unresponsive: true })
    expect(actor.after('retry backoff').state).toBe('listing')
  })

  test('relists when a watch ends immediately without events', () => {
    const actor = watching().on(streamEnded('ended'))
    expect(actor.state).toBe('backingOff')
    expect(actor.after('retry backoff').effectsOfType('call')[0]?.event).toMatchObject({
      options: { resourceVersion: '5' },
    })
  })

  test('backs off when the connection is refused, then resumes the watch', () => {
    const actor = watching().on(streamEnded('refused'))
    expect(actor.state).toBe('waitingToWatch')
    expect(actor.effectsOfType('setTimer')[0]?.afterMs).toBeGreaterThanOrEqual(800)
    expect(actor.after('retry backoff').state).toBe('watching')
  })

  test('relists after a watch error, but only backs off after a 429', () => {
    const gone = { type: 'watch.failed', status: errorResponse(410, 'Expired').status }
    expect(watching().on(gone).state).toBe('backingOff')
    const busy = { type: 'watch.failed', status: errorResponse(429, 'TooManyRequests').status }
    expect(watching().on(busy).state).toBe('waitingToWatch')
  })

  test('reports missed changes after a relist', () => {
    const actor = watching()
      .on(streamEnded('ended'))
      .after('retry backoff')
      .on(listResponse([pod('b', 9)], '9'))
    expect(actor.effectsOfType('send')[0]?.event).toMatchObject({
      isInitialList: false,
      deltas: [
        { key: 'default/a', current: undefined },
        { key: 'default/b', previous: undefined },
      ],
    })
    expect(actor.effectsOfType('send')[1]?.event).toMatchObject({ deltas: [{ key: 'default/a' }] })
  })

  test('relists immediately at the latest version if its resourceVersion is unavailable', () => {
    const again = watching().on(streamEnded('ended')).after('retry backoff').on(errorResponse(410, 'Expired'))
    expect(again.state).toBe('listing')
    expect(again.effectsOfType('call')[0]?.event).toMatchObject({ options: { resourceVersion: '' } })
    expect(again.on(listResponse([], '12')).context.isLastVersionUnavailable).toBe(false)
    const ahead = errorResponse(504, 'Timeout')
    const tooLarge = {
      ...ahead,
      status: { ...ahead.status, details: { causes: [{ reason: 'ResourceVersionTooLarge', message: '' }] } },
    }
    expect(listing().on(tooLarge).state).toBe('listing')
  })

  test('backs off exponentially when listing fails', () => {
    for (const actor of [
      listing().on(errorResponse(503, 'ServiceUnavailable')),
      listing().on(callLostEvent()),
      listing().after('request timeout'),
    ])
      expect(actor.state).toBe('backingOff')
    let actor = listing().on(callLostEvent())
    const waits: number[] = []
    for (let i = 0; i < 4; i++) {
      waits.push(actor.effectsOfType('setTimer')[0]?.afterMs ?? 0)
      actor = actor.after('retry backoff').on(callLostEvent())
    }
    expect(waits[3]).toBeGreaterThanOrEqual(6_400)
  })

  test('returns its cache on request', () => {
    expect(
      watching()
        .on({ type: 'cache.request' }, { from: 'deployment-controller/cp-1/default/web', call: 3 })
        .effectsOfType('respond'),
    ).toMatchObject([
      { to: 'deployment-controller/cp-1/default/web', call: 3, event: { type: 'cache.response', resource: 'pods' } },
    ])
  })
})

expectFullCoverage(reflectorMachine)
