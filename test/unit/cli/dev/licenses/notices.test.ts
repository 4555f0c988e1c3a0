import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { createTempDirectory } from '#test/support/cli'
import { collectNotices } from '../../../../../cli/dev/licenses/notices.js'

const directory = createTempDirectory()

/** Installs a package below another one, and returns its notices in a bundle with two of its files. */
function collectPackageNotices(name: string, files: Readonly<Record<string, string>>): string[] {
  const root = join(mkdtempSync(join(directory, 'project-')), 'node_modules/outer/node_modules', name)
  const manifest = JSON.stringify({ name, version: '1.0.0', license: 'MIT' })
  for (const [path, text] of Object.entries({ 'package.json': manifest, 'lib/a.js': '', 'b.js': '', ...files })) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text)
  }
  const notices = collectNotices(['cli/main.ts', join(root, 'lib/a.js'), join(root, 'b.js')])
  return notices.filter((section) => section.startsWith(`## ${name} `))
}

test('a notice has the licences and attributions of the folders that are bundled', () => {
  const files = { 'licence.md': 'Own\n', NOTICE: 'Credit', 'lib/COPYING': 'Vendored', 'unused/LICENSE': 'Unused' }
  expect(collectPackageNotices('@scope/a', files)).toEqual([
    '## @scope/a 1.0.0: MIT\n\n    Own\n\n    Vendored\n\n    Credit\n',
  ])
})

test.each<Record<string, string>>([
  {},
  { LICENSE: '\n' },
  { NOTICE: 'Credit' },
  { 'README.md': '## License\nMIT' },
  { 'license.js': 'export {}' },
  { 'licenses/a.js': '' },
])('a package with the files %j cannot be bundled', (files) => {
  expect(() => collectPackageNotices('a', files)).toThrow('a 1.0.0 is bundled, but has no licence text')
})

test('a licence in a comment is read from the installed version, which must still have it', () => {
  const collect = (code: string) =>
    collectPackageNotices('@bufbuild/protobuf', {
      'dist/esm/index.js': code,
      'dist/esm/wire/varint.js': '// Copyright B\n// More\n',
    })
  expect(collect('// Copyright A\n// Terms\nrun()\n')).toEqual([
    '## @bufbuild/protobuf 1.0.0: MIT\n\n    Copyright A\n    Terms\n\n    Copyright B\n    More\n',
  ])
  expect(() => collect('// Compresses\n// data.\n')).toThrow('no longer has a licence comment')
})

test('a licence text in the README stands in for a licence file', () => {
  const readme = '# a\nUsage\n## License\nCopyright A\nPermission is hereby granted\n## Thanks\nB'
  expect(collectPackageNotices('a', { 'README.md': readme })).toEqual([
    '## a 1.0.0: MIT\n\n    License\n    Copyright A\n    Permission is hereby granted\n',
  ])
})
