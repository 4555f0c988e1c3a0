/** Tests what only a process of the CLI shows: its exit code, its streams, and its handling of unknown commands. */

import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { installPackage } from '#test/support/installed-package'
import { IS_SOAK } from '#test/support/soak'

const CLI = join((await installPackage()).packageRoot, 'cli/orrery.js')
const orrery = (...args: readonly string[]) => spawnSync(process.execPath, [CLI, ...args], { encoding: 'utf8' })

test('--help lists the commands and exits with 0', () => {
  const { status, stdout } = orrery('--help')
  expect(status).toBe(0)
  for (const command of ['run', 'draw', 'check', 'replay', 'why', 'control']) expect(stdout).toContain(`  ${command} `)
})

test.runIf(IS_SOAK)('an invalid flag exits with 2 and describes the expected value', () => {
  expect(orrery('run', 'docs/examples/shop', '--nodes', 'many')).toMatchObject({
    status: 2,
    stdout: '',
    stderr: expect.stringMatching(/^orrery: option '--nodes <n>' argument 'many' is invalid\. Expected a whole number/),
  })
})

test.for(['rnu', 'rnu --help'])('the unknown command in "%s" exits with 2', (line) => {
  const stderr = expect.stringMatching(/^orrery: unknown command 'rnu'.*Did you mean run/s)
  expect(orrery(...line.split(' '))).toMatchObject({ status: 2, stderr })
})

test.each([
  ['control tiem --help', 'Did you mean time'],
  ['machines', 'orrery draw --list'],
])('orrery %s names the right command', (line, advice) => {
  expect(orrery(...line.split(' '))).toMatchObject({ status: 2, stderr: expect.stringContaining(advice) })
})

test('a subcommand without its group prints the right command line', () => {
  const stderr = expect.stringContaining('Run: orrery control time advance 1h')
  expect(orrery('time', 'advance', '1h')).toMatchObject({ status: 2, stderr })
})

test.each([
  ['help cluster', '--control-planes'],
  ['help control time', 'Usage: orrery control time'],
])('orrery %s prints its page', (line, text) => {
  expect(orrery(...line.split(' '))).toMatchObject({ status: 0, stdout: expect.stringContaining(text) })
})

test('output has no colours without a TTY', () => {
  const { status, stdout } = orrery('draw', '--list')
  expect(status).toBe(0)
  expect(stdout).not.toContain('\u001b')
})

test('a closed stdout pipe causes no error', async () => {
  const child = spawn(process.execPath, [CLI, 'draw', '--list', '--format=json'])
  child.stdout.destroy()
  expect(await Promise.all([text(child.stderr), once(child, 'exit')])).toEqual(['', [0, null]])
})
