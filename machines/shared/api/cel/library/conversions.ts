/** CEL conversions of timestamps and durations to strings and integers (`ConvertToType` in cel-go/common/types). */
import { formatRfc3339, formatRfc3339Nano } from '#base/time/time'
import type { CelLibrary } from '../engine.ts'

interface Timestamp {
  getTime(): number
}
interface Duration {
  readonly seconds: bigint
  readonly nanos: number
}

const formatCelDuration = ({ seconds, nanos }: Duration): string => {
  const isNegative = seconds < 0n || nanos < 0
  const fraction = nanos === 0 ? '' : `.${String(Math.abs(nanos)).padStart(9, '0').replace(/0+$/, '')}`
  return `${isNegative ? '-' : ''}${seconds < 0n ? -seconds : seconds}${fraction}s`
}

/** Implements CEL's `string(value)`. */
export function celValueToString(value: unknown): string {
  if (typeof value !== 'object' || value === null) return String(value)
  if ('getTime' in value) return formatRfc3339Nano((value as Timestamp).getTime())
  return 'nanos' in value ? formatCelDuration(value as Duration) : String(value)
}

const DAY_MS = 86_400_000
/** Returns the zero-based day of the year in UTC, regardless of the host's time zone. */
function getDayOfYear(timestamp: Timestamp): bigint {
  const ms = timestamp.getTime()
  const year = formatRfc3339(ms).slice(0, 4)
  let days = 0
  while (formatRfc3339(ms - (days + 1) * DAY_MS).startsWith(year)) days++
  return BigInt(days)
}

export const CEL_CONVERSIONS_LIBRARY: CelLibrary = {
  functions: {
    'string(google.protobuf.Timestamp): string': celValueToString,
    'string(google.protobuf.Duration): string': celValueToString,
    'int(google.protobuf.Timestamp): int': (timestamp: Timestamp) => BigInt(Math.floor(timestamp.getTime() / 1_000)),
    'google.protobuf.Timestamp.getDayOfYear(): int': getDayOfYear,
  },
}
