import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { createTempDirectory } from '#test/support/cli'
import { expectPictureOfRun, expectQuotation } from '#test/support/quotations/expect'

const page = join(createTempDirectory(), 'page.md')
const render = (second: string): string =>
  `\`\`\`text\nFAIL at 5s\n\`\`\`\n\n\`\`\`sh\nls\n\`\`\`\n\n\`\`\`text\n${second}\n\`\`\`\n`

function setUpdating(isUpdating: boolean): void {
  vi.spyOn(expect.getState().snapshotState, 'snapshotUpdateState', 'get').mockReturnValue(isUpdating ? 'all' : 'none')
}
afterEach(() => void vi.restoreAllMocks())

test.each([
  ['a check accepts a current block', false, 'FAIL at 6s', 'FAIL at 5s', undefined],
  ['a check names the command for a stale block', false, 'FAIL at 7s', 'FAIL at 5s', /page\.md:9.*npm run update/s],
  ['an update leaves a current block alone', true, 'FAIL at 6s', 'FAIL at 5s', undefined],
  ['an update rewrites the stale block, and not its twin', true, 'FAIL at 7s', 'FAIL at 7s', undefined],
  ['an update fails for another verdict', true, 'PASS at 5s', 'FAIL at 5s', /edit the page by hand/],
])('%s', (_, isUpdating, output, stored, error) => {
  writeFileSync(page, render('FAIL at 5s'))
  setUpdating(isUpdating)
  const check = () => expectQuotation({ page, index: 1, extent: 'excerpt' }, output)
  if (error === undefined) check()
  else expect(check).toThrow(error)
  expect(readFileSync(page, 'utf8')).toBe(render(stored))
})

test('a missing picture names the command, which writes it', () => {
  const check = () => expectPictureOfRun(`${page}.svg`, '<svg/>')
  setUpdating(false)
  expect(check).toThrow('npm run update')
  setUpdating(true)
  check()
  expect(readFileSync(`${page}.svg`, 'utf8')).toBe('<svg/>')
})
