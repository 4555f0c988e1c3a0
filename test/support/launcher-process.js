/** The process behind `createLauncher`. It runs the command in each message, and answers with the result. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { constants } from 'node:os'
import { text } from 'node:stream/consumers'

async function run(command, args, options) {
  const stdio = ['ignore', 'pipe', 'pipe']
  const child = spawn(command, args, { ...options, stdio, detached: true, killSignal: 'SIGKILL' })
  const streams = Promise.all([text(child.stdout), text(child.stderr)])
  const [code, signal] = await once(child, 'exit')
  try {
    process.kill(-child.pid, 'SIGKILL')
  } catch {
    // The command has left no background job.
  }
  const [stdout, stderr] = await streams
  return { stdout, stderr, exitCode: code ?? 128 + constants.signals[signal] }
}

process.on('message', async ({ command, args, options }) => {
  try {
    process.send({ result: await run(command, args, options) })
  } catch (error) {
    process.send({ error: String(error) })
  }
})
