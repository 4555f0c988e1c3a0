/** Pod worker tests for environment variables and volumes. */

import { describe, expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { apiFailure, apiSuccess, callLostEvent, criFailure, makePendingPod } from '#test/support/fixtures/kubelet'
import {
  advancePastImageStatus,
  atSeconds,
  EMPTY_RELIST,
  getEventMessages,
  getSentEvents,
  type PodWorkerHarness,
  podUpdatedEvent,
  startPodWorker,
  withDeletionTimestamp,
} from './helpers.ts'

export default (): void => {
  describe('configuration', () => {
    const podWithEnvRef = makePendingPod({
      containers: [
        { name: 'c', image: 'nginx:1', env: [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'm', key: 'k' } } }] },
      ],
    })
    test('fetches referenced ConfigMaps before creating the container', () => {
      const actor = advancePastImageStatus(startPodWorker(podWithEnvRef))
      expect(actor.state).toBe('syncing.startingContainer.configuring.fetchingSource')
      expect(getSentEvents(actor.effects, 'api.request')[0]).toMatchObject({
        verb: 'get',
        resource: 'configmaps',
        name: 'm',
      })
      const read = actor.on(apiSuccess({ kind: 'ConfigMap', metadata: { name: 'm' }, data: { k: 'v' } }))
      expect(read.state).toBe('syncing.startingContainer.creating')
      expect(getSentEvents(read.effects, 'cri.request')[0]).toMatchObject({
        config: { envs: [{ key: 'A', value: 'v' }] },
      })
    })
    test('reports CreateContainerConfigError for a missing ConfigMap', () => {
      const actor = advancePastImageStatus(startPodWorker(podWithEnvRef)).on(apiFailure(404, 'NotFound'))
      expect(actor.context.startErrors['c']).toEqual({
        reason: 'CreateContainerConfigError',
        message: 'configmap "m" not found',
      })
      expect(getEventMessages(actor)).toEqual(['Error: configmap "m" not found'])
    })
    test.each([
      (actor: PodWorkerHarness) => actor.on(apiFailure(500, 'InternalError')),
      (actor: PodWorkerHarness) => actor.on(callLostEvent('api')),
      (actor: PodWorkerHarness) => actor.after('request timeout'),
    ])('reports a failed ConfigMap request as a cache sync failure', (injectFailure) => {
      const actor = injectFailure(advancePastImageStatus(startPodWorker(podWithEnvRef)))
      expect(actor.context.startErrors['c']?.message).toContain('failed to sync configmap cache')
    })

    const containers = [{ name: 'c', image: 'nginx', volumeMounts: [{ name: 'v', mountPath: '/v' }] }]
    const podWithVolume = makePendingPod({ containers, volumes: [{ name: 'v', configMap: { name: 'm' } }] })
    const configMapResponse = apiSuccess({ kind: 'ConfigMap', metadata: { name: 'm' }, data: {} })
    test('retries a failed mount with backoff', () => {
      const actor = startPodWorker(podWithVolume)
      expect(actor.state).toBe('syncing.mounting.fetchingSource')
      const missing = actor.on(apiFailure(404, 'NotFound'))
      expect(missing.state).toBe('syncing.mounting.backingOff')
      expect(getEventMessages(missing)).toEqual(['MountVolume.SetUp failed for volume "v" : configmap "m" not found'])
      expect(missing.after('mount backoff').on(configMapResponse).state).toBe('syncing.mounting.waitingForMount')
    })
    test('waits one mount poll interval in the first sync only', () => {
      const first = startPodWorker(podWithVolume).on(configMapResponse)
      expect(first.state).toBe('syncing.mounting.waitingForMount')
      const mounted = first.after('mount poll interval')
      expect(mounted.state).toBe('syncing.creatingSandbox')
      expect(
        mounted.on(criFailure('no CNI')).on(EMPTY_RELIST).on(podUpdatedEvent(podWithVolume), atSeconds(2)).state,
      ).toBe('syncing.creatingSandbox')
    })
    test('creates no container before Services have been listed', () => {
      const actor = startPodWorker(makePendingPod(), { services: undefined })
      expect(advancePastImageStatus(actor).context.startErrors['c']?.message).toContain(
        'services have not yet been read',
      )
      expect(advancePastImageStatus(actor.on({ type: 'services.changed', services: SortedMap.of() })).state).toContain(
        'creating',
      )
    })
    test('writes a changed ConfigMap only at the next periodic sync', () => {
      const current = { kind: 'ConfigMap', metadata: { name: 'm', resourceVersion: '2' }, data: { k: 'new' } }
      const actor = startPodWorker(podWithVolume)
        .on(configMapResponse)
        .after('mount poll interval')
        .on(criFailure('no CNI'))
        .on(EMPTY_RELIST)
        .on(
          { type: 'cache.changed', resource: 'configmaps', deltas: [{ key: 'default/m', current }] },
          { from: 'reflector/node-1/default/web/configmaps/m' },
        )
      expect(actor.context.volumeFiles).toEqual({ v: {} })
      expect(actor.on({ type: 'sync.due' }, atSeconds(70)).context.volumeFiles).toEqual({ v: { k: 'new' } })
    })
    test('keeps the old token if its refresh fails, and tries again if the clock was set back', () => {
      const sources = [{ serviceAccountToken: { path: 'token', expirationSeconds: 600 } }]
      const token = {
        metadata: { creationTimestamp: '1970-01-01T00:00:00Z' },
        spec: { expirationSeconds: 600 },
        status: { token: 'old' },
      }
      const mounted = startPodWorker(makePendingPod({ containers, volumes: [{ name: 'v', projected: { sources } }] }))
        .on(apiSuccess(token))
        .after('mount poll interval')
        .on(criFailure('no CNI'))
        .on(EMPTY_RELIST)
      const early = mounted.on({ type: 'sync.due' }, { at: 1_000, skewMs: 1_000 - atSeconds(600).at })
      expect(early.effectsOfType('setTimer').map(({ key }) => key)).toContain('token refresh')
      const actor = mounted.on({ type: 'sync.due' }, atSeconds(600)).on(callLostEvent('api'))
      expect([actor.state, actor.context.volumeFiles]).toEqual(['syncing.creatingSandbox', { v: { token: 'old' } }])
    })
    test('handles no retry or probe result while the sync loop is suspended', () => {
      const actor = startPodWorker()
        .on(criFailure('no CNI'))
        .on(EMPTY_RELIST)
        .on({ type: 'syncLoop.suspended' })
        .on({ type: 'probe.result', containerId: 'c0', kind: 'liveness', result: 'failure' })
        .after('sync retry delay', atSeconds(15))
      expect([actor.state, actor.context.probes]).toEqual(['idle', {}])
      const resumed = actor.on({ type: 'syncLoop.resumed' }, atSeconds(20))
      expect([resumed.state, resumed.context.probes]).toEqual([
        'syncing.creatingSandbox',
        { c0: { liveness: 'failure' } },
      ])
    })
    test('starts no container if the pod is deleted during mounting', () => {
      const actor = startPodWorker(podWithVolume)
        .on(configMapResponse)
        .on(podUpdatedEvent(withDeletionTimestamp(podWithVolume)), atSeconds(0.1))
      expect(actor.state).toBe('terminating.waitingForRelist')
    })
    test.each([
      (actor: PodWorkerHarness) => actor.on(apiFailure(500, 'InternalError')),
      (actor: PodWorkerHarness) => actor.on(callLostEvent('api')),
      (actor: PodWorkerHarness) => actor.after('request timeout'),
    ])('backs off when a volume source cannot be fetched', (injectFailure) => {
      expect(injectFailure(startPodWorker(podWithVolume)).state).toBe('syncing.mounting.backingOff')
    })
    test('aborts the mount backoff when this pod, not an earlier one of its name, is evicted', () => {
      const kill = (uid: string) =>
        startPodWorker(podWithVolume).on(callLostEvent('api')).on({ type: 'pod.kill', uid }).state
      expect([kill('u0'), kill('u1')]).toEqual(['syncing.mounting.backingOff', 'terminating.waitingForRelist'])
    })
    test('aborts the mount backoff when the pod is deleted', () => {
      const actor = startPodWorker(podWithVolume)
        .on(callLostEvent('api'))
        .on(podUpdatedEvent(withDeletionTimestamp(podWithVolume)), atSeconds(2))
      expect(actor.state).toBe('terminating.waitingForRelist')
    })
  })
}
