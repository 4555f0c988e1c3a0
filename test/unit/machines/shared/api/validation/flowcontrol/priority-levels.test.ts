import { expect, test } from 'vitest'
import { validatePriorityLevelConfiguration } from '#api/validation/flowcontrol/priority-levels'
import { collectObjectValidationErrors } from '../collect-object-errors.ts'

const validate = (spec: object, name = 'p') =>
  collectObjectValidationErrors(validatePriorityLevelConfiguration, { metadata: { name }, spec })
const limited = (queuing: object | undefined, type = 'Queue') =>
  validate({ type: 'Limited', limited: { limitResponse: { type, queuing } } })

test('only the priority level named exempt may have type Exempt', () => {
  expect(validate({ type: 'Exempt' })).toEqual([
    `spec.type: Invalid value: "Exempt": type must be 'Exempt' if and only if name is 'exempt'`,
  ])
  expect(validate({ type: 'Exempt', exempt: { lendablePercent: 50 } }, 'exempt')).toEqual([])
  expect(validate({ type: 'Limited' })).toEqual([
    'spec.limited: Required value: must not be empty when type is Limited',
  ])
})
test('validates the queuing configuration', () => {
  const fieldPath = 'spec.limited.limitResponse.queuing'
  expect(limited({ queues: 64, handSize: 6, queueLengthLimit: 50 })).toEqual([])
  expect(limited({ queues: 4, handSize: 6, queueLengthLimit: 50 })).toEqual([
    `${fieldPath}.handSize: Invalid value: 6: should not be greater than queues (4)`,
  ])
  expect(limited({ queues: 1_024, handSize: 7, queueLengthLimit: 0 })).toEqual([
    `${fieldPath}.queueLengthLimit: Invalid value: 0: must be positive`,
    `${fieldPath}.handSize: Invalid value: 7: required entropy bits of deckSize 1024 and handSize 7 should not be greater than 60`,
  ])
  expect(limited({}, 'Reject')).toHaveLength(1)
  expect(limited(undefined)).toHaveLength(1)
})
