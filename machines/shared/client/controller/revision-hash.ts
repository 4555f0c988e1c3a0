/** Hashes a ControllerRevision's data with 32-bit FNV-1, over its Go JSON encoding followed by the collision count. */

import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { encodeUtf8 } from '#base/encoding/base64'
import { marshalGoJson } from '#base/encoding/go-format'

export function hashRevisionData(data: object, collisionCount: number): number {
  let hash = hashJson(data)
  for (const digit of String(collisionCount)) hash = fnv1Step(hash, digit.charCodeAt(0))
  return hash >>> 0
}

const hashJson = memoizeByIdentity((data: object): number =>
  encodeUtf8(marshalGoJson(data)).reduce(fnv1Step, 0x811c9dc5),
)
const fnv1Step = (hash: number, byte: number): number => Math.imul(hash, 0x01000193) ^ byte
