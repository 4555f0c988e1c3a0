/**
 * Tracks whether the container runtime and its network are ready (`updateRuntimeUp` in kubelet.go; runtime.go). The
 * real kubelet always polls every 5 s. The simulation polls until both are ready, and resumes if the runtime process is
 * lost.
 */
import { setup } from 'xstate'
import { declareCauses } from '#protocol/causes'
import type { RuntimeAddress } from '#protocol/container-runtimes'
import type { CriErrorResponse, CriResponse, RuntimeCondition } from '#protocol/cri'
import type { KubeletProtocol } from '#protocol/kubelet'
import {
  type ActorAddress,
  type CallLostEvent,
  call,
  closeChannel,
  createActionHelpers,
  defineActor,
  initialContext,
  monitor,
  type PeerLostEvent,
  send,
} from '#runtime/contract'

export interface RuntimeHealthInput {
  readonly kubelet: ActorAddress<KubeletProtocol>
  readonly runtime: RuntimeAddress
}

export interface RuntimeHealthProtocol {
  readonly machine: 'runtime-health'
  readonly input: RuntimeHealthInput
}
export const runtimeHealthActor = defineActor<RuntimeHealthProtocol>('runtime-health')

interface RuntimeHealthContext extends RuntimeHealthInput {
  readonly lastSeenAt: number
  readonly problems: readonly string[]
}
type Events = CriResponse | CriErrorResponse | CallLostEvent | PeerLostEvent

const POLL_INTERVAL_MS = 5_000
/** The runtime is considered down after this long without a response (`maxWaitForContainerRuntime`). */
const RUNTIME_DOWN_AFTER_MS = 30_000
const RUNTIME_DOWN_MESSAGE = 'container runtime is down'
const { update, effect, updateWithEffects, when } = createActionHelpers<RuntimeHealthContext, Events>()

const getRuntimeConditions = ({ reply }: CriResponse) =>
  (reply as { conditions: readonly RuntimeCondition[] }).conditions
function getRuntimeErrors(event: CriResponse): readonly string[] {
  const failing = getRuntimeConditions(event).find(({ status }) => !status)
  if (failing === undefined) return []
  const summary =
    failing.type === 'NetworkReady' ? 'container runtime network not ready' : 'container runtime is not ready'
  return [`${summary}: ${failing.type}=false reason:${failing.reason} message:${failing.message}`]
}
const sendReadiness = ({ kubelet }: RuntimeHealthContext, problems: readonly string[]) =>
  send(kubelet, { type: 'runtime.readiness', problems })

export const runtimeHealthMachine = setup({
  types: { context: {} as RuntimeHealthContext, events: {} as Events, input: {} as RuntimeHealthInput },
  delays: { 'poll interval': POLL_INTERVAL_MS, 'runtime request timeout': 120_000 },
  guards: {
    'runtime and network are ready': when('cri.response', (_, event) => getRuntimeErrors(event).length === 0),
    'runtime unresponsive too long': when(({ lastSeenAt }, _, { at }) => at - lastSeenAt >= RUNTIME_DOWN_AFTER_MS),
  },
  actions: {
    'request runtime status': effect(({ runtime }) => call(runtime, { type: 'cri.request', call: 'Status' }, 'status')),
    'report runtime readiness': updateWithEffects('cri.response', (context, event, { at }) => {
      const problems = getRuntimeErrors(event)
      return [
        { lastSeenAt: at, problems },
        problems.join() === context.problems.join() ? [] : sendReadiness(context, problems),
      ]
    }),
    'report runtime down': updateWithEffects((context) => {
      const problems = [RUNTIME_DOWN_MESSAGE]
      return [{ problems }, problems.join() === context.problems.join() ? [] : sendReadiness(context, problems)]
    }),
    'monitor runtime process': effect(({ runtime }) => monitor(runtime)),
    'update last seen time': update((_, __, { at }) => ({ lastSeenAt: at })),
    'cancel request': effect(() => closeChannel('status')),
  },
}).createMachine({
  id: 'runtime-health',
  meta: declareCauses<RuntimeHealthContext>({
    effect(effect, { before, after: { problems, runtime } }) {
      const isAboutOutage = [...before.problems, ...problems].includes(RUNTIME_DOWN_MESSAGE)
      return effect.do === 'send' && isAboutOutage ? { polled: runtime } : undefined
    },
  }),
  context: initialContext((input, { at }) => ({ ...input, lastSeenAt: at, problems: [STATUS_CHECK_PENDING_MESSAGE] })),
  initial: 'polling',
  states: {
    polling: {
      entry: 'request runtime status',
      on: {
        'cri.response': [
          { guard: 'runtime and network are ready', target: 'ready', actions: 'report runtime readiness' },
          { target: 'notReady', actions: 'report runtime readiness' },
        ],
        'cri.failed': 'unresponsive',
        'call.lost': 'unresponsive',
      },
      after: { 'runtime request timeout': { target: 'unresponsive', actions: 'cancel request' } },
    },
    ready: {
      entry: 'monitor runtime process',
      on: { 'peer.lost': { target: 'polling', actions: 'update last seen time' } },
    },
    notReady: { after: { 'poll interval': 'polling' } },
    unresponsive: {
      after: {
        'poll interval': [
          { guard: 'runtime unresponsive too long', target: 'polling', actions: 'report runtime down' },
          { target: 'polling' },
        ],
      },
    },
  },
})

/** The error that the kubelet reports before its first runtime status check. */
const STATUS_CHECK_PENDING_MESSAGE = 'container runtime status check may not have completed yet'
