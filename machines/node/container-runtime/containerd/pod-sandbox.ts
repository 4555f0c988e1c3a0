/**
 * A pod sandbox: the pause container that holds the pod's shared Linux namespaces. It is a separate process, so it
 * survives a containerd restart.
 */
import { setup } from 'xstate'
import {
  createActionHelpers,
  deriveRandom,
  getAddressHost,
  initialContext,
  type ProtocolEvent,
  respond,
  send,
} from '#actor-model/contract'
import { declareWaits } from '#protocol/causes'
import { nodeNetworkActor } from '#protocol/cni'
import type { PodSandboxInput, PodSandboxProtocol, SandboxReady } from '#protocol/workload'
import { SANDBOX_SETUP_JITTER_MS, SANDBOX_SETUP_MS, SANDBOX_STOP_MS } from './timings.ts'

interface PodSandboxContext extends PodSandboxInput {
  readonly setUpMs: number
}
type Events = ProtocolEvent<PodSandboxProtocol>
const { effect, delay } = createActionHelpers<PodSandboxContext, Events, PodSandboxProtocol>()

const createReadyEvent = (id: string): SandboxReady => ({ type: 'sandbox.ready', id })

export const podSandboxMachine = setup({
  types: { context: {} as PodSandboxContext, events: {} as Events, input: {} as PodSandboxInput },
  delays: {
    'sandbox setup time': delay(({ setUpMs }) => setUpMs),
    'sandbox teardown time': SANDBOX_STOP_MS,
  },
  actions: {
    'attach pod IP': effect(({ runtime, socket }) =>
      socket === undefined ? [] : send(nodeNetworkActor.at(getAddressHost(runtime)), socket),
    ),
    'report sandbox ready': effect(({ runtime, id }) => send(runtime, createReadyEvent(id))),
    'report sandbox stopped': effect(({ runtime, id }) => send(runtime, { type: 'sandbox.stopped', id })),
    'respond that sandbox is ready': effect('sandbox.inspect', ({ id }, _, { from, call }) =>
      respond(from, call, createReadyEvent(id)),
    ),
  },
}).createMachine({
  id: 'pod-sandbox',
  description:
    "The sandbox of one pod in the container runtime: a pause container that holds the pod's network and IP address.",
  meta: declareWaits({
    'sandbox setup time': "the setup of the pod's sandbox",
    'sandbox teardown time': "the removal of the pod's sandbox",
  }),
  context: initialContext((input: PodSandboxInput, { seed }) => ({
    setUpMs: SANDBOX_SETUP_MS + (deriveRandom(seed, 'set-up') % SANDBOX_SETUP_JITTER_MS),
    ...input,
  })),
  initial: 'settingUp',
  states: {
    settingUp: {
      description: 'The network is set up, then the pause container is started.',
      after: { 'sandbox setup time': { target: 'ready', actions: ['report sandbox ready', 'attach pod IP'] } },
      on: { 'sandbox.stop': 'tearingDown' },
    },
    ready: {
      on: {
        'sandbox.stop': 'tearingDown',
        'sandbox.inspect': { actions: 'respond that sandbox is ready' },
      },
    },
    tearingDown: {
      description: 'The pause container is killed and the network taken down.',
      after: { 'sandbox teardown time': { target: 'stopped', actions: 'report sandbox stopped' } },
    },
    stopped: { type: 'final' },
  },
})
