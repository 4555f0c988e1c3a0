import { existsSync } from 'node:fs'
import { expect, test } from 'vitest'
import { listDocPages, replaceLinks, unlinkSources } from '#cli/dev/site/doc-links'
import { findBrokenLinks, isResolvable } from '#test/support/links'
import { listProjectFiles, readText } from '#test/support/repository-files'

test('all relative links in Markdown files resolve', () => {
  expect(findBrokenLinks('.')).toEqual([])
})

const packageFiles: string[] = JSON.parse(readText('package.json')).files

function isInPackage(path: string): boolean {
  const lastMatch = packageFiles.findLast((pattern) => `${path}/`.startsWith(`${pattern.replace('!', '')}/`))
  return lastMatch !== undefined && !lastMatch.startsWith('!')
}

test('no link leaves the package, whose pages name other files by their path in backticks', () => {
  const leaving: string[] = []
  for (const page of listDocPages('.').filter(isInPackage))
    replaceLinks(page, readText(page), ({ path }) => {
      if (!isInPackage(path)) leaving.push(`${page}: ${path}`)
      return undefined
    })
  expect(leaving).toEqual([])
})

test('the files that the pages of the package name exist', () => {
  const pages = listDocPages('.').filter(isInPackage)
  const paths = pages.flatMap(
    (page) => readText(page).match(/(?<=`)(cli|docs|machines|runtime|test)\/[\w./-]+(?=`)/g) ?? [],
  )
  expect(paths).not.toEqual([])
  expect(paths.filter((path) => !existsSync(path))).toEqual([])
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
])('the site publishes %s as %s', (written, published) => {
  expect(unlinkSources('docs/internals/tour.md', written)).toBe(published)
})
