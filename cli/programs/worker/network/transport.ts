/**
 * Carries the bytes of a socket from one Node.js program of the user to another, as they are. http-transport.ts extends
 * this class for the peers that the simulator models, which understand only whole HTTP messages.
 *
 * Nothing is encrypted. In place of a TLS handshake, a "hello" is sent, which is one line with the protocols and the
 * server name.
 */
import { type Bytes, HELLO_PREFIX, type SocketId, type SocketMessage } from '#protocol/program'
import { emit } from '../kernel.ts'

/** The socket, as its transport sees it. */
export interface Receiver {
  onData(bytes: Bytes): void
  /** The transport answers by itself, so no message of the peer prompts the socket to read. */
  onLocalData(bytes: Bytes): void
  /** The next data is the response for `path`, whose empty body stands for one that the server cannot give. */
  onUnknownBody(path: string): void
  /** The peer will never answer, so the program must not be waiting for that. */
  onUnanswerable(): void
}

/** What the stand-in for a TLS handshake carries: the extensions ALPN and SNI. */
export interface Hello {
  readonly protocols: readonly string[]
  readonly servername?: string | undefined
}

export class Transport {
  protected readonly socket: SocketId
  protected readonly receiver: Receiver
  #onHello: ((hello: Hello | undefined) => void) | undefined

  constructor(socket: SocketId, receiver: Receiver) {
    this.socket = socket
    this.receiver = receiver
  }

  sendHello(hello: Hello): void {
    this.write(Buffer.from(`${HELLO_PREFIX}${JSON.stringify(hello)}\n`))
  }

  /** The callback gets undefined if the peer does not use TLS. */
  awaitHello(onHello: (hello: Hello | undefined) => void): void {
    this.#onHello = onHello
  }

  write(bytes: Buffer): void {
    emit({ type: 'socket.data', socket: this.socket, bytes: bytes.toString('latin1') })
  }

  end(): void {
    emit({ type: 'socket.end', socket: this.socket })
  }

  receive(message: SocketMessage): void {
    if (message.type !== 'socket.data') return
    const { bytes } = message
    const onHello = this.#onHello
    if (onHello === undefined) return this.receiver.onData(bytes)
    this.#onHello = undefined
    if (!bytes.startsWith(`${HELLO_PREFIX}{`)) return onHello(undefined)
    const lineEnd = bytes.indexOf('\n')
    this.receiver.onData(bytes.slice(lineEnd + 1))
    onHello(JSON.parse(bytes.slice(HELLO_PREFIX.length, lineEnd)))
  }
}
