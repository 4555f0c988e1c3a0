import { expect, test } from 'vitest'
import { parseCron } from '#base/time/cron'

// Recorded from kube-apiserver 1.32.3.
test.each([
  ['@every 1d', 'failed to parse duration @every 1d: time: unknown unit "d" in duration "1d"'],
  ['@every 5', 'failed to parse duration @every 5: time: missing unit in duration "5"'],
  ['@every ', 'failed to parse duration @every : time: invalid duration ""'],
  ['@every h', 'failed to parse duration @every h: time: invalid duration "h"'],
  ['@every 1h ', 'failed to parse duration @every 1h : time: unknown unit "h " in duration "1h "'],
  ['@every 1.2.3s', 'failed to parse duration @every 1.2.3s: time: missing unit in duration "1.2.3s"'],
  ['@every 9999999h', 'failed to parse duration @every 9999999h: time: invalid duration "9999999h"'],
  ['@every -1s', undefined],
  ['@every 1h30m', undefined],
  ['@every', 'unrecognized descriptor: @every'],
  ['@daily ', 'unrecognized descriptor: @daily '],
  [' @daily', 'expected exactly 5 fields, found 1: [@daily]'],
  [' ', 'expected exactly 5 fields, found 0: []'],
  ['1,,2 * * * *', undefined],
  ['*-5-6 * * * *', undefined],
  ['*/-1 * * * *', 'negative number (-1) not allowed: -1'],
  ['* * * * 7', 'end of range (7) above maximum (6): 7'],
  ['* * L * *', 'failed to parse int from L: strconv.Atoi: parsing "L": invalid syntax'],
  ['* * * DEC Sat', undefined],
  [
    '*/99999999999999999999 * * * *',
    'failed to parse int from 99999999999999999999: strconv.Atoi: parsing "99999999999999999999": value out of range',
  ],
  ['TZ=Mars/Base * * * * *', 'provided bad location Mars/Base: unknown time zone Mars/Base'],
])('the error for schedule %j is %s', (schedule, error) => {
  expect(parseCron(schedule).error).toBe(error)
})
