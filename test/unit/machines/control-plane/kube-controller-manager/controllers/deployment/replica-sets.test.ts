import { expect, test } from 'vitest'
import {
  compareByRevision,
  compareOldestFirst,
  compareReplicaSetsLargestThenNewest,
  compareReplicaSetsLargestThenOldest,
  findNewReplicaSet,
  findOldReplicaSets,
  hasSamePodTemplate,
} from '#machines/control-plane/kube-controller-manager/controllers/deployment/replica-sets'
import { makeDeployment, makePodTemplate, makeReplicaSet } from './fixtures.ts'

const a = makeReplicaSet('img:1', 2, {}, { created: 1, revision: 3 })
const b = makeReplicaSet('img:2', 2, {}, { created: 2, revision: 2 })
const c = makeReplicaSet('img:3', 5, {}, { created: 2, revision: 2 })
const names = (sets: readonly (typeof a)[]) => sets.map(({ spec }) => spec.template?.spec?.containers[0]?.image)

test('ReplicaSets sort by age, size or revision', () => {
  const tie = [b, c].sort((x, y) => (x.metadata.name < y.metadata.name ? -1 : 1))
  expect(names([c, b, a].toSorted(compareOldestFirst))).toEqual(['img:1', ...names(tie)])
  expect(names([a, b, c].toSorted(compareReplicaSetsLargestThenOldest))).toEqual(['img:3', 'img:1', 'img:2'])
  expect(names([a, b, c].toSorted(compareReplicaSetsLargestThenNewest))).toEqual(['img:3', 'img:2', 'img:1'])
  expect(names([a, b, c].toSorted(compareByRevision))).toEqual([...names(tie), 'img:1'])
})

test('the new ReplicaSet is the oldest with a matching template, ignoring the hash label', () => {
  const rolled = makeDeployment({ template: makePodTemplate('img:2') })
  expect(findNewReplicaSet(rolled, [a, b, c])).toBe(b)
  expect(findOldReplicaSets(rolled, [a, b, c])).toEqual([a, c])
  const twin = { ...b, metadata: { ...b.metadata, name: 'twin', creationTimestamp: '1970-01-01T00:00:00Z' } }
  expect(findNewReplicaSet(rolled, [b, twin])).toBe(twin)
  expect(findNewReplicaSet(makeDeployment({ template: makePodTemplate('img:9') }), [a, b])).toBeUndefined()
  expect([hasSamePodTemplate(rolled, a), hasSamePodTemplate(rolled, a)]).toEqual([false, false])
})
