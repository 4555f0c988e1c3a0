import { describe, expect, test } from 'vitest'
import { groupDaemonPodsByNode } from '#machines/control-plane/kube-controller-manager/controllers/daemonset/pods-by-node'
import { planRollingUpdateStep } from '#machines/control-plane/kube-controller-manager/controllers/daemonset/rollout'
import type { DaemonSet, Node, Pod } from '#protocol/objects'
import {
  HASH,
  indexByKey,
  makeDaemonPod,
  makeDaemonSet,
  makeNode,
  makeTaint,
  type PodOptions,
  surgeStrategy,
} from './fixtures.ts'

const old = (nodeName: string, options: PodOptions = {}) =>
  makeDaemonPod(`old-${nodeName}`, nodeName, { hash: 'old', ...options })
const next = (nodeName: string, options: PodOptions = {}) => makeDaemonPod(`new-${nodeName}`, nodeName, options)
const notReady = { ready: false }
const step = (
  set: DaemonSet,
  pods: readonly Pod[],
  nodes: readonly Node[] = ['a', 'b', 'c', 'd'].map((name) => makeNode(name)),
) => {
  const { missing, surplus, deletedNode } = planRollingUpdateStep(
    set,
    indexByKey(nodes),
    groupDaemonPodsByNode(indexByKey(pods)),
    HASH,
    86_400_000,
  )
  return {
    missing,
    surplus: surplus.map(({ metadata }) => metadata.name),
    ...(deletedNode === undefined ? {} : { deletedNode }),
  }
}
const withMaxUnavailable = (maxUnavailable: number | string, minReadySeconds = 0) =>
  makeDaemonSet({ minReadySeconds, updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable } } })

describe('without a surge', () => {
  test.each([
    ['deletes one pod', 1, [old('a'), old('b')], ['old-a']],
    ['deletes the pods of half the nodes', '50%', [old('a'), old('b'), old('c'), old('d')], ['old-a', 'old-b']],
    ['rounds a percentage up', '30%', [old('a'), old('b'), old('c'), old('d')], ['old-a', 'old-b']],
    ['0 means one', 0, [old('a'), old('b')], ['old-a']],
    ['deletes nothing while a new pod is unavailable', 1, [next('a', notReady), old('b')], []],
    ['deletes nothing while a pod is terminating', 1, [old('a', { deleted: true }), old('b')], []],
    [
      'deletes unavailable old pods immediately',
      1,
      [next('a', notReady), old('b', notReady), old('c', notReady)],
      ['old-b', 'old-c'],
    ],
    ['an unavailable old pod uses up a limit of 1', 1, [old('a'), old('b', notReady)], ['old-b']],
    ['an unavailable old pod leaves 1 of 2', 2, [old('a'), old('b'), old('c', notReady)], ['old-c', 'old-a']],
    ['a node with excess pods counts as unavailable', 1, [next('a'), makeDaemonPod('x', 'a'), old('b')], []],
    ['a node with both versions counts as unavailable', 1, [next('a'), old('a'), old('b')], []],
    ['nothing is left to do', 1, [next('a'), next('b')], []],
  ] as const)('%s', (_, maxUnavailable, pods, surplus) => {
    expect(step(withMaxUnavailable(maxUnavailable), pods)).toEqual({ missing: [], surplus })
  })

  test('a pod is available only after minReadySeconds', () => {
    const fresh = next('a', { since: '1970-01-01T23:59:58Z' })
    expect(step(withMaxUnavailable(1, 5), [fresh, old('b')]).surplus).toEqual([])
    expect(step(withMaxUnavailable(1, 1), [fresh, old('b')]).surplus).toEqual(['old-b'])
  })

  test('the template generation label also marks a pod as updated', () => {
    const generation = '4'
    const set = makeDaemonSet({}, undefined, {
      annotations: { 'deprecated.daemonset.template.generation': generation },
    })
    const legacy = makeDaemonPod('x', 'a', { labels: { 'pod-template-generation': generation } })
    expect(step(set, [legacy]).surplus).toEqual([])
  })
})

describe('with a surge', () => {
  test.each([
    ['one node gets a second pod', 1, [old('a'), old('b')], ['a'], []],
    ['half the nodes get a second pod', '50%', [old('a'), old('b'), old('c')], ['a', 'b'], []],
    ['the next node waits until the new pod is available', 1, [old('a'), next('a', notReady), old('b')], [], []],
    [
      'once the new pod is available, deletes the old pod and surges on the next node',
      1,
      [old('a'), next('a'), old('b')],
      ['b'],
      ['old-a'],
    ],
    [
      'replaces an unavailable old pod regardless of the limit',
      1,
      [old('a'), next('a', notReady), old('b', notReady)],
      ['b'],
      [],
    ],
    ['a node with excess pods counts against maxSurge', 1, [next('a'), makeDaemonPod('x', 'a'), old('b')], [], []],
    ['skips an updated node', 1, [next('a')], [], []],
  ] as const)('%s', (_, maxSurge, pods, missing, surplus) => {
    expect(step(makeDaemonSet(surgeStrategy(maxSurge)), pods)).toEqual({ missing, surplus })
  })

  test('deletes the old pod of an ineligible node once enough other pods are available', () => {
    const nodes = [makeNode('a', [makeTaint('NoSchedule')]), makeNode('b')]
    const set = makeDaemonSet(surgeStrategy(1))
    expect(step(set, [old('a'), next('b')], nodes)).toEqual({ missing: [], surplus: ['old-a'] })
    expect(step(set, [old('a'), next('b', notReady)], nodes)).toEqual({ missing: [], surplus: [] })
    expect(step(set, [old('a', notReady), next('b', notReady)], nodes)).toEqual({ missing: [], surplus: ['old-a'] })
  })

  test('is blocked by the old pod of a deleted node', () => {
    expect(step(makeDaemonSet(surgeStrategy(1)), [old('x'), old('a')])).toEqual({
      missing: [],
      surplus: [],
      deletedNode: 'x',
    })
  })
})
