/** containerd tests for recovery after a restart. */
import { describe, expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { containerdMachine } from '#machines/node/container-runtime/containerd/containerd'
import { startMachine } from '#test/support/machine-harness'
import {
  CONTAINER_EXIT,
  CONTAINERD_INPUT,
  type ContainerdHarness,
  createContainerConfig,
  createSandboxConfig,
  criRequest,
  FROM_KUBELET,
  getContainerId,
  getResponses,
  getSandboxId,
  getTestContainerAddress,
  START_TIME_MS,
  startContainerd,
} from './helpers.ts'

export default (): void => {
  describe('after a restart', () => {
    /** Builds the disk contents from the writes of successive steps. */
    function replayDiskWrites(actors: readonly ContainerdHarness[]): SortedMap<unknown> {
      let disk = SortedMap.of<unknown>()
      for (const actor of actors)
        for (const { key, value } of actor.effectsOfType('write')) disk = disk.update(key, () => value)
      return disk
    }
    function createPersistedState(): readonly [SortedMap<unknown>, string, string] {
      const sandboxed = startContainerd().on(
        criRequest('RunPodSandbox', { config: createSandboxConfig() }),
        FROM_KUBELET,
      )
      const ready = sandboxed.on({ type: 'sandbox.ready', id: getSandboxId(sandboxed) })
      const mounts = [{ volume: 'v', containerPath: '/v', readonly: false }]
      const created = ready.on(
        criRequest('CreateContainer', { podSandboxId: getSandboxId(ready), config: createContainerConfig({ mounts }) }),
        FROM_KUBELET,
      )
      const written = created.on(
        { type: 'volume.changed', key: 'u1/v', files: [] },
        { from: getTestContainerAddress(created) },
      )
      const pulled = written.on({ type: 'pull.finished', image: 'docker.io/library/x:1', outcome: 'available' })
      return [
        replayDiskWrites([sandboxed, ready, created, written, pulled]),
        getSandboxId(created),
        getContainerId(created),
      ]
    }
    const [disk, sandbox, id] = createPersistedState()

    test('inspects all containers and sandboxes, and rejects CRI calls until done', () => {
      const actor = startContainerd({}, disk)
      expect(actor.state).toBe('recovering')
      expect(actor.effectsOfType('call').map(({ to }) => to)).toEqual([
        `pod-sandbox/node-1/${sandbox}`,
        `container/node-1/${id}`,
      ])
      expect(getResponses(actor.on(criRequest('ListContainers'), FROM_KUBELET))[0]).toMatchObject({
        error: 'server is not initialized yet',
      })
      const serving = actor
        .on({ type: 'sandbox.ready', id: sandbox })
        .on({ type: 'container.inspected', id, state: 'RUNNING', startedAt: START_TIME_MS })
      expect(serving.state).toBe('serving.withNetwork')
      expect(serving.context.containers.get(id)?.startedAt).toBe(START_TIME_MS)
    })
    test('Docker stops what it finds before it serves', () => {
      const stopping = startContainerd({}, disk, 'docker')
        .on({ type: 'sandbox.ready', id: sandbox })
        .on({ type: 'container.inspected', id, state: 'RUNNING', startedAt: START_TIME_MS })
      expect(stopping.effectsOfType('send').map(({ event }) => event.type)).toEqual(['sandbox.stop', 'container.stop'])
      expect(getResponses(stopping.on(criRequest('Status'), FROM_KUBELET))[0]).toMatchObject({ type: 'cri.failed' })
      expect(stopping.on({ type: 'cni.configured', podCIDR: '10.0.0.0/24' }).context.podCIDR).toBe('10.0.0.0/24')
      const waiting = stopping.on({ type: 'sandbox.stopped', id: sandbox })
      expect(waiting.state).toBe('stoppingContainers')
      expect(waiting.on({ type: 'container.exited', id, ...CONTAINER_EXIT }).state).toBe('serving.withNetwork')
      expect(waiting.after('shutdown timeout').state).toBe('serving.withNetwork')
    })
    test('records exits that happened during the downtime', () => {
      const actor = startContainerd({}, disk).on({
        type: 'container.inspected',
        id,
        state: 'EXITED',
        startedAt: START_TIME_MS,
        exit: CONTAINER_EXIT,
      })
      expect(actor.context.containers.get(id)?.exit).toEqual(CONTAINER_EXIT)
      expect(actor.on({ type: 'container.inspected', id: 'x', state: 'CREATED', startedAt: 0 }).state).toBe(
        'serving.withNetwork',
      )
    })
    test('marks containers and sandboxes lost in a power failure as stopped', () => {
      const lost = startContainerd({}, disk)
        .on({ type: 'call.lost', channel: `inspect sandbox ${sandbox}`, reason: 'refused' })
        .on({ type: 'call.lost', channel: `inspect container ${id}`, reason: 'refused' })
      expect(lost.state).toBe('serving.withNetwork')
      expect(lost.context.containers.get(id)?.exit).toMatchObject({ exitCode: 255, reason: 'Unknown' })
      expect(lost.context.sandboxes.get(sandbox)?.state).toBe('NOTREADY')
    })
    test('stops waiting for inspections after ten seconds', () => {
      const actor = startContainerd({}, disk).on({ type: 'cni.configured', podCIDR: '10.244.2.0/24' })
      expect(actor.after('recovery timeout').state).toBe('serving.withNetwork')
    })
    test('restores images and volumes', () => {
      const actor = startMachine(containerdMachine, CONTAINERD_INPUT, 'containerd/node-1', { at: START_TIME_MS, disk })
      expect(actor.context.images.size + actor.context.volumes.size).toBe(2)
    })
  })
}
