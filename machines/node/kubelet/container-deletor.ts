/** Removes exited containers and stopped sandboxes that are no longer needed (pkg/kubelet/pod_container_deletor.go). */
import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  closeChannel,
  createActionHelpers,
  initialContext,
  type ProtocolEvent,
} from '#actor-model/contract'
import { declareWaits } from '#protocol/causes'
import type { CriErrorResponse, CriRequest, CriResponse } from '#protocol/cri'
import {
  type ContainerCleanupRequest,
  type ContainerDeletorInput,
  type ContainerDeletorProtocol,
  RUNTIME_REQUEST_TIMEOUT_MS,
} from '#protocol/kubelet'

interface ContainerDeletorContext extends ContainerDeletorInput {
  readonly queue: readonly CriRequest[]
}
type Events = ProtocolEvent<ContainerDeletorProtocol> | CriResponse | CriErrorResponse | CallLostEvent

const { update, effect, when } = createActionHelpers<ContainerDeletorContext, Events, ContainerDeletorProtocol>()

export const containerDeletorMachine = setup({
  types: { context: {} as ContainerDeletorContext, events: {} as Events, input: {} as ContainerDeletorInput },
  delays: { 'runtime request timeout': RUNTIME_REQUEST_TIMEOUT_MS },
  guards: { 'removal is queued': when(({ queue }) => queue.length > 0) },
  actions: {
    'enqueue removals': update('cleanup.request', ({ queue }, event) => ({
      queue: [...queue, ...toRemoveRequests(event)],
    })),
    'send next remove request': effect(({ runtime, queue }) =>
      queue[0] === undefined ? [] : call(runtime, queue[0], 'remove'),
    ),
    'dequeue removal': update(({ queue }) => ({ queue: queue.slice(1) })),
    'cancel request': effect(() => closeChannel('remove')),
  },
}).createMachine({
  id: 'container-deletor',
  description:
    "The kubelet's queue of unneeded containers, sandboxes and images, which it has the container runtime (CRI) remove one at a time.",
  meta: declareWaits({ 'runtime request timeout': 'a call of the container runtime that timed out' }),
  context: initialContext((input) => ({ ...input, queue: [] })),
  initial: 'idle',
  on: { 'cleanup.request': { actions: 'enqueue removals' } },
  states: {
    idle: { always: { guard: 'removal is queued', target: 'removing' } },
    removing: {
      description: 'A removal fails only while the runtime is down. Its return makes the kubelet look for leftovers.',
      entry: 'send next remove request',
      exit: 'dequeue removal',
      on: { 'cri.response': 'idle', 'cri.failed': 'idle', 'call.lost': 'idle' },
      after: { 'runtime request timeout': { target: 'idle', actions: 'cancel request' } },
    },
  },
})

/** Builds the CRI remove requests, with containers ordered before their sandboxes. */
const toRemoveRequests = ({ containers, sandboxes, images = [] }: ContainerCleanupRequest): CriRequest[] => [
  ...containers.map((containerId) => ({ type: 'cri.request', call: 'RemoveContainer', containerId }) as const),
  ...sandboxes.map((podSandboxId) => ({ type: 'cri.request', call: 'RemovePodSandbox', podSandboxId }) as const),
  ...images.map((image) => ({ type: 'cri.request', call: 'RemoveImage', image }) as const),
]
