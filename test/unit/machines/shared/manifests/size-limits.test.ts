import { expect, test } from 'vitest'
import { describeTextExcess, findSizeProblem } from '#manifests/size-limits'

test.each([
  ['keys', 'a: b\n', 1],
  ['items', '- a\n', 1],
  ['items that are maps', '- a: b\r\n', 2],
  ['JSON keys', '"a":1,', 1],
  ['items in brackets', '1,', 1],
  ['comments', '#\n', 1],
  ['blank lines', '\r\n', 1],
])('a text may have two million %s', (_, unit, entries) => {
  expect(describeTextExcess(unit.repeat(1_999_998 / entries))).toBeUndefined()
  expect(describeTextExcess(unit.repeat(2_000_002 / entries))).toContain('entries in a file, which is 2,000,000')
})

const findProblem = (...texts: string[]) => findSizeProblem(texts.map((text, i) => ({ file: `${i}.yaml`, text })))

test.each(['metadata:\n', '{"metadata":{}},'])('objects are added up over all texts, as %j', (object) => {
  const half = object.repeat(25_000)
  expect(findProblem(half, half, 'f:metadata: {}')).toBeUndefined()
  expect(findProblem(half, half, object)).toMatchObject({
    file: '2.yaml',
    message: expect.stringContaining('objects in all manifests, which is 50,000'),
  })
})

test('entries and sizes are added up over all texts', () => {
  const entries = '- a\n'.repeat(1_700_000)
  expect(findProblem(entries, entries, entries)?.message).toContain('entries in all manifests, which is 5,000,000')
  const large = 'x'.repeat(50 * 2 ** 20)
  expect(findProblem(large, large, large, large, 'x')).toMatchObject({
    file: '4.yaml',
    message: expect.stringContaining('size of all manifests, which is 200 MiB'),
  })
})
