/** containerd tests for the container lifecycle and exec. */
import { describe, expect, test } from 'vitest'
import type { ContainerStatus } from '#protocol/cri'
import {
  CONTAINER_EXIT,
  createContainerConfig,
  criRequest,
  FROM_KUBELET,
  getContainerId,
  getResponses,
  getSandboxId,
  getTestContainerAddress,
  START_TIME_MS,
  withCreatedContainer,
  withReadySandbox,
  withRunningContainer,
} from './helpers.ts'

export default (): void => {
  describe('containers', () => {
    test('are created as separate processes', () => {
      const actor = withReadySandbox()
      const requested = actor.on(
        criRequest('CreateContainer', { podSandboxId: getSandboxId(actor), config: createContainerConfig() }),
        FROM_KUBELET,
      )
      expect(requested.effectsOfType('spawn')[0]).toMatchObject({
        machine: 'container',
        process: true,
        address: getTestContainerAddress(requested),
      })
      expect(requested.effectsOfType('setTimer')[0]).toMatchObject({ afterMs: 40 })
      const created = requested.on({ type: 'container.prepared', id: getContainerId(requested) })
      expect(getResponses(created)[0]).toMatchObject({ reply: { containerId: getContainerId(requested) } })
    })
    test('require an existing sandbox and image', () => {
      const actor = withReadySandbox()
      const fail = (podSandboxId: string, image: string) =>
        getResponses(
          actor.on(
            criRequest('CreateContainer', { podSandboxId, config: createContainerConfig({ image }) }),
            FROM_KUBELET,
          ),
        )[0]
      expect(fail('x', 'app:1')).toMatchObject({ code: 'NotFound', error: 'failed to find sandbox id "x": not found' })
      expect(fail(getSandboxId(actor), 'other:1')).toMatchObject({ code: 'NotFound' })
    })
    test('cannot use a Localhost seccomp profile', () => {
      const seccompLocalhostRef = '/var/lib/kubelet/seccomp/a.json'
      const actor = withReadySandbox()
      const fields = { podSandboxId: getSandboxId(actor), config: { ...createContainerConfig(), seccompLocalhostRef } }
      expect(getResponses(actor.on(criRequest('CreateContainer', fields), FROM_KUBELET))[0]).toMatchObject({
        error: expect.stringContaining(`cannot load seccomp profile "${seccompLocalhostRef}"`),
      })
    })
    test('start only once and publish events to subscribers', () => {
      const subscribed = withCreatedContainer().on(criRequest('GetContainerEvents'), {
        from: 'kubelet/node-1',
        call: 9,
      })
      const actor = withRunningContainer(subscribed)
      expect(actor.effectsOfType('respond')).toHaveLength(1)
      expect(actor.effectsOfType('push')[0]).toMatchObject({
        stream: 9,
        event: {
          events: [{ kind: 'CONTAINER_STARTED_EVENT', container: { state: 'RUNNING', startedAt: START_TIME_MS } }],
        },
      })
      const again = actor.on(criRequest('StartContainer', { containerId: getContainerId(actor) }), FROM_KUBELET)
      expect(getResponses(again)[0]).toMatchObject({
        error: expect.stringContaining('container is in CONTAINER_RUNNING state'),
      })
      const exited = actor
        .on({ type: 'stream.closed', stream: 9 })
        .on({ type: 'container.exited', id: getContainerId(actor), ...CONTAINER_EXIT })
      expect(exited.effectsOfType('push')).toEqual([])
      expect(
        getResponses(exited.on(criRequest('StartContainer', { containerId: getContainerId(actor) }), FROM_KUBELET))[0],
      ).toMatchObject({
        error: expect.stringContaining('EXITED'),
      })
      expect(getResponses(actor.on(criRequest('StartContainer', { containerId: 'x' }), FROM_KUBELET))[0]).toMatchObject(
        {
          code: 'NotFound',
        },
      )
      expect(actor.on({ type: 'container.started', id: 'x', at: START_TIME_MS }).effects).toEqual([])
    })
    test('report the runc error when they cannot start', () => {
      const actor = withCreatedContainer()
      const id = getContainerId(actor)
      const message = 'failed to create containerd task: …'
      const failed = actor
        .on(criRequest('StartContainer', { containerId: id }), FROM_KUBELET)
        .on({ type: 'container.exited', id, ...CONTAINER_EXIT, exitCode: 128, reason: 'StartError', message })
      expect(getResponses(failed)[0]).toMatchObject({ type: 'cri.failed', code: 'Unknown', error: message })
    })
    test('can be listed for the node or for one pod', () => {
      const actor = withRunningContainer()
      const list = (filter: object): unknown[] => {
        const [response] = getResponses(actor.on(criRequest('ListContainers', filter), FROM_KUBELET))
        return (response as never as { reply: { containers: ContainerStatus[] } }).reply.containers
      }
      const [{ pod }] = list({}) as [ContainerStatus]
      expect(list({ podUid: pod.uid })).toHaveLength(1)
      expect(list({ podUid: 'another' })).toEqual([])
    })

    test('cancel a pending StopContainer when the kubelet exits', () => {
      const actor = withRunningContainer()
      const lost = { type: 'peer.lost', address: FROM_KUBELET.from, reason: 'crashed' }
      const request = criRequest('StopContainer', { containerId: getContainerId(actor), timeoutSeconds: 30 })
      const cancelled = actor.on(request, FROM_KUBELET).on(lost)
      expect(cancelled.effectsOfType('send')).toMatchObject([{ event: { type: 'container.cancelStop' } }])
      expect(cancelled.on(lost).effectsOfType('send')).toEqual([])
    })

    test('complete StopContainer only after exiting', () => {
      const actor = withRunningContainer()
      const id = getContainerId(actor)
      const stopping = actor.on(criRequest('StopContainer', { containerId: id, timeoutSeconds: 30 }), FROM_KUBELET)
      expect(stopping.effectsOfType('send')[0]?.event).toEqual({ type: 'container.stop', graceMs: 30_000 })
      const exited = stopping.on({ type: 'container.exited', id, ...CONTAINER_EXIT })
      expect(exited.effectsOfType('respond')).toHaveLength(1)
      expect(exited.effectsOfType('send')[0]?.event).toEqual({ type: 'container.delete' })
      expect(exited.on({ type: 'container.exited', id, ...CONTAINER_EXIT }).effectsOfType('send')).toHaveLength(1)
      expect(
        exited
          .on(criRequest('StopContainer', { containerId: id, timeoutSeconds: 1 }), FROM_KUBELET)
          .effectsOfType('respond'),
      ).toHaveLength(1)
      const [status] = (
        getResponses(exited.on(criRequest('ListContainers'), FROM_KUBELET))[0] as never as {
          reply: { containers: ContainerStatus[] }
        }
      ).reply.containers
      expect(status).toMatchObject({
        state: 'EXITED',
        exitCode: 1,
        reason: 'Error',
        logTail: 'line\n',
        image: 'docker.io/library/app:1',
      })
    })
    test('exit with code 137 when their shim is killed', () => {
      const actor = withRunningContainer()
      const lost = actor.on({ type: 'peer.lost', address: getTestContainerAddress(actor), reason: 'crashed' })
      expect(lost.context.containers.values()[0]?.exit).toMatchObject({ exitCode: 137, reason: 'Error' })
      expect(lost.on({ type: 'peer.lost', address: getTestContainerAddress(actor), reason: 'ended' }).effects).toEqual(
        [],
      )
    })
    test('reserve their name and attempt', () => {
      const retries = [0, 1].map((attempt) =>
        withCreatedContainer(withCreatedContainer(), { metadata: { name: 'c', attempt } }),
      )
      expect(retries.map(({ context }) => context.containers.size)).toEqual([1, 2])
    })
    test('have their start published before the response to StartContainer', () => {
      const { effects } = withRunningContainer(
        withCreatedContainer().on(criRequest('GetContainerEvents'), FROM_KUBELET),
      )
      expect(effects.map((effect) => effect.do)).toEqual(['write', 'push', 'respond'])
    })
    test('can be removed while running, and removal is idempotent', () => {
      const actor = withRunningContainer()
      const containerId = getContainerId(actor)
      const removed = actor.on(criRequest('RemoveContainer', { containerId }), FROM_KUBELET)
      expect(removed.effectsOfType('send').map(({ event }) => event.type)).toEqual([
        'container.stop',
        'container.delete',
      ])
      expect(removed.context.sandboxes.values()[0]?.containers).toEqual([])
      expect(
        removed.on(criRequest('RemoveContainer', { containerId }), FROM_KUBELET).effectsOfType('respond'),
      ).toHaveLength(1)
    })
    test('report their status by ID', () => {
      const actor = withCreatedContainer()
      const getStatus = (containerId: string) =>
        getResponses(actor.on(criRequest('ContainerStatus', { containerId }), FROM_KUBELET))[0]
      expect(getStatus(getContainerId(actor))).toMatchObject({ reply: { container: { state: 'CREATED' } } })
      expect(getStatus('x')).toMatchObject({ code: 'NotFound' })
    })
    test('receive updated resource limits', () => {
      const actor = withRunningContainer()
      const containerId = getContainerId(actor)
      const resources = { limits: { cpu: '1' } }
      expect(
        actor
          .on(criRequest('UpdateContainerResources', { containerId, resources }), FROM_KUBELET)
          .effectsOfType('send')[0]?.event,
      ).toEqual({ type: 'limits.changed', resources })
      expect(
        getResponses(
          actor.on(criRequest('UpdateContainerResources', { containerId: 'x', resources }), FROM_KUBELET),
        )[0],
      ).toMatchObject({ code: 'NotFound' })
    })
    test('replace the stale files of a remote volume', () => {
      const mounts = [{ volume: 'v', containerPath: '/v', readonly: false, source: { id: 'disk' } }]
      const contents = (path: string) => ({
        type: 'volume.changed',
        key: 'disk',
        isFullList: true,
        files: [{ path, file: {} }],
      })
      const replaced = withCreatedContainer(withReadySandbox(), { mounts }).on(contents('/old')).on(contents('/new'))
      expect(replaced.context.volumes.get('disk')?.keys()).toEqual(['/new'])
    })
    test('share volume writes within a pod', () => {
      const mounts = [{ volume: 'v', containerPath: '/v', readonly: false }]
      const first = withRunningContainer(withCreatedContainer(withReadySandbox(), { mounts }))
      const writer = getTestContainerAddress(first)
      const both = withCreatedContainer(first, { metadata: { name: 'd', attempt: 0 }, mounts })
      const change = {
        type: 'volume.changed',
        key: 'u1/v',
        files: [{ path: '/x', file: { kind: 'file', content: 'a', size: 1 } }],
      }
      const shared = both.on(change, { from: writer })
      const listAnnounced = (actor: typeof both) =>
        actor.effectsOfType('send').flatMap(({ to, event }) => (event.type === 'volume.shared' ? to : []))
      expect(listAnnounced(withCreatedContainer(withReadySandbox(), { mounts }))).toEqual([])
      expect(shared.effectsOfType('send')).toEqual([])
      const third = withCreatedContainer(shared, { metadata: { name: 'e', attempt: 0 }, mounts })
      expect(third.context.volumes.get('u1/v')?.get('/x')?.content).toBe('a')
      const exited = third.on({ type: 'peer.lost', address: writer, reason: 'crashed' })
      expect(listAnnounced(exited)).toHaveLength(2)
      expect(listAnnounced(exited)).not.toContain(writer)
    })
  })

  describe('commands in containers', () => {
    const exec = (containerId: string) => criRequest('ExecSync', { containerId, command: ['true'], timeoutSeconds: 1 })
    test('are forwarded to the container and return its result', () => {
      const actor = withRunningContainer()
      const requested = actor.on(exec(getContainerId(actor)), FROM_KUBELET)
      const channel = requested.effectsOfType('call')[0]?.channel as string
      const result = { type: 'cri.response', reply: { exitCode: 0, stdout: '', stderr: '' } }
      expect(requested.on(result, { channel }).effectsOfType('respond')[0]).toMatchObject({
        to: 'kubelet/node-1',
        call: 7,
        event: result,
      })
      expect(
        requested
          .on({ type: 'cri.failed', code: 'DeadlineExceeded', error: 'e' }, { channel })
          .effectsOfType('respond'),
      ).toHaveLength(1)
      expect(getResponses(requested.on({ type: 'call.lost', channel, reason: 'reset' }))[0]).toMatchObject({
        code: 'NotFound',
        error: expect.stringContaining('no running task found'),
      })
    })
    test('receive stdin input', () => {
      const actor = withRunningContainer()
      const containerId = getContainerId(actor)
      const typed = actor.on(criRequest('ExecInput', { containerId, pid: 2, text: 'ls\n' }), FROM_KUBELET)
      expect(typed.effectsOfType('call')[0]?.event).toMatchObject({ type: 'container.input', pid: 2, text: 'ls\n' })
    })
    test('fail if the container is not running', () => {
      const actor = withCreatedContainer()
      const id = getContainerId(actor)
      expect(getResponses(actor.on(exec(id), FROM_KUBELET))[0]).toMatchObject({
        error: expect.stringContaining('CONTAINER_CREATED'),
      })
      const exited = actor.on({ type: 'container.exited', id, ...CONTAINER_EXIT })
      expect(getResponses(exited.on(exec(id), FROM_KUBELET))[0]).toMatchObject({
        error: 'failed to exec in container: container is in CONTAINER_EXITED state',
      })
      expect(getResponses(actor.on(exec('x'), FROM_KUBELET))[0]).toMatchObject({ code: 'NotFound' })
    })
  })
}
