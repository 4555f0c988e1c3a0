/** Compression without the thread pool: each write runs in its synchronous form, in the next poll phase. */
import { getBinding, type Method, replace, wrap } from './internals.ts'
import { queueIo } from './kernel.ts'

interface CompressionHandle {
  readonly writeSync: Method
  onWritten: Method
  isClosed?: true
}

export function installZlib(): void {
  // The binding has a class for each of zlib, Brotli and Zstandard.
  for (const { prototype } of Object.values(getBinding<Record<string, { prototype?: object }>>('zlib'))) {
    if (prototype === undefined || !('writeSync' in prototype)) continue
    wrap<CompressionHandle>(prototype, 'init', (init, args, handle) => {
      handle.onWritten = args.find((each) => typeof each === 'function') as Method
      return init(...args)
    })
    wrap<CompressionHandle>(prototype, 'close', (close, _, handle) => {
      handle.isClosed = true
      return close()
    })
    replace(prototype, { write })
  }
}

function write(this: CompressionHandle, ...args: unknown[]): void {
  queueIo(() => {
    // A write to a closed handle would abort the host's process.
    if (this.isClosed) return void this.onWritten()
    this.writeSync(...args)
    // An error closes the handle, and takes the place of the callback.
    if (!this.isClosed) this.onWritten()
  })
}
