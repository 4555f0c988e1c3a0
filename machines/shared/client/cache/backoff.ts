/**
 * The reflector's backoff (`wait.NewExponentialBackoffManager`): 800 ms doubling up to 30 s, with jitter 1.0, reset
 * after 2 min.
 */

export interface ReflectorBackoff {
  /** The number of backoff steps since the last reset. */
  readonly steps: number
  readonly lastAt: number
}
export const INITIAL_REFLECTOR_BACKOFF: ReflectorBackoff = { steps: 0, lastAt: Number.NEGATIVE_INFINITY }

const REFLECTOR_BACKOFF_INITIAL_MS = 800
const REFLECTOR_BACKOFF_MAX_MS = 30_000
const REFLECTOR_BACKOFF_RESET_MS = 120_000

export const advanceReflectorBackoff = ({ steps, lastAt }: ReflectorBackoff, at: number): ReflectorBackoff => ({
  steps: at - lastAt > REFLECTOR_BACKOFF_RESET_MS ? 1 : steps + 1,
  lastAt: at,
})

/** Returns the current delay. `random` is a 32-bit number that adds up to 100% jitter. */
export const computeJitteredBackoffMs = ({ steps }: ReflectorBackoff, random: number): number =>
  Math.min(REFLECTOR_BACKOFF_INITIAL_MS * 2 ** (steps - 1), REFLECTOR_BACKOFF_MAX_MS) * (1 + random / 2 ** 32)
