/** `node:stream/web`, and its bridges to `node:stream`. The host's streams would use the host's promises. */
import { finished, Readable, Writable } from 'node:stream'
import * as standard from 'web-streams-polyfill'

const { ReadableStream, TransformStream, WritableStream } = standard

type Internals = { readonly _disturbed: boolean; readonly _state: string }

// Node's `isDisturbed`, `isErrored` and `isReadable` ask a web stream through these symbols.
const STATUS_GETTERS = {
  disturbed: (stream: Internals) => stream._disturbed,
  errored: (stream: Internals) => stream._state === 'errored',
  readable: (stream: Internals) => stream._state === 'readable',
}
for (const [name, read] of Object.entries(STATUS_GETTERS)) {
  Object.defineProperty(ReadableStream.prototype, Symbol.for(`nodejs.stream.${name}`), {
    get() {
      return read(this)
    },
  })
}

class TextEncoderStream extends TransformStream<string, Uint8Array> {
  constructor() {
    super({ transform: (text, output) => output.enqueue(new TextEncoder().encode(text)) })
  }
}

class TextDecoderStream extends TransformStream<Uint8Array, string> {
  constructor(encoding?: string) {
    const decoder = new TextDecoder(encoding)
    const forward = (text: string, output: { enqueue(text: string): void }): void => void (text && output.enqueue(text))
    super({
      transform: (bytes, output) => forward(decoder.decode(bytes, { stream: true }), output),
      flush: (output) => forward(decoder.decode(), output),
    })
  }
}

export const webStreams = { ...standard, TextEncoderStream, TextDecoderStream }

export function convertReadableToWeb(
  source: Readable,
  convertError = (error: Error): unknown => error,
): standard.ReadableStream {
  let isCancelled = false
  return new ReadableStream({
    start(output) {
      source.on(
        'data',
        (chunk) => isCancelled || output.enqueue(Buffer.isBuffer(chunk) ? new Uint8Array(chunk) : chunk),
      )
      finished(
        source,
        { writable: false },
        (error) => isCancelled || (error ? output.error(convertError(error)) : output.close()),
      )
    },
    cancel(reason) {
      isCancelled = true
      source.destroy(reason)
    },
  })
}

export const convertReadableFromWeb = (source: standard.ReadableStream, options?: object): Readable =>
  Readable.from(source, { objectMode: false, ...options })

export const convertWritableToWeb = (target: Writable): standard.WritableStream =>
  new WritableStream({
    write: (chunk) =>
      new Promise((resolve, reject) => target.write(chunk, (error) => (error ? reject(error) : resolve()))),
    close: () => new Promise((resolve) => target.end(resolve)),
    abort: (reason) => void target.destroy(reason),
  })

export function convertWritableFromWeb(target: standard.WritableStream): Writable {
  const writer = target.getWriter()
  return new Writable({
    write: (chunk, _encoding, done) => void writer.write(chunk).then(() => done(), done),
    final: (done) => void writer.close().then(() => done(), done),
  })
}
