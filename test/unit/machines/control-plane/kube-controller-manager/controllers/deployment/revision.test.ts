import { describe, expect, test } from 'vitest'
import {
  getNextRevision,
  getRevisionAnnotation,
  setNewReplicaSetAnnotations,
  setReplicasAnnotations,
} from '#machines/control-plane/kube-controller-manager/controllers/deployment/revision'
import { makeDeployment, makeReplicaSet } from './fixtures.ts'

const REVISION = 'deployment.kubernetes.io/revision'
const HISTORY = 'deployment.kubernetes.io/revision-history'
const plain = makeDeployment()

describe('revision annotations', () => {
  test('the next revision follows the highest one, and an invalid revision counts as 0', () => {
    expect(getNextRevision([makeReplicaSet('a', 0), makeReplicaSet('b', 0, {}, { revision: 7 })])).toBe(8n)
    expect(getNextRevision([])).toBe(1n)
    expect(getRevisionAnnotation(makeReplicaSet('a', 0, {}, { revision: 'x' }))).toBe(0n)
  })

  test('a revision is a 64-bit integer', () => {
    const getNext = (revision: string) => getNextRevision([makeReplicaSet('a', 0, {}, { revision })])
    expect(getNext('9007199254740992')).toBe(9_007_199_254_740_993n)
    expect(getNext('9223372036854775807')).toBe(-(2n ** 63n))
    expect(getNext('9223372036854775808')).toBe(1n)
  })

  test('the revision only increases, and replaced revisions are added to the history', () => {
    const first = { [REVISION]: '1' }
    expect(setNewReplicaSetAnnotations(undefined, plain, 1n)).toEqual(first)
    expect(setNewReplicaSetAnnotations(first, plain, 1n)).toBe(first)
    const third = setNewReplicaSetAnnotations(first, plain, 3n)
    expect(third).toEqual({ [REVISION]: '3', [HISTORY]: '1' })
    expect(setNewReplicaSetAnnotations(third, plain, 5n)).toEqual({ [REVISION]: '5', [HISTORY]: '1,3' })
    expect(setNewReplicaSetAnnotations({ [REVISION]: 'x' }, plain, 5n)).toEqual({ [REVISION]: 'x' })
  })

  test('the oldest revisions are dropped when the history is too long', () => {
    const history = Array.from({ length: 600 }, (_, i) => `${i + 100}`).join(',')
    const next = setNewReplicaSetAnnotations({ [REVISION]: '7', [HISTORY]: history }, plain, 8n)?.[HISTORY] ?? ''
    expect(next.length).toBeLessThanOrEqual(2_000)
    expect(next.endsWith(',699,7')).toBe(true)
  })

  test('Deployment annotations are copied, except those that the controller manages', () => {
    const withNote = makeDeployment({}, {}, { annotations: { note: 'b', [REVISION]: '9' } })
    expect(setNewReplicaSetAnnotations({ [REVISION]: '1', note: 'a' }, withNote, 1n)).toEqual({
      [REVISION]: '1',
      note: 'b',
    })
  })
})

test('the desired-replicas and max-replicas annotations are added to existing ones', () => {
  expect(setReplicasAnnotations({ a: 'b' }, 4, 5)).toEqual({
    a: 'b',
    'deployment.kubernetes.io/desired-replicas': '4',
    'deployment.kubernetes.io/max-replicas': '5',
  })
})
