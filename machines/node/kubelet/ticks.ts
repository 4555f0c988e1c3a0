/**
 * Timing of the kubelet's 1 s loops (the PLEG relist and the sync loop), which tick at whole seconds after the kubelet
 * starts.
 */
const KUBELET_TICK_MS = 1_000

/** Returns the time in ms from `at` to the next kubelet tick. */
export const getDelayToNextKubeletTickMs = (startedAt: number, at: number): number =>
  KUBELET_TICK_MS - ((((at - startedAt) % KUBELET_TICK_MS) + KUBELET_TICK_MS) % KUBELET_TICK_MS)

/** Returns whether a kubelet tick falls after `before` and no later than `at`. */
export const hasKubeletTickBetween = (startedAt: number, before: number, at: number): boolean =>
  Math.floor((at - startedAt) / KUBELET_TICK_MS) > Math.floor((before - startedAt) / KUBELET_TICK_MS)

/** Returns the time in ms from `at` to the first kubelet tick at or after `dueAt`. */
export function getDelayToKubeletTickAtOrAfterMs(startedAt: number, dueAt: number, at: number): number {
  const offsetMs = (((dueAt - startedAt) % KUBELET_TICK_MS) + KUBELET_TICK_MS) % KUBELET_TICK_MS
  return (offsetMs === 0 ? dueAt : dueAt - offsetMs + KUBELET_TICK_MS) - at
}

/** Returns the time in ms to the next tick of a ticker that started `elapsedMs` ago. */
export function getDelayToNextTickMs(elapsedMs: number, periodMs: number): number {
  // Timers are rounded, so one that fires just before its tick must not be set for the same tick again.
  const pastTicks = Math.floor(Math.round(elapsedMs) / periodMs)
  return (pastTicks + 1) * periodMs - elapsedMs
}
