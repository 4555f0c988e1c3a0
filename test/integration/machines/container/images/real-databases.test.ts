/** Compares what the catalogue of images says of PostgreSQL and Redis with the real servers. */
import { spawnSync } from 'node:child_process'
import { chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, type TestContext, test } from 'vitest'
import { skipUnlessInstalled } from '#test/support/prerequisites'
import { canIsolate, toUnshareArguments } from '#test/support/real-kubernetes'
import { SERVER_PORT_CASES } from '#test/support/server-ports'

const NOBODY = 65_534

/** Runs PostgreSQL on a directory of version 9.6, so that it never gets as far as opening a port. */
function runPostgres(context: TestContext, args: readonly string[], variables: object = {}) {
  skipUnlessInstalled(context, 'postgres', spawnSync('postgres', ['-V']).status === 0)
  const folder = mkdtempSync(join(tmpdir(), 'orrery-postgres-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  writeFileSync(join(folder, 'postgresql.conf'), "log_line_prefix = ''\n")
  writeFileSync(join(folder, 'PG_VERSION'), '9.6\n')
  // PostgreSQL refuses to run as root.
  const user = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : undefined
  if (user !== undefined) chownSync(folder, user.uid, user.gid)
  const env = { PATH: process.env['PATH'], ...variables }
  return spawnSync('postgres', [...args, '-D', folder], { ...user, cwd: folder, env, encoding: 'utf8' })
}

function findRedisPort(context: TestContext, args: readonly string[]): number {
  skipUnlessInstalled(context, 'redis-server', spawnSync('redis-server', ['-v']).status === 0)
  if (!canIsolate()) context.skip('unshare cannot create a network namespace')
  // The server ends with its PID namespace.
  const script = `"$@" >/dev/null & until grep ' 0A ' /proc/net/tcp; do sleep 0.05; done`
  const command = ['unshare', '--pid', '--fork', 'sh', '-c', script, 'sh', 'redis-server', ...args]
  const { stdout } = spawnSync('unshare', toUnshareArguments(command), { encoding: 'utf8', timeout: 20_000 })
  return Number.parseInt(/:(\w{4}) 0+:0000 0A /.exec(stdout)?.[1] ?? '', 16)
}

test.for(SERVER_PORT_CASES)('the real %s with %j and %j has the port %i', ([image, args, variables, port], context) => {
  if (image === 'redis') expect(findRedisPort(context, args)).toBe(port)
  else expect(runPostgres(context, ['-C', 'port', ...args], variables).stdout).toBe(`${port}\n`)
})

test('the real PostgreSQL exits with 1 on the data of another major version', (context) => {
  const { status, stderr } = runPostgres(context, [])
  expect(status).toBe(1)
  expect(stderr).toContain(
    'FATAL:  database files are incompatible with server\nDETAIL:  The data directory was initialized by PostgreSQL version 9.6, which is not compatible with this version ',
  )
})
