import { spawnSync } from 'node:child_process'
import {
  chmodSync,
  existsSync,
  linkSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { writeOutputFile, writePrivateFile, writeUnfilteredFile } from '#cli/output/files'
import { saveResultFile } from '#cli/output/results'
import { createTempDirectory } from '#test/support/cli'
import { skipOnWindows, skipUnlessInstalled } from '#test/support/prerequisites'

const directory = createTempDirectory()
let folder = ''
beforeEach(() => {
  folder = mkdtempSync(join(directory, 'case-'))
})
afterEach(() => vi.unstubAllEnvs())

test.for(['recording', 'report'])('Git ignores a results folder that a %s has created', (first, context) => {
  const git = (...args: string[]) => spawnSync('git', args, { cwd: folder, encoding: 'utf8' })
  skipUnlessInstalled(context, 'git', git('init').status === 0)
  vi.stubEnv('ORRERY_RESULTS_DIR', join(folder, 'out/results'))
  if (first === 'report') writeOutputFile(join(folder, 'out/results/pages/a.html'), '', 'html')
  expect(saveResultFile('failure', { password: 'secret' })).toBeDefined()
  writeOutputFile(join(folder, 'out/pictures/a.html'), '', 'html')
  expect(git('ls-files', '--others', '--exclude-standard').stdout).toBe('out/pictures/a.html\n')
})

test("an existing folder that receives results may have the user's files, and is not ignored", () => {
  vi.stubEnv('ORRERY_RESULTS_DIR', folder)
  expect(saveResultFile('failure', {})).toBeDefined()
  expect(existsSync(join(folder, '.gitignore'))).toBe(false)
})

test.each([writeUnfilteredFile, writePrivateFile])('%o never changes a file in place', (write) => {
  writeFileSync(join(folder, 'report'), 'old')
  linkSync(join(folder, 'report'), join(folder, 'reader'))
  write(join(folder, 'report'), 'new')
  const contents = readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')])
  expect(Object.fromEntries(contents)).toEqual({ reader: 'old', report: 'new' })
})

test('a replaced file keeps its mode', () => {
  skipOnWindows('file modes')
  const file = join(folder, 'report')
  writeFileSync(file, 'old')
  chmodSync(file, 0o660)
  writeUnfilteredFile(file, 'new')
  expect(statSync(file).mode & 0o777).toBe(0o660)
})
