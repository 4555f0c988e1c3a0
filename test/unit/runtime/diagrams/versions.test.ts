import { expect, test } from 'vitest'
import { formatVersion, getVersionColor, sortVersions } from '#runtime/diagrams/versions'

test('letters continue like the columns of a spreadsheet', () => {
  expect([0, 1, 25, 26, 27, 52, 701, 702].map(formatVersion).join(' ')).toBe('A B Z AA AB BA ZZ AAA')
  expect(sortVersions(['AA', 'Z', undefined, 'B', 'Z'])).toEqual(['B', 'Z', 'AA'])
})

test('any four successive versions have different colours, and the first is green', () => {
  const colors = Array.from({ length: 60 }, (_, i) => getVersionColor(formatVersion(i)))
  for (let i = 4; i <= colors.length; i++) expect(new Set(colors.slice(i - 4, i)).size).toBe(4)
  expect(colors[0]).toBe('#6fcf97')
})
