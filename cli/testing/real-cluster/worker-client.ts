/** The blocking end of the channel to the worker: calls, and the queue of events that arrive meanwhile. */

import { getErrorMessage } from '#actor-model/base/error-message'
import { RealClusterError } from '#runtime/cluster/real-connection/connection'
import { BlockingWorker } from '../../common/blocking-worker.ts'
import {
  readClock,
  type SessionCalls,
  type SessionOptions,
  type WorkerCommand,
  type WorkerEvent,
  type WorkerMessage,
} from './protocol.ts'

/** Every step of the worker has a shorter limit, so only a worker that has crashed reaches this one. */
const REPLY_TIMEOUT_MS = 180_000

export class WorkerClient {
  readonly events: { readonly event: WorkerEvent; readonly clockMs: number }[] = []
  private readonly worker: BlockingWorker<WorkerCommand, WorkerMessage>
  private readonly context: string
  private failure: RealClusterError | undefined
  private callCount = 0
  private isClosed = false

  constructor(options: SessionOptions) {
    this.context = options.context
    try {
      this.worker = new BlockingWorker('cli/testing/real-cluster/worker/main')
    } catch (error) {
      throw this.fail(getErrorMessage(error))
    }
    this.worker.send({ type: 'open', options })
  }

  call<Method extends keyof SessionCalls>(
    method: Method,
    ...args: Parameters<SessionCalls[Method]>
  ): ReturnType<SessionCalls[Method]> {
    if (method !== 'close') this.throwIfFailed()
    const id = ++this.callCount
    this.worker.send({ type: 'call', id, method, args })
    const deadlineMs = readClock() + REPLY_TIMEOUT_MS
    while (readClock() < deadlineMs) {
      const message = this.read(deadlineMs)
      if (message?.type === 'reply' && message.id === id) return message.value as ReturnType<SessionCalls[Method]>
      if (method !== 'close') this.throwIfFailed()
    }
    throw this.fail(
      `the thread that holds the connection to the cluster has not answered "${method}". Run the test again.`,
    )
  }

  /** Blocks until there is an event, or until `readClock()` reaches `deadlineMs`. */
  awaitEvent(deadlineMs: number): void {
    this.throwIfFailed()
    while (this.events.length === 0) {
      const message = this.read(deadlineMs)
      this.throwIfFailed()
      if (message === undefined && readClock() >= deadlineMs) return
    }
  }

  /** Makes every later use throw the returned error. */
  fail(message: string): RealClusterError {
    this.failure ??= new RealClusterError(`Context "${this.context}": ${message}`)
    return this.failure
  }

  /** Returns what could not be cleaned up. */
  close(): string[] {
    if (this.isClosed) return []
    this.isClosed = true
    this.fail('the test has ended, and its namespace is deleted. Use the cluster only inside the test.')
    try {
      return this.call('close')
    } catch {
      return [
        `The cleanup of the context "${this.context}" has not finished. The next run will list the namespaces that are left over.`,
      ]
    } finally {
      this.worker.terminate()
    }
  }

  private throwIfFailed(): void {
    if (this.failure !== undefined) throw this.failure
  }

  private read(deadlineMs: number): WorkerMessage | undefined {
    const message = this.worker.receive(deadlineMs - readClock())
    if (message?.type === 'event') this.events.push(message)
    if (message?.type === 'failure') this.fail(message.message)
    return message
  }
}
