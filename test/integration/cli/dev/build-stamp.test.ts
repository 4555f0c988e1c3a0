/** Runs copies of the install and build helpers in a small clone, because they work on the clone that contains them. */
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { createTempDirectory } from '#test/support/cli'
import { runCommand } from '#test/support/installed-package'
import { skipOnWindows } from '#test/support/prerequisites'

const directory = createTempDirectory()
let clone = ''

function write(path: string, content: string | object): void {
  mkdirSync(dirname(join(clone, path)), { recursive: true })
  writeFileSync(join(clone, path), typeof content === 'string' ? content : JSON.stringify(content))
}

const writeLock = (path: string, versions: Record<string, string>): void =>
  write(path, {
    packages: Object.fromEntries(
      Object.entries(versions).map(([name, version]) => [`node_modules/${name}`, { version }]),
    ),
  })

function evaluate(expression: string): unknown {
  const script = `import { buildIfOutdated, isBuilt } from './cli/dev/build-stamp.js'
    import { install, isInstalled } from './cli/dev/install.js'
    console.log(JSON.stringify(${expression} ?? null))`
  return JSON.parse(runCommand(process.execPath, ['--input-type=module', '-e', script], clone))
}

const buildCode = () => evaluate("await buildIfOutdated('code', () => {})")

beforeEach(() => {
  clone = mkdtempSync(join(directory, 'clone-'))
  for (const file of ['cli/orrery.js', 'cli/dev/install.js', 'cli/dev/build-stamp.js']) cpSync(file, join(clone, file))
  write('package.json', { type: 'module', dependencies: { a: '1' }, devDependencies: { b: '1' }, peerDependencies: {} })
  writeLock('package-lock.json', { a: '1', b: '1', indirect: '1' })
  for (const file of ['tsconfig.json', 'tsconfig.build.json', 'cli/main.ts', 'machines/a.ts', 'runtime/a.ts'])
    write(file, '1')
  write('dist/cli/main.js', "console.log('the build ran')")
})

test.each([
  ['a whole installation', { a: '1', b: '1', indirect: '1' }, [true, true]],
  ['a partial installation', { a: '1', indirect: '1' }, [true, false]],
  ['an installation from an older lock file', { a: '1', b: '1', indirect: '0' }, [false, false]],
  ['an unfinished installation', undefined, [false, false]],
])('%s is recognized', (_name, versions, expected) => {
  if (versions !== undefined) writeLock('node_modules/.package-lock.json', versions)
  expect(evaluate("[isInstalled(['a']), isInstalled()]")).toEqual(expected)
})

test('an installation by pnpm is kept if it has the packages', () => {
  for (const file of ['.modules.yaml', 'a/package.json']) write(`node_modules/${file}`, '')
  expect(evaluate("[isInstalled(['a']), isInstalled()]")).toEqual([true, false])
})

test('a linked package is kept', () => {
  write('node_modules/.package-lock.json', { packages: { 'node_modules/a': { link: true } } })
  expect(evaluate("isInstalled(['a'])")).toBe(true)
})

test("a job installs its own packages and keeps another job's, but no others", () => {
  skipOnWindows('executable scripts')
  write('package.json', {
    type: 'module',
    dependencies: { a: '1', b: '1', c: '1' },
    devDependencies: {},
    peerDependencies: {},
  })
  for (const file of ['.npmrc', 'node_modules/a/package.json']) write(file, '')
  write('bin/npm', '#!/bin/sh\nmkdir -p node_modules && cp package.json node_modules/requested.json\n')
  chmodSync(join(clone, 'bin/npm'), 0o755)
  vi.stubEnv('PATH', join(clone, 'bin') + delimiter + process.env['PATH'])
  onTestFinished(() => void vi.unstubAllEnvs())
  evaluate("install(['b'])")
  const requested = JSON.parse(readFileSync(join(clone, 'node_modules/requested.json'), 'utf8'))
  expect(requested.dependencies).toEqual({ a: '1', b: '1' })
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
  expect(orrery).toThrow("Cannot find package 'tsx'")
  rmSync(join(clone, 'cli/main.ts'))
  expect(orrery()).toContain('the build ran')
})
