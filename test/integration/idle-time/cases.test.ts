/** `npm run soak -- --only idle-time` runs more cases, and `--from n --idle-cases 1` repeats one. */
import { expect, test } from 'vitest'
import { assertSkippingAgrees } from './compare.ts'

const NUMBERS = Array.from({ length: 20 }, (_, i) => 8 + i)

test.each(NUMBERS)('case %i agrees with and without skipping', (number) => {
  expect(assertSkippingAgrees(number).skipping.milestones.size).toBeGreaterThan(0)
})
