/**
 * Gives a synchronous function the calling conventions and the errors of Node's `fs` binding, which is the C++ below
 * `node:fs`. So each system call of a simulated container is written once, and `createSystemCall` makes it serve
 * `fs.statSync`, `fs.stat` and `fs.promises.stat` alike. Inside it, `fail('ENOENT')` becomes Node's usual error, such
 * as "ENOENT: no such file or directory, stat '/data'".
 */
import { getSystemErrorMap } from 'node:util'
import { getBinding, getErrno } from '../internals.ts'
import { queueIo } from '../kernel.ts'

export type PathArgument = string | Uint8Array

/** A failure that does not yet name the paths which the program gave. */
class SystemCallError extends Error {
  override name = 'SystemCallError'
  readonly code: string
  readonly syscall: string | undefined

  constructor(code: string, syscall: string | undefined) {
    super(code)
    this.code = code
    this.syscall = syscall
  }
}

/** @param syscall Names the failed call on a descriptor, if one member of the binding makes several calls. */
export function fail(code: string, syscall?: string): never {
  throw new SystemCallError(code, syscall)
}

export const toBuffer = (view: ArrayBufferView): Buffer => Buffer.from(view.buffer, view.byteOffset, view.byteLength)

export const toText = (path: PathArgument): string => (typeof path === 'string' ? path : toBuffer(path).toString())

export function encodeName(name: string, encoding?: BufferEncoding | 'buffer' | null): string | Buffer {
  if (encoding === 'buffer') return Buffer.from(name)
  return Buffer.from(name).toString(encoding ?? 'utf8')
}

/** Models `UVException` in Node's src/api/exceptions.cc. */
function createNodeError(code: string, syscall: string, args: readonly unknown[]): Error {
  const paths = args
    .slice(0, syscall === 'rename' || syscall === 'copyfile' ? 2 : 1)
    .filter((each) => typeof each === 'string' || each instanceof Uint8Array)
    .map(toText)
  const [path, dest] = paths
  const errno = getErrno(code)
  const quotedPaths = paths.map((each) => ` '${each}'`).join(' ->')
  const error = new Error(`${code}: ${getSystemErrorMap().get(errno)?.[1]}, ${syscall}${quotedPaths}`)
  return Object.assign(error, { errno, code, syscall }, path !== undefined && { path }, dest !== undefined && { dest })
}

export type Callback = (error: unknown, ...results: unknown[]) => void

/** Does the work of the thread pool, in the next turn of the event loop. */
export function runLater(work: () => unknown, callback: Callback): void {
  const complete = (): void => {
    let result: unknown
    try {
      result = work()
    } catch (error) {
      callback(error)
      return
    }
    if (result === undefined) callback(null)
    else callback(null, result)
  }
  queueIo(complete)
}

/** Node asks for a promise by passing a symbol, and for a callback by passing a request. */
export function createSystemCall(syscall: string, call: (...args: never[]) => unknown) {
  const { kUsePromises, FSReqCallback } = getBinding<{
    kUsePromises: symbol
    FSReqCallback: new () => { oncomplete: Callback }
  }>('fs')
  return function dispatch(...args: unknown[]): unknown {
    const run = (): unknown => {
      try {
        return call(...(args as never[]))
      } catch (cause) {
        if (!(cause instanceof SystemCallError)) throw cause
        const error = createNodeError(cause.code, cause.syscall ?? syscall, cause.syscall ? [] : args)
        Error.captureStackTrace(error, dispatch)
        throw error
      }
    }
    if (args.includes(kUsePromises))
      return new Promise((resolve, reject) =>
        runLater(run, (error, result) => (error ? reject(error) : resolve(result))),
      )
    const request = args.find((each) => each instanceof FSReqCallback)
    if (request === undefined) return run()
    return runLater(run, (...results) => request.oncomplete(...results))
  }
}
