/** Fixtures and helpers for containerd tests. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { containerdMachine } from '#machines/node/container-runtime/containerd/containerd'
import type { ContainerdInput } from '#protocol/container-runtimes'
import type { ContainerConfig, PodSandboxConfig } from '#protocol/cri'
import type { ContainerExitStatus } from '#protocol/workload'
import { startMachine } from '#test/support/machine-harness'

export const START_TIME_MS = 1_000_000
export const FROM_KUBELET = { from: 'kubelet/node-1', call: 7 }
export const CONTAINERD_INPUT: ContainerdInput = {
  node: 'node-1',
  nodeIP: '10.0.0.1',
  podCIDR: '10.244.1.0/29',
  images: [
    { image: 'app:*', sizeBytes: 2_000_000, preloaded: true },
    { image: 'typo:*', pull: 'missing' },
  ],
}
export const createSandboxConfig = (overrides: Partial<PodSandboxConfig> = {}): PodSandboxConfig => ({
  metadata: { name: 'web', namespace: 'default', uid: 'u1', attempt: 0 },
  hostname: 'web',
  labels: {},
  annotations: {},
  hostNetwork: false,
  runtimeHandler: '',
  portMappings: [],
  ...overrides,
})
export const createContainerConfig = (overrides: Partial<ContainerConfig> = {}): ContainerConfig => ({
  metadata: { name: 'c', attempt: 0 },
  image: 'app:1',
  envs: [],
  mounts: [],
  ports: [],
  resources: {},
  labels: {},
  annotations: {},
  terminationMessagePath: '/dev/termination-log',
  ...overrides,
})
export const criRequest = (call: string, overrides: object = {}) => ({ type: 'cri.request', call, ...overrides })
export const CONTAINER_EXIT: ContainerExitStatus = {
  startedAt: START_TIME_MS,
  finishedAt: START_TIME_MS + 5,
  exitCode: 1,
  reason: 'Error',
  message: '',
  terminationMessage: '',
  log: [{ at: START_TIME_MS, stream: 'stdout', text: 'line\n' }],
}

export type ContainerdHarness = ReturnType<typeof startContainerd>
export const startContainerd = (
  overrides: Partial<ContainerdInput> = {},
  disk?: SortedMap<unknown>,
  name = 'containerd',
) =>
  startMachine(containerdMachine, { ...CONTAINERD_INPUT, ...overrides }, `${name}/node-1`, {
    at: START_TIME_MS,
    disk,
  })
export const getResponses = (actor: ContainerdHarness) =>
  actor.effectsOfType('respond').map(({ event }) => event as never as Record<string, never>)
export const getSandboxId = (actor: ContainerdHarness): string => actor.context.sandboxes.keys()[0] as string
export const getContainerId = (actor: ContainerdHarness): string => actor.context.containers.keys().at(-1) as string

export function withReadySandbox(
  actor = startContainerd(),
  overrides: Partial<PodSandboxConfig> = {},
): ContainerdHarness {
  const requested = actor.on(criRequest('RunPodSandbox', { config: createSandboxConfig(overrides) }), FROM_KUBELET)
  return requested.on({ type: 'sandbox.ready', id: requested.context.sandboxes.keys().at(-1) })
}
export function withCreatedContainer(
  actor = withReadySandbox(),
  overrides: Partial<ContainerConfig> = {},
): ContainerdHarness {
  const requested = actor.on(
    criRequest('CreateContainer', { podSandboxId: getSandboxId(actor), config: createContainerConfig(overrides) }),
    FROM_KUBELET,
  )
  return requested.on({ type: 'container.prepared', id: getContainerId(requested) })
}
export function withRunningContainer(actor = withCreatedContainer()): ContainerdHarness {
  const containerId = getContainerId(actor)
  return actor
    .on(criRequest('StartContainer', { containerId }), FROM_KUBELET)
    .on({ type: 'container.started', id: containerId, at: START_TIME_MS })
}
export const getTestContainerAddress = (actor: ContainerdHarness): string => `container/node-1/${getContainerId(actor)}`
