import { describe, expect, test } from 'vitest'
import { nodeHealthMachine } from '#machines/control-plane/kube-controller-manager/controllers/node-lifecycle/node-health'
import type { Node, Pod } from '#protocol/objects'
import {
  controllerInput,
  makeNode,
  makeNodeWithoutConditions,
  makeRunningPod,
  NOW_MS,
} from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'

const UNREACHABLE_NO_SCHEDULE = { key: 'node.kubernetes.io/unreachable', effect: 'NoSchedule' }
const UNREACHABLE_NO_EXECUTE = { key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' }
const delivery = { at: NOW_MS }
const MONITOR = 'node-lifecycle-controller/cp-1'
const withVersion = (testNode: Node, resourceVersion: number): Node => ({
  ...testNode,
  metadata: { ...testNode.metadata, resourceVersion: String(resourceVersion) },
})
const start = (testNode: Node) =>
  startMachine(nodeHealthMachine, { ...controllerInput, monitor: MONITOR, node: testNode }, `${MONITOR}/a`, delivery)
const registered = (testNode: Node = makeNode('a')) => start(testNode).on({ type: 'node.registered' })
const stopped = (testNode: Node = makeNode('a'), pods: readonly Pod[] = [makeRunningPod('p'), makeRunningPod('q')]) =>
  registered(testNode).on({ type: 'heartbeat.stopped', node: testNode, pods })
const health = (actor: { state: string }) => /health\.([^,]*)/.exec(actor.state)?.[1]
const taints = (actor: { state: string }) => /taints\.([^,]*)/.exec(actor.state)?.[1]
const labels = (actor: { state: string }) => /labels\.([^,]*)/.exec(actor.state)?.[1]
const onChannel = (channel: string) => ({ channel })
const unreachableNode = withVersion(makeNode('a', 'Unknown', { spec: { taints: [UNREACHABLE_NO_SCHEDULE] } }), 2)

describe('the health state of a node', () => {
  test.each([
    ['healthy', makeNode('a')],
    ['notReady', makeNode('a', 'False')],
    ['unreachable', makeNode('a', 'Unknown')],
    ['neverPosted', makeNodeWithoutConditions('a')],
  ])('%s', (expected, testNode) => {
    const afterRegistration = registered(testNode)
    expect(health(afterRegistration)).toBe(expected)
    expect(afterRegistration.effectsOfType('send')).toMatchObject([
      {
        event: {
          reason: 'RegisteredNode',
          message: 'Node a event: Registered Node a in Controller',
          involvedObject: { kind: 'Node', name: 'a', uid: 'uid-a' },
        },
      },
    ])
    expect(health(afterRegistration.on({ type: 'node.changed', node: withVersion(makeNode('a'), 2) }))).toBe('healthy')
  })

  test('is unregistered until the first monitor pass', () => {
    expect(health(start(makeNode('a')))).toBe('unregistered')
    expect(health(start(makeNode('a')).on({ type: 'node.changed', node: withVersion(makeNode('a'), 2) }))).toBe(
      'unregistered',
    )
  })

  test('is final once the node is removed', () => {
    const gone = registered().on({ type: 'node.removed' })
    expect([gone.done, gone.effectsOfType('send')]).toMatchObject([
      true,
      [{ event: { reason: 'RemovingNode', message: 'Node a event: Removing Node a from Controller' } }],
    ])
  })
})

describe('a node whose heartbeats stop', () => {
  test('gets Unknown conditions and an Event, and its pods are marked not ready one at a time', () => {
    const writing = stopped()
    expect(writing.effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'update',
      subresource: 'status',
      body: {
        status: { conditions: expect.arrayContaining([expect.objectContaining({ reason: 'NodeStatusUnknown' })]) },
      },
    })
    const marking = writing.on(okResponse(unreachableNode), onChannel('status'))
    expect(marking.effectsOfType('send')).toMatchObject([
      { event: { reason: 'NodeNotReady', message: 'Node a status is now: NodeNotReady' } },
    ])
    expect(marking.effectsOfType('call')[0]?.event).toMatchObject({
      resource: 'pods',
      name: 'p',
      subresource: 'status',
    })
    const second = marking.on(okResponse(), onChannel('pod'))
    expect(second.effectsOfType('send')).toMatchObject([{ event: { kind: 'Warning', message: 'Node is not ready' } }])
    expect(health(second.on(okResponse(), onChannel('pod')))).toBe('unreachable')
    const gone = second.on(errorResponse(404, 'NotFound'), onChannel('pod'))
    expect([health(gone), gone.effectsOfType('send')]).toEqual(['unreachable', []])
    const withExtraPod = marking.on({ type: 'pod.markNotReady', pod: makeRunningPod('r') })
    expect(withExtraPod.context.pods).toHaveLength(3)
  })

  test('requests a retry if a pod could not be marked', () => {
    const marking = stopped().on(okResponse(unreachableNode), onChannel('status'))
    const failed = [
      marking.on(errorResponse(409, 'Conflict'), onChannel('pod')),
      marking.on(callLostEvent('pod')),
      marking.after('request timeout'),
    ]
    for (const second of failed) {
      expect(second.effectsOfType('send')).toMatchObject([{ event: { kind: 'Warning', message: 'Node is not ready' } }])
      const finished = second.on(okResponse(), onChannel('pod'))
      expect([health(finished), finished.context.podUpdateFailed]).toEqual(['unreachable', false])
      expect(finished.effectsOfType('send')).toContainEqual({
        do: 'send',
        to: MONITOR,
        event: { type: 'pods.markFailed', node: 'a' },
      })
      const again = finished.on({ type: 'pods.markNotReady', pods: [makeRunningPod('p')] })
      expect(again.effectsOfType('call')[0]?.event).toMatchObject({
        resource: 'pods',
        name: 'p',
        subresource: 'status',
      })
    }
    const notReady = registered(makeNode('a', 'False', { spec: { taints: [] } })).on({
      type: 'pods.markNotReady',
      pods: [],
    })
    expect(health(notReady)).toBe('notReady')
  })

  test('has only its status updated if it was already not ready', () => {
    expect(health(stopped(makeNode('a', 'False')).on(okResponse(unreachableNode), onChannel('status')))).toBe(
      'unreachable',
    )
    expect(health(stopped(makeNodeWithoutConditions('a')).on(okResponse(unreachableNode), onChannel('status')))).toBe(
      'unreachable',
    )
  })

  test('has its status update attempted five times', () => {
    let actor = stopped()
    for (let i = 0; i < 4; i++) {
      const reading = actor.on(errorResponse(409, 'Conflict'), onChannel('status')).after('node status retry delay')
      expect(reading.effectsOfType('call')[0]?.event).toMatchObject({ verb: 'get' })
      actor = reading.on(okResponse(withVersion(makeNode('a'), 3 + i)), onChannel('status'))
    }
    const exhausted = actor.on(errorResponse(409, 'Conflict'), onChannel('status')).after('node status retry delay')
    expect(health(exhausted)).toBe('healthy')
    const unread = stopped()
      .on(errorResponse(500, 'x'), onChannel('status'))
      .after('node status retry delay')
      .on(errorResponse(500, 'x'), onChannel('status'))
    expect(health(unread)).toBe('healthy')
    expect(health(stopped().on(callLostEvent('status')))).toBe('healthy')
    expect(health(stopped().after('request timeout'))).toBe('healthy')
  })

  test('has newly assigned ready pods marked not ready', () => {
    for (const testNode of [unreachableNode, makeNode('a', 'False', { spec: { taints: [] } })]) {
      const marking = registered(testNode).on({ type: 'pod.markNotReady', pod: makeRunningPod('p') })
      expect(health(marking)).toBe('marking.writing')
    }
  })
})

describe('taints', () => {
  const lostNode = withVersion(makeNode('a', 'Unknown'), 2)

  test('reflect conditions immediately, in a patch conditional on the resourceVersion', () => {
    const patching = start(lostNode)
    expect(patching.effectsOfType('call')[0]).toMatchObject({
      channel: 'taints',
      event: {
        verb: 'patch',
        body: {
          metadata: { resourceVersion: '2' },
          spec: { taints: [{ ...UNREACHABLE_NO_SCHEDULE, timeAdded: '2026-01-01T00:00:00Z' }] },
        },
      },
    })
    expect(taints(patching.on(okResponse(withVersion(unreachableNode, 3)), onChannel('taints')))).toBe('settled')
    const clearing = registered(unreachableNode).on({
      type: 'node.changed',
      node: withVersion(makeNode('a', 'True', { spec: { taints: [UNREACHABLE_NO_SCHEDULE] } }), 3),
    })
    expect(clearing.effectsOfType('call')[0]?.event).toMatchObject({ body: { spec: { taints: null } } })
  })

  test('are patched again from the live node after a conflict', () => {
    const backing = start(lostNode).on(errorResponse(409, 'Conflict'), onChannel('taints'))
    expect(taints(backing)).toBe('backingOff')
    const reading = backing.after('taint conflict backoff')
    expect(taints(reading.on(okResponse(withVersion(lostNode, 5)), onChannel('taints')))).toBe('patching')
    expect(taints(reading.on(okResponse(withVersion(unreachableNode, 5)), onChannel('taints')))).toBe('settled')
    for (const failed of [
      reading.on(errorResponse(404, 'NotFound'), onChannel('taints')),
      reading.on(callLostEvent('taints')),
      reading.after('request timeout'),
      start(lostNode).on(errorResponse(404, 'NotFound'), onChannel('taints')),
      start(lostNode).on(callLostEvent('taints')),
    ])
      expect(taints(failed)).toBe('patchFailed')
    const timedOut = start(lostNode).after('request timeout')
    expect(taints(timedOut.on({ type: 'node.changed', node: withVersion(lostNode, 6) }))).toBe('patching')
    for (const type of ['taint.allowed', 'taint.swap', 'node.reachable'])
      expect(taints(timedOut.on({ type, node: lostNode }))).toBe('patching')
  })

  test('retry the same change after a conflict before computing the next one', () => {
    const first = { key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' }
    const cordoned = { spec: { unschedulable: true, taints: [first] } }
    const reading = start(makeNode('a', 'True', { spec: { taints: [first] } }))
      .on(errorResponse(409, 'Conflict'), onChannel('taints'))
      .after('taint conflict backoff')
    const again = reading.on(okResponse(withVersion(makeNode('a', 'True', cordoned), 5)), onChannel('taints'))
    expect(again.effectsOfType('call')[0]?.event).toMatchObject({ body: { spec: { taints: null } } })
    const next = again.on(
      okResponse(withVersion(makeNode('a', 'True', { spec: { unschedulable: true } }), 6)),
      onChannel('taints'),
    )
    expect(next.effectsOfType('call')[0]?.event).toMatchObject({
      body: { spec: { taints: [{ key: 'node.kubernetes.io/unschedulable' }] } },
    })
  })

  test('include NoExecute once the rate limiter allows it, until the node is reachable', () => {
    const patching = registered(unreachableNode).on({ type: 'taint.allowed', node: unreachableNode })
    expect(patching.effectsOfType('call')[0]?.event).toMatchObject({
      body: { spec: { taints: [UNREACHABLE_NO_SCHEDULE, UNREACHABLE_NO_EXECUTE] } },
    })
    const both = withVersion(
      makeNode('a', 'Unknown', { spec: { taints: [UNREACHABLE_NO_SCHEDULE, UNREACHABLE_NO_EXECUTE] } }),
      3,
    )
    const settled = patching.on(okResponse(both), onChannel('taints'))
    expect([taints(settled), settled.context.noExecuteAction]).toEqual(['settled', 'keep'])
    const recovered = withVersion(makeNode('a', 'True', { spec: { taints: [UNREACHABLE_NO_EXECUTE] } }), 4)
    expect(
      registered(recovered).on({ type: 'node.reachable', node: recovered }).effectsOfType('call')[0]?.event,
    ).toMatchObject({
      body: { spec: { taints: null } },
    })
    const wrong = withVersion(makeNode('a', 'False', { spec: { taints: [UNREACHABLE_NO_EXECUTE] } }), 5)
    expect(taints(registered(wrong).on({ type: 'taint.swap', node: wrong }))).toBe('patching')
    const clean = registered().on({ type: 'taint.swap', node: makeNode('a') })
    expect(taints(clean)).toBe('settled')
  })

  test('requested during a patch are applied after it', () => {
    const patching = start(lostNode)
    for (const [type, expectedAction] of [
      ['taint.allowed', 'match-condition'],
      ['taint.swap', 'match-condition'],
      ['node.reachable', 'none'],
    ] as const)
      expect(patching.on({ type, node: lostNode }).context.noExecuteAction).toBe(expectedAction)
  })

  test('requested before the node has a Ready condition wait for that condition', () => {
    const waiting = stopped(makeNodeWithoutConditions('a')).on({
      type: 'taint.allowed',
      node: makeNodeWithoutConditions('a'),
    })
    expect([taints(waiting), waiting.context.noExecuteAction]).toEqual(['waitingForConditions', 'match-condition'])
    const patching = waiting.on(okResponse(withVersion(makeNode('a', 'Unknown'), 2)), onChannel('status'))
    expect(taints(patching)).toBe('patching')
  })

  test.each(['taint.allowed', 'taint.swap', 'node.reachable'])('forget %s if the condition is not written', (type) => {
    const node = makeNode('a')
    const waiting = stopped().on({ type: 'taint.allowed', node }).on({ type, node })
    expect(waiting.context.noExecuteAction).toBe(type === 'node.reachable' ? 'none' : 'match-condition')
    const failed = waiting.on(callLostEvent('status'))
    expect([taints(failed), failed.context.noExecuteAction]).toEqual(['settled', 'keep'])
  })

  test('ignore a node version older than the stored one', () => {
    const afterRegistration = registered(withVersion(makeNode('a'), 9))
    expect(
      afterRegistration.on({ type: 'node.changed', node: withVersion(makeNode('a', 'False'), 3) }).context.node
        .metadata,
    ).toMatchObject({
      resourceVersion: '9',
    })
    const afterEmptyResponse = start(lostNode).on({ type: 'api.response', code: 200 }, onChannel('taints'))
    expect(taints(afterEmptyResponse)).toBe('patching')
  })
})

describe('labels', () => {
  const old = makeNode('a', 'True', { metadata: { labels: { 'kubernetes.io/os': 'linux' } } })

  test('are not patched again until the cached node changes', () => {
    const patching = start(old)
    expect(patching.effectsOfType('call')[0]).toMatchObject({
      channel: 'labels',
      event: { body: { metadata: { labels: { 'beta.kubernetes.io/os': 'linux' } } } },
    })
    const written = patching.on(okResponse(), onChannel('labels'))
    expect(labels(written)).toBe('written')
    expect(labels(written.on({ type: 'node.changed', node: withVersion(makeNode('a'), 2) }))).toBe('settled')
    expect(labels(patching.on(callLostEvent('labels')))).toBe('written')
    expect(labels(patching.after('request timeout'))).toBe('written')
  })
})

expectFullCoverage(nodeHealthMachine)
