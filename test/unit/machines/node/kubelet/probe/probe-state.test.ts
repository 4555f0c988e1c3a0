import { expect, test } from 'vitest'
import {
  getDelayToNextProbeMs,
  getLastProbeTickTime,
  INITIAL_PROBE_STATE,
  isWithinInitialProbeDelay,
  type ProbeState,
  recordProbeResult,
  resetProbeForNewContainer,
} from '#machines/node/kubelet/probe/probe-state'
import { START_TIME_MS } from '#test/support/fixtures/kubelet'

const createProbeState = (overrides: Partial<ProbeState> = {}): ProbeState => ({
  ...INITIAL_PROBE_STATE,
  tickedAt: START_TIME_MS,
  ...overrides,
})
const runningSince = (startedAt: string) => ({
  name: 'c',
  image: '',
  imageID: '',
  ready: false,
  restartCount: 0,
  started: true,
  containerID: 'containerd://a',
  state: { running: { startedAt } },
})

test('probes at the first tick after the initial delay', () => {
  const running = createProbeState({ containerStatus: runningSince('1970-01-02T00:00:01Z') })
  expect(getDelayToNextProbeMs(running, { periodSeconds: 2 }, { at: START_TIME_MS + 500, skewMs: 0 })).toBe(1_500)
  expect(
    getDelayToNextProbeMs(
      running,
      { periodSeconds: 2, initialDelaySeconds: 8 },
      { at: START_TIME_MS + 500, skewMs: 0 },
    ),
  ).toBe(9_500)
  expect(isWithinInitialProbeDelay(running, { initialDelaySeconds: 8 }, START_TIME_MS + 8_999)).toBe(true)
})
test('ticks missed during a probe cause one immediate probe', () => {
  const late = createProbeState({ containerStatus: runningSince('1970-01-02T00:00:00Z') })
  expect(getDelayToNextProbeMs(late, { periodSeconds: 1 }, { at: START_TIME_MS + 3_500, skewMs: 0 })).toBe(0)
  expect(getLastProbeTickTime(START_TIME_MS, { periodSeconds: 2 }, START_TIME_MS + 5_000)).toBe(START_TIME_MS + 4_000)
})
test('changes the reported result when the threshold is reached', () => {
  const probe = { failureThreshold: 2, successThreshold: 2 }
  const afterFirst = { ...createProbeState(), ...recordProbeResult(createProbeState(), 'failure', probe, 'readiness') }
  expect(afterFirst.reportedResult).toBe('unknown')
  const afterSecond = { ...afterFirst, ...recordProbeResult(afterFirst, 'failure', probe, 'readiness') }
  expect(afterSecond).toMatchObject({ reportedResult: 'failure', onHold: false })
  expect(recordProbeResult(afterSecond, 'success', probe, 'readiness')).toEqual({
    lastResult: 'success',
    consecutiveResults: 1,
  })
  expect(recordProbeResult(afterFirst, 'failure', probe, 'liveness')).toMatchObject({
    onHold: true,
    consecutiveResults: 0,
  })
})
test('resets the probe state for a new container', () => {
  expect(resetProbeForNewContainer(createProbeState({ containerStatus: runningSince(''), containerId: 'a' }))).toEqual(
    {},
  )
  expect(
    resetProbeForNewContainer(createProbeState({ containerStatus: runningSince(''), containerId: 'b', onHold: true })),
  ).toEqual({
    containerId: 'a',
    firstTickedAt: createProbeState({}).tickedAt,
    reportedResult: 'unknown',
    onHold: false,
  })
})
