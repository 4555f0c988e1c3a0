/** Pod worker tests for lifecycle hooks, restarts and probes. */
import { describe, expect, test } from 'vitest'
import type { core } from '#protocol/objects'
import {
  callLostEvent,
  createContainerStatus,
  createExitedContainer,
  createPodRuntimeState,
  createSandboxStatus,
  criFailure,
  criResponse,
  makePendingPod,
  NGINX_IMAGE,
  START_TIME_MS,
} from '#test/support/fixtures/kubelet'
import {
  advancePastStartContainer,
  atSeconds,
  getCriCalls,
  getEventMessages,
  getEventReasons,
  getReportedPodStatus,
  getSentEvents,
  type PodWorkerHarness,
  podRelistedEvent,
  startPodWorker,
  startRunningPod,
} from './helpers.ts'

export default (): void => {
  describe('postStart hooks', () => {
    const startWithHook = (postStart: core.LifecycleHandler) =>
      advancePastStartContainer(
        startPodWorker(makePendingPod({ containers: [{ name: 'c', image: 'nginx:1', lifecycle: { postStart } }] })),
      )
    const exec = { exec: { command: ['x'] } }
    test('a sleep hook blocks the sync for its duration', () => {
      const actor = startWithHook({ sleep: { seconds: 3 } })
      expect(actor.state).toBe('syncing.startingContainer.runningHook.sleeping')
      expect(actor.after('hook sleep').state).toBe('idle')
    })
    test('continues the sync after a successful exec hook', () => {
      const actor = startWithHook(exec)
      expect(getCriCalls(actor)).toEqual(['ExecSync'])
      expect(actor.on(criResponse({ exitCode: 0, stdout: '', stderr: '' })).state).toBe('idle')
    })
    test('continues after a successful HTTP hook and kills the container after a failed one', () => {
      const actor = startWithHook({ httpGet: { port: 80, path: '/x' } })
      expect(getSentEvents(actor.effects, 'probe.request')).toHaveLength(1)
      expect(actor.on({ type: 'probe.response', statusCode: 200 }).state).toBe('idle')
      expect(actor.on({ type: 'probe.response', error: 'connection refused' }).state).toBe(
        'syncing.startingContainer.runningHook.killing',
      )
    })
    test.each([
      criResponse({ exitCode: 5, stdout: 'bad\n', stderr: '' }),
      criFailure('no such file'),
      callLostEvent('runtime'),
    ])('kills the container when its hook fails', (event) => {
      const actor = startWithHook(exec).on(event)
      expect(getEventReasons(actor)).toEqual(['FailedPostStartHook', 'Killing'])
      const killed = actor.on({ type: 'container.killed', name: 'c' })
      expect(killed.state).toBe('backingOff')
      expect(killed.context.startErrors['c']?.reason).toBe('PostStartHookError')
      expect(killed.context.startErrors['c']?.message).toContain('Exec lifecycle hook ([x])')
    })
  })

  describe('restarting', () => {
    const crashEvent = (attempt: number) =>
      podRelistedEvent({
        sandboxes: [],
        containers: [createExitedContainer(1, { attempt, finishedAt: START_TIME_MS + 2_000 })],
      })
    test('restarts immediately after the first crash and backs off after the second', () => {
      const once = startRunningPod().on(crashEvent(0), atSeconds(3))
      expect(once.state).toBe('syncing.startingContainer.inspectingImage')
      expect(getReportedPodStatus(once).status.containerStatuses?.[0]?.state?.terminated?.exitCode).toBe(1)
      const again = once
        .on(criResponse({ image: NGINX_IMAGE }))
        .on(criResponse({ containerId: 'c1' }))
        .on(criResponse())
        .on(
          podRelistedEvent({
            sandboxes: [],
            containers: [createExitedContainer(1, { attempt: 1, finishedAt: START_TIME_MS + 3_500 })],
          }),
          atSeconds(4),
        )
      expect(again.state).toBe('backingOff')
      expect(getEventMessages(again)).toEqual(['Back-off restarting failed container c in pod web_default(u1)'])
      expect(getSentEvents(again.effects, 'cleanup.request')[0]).toMatchObject({ containers: ['c0'] })
      const next = again.after('sync retry delay', atSeconds(30))
      expect(next.state).toBe('syncing.startingContainer.inspectingImage')
      expect(getReportedPodStatus(next).status.containerStatuses?.[0]).toMatchObject({
        restartCount: 1,
        state: {
          waiting: {
            reason: 'CrashLoopBackOff',
            message: 'back-off 10s restarting failed container=c pod=web_default(u1)',
          },
        },
      })
    })

    test('kills and restarts a container in one sync after a failed liveness probe', () => {
      const podWithProbes = makePendingPod({
        containers: [{ name: 'c', image: 'nginx:1', livenessProbe: { exec: { command: ['x'] } } }],
      })
      expect(
        startPodWorker(podWithProbes)
          .effectsOfType('spawn')
          .map(({ machine }) => machine),
      ).toEqual(['probe-worker'])
      const actor = startRunningPod(podWithProbes).on(
        { type: 'probe.result', containerId: 'c0', kind: 'liveness', result: 'failure' },
        atSeconds(9),
      )
      expect(actor.state).toBe('syncing.killing')
      expect(getEventMessages(actor)).toEqual(['Container c failed liveness probe, will be restarted'])
      expect(actor.effectsOfType('spawn')[0]?.address).toBe('container-killer/node-1/default/web/c')
      expect(actor.on({ type: 'container.killed', name: 'c' }).state).toBe('syncing.startingContainer.inspectingImage')
    })

    test('kills the remaining containers before recreating a stopped sandbox', () => {
      const actor = startRunningPod().on(
        podRelistedEvent({ sandboxes: [createSandboxStatus('NOTREADY')], containers: [] }),
        atSeconds(3),
      )
      expect(actor.state).toBe('syncing.killing')
      const recreating = actor.on({ type: 'container.killed', name: 'c' })
      expect(recreating.state).toBe('syncing.creatingSandbox')
      expect(getEventReasons(recreating)).toEqual(['SandboxChanged'])
    })

    const sidecar = makePendingPod({
      restartPolicy: 'Never',
      initContainers: [{ name: 's', image: 'x', restartPolicy: 'Always' }],
    })
    const startWithOnlySidecarRunning = () =>
      startPodWorker(sidecar, {
        runtimeState: createPodRuntimeState(createExitedContainer(0), createContainerStatus({ name: 's' })),
      })
    test('kills sidecars and stops the sandbox after the regular containers finish', () => {
      const actor = startWithOnlySidecarRunning()
      expect(actor.state).toBe('syncing.killing')
      const killed = actor.on({ type: 'container.killed', name: 's' })
      expect(killed.state).toBe('syncing.stoppingSandbox')
      expect(killed.on(criResponse()).state).toBe('idle')
    })
    test.each([
      (actor: PodWorkerHarness) => actor.on(criFailure('busy')),
      (actor: PodWorkerHarness) => actor.on(callLostEvent('runtime')),
      (actor: PodWorkerHarness) => actor.after('runtime request timeout'),
    ])('fails the sync when StopPodSandbox fails', (injectFailure) => {
      expect(injectFailure(startWithOnlySidecarRunning().on({ type: 'container.killed', name: 's' })).state).toBe(
        'backingOff',
      )
    })
  })

  describe('probes', () => {
    const podWithProbes = makePendingPod({
      containers: [{ name: 'c', image: 'nginx:1', readinessProbe: { tcpSocket: { port: 80 } }, startupProbe: {} }],
    })
    test('reports a startup probe success immediately and notifies the other probes', () => {
      const actor = startRunningPod(podWithProbes).on({
        type: 'probe.result',
        containerId: 'c0',
        kind: 'startup',
        result: 'success',
      })
      expect(getReportedPodStatus(actor).status.containerStatuses?.[0]?.started).toBe(true)
      expect(getSentEvents(actor.effects, 'container.statusUpdated').length).toBeGreaterThan(0)
      const ready = actor.on(
        { type: 'probe.result', containerId: 'c0', kind: 'readiness', result: 'success' },
        atSeconds(3),
      )
      expect(ready.context.status.conditions?.find(({ type }) => type === 'Ready')?.status).toBe('True')
    })
  })
}
