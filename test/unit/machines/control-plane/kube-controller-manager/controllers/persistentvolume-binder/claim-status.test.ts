import { expect, test } from 'vitest'
import { withClaimStatus } from '#machines/control-plane/kube-controller-manager/controllers/persistentvolume-binder/claim-status'
import { accessModes, makeClaim, makeVolume } from '../volume-fixtures.ts'

const capacity = { storage: '1Gi' }
const matched = { is: 'matched', volume: makeVolume('v') } as const

test('binding copies access modes and capacity, and a later resize is preserved', () => {
  const bound = withClaimStatus(makeClaim('a'), matched)
  expect(bound.status).toEqual({ phase: 'Bound', accessModes, capacity })
  expect(withClaimStatus(bound, matched)).toBe(bound)
  const grown = makeClaim('a', {}, {}, { phase: 'Bound', accessModes, capacity: { storage: '2Gi' } })
  expect(withClaimStatus(grown, matched)).toBe(grown)
})
test('an unbound claim has no access modes or capacity', () => {
  const previous = makeClaim('a', {}, {}, { phase: 'Bound', accessModes, capacity })
  expect(withClaimStatus(previous, { is: 'waiting' }).status).toEqual({ phase: 'Pending' })
  const event = { kind: 'Warning', reason: 'ClaimLost', message: '' } as const
  expect(withClaimStatus(previous, { is: 'lost', event }).status).toEqual({ phase: 'Lost' })
})
