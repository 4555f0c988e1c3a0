import { beforeEach, expect, test } from 'vitest'
import { API_FOLDER } from '#cli/dev/generate/api-reference/render'
import { lintMarkdown } from '#test/support/markdown-lint'
import { skipWithoutTools } from '#test/support/prerequisites'
import { listProjectFiles, readText } from '#test/support/repository-files'

beforeEach((context) => skipWithoutTools(context))

test('markdownlint reports no problems in any Markdown file that TypeDoc has not written', {
  timeout: 120_000,
}, async () => {
  const paths = listProjectFiles().filter((path) => path.endsWith('.md') && !path.startsWith(API_FOLDER))
  expect(paths).toContain('docs/README.md')
  const problems = await lintMarkdown(Object.fromEntries(paths.map((path) => [path, readText(path)])))
  expect(problems).toEqual([])
})

test.each([
  ['without a language', '```\noutput\n\n## Hidden', 3],
  ['with a language', '```ts\nrun()\n\n## Hidden', 3],
  ['of tildes', '~~~ts\nrun()', 3],
  ['that a repeated closing fence opens', '```text\noutput\n```\noutput\n```\n\n## Hidden', 7],
  ['before another block', '```ts\nrun()\n\n## Hidden\n\n```sh\nls\n```', 3],
  ['in a list', '- Item\n\n  ```ts\n  run()\n\nText', 5],
])('an unclosed fence %s is reported', async (_, body, line) => {
  const problems = await lintMarkdown({ 'page.md': `# Title\n\n${body}\n` })
  expect(problems).toContain(`page.md:${line} closed-fences: A fenced code block must be closed`)
})

test('a longer fence may quote a shorter one', async () => {
  expect(await lintMarkdown({ 'page.md': '# Title\n\n````md\n```ts\nrun()\n```\n````\n' })).toEqual([])
})
