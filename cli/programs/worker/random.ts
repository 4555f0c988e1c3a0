/** The one stream of random numbers from which `Math.random` and `crypto` draw. */
import { deriveRandom } from '#actor-model/base/random'
import { start } from './kernel.ts'

let drawCount = 0

const drawUint32 = (): number => deriveRandom(start.seed, drawCount++)

/** Has 53 random bits, because programs make identifiers of its digits. */
export const random = (): number => (drawUint32() * 2 ** 21 + (drawUint32() >>> 11)) / 2 ** 53

export function fillRandomly(bytes: Uint8Array): Uint8Array {
  for (let index = 0; index < bytes.length; index++) bytes[index] = drawUint32()
  return bytes
}
