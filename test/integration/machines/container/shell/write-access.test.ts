/** What the shell's tools say and do if a user other than root writes to a directory of root's. */
import { spawnSync } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { createTextFile, DIRECTORY_ENTRY, emptyFileSystem } from '#machines/container/files'
import { createShellState, startExecProcess } from '#machines/container/shell/shell'
import { BUSYBOX, installApplets } from '#test/support/busybox'
import { skipOnWindows, skipUnlessInstalled } from '#test/support/prerequisites'

const USER = 1_234

let applets: string | undefined
afterAll(() => applets && rmSync(applets, { recursive: true }))

/** Runs a script in a folder that stands for the image's root directory. */
function runInBusyBox(script: string): string {
  applets ??= installApplets(BUSYBOX as string)
  const root = mkdtempSync(join(applets, 'root-'))
  for (const name of ['tmp', 'etc', 'etc/d']) mkdirSync(join(root, name))
  writeFileSync(join(root, 'etc/f'), 'a\n')
  for (const path of [applets, root]) chmodSync(path, 0o755)
  chmodSync(join(root, 'tmp'), 0o1777)
  const env = { PATH: join(applets, 'bin') }
  return spawnSync('sh', ['-c', script], { env, cwd: root, uid: USER, gid: USER, encoding: 'utf8' }).stdout
}

function simulate(script: string): string | undefined {
  const entries = emptyFileSystem.files
    .set('/tmp', DIRECTORY_ENTRY)
    .set('/etc/d', DIRECTORY_ENTRY)
    .set('/etc/f', createTextFile('a\n'))
  const files = { ...emptyFileSystem, files: entries }
  const container = { hostname: 'h', image: 'busybox', files, hasOtherPrograms: false, directory: '/', now: 0 }
  const state = createShellState({ ...container, settings: { user: USER } })
  const [, output] = startExecProcess(state, 0, { argv: ['sh', '-c', script], variables: {}, directory: '/' })
  expect(output.assumptions).toEqual([])
  return output.finished[0]?.stdout
}

/** Compares the exit code, the reason at the end of the error message, and the files afterwards. */
test.for([
  'echo b > etc/new',
  'echo b >> etc/f',
  'echo b > missing/new',
  'echo b | tee etc/new',
  'touch new',
  'touch etc/f',
  'mkdir etc/new',
  'mkdir -p etc/d',
  'mkdir -p new/a',
  'cp etc/f etc/new',
  'cp -r etc tmp/e && echo b > tmp/e/d/f && chmod 700 tmp/e && mv tmp/e/f tmp/new && rm -r tmp/e',
  'mv etc/f tmp/new',
  'echo b > tmp/g; mv tmp/g etc/f',
  'rm -f etc/f',
  'rm -f etc/new',
  'rmdir etc/d',
  'rmdir tmp',
  'chmod 777 etc/f',
  'chmod 777 tmp',
  'sed -i s/a/b/ etc/f',
  'dd if=etc/f of=etc/new',
  'echo b > tmp/new; tar c -C tmp new | tar x -C etc',
  'test -w etc',
  'test -w tmp',
])('%s', (command, context) => {
  skipOnWindows('users')
  skipUnlessInstalled(context, 'busybox', BUSYBOX !== undefined)
  context.skip(process.getuid?.() !== 0, 'only root can start a process as another user')
  const script = `{ ${command}; echo $?; } 2>&1 | sed 's/.*: //'; cat etc/f; for f in etc/new tmp/new; do test -e $f; echo $?; done`
  expect(simulate(script)).toBe(runInBusyBox(script))
})
