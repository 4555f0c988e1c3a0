/** Replay tokens: recordings encoded as deflated JSON in base64url, so that they can be pasted into a command line. */

import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { describeExceededLimit, LIMITS } from '#actor-model/options/limits'
import type { Recording } from '#runtime/actor-system/replay/record'

const TOKEN_FORMAT = 1
const TOKEN_PREFIX = `orrery${TOKEN_FORMAT}.`
const CORRUPT_MESSAGE = 'the token is truncated or corrupt: copy all of it'
const SHORTER_RUN = 'Record a shorter run.'

/** Thrown for a malformed or truncated replay token. */
export class InvalidReplayTokenError extends Error {
  override name = 'InvalidReplayTokenError'
}

export const encodeReplayToken = (recording: Recording): string =>
  TOKEN_PREFIX + deflateRawSync(JSON.stringify(recording), { level: 9 }).toString('base64url')

/** @throws {InvalidReplayTokenError} When the token is malformed, truncated or too large. */
export function decodeReplayToken(token: string): Recording {
  if (Number(/^orrery(\d+)\./.exec(token)?.[1]) > TOKEN_FORMAT)
    throw new InvalidReplayTokenError('a newer kube-orrery wrote this token. Upgrade kube-orrery to open it.')
  if (!token.startsWith(TOKEN_PREFIX))
    throw new InvalidReplayTokenError(`not a replay token: expected the prefix "${TOKEN_PREFIX}"`)
  const json = inflate(Buffer.from(token.slice(TOKEN_PREFIX.length), 'base64url'))
  // A token of a few kilobytes can hold enough empty objects to fill the heap.
  if (hasTooManyEntries(json))
    throw new InvalidReplayTokenError(`the token ${describeExceededLimit(LIMITS.tokenEntries, SHORTER_RUN)}`)
  try {
    return JSON.parse(json.toString('utf8')) as Recording
  } catch {
    throw new InvalidReplayTokenError(CORRUPT_MESSAGE)
  }
}

function inflate(compressed: Buffer): Buffer {
  try {
    return inflateRawSync(compressed, { maxOutputLength: LIMITS.tokenSize.max })
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_BUFFER_TOO_LARGE')
      throw new InvalidReplayTokenError(CORRUPT_MESSAGE)
    throw new InvalidReplayTokenError(`the token ${describeExceededLimit(LIMITS.tokenSize, SHORTER_RUN)}`)
  }
}

/** Each entry of a JSON object or array follows one of three characters. */
function hasTooManyEntries(json: Buffer): boolean {
  const { max } = LIMITS.tokenEntries
  if (json.length <= max) return false
  let count = 0
  for (const byte of Buffer.from(',[{'))
    for (let at = json.indexOf(byte); at >= 0 && count <= max; at = json.indexOf(byte, at + 1)) count++
  return count > max
}
