import { describe, expect, test } from 'vitest'
import { eventRecorderMachine } from '#client/events/event-recorder'
import type { ApiResponse } from '#protocol/api'
import type { EventRecorderInput, RecordEventMessage } from '#protocol/cache'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { callLostEvent, errorResponse, okResponse } from '../response-fixtures.ts'

const input: EventRecorderInput = {
  apiserver: 'kube-apiserver/cp-1',
  user: { name: 'kubelet', groups: [] },
  component: 'kubelet',
  host: 'node-1',
}
const event = (message: string, namespace?: string): RecordEventMessage => ({
  type: 'event.record',
  involvedObject: {
    apiVersion: 'v1',
    kind: 'Pod',
    name: 'web',
    uid: 'u',
    ...(namespace === undefined ? {} : { namespace }),
  },
  kind: 'Warning',
  reason: 'BackOff',
  message,
})
const emptyResponse: ApiResponse = { type: 'api.response', code: 200 }
const idle = () => startMachine(eventRecorderMachine, input)
const firstRequest = (actor: ReturnType<typeof idle>) =>
  actor.effectsOfType('call')[0]?.event as unknown as Record<string, unknown>

describe('an event recorder', () => {
  test('writes a core/v1 Event', () => {
    const writing = idle().on(event('restarting', 'default'))
    expect(firstRequest(writing)).toMatchObject({
      verb: 'create',
      resource: 'events',
      namespace: 'default',
      name: expect.stringMatching(/^web\.[0-9a-f]+$/),
      body: {
        involvedObject: { kind: 'Pod', name: 'web', namespace: 'default' },
        reason: 'BackOff',
        message: 'restarting',
        type: 'Warning',
        count: 1,
        firstTimestamp: '1970-01-02T00:00:00Z',
        lastTimestamp: '1970-01-02T00:00:00Z',
        source: { component: 'kubelet', host: 'node-1' },
        reportingComponent: 'kubelet',
        reportingInstance: 'node-1',
        eventTime: null,
      },
    })
    expect(writing.on(okResponse({ metadata: { name: 'web.1' }, count: 1 })).state).toBe('idle')
  })

  test('uses the default namespace for cluster-scoped objects and omits a missing host', () => {
    const { host: _, ...controller } = input
    const writing = startMachine(eventRecorderMachine, controller).on(event('ready'))
    expect(firstRequest(writing)).toMatchObject({
      namespace: 'default',
      body: { source: { component: 'kubelet' }, reportingInstance: '' },
    })
  })

  test('writes an Event with an action in events.k8s.io style, and repeats as a series', () => {
    const scheduling = { ...event('no room', 'default'), action: 'Scheduling' }
    const scheduler = { ...input, component: 'default-scheduler', instance: 'default-scheduler-cp-1' }
    const writing = startMachine(eventRecorderMachine, scheduler).on(scheduling)
    expect(firstRequest(writing)).toMatchObject({
      verb: 'create',
      body: {
        action: 'Scheduling',
        eventTime: '1970-01-02T00:00:00.000000Z',
        firstTimestamp: null,
        source: {},
        reportingComponent: 'default-scheduler',
        reportingInstance: 'default-scheduler-cp-1',
      },
    })
    const again = writing.on(okResponse({ metadata: { name: 'web.1' } })).on(scheduling)
    expect(firstRequest(again)).toMatchObject({ verb: 'patch', body: { series: { count: 2 } } })
  })

  test('patches the count of the first Event for a duplicate', () => {
    const recorded = idle()
      .on(event('restarting'))
      .on(okResponse({ metadata: { name: 'web.1' }, count: 1 }))
    const patching = recorded.on(event('restarting'), { at: 86_401_000 })
    expect(firstRequest(patching)).toMatchObject({
      verb: 'patch',
      name: 'web.1',
      body: { count: 2, lastTimestamp: '1970-01-02T00:00:01Z', message: 'restarting' },
    })
    const recreating = patching.on(errorResponse(404, 'NotFound'))
    expect(firstRequest(recreating)).toMatchObject({ verb: 'create', name: 'web.1', body: { count: 2 } })
  })

  test('gives simultaneous identical Events about two containers different names', () => {
    const eventNameFor = (name: string) => {
      const occurrence = event('Error: ImagePullBackOff')
      const involvedObject = { ...occurrence.involvedObject, fieldPath: `spec.containers{${name}}` }
      return firstRequest(idle().on({ ...occurrence, involvedObject }))['name']
    }
    expect(eventNameFor('a')).not.toBe(eventNameFor('b'))
    expect(eventNameFor('a')).toBe(eventNameFor('a'))
  })

  test('writes one at a time, in order', () => {
    const writing = idle().on(event('first')).on(event('second')).on(event('third'))
    expect(writing.effects).toEqual([])
    const next = writing.on(okResponse({ metadata: { name: 'web.1' }, count: 1 }))
    expect(firstRequest(next)).toMatchObject({ body: { message: 'second' } })
  })

  test('does not retry an Event that the server rejects', () => {
    expect(idle().on(event('restarting')).on(errorResponse(403, 'Forbidden')).state).toBe('idle')
    expect(idle().on(event('restarting')).on(emptyResponse).state).toBe('idle')
  })

  test('drops an Event after twelve attempts to reach the server', () => {
    let actor = idle().on(event('restarting')).after('request timeout')
    expect(actor.state).toBe('waitingToRetry')
    expect(actor.effectsOfType('setTimer')[0]?.afterMs).toBeLessThan(10_000)
    for (let tries = 2; tries <= 11; tries++) {
      actor = actor.after('retry interval').on(callLostEvent())
      expect(actor.state).toBe('waitingToRetry')
      expect(actor.effectsOfType('setTimer')[0]?.afterMs).toBe(10_000)
    }
    expect(actor.after('retry interval').on(callLostEvent()).state).toBe('idle')
  })

  test('drops Events after 25 about one object', () => {
    let actor = idle()
    for (let i = 0; i < 25; i++)
      actor = actor.on(event('restarting')).on(okResponse({ metadata: { name: 'web.1' }, count: i + 1 }))
    const silent = actor.on(event('restarting'))
    expect([silent.state, silent.effectsOfType('call')]).toEqual(['idle', []])
  })

  test('drops new Events when 1,000 are queued', () => {
    let actor = idle()
    for (let i = 0; i < 1_003; i++) actor = actor.on(event(`${i}`))
    expect(actor.context.queue.size).toBe(1_000)
  })
})

expectFullCoverage(eventRecorderMachine)
