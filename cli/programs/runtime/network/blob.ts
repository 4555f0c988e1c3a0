/** `Blob` and `File`. Those of the host return the host's promises and streams. */
import { ReadableStream } from 'web-streams-polyfill'

interface BlobOptions {
  readonly type?: string
  readonly lastModified?: number
}

export class Blob {
  readonly type: string
  readonly #content: Buffer

  constructor(parts: Iterable<unknown> = [], options: BlobOptions = {}) {
    const toBuffer = (part: unknown): Buffer => {
      if (part instanceof Blob) return part.#content
      if (ArrayBuffer.isView(part)) return Buffer.from(part.buffer, part.byteOffset, part.byteLength)
      return part instanceof ArrayBuffer ? Buffer.from(part) : Buffer.from(String(part))
    }
    this.#content = Buffer.concat(Array.from(parts, toBuffer))
    this.type = (options.type ?? '').toLowerCase()
  }

  get size(): number {
    return this.#content.length
  }

  get [Symbol.toStringTag](): string {
    return this instanceof File ? 'File' : 'Blob'
  }

  slice(start?: number, end?: number, type = ''): Blob {
    return new Blob([this.#content.subarray(start, end)], { type })
  }

  bytes(): Promise<Uint8Array> {
    return Promise.resolve(new Uint8Array(this.#content))
  }

  arrayBuffer(): Promise<ArrayBufferLike> {
    return this.bytes().then(({ buffer }) => buffer)
  }

  text(): Promise<string> {
    return Promise.resolve(this.#content.toString())
  }

  stream(): ReadableStream<Uint8Array> {
    return ReadableStream.from(this.size > 0 ? [new Uint8Array(this.#content)] : [])
  }
}

export class File extends Blob {
  readonly name: string
  readonly lastModified: number

  constructor(parts: Iterable<unknown>, name: string, options: BlobOptions = {}) {
    super(parts, options)
    this.name = String(name)
    this.lastModified = options.lastModified ?? Date.now()
  }
}
