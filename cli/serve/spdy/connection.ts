/**
 * The server side of SPDY/3.1, on its own connection or tunnelled through a WebSocket. Like the client's library
 * (moby/spdystream), it has no flow control.
 */
import { Duplex } from 'node:stream'
import { encodeUint32 } from './dictionary.ts'
import { SpdyHeaderReader, type SpdyHeaders, SpdyHeaderWriter } from './headers.ts'

const SYN_STREAM = 1
const SYN_REPLY = 2
const RST_STREAM = 3
const PING = 6
const VERSION = 0x8003
const FIN = 1
const FRAME_HEADER_BYTES = 8
const MAX_STREAMS = 10_000
const MAX_UNREAD_BYTES = 16 * 1_024 * 1_024

export type SpdyStreamListener = (headers: SpdyHeaders, stream: Duplex) => void

export class SpdyConnection {
  private readonly send: (frame: Buffer) => void
  private readonly onStream: SpdyStreamListener
  private readonly reader = new SpdyHeaderReader()
  private readonly writer = new SpdyHeaderWriter()
  private readonly streams = new Map<number, Duplex>()
  private unread = Buffer.alloc(0)
  /** A promise chain that keeps frames in order while headers are decompressed asynchronously. */
  private processing: Promise<void> = Promise.resolve()

  /** @param onStream Called for each stream that the client opens. */
  constructor(send: (frame: Buffer) => void, onStream: SpdyStreamListener) {
    this.send = send
    this.onStream = onStream
  }

  /**
   * Buffers incoming bytes. Resolves when all complete frames are handled, and rejects on a protocol error such as
   * invalid headers.
   */
  receive(bytes: Buffer): Promise<void> {
    this.unread = Buffer.concat([this.unread, bytes])
    while (
      this.unread.length >= FRAME_HEADER_BYTES &&
      this.unread.length >= FRAME_HEADER_BYTES + getPayloadLength(this.unread)
    ) {
      const frame = this.unread.subarray(0, FRAME_HEADER_BYTES + getPayloadLength(this.unread))
      this.unread = this.unread.subarray(frame.length)
      this.processing = this.processing.then(() => this.handleFrame(frame))
    }
    return this.processing
  }

  /** Destroys all streams after the connection has closed. */
  end(): void {
    for (const stream of this.streams.values()) stream.destroy()
    this.streams.clear()
  }

  private async handleFrame(frame: Buffer): Promise<void> {
    const body = frame.subarray(FRAME_HEADER_BYTES)
    if (frame.readUInt16BE(0) < 0x8000) return this.handleData(frame.readUInt32BE(0), body, hasFinFlag(frame))
    switch (frame.readUInt16BE(2)) {
      case SYN_STREAM:
        return this.open(body.readUInt32BE(0), await this.reader.read(body.subarray(10)), hasFinFlag(frame))
      case RST_STREAM:
        this.streams.get(body.readUInt32BE(0))?.destroy()
        return
      case PING:
        this.send(frame)
    }
  }

  private handleData(id: number, bytes: Buffer, isFinal: boolean): void {
    const stream = this.streams.get(id)
    if (stream === undefined) return
    if (stream.readableLength > MAX_UNREAD_BYTES) throw new Error(`SPDY stream ${id} has too much unread data`)
    if (bytes.length > 0) stream.push(bytes)
    if (isFinal) stream.push(null)
  }

  private async open(id: number, headers: SpdyHeaders, isFinal: boolean): Promise<void> {
    if (this.streams.has(id)) throw new Error(`SPDY stream ${id} is already open`)
    if (this.streams.size >= MAX_STREAMS) throw new Error('too many open SPDY streams')
    const stream = this.createStream(id)
    // Data after FIN, for example, destroys only this stream.
    stream.on('error', () => undefined)
    this.streams.set(id, stream)
    this.send(encodeControlFrame(SYN_REPLY, Buffer.concat([encodeUint32(id), await this.writer.encodeEmpty()])))
    this.onStream(headers, stream)
    if (isFinal) stream.push(null)
  }

  private createStream(id: number): Duplex {
    const sendData = (bytes: Buffer, flags: number, done: () => void): void => {
      this.send(Buffer.concat([encodeUint32(id), encodeUint32(flags * 2 ** 24 + bytes.length), bytes]))
      done()
    }
    return new Duplex({
      read: () => undefined,
      write: (chunk: Buffer, _, done) => sendData(chunk, 0, done),
      final: (done) => sendData(Buffer.alloc(0), FIN, done),
      destroy: (error, done) => {
        this.streams.delete(id)
        done(error)
      },
    })
  }
}

const getPayloadLength = (frame: Buffer): number => frame.readUIntBE(5, 3)
const hasFinFlag = (frame: Buffer): boolean => (frame.readUInt8(4) & FIN) === FIN

const encodeControlFrame = (type: number, body: Buffer): Buffer =>
  Buffer.concat([encodeUint32(VERSION * 2 ** 16 + type), encodeUint32(body.length), body])
