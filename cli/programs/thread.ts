/**
 * The simulation's side of the worker thread that runs one process of the user's Node.js program. The two threads take
 * turns, which keeps a run deterministic. `handle` passes one input, such as a signal or bytes for a socket, and blocks
 * until the program is idle again. Meanwhile it answers the program's calls for files and compiled TypeScript. It
 * returns the program's effects, such as output and bytes to send.
 */
import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads'
import { LimitExceededError } from '#actor-model/options/usage-error'
import type { ProgramEffect, ProgramInput, ProgramInstance, ProgramSource, ProgramSystem } from '#protocol/program'
import { type Compiler, type InputMessage, TURN, type WorkerData, type WorkerMessage } from './messages.ts'
import { ThreadPool } from './thread-pool.ts'

export interface ThreadOptions {
  readonly name: string
  readonly source: ProgramSource
  readonly workerFile: string
  readonly compiler?: Compiler | undefined
  /** The limit in real time for one input. */
  readonly timeoutMs?: number
}

const DEFAULT_TIMEOUT_MS = 60_000
const LIVENESS_INTERVAL_MS = 200

/** Unlike the other clocks, this one is not replaced by a test runner's fake timers. */
const getRealTimeMs = (): number => process.uptime() * 1000

const pool = new ThreadPool()

export class ProgramThread implements ProgramInstance {
  isDisposed = false
  private readonly options: ThreadOptions
  private readonly turn = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
  private readonly channel = new MessageChannel()
  /** The event `exit` cannot arrive while the simulation blocks. A thread's ports close with it, which shows at once. */
  private readonly lifeline = new MessageChannel()
  private readonly worker: Worker

  constructor(options: ThreadOptions) {
    this.options = options
    const workerData: WorkerData = {
      source: options.source,
      hasCompiler: options.compiler !== undefined,
      turn: this.turn,
      port: this.channel.port2,
      lifeline: this.lifeline.port2,
    }
    this.worker = new Worker(options.workerFile, {
      execArgv: ['--expose-internals'],
      env: {},
      // Otherwise the host's event loop asks the thread for output whenever it turns.
      stdout: true,
      stderr: true,
      workerData,
      transferList: [workerData.port, workerData.lifeline],
    })
    // `exchange` has reported the death by the time that this event arrives.
    this.worker.on('error', () => {})
    this.worker.unref()
  }

  /** @throws {LimitExceededError} When the thread hangs or dies. */
  handle(input: ProgramInput, { clusterId, monotonicMs, wallClockMs, files }: ProgramSystem): readonly ProgramEffect[] {
    pool.use(this, clusterId)
    const deadlineMs = getRealTimeMs() + this.timeoutMs
    const services = { files, compiler: this.options.compiler }
    let message = this.exchange({ input, monotonicMs, wallClockMs } satisfies InputMessage, deadlineMs)
    while (message.type !== 'effects') {
      if (message.type === 'failure') this.fail(`could not be run on Node.js ${process.version}: ${message.message}`)
      const method = Reflect.get(services[message.type] ?? {}, message.method)
      message = this.exchange(method(...message.args), deadlineMs)
    }
    if (message.effects.at(-1)?.type === 'exit') this.dispose()
    return message.effects
  }

  dispose(): void {
    this.isDisposed = true
    pool.remove(this)
    // A waiting thread ends itself, because `terminate` creates a promise, which a scenario must not.
    const isRunning = Atomics.exchange(this.turn, 0, TURN.disposed) === TURN.program
    Atomics.notify(this.turn, 0)
    if (isRunning) void this.worker.terminate()
  }

  private get timeoutMs(): number {
    return this.options.timeoutMs ?? DEFAULT_TIMEOUT_MS
  }

  private exchange(message: unknown, deadlineMs: number): WorkerMessage {
    this.channel.port1.postMessage(message)
    Atomics.store(this.turn, 0, TURN.program)
    Atomics.notify(this.turn, 0)
    do {
      if (getRealTimeMs() > deadlineMs)
        this.fail(
          `has not become idle within ${this.timeoutMs / 1000} s of real time. Look for an endless loop, or a native addon that waits for real I/O`,
        )
      const isSilent = Atomics.wait(this.turn, 0, TURN.program, LIVENESS_INTERVAL_MS) === 'timed-out'
      if (isSilent && !this.isAlive()) this.fail('has lost its thread, which may have run out of memory')
    } while (Atomics.load(this.turn, 0) === TURN.program)
    return receiveMessageOnPort(this.channel.port1)?.message
  }

  private isAlive(): boolean {
    // Reading processes the notice that the other end has closed, after which posting no longer returns true.
    receiveMessageOnPort(this.lifeline.port1)
    const wasDelivered: unknown = this.lifeline.port1.postMessage(undefined)
    return wasDelivered === true
  }

  private fail(problem: string): never {
    this.dispose()
    throw new LimitExceededError(`the program ${this.options.name} ${problem}`)
  }
}
