/**
 * Starts commands from a small process. The cost of starting one grows with the memory of its parent, and a test worker
 * has over a gigabyte, which matters for a table of hundreds of commands.
 */
import { type ChildProcess, fork, type SpawnOptions } from 'node:child_process'
import { once } from 'node:events'
import { afterAll } from 'vitest'

export type Launcher = (
  command: string,
  args: readonly string[],
  options: Pick<SpawnOptions, 'cwd' | 'env' | 'timeout'>,
) => Promise<{ readonly stdout: string; readonly stderr: string; readonly exitCode: number }>

/**
 * Returns a function that runs one command at a time, without input, and then kills the command's background jobs. The
 * function works until the current suite ends.
 */
export function createLauncher(): Launcher {
  let child: ChildProcess | undefined
  afterAll(async () => {
    if (child?.kill()) await once(child, 'exit')
  })
  return async (command, args, options) => {
    child ??= fork(new URL('launcher-process.js', import.meta.url), { execArgv: [] })
    child.send({ command, args, options })
    const [{ result, error }] = await once(child, 'message')
    if (error !== undefined) throw new Error(error)
    return result
  }
}
