import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { createInformerCache, replaceCacheContents } from '#client/cache/store'
import {
  buildTemplatePatch,
  type ControllerRevision,
  controllerRevisionName,
  getRevisionTemplate,
  hashControllerRevision,
  isEqualRevision,
  listControllerRevisions,
  newControllerRevision,
  nextRevisionNumber,
  selectRevisionsToPrune,
  sortControllerRevisions,
} from '#client/controller/history'
import { type ApiObject, objectKey } from '#protocol/objects'
import { readJsonFile } from '#test/reference/recording-files'

const owner: ApiObject = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'db', namespace: 'default', uid: 'set', annotations: { note: 'a' } },
}
const template = { metadata: { labels: { app: 'db' } }, spec: { containers: [{ name: 'c', image: 'img:1' }] } }
const revision = (number: number, metadata: object = {}): ControllerRevision => {
  const created = newControllerRevision(
    owner,
    `h${number}`,
    template.metadata.labels,
    buildTemplatePatch(template),
    number,
  )
  return { ...created, metadata: { ...created.metadata, ...metadata } }
}
const getNames = (revisions: readonly ControllerRevision[]): readonly string[] =>
  revisions.map(({ metadata }) => metadata.name)

interface RecordedTrace {
  readonly objects: readonly { readonly kind: string; readonly history: readonly { readonly object?: object }[] }[]
}
test.each(['sts-ordered', 'sts-revision-history', 'sts-stuck-update'])(
  'revision names match those recorded from Kubernetes in %s',
  (name) => {
    const { objects } = readJsonFile<RecordedTrace>(
      `test/reference/data/controllers/traces/statefulset/${name}.json`,
    ) as RecordedTrace
    const revisions = objects.filter(({ kind }) => kind === 'ControllerRevision')
    expect(revisions.length).toBeGreaterThan(0)
    for (const { history } of revisions) {
      const { data, metadata } = history[0]?.object as ControllerRevision
      expect(controllerRevisionName(owner, hashControllerRevision(data, 0))).toBe(metadata.name)
    }
  },
)

test('the collision count changes the hash', () => {
  expect(hashControllerRevision(buildTemplatePatch(template), 1)).not.toBe(
    hashControllerRevision(buildTemplatePatch(template), 0),
  )
})

test('a revision keeps the template, belongs to its owner and has its annotations', () => {
  const created = revision(3)
  expect(getRevisionTemplate(created)).toEqual(template)
  expect(created.metadata).toMatchObject({ name: 'db-h3', namespace: 'default', annotations: { note: 'a' } })
  expect(created.metadata.ownerReferences).toMatchObject([{ kind: 'StatefulSet', uid: 'set', controller: true }])
})

test('omits a missing namespace and annotations, and truncates a long owner name', () => {
  const created = newControllerRevision(
    { ...owner, metadata: { name: 'x'.repeat(230) } },
    'h',
    {},
    buildTemplatePatch(template),
    1,
  )
  expect(Object.keys(created.metadata)).toEqual(['name', 'labels', 'ownerReferences'])
  expect(created.metadata.name).toBe(`${'x'.repeat(223)}-h`)
})

test('revisions are equal if they hold the same template', () => {
  expect(isEqualRevision(revision(1), revision(2))).toBe(true)
  const other = { data: buildTemplatePatch({ ...template, metadata: { labels: { app: 'other' } } }) }
  expect(isEqualRevision(revision(1), other)).toBe(false)
})

test('lists owned and orphaned revisions, oldest first', () => {
  const otherOwner = { ownerReferences: [{ apiVersion: 'v1', kind: 'X', name: 'x', uid: 'other', controller: true }] }
  const revisions = [
    revision(2),
    revision(1, { ownerReferences: [] }),
    revision(3, otherOwner),
    revision(4, { labels: {} }),
  ]
  const objects = SortedMap.of<ApiObject>(revisions.map((item) => [objectKey(item), item] as const))
  const { cache } = replaceCacheContents(createInformerCache('controllerrevisions.apps', []), {
    objects,
    resourceVersion: '9',
  } as never)
  const history = listControllerRevisions(owner, cache, ({ metadata }) => metadata.labels?.['app'] === 'db')
  expect(getNames(history)).toEqual(['db-h1', 'db-h2'])
  expect(listControllerRevisions(owner, undefined, () => true)).toEqual([])
})

test('breaks ties in revision number by creation time, then by name', () => {
  const [late, b, a] = [
    revision(1, { creationTimestamp: '2026-01-01T00:00:02Z' }),
    revision(1, { creationTimestamp: '2026-01-01T00:00:01Z', name: 'b' }),
    revision(1, { creationTimestamp: '2026-01-01T00:00:01Z', name: 'a' }),
  ]
  expect(getNames(sortControllerRevisions([late, b, a, a]))).toEqual(['a', 'a', 'b', 'db-h1'])
})

test('the next revision is one more than the highest', () => {
  expect(nextRevisionNumber([])).toBe(1)
  expect(nextRevisionNumber([revision(4), revision(2)])).toBe(5)
})

test('prunes the oldest revisions beyond the limit', () => {
  expect(getNames(selectRevisionsToPrune([revision(1), revision(2), revision(3)], 1))).toEqual(['db-h1', 'db-h2'])
  expect(selectRevisionsToPrune([revision(1)], 2)).toEqual([])
})
