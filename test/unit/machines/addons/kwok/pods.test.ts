import { expect, test } from 'vitest'
import { kwokPodsMachine } from '#machines/addons/kwok/pods'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import {
  KWOK_CLIENT,
  makeAddDelta,
  makeCacheChangedEvent,
  makeDeleteDelta,
  makeKwokPod,
  makeUpdateDelta,
} from './fixtures.ts'

const NODE_MANAGED = { type: 'fakeNode.managed', node: 'kwok-node-0', hostIP: '192.168.0.5', podCIDR: '10.0.1.0/24' }
const start = () =>
  startMachine(kwokPodsMachine, { ...KWOK_CLIENT, host: 'kwok', cidr: '10.0.0.1/24' }, 'kwok-pods/kwok').on(
    NODE_MANAGED,
  )
const podsChanged = (...deltas: Parameters<typeof makeCacheChangedEvent>[1]) => makeCacheChangedEvent('pods', deltas)
const podsAdded = (count: number) =>
  podsChanged(...Array.from({ length: count }, (_, i) => makeAddDelta(makeKwokPod(`web-${i}`))))
const stageFinished = (name: string, outcome: string) => ({ type: 'stage.finished', key: `default/${name}`, outcome })
const FROM_WORKER = { from: 'kwok-player/kwok/1' }

test('starts four workers and lists the pods of a newly managed node', () => {
  const actor = startMachine(kwokPodsMachine, { ...KWOK_CLIENT, host: 'kwok', cidr: '10.0.0.1/24' }, 'kwok-pods/kwok')
  expect(actor.effectsOfType('spawn')).toHaveLength(4)
  const held = actor.on(NODE_MANAGED)
  expect(held.effectsOfType('spawn')).toMatchObject([
    { address: 'kwok-pod-list/kwok/kwok-node-0', machine: 'kwok-pod-list' },
  ])
  expect(held.on({ ...NODE_MANAGED, hostIP: '1.1.1.1' }).effects).toEqual([])
  expect(held.on({ type: 'fakePods.listed', pods: [makeKwokPod('web-0')] }).effectsOfType('send')).toHaveLength(1)
})

test('a bound pod becomes ready with an IP from the CIDR of its node', () => {
  const actor = start().on(podsAdded(1))
  expect(actor.effectsOfType('send')).toMatchObject([
    {
      to: 'kwok-player/kwok/1',
      event: {
        type: 'stage.due',
        key: 'default/web-0',
        stage: 'pod-ready',
        status: { phase: 'Running', hostIP: '192.168.0.5', podIP: '10.0.1.0' },
      },
    },
  ])
  expect(actor.state).toBe('workerAvailable')
})

test('ignores pods on unmanaged nodes', () => {
  const actor = start().on({ type: 'fakeNode.released', node: 'kwok-node-0' })
  expect(actor.on(podsAdded(1)).effects).toEqual([])
})

test('queues pods until a worker becomes idle', () => {
  const busy = start().on(podsAdded(5))
  expect(busy.state).toBe('busy')
  expect(busy.effectsOfType('send')).toHaveLength(4)
  const next = busy.on(stageFinished('web-0', 'done'), FROM_WORKER)
  expect(next.effectsOfType('send')).toMatchObject([{ to: 'kwok-player/kwok/1', event: { key: 'default/web-4' } }])
  expect(next.state).toBe('busy')
  expect(next.on(stageFinished('web-4', 'done'), FROM_WORKER).state).toBe('workerAvailable')
})

test('queues changed, listed and retried pods while all workers are busy', () => {
  const busy = start().on(podsAdded(4))
  for (const event of [
    podsChanged(makeAddDelta(makeKwokPod('late'))),
    { type: 'fakePods.listed', pods: [makeKwokPod('late')] },
    { type: 'stage.retried', key: 'default/late', job: { pod: makeKwokPod('late'), stage: 'pod-ready', retries: 1 } },
  ]) {
    const waiting = busy.on(event)
    expect(waiting.effects).toEqual([])
    expect(waiting.on(stageFinished('web-0', 'done'), FROM_WORKER).effectsOfType('send')).toMatchObject([
      { event: { key: 'default/late' } },
    ])
  }
})

test('retries a stage about one second after a transient error', () => {
  for (const count of [1, 4]) {
    const actor = start().on(podsAdded(count)).on(stageFinished('web-0', 'retry'), FROM_WORKER)
    expect(actor.state).toBe('workerAvailable')
    const [retryTimer] = actor.effectsOfType('setTimer')
    expect(retryTimer?.afterMs).toBeGreaterThanOrEqual(1_000)
    expect(retryTimer?.afterMs).toBeLessThan(1_200)
    expect(actor.on(retryTimer?.event ?? { type: '' }).effectsOfType('send')).toMatchObject([
      { event: { key: 'default/web-0' } },
    ])
  }
  const unknown = start().on(stageFinished('missing', 'retry'), FROM_WORKER)
  expect(unknown.effectsOfType('setTimer')).toEqual([])
})

test('after a non-retryable error, waits for the next change to the pod', () => {
  const actor = start().on(podsAdded(1)).on(stageFinished('web-0', 'failed'), FROM_WORKER)
  expect(actor.effects).toEqual([])
  const newer = makeKwokPod('web-0', { metadata: { resourceVersion: '2' } })
  expect(actor.on(podsChanged(makeUpdateDelta(makeKwokPod('web-0'), newer))).effectsOfType('send')).toHaveLength(1)
})

test('drops the pending stage of a deleted pod', () => {
  const busy = start()
    .on(podsAdded(5))
    .on(podsChanged(makeDeleteDelta(makeKwokPod('web-4'))))
  expect(busy.on(stageFinished('web-0', 'done'), FROM_WORKER).effects).toEqual([])
})

expectFullCoverage(kwokPodsMachine)
