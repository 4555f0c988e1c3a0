/** Replay tokens: recordings encoded as deflated JSON in base64url, so that they can be pasted into a command line. */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import type { Recording } from '#runtime/actor-system/replay/record'

const TOKEN_PREFIX = 'orrery1.'
const MAX_RECORDING_BYTES = 2 ** 28

/** Thrown for a malformed or truncated replay token. */
export class InvalidReplayTokenError extends Error {
  override name = 'InvalidReplayTokenError'
}

export const encodeReplayToken = (recording: Recording): string =>
  TOKEN_PREFIX + deflateRawSync(JSON.stringify(recording), { level: 9 }).toString('base64url')

/** @throws {InvalidReplayTokenError} When the token is malformed or truncated. */
export function decodeReplayToken(token: string): Recording {
  if (!token.startsWith(TOKEN_PREFIX))
    throw new InvalidReplayTokenError(`not a replay token: expected the prefix "${TOKEN_PREFIX}"`)
  try {
    return JSON.parse(
      inflateRawSync(Buffer.from(token.slice(TOKEN_PREFIX.length), 'base64url'), {
        maxOutputLength: MAX_RECORDING_BYTES,
      }).toString('utf8'),
    ) as Recording
  } catch {
    throw new InvalidReplayTokenError('the token is truncated or corrupt: copy all of it')
  }
}
