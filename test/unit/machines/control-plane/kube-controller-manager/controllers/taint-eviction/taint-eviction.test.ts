import { describe, expect, test } from 'vitest'
import { taintEvictionControllerMachine } from '#machines/control-plane/kube-controller-manager/controllers/taint-eviction/taint-eviction'
import type { Pod } from '#protocol/objects'
import {
  cacheChangedEvent,
  cacheFilledEvent,
  controllerInput,
  makeNode,
  makeRunningPod,
} from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const NO_EXECUTE_TAINT = { key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' }
const healthy = makeNode('node-1')
const tainted = makeNode('node-1', 'Unknown', { spec: { taints: [NO_EXECUTE_TAINT] } })
const toleratingPod = (name: string, tolerationSeconds?: number): Pod =>
  makeRunningPod(name, {
    spec: {
      tolerations: [{ operator: 'Exists', ...(tolerationSeconds === undefined ? {} : { tolerationSeconds }) }],
    },
  })
const start = (nodes = [healthy], pods: readonly Pod[] = [toleratingPod('p', 10)]) =>
  startMachine(taintEvictionControllerMachine, controllerInput, 'taint-eviction-controller/cp-1')
    .on(cacheFilledEvent('nodes', nodes))
    .on(cacheFilledEvent('pods', pods))
const taint = cacheChangedEvent('nodes', [tainted], [healthy, tainted])
const untaint = cacheChangedEvent('nodes', [healthy], [tainted, healthy])
const ended = (uid = 'uid-p') => ({ type: 'eviction.ended', pod: 'default/p', uid })

describe('the taint eviction controller', () => {
  test('schedules evictions when a node is tainted and cancels them when the taint is removed', () => {
    const scheduled = start().on(taint)
    expect(scheduled.effectsOfType('spawn')).toMatchObject([
      { address: 'taint-eviction-controller/cp-1/default/p', machine: 'pod-eviction', input: { afterMs: 10_000 } },
    ])
    const cancelled = scheduled.on(untaint)
    expect(cancelled.effectsOfType('send')).toMatchObject([{ event: { type: 'eviction.cancelled' } }])
    const afterEnd = cancelled.on(ended())
    expect(afterEnd.on(taint).effectsOfType('spawn')).toHaveLength(1)
  })

  test('handles nodes that were tainted before startup', () => {
    expect(start([tainted]).effectsOfType('spawn')).toHaveLength(1)
    const podsFirst = startMachine(taintEvictionControllerMachine, controllerInput, 't/cp-1').on(
      cacheFilledEvent('pods', [toleratingPod('p', 10)]),
    )
    expect(podsFirst.on(cacheFilledEvent('nodes', [tainted])).effectsOfType('spawn')).toHaveLength(1)
  })

  test('ignores pods with an unlimited toleration and nodes with unchanged taints', () => {
    expect(start([healthy], [toleratingPod('p')]).on(taint).effects).toEqual([])
    expect(start().on(cacheChangedEvent('nodes', [healthy], [healthy, makeNode('node-1', 'False')])).effects).toEqual(
      [],
    )
  })

  test('evaluates new pods on a tainted node and toleration changes', () => {
    const synced = start([tainted], [])
    const scheduled = synced.on(
      cacheChangedEvent('pods', [toleratingPod('p', 10)], [undefined, toleratingPod('p', 10)]),
    )
    expect(scheduled.effectsOfType('spawn')).toHaveLength(1)
    const same = cacheChangedEvent('pods', [toleratingPod('p', 10)], [toleratingPod('p', 10), toleratingPod('p', 10)])
    expect(scheduled.on(same).effects).toEqual([])
    const longer = cacheChangedEvent('pods', [toleratingPod('p', 99)], [toleratingPod('p', 10), toleratingPod('p', 99)])
    expect(scheduled.on(longer).effects).toEqual([])
    const indefinite = cacheChangedEvent('pods', [toleratingPod('p')], [toleratingPod('p', 10), toleratingPod('p')])
    expect(scheduled.on(indefinite).effectsOfType('send')).toMatchObject([{ event: { type: 'eviction.cancelled' } }])
    const untolerated = cacheChangedEvent('pods', [makeRunningPod('p')], [toleratingPod('p', 10), makeRunningPod('p')])
    expect(scheduled.on(untolerated).effectsOfType('send')).toMatchObject([{ event: { type: 'toleration.ended' } }])
    expect(
      start().on(cacheChangedEvent('pods', [toleratingPod('q')], [undefined, toleratingPod('q')])).effects,
    ).toEqual([])
  })

  test('cancels the eviction of a deleted pod and schedules one for its replacement', () => {
    const scheduled = start([tainted])
    const gone = scheduled.on(cacheChangedEvent('pods', [], [toleratingPod('p', 10), undefined]))
    expect(gone.effectsOfType('send')).toMatchObject([{ event: { type: 'eviction.cancelled' } }])
    expect(gone.on(ended()).effects).toEqual([])
    const second = toleratingPod('p', 10)
    const other: Pod = { ...second, metadata: { ...second.metadata, uid: 'second' } }
    const replacedPod = scheduled.on(cacheChangedEvent('pods', [other], [toleratingPod('p', 10), other]))
    expect(replacedPod.effectsOfType('send')).toMatchObject([{ event: { type: 'eviction.cancelled' } }])
    expect(replacedPod.on(ended()).effectsOfType('spawn')).toMatchObject([{ input: { uid: 'second' } }])
    expect(start().on(cacheChangedEvent('pods', [], [toleratingPod('x'), undefined])).effects).toEqual([])
  })
})

expectFullCoverage(taintEvictionControllerMachine)
