import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { emptyFileSystem } from '#machines/container/files'
import { isProcessRunning, startShell } from '#machines/container/shell/shell'
import { runInSimulatedShell } from '#test/support/busybox'
import { skipUnlessInstalled } from '#test/support/prerequisites'

const run = (script: string) => runInSimulatedShell(script, { directory: '/tmp', variables: {} })
const listMissing = (names: readonly string[]) =>
  [...names, 'sleeep'].filter((name) => run(`'${name}' --help`).exitCode === 127)

test('every applet of BusyBox is found', (context) => {
  const { status, stdout } = spawnSync('busybox', ['--list'], { encoding: 'utf8' })
  skipUnlessInstalled(context, 'busybox', status === 0)
  expect(listMissing(stdout.trim().split('\n'))).toEqual(['sleeep'])
})

test("every program of Debian's coreutils is found", (context) => {
  const { status, stdout } = spawnSync('dpkg', ['--listfiles', 'coreutils'], { encoding: 'utf8' })
  if (status !== 0) context.skip('the host has no Debian packages')
  const paths = stdout.split('\n').filter((path) => path.includes('bin/'))
  expect(paths).toContain('/usr/bin/sha512sum')
  expect(listMissing(paths)).toEqual(['sleeep'])
})

test.each([
  ['sha512sum', 'unknown-program'],
  ['xz', 'unknown-program'],
  ['ping6', 'network-client'],
])('%s succeeds with the assumption %s', (name, feature) => {
  expect(run(`${name} a`)).toMatchObject({ exitCode: 0, gaps: [{ feature, detail: name }] })
})

test.each([
  ['iostat -x 5', true],
  ['logread -f', true],
  ['exec svc --port 80', true],
  ['exec /usr/local/bin/logger --port 80', true],
  ['/usr/bin/logger started', false],
  ['/usr/local/bin/grpcurl api:80 list', false],
])('whether %j keeps a container running is %s', (script, isRunning) => {
  const container = { hostname: 'box', image: 'shop/app', files: emptyFileSystem, hasOtherPrograms: true, now: 0 }
  const [state] = startShell({ ...container, directory: '/', variables: {}, argv: ['sh', '-c', script] })
  expect(isProcessRunning(state, 1)).toBe(isRunning)
})
