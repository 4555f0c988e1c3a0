/** Runs copies of the install and build helpers in a small clone, because they work on the clone that contains them. */
import { spawnSync } from 'node:child_process'
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { minVersion } from 'semver'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { createTempDirectory } from '#test/support/cli'
import { runCommand } from '#test/support/installed-package'
import { skipOnWindows } from '#test/support/prerequisites'
import manifest from '../../../../package.json' with { type: 'json' }

const directory = createTempDirectory()
let clone = ''

function write(path: string, content: string | object): void {
  mkdirSync(dirname(join(clone, path)), { recursive: true })
  writeFileSync(join(clone, path), typeof content === 'string' ? content : JSON.stringify(content))
}

/** The root needs the package `a`, and the workspace `b`. */
const writeLock = (path: string, versions: Record<string, string>): void =>
  write(path, {
    packages: {
      '': { dependencies: { a: '1' } },
      checks: { devDependencies: { b: '1' } },
      ...Object.fromEntries(Object.entries(versions).map(([name, version]) => [`node_modules/${name}`, { version }])),
    },
  })

function evaluate(expression: string): unknown {
  const script = `import { buildIfOutdated, isBuilt } from './cli/dev/build-stamp.js'
    import { install } from './cli/dev/install.js'
    console.log(JSON.stringify(${expression} ?? null))`
  return JSON.parse(runCommand(process.execPath, ['--input-type=module', '-e', script], clone))
}

const buildCode = () => evaluate("await buildIfOutdated('code', () => {})")

beforeEach(() => {
  clone = mkdtempSync(join(directory, 'clone-'))
  for (const file of [
    'cli/orrery.js',
    'cli/node-version.js',
    'cli/start.js',
    'cli/dev/install.js',
    'cli/dev/build-stamp.js',
  ])
    cpSync(file, join(clone, file))
  write('package.json', { type: 'module', workspaces: ['checks'] })
  write('checks/package.json', { name: 'checks' })
  writeLock('package-lock.json', { a: '1', b: '1', indirect: '1' })
  for (const file of ['tsconfig.json', 'tsconfig.build.json', 'cli/main.ts', 'machines/a.ts', 'runtime/a.ts'])
    write(file, '1')
  write('dist/cli/main.js', "console.log('the build ran')")
})

/** Returns what `install` asks a stand-in for npm to install. */
function findInstalledPart(withWorkspace: boolean): string {
  write('bin/npm', '#!/bin/sh\necho "$@" > npm.txt\n')
  chmodSync(join(clone, 'bin/npm'), 0o755)
  write('npm.txt', '')
  vi.stubEnv('PATH', join(clone, 'bin') + delimiter + process.env['PATH'])
  onTestFinished(() => void vi.unstubAllEnvs())
  evaluate(`install({ withWorkspace: ${withWorkspace} })`)
  const args = readFileSync(join(clone, 'npm.txt'), 'utf8')
  if (args === '') return 'nothing'
  return args.includes('--workspaces=false') ? 'the root' : 'all'
}

test.each([
  ['a whole installation', { a: '1', b: '1', indirect: '1' }, ['nothing', 'nothing']],
  ['an installation of the root', { a: '1', indirect: '1' }, ['nothing', 'all']],
  ['an installation of the root from an older lock file', { a: '1', indirect: '0' }, ['the root', 'all']],
  ['a whole installation from an older lock file', { a: '1', b: '1', indirect: '0' }, ['all', 'all']],
  ['an unfinished installation', undefined, ['the root', 'all']],
])('after %s, npm installs what is missing, and keeps the workspace', (_name, versions, expected) => {
  skipOnWindows('executable scripts')
  if (versions !== undefined) writeLock('node_modules/.package-lock.json', versions)
  if (versions !== undefined && 'b' in versions) write('node_modules/checks/package.json', {})
  expect([false, true].map(findInstalledPart)).toEqual(expected)
})

test('a linked package is kept', () => {
  skipOnWindows('executable scripts')
  write('node_modules/.package-lock.json', { packages: { 'node_modules/a': { link: true } } })
  expect(findInstalledPart(false)).toBe('nothing')
})

test.each(['cli/orrery.js', 'cli/start.js'])('%s refuses the Node.js before that of `engines` in one line', (file) => {
  const required = minVersion(manifest.engines.node)?.major ?? 0
  write('old.js', `Object.defineProperty(process.versions, 'node', { value: '${required - 1}.9.0' })`)
  expect(
    spawnSync(process.execPath, [`--import=${pathToFileURL(join(clone, 'old.js'))}`, file], {
      cwd: clone,
      encoding: 'utf8',
    }),
  ).toMatchObject({
    status: 2,
    stdout: '',
    stderr: `kube-orrery needs Node.js ${required} or later, but this is ${required - 1}.9.0. Install it from nodejs.org.\n`,
  })
})

test('a current part is not built again, and does not stand for the other part', () => {
  buildCode()
  evaluate("await buildIfOutdated('code', () => process.exit(1))")
  expect(evaluate("[isBuilt('code'), isBuilt('types')]")).toEqual([true, false])
})

test.each([
  ['an edit of the same length', () => write('machines/a.ts', '2')],
  ['a renamed file', () => renameSync(join(clone, 'runtime/a.ts'), join(clone, 'runtime/b.ts'))],
  ['a new lock file', () => writeLock('package-lock.json', { a: '2' })],
])('%s makes the build out of date', (_name, change) => {
  buildCode()
  change()
  expect(evaluate("isBuilt('code')")).toBe(false)
})

test('an interrupted build is not current, even for the sources of the build before it', () => {
  buildCode()
  write('machines/a.ts', '2')
  expect(() => evaluate("await buildIfOutdated('code', () => process.exit(1))")).toThrow('ended with 1')
  write('machines/a.ts', '1')
  expect(evaluate("isBuilt('code')")).toBe(false)
})

test('orrery runs the build only if it is current, or if the package has no source', () => {
  const orrery = () => runCommand(process.execPath, ['cli/orrery.js'], clone)
  buildCode()
  expect(orrery()).toContain('the build ran')
  write('machines/a.ts', '2')
  write('cli/main.ts', "console.log('the source ran')")
  expect(orrery()).toContain('the source ran')
  rmSync(join(clone, 'cli/main.ts'))
  expect(orrery()).toContain('the build ran')
})
