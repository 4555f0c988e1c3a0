import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { listDocPages } from '#cli/dev/doc-links'
import { runCommand } from '#test/support/installed-package'
import { findBrokenLinks } from '#test/support/links'
import { createTempDirectory } from '#test/unit/cli/helpers'
import manifest from '../../package.json' with { type: 'json' }
import { REPOSITORY_ROOT } from './files.ts'

const copy = createTempDirectory()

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
