import { expect, test } from 'vitest'
import {
  BURST_REPLICAS,
  planDaemonPodChanges,
} from '#machines/control-plane/kube-controller-manager/controllers/daemonset/plan'
import {
  type DaemonSetSyncContext,
  EMPTY_SYNC_STATE,
} from '#machines/control-plane/kube-controller-manager/controllers/daemonset/sync'
import { NO_FAILED_POD_BACKOFFS } from '#machines/control-plane/kube-controller-manager/controllers/daemonset/terminated-pods'
import type { DaemonSet, Node, Pod } from '#protocol/objects'
import { indexByKey, makeCaches, makeDaemonPod, makeDaemonSet, makeNode, makeRevision } from './fixtures.ts'

const plan = (set: DaemonSet, nodes: readonly Node[], pods: readonly Pod[]) => {
  const state = {
    ...EMPTY_SYNC_STATE,
    set,
    pods: indexByKey(pods),
    revisions: [makeRevision(1)],
    view: makeCaches({ nodes }),
  }
  const { missing, surplus } = planDaemonPodChanges(
    { ...state, backOffs: NO_FAILED_POD_BACKOFFS } as unknown as DaemonSetSyncContext,
    { at: 86_400_000, skewMs: 0 },
  )
  return { missing, surplus: surplus.map(({ metadata }) => metadata.name) }
}
const old = makeDaemonPod('old', 'a', { hash: 'old' })

test('a rollout waits until each node has its pod', () => {
  expect(plan(makeDaemonSet(), [makeNode('a'), makeNode('b')], [old])).toEqual({ missing: ['b'], surplus: [] })
  expect(plan(makeDaemonSet(), [makeNode('a')], [old])).toEqual({ missing: [], surplus: ['old'] })
})

test('the OnDelete strategy does not delete old pods', () => {
  const set = makeDaemonSet({ updateStrategy: { type: 'OnDelete' } })
  expect(plan(set, [makeNode('a')], [old])).toEqual({ missing: [], surplus: [] })
})

test('creates at most BURST_REPLICAS pods per sync', () => {
  const nodes = Array.from({ length: BURST_REPLICAS + 1 }, (_, i) => makeNode(`n${i}`))
  expect(plan(makeDaemonSet(), nodes, []).missing).toHaveLength(BURST_REPLICAS)
})
