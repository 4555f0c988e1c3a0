import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import type { rbac } from '#protocol/objects'
import {
  describeMissingRight,
  describeWriteObstacles,
  listWriteObstacles,
  OBSTACLES_TOPIC,
} from '#runtime/cluster-state/diagnosis/write-obstacles'

test.each([
  [
    ['NoName', 'NotRun'],
    ['NoName may', 'NotRun is'],
  ],
  [['NoName', 'NoRight', 'NotRun'], ['NoRight is']],
] as const)('of the obstacles %j, a report has %j', (reasons, expected) => {
  const obstacles = reasons.map((reason) => ({ reason, writer: reason, message: '' }))
  expect(describeWriteObstacles('Secret/a/b', obstacles).map((line) => line.split(' ', 2).join(' '))).toEqual(expected)
})

test.each([
  [[{ namespace: 'other' }], true],
  [[{}], false],
  [[{ namespace: 'other' }, { namespace: 'shop' }], false],
  [[{ namespace: 'other', name: 'web' }], false],
  [[{ namespace: 'other', kind: 'User' }], false],
])('a binding of the subjects %j is named: %s', (changes, isNamed) => {
  const subjects = changes.map((change) => ({ kind: 'ServiceAccount', name: 'certs', ...change }))
  const roleRef = { apiGroup: '', kind: 'Role', name: 'r' }
  const binding: rbac.RoleBinding = {
    kind: 'RoleBinding',
    metadata: { name: 'b', namespace: 'shop' },
    roleRef,
    subjects,
  }
  const message = describeMissingRight({ namespace: 'shop', serviceAccount: 'certs' }, 'secrets', [binding], '')
  expect(message.includes('RoleBinding b binds')).toBe(isNamed)
})

test.each([
  [999, 1],
  [1_000, 0],
])('after %i notes, %i obstacles are known to be current', (count, expected) => {
  const note = { object: 'Secret/a/b', obstacles: [{ reason: 'NoRight' }] }
  let topic = SortedMap.of<object>()
  for (let i = 0; i < count; i++) topic = topic.set(String(i), note)
  const notes = SortedMap.of<typeof topic>().set(OBSTACLES_TOPIC, topic)
  expect(listWriteObstacles({ notes }, note.object)).toHaveLength(expected)
})
