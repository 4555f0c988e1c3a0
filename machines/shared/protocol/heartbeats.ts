/** The timing of heartbeats, on which the declarations of periodic timers depend. All times are in milliseconds. */

/** A node's Lease is renewed every 10 s, with up to 4 % of jitter and the latency of the request. */
export const MAX_NODE_LEASE_INTERVAL_MS = 11_000

/** A loop that ticks every few minutes and reacts to nothing makes up for its skipped ticks once, within this time. */
export const LONG_HEARTBEAT_ROUND_MS = 10_000
