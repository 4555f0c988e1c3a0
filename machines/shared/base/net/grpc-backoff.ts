/** gRPC's connection back-off (google.golang.org/grpc/backoff). */

export interface GrpcBackoffConfig {
  readonly baseMs: number
  readonly maxMs: number
}

const DEFAULT_CONFIG: GrpcBackoffConfig = { baseMs: 1_000, maxMs: 120_000 }
const MULTIPLIER = 1.6
const JITTER = 0.2

/** Returns the delay after a connection has failed `failures` times in a row. `random` has 32 bits. */
export function computeGrpcBackoffMs(failures: number, random: number, config = DEFAULT_CONFIG): number {
  const { baseMs, maxMs } = config
  if (failures <= 1) return baseMs
  const delayMs = Math.min(baseMs * MULTIPLIER ** (failures - 1), maxMs)
  return delayMs * (1 + JITTER * (random / 2 ** 31 - 1))
}
