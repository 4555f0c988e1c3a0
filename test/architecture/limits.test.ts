import { expect, test } from 'vitest'
import { LIMITS } from '#actor-model/options/limits'
import { readText } from '#test/support/repository-files'

test('the table in the docs has every limit, with its value', () => {
  const rows = readText('docs/reference/limits.md').matchAll(/^\| ([^|]+) \| ([\d,]+)( MiB)? \|/gm)
  const documented = Array.from(rows, ([, name = '', value = '', unit]) => ({
    name: name.toLowerCase(),
    max: Number(value.replaceAll(',', '')) * (unit ? 2 ** 20 : 1),
    ...(unit && { isSize: true }),
  }))
  expect(documented).toEqual(Object.values(LIMITS).map((limit) => ({ ...limit, name: limit.name.toLowerCase() })))
})
