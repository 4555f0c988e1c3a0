import { expect, test } from 'vitest'
import {
  chooseUpdateRevision,
  findCurrentRevision,
  findRevisionsToDelete,
  renameCollidingRevision,
} from '#machines/control-plane/kube-controller-manager/controllers/statefulset/revisions'
import { FIRST_REVISION, makePodTemplate, makeStatefulPod, makeStatefulSet, SECOND_REVISION } from './fixtures.ts'

const updatedSet = makeStatefulSet({ template: makePodTemplate('img:2') })

test("the template's revision is created, kept or renumbered", () => {
  expect(chooseUpdateRevision(updatedSet, [FIRST_REVISION])).toMatchObject({
    action: 'created',
    revision: { revision: 2 },
  })
  expect(chooseUpdateRevision(updatedSet, [FIRST_REVISION, SECOND_REVISION])).toEqual({
    action: 'kept',
    revision: SECOND_REVISION,
  })
  expect(chooseUpdateRevision(makeStatefulSet(), [FIRST_REVISION, SECOND_REVISION])).toEqual({
    action: 'renumbered',
    revision: { ...FIRST_REVISION, revision: 3 },
  })
})

test("a collision changes the revision's name but not its labels", () => {
  const { revision } = chooseUpdateRevision(makeStatefulSet(), [])
  const other = renameCollidingRevision(makeStatefulSet(), revision, 1)
  expect(other.metadata.name).not.toBe(revision.metadata.name)
  expect(other.metadata.labels).toBe(revision.metadata.labels)
})

test('the current revision comes from the status and defaults to the update revision', () => {
  const set = makeStatefulSet({}, { currentRevision: FIRST_REVISION.metadata.name })
  expect(findCurrentRevision(set, [FIRST_REVISION, SECOND_REVISION], SECOND_REVISION)).toBe(FIRST_REVISION)
  expect(findCurrentRevision(makeStatefulSet(), [FIRST_REVISION, SECOND_REVISION], SECOND_REVISION)).toBe(
    SECOND_REVISION,
  )
})

test('unused revisions beyond the history limit are deleted', () => {
  const third = { ...SECOND_REVISION, revision: 3, metadata: { ...SECOND_REVISION.metadata, name: 'db-third' } }
  const getDeleted = (limit: number | undefined, revision = third) => {
    const set = makeStatefulSet(limit === undefined ? {} : { revisionHistoryLimit: limit })
    return findRevisionsToDelete(
      set,
      [makeStatefulPod(0, { revision })],
      [FIRST_REVISION, SECOND_REVISION, third],
      third,
    ).map(({ revision }) => revision)
  }
  expect([getDeleted(0), getDeleted(1), getDeleted(undefined), getDeleted(0, FIRST_REVISION)]).toEqual([
    [1, 2],
    [1],
    [],
    [2],
  ])
})
