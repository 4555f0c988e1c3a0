/** Runs containerd and its containers in an actor system to test crashes, restarts and power loss. */
import { expect, test } from 'vitest'
import { createMachine, type EventObject } from 'xstate'
import { containerMachine } from '#machines/container/container'
import { containerdMachine } from '#machines/node/container-runtime/containerd/containerd'
import { imagePullMachine } from '#machines/node/container-runtime/containerd/image-pull'
import { podSandboxMachine } from '#machines/node/container-runtime/containerd/pod-sandbox'
import type { ContainerStatus, CriReply } from '#protocol/cri'
import { ActorSystem } from '#runtime/actor-system/actor-system'
import { createCompiledLogic } from '#runtime/actor-system/engines/logic'

/** containerd cancels StopContainer unless the kubelet's process exists. */
const kubeletStub = createMachine({ id: 'kubelet' })
const logics = new Map(
  [containerdMachine, containerMachine, podSandboxMachine, imagePullMachine, kubeletStub].map((machine) => [
    machine.id,
    createCompiledLogic(machine),
  ]),
)
const input = { node: 'node-1', nodeIP: '10.0.0.1', podCIDR: '10.244.1.0/24', images: [] }

function startNode() {
  const system = new ActorSystem(logics)
  system.addHost('node-1', { address: 'containerd/node-1', machine: 'containerd', input })
  system.boot('node-1')
  system.spawn('kubelet/node-1', 'kubelet', {})
  const responses = new Map<number, EventObject>()
  system.bindExternal('client/node-1', (item) => {
    const { number, event } = item as unknown as { number: number; event: EventObject }
    responses.set(number, event)
  })
  /** Makes a CRI call as the kubelet and advances simulated time. */
  const callCri = (call: string, fields: object = {}, waitMs = 5_000): CriReply & Record<string, never> => {
    const number = system.operate({
      op: 'call',
      to: 'containerd/node-1',
      event: { type: 'cri.request', call, ...fields } as EventObject,
      from: 'client/node-1',
    })
    system.run(system.now + waitMs)
    return (responses.get(number) as never as { reply: CriReply & Record<string, never> })?.reply
  }
  return { system, callCri }
}

function startContainerWithScript(script: string) {
  const { system, callCri } = startNode()
  const metadata = { name: 'web', namespace: 'default', uid: 'u1', attempt: 0 }
  const common = { labels: {}, annotations: {} }
  const sandbox = callCri('RunPodSandbox', {
    config: { metadata, hostname: 'web', hostNetwork: false, runtimeHandler: '', portMappings: [], ...common },
  })
  callCri('PullImage', { image: 'busybox:1.36' })
  const config = {
    metadata: { name: 'c', attempt: 0 },
    image: 'busybox:1.36',
    command: ['sh', '-c', script],
    envs: [],
    mounts: [],
    ports: [],
    resources: {},
    terminationMessagePath: '/dev/termination-log',
    ...common,
  }
  const { containerId } = callCri('CreateContainer', { podSandboxId: sandbox.podSandboxId, config })
  callCri('StartContainer', { containerId }, 200)
  const status = (): ContainerStatus =>
    (callCri('ListContainers', {}, 100) as never as { containers: ContainerStatus[] }).containers[0] as ContainerStatus
  return { system, callCri, containerId, status }
}

test('starts a container, executes a command in it and stops it', () => {
  const { callCri, status, containerId } = startContainerWithScript('trap "exit 0" TERM; echo hi; sleep 3600 & wait')
  expect(status()).toMatchObject({ state: 'RUNNING', pod: { uid: 'u1' } })
  expect(callCri('ExecSync', { containerId, command: ['sh', '-c', 'echo $HOSTNAME'], timeoutSeconds: 1 })).toEqual({
    exitCode: 0,
    stdout: 'web\n',
    stderr: '',
  })
  callCri('StopContainer', { containerId, timeoutSeconds: 30 }, 50)
  expect(status()).toMatchObject({ state: 'EXITED', exitCode: 0, reason: 'Completed', logTail: 'hi\n' })
})

test('an idle container causes no ongoing message traffic', () => {
  for (const script of ['sleep infinity', 'while true; do sleep 1; done']) {
    const { system } = startContainerWithScript(script)
    system.run(system.now + 10_000)
    const before = system.counts.delivered
    system.run(system.now + 3_600_000)
    expect(system.counts.delivered - before).toBeLessThan(2)
  }
})

test('recovers an exit that happened while containerd was down', () => {
  const { system, status } = startContainerWithScript('sleep 10; exit 4')
  const { startedAt } = status()
  system.operate({ op: 'crash', process: 'containerd/node-1' })
  system.run(system.now + 20_000)
  system.spawn('containerd/node-1', 'containerd', input)
  system.run(system.now + 1_000)
  expect(status()).toMatchObject({
    state: 'EXITED',
    exitCode: 4,
    reason: 'Error',
    startedAt,
    finishedAt: startedAt + 10_000,
  })
})

test('a running container survives a containerd restart', () => {
  const { system, status, callCri, containerId } = startContainerWithScript('sleep 3600')
  system.operate({ op: 'crash', process: 'containerd/node-1' })
  system.spawn('containerd/node-1', 'containerd', input)
  system.run(system.now + 1_000)
  expect(status().state).toBe('RUNNING')
  callCri('StopContainer', { containerId, timeoutSeconds: 2 })
  expect(status()).toMatchObject({ state: 'EXITED', exitCode: 137 })
})

test('a power loss stops all containers and sandboxes', () => {
  const { system, status, callCri } = startContainerWithScript('sleep 3600')
  system.run(system.now + 1_000)
  system.operate({ op: 'powerOff', host: 'node-1' })
  system.run(system.now + 1_000)
  system.operate({ op: 'powerOn', host: 'node-1' })
  system.run(system.now + 1_000)
  expect(status()).toMatchObject({ state: 'EXITED', exitCode: 255, reason: 'Unknown' })
  for (const { state } of (callCri('ListPodSandbox') as never as { sandboxes: { state: string }[] }).sandboxes)
    expect(state).toBe('NOTREADY')
})
