import { expect, test } from 'vitest'
import { matchesOpenApiFormat } from '#api/validation/custom-resources/string-formats'

test.each([
  [
    'date-time',
    ['2020-02-29T23:59:59Z', '2020-01-01T00:00:00.123+02:00'],
    ['yesterday', '2021-02-29T00:00:00Z', '2020-01-01', '2020-01-01T00:00:00', ''],
  ],
  ['date', ['2020-12-31'], ['2020-13-01', '2020-04-31', '2020-1-1']],
  ['duration', ['1h30m', '22 ns', '2 days', '0'], ['soon', '5', '3 lightyears']],
  ['ipv4', ['10.0.0.1'], ['10.0.0', '::1']],
  ['ipv6', ['::1'], ['10.0.0.1']],
  ['cidr', ['10.0.0.0/8', 'fd00::/64'], ['10.0.0.0', '10.0.0.0/33', '10.0.0.0/8/8']],
  ['mac', ['01:23:45:67:89:ab', '01-23-45-67-89-ab'], ['01:23:45', '01:23-45:67:89:ab']],
  ['hostname', ['example.com', 'a'], ['-a', 'a b', 'x'.repeat(70)]],
  ['uuid4', ['4a31a7ca-618c-40fc-9043-6e58fd711ada'], ['4a31a7ca-618c-10fc-9043-6e58fd711ada']],
  ['byte', ['YQ=='], ['?', '']],
  ['email', ['a@b.c', 'Ann <a@b.c>'], ['a', 'a@']],
  ['uri', ['https://example.com/x', '/x'], ['x y', 'x']],
  ['hexcolor', ['#fff'], ['#ffff']],
  ['whatever', ['anything'], []],
])('%s', (format, good, bad) => {
  expect(good.filter((text) => !matchesOpenApiFormat(format, text))).toEqual([])
  expect(bad.filter((text) => matchesOpenApiFormat(format, text))).toEqual([])
})
