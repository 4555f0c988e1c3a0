import { expect, test } from 'vitest'
import { refreshQuotation } from '#test/support/quotations/refresh'

const OUTPUT = `FAIL  web recovers (at 42.010s)
  eventually: the pod is replaced in time
  Pod web-1: restarts = 3
  Pod web-2: restarts = 4
  node-2 lost power at 12.000s
  orrery replay orrery-results/web-00c0ffee.json
`
const [VERDICT, CONDITION, FIRST_POD, , FAULT] = OUTPUT.split('\n')

test.each([
  ['a time', 'FAIL  web recovers (at 10.000s)\n  …\n', `${VERDICT}\n  …\n`],
  ['a reworded line among omitted ones', '…\n  eventually: the pod gets replaced\n…\n', `…\n${CONDITION}\n…\n`],
  [
    'any line between its neighbours',
    `${VERDICT}\n  other words\n${FIRST_POD}`,
    `${VERDICT}\n${CONDITION}\n${FIRST_POD}`,
  ],
  [
    'a tolerated time, with the rest',
    'FAIL  web heals (at 42.010s)\n  node-2 lost power at 12.500s',
    `${VERDICT}\n${FAULT}`,
  ],
])('an excerpt gets the present form of %s', (_, quotation, expected) => {
  expect(refreshQuotation(quotation, OUTPUT, 'excerpt')).toBe(expected)
})

test.each([
  ['a line that two printed lines resemble', '  Pod web-3: restarts = 0'],
  ['a line that no printed line resembles', '  Blocked by: a quota'],
  ['another verdict', 'PASS  web recovers (at 42.010s)'],
  ["a user's command", '  npx orrery replay orrery-results/web-3f9c01ab.json'],
])('an excerpt keeps %s', (_, quotation) => {
  expect(refreshQuotation(quotation, OUTPUT, 'excerpt')).toBe(quotation)
})

test('a quotation of the first lines gains a line that was inserted, and still ends where it did', () => {
  expect(refreshQuotation(`${VERDICT}\n${FIRST_POD}\n`, OUTPUT, 'start')).toBe(
    `${VERDICT}\n${CONDITION}\n${FIRST_POD}\n`,
  )
})

test.each(['whole', 'start'] as const)('with the extent %s, only the same verdict is rewritten', (extent) => {
  expect(refreshQuotation('FAIL  old\n', 'FAIL  in new words', extent)).toBe('FAIL  in new words\n')
  expect(refreshQuotation('FAIL  old\n', 'PASS', extent)).toBe('FAIL  old\n')
  expect(refreshQuotation('FAIL  old\n', 'UsageError: old', extent)).toBe('FAIL  old\n')
})
