/** A blocking client for the relay thread, which holds the operator's process and sockets. */
import { getErrorMessage } from '#actor-model/base/error-message'
import { BlockingWorker } from '../../common/blocking-worker.ts'
import { InvalidInputError } from '../../common/errors.ts'
import type { RelayAddress, RelayCommand, RelayEvent } from './protocol.ts'

const REPLY_TIMEOUT_MS = 60_000

let shared: Relay | undefined

export class Relay {
  readonly address: RelayAddress
  private readonly worker: BlockingWorker<RelayCommand, RelayEvent>

  /** The relay that all runs on this thread share, since they never overlap. The relay ends with the thread. */
  static get shared(): Relay {
    shared ??= new Relay()
    return shared
  }

  private constructor() {
    try {
      this.worker = new BlockingWorker('cli/testing/operator/relay-thread')
    } catch (error) {
      throw new InvalidInputError(`the operator cannot be run: ${getErrorMessage(error)}`)
    }
    this.address = this.awaitEvent('listening', () => undefined)
  }

  /** False after a failure, which has ended the thread and the operator's process. */
  get isOpen(): boolean {
    return shared === this
  }

  send(command: RelayCommand): void {
    this.worker.send(command)
  }

  /** Returns the next event, or undefined if none arrives within `timeoutMs` of real time. */
  receive(timeoutMs = 0): RelayEvent | undefined {
    const event = this.worker.receive(timeoutMs)
    if (event?.type !== 'error') return event
    throw this.close(new InvalidInputError(`the operator cannot be run: ${event.message}`))
  }

  /** @param onOther Receives the events that arrive before the awaited one. */
  awaitEvent<T extends RelayEvent['type']>(
    type: T,
    onOther: (event: RelayEvent) => void,
  ): Extract<RelayEvent, { type: T }> {
    for (;;) {
      const deadlineMs = performance.now() + REPLY_TIMEOUT_MS
      let event: RelayEvent | undefined
      while (event === undefined && performance.now() < deadlineMs) event = this.receive(REPLY_TIMEOUT_MS)
      if (event === undefined) throw this.close(new Error(`the operator's relay thread has not sent "${type}"`))
      if (event.type === type) return event as Extract<RelayEvent, { type: T }>
      onOther(event)
    }
  }

  private close(cause: Error): Error {
    if (this.isOpen) shared = undefined
    this.worker.terminate()
    return cause
  }
}
