import { spawnSync } from 'node:child_process'
import {
  chmodSync,
  closeSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, type TestContext, test, vi } from 'vitest'
import { openPrivateFile, writeOutputFile, writePrivateFile, writeUnfilteredFile } from '#cli/output/files'
import { updateOwnerOnlyFile } from '#cli/output/private-file'
import { saveResultFile } from '#cli/output/results'
import { createTempDirectory } from '#test/support/cli'
import { skipOnWindows, skipUnlessInstalled } from '#test/support/prerequisites'

const directory = createTempDirectory()
let folder = ''
beforeEach(() => {
  folder = mkdtempSync(join(directory, 'case-'))
})
afterEach(() => vi.unstubAllEnvs())

/** Makes `folder` a repository, and returns a function that lists the files which Git offers there. */
function initRepository(context: TestContext): () => string[] {
  const git = (...args: string[]) => spawnSync('git', args, { cwd: folder, encoding: 'utf8' })
  skipUnlessInstalled(context, 'git', git('init').status === 0)
  return () => git('ls-files', '--others', '--exclude-standard').stdout.split('\n').slice(0, -1)
}

test.for(['recording', 'report'])('Git ignores a results folder that a %s has created', (first, context) => {
  const listOffered = initRepository(context)
  vi.stubEnv('ORRERY_RESULTS_DIR', join(folder, 'out/results'))
  if (first === 'report') writeOutputFile(join(folder, 'out/results/pages/a.html'), '', 'html')
  expect(saveResultFile('failure', { password: 'secret' })).toBeDefined()
  writeOutputFile(join(folder, 'out/pictures/a.html'), '', 'html')
  expect(listOffered()).toEqual(['out/pictures/a.html'])
})

test("in a results folder that the user has created, Git ignores the recordings and offers the user's files", (context) => {
  const listOffered = initRepository(context)
  vi.stubEnv('ORRERY_RESULTS_DIR', folder)
  writeFileSync(join(folder, 'notes.json'), '')
  expect(saveResultFile('failure', {})).toBeDefined()
  expect(listOffered()).toEqual(['notes.json'])
})

test.for(['rec.json', 'out/rec.json'])('Git ignores the private file %s despite a negated rule', (name, context) => {
  const listOffered = initRepository(context)
  mkdirSync(join(folder, 'out'))
  writeFileSync(join(folder, '.gitignore'), '!*.json\n')
  writeFileSync(join(folder, 'out/notes.json'), '')
  writePrivateFile(join(folder, name), 'secret')
  expect(listOffered()).toEqual(['.gitignore', 'out/notes.json'])
})

test("the user's own .gitignore keeps its rules, and gets ours once", (context) => {
  const listOffered = initRepository(context)
  vi.stubEnv('ORRERY_RESULTS_DIR', folder)
  writeFileSync(join(folder, '.gitignore'), '*\n!*.json\n!.gitignore')
  saveResultFile('first', {})
  const rules = readFileSync(join(folder, '.gitignore'), 'utf8')
  saveResultFile('second', {})
  expect(readFileSync(join(folder, '.gitignore'), 'utf8')).toBe(rules)
  expect(listOffered()).toEqual(['.gitignore'])
})

test.for([
  ['a kubeconfig or a recording', (file: string) => updateOwnerOnlyFile(file, () => '')],
  ['a log', (file: string) => closeSync(openPrivateFile(file))],
] as const)('Git ignores %s, and no other file', ([, write], context) => {
  const listOffered = initRepository(context)
  mkdirSync(join(folder, 'a b'))
  for (const other of ['a b/run1', 'run[1]']) writeFileSync(join(folder, other), '')
  write(join(folder, 'a b/run[1]'))
  expect(listOffered()).toEqual(['a b/run1', 'run[1]'])
})

test('a private file stays ignored if its project becomes a repository later', (context) => {
  const directory = process.cwd()
  context.onTestFinished(() => process.chdir(directory))
  process.chdir(folder)
  writePrivateFile('orrery.kubeconfig', '')
  expect(initRepository(context)()).toEqual(['.gitignore'])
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
