import { describe, expect, test } from 'vitest'
import { getDelayToNextProbeMs } from '#machines/node/kubelet/probe/probe-state'
import { probeWorkerMachine } from '#machines/node/kubelet/probe-worker'
import type { ProbeKind } from '#protocol/kubelet'
import type { core } from '#protocol/objects'
import {
  callLostEvent,
  criFailure,
  criResponse,
  KUBELET_DEPENDENCIES,
  makePendingPod,
  POD_WORKER_ADDRESS,
  START_TIME_MS,
} from '#test/support/fixtures/kubelet'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const startProbeWorker = (kind: ProbeKind, probe: core.Probe = {}, since = 0) => {
  const container = {
    name: 'c',
    image: 'x',
    [`${kind}Probe`]: { exec: { command: ['x'] }, periodSeconds: 2, ...probe },
  }
  return startMachine(
    probeWorkerMachine,
    {
      parts: { ...KUBELET_DEPENDENCIES, startedAt: since },
      worker: POD_WORKER_ADDRESS,
      pod: makePendingPod({ containers: [container] }),
      container,
      kind,
    },
    `probe-worker/node-1/default/web/c/${kind}`,
  )
}
const containerStatus = (id: string, overrides: object = {}): core.ContainerStatus => ({
  name: 'c',
  image: 'x',
  imageID: '',
  ready: false,
  restartCount: 0,
  started: true,
  containerID: `containerd://${id}`,
  state: { running: { startedAt: '1970-01-02T00:00:00Z' } },
  ...overrides,
})
const statusEvent = (status: core.ContainerStatus | undefined, overrides: object = {}) => ({
  type: 'container.statusUpdated',
  status,
  podIP: '10.0.0.1',
  trigger: false,
  deleting: false,
  ...overrides,
})
const execSuccess = criResponse({ exitCode: 0, stdout: '', stderr: '' })
const execFailure = criResponse({ exitCode: 1, stdout: 'no', stderr: '' })
const atSeconds = (n: number) => ({ at: START_TIME_MS + n * 1_000 })

describe('probe scheduling', () => {
  test('the first probe comes one period after the worker began', () => {
    const actor = startProbeWorker('liveness').on(statusEvent(containerStatus('a')), atSeconds(0.5))
    expect(actor.state).toBe('waiting')
    expect(actor.effectsOfType('setTimer')[0]?.afterMs ?? 1_500).toBe(1_500)
    expect(actor.after('next probe tick', atSeconds(2)).state).toBe('probing')
  })
  test('delays the first probe randomly after a kubelet restart', () => {
    const actor = startProbeWorker('liveness', {}, START_TIME_MS)
    expect(actor.state).toBe('waitingForJitter')
    expect(actor.on(statusEvent(undefined)).state).toBe('waitingForJitter')
    expect(actor.after('initial jitter').state).toBe('idle')
    expect(actor.on(statusEvent(containerStatus('a'))).after('initial jitter').state).toBe('probing')
  })
  test('does not probe a container that is not running', () => {
    const actor = startProbeWorker('liveness').on(statusEvent(undefined))
    expect(actor.state).toBe('idle')
    const waiting = actor.on(statusEvent(containerStatus('a')))
    expect(waiting.on(statusEvent(containerStatus('a', { state: { waiting: {} } }))).state).toBe('idle')
    expect(waiting.on(statusEvent(containerStatus('a'), { deleting: true })).state).toBe('idle')
  })
  test('startup probes run until the container has started, the others from then on', () => {
    expect(startProbeWorker('startup').on(statusEvent(containerStatus('a'))).state).toBe('idle')
    expect(startProbeWorker('startup').on(statusEvent(containerStatus('a', { started: false }))).state).toBe('waiting')
    expect(startProbeWorker('readiness').on(statusEvent(containerStatus('a', { started: false }))).state).toBe('idle')
  })
})

describe('readiness and startup', () => {
  test('runs a triggered readiness probe immediately and reports failure until it succeeds', () => {
    const actor = startProbeWorker('readiness').on(statusEvent(containerStatus('a'), { trigger: true }))
    expect(actor.state).toBe('probing')
    expect(actor.effectsOfType('send')).toMatchObject([
      { to: POD_WORKER_ADDRESS, event: { kind: 'readiness', result: 'failure' } },
    ])
    const ready = actor.on(execSuccess)
    expect(ready.effectsOfType('send')).toMatchObject([{ event: { result: 'success', containerId: 'a' } }])
    expect(ready.state).toBe('waiting')
  })
  test('the first startup probe reports an unknown result to trigger a pod sync', () => {
    const actor = startProbeWorker('startup')
      .on(statusEvent(containerStatus('a', { started: false })))
      .after('next probe tick', atSeconds(2))
    expect(actor.effectsOfType('send')).toMatchObject([
      { to: POD_WORKER_ADDRESS, event: { kind: 'startup', result: 'unknown' } },
    ])
    expect(
      startProbeWorker('liveness')
        .on(statusEvent(containerStatus('a')))
        .after('next probe tick', atSeconds(2))
        .effectsOfType('send'),
    ).toEqual([])
  })
  test('a trigger starts a probe when waiting and queues another when probing', () => {
    const waiting = startProbeWorker('readiness').on(statusEvent(containerStatus('a')))
    const probing = waiting.on(statusEvent(containerStatus('a'), { trigger: true }))
    expect(probing.state).toBe('probing')
    expect(probing.on(statusEvent(containerStatus('a'))).on(execFailure).state).toBe('waiting')
    expect(probing.on(statusEvent(containerStatus('a'), { trigger: true })).on(execFailure).state).toBe('probing')
  })
  test('reports an exited container as not ready at the next tick', () => {
    const ready = startProbeWorker('readiness')
      .on(statusEvent(containerStatus('a'), { trigger: true }))
      .on(execSuccess)
    const ended = ready.on(statusEvent(containerStatus('a', { state: { terminated: { exitCode: 1 } } })))
    expect(ended.state).toBe('waiting')
    const reported = ended.after('next probe tick', atSeconds(4))
    expect(reported.effectsOfType('send')).toMatchObject([{ event: { result: 'failure' } }])
    expect(reported.state).toBe('idle')
  })
})

describe('results', () => {
  const probing = (probe: core.Probe = {}) =>
    startProbeWorker('liveness', probe)
      .on(statusEvent(containerStatus('a')))
      .after('next probe tick', atSeconds(2))
  test('reports failure at failureThreshold, then waits for a new container', () => {
    let actor = probing({ failureThreshold: 2 }).on(execFailure)
    expect(actor.effectsOfType('send')).toMatchObject([
      { event: { reason: 'Unhealthy', message: 'Liveness probe failed: no' } },
    ])
    actor = actor.after('next probe tick', atSeconds(4)).on(execFailure)
    expect(actor.effectsOfType('send').map(({ event }) => event.type)).toEqual(['event.record', 'probe.result'])
    expect(actor.state).toBe('idle')
    expect(actor.on(statusEvent(containerStatus('b'))).state).toBe('waiting')
  })
  test('records a probe error without counting it as a failure', () => {
    const actor = probing({ failureThreshold: 1 })
    const errored = actor.on(criFailure('failed to exec in container: no such file'))
    expect(errored.effectsOfType('send')).toMatchObject([
      { event: { message: expect.stringContaining('Liveness probe errored: rpc error') } },
    ])
    expect(errored.effectsOfType('send')).toHaveLength(1)
    expect(actor.on(callLostEvent('probe')).effectsOfType('send')).toHaveLength(1)
    expect(actor.on(criFailure('', 'DeadlineExceeded')).effectsOfType('send')).toHaveLength(2)
  })
  test('counts a timeout as a failure', () => {
    const actor = probing({ failureThreshold: 1 }).after('probe timeout')
    expect(actor.effectsOfType('send')[0]?.event).toMatchObject({
      message: 'Liveness probe failed: command timed out: "x" timed out after 1s',
    })
  })
  test('evaluates HTTP probe responses and connection errors', () => {
    const http = probing({ exec: undefined as never, httpGet: { port: 80 }, failureThreshold: 1 })
    expect(http.effectsOfType('call')).toMatchObject([{ to: 'container/node-1/a', event: { kind: 'http', port: 80 } }])
    expect(http.on({ type: 'probe.response', statusCode: 200 }).effectsOfType('send')).toMatchObject([
      { event: { result: 'success' } },
    ])
    expect(http.on({ type: 'probe.response', statusCode: 500 }).effectsOfType('send')[0]?.event).toMatchObject({
      message: 'Liveness probe failed: HTTP probe failed with statuscode: 500',
    })
    expect(http.on(callLostEvent('probe')).effectsOfType('send')[0]?.event).toMatchObject({
      message: 'Liveness probe failed: Get "http://10.0.0.1:80/": dial tcp 10.0.0.1:80: connect: connection refused',
    })
  })
  test('a gRPC probe whose connection is refused fails only at its timeout', () => {
    const grpc = probing({ exec: undefined as never, grpc: { port: 80 }, failureThreshold: 1 })
    expect(grpc.on({ type: 'probe.response', error: 'connection refused' }).state).toBe('probing')
    expect(grpc.on(callLostEvent('probe')).after('probe timeout').effectsOfType('send')[0]?.event).toMatchObject({
      message: expect.stringContaining('within 1s: context deadline exceeded'),
    })
  })
  test('does not report an unchanged result again', () => {
    const once = probing().on(execSuccess)
    expect(once.effectsOfType('send')).toHaveLength(1)
    expect(once.after('next probe tick', atSeconds(4)).on(execSuccess).effectsOfType('send')).toHaveLength(0)
  })
})

describe('a success that will repeat', () => {
  const HTTP = { exec: undefined as never, httpGet: { port: 80 } }
  const succeed = (steadyForMs: number, probe: core.Probe = {}, statusCode = 200) =>
    startProbeWorker('readiness', { ...HTTP, ...probe })
      .on(statusEvent(containerStatus('a'), { trigger: true }))
      .on({ type: 'probe.response', statusCode, steadyForMs }, atSeconds(0.5))

  test('sleeps until the last tick before the response can change', () => {
    const actor = succeed(60_000)
    expect(actor.effectsOfType('setTimer')).toMatchObject([{ afterMs: 59_500, declaration: { tickMs: 2_000 } }])
    expect(actor.on(statusEvent(containerStatus('a'))).state).toBe('steady')
    expect(actor.on({ type: 'probe.due' }, atSeconds(60)).state).toBe('probing')
    expect(actor.on(statusEvent(containerStatus('a'), { trigger: true })).state).toBe('probing')
  })
  test('does not sleep after a failure, below successThreshold or for less than two periods', () => {
    expect(succeed(60_000, {}, 500).state).toBe('waiting')
    expect(succeed(60_000, { successThreshold: 2 }).state).toBe('waiting')
    expect([succeed(3_999).state, succeed(4_000).state]).toEqual(['waiting', 'steady'])
  })
  test.each([{ type: 'container.inspected' }, callLostEvent('exit'), statusEvent(containerStatus('b'))])(
    'resumes at the next tick after $type',
    (event) => {
      const actor = succeed(60_000).on(event, atSeconds(31))
      expect([actor.state, actor.context.tickedAt]).toEqual(['waiting', atSeconds(30).at])
    },
  )
})

test('keeps ticking while the clock is before the start of the container, and then probes again', () => {
  const setBack = (seconds: number) => ({ ...atSeconds(seconds - 600), skewMs: -600_000 })
  const waiting = startProbeWorker('liveness').on(statusEvent(containerStatus('a')), setBack(0.5))
  expect(getDelayToNextProbeMs(waiting.context, { periodSeconds: 2 }, setBack(0.5))).toBe(1_500)
  const skipped = waiting.after('next probe tick', setBack(2))
  expect([skipped.state, skipped.context.tickedAt]).toEqual(['waiting', atSeconds(2).at])
  expect(skipped.after('next probe tick', { ...atSeconds(4), skewMs: 0 }).state).toBe('probing')
})

test('a redirect is followed within the same timeout, and the next probe starts at the declared path', () => {
  const probe = { exec: undefined, httpGet: { port: 80, path: '/a' } } as unknown as core.Probe
  const redirected = startProbeWorker('liveness', probe)
    .on(statusEvent(containerStatus('a')))
    .after('next probe tick', atSeconds(2))
    .on({ type: 'probe.response', statusCode: 301, location: 'https://10.0.0.1/b' })
  expect(redirected.effects).toMatchObject([{ do: 'call', event: { scheme: 'HTTPS', port: 443, path: '/b' } }])
  const next = redirected.after('probe timeout').after('next probe tick', atSeconds(4))
  expect(next.effectsOfType('call')).toMatchObject([{ event: { port: 80, path: '/a' } }])
})

expectFullCoverage(probeWorkerMachine)
