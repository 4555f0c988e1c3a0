import { expect, test } from 'vitest'
import {
  areConfChangesApplied,
  becomeCandidate,
  becomePreCandidate,
} from '#machines/control-plane/etcd/roles/candidate'
import { startFollower, startLeader } from '../member/fixtures.ts'
import { fromTwo } from './fixtures.ts'

test('a campaign forgets the leader, and uses a leadership transfer only once', () => {
  const { context } = startFollower()
  expect(becomePreCandidate(context, {}, fromTwo)[0].lead).toBe('')
  expect(becomeCandidate({ ...context, isTransferee: true }, {}, fromTwo)[0]).toMatchObject({
    lead: '',
    isTransferee: false,
  })
})

test('an unapplied empty entry does not prevent a campaign', () => {
  expect(areConfChangesApplied({ ...startLeader().context, applied: 3, commit: 4 })).toBe(true)
})
