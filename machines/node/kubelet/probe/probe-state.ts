/** Probe timing and result thresholds (`doProbe` in pkg/kubelet/prober/worker.go). */

import { getMonotonicTime, type HostClock } from '#actor-model/contract'
import { parseTime } from '#base/time/time'
import type { ProbeKind, ProbeResult, ProbeWorkerInput } from '#protocol/kubelet'
import type { core } from '#protocol/objects'
import { parseContainerId } from '../status/container-statuses.ts'
import { getProbePeriodMs } from './prober.ts'

export interface ProbeState {
  readonly containerStatus: core.ContainerStatus | undefined
  readonly deleting: boolean
  /** ID of the container being probed. */
  readonly containerId: string
  /** The result last reported to the pod worker, or `unknown` for a new container. */
  readonly reportedResult: ProbeResult
  readonly lastResult: ProbeResult
  readonly consecutiveResults: number
  /** Whether probing is suspended until a new container starts, because this one is about to be killed. */
  readonly onHold: boolean
  /** Monotonic time of the last probe tick, in ms. */
  readonly tickedAt: number
  /** The value of `tickedAt` at the first probe of the current container. */
  readonly firstTickedAt: number
  /** Whether an immediate probe was requested while another was in flight. */
  readonly rerunRequested: boolean
  /** Until when the last probe's success is known to repeat, in monotonic ms. */
  readonly steadyUntil: number
  /** The revision of the container's document root for which `steadyUntil` holds. */
  readonly rootRevision?: number | undefined
  /** The most endpoints among which a call of the last successful probe was balanced. */
  readonly endpointCount?: number | undefined
}
export const INITIAL_PROBE_STATE: Omit<ProbeState, 'tickedAt'> = {
  containerStatus: undefined,
  deleting: false,
  containerId: '',
  reportedResult: 'unknown',
  lastResult: 'unknown',
  consecutiveResults: 0,
  onHold: false,
  firstTickedAt: 0,
  rerunRequested: false,
  steadyUntil: 0,
}

type ProbeSelector = Pick<ProbeWorkerInput, 'container' | 'kind'>
export const getProbeSpec = ({ container, kind }: ProbeSelector): core.Probe => container[`${kind}Probe`] as core.Probe

/**
 * Returns whether the probe applies to the running container. The startup probe runs until it succeeds, and the others
 * run afterwards.
 */
export function shouldProbeContainer(
  { containerStatus, onHold, containerId, deleting }: ProbeState,
  kind: ProbeKind,
): boolean {
  const held = onHold && parseContainerId(containerStatus?.containerID) === containerId
  if (containerStatus?.state?.running === undefined || held) return false
  if (deleting && kind !== 'readiness') return false
  return kind === 'startup' ? containerStatus.started !== true : containerStatus.started === true
}
/**
 * Returns whether the probed container has exited without a failure being reported yet. An exit bypasses
 * `failureThreshold`.
 */
export const hasProbedContainerExited = ({ containerStatus, containerId, reportedResult }: ProbeState): boolean =>
  containerId !== '' &&
  parseContainerId(containerStatus?.containerID) === containerId &&
  containerStatus?.state?.running === undefined &&
  reportedResult !== 'failure'

/**
 * Whether the status claims a success that this worker has not seen, as the first status of a restarted kubelet does.
 * Upstream records the initial result at every first tick. In all other cases the status already agrees with that
 * result, so the ticks before the first probe can be skipped.
 */
export function isPassingUnprobed({ containerStatus, containerId, kind }: ProbeState & ProbeSelector): boolean {
  if (kind === 'liveness' || containerId !== '') return false
  return (kind === 'startup' ? containerStatus?.started : containerStatus?.ready) === true
}

/** Timers are rounded to microseconds, so one may fire just before its tick. */
const ROUNDING_MS = 0.001

/** Returns the time of the last probe tick at or before `at`. */
export const getLastProbeTickTime = (tickedAt: number, probe: core.Probe, at: number): number =>
  tickedAt + Math.floor((at + ROUNDING_MS - tickedAt) / getProbePeriodMs(probe)) * getProbePeriodMs(probe)

/**
 * Returns the time in ms until the last tick that is known to succeed. That tick is probed, so that a change is never
 * missed by the latency of a probe.
 */
export function getDelayToLastSteadyTickMs(state: ProbeState, probe: core.Probe, clock: HostClock): number {
  const periodMs = getProbePeriodMs(probe)
  const nextMs = getDelayToNextProbeMs(state, probe, clock)
  const steadyMs = Math.min(state.steadyUntil - getMonotonicTime(clock), MAX_SLEEP_MS)
  return nextMs + Math.max(0, Math.floor((steadyMs - nextMs) / periodMs)) * periodMs
}
const MAX_SLEEP_MS = 86_400_000

/** Whether further successes would change nothing. */
const isProbePassing = (state: ProbeState, probe: core.Probe): boolean =>
  state.reportedResult === 'success' &&
  state.lastResult === 'success' &&
  state.consecutiveResults >= (probe.successThreshold ?? 1)

/** Whether the same result again would change nothing. The failure of another kind of probe kills the container. */
export function isProbeSettled(state: ProbeState & ProbeSelector): boolean {
  const staysUnready =
    state.kind === 'readiness' && state.reportedResult === 'failure' && state.lastResult === 'failure'
  return staysUnready || isProbePassing(state, getProbeSpec(state))
}

/** With this many probes for each further endpoint, the chance that one endpoint gets no call is about 1 in 10,000. */
const PROBES_PER_ENDPOINT = 12

/** Returns how long the probe must run before idle time is skipped: long enough to meet a dependency's one bad pod. */
export function getProbeRoundMs(state: ProbeState & ProbeSelector): number {
  const { endpointCount = 1 } = state
  return (1 + PROBES_PER_ENDPOINT * (endpointCount - 1)) * getProbePeriodMs(getProbeSpec(state))
}

/** Whether the probe is passing, and at least one probe could be skipped. */
export const isProbeSteady = (state: ProbeState, probe: core.Probe, clock: HostClock): boolean =>
  isProbePassing(state, probe) &&
  state.steadyUntil - getMonotonicTime(clock) >= 2 * getProbePeriodMs(probe) &&
  getDelayToNextProbeMs(state, probe, clock) > 0

/** Returns the time in ms until the next tick after `initialDelaySeconds`. A missed tick is due immediately. */
export function getDelayToNextProbeMs(
  { tickedAt, containerStatus }: ProbeState,
  probe: core.Probe,
  clock: HostClock,
): number {
  const at = getMonotonicTime(clock)
  const period = getProbePeriodMs(probe)
  const startedAt = parseTime(containerStatus?.state?.running?.startedAt ?? '')
  let tick = tickedAt + period
  const delay = (probe.initialDelaySeconds ?? 0) * 1_000
  // The initial delay is measured on the wall clock. A skew can end at any time, so no tick is skipped during one.
  const earliestAt = containerStatus?.state?.running === undefined || clock.skewMs !== 0 ? at : startedAt + delay
  if (tick < earliestAt) tick += Math.ceil((earliestAt - tick) / period) * period
  if (tick + period <= at) tick += Math.floor((at - tick) / period) * period
  return Math.max(0, tick - at)
}
export const isWithinInitialProbeDelay = ({ containerStatus }: ProbeState, probe: core.Probe, at: number): boolean =>
  at - parseTime(containerStatus?.state?.running?.startedAt ?? '') < (probe.initialDelaySeconds ?? 0) * 1_000

/** Resets the reported result and resumes probing when the container ID changes. */
export function resetProbeForNewContainer(state: ProbeState): Partial<ProbeState> {
  const containerId = parseContainerId(state.containerStatus?.containerID)
  if (containerId === state.containerId) return {}
  return { containerId, reportedResult: 'unknown', onHold: false, firstTickedAt: state.tickedAt }
}

/**
 * The results reported for a new container before its first probe completes. Liveness starts as success and needs no
 * report.
 */
export const INITIAL_PROBE_RESULTS = { readiness: 'failure', startup: 'unknown' } as const

/** Counts a probe result, and updates the reported result when its threshold of consecutive results is reached. */
export function recordProbeResult(
  state: ProbeState,
  result: ProbeResult,
  probe: core.Probe,
  kind: ProbeKind,
): Partial<ProbeState> {
  const consecutiveResults = state.lastResult === result ? state.consecutiveResults + 1 : 1
  const { failureThreshold = 3, successThreshold = 1 } = probe
  if (consecutiveResults < (result === 'failure' ? failureThreshold : successThreshold))
    return { lastResult: result, consecutiveResults }
  const onHold = result === 'failure' && kind !== 'readiness'
  return { lastResult: result, reportedResult: result, onHold, consecutiveResults: onHold ? 0 : consecutiveResults }
}
