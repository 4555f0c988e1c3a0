import { deriveRandom } from '#actor-model/contract'

export type Weighted<T> = readonly (readonly [weight: number, generate: () => T])[]

/** Returns functions that draw successive choices from a seed. */
export function createChoices(seed: number) {
  let drawCount = 0
  const drawFraction = (): number => deriveRandom(seed, 'sequence', drawCount++) / 2 ** 32
  const chance = (probability: number): boolean => drawFraction() < probability
  const between = (min: number, max: number): number => min + Math.floor(drawFraction() * (max - min + 1))
  return {
    chance,
    between,
    /** Returns a number that picks any of a sequence's objects. */
    anyIndex: (): number => between(0, 11),
    oneOf: <const T extends readonly unknown[]>(...items: T): T[number] => items[between(0, items.length - 1)],
    maybe: <T>(probability: number, value: T): T | undefined => (chance(probability) ? value : undefined),
    weighted<T>(options: Weighted<T>): T {
      let remaining = drawFraction() * options.reduce((sum, [weight]) => sum + weight, 0)
      for (const [weight, generate] of options) {
        remaining -= weight
        if (remaining < 0) return generate()
      }
      throw new Error('no option has a positive weight')
    },
  }
}
