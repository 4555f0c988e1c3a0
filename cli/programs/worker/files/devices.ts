/** The character devices that every container has. */
import { StringDecoder } from 'node:string_decoder'
import { requireBuiltin } from '../internals.ts'
import { emit, start } from '../kernel.ts'

export interface Device {
  read(position: number, length: number): Uint8Array
  write(position: number, bytes: Uint8Array): void
}

const NULL_DEVICE: Device = { read: () => new Uint8Array(), write: () => undefined }

const RANDOM_DEVICE: Device = {
  ...NULL_DEVICE,
  read: (_, length) => requireBuiltin<typeof import('node:crypto')>('crypto').randomBytes(length),
}

function createOutput(stream: 'stdout' | 'stderr'): Device {
  // A write may end in the middle of a character.
  const decoder = new StringDecoder()
  return { ...NULL_DEVICE, write: (_, bytes) => emit({ type: 'output', stream, text: decoder.write(bytes) }) }
}

const readInput: Device['read'] = (position, length) => Buffer.from(start.stdin).subarray(position, position + length)

export const DEVICES: ReadonlyMap<string, Device> = new Map([
  ['/dev/null', NULL_DEVICE],
  ['/dev/random', RANDOM_DEVICE],
  ['/dev/urandom', RANDOM_DEVICE],
  ['/dev/stdin', { ...NULL_DEVICE, read: readInput }],
  ['/dev/stdout', createOutput('stdout')],
  ['/dev/stderr', createOutput('stderr')],
])
