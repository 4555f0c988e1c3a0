/**
 * The policy for pacing simulated time while real clients are connected. `cli/` owns the clocks and sockets and polls
 * this policy.
 */

/**
 * How simulated time advances relative to real time.
 *
 * - `real`: at wall-clock speed.
 * - `{ times }`: at a multiple of wall-clock speed.
 * - `max`: as fast as the CPU allows.
 * - `paused`: only as needed to serve external requests.
 * - `lockstep`: only while external clients are idle, so that the clock never outruns an external controller.
 */
export type SimulationPace = 'real' | 'max' | 'paused' | 'lockstep' | { readonly times: number }

/** The state of the simulation and its external clients, on which pacing depends. */
export interface SimulationPacingState {
  /** The current simulated time in ms. */
  readonly nowMs: number
  /** The simulated time of the next event in ms, or undefined if nothing is scheduled. */
  readonly dueMs: number | undefined
  /** The real time since the previous poll, in ms. */
  readonly elapsedMs: number
  /** The number of pending external requests for which simulated time may advance. */
  readonly inboundCalls: number
  /**
   * The real time since the last external traffic in either direction, in ms. It is 0 until a client's first message.
   */
  readonly idleMs: number
}

/** In lockstep, external clients count as idle after this many real milliseconds without traffic. */
export const LOCKSTEP_CLIENT_IDLE_MS = 20

/**
 * Returns the simulated time in ms up to which the simulation may run now. If it is `Infinity`, the caller must run in
 * slices so that it keeps serving I/O.
 */
export function computeSimulatedTimeLimit(
  pace: SimulationPace,
  state: SimulationPacingState,
  idleThresholdMs = LOCKSTEP_CLIENT_IDLE_MS,
): number {
  const { nowMs, dueMs = nowMs, elapsedMs } = state
  if (pace === 'paused') return state.inboundCalls > 0 ? dueMs : nowMs
  if (pace === 'max') return Number.POSITIVE_INFINITY
  // A client with a pending request is not necessarily idle, because it may be about to send another.
  if (pace === 'lockstep') return state.idleMs < idleThresholdMs ? nowMs : dueMs
  return nowMs + elapsedMs * (pace === 'real' ? 1 : pace.times)
}

/**
 * Parses `real`, `max`, `paused`, `lockstep` or a speed such as `10x` or `0.5x`.
 *
 * @throws {Error} For any other text.
 */
export function parseSimulationPace(text: string): SimulationPace {
  if (text === 'real' || text === 'max' || text === 'paused' || text === 'lockstep') return text
  const times = /^(\d+(?:\.\d+)?)x$/.exec(text)?.[1]
  if (Number.isFinite(Number(times)) && Number(times) > 0) return { times: Number(times) }
  throw new Error(`"${text}" is not a valid pace; use real, 10x (or any other number), max, paused or lockstep`)
}
