/** Runs a command whose processes cannot outlive this thread, however the thread ends. */
import { type ChildProcess, type StdioOptions, spawn as spawnChild } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import type { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { tryCall } from '#actor-model/base/try-call'

/** A line for the platform's shell, or a program with its arguments, which no shell interprets. */
type Command = string | readonly string[]

/**
 * Runs the command, and kills its processes when a pipe is closed. A terminated thread and a killed process run no
 * exit handlers, but their pipes are always closed.
 */
interface Supervisor {
  readonly program: string
  toArguments(command: Command): readonly string[]
  readonly stdio: StdioOptions
  /** How long to wait for the output to end after `kill`. A process that has escaped may keep the pipes open. */
  readonly drainLimitMs: number
  kill(child: ChildProcess): void
}

const POSIX_SUPERVISOR: Supervisor = {
  program: '/bin/sh',
  toArguments(command) {
    const argv = typeof command === 'string' ? ['sh', '-c', command] : command
    return ['-c', '(read -r _ <&3; kill -s KILL 0) >/dev/null 2>&1 & exec "$@" 3<&-', 'sh', ...argv]
  },
  stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
  drainLimitMs: 500,
  kill: ({ pid }) => pid !== undefined && process.kill(-pid, 'SIGKILL'),
}

/** Windows has no process groups. `taskkill /T` finds the descendants of the child, for as long as that is alive. */
const WINDOWS_SUPERVISOR_SCRIPT = `
const { spawn, spawnSync } = require('node:child_process')
const command = JSON.parse(process.argv[1])
const [program, ...args] = [command].flat()
const shell = typeof command === 'string'
const child = spawn(program, args, { shell, windowsHide: true, stdio: ['ignore', 'inherit', 'inherit'] })
child.on('exit', (code) => process.exit(code ?? 1))
process.stdin.resume().on('close', () => {
  spawnSync('taskkill', ['/T', '/F', '/PID', String(child.pid)], { windowsHide: true })
})`

const WINDOWS_SUPERVISOR: Supervisor = {
  program: process.execPath,
  toArguments: (command) => [
    '--input-type=commonjs',
    '--eval',
    WINDOWS_SUPERVISOR_SCRIPT,
    '--',
    JSON.stringify(command),
  ],
  stdio: 'pipe',
  drainLimitMs: 10_000,
  kill: ({ stdin }) => stdin?.destroy(),
}

const MAX_LINE_LENGTH = 2_000

export interface ProcessListener {
  /** Receives the lines of both streams. Long lines are cut. */
  onLines?(lines: readonly string[]): void
  /** Receives the output unchanged. */
  onOutput?(stream: 'stdout' | 'stderr', text: string): void
  /** Called after the last lines, unless the process was killed by `kill`. */
  onExit(code: number | null, signal: string | null): void
}

export class ProcessGroup {
  private readonly supervisor: Supervisor
  private readonly child: ChildProcess
  private readonly closed: Promise<unknown>
  private ended: Promise<unknown> | undefined
  private isKilled = false

  constructor(command: Command, env: NodeJS.ProcessEnv, listener: ProcessListener, platform = process.platform) {
    this.supervisor = platform === 'win32' ? WINDOWS_SUPERVISOR : POSIX_SUPERVISOR
    const { program, toArguments, stdio } = this.supervisor
    const child = spawnChild(program, toArguments(command), { env, stdio, detached: true, windowsHide: true })
    this.child = child
    this.closed = once(child, 'close')
    for (const name of ['stdout', 'stderr'] as const) {
      const stream = (child[name] as Readable).setEncoding('utf8')
      stream.on('data', (text: string) => listener.onOutput?.(name, text))
      if (listener.onLines !== undefined) readLines(stream, listener.onLines)
    }
    child.once('exit', async (code, signal) => {
      await this.end()
      if (!this.isKilled) listener.onExit(code, signal)
    })
  }

  /** Whether any thread of the processes is running, or waiting for a CPU or disk. Always false without /proc. */
  get isRunning(): boolean {
    return this.child.pid !== undefined && hasRunnableThread(String(this.child.pid))
  }

  /** Resolves when the processes are gone, and their ports are free. */
  async kill(): Promise<void> {
    this.isKilled = true
    await this.end()
  }

  private end(): Promise<unknown> {
    this.ended ??= this.killAndDrain()
    return this.ended
  }

  private async killAndDrain(): Promise<void> {
    const { child, supervisor } = this
    try {
      supervisor.kill(child)
    } catch {
      // The group has no process left.
    }
    await Promise.race([this.closed, sleep(supervisor.drainLimitMs, undefined, { ref: false })])
    for (const stream of child.stdio) stream?.destroy()
    await this.closed
  }
}

function readLines(stream: Readable, onLines: (lines: readonly string[]) => void): void {
  let partial = ''
  stream.on('data', (text: string) => {
    const lines = (partial + text).split(/\r?\n/).map((line) => line.slice(0, MAX_LINE_LENGTH))
    partial = lines.pop() ?? ''
    if (lines.length > 0) onLines(lines)
  })
  stream.on('end', () => partial === '' || onLines([partial]))
}

/** A read throws when a thread exits while its /proc files are being read. */
function hasRunnableThread(pid: string): boolean {
  const isFound = tryCall(() =>
    readdirSync(`/proc/${pid}/task`).some((thread) => {
      const read = (file: string): string => readFileSync(`/proc/${pid}/task/${thread}/${file}`, 'utf8')
      // In /proc's stat file, the state follows the command name, which is in parentheses and may itself contain some.
      const isRunnable = () => /\) [RD] [^)]*$/.test(read('stat'))
      return tryCall(isRunnable) || tryCall(() => (read('children').match(/\d+/g) ?? []).some(hasRunnableThread))
    }),
  )
  return isFound === true
}

const REMOVE_DIRECTORY_SCRIPT = `
process.stdin.resume().on('close', () => {
  require('node:fs').rmSync(process.argv[1], { recursive: true, force: true, maxRetries: 10 })
})`

/** A shell waits at a fraction of the cost of Node.js, which it starts only if the directory has been created. */
const AWAIT_EXIT_SCRIPT = 'read -r _; [ -e "$0" ] && exec "$@"'

/** Removes a directory when this thread ends, however it ends. */
export function removeOnExit(directory: string): void {
  const shell = POSIX_SUPERVISOR.program
  const waiter = existsSync(shell) ? [shell, '-c', AWAIT_EXIT_SCRIPT, directory] : []
  const [program, ...args] = [...waiter, process.execPath, '--eval', REMOVE_DIRECTORY_SCRIPT, directory]
  const remover = spawnChild(program, args, {
    env: {},
    windowsHide: true,
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  // The remover waits for this thread, which therefore must not wait for it.
  remover.unref()
}
