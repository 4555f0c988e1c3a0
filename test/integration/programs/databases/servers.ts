/** Starts a database or its stand-in as a real process on loopback. */
import { type SpawnOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import { onTestFinished, vi } from 'vitest'
import { skipOnWindows } from '#test/support/prerequisites'

export const STAND_IN_FOLDER = 'docs/examples/programs/databases'

/** Returns a function that lists what the server has reported as not simulated, or warned of, since the last call. */
export async function startServer(command: string, args: readonly string[], options: SpawnOptions = {}) {
  skipOnWindows('the signal that stops a database')
  const child = spawn(command, args, options)
  const closed = once(child, 'close')
  onTestFinished(async () => {
    child.kill('SIGINT')
    await closed
  })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (data) => (output += data))
  await vi.waitUntil(() => /ready to accept/i.test(output) || child.exitCode !== null, { timeout: 100_000 })
  if (child.exitCode !== null) throw new Error(output.slice(-2000))
  return (): string[] => {
    const reports =
      output.match(/(?<=\[ORRERY_NOT_SIMULATED\] Warning: ).*|\[ORRERY_(WARNING|MAY_CAUSE_FAILURE)\].*/g) ?? []
    output = ''
    return reports
  }
}
