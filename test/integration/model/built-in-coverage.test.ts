import { expect, test } from 'vitest'
import { describeCoverageFalls, parseCoverageSnapshot } from './built-in-coverage.ts'

const recorded = parseCoverageSnapshot('| `job` | 4/4 | 8/9 |  |')

test.each([
  ['equal counts are no fall', '| `job` | 4/4 | 8/9 |  |', []],
  ['a rise is no fall', '| `job` | 4/4 | 9/9 |  |', []],
  ['the deletion of a reached transition is no fall', '| `job` | 4/4 | 7/8 |  |', []],
  ['a new machine has nothing to fall from', '| `cronjob` | 1/4 | 1/9 |  |', []],
  [
    'a transition that is no longer reached is a fall',
    '| `job` | 4/4 | 7/9 |  |',
    ['The model coverage of job fell from 8/9 to 7/9 transitions.'],
  ],
  [
    'a new transition that is not reached is a fall',
    '| `job` | 4/4 | 8/10 |  |',
    ['The model coverage of job fell from 8/9 to 8/10 transitions.'],
  ],
])('%s', (_, row, falls) => {
  expect(describeCoverageFalls(recorded, parseCoverageSnapshot(row))).toEqual(falls)
})
