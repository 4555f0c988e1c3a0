/**
 * What `net.Socket` needs from a libuv stream. The class extends Node's `JSStream`, because the HTTP parser and http2
 * attach in C++, and only to a native stream.
 */
import type { Socket } from 'node:net'
import { setTimeout } from 'node:timers'
import { getBinding, getErrno } from '../internals.ts'
import { assume, queueIo } from '../kernel.ts'

interface JsStream {
  onread(): void
  readBuffer(bytes: Buffer): void
  emitEOF(): void
  finishWrite(request: object, status: number): void
  finishShutdown(request: object, status: number): void
}
interface WriteRequest {
  readonly writeStatus?: null
  oncomplete?(status: number): void
}
/** Later releases of Node 26 pass no request, and expect one back if the write has not completed. */
type WriteResult = number | WriteRequest
type StateField = 'kReadBytesOrError' | 'kBytesWritten' | 'kLastWriteWasAsync' | 'kLastWriteErr'

/** The size of the buffer into which libuv reads. */
const READ_BYTES = 65_536
/** The maximum of Linux's `tcp_wmem`. */
const SEND_BUFFER_BYTES = 4 * 2 ** 20

const { JSStream } = getBinding<{ JSStream: new () => JsStream }>('js_stream')
const streamWrap = getBinding<Record<StateField, number> & { streamBaseState: Int32Array }>('stream_wrap')

/** Node takes the details of a read or a write from an array that it shares with C++. */
function setState(field: StateField, value: number): void {
  streamWrap.streamBaseState[streamWrap[field]] = value
}

export abstract class StreamHandle extends JSStream {
  protected sentBytes = 0
  readonly writeQueueSize = 0
  /** Whether an HTTP/2 session uses the stream. It reads without a listener on the socket. */
  protected hasNativeWriter = false
  protected isClosed = false
  /** Data, and at last the code with which the stream ends, such as `EOF`. */
  readonly #unread: (Buffer | string)[] = []
  #isReading = false
  #hasReadEnd = false
  /** The bytes that were written since the peer was last heard from. */
  #unansweredBytes = 0

  /** Returns 0 or an error number, as do the methods that Node calls. */
  protected abstract send(bytes: Buffer): number
  protected abstract sendEnd(): void
  protected abstract updateReference(): void

  /** The counter of `JSStream` is read-only, and misses the writes from JavaScript. */
  get bytesWritten(): number {
    return this.sentBytes
  }

  protected get socket(): Socket {
    return Reflect.get(this as object, getBinding<{ owner_symbol: symbol }>('symbols').owner_symbol)
  }

  protected get isAwaitingData(): boolean {
    return this.#isReading && !this.#hasReadEnd && !this.isClosed
  }

  protected pushData(bytes: Buffer): void {
    this.#unansweredBytes = 0
    for (let offset = 0; offset < bytes.length; offset += READ_BYTES)
      this.#unread.push(bytes.subarray(offset, offset + READ_BYTES))
  }

  protected pushEnd(code: string): void {
    this.#unread.push(code)
  }

  protected readNext(): void {
    if (!this.isAwaitingData) return
    const next = this.#unread.shift()
    if (next === undefined) return
    if (this.#unread.length > 0) queueIo(() => this.readNext())
    if (typeof next !== 'string') return this.readBuffer(next)
    this.#hasReadEnd = true
    this.updateReference()
    if (next === 'EOF') return this.emitEOF()
    // `JSStream` has no method for an error, so the socket's callback is called directly.
    setState('kReadBytesOrError', getErrno(next))
    this.onread()
  }

  isClosing(): boolean {
    return this.isClosed
  }

  onreadstart(): number {
    this.#isReading = true
    if (this.#unread.length > 0) queueIo(() => this.readNext())
    this.updateReference()
    return 0
  }

  onreadstop(): number {
    this.#isReading = false
    this.updateReference()
    return 0
  }

  onshutdown(request: object): number {
    this.sendEnd()
    queueIo(() => this.finishShutdown(request, 0))
    return 0
  }

  /** A write from C++. */
  onwrite(request: object, buffers: Buffer[]): number {
    this.hasNativeWriter = true
    const status = this.send(Buffer.concat(buffers))
    queueIo(() => this.finishWrite(request, status))
    return 0
  }

  /** A write from JavaScript. Unlike that of `JSStream`, it completes at once unless the send buffer is full. */
  writeBuffer(request: WriteRequest | null, bytes: Uint8Array): WriteResult {
    const status = this.send(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength))
    this.#unansweredBytes += bytes.byteLength
    const isFull = status === 0 && this.#unansweredBytes >= SEND_BUFFER_BYTES
    setState('kBytesWritten', bytes.byteLength)
    if (request === null) setState('kLastWriteErr', 0)
    else setState('kLastWriteWasAsync', Number(isFull))
    if (!isFull) return status
    // The write takes time, so that a loop which writes until the buffer is full ends.
    assume('fills the send buffer of a socket')
    this.#unansweredBytes = 0
    const pending = request ?? { writeStatus: null }
    setTimeout(() => pending.oncomplete?.(0), 1)
    return request === null ? pending : 0
  }

  /** Unless all chunks are buffers, each is followed by its encoding. */
  writev(request: WriteRequest | null, chunks: (Buffer | string)[], areBuffers: boolean): WriteResult {
    const buffers: Buffer[] = []
    for (let i = 0; i < chunks.length; i += areBuffers ? 1 : 2) {
      const chunk = chunks[i] as Buffer | string
      buffers.push(typeof chunk === 'string' ? Buffer.from(chunk, chunks[i + 1] as BufferEncoding) : chunk)
    }
    return this.writeBuffer(request, Buffer.concat(buffers))
  }

  writeUtf8String(request: WriteRequest | null, text: string): WriteResult {
    return this.writeBuffer(request, Buffer.from(text, 'utf8'))
  }

  writeLatin1String(request: WriteRequest | null, text: string): WriteResult {
    return this.writeBuffer(request, Buffer.from(text, 'latin1'))
  }

  writeAsciiString(request: WriteRequest | null, text: string): WriteResult {
    return this.writeBuffer(request, Buffer.from(text, 'ascii'))
  }

  writeUcs2String(request: WriteRequest | null, text: string): WriteResult {
    return this.writeBuffer(request, Buffer.from(text, 'ucs2'))
  }
}
