import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { listDocPages, unlinkSources } from '#cli/tools/doc-links'
import { runCommand } from '#test/support/installed-package'
import { findBrokenLinks, isResolvable } from '#test/support/links'
import { createTempDirectory } from '#test/unit/cli/helpers'
import manifest from '../../package.json' with { type: 'json' }
import { listProjectFiles, REPOSITORY_ROOT, readText } from './files.ts'

const copy = createTempDirectory()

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

test('no link is dead between prepack and postpack, which restores the pages even after a failed pack', () => {
  for (const path of ['docs', 'README.md', 'LICENSE']) cpSync(path, join(copy, path), { recursive: true })
  const runScript = (name: 'prepack' | 'postpack') => {
    const [script = '', ...args] = manifest.scripts[name].replace(/.*tsx /, '').split(' ')
    const loader = new URL('../support/strip-types.js', import.meta.url).href
    runCommand(process.execPath, ['--import', loader, join(REPOSITORY_ROOT, script), ...args], copy)
  }
  expect(findBrokenLinks(copy)).not.toEqual([])
  runScript('prepack')
  runScript('prepack')
  expect(findBrokenLinks(copy)).toEqual([])
  runScript('postpack')
  const isChanged = (page: string) => readFileSync(join(copy, page), 'utf8') !== readFileSync(page, 'utf8')
  expect(listDocPages('.').filter(isChanged)).toEqual([])
})
