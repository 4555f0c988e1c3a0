import moment from 'moment-timezone'
import { expect, test } from 'vitest'
import { parseTime } from '#base/time/time'
import { getTimeZoneOffsetMs, isTimeZone } from '#base/time/time-zones'

const HOUR = 3_600_000

test.each([
  ['Europe/Berlin', '2026-03-29T00:59:59Z', 1],
  ['Europe/Berlin', '2026-03-29T01:00:00Z', 2],
  ['Europe/Berlin', '2026-10-25T00:59:59Z', 2],
  ['Europe/Berlin', '2026-10-25T01:00:00Z', 1],
  ['Europe/Berlin', '2100-03-28T00:59:59Z', 1],
  ['Europe/Berlin', '2100-03-28T01:00:00Z', 2],
  ['Australia/Sydney', '2026-01-01T00:00:00Z', 11],
  ['Australia/Sydney', '2026-07-01T00:00:00Z', 10],
  ['Europe/Dublin', '2026-07-01T00:00:00Z', 1],
  ['Asia/Kolkata', '2026-07-01T00:00:00Z', 5.5],
  ['Mars/Base', '2026-07-01T00:00:00Z', 0],
])('the UTC offset of %s at %s is %d hours', (zone, at, hours) => {
  expect(getTimeZoneOffsetMs(zone, parseTime(at))).toBe(hours * HOUR)
})

test.each(['UTC', 'Europe/Berlin', 'America/Argentina/Buenos_Aires', 'Etc/GMT+1'])('%s is a time zone', (name) => {
  expect(isTimeZone(name)).toBe(true)
})
test.each(['Mars/Base', 'europe/berlin', 'Europe', ''])('%j is not a time zone', (name) => {
  expect(isTimeZone(name)).toBe(false)
})

test('every zone matches tzdata on both sides of each transition from 2020 to 2059', () => {
  const [start, end] = [Date.UTC(2020, 0), Date.UTC(2060, 0)]
  const mismatches = moment.tz.names().filter((name) => {
    const zone = moment.tz.zone(name) as moment.MomentZone
    const timestamps = zone.untils.filter((at) => at > start && at < end).flatMap((at) => [at - 1, at])
    return [start, end - 1, ...timestamps].some((at) => getTimeZoneOffsetMs(name, at) !== -zone.utcOffset(at) * 60_000)
  })
  expect(mismatches).toEqual([])
})
