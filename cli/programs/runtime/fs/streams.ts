/** `fs.ReadStream` and `fs.WriteStream`. */
import { Readable, Writable } from 'node:stream'
import { queueIo } from '../event-loop.ts'
import { closeSync, openSync, readSync, toOptions, writeSync } from './descriptors.ts'
import type { PathLike } from './storage.ts'

export type StreamOptions =
  | BufferEncoding
  | { fd: number; flags: string; start: number; end: number; autoClose: boolean; highWaterMark: number }
type Callback<T = undefined> = (error: Error | null, result?: T) => void

/** Performs an operation at once, and reports its outcome in the next poll phase, as Node's thread pool would. */
export function runAsync<T>(operation: () => T, callback: Callback<T>): void {
  try {
    const result = operation()
    queueIo(() => callback(null, result))
  } catch (error) {
    queueIo(() => callback(error as Error))
  }
}

/** Returns the stream options that open and close the file. */
function manageFile(path: PathLike, defaultFlags: string, options: StreamOptions | undefined) {
  const { fd, flags = defaultFlags, autoClose = true, highWaterMark = 65_536 } = toOptions(options)
  type FileStream = (Readable | Writable) & { fd?: number | undefined }
  return {
    highWaterMark,
    autoDestroy: autoClose,
    construct(this: FileStream, callback: Callback) {
      runAsync(
        () => fd ?? openSync(path, flags),
        (error, opened) => {
          Object.assign(this, { fd: opened, pending: false })
          callback(error)
          if (error === null && fd === undefined) for (const event of ['open', 'ready']) this.emit(event, opened)
        },
      )
    },
    destroy(this: FileStream, error: Error | null, callback: Callback) {
      runAsync(
        () => this.fd !== undefined && closeSync(this.fd),
        (closeError) => callback(error ?? closeError),
      )
    },
  }
}

export class ReadStream extends Readable {
  declare fd: number
  bytesRead = 0
  pending = true
  readonly path: PathLike
  private readonly start: number | undefined
  private readonly length: number

  constructor(path: PathLike, options?: StreamOptions) {
    const { encoding, start, end = Infinity } = toOptions(options)
    super({ ...manageFile(path, 'r', options), encoding })
    this.path = path
    this.start = start
    this.length = end + 1 - (start ?? 0)
  }

  override _read(size: number): void {
    const buffer = Buffer.alloc(Math.min(size, this.length - this.bytesRead))
    const position = this.start === undefined ? null : this.start + this.bytesRead
    runAsync(
      () => readSync(this.fd, buffer, { position }),
      (error, count = 0) => {
        this.bytesRead += count
        if (error === null) this.push(count === 0 ? null : buffer.subarray(0, count))
        else this.destroy(error)
      },
    )
  }

  close(callback: () => void = () => undefined): void {
    this.once('close', callback).destroy()
  }
}

export class WriteStream extends Writable {
  declare fd: number
  bytesWritten = 0
  pending = true
  readonly path: PathLike
  private readonly start: number | undefined

  constructor(path: PathLike, options?: StreamOptions) {
    const { encoding = 'utf8', start } = toOptions(options)
    super({ ...manageFile(path, 'w', options), defaultEncoding: encoding })
    this.path = path
    this.start = start
  }

  override _write(chunk: Buffer, _: unknown, callback: Callback): void {
    const position = this.start === undefined ? null : this.start + this.bytesWritten
    runAsync(() => void (this.bytesWritten += writeSync(this.fd, chunk, { position })), callback)
  }

  close(callback: () => void = () => undefined): void {
    this.once('close', callback).end()
  }
}
