import { describe, expect, test } from 'vitest'
import { nodeRemovalMachine } from '#machines/cloud/cluster-autoscaler/node-removal'
import type { ApiRequest } from '#protocol/api'
import type { RecordEventMessage } from '#protocol/cache'
import { expectFullCoverage, type MachineHarness, startMachine } from '#test/support/machine-harness'
import { CLOUD_ERROR, cloudResult, expectStep, LOST } from '../helpers.ts'

const START = 86_400_000
const SOFT_TAINT = { key: 'DeletionCandidateOfClusterAutoscaler', value: '1', effect: 'PreferNoSchedule' }
const HARD_TAINT = { key: 'ToBeDeletedByClusterAutoscaler', value: '86400', effect: 'NoSchedule' }
const NODE = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-1' }, spec: { taints: [SOFT_TAINT] } }
const TAINTED_NODE = { ...NODE, spec: { unschedulable: true, taints: [SOFT_TAINT, HARD_TAINT] } }

const makePod = (name: string, metadata = {}, spec = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'default', ...metadata },
  spec: { nodeName: 'node-1', ...spec },
})
const DAEMON = { ownerReferences: [{ kind: 'DaemonSet', controller: true }] }
const WEB = makePod('web')
const AGENT = makePod('agent', DAEMON)

const ok = (object?: object) => ({ type: 'api.response', code: 200, object })
const fail = (code: number, reason: string) => ({ type: 'api.response', code, status: { reason, message: reason } })
const CONFLICT = fail(409, 'Conflict')
const NOT_FOUND = fail(404, 'NotFound')
const REFUSED = fail(429, 'TooManyRequests')

type Harness = MachineHarness<unknown>
const start = (podsToMove: readonly object[] = [WEB], maxGracefulTerminationSeconds = 600): Harness =>
  startMachine(nodeRemovalMachine, {
    apiserver: 'api',
    user: { name: 'autoscaler' },
    recorder: 'recorder',
    autoscaler: 'autoscaler',
    node: NODE,
    pool: 'main',
    utilization: { resource: 'cpu', share: 0.2 },
    podsToMove,
    nodeDeleteDelayAfterTaintMs: 5_000,
    maxPodEvictionTimeMs: 120_000,
    maxGracefulTerminationSeconds,
  })
const inspect = (removal: Harness, pods: readonly object[], findings = {}) =>
  removal
    .on(ok())
    .after('node deletion delay')
    .on({ type: 'node.inspected', pods, hasPodsToMove: false, ...findings })
const failRequest = (removal: Harness) => [
  removal.on(fail(500, 'boom')),
  removal.on(LOST),
  removal.after('request timeout'),
]
const cleanUp = (removal: Harness) => removal.on(ok(TAINTED_NODE)).on(ok())

const listRequests = (removal: Harness) => removal.effectsOfType('call').map(({ event }) => event as ApiRequest)
const listSent = (removal: Harness, to: string) =>
  removal.effectsOfType('send').flatMap((effect) => (effect.to === to ? [effect.event] : []))
const listEvents = (removal: Harness) =>
  (listSent(removal, 'recorder') as RecordEventMessage[]).map(
    ({ involvedObject, reason }) => `${involvedObject.name} ${reason}`,
  )
function expectResult(removal: Harness, kind: string): void {
  expect(removal.done).toBe(true)
  expect(listSent(removal, 'autoscaler')).toMatchObject([{ type: 'removal.ended', node: 'node-1', result: { kind } }])
}

describe('tainting', () => {
  test('taints and cordons the node in one write', () => {
    expect(listRequests(start())).toMatchObject([{ verb: 'update', body: TAINTED_NODE }])
    expect(listEvents(expectStep(start().on(ok()), 'tainted'))).toEqual([
      'node-1 ScaleDown',
      'cluster-autoscaler-status ScaleDown',
    ])
  })
  test('repeats the write on the newest Node after a conflict, for five seconds', () => {
    const reading = start()
      .on(CONFLICT, { at: START + 4_999 })
      .after('conflict retry')
    const newer = { ...NODE, metadata: { name: 'node-1', resourceVersion: '9' } }
    expect(listRequests(reading.on(ok(newer)))).toMatchObject([{ body: { metadata: newer.metadata } }])
    for (const next of [...failRequest(reading), start().on(CONFLICT, { at: START + 5_000 })])
      expectResult(next, 'failed-to-start')
  })
  test('reports any other error as a failure to start', () => {
    for (const next of failRequest(start())) {
      expectResult(next, 'failed-to-start')
      expect(listEvents(next)).toEqual(['node-1 ScaleDownFailed'])
    }
  })
})

describe('the second look at the pods', () => {
  test('gives up if a pod now blocks the removal', () => {
    const failed = inspect(start(), [WEB], { blockingError: 'default/web is not replicated' })
    expectResult(cleanUp(expectStep(failed, 'failed.reading', /is not replicated/)), 'failed-to-drain')
  })
  test('gives up if an empty node has got a pod', () => {
    expectStep(inspect(start([]), [WEB], { hasPodsToMove: true }), 'failed.reading', /new pods scheduled/)
  })
  test('evicts a pod that arrived after the scan, but no mirror pod', () => {
    const mirror = makePod('static', { annotations: { 'kubernetes.io/config.mirror': 'x' } })
    const evicting = inspect(start(), [WEB, makePod('late'), AGENT, mirror], { hasPodsToMove: true })
    expect(listRequests(evicting).map(({ name }) => name)).toEqual(['web', 'late', 'agent'])
  })
  test.each([
    ['an empty node', [], undefined, false],
    ['an empty node', [], 'true', true],
    ['a drained node', [WEB], 'false', false],
  ])('a DaemonSet pod on %s (%#) follows enable-ds-eviction', (_, podsToMove, choice, isEvicted) => {
    const annotations = choice && { 'cluster-autoscaler.kubernetes.io/enable-ds-eviction': choice }
    const next = inspect(start(podsToMove), [makePod('agent', { ...DAEMON, annotations })])
    expect(next.state).toBe(isEvicted ? 'evicting.requesting' : 'deleting')
  })
})

describe('evicting', () => {
  const evicting = () => inspect(start(), [WEB, AGENT])
  const answer = (removal: Harness, web: { type: string }, agent: { type: string }) =>
    removal.on(web, { channel: 'default/web' }).on(agent, { channel: 'default/agent' })

  test.each([
    [600, [599, 600]],
    [20, [20, 20]],
    [0, [599, 601]],
  ])('with a maximum of %d s, the grace periods are %j', (maximum, expected) => {
    const pods = [599, 601].map((seconds) => makePod(`p${seconds}`, {}, { terminationGracePeriodSeconds: seconds }))
    expect(listRequests(inspect(start([WEB], maximum), pods))).toMatchObject(
      expected.map((gracePeriodSeconds) => ({
        subresource: 'eviction',
        body: { deleteOptions: { gracePeriodSeconds } },
      })),
    )
  })
  test('retries only the evictions that failed, whatever the error', () => {
    const timedOut = evicting().on(ok(), { channel: 'default/agent' }).after('request timeout')
    for (const next of [answer(evicting(), REFUSED, ok()), answer(evicting(), LOST, NOT_FOUND), timedOut])
      expect(listRequests(next.after('eviction retry', { at: START + 119_999 }))).toMatchObject([{ name: 'web' }])
  })
  test('retries after ten seconds', () => {
    expect(answer(evicting(), REFUSED, ok()).effectsOfType('setTimer')).toMatchObject([{ afterMs: 10_000 }])
  })
  test('fails after maxPodEvictionTime, and removes only the hard taint and the cordon', () => {
    const failed = answer(evicting(), REFUSED, REFUSED).after('eviction retry', { at: START + 120_000 })
    expect(listEvents(failed)).toEqual(['web ScaleDownFailed', 'node-1 ScaleDownFailed'])
    expect(listRequests(failed.on(ok(TAINTED_NODE)))[0]?.body).toEqual(NODE)
    expectResult(cleanUp(failed), 'failed-to-drain')
  })
  test('goes on without the DaemonSet pods that it could not evict', () => {
    const waiting = answer(evicting(), ok(), REFUSED).after('eviction retry', { at: START + 120_000 })
    expectStep(waiting.on(NOT_FOUND), 'deleting')
  })
})

describe('waiting', () => {
  const waiting = (maximum?: number) => inspect(start([WEB], maximum), [WEB]).on(ok(), { channel: 'default/web' })

  test('a pod is gone if it is not found, or if its name is on another node', () => {
    for (const response of [NOT_FOUND, ok(makePod('web', {}, { nodeName: 'node-2' }))])
      expectStep(waiting().on(response), 'deleting', /"DeleteNodes","target":"main","args":\{"names":\["node-1"\]/)
  })
  test('every evicted pod must be gone', () => {
    const evicting = inspect(start(), [WEB, makePod('db')])
    const second = evicting.on(ok(), { channel: 'default/web' }).on(ok(), { channel: 'default/db' }).on(NOT_FOUND)
    expect(listRequests(second)).toMatchObject([{ verb: 'get', name: 'db' }])
    expectStep(second.on(NOT_FOUND), 'deleting')
  })
  test('polls every five seconds', () => {
    expect(waiting().on(ok(WEB)).effectsOfType('setTimer')).toMatchObject([{ afterMs: 5_000 }])
  })
  test('polls for longer if the pods may take longer', () => {
    const sleeping = waiting(3_600).on(ok(WEB))
    expectStep(sleeping.after('pod poll', { at: START + 3_629_999 }), 'waiting.gettingPod')
  })
  test('polls for 630 s', () => {
    for (const sleeping of [waiting().on(ok(WEB)), ...failRequest(waiting())]) {
      expectStep(sleeping.after('pod poll', { at: START + 629_999 }), 'waiting.gettingPod')
      expectStep(sleeping.after('pod poll', { at: START + 630_000 }), 'failed.reading', /pods remaining after timeout/)
    }
  })
})

describe('deleting', () => {
  const deleting = (podsToMove: readonly object[] = []) => inspect(start(podsToMove), [])

  test.each([
    ['ScaleDownEmpty', []],
    ['ScaleDown', [WEB]],
  ])('records %s', (reason, podsToMove) => {
    const ended = deleting(podsToMove).on(cloudResult({ name: 'main' }))
    expectResult(ended, 'deleted')
    expect(listEvents(ended)).toEqual(['node-1 ScaleDown', `cluster-autoscaler-status ${reason}`])
  })
  test('gives the node back if the cloud refuses', () => {
    for (const event of [CLOUD_ERROR, LOST]) expectResult(cleanUp(deleting().on(event)), 'failed-to-delete')
  })
  test('retries the cleanup after a conflict, and after no other error', () => {
    const reading = deleting().on(CLOUD_ERROR)
    const writing = reading.on(ok(TAINTED_NODE))
    expectStep(writing.on(CONFLICT).after('conflict retry'), 'failed.reading')
    for (const next of [...failRequest(reading), ...failRequest(writing)]) expectResult(next, 'failed-to-delete')
  })
})

expectFullCoverage(nodeRemovalMachine)
