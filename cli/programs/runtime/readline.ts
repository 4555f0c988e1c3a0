/** `node:readline`, for reading the lines of a stream. A container has no terminal. */
import { EventEmitter, on } from 'node:events'
import { StringDecoder } from 'node:string_decoder'
import { withStandIns } from './unsupported.ts'

class Interface extends EventEmitter {
  closed = false
  readonly #input: NodeJS.ReadableStream
  readonly #decoder = new StringDecoder()
  #partialLine = ''

  constructor(options: NodeJS.ReadableStream | { input: NodeJS.ReadableStream }) {
    super()
    this.#input = 'input' in options ? options.input : options
    this.#input.on('data', this.#onData).on('end', this.#onEnd)
    this.#input.on('error', (error) => this.emit('error', error))
  }

  readonly #onData = (chunk: Buffer | string) => {
    // A final carriage return may be the first half of a line break.
    const lines = (this.#partialLine + this.#decoder.write(chunk)).split(/\r?\n|\r(?!$)/)
    this.#partialLine = lines.pop() ?? ''
    for (const line of lines) this.emit('line', line)
  }

  readonly #onEnd = () => {
    if (this.#partialLine !== '') this.emit('line', this.#partialLine.replace(/\r$/, ''))
    this.close()
  }

  pause(): this {
    this.#input.pause()
    return this
  }

  resume(): this {
    this.#input.resume()
    return this
  }

  close(): void {
    if (this.closed) return
    this.closed = true
    this.#input.pause().off('data', this.#onData).off('end', this.#onEnd)
    this.emit('close')
  }

  async *[Symbol.asyncIterator]() {
    for await (const [line] of on(this, 'line', { close: ['close'] })) yield line
  }
}

export const readline = withStandIns('readline', {
  Interface,
  createInterface: (options: NodeJS.ReadableStream) => new Interface(options),
})
