/** `node:fs` and `node:fs/promises`. Their asynchronous functions are derived from the synchronous ones. */
import { allowCall, withStandIns } from '../unsupported.ts'
import * as descriptors from './descriptors.ts'
import * as paths from './paths.ts'
import type { PathLike } from './storage.ts'
import { ReadStream, runAsync, type StreamOptions, WriteStream } from './streams.ts'

type Operation = (...args: unknown[]) => unknown

/** The synchronous functions, by the names of their asynchronous forms. */
const operations = Object.entries({ ...descriptors, ...paths, fdatasyncSync: descriptors.fsyncSync })
  .filter(([name]) => name.endsWith('Sync'))
  .map(([name, operation]) => [name.slice(0, -'Sync'.length), operation as Operation] as const)

const mapOperations = <T>(convert: (operation: Operation) => T, suffix = ''): Record<string, T> =>
  Object.fromEntries(operations.map(([name, operation]) => [name + suffix, convert(operation)]))

const toCallbackStyle =
  (operation: Operation) =>
  (...args: unknown[]): void => {
    const callback = (typeof args.at(-1) === 'function' ? args.pop() : () => undefined) as Operation
    const isTransfer = operation === descriptors.readSync || operation === descriptors.writeSync
    runAsync(
      () => operation(...args),
      (error, result) => (isTransfer ? callback(error, result, args[1]) : callback(error, result)),
    )
  }

const toPromiseStyle =
  (operation: Operation) =>
  (...args: unknown[]) =>
    new Promise((resolve, reject) =>
      runAsync(
        () => operation(...args),
        (error, result) => (error === null ? resolve(result) : reject(error)),
      ),
    )

const promised = mapOperations(toPromiseStyle)

function createFileHandle(fd: unknown): object {
  const bind =
    (name: string) =>
    (...args: unknown[]) =>
      promised[name]?.(fd, ...args) as Promise<unknown>
  const transfer =
    (name: string, field: string) =>
    (buffer: unknown, ...range: unknown[]) =>
      bind(name)(buffer, ...range).then((count) => ({ [field]: count, buffer }))
  let closing: Promise<unknown> | undefined
  return withStandIns('FileHandle', {
    fd,
    ...Object.fromEntries(['readFile', 'writeFile', 'appendFile'].map((name) => [name, bind(name)])),
    ...Object.fromEntries(['stat', 'sync', 'datasync', 'truncate'].map((name) => [name, bind(`f${name}`)])),
    read: transfer('read', 'bytesRead'),
    write: transfer('write', 'bytesWritten'),
    close: () => (closing ??= bind('close')()),
  })
}

const constants = { ...descriptors.OPEN_FLAGS, ...paths.PATH_FLAGS }

export const fs = withStandIns('fs', {
  ...mapOperations((operation) => operation, 'Sync'),
  ...mapOperations(toCallbackStyle),
  exists: (path: PathLike, callback: (exists: unknown) => void) =>
    runAsync(
      () => paths.existsSync(path),
      (_, exists) => callback(exists),
    ),
  constants,
  ReadStream: allowCall(ReadStream),
  WriteStream: allowCall(WriteStream),
  createReadStream: (path: PathLike, options?: StreamOptions) => new ReadStream(path, options),
  createWriteStream: (path: PathLike, options?: StreamOptions) => new WriteStream(path, options),
  promises: withStandIns('fs.promises', {
    ...promised,
    constants,
    open: (...args: unknown[]) => promised['open']?.(...args).then(createFileHandle),
  }),
})
