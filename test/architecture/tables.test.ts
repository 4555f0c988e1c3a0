import { expect, test } from 'vitest'
import { listFiles, readText } from '#test/support/repository-files'

/** The generator of this page lists all choices of a flag in one cell. */
const CLI_REFERENCE = 'docs/reference/cli.md'

test('no table cell in the documentation has more than 60 words', () => {
  const pages = listFiles('docs').filter((path) => path.endsWith('.md') && path !== CLI_REFERENCE)
  const rows = pages.flatMap((path) => readText(path).match(/^\|.*/gm) ?? [])
  const cells = rows.flatMap((row) => row.split(/(?<!\\)\|/))
  expect(cells).not.toEqual([])
  expect(cells.filter((cell) => cell.trim().split(/\s+/).length > 60)).toEqual([])
})
