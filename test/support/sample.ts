/** Draws seeded cases synchronously, as `describe.each` and the soak need them. `fc.sample` returns a promise. */
import * as fc from 'fast-check'
import { xorshift128plus } from 'pure-rand/generator/xorshift128plus'

/**
 * Returns the first values of a seed.
 *
 * @param biasFactor One in this many values is small, or at the edge of its range. Default: no bias.
 */
export function drawSamples<T>(arbitrary: fc.Arbitrary<T>, seed: number, count: number, biasFactor?: number): T[] {
  const generator = xorshift128plus(seed)
  return Array.from({ length: count }, () => {
    generator.jump()
    return arbitrary.generate(new fc.Random(generator), biasFactor).value
  })
}

export const drawSample = <T>(arbitrary: fc.Arbitrary<T>, seed: number, biasFactor?: number): T =>
  drawSamples(arbitrary, seed, 1, biasFactor)[0] as T
