import { expect, test } from 'vitest'
import { unlinkSources } from '#cli/common/doc-links'
import { findBrokenLinks, isResolvable } from '#test/support/links'
import { listProjectFiles, readText } from '#test/support/repository-files'

test('all relative links in Markdown files resolve', () => {
  expect(findBrokenLinks('.')).toEqual([])
})

test('the guides, reference pages and headings that comments and messages name exist', () => {
  const sources = listProjectFiles().filter((path) => /^(cli|docs|machines|runtime)\/.*\.(tsx?|js|go|yaml)$/.test(path))
  const mentions = sources.flatMap((source) => {
    const links = readText(source).match(/(?<![\w-])docs\/\w+\/[\w/-]+\.md(#[\w-]+)?/g) ?? []
    return links.map((link) => ({ source, link }))
  })
  expect(mentions).not.toEqual([])
  expect(mentions.filter(({ link }) => !isResolvable('README.md', link))).toEqual([])
})

test.each([
  ['[the oracle](../../test/oracle.ts)', 'the oracle (`test/oracle.ts`)'],
  ['[`oracle.ts`](../../test/oracle.ts)', '`test/oracle.ts`'],
  ['[`api/`](../../machines/shared/api/)', '`machines/shared/api`'],
  ['[kubelet](../../machines/kubelet)', 'kubelet (`machines/kubelet`)'],
  ['[shop](../examples/shop), `[a](../../cli)`', '[shop](../examples/shop), `[a](../../cli)`'],
])('a guide publishes %s as %s', (written, published) => {
  expect(unlinkSources('docs/internals/tour.md', written)).toBe(published)
})
