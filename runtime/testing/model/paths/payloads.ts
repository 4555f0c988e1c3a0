/** Draws and shrinks event payloads with fast-check's arbitraries, without importing fast-check. */
import type { EventObject } from 'xstate'
import { isJsonData } from '#actor-model/base/plain-data'
import { deriveRandom } from '#actor-model/contract'
import { UsageError } from '#actor-model/options/usage-error'
import { formatValue } from '../../graph/identity.ts'

interface GeneratedValue<T> {
  readonly value: T
  readonly context: unknown
}

/** The part of fast-check's `Arbitrary` that a model uses. */
export interface PayloadArbitrary<T> {
  generate(random: never, biasFactor: number | undefined): GeneratedValue<T>
  shrink(value: never, context: unknown): Iterable<GeneratedValue<T>>
  canShrinkWithoutContext(value: unknown): boolean
}

/** An event whose payload a fast-check arbitrary has generated. */
export interface DrawnEvent {
  /** The event as JSON. If JSON cannot represent the event, the seed and shrink steps that generate it are appended. */
  readonly key: string
  readonly event: EventObject
  /** Yields the events with a simpler payload, simplest first. */
  shrink(): Iterable<DrawnEvent>
}

/** fast-check's bias factor: one in this many generated values is small or at the edge of its range. */
const BIAS_FACTOR = 3

/**
 * Generates an event with a random payload from a fast-check arbitrary.
 *
 * @throws {UsageError} When the arbitrary does not generate objects.
 */
export function drawEvent(type: string, arbitrary: PayloadArbitrary<unknown>, seed: number): DrawnEvent {
  /** @param origin How to regenerate the value: the seed, and then the candidate chosen at each shrinking step. */
  const toDrawnEvent = ({ value, context }: GeneratedValue<unknown>, origin: readonly number[]): DrawnEvent => {
    if (typeof value !== 'object' || value === null || Array.isArray(value))
      throw new UsageError(
        `payloads: "${type}" must generate the fields of the event, as fc.record({ replicas: fc.nat(5) }) does`,
      )
    const event = Object.assign({ type }, { ...value, type })
    return {
      key: isJsonData(event) ? formatValue(event) : `${formatValue(event)} @${origin.join(':')}`,
      event,
      *shrink() {
        let index = 0
        // fast-check's context skips values that passed before. Try those too, because other events may have changed.
        const contexts = arbitrary.canShrinkWithoutContext(value) ? new Set([context, undefined]) : [context]
        for (const each of contexts)
          for (const simpler of arbitrary.shrink(value as never, each))
            yield toDrawnEvent(simpler, [...origin, index++])
      },
    }
  }
  return toDrawnEvent(arbitrary.generate(new SeededRandom(seed) as never, BIAS_FACTOR), [seed])
}

/** Rebuilds an event from its key in a recording. Returns undefined if no arbitrary could have generated the event. */
export function restoreEvent(
  key: string,
  arbitraries: ReadonlyMap<string, PayloadArbitrary<unknown>>,
): EventObject | undefined {
  const [, json = key, origin] = /^(.*) @([\d:]+)$/s.exec(key) ?? []
  // A key with a `#n` suffix belongs to a sample event, not to a generated event.
  if (!json.endsWith('}')) return undefined
  const event = JSON.parse(json) as EventObject
  const arbitrary = arbitraries.get(event.type)
  if (arbitrary === undefined) return undefined
  if (origin === undefined) return event
  const [seed = 0, ...indices] = origin.split(':').map(Number)
  let drawn: DrawnEvent | undefined = drawEvent(event.type, arbitrary, seed)
  for (const index of indices) drawn = drawn && getNth(drawn.shrink(), index)
  return drawn?.key === key ? drawn.event : undefined
}

function getNth<T>(items: Iterable<T>, index: number): T | undefined {
  let position = 0
  for (const item of items) if (position++ === index) return item
  return undefined
}

/** Implements fast-check's `Random`. The bounds of a range are inclusive. */
class SeededRandom {
  private readonly seed: number
  private count: number

  constructor(seed: number, count = 0) {
    this.seed = seed
    this.count = count
  }

  clone(): SeededRandom {
    return new SeededRandom(this.seed, this.count)
  }

  nextBigInt(min: bigint, max: bigint): bigint {
    const size = max - min + 1n
    let bits = 0n
    // 32 extra random bits make the modulo bias negligible.
    for (let rest = size << 32n; rest > 0n; rest >>= 32n)
      bits = (bits << 32n) | BigInt(deriveRandom(this.seed, this.count++))
    return min + (bits % size)
  }

  nextInt(min = -0x8000_0000, max = 0x7fff_ffff): number {
    return Number(this.nextBigInt(BigInt(min), BigInt(max)))
  }

  next(bits: number): number {
    return this.nextInt(0, 2 ** bits - 1)
  }

  nextBoolean(): boolean {
    return this.next(1) === 1
  }

  nextDouble(): number {
    return this.next(53) / 2 ** 53
  }
}
