/** containerd tests for running, stopping, removing and listing sandboxes. */
import { describe, expect, test } from 'vitest'
import { containerdMachine } from '#machines/node/container-runtime/containerd/containerd'
import { startMachine } from '#test/support/machine-harness'
import {
  createSandboxConfig,
  criRequest,
  FROM_KUBELET,
  getResponses,
  getSandboxId,
  startContainerd,
  withReadySandbox,
  withRunningContainer,
} from './helpers.ts'

export default (): void => {
  describe('sandboxes', () => {
    test('get an IP, which is returned once they are ready', () => {
      const actor = startContainerd().on(criRequest('RunPodSandbox', { config: createSandboxConfig() }), FROM_KUBELET)
      expect(actor.effectsOfType('respond')).toEqual([])
      expect(actor.effectsOfType('spawn')[0]).toMatchObject({ machine: 'pod-sandbox', process: true })
      const ready = actor.on({ type: 'sandbox.ready', id: getSandboxId(actor) })
      expect(ready.effectsOfType('respond')[0]).toMatchObject({
        to: 'kubelet/node-1',
        call: 7,
        event: { reply: { podSandboxId: expect.stringMatching(/^[0-9a-f]{64}$/), ips: ['10.244.1.2'] } },
      })
      expect(ready.on({ type: 'sandbox.ready', id: getSandboxId(actor) }).effects).toEqual([])
    })
    test('use the node IP and need no CNI with hostNetwork', () => {
      const actor = withReadySandbox(
        startMachine(containerdMachine, { node: 'node-1', nodeIP: '10.0.0.1', images: [] }),
        {
          hostNetwork: true,
        },
      )
      expect(getResponses(actor)[0]).toMatchObject({ reply: { ips: ['10.0.0.1'] } })
    })
    test('fail until CNI is configured', () => {
      const withoutCni = startMachine(containerdMachine, { node: 'node-1', nodeIP: '10.0.0.1', images: [] })
      expect(withoutCni.state).toBe('serving.withoutNetwork')
      expect(getResponses(withoutCni.on(criRequest('Status'), FROM_KUBELET))[0]).toMatchObject({
        reply: {
          conditions: [
            { status: true },
            { status: false, message: 'Network plugin returns error: cni plugin not initialized' },
          ],
        },
      })
      const rejected = withoutCni.on(criRequest('RunPodSandbox', { config: createSandboxConfig() }), FROM_KUBELET)
      expect(getResponses(rejected)[0]).toMatchObject({
        type: 'cri.failed',
        error: expect.stringMatching(
          /^failed to setup network for sandbox "[0-9a-f]{64}": cni plugin not initialized$/,
        ),
      })
      const configured = withoutCni.on({ type: 'cni.configured', podCIDR: '10.244.7.0/24' })
      expect(configured.state).toBe('serving.withNetwork')
      expect(getResponses(withReadySandbox(configured))[0]).toMatchObject({ reply: { ips: ['10.244.7.2'] } })
      expect(getResponses(configured.on(criRequest('Status'), FROM_KUBELET))[0]).toMatchObject({
        reply: { conditions: [{}, { status: true }] },
      })
    })
    test.each([
      ['containerd', 'failed to reserve sandbox name "web_default_u1_0": .* is reserved for "OWNER"'],
      ['cri-o', 'error reserving pod name k8s_web_default_u1_0 for id (?!OWNER).*: name is reserved'],
      ['docker', 'for pod "web": Error response from daemon: Conflict.*"/k8s_POD_web_default_u1_0".*"OWNER"'],
    ])('are unique for a pod and attempt in %s', (runtime, pattern) => {
      const actor = withReadySandbox(startContainerd({}, undefined, runtime))
      const run = (attempt: number) => {
        const config = createSandboxConfig({ metadata: { ...createSandboxConfig().metadata, attempt } })
        return actor.on(criRequest('RunPodSandbox', { config }), FROM_KUBELET)
      }
      const error = expect.stringMatching(pattern.replace('OWNER', getSandboxId(actor)))
      expect(getResponses(run(0))).toMatchObject([{ error }])
      expect([run(0), run(1)].map(({ context }) => context.sandboxes.size)).toEqual([1, 2])
    })
    test('fail when the pod CIDR is exhausted', () => {
      let actor = startContainerd({ podCIDR: '10.244.1.0/30' })
      actor = withReadySandbox(actor, { metadata: { ...createSandboxConfig().metadata, uid: 'other' } })
      const rejected = actor.on(criRequest('RunPodSandbox', { config: createSandboxConfig() }), FROM_KUBELET)
      expect(getResponses(rejected)[0]).toMatchObject({
        error: expect.stringContaining(
          'plugin type="bridge" failed (add): failed to allocate for range 0: no IP addresses available in range set: 10.244.1.1-10.244.1.2',
        ),
      })
    })
    test('kill their containers and release their IP when stopped', () => {
      const actor = withRunningContainer()
      const stopping = actor.on(criRequest('StopPodSandbox', { podSandboxId: getSandboxId(actor) }), FROM_KUBELET)
      expect(stopping.effectsOfType('send').map(({ event }) => event)).toEqual([
        { type: 'container.stop', graceMs: 0 },
        { type: 'sandbox.stop' },
      ])
      const stopped = stopping.on({ type: 'sandbox.stopped', id: getSandboxId(actor) })
      expect(stopped.effectsOfType('respond')).toHaveLength(1)
      expect(stopped.context.allocations.byAddress.size).toBe(0)
      expect(
        stopped
          .on(criRequest('StopPodSandbox', { podSandboxId: getSandboxId(actor) }), FROM_KUBELET)
          .effectsOfType('respond'),
      ).toHaveLength(1)
      expect(stopped.on({ type: 'sandbox.stopped', id: getSandboxId(actor) }).effects).toEqual([])
      expect(getResponses(stopped.on(criRequest('ListPodSandbox'), FROM_KUBELET))[0]).toMatchObject({
        reply: { sandboxes: [{ state: 'NOTREADY' }] },
      })
    })
    test('become NOTREADY when their pause container is killed', () => {
      const actor = withReadySandbox()
      const lost = actor.on({
        type: 'peer.lost',
        address: `pod-sandbox/node-1/${getSandboxId(actor)}`,
        reason: 'crashed',
      })
      expect(lost.context.sandboxes.values()[0]?.state).toBe('NOTREADY')
      const early = startContainerd().on(criRequest('RunPodSandbox', { config: createSandboxConfig() }), FROM_KUBELET)
      const gone = early.on({
        type: 'peer.lost',
        address: `pod-sandbox/node-1/${getSandboxId(early)}`,
        reason: 'crashed',
      })
      expect(getResponses(gone)[0]).toMatchObject({ type: 'cri.failed' })
    })
    test('are removed with all their containers', () => {
      const actor = withRunningContainer()
      const removed = actor.on(criRequest('RemovePodSandbox', { podSandboxId: getSandboxId(actor) }), FROM_KUBELET)
      expect(removed.context.containers.size + removed.context.sandboxes.size).toBe(0)
      expect(removed.effectsOfType('send').map(({ event }) => event.type)).toEqual([
        'container.stop',
        'container.delete',
        'sandbox.stop',
      ])
      expect(
        removed.on(criRequest('RemovePodSandbox', { podSandboxId: 'x' }), FROM_KUBELET).effectsOfType('respond'),
      ).toHaveLength(1)
    })
  })
}
