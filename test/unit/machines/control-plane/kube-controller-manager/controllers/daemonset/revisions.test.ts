import { expect, test } from 'vitest'
import type { ControllerRevision } from '#client/controller/history'
import {
  buildCurrentRevision,
  findCurrentRevision,
  findRevisionsToPrune,
  isNewestRevision,
} from '#machines/control-plane/kube-controller-manager/controllers/daemonset/revisions'
import type { DaemonSet } from '#protocol/objects'
import { readJsonFile } from '#test/reference/recording-files'
import { features } from '#test/support/profile'
import { indexByKey, makeDaemonPod, makeDaemonSet, makeRevision, olderTemplate } from './fixtures.ts'

const [first, second] = [makeRevision(1, 'old', olderTemplate), makeRevision(2)]
const getNames = (revisions: readonly ControllerRevision[]) => revisions.map(({ metadata }) => metadata.name)

test('finds the current revision by its content', () => {
  expect(findCurrentRevision(makeDaemonSet(), [second, first])).toBe(second)
  expect(findCurrentRevision(makeDaemonSet(), [first])).toBeUndefined()
  expect(isNewestRevision(makeDaemonSet(), [first, second], second)).toBe(true)
})

test('a rolled-back template gets the next revision number', () => {
  const rolledBack = makeDaemonSet({ template: olderTemplate })
  expect(isNewestRevision(rolledBack, [first, second], first)).toBe(false)
  expect(buildCurrentRevision(rolledBack, [first, second], features)).toEqual({ ...first, revision: 3 })
})

interface Recorded {
  readonly objects: readonly { readonly kind: string; readonly history: readonly { readonly object?: object }[] }[]
}
test('a new revision has the same name and labels as in real Kubernetes', () => {
  const { objects } = readJsonFile<Recorded>(
    'test/reference/data/controllers/traces/daemonset/ds-basic.json',
  ) as Recorded
  const [set, recordedRevision] = ['DaemonSet', 'ControllerRevision'].map(
    (targetKind) => objects.find(({ kind }) => kind === targetKind)?.history[0]?.object,
  )
  const { metadata, data, revision } = recordedRevision as ControllerRevision
  const { name, labels, annotations } = metadata
  expect(buildCurrentRevision(set as DaemonSet, [], features)).toMatchObject({
    metadata: { name, labels, annotations },
    data,
    revision,
  })
})

test('a collision changes the revision name', () => {
  const [original, afterCollision] = [makeDaemonSet(), makeDaemonSet({}, { collisionCount: 1 })].map((set) =>
    buildCurrentRevision(set, [], features),
  )
  expect(original?.metadata.name).not.toBe(afterCollision?.metadata.name)
})

test('prunes the oldest revisions beyond the limit unless they have pods', () => {
  const revisions = [first, makeRevision(2, 'b', { spec: {} }), makeRevision(3, 'c', { metadata: {} }), makeRevision(4)]
  const currentPods = indexByKey([makeDaemonPod('x', 'a')])
  expect(getNames(findRevisionsToPrune(makeDaemonSet({ revisionHistoryLimit: 1 }), revisions, currentPods))).toEqual([
    'log-old',
    'log-b',
  ])
  const oldPods = indexByKey([makeDaemonPod('x', 'a', { hash: 'old' })])
  expect(getNames(findRevisionsToPrune(makeDaemonSet({ revisionHistoryLimit: 1 }), revisions, oldPods))).toEqual([
    'log-b',
    'log-c',
  ])
  expect(findRevisionsToPrune(makeDaemonSet(), revisions, currentPods)).toEqual([])
})

test('a revision without a hash label is identified by its name', () => {
  const bare = makeRevision(1, 'old', olderTemplate, { labels: {} })
  const oldPods = indexByKey([makeDaemonPod('x', 'a', { hash: 'log-old' })])
  expect(findRevisionsToPrune(makeDaemonSet({ revisionHistoryLimit: 0 }), [bare], oldPods)).toEqual([])
})
