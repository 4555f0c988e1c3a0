import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { checkCommand } from '#cli/commands/check'
import { drawCommand } from '#cli/commands/draw'
import { initCommand } from '#cli/commands/init'
import { runCommand } from '#cli/commands/run'
import { replaceFile, writeOutputFile, writePrivateFile } from '#cli/output/files'
import { resolveOutputPath, UnsafeLinkError } from '#cli/output/links'
import { updateOwnerOnlyFile } from '#cli/output/private-file'
import { writeEnvtestAssets } from '#cli/serve/envtest/assets'
import { createTempDirectory, runCliCommand, WEB_DEPLOYMENT_YAML } from '#test/support/cli'
import { createSymbolicLink, skipOnWindows } from '#test/support/prerequisites'

const directory = realpathSync(createTempDirectory())
const originalDirectory = process.cwd()
const REFUSAL = 'leads out of the working directory'
let parent = ''

beforeEach(() => {
  parent = mkdtempSync(join(directory, 'case-'))
  for (const folder of ['outside', 'checkout/sub', 'checkout/.git'])
    mkdirSync(join(parent, folder), { recursive: true })
  process.chdir(join(parent, 'checkout'))
  writeFileSync('../outside/notes.txt', 'untouched')
  writeFileSync('web.yaml', WEB_DEPLOYMENT_YAML)
  createSymbolicLink('../outside', 'folder')
  createSymbolicLink('../outside/notes.txt', 'file')
  createSymbolicLink('../outside/new.txt', 'dangling')
  vi.stubEnv('ORRERY_RESULTS_DIR', 'folder')
})

afterEach(() => {
  process.chdir(originalDirectory)
  vi.unstubAllEnvs()
  expect(readdirSync(join(parent, 'outside'))).toEqual(['notes.txt'])
  expect(readFileSync(join(parent, 'outside/notes.txt'), 'utf8')).toBe('untouched')
})

test.each([
  'file',
  'dangling',
  'folder/a/b',
  'sub/chain',
  'missing/../file',
  'folder/../x',
  'git/config',
  '../alias/file',
])('refuses %s', (path) => {
  createSymbolicLink('../dangling', 'sub/chain')
  createSymbolicLink('.git', 'git')
  createSymbolicLink('checkout', '../alias')
  expect(() => resolveOutputPath(path)).toThrow(REFUSAL)
  expect(() => resolveOutputPath(`${process.cwd()}/${path}`)).toThrow(REFUSAL)
})

test('refuses a circular link', () => {
  createSymbolicLink('loop', 'loop')
  expect(() => resolveOutputPath('loop')).toThrow('circular link')
})

test.runIf(process.platform === 'linux')('refuses a link whose target is not UTF-8, and so cannot be followed', () => {
  const name = Buffer.from([0xff])
  skipOnWindows('file names that are not Unicode')
  symlinkSync('../outside/notes.txt', name)
  symlinkSync(name, 'report')
  expect(() => writeOutputFile('report', 'x', 'text')).toThrow(UnsafeLinkError)
})

test.runIf(process.platform === 'linux')('refuses a link whose absolute path is longer than PATH_MAX', () => {
  const folder = Array(16).fill('a'.repeat(254)).join('/')
  mkdirSync(folder, { recursive: true })
  symlinkSync(join(parent, 'outside/notes.txt'), `${folder}/x`)
  symlinkSync(`${folder}/x`, 'report')
  try {
    expect(() => writeOutputFile('report', 'x', 'text')).toThrow(UnsafeLinkError)
  } finally {
    rmSync('a'.repeat(254), { recursive: true })
  }
})

test('accepts a path that leaves openly, a link that stays inside, and a link that lies outside', () => {
  createSymbolicLink(join(parent, 'checkout/sub'), 'inner')
  createSymbolicLink('outside', '../alias')
  expect(resolveOutputPath('../outside/a')).toBe(join(parent, 'outside/a'))
  expect(resolveOutputPath('inner/a')).toBe(join(parent, 'checkout/sub/a'))
  expect(resolveOutputPath('../alias/a')).toBe(join(parent, 'outside/a'))
})

test.each<[string, (path: string) => void]>([
  ['a report', (path) => writeOutputFile(path, 'x', 'text')],
  ['a log', (path) => writePrivateFile(path, 'x')],
  ['a kubeconfig', (path) => updateOwnerOnlyFile(path, () => 'x')],
  ['a fix', (path) => replaceFile(path, 'x')],
])('%s is not written through a link', (_name, write) => {
  for (const path of ['file', 'dangling', 'folder/notes.txt', 'folder/a/b'])
    expect(() => write(path)).toThrow(UnsafeLinkError)
})

test.each([
  ['check --markdown', checkCommand, ['web.yaml', '--markdown=file']],
  ['run --log', runCommand, ['web.yaml', '--log=dangling']],
  ['draw --out', drawCommand, ['deployment', '--out=folder/a.svg']],
  ['init', initCommand, ['folder/project']],
])('%s is an input error', async (_name, command, args) => {
  expect(await runCliCommand(command(), ...args)).toMatchObject({ code: 2, err: expect.stringContaining(REFUSAL) })
})

test('the files of envtest are not written through a link', () => {
  expect(() => writeEnvtestAssets('folder')).toThrow(REFUSAL)
})
