/** Linux's TCP retransmission timers. All times are in milliseconds. */

/** `TCP_RTO_MIN`, which is the first timeout for data on a local network. */
export const MIN_RETRANSMISSION_TIMEOUT_MS = 200
/** `TCP_TIMEOUT_INIT`, which is the first timeout for a SYN. */
export const SYN_TIMEOUT_MS = 1_000
/** `TCP_RTO_MAX`. */
const MAX_RETRANSMISSION_TIMEOUT_MS = 120_000

/** Returns the timeout after a number of retransmissions, each of which doubles it. */
export const getRetransmissionTimeoutMs = (retransmissions: number, firstMs = MIN_RETRANSMISSION_TIMEOUT_MS): number =>
  Math.min(firstMs * 2 ** retransmissions, MAX_RETRANSMISSION_TIMEOUT_MS)

/** Returns the first time from `nowMs` on at which a segment that was lost at `lostAtMs` is sent again. */
export function getNextRetransmissionMs(lostAtMs: number, nowMs: number, firstTimeoutMs?: number): number {
  let atMs = lostAtMs + getRetransmissionTimeoutMs(0, firstTimeoutMs)
  for (let count = 1; atMs < nowMs; count++) atMs += getRetransmissionTimeoutMs(count, firstTimeoutMs)
  return atMs
}
