/** A thread that does asynchronous I/O for a synchronous test, whose own thread blocks until there is a message. */
import { join } from 'node:path'
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker, workerData } from 'node:worker_threads'
import { PACKAGE_ROOT } from './package-root.ts'

interface WorkerData {
  readonly entry: string
  readonly port: MessagePort
  /** Counts the worker's messages, so that its parent can block until there is another. */
  readonly sentCount: Int32Array
}

export class BlockingWorker<Command, Message> {
  private readonly worker: Worker
  private readonly port: MessagePort
  private readonly sentCount = new Int32Array(new SharedArrayBuffer(4))
  private receivedCount = 0

  /** @param entry An entry of cli/dev/build.js, such as `cli/operator/relay-thread`. */
  constructor(entry: string) {
    const { port1, port2 } = new MessageChannel()
    const file = import.meta.url.endsWith('.ts') ? 'cli/worker-from-source.js' : `dist/${entry}.js`
    this.worker = new Worker(join(PACKAGE_ROOT, file), {
      workerData: { entry, port: port2, sentCount: this.sentCount } satisfies WorkerData,
      transferList: [port2],
      execArgv: [],
    })
    this.worker.unref()
    this.port = port1
  }

  send(command: Command): void {
    this.port.postMessage(command, [])
  }

  /** Returns the next message, or undefined if none arrives within `timeoutMs` of real time. It may return early. */
  receive(timeoutMs: number): Message | undefined {
    if (timeoutMs > 0) Atomics.wait(this.sentCount, 0, this.receivedCount, timeoutMs)
    if (Atomics.load(this.sentCount, 0) === this.receivedCount) return undefined
    this.receivedCount++
    return receiveMessageOnPort(this.port)?.message as Message
  }

  terminate(): void {
    void this.worker.terminate()
  }
}

/** Returns the worker's end of the channel. */
export function connectToParent<Command, Message>() {
  const { port, sentCount } = workerData as WorkerData
  return {
    onCommand: (listener: (command: Command) => void): void => void port.on('message', listener),
    send(message: Message): void {
      port.postMessage(message, [])
      Atomics.add(sentCount, 0, 1)
      Atomics.notify(sentCount, 0)
    },
  }
}
