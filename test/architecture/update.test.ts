/** `npm run update` finds every test that compares with stored output, and no test that guards a budget or a recording. */
import { expect, test } from 'vitest'
import { listProjectFiles, readText } from '#test/support/repository-files'

const COMPARES = /\.toMatch(?:File|Inline)?Snapshot\(|\bexpect(?:Quotation|PictureOfRun)\(/
const TAG = /\btags: 'update'/
/** These test the comparisons themselves, or how the CLI treats them. */
const EXCEPTIONS = [
  'test/integration/cli/testing/test-files/test-file.test.ts',
  'test/unit/cli/testing/runs/scenario-body.test.ts',
  'test/unit/support/quotations/expect.test.ts',
]

const files = listProjectFiles().filter((path) => path.endsWith('.test.ts') && !EXCEPTIONS.includes(path))
const tagged = files.filter((path) => TAG.test(readText(path)))

test('a file with a snapshot or a quotation has a test with the tag "update"', () => {
  expect(files.filter((path) => !tagged.includes(path) && COMPARES.test(readText(path)))).toEqual([])
})

test('no step count and no comparison with a recording has that tag', () => {
  expect(tagged).toContain('docs/examples/lessons/lessons.test.ts')
  expect(tagged.filter((path) => /^test\/(bench|reference|e2e\/differential)\//.test(path))).toEqual([])
})
