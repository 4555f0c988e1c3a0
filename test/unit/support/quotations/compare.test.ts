import { expect, test } from 'vitest'
import { findStaleLine, findStalePart, isSameLine } from '#test/support/quotations/compare'

test.each([
  ['a time that is one second later', 'at 1m13.019s', 'at 1m14.019s'],
  ['a time that is one second earlier', 'at 2.007s', 'at 1.007s'],
  ['a time that passes a minute, with its padding', '   59.900s  node-2 lost power', ' 1m00.100s  node-2 lost power'],
  ['a time that passes an hour', 'at 59m59.900s', 'at 1h0m0.103s'],
  ['a rounded duration', 'requests failed for 47s', 'requests failed for 48s'],
  ['milliseconds', '+68.428ms   add', '+168.428ms  add'],
  ["the suffix of a pod's name", 'Pod web-85887f9dc5-hcr2l: ready', 'Pod web-85887f9dc5-xp8lz: ready'],
  ['the location of a result', 'npx orrery replay a/web-3f9c01ab.json', 'orrery replay /tmp/b/web-00c0ffee.json'],
])('a quotation tolerates %s', (_, quoted, printed) => expect(isSameLine(quoted, printed)).toBe(true))

test.each([
  ['a time that is 1.001 seconds later', 'at 1m13.019s', 'at 1m14.020s'],
  ['a time that is 1.001 seconds earlier', 'at 2.007s', 'at 1.006s'],
  ['another minute', 'at 1m13.019s', 'at 2m13.019s'],
  ['the second of two times', 'for 5.9s, from 12.088s', 'for 5.9s, from 22.088s'],
  ['another unit', 'after 500ms', 'after 500s'],
  ['a count', '1 of 130 requests', '1 of 131 requests'],
  ['a quantity of CPU', 'its limit is 500m', 'its limit is 501m'],
  ["the hash of a pod's template", 'web-85887f9dc5-hcr2l', 'web-85887f9dc6-hcr2l'],
  ["the start of a pod's name", 'web-hcr2l', 'api-hcr2l'],
  ["a StatefulSet's ordinal", 'db-0', 'db-1'],
  ['a word after a hyphen', 'the look-ahead', 'the look-aside'],
  ['indentation', '  always: ready', '    always: ready'],
  ['the name of a result', 'a/web-3f9c01ab.json', 'a/api-3f9c01ab.json'],
])('a quotation does not tolerate %s', (_, quoted, printed) => expect(isSameLine(quoted, printed)).toBe(false))

test.each([
  ['whole', 'a\nb\nc', undefined],
  ['whole', 'a\nb', 'c'],
  ['whole', 'a\nb\nc\nd', 'd'],
  ['start', 'a\nb', undefined],
  ['start', 'a\nc', 'c'],
  ['start', 'b', 'b'],
  ['excerpt', 'a\n…\n\nc', undefined],
  ['excerpt', 'c\na', 'a'],
  ['excerpt', 'a\na', 'a'],
] as const)('with the extent %s, the stale line of %j is %s', (extent, quotation, staleLine) => {
  expect(findStaleLine(quotation, 'a\nb\n\nc\n', extent)).toBe(staleLine)
})

const drawPicture = ({ step = 7, time = '32.329s', pod = 'web-hcr2l', style = 'muted', arrow = 'H100', extra = '' }) =>
  `<g data-step="${step}"><text class="${style}">${time}</text><text>${pod}</text><path d="M10 5${arrow}"/>${extra}</g>`

test.each([
  ['a step', { step: 8 }, false],
  ['a time within a second', { time: '32.330s' }, false],
  ['a time, and a position that follows it', { time: '33.329s', arrow: 'H125' }, false],
  ["a pod's suffix, and a position that follows it", { pod: 'web-xp8lz', arrow: 'H97.5' }, false],
  ['a position alone', { arrow: 'H100.1' }, true],
  ['a time, and the lane at which an arrow ends', { time: '32.330s', arrow: 'H125.1' }, true],
  ['a time, and the shape of a line', { time: '32.330s', arrow: 'V100' }, true],
  ['a time beyond a second', { time: '33.330s' }, true],
  ['a text', { pod: 'api-hcr2l' }, true],
  ['a class', { style: 'accent' }, true],
  ['an element', { extra: '<rect/>' }, true],
])('a picture that differs in %s', (_, change, isStale) => {
  expect(findStalePart(drawPicture({}), drawPicture(change)) !== undefined).toBe(isStale)
})
