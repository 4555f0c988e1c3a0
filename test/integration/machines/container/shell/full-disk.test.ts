/** What the shell's tools say and do on a full disk. */
import { spawnSync } from 'node:child_process'
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { createTextFile, DIRECTORY_ENTRY, emptyFileSystem } from '#machines/container/files'
import { createShellState, startExecProcess } from '#machines/container/shell/shell'
import { BUSYBOX, installApplets } from '#test/support/busybox'
import { skipOnWindows, skipUnlessInstalled } from '#test/support/prerequisites'

const NO_SPACE = 'No space left on device'

/** Runs a script in `/tmp`, which has the directory `d` and the files `old` and `out`. */
function runOnFullDisk(script: string, image = 'busybox') {
  const entries = emptyFileSystem.files
    .set('/tmp/d', DIRECTORY_ENTRY)
    .set('/dev/shm', DIRECTORY_ENTRY)
    .set('/tmp/old', createTextFile('a\n'))
    .set('/tmp/out', createTextFile(''))
  const files = { ...emptyFileSystem, files: entries }
  const container = { hostname: 'h', image, files, hasOtherPrograms: false, directory: '/tmp', now: 0 }
  const command = { argv: ['sh', '-c', script], variables: { A: 'b' }, directory: '/tmp' }
  const [, { finished }] = startExecProcess(createShellState({ ...container, isDiskFull: true }), 0, command)
  return `${finished[0]?.stdout}${finished[0]?.stderr}`
}

let applets: string | undefined
afterAll(() => applets && rmSync(applets, { recursive: true }))

test.for([
  ...['echo a', 'printf a', 'pwd', 'date', 'env', 'seq 3', 'yes', 'basename a', 'dirname a/b', 'expr 1 + 1', 'ls'],
  ...[
    'cat',
    'head',
    'tail',
    'grep a',
    'sed s/a/b/',
    'sort',
    'uniq',
    'wc',
    'cut -c1',
    'tr a b',
    'base64',
    'tee',
    'dd',
  ].map((filter) => `echo a | ${filter}`),
])('%s fails as in BusyBox', (command, context) => {
  // Every write to this device gives ENOSPC.
  skipOnWindows('/dev/full')
  skipUnlessInstalled(context, 'busybox with /dev/full', BUSYBOX !== undefined && existsSync('/dev/full'))
  applets ??= installApplets(BUSYBOX as string)
  const env = { PATH: join(applets, 'bin') }
  const real = spawnSync('sh', ['-c', `${command} > /dev/full; echo $?`], { env, cwd: applets, encoding: 'utf8' })
  expect(runOnFullDisk(`${command} > out; echo $?; cat out`)).toBe(real.stdout + real.stderr)
})

test.each([
  ['echo a > new', `sh: can't create new: ${NO_SPACE}`],
  ['touch new', `touch: new: ${NO_SPACE}`],
  ['mkdir new', `mkdir: can't create directory 'new': ${NO_SPACE}`],
  ['cp old new', `cp: can't create 'new': ${NO_SPACE}`],
  ['cp -r d new', `cp: can't create directory 'new': ${NO_SPACE}`],
  ['cp old out', `cp: write error: ${NO_SPACE}`],
  ['tee out < old > /dev/null', 'tee: out: I/O error'],
  ['dd if=old of=new', `dd: can't open 'new': ${NO_SPACE}`],
  ['sed -i s/a/b/ old', `sed: can't create temp file 'oldXXXXXX': ${NO_SPACE}`],
  ['tar cf out old', `tar: write error: ${NO_SPACE}`],
  ['tar c old | tar x -C d', `tar: can't open 'old': ${NO_SPACE}`],
  ['echo b >> old', `sh: write error: ${NO_SPACE}`],
])('%s fails, and stores nothing', (command, message) => {
  expect(runOnFullDisk(`${command}; echo $?; cat old out; ls . d`)).toBe(`1\na\n.:\nd\nold\nout\n\nd:\n${message}\n`)
})

test.each([
  ['a deletion', 'rm old; rmdir d; ls', 'out\n'],
  ['a rename', 'mv old d/new; mv d e; cat e/new', 'a\n'],
  ['a truncation', ': > old; wc -c < old', '0\n'],
  ['a change of attributes', 'touch old; chmod 600 old; mkdir -p d; echo ok', 'ok\n'],
  ['a write to shared memory', 'echo b > /dev/shm/f; cat /dev/shm/f', 'b\n'],
  ['a command whose stderr is lost', 'dd if=old 2>> out; echo ok', 'a\nok\n'],
])('%s succeeds', (_, script, output) => {
  expect(runOnFullDisk(`set -e; ${script}`)).toBe(output)
})

test('a redirection empties the file that it cannot fill', () => {
  expect(runOnFullDisk('echo b > old 2> /dev/null; wc -c < old')).toBe('0\n')
})

test("GNU's tools fail where those of BusyBox lose their output", () => {
  expect(runOnFullDisk('sed p old > out 2> /dev/null; echo $?', 'debian')).toBe('1\n')
})
