import { expect, test } from 'vitest'
import { findUnscheduledPodsForClaim } from '#machines/control-plane/kube-controller-manager/controllers/persistentvolume-binder/consumers'
import { makeRunningPod } from '#test/support/fixtures/controllers'
import { makeClaim, makePodWithClaim, makeStorageCaches } from '../volume-fixtures.ts'

test('finds the unscheduled, non-terminal pods that use the claim', () => {
  const unscheduled = { nodeName: '' }
  const failedPod = { ...makePodWithClaim('over', 'a', unscheduled), status: { phase: 'Failed' } }
  const view = makeStorageCaches(
    makePodWithClaim('q', 'a', unscheduled),
    makePodWithClaim('p', 'a', unscheduled),
    makePodWithClaim('b', 'b', unscheduled),
    makePodWithClaim('on', 'a'),
    failedPod,
    makeRunningPod('x'),
  )
  expect(findUnscheduledPodsForClaim(makeClaim('a'), view)).toEqual(['p', 'q'])
  expect(findUnscheduledPodsForClaim(makeClaim('a'), {})).toEqual([])
})
