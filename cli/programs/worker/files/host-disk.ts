/**
 * The only access that the thread of the user's program has to the disk of the host, which is the machine that runs the
 * test. It only reads, and serves the files that stand for the container's image. An error would name a path of the
 * host, which the program must not see, so a failure gives undefined or an empty list.
 */
import { constants } from 'node:fs'
import { tryCall } from '#actor-model/base/try-call'
import { getBinding } from '../internals.ts'

interface HostCalls {
  lstat(path: string, isBigInt: false, request: undefined, mustExist: false): Float64Array | undefined
  realpath(path: string, encoding: 'utf8'): string
  readdir(path: string, encoding: 'utf8', hasTypes: false): string[]
  open(path: string, flags: number, mode: number): number
  read(fd: number, target: Uint8Array, offset: number, length: number, position: number): number
  close(fd: number): void
  readFileUtf8(path: string, flags: number): string
}

/** A copy of the binding from before its members are replaced. `node:fs` itself leads to the container's files. */
const host = { ...getBinding<HostCalls>('fs') }

const KINDS = new Map<number, 'file' | 'directory' | 'link'>([
  [constants.S_IFREG, 'file'],
  [constants.S_IFDIR, 'directory'],
  [constants.S_IFLNK, 'link'],
])

/** Does not follow a link. Devices, sockets and pipes count as absent. */
export function statOnHost(path: string) {
  const values = tryCall(() => host.lstat(path, false, undefined, false))
  if (values === undefined) return undefined
  const { 1: mode = 0, 8: size = 0 } = values
  const kind = KINDS.get(mode & constants.S_IFMT)
  return kind && { kind, size }
}

/** Looks first, because an error is costly. */
export const resolveOnHost = (path: string): string | undefined =>
  statOnHost(path) && tryCall(() => host.realpath(path, 'utf8'))

export const listOnHost = (path: string): string[] => tryCall(() => host.readdir(path, 'utf8', false)) ?? []

export const readTextOnHost = (path: string): string | undefined =>
  tryCall(() => host.readFileUtf8(path, constants.O_RDONLY))

export function readOnHost(path: string, position: number, length: number): Uint8Array | undefined {
  if (length <= 0) return new Uint8Array()
  return tryCall(() => {
    const fd = host.open(path, constants.O_RDONLY, 0)
    try {
      const bytes = new Uint8Array(length)
      return bytes.subarray(0, host.read(fd, bytes, 0, length, position))
    } finally {
      host.close(fd)
    }
  })
}
