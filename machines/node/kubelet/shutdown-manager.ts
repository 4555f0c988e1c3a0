/** Delays a host's shutdown while its pods terminate, critical pods last (pkg/kubelet/nodeshutdown). */
import { setup } from 'xstate'
import { contextFromInput, createActionHelpers, defineActor, type Effect, send } from '#actor-model/contract'
import { declareWaits } from '#protocol/causes'
import { hostActor } from '#protocol/host'
import type { PodStopped } from '#protocol/kubelet'
import type { ShutdownGracePeriods } from '#protocol/node-pressure'
import type { Pod } from '#protocol/objects'
import { hasCriticalPriority, requestPodKill } from './node/kill-pod.ts'

export interface ShutdownManagerInput extends ShutdownGracePeriods {
  readonly node: string
  /** The pods that are still running. */
  readonly pods: readonly Pod[]
}

export interface ShutdownManagerProtocol {
  readonly machine: 'shutdown-manager'
  readonly input: ShutdownManagerInput
  readonly events: PodStopped
}
export const shutdownManagerActor = defineActor<ShutdownManagerProtocol>('shutdown-manager')

const { update, effect, when, delay } = createActionHelpers<ShutdownManagerInput, PodStopped>()

const killPods = (node: string, pods: readonly Pod[], periodMs: number): Effect[] =>
  pods.map((pod) =>
    requestPodKill(node, pod, {
      reason: 'Terminated',
      message: 'Pod was terminated in response to imminent node shutdown.',
      graceSeconds: Math.floor(periodMs / 1_000),
      isDisruption: true,
    }),
  )

export const shutdownManagerMachine = setup({
  types: { context: {} as ShutdownManagerInput, events: {} as PodStopped, input: {} as ShutdownManagerInput },
  delays: {
    'regular pod grace period': delay(({ totalMs, criticalPodsMs }) => totalMs - criticalPodsMs),
    'critical pod grace period': delay(({ criticalPodsMs }) => criticalPodsMs),
  },
  guards: {
    'regular pods have stopped': when(({ pods }) => pods.every(hasCriticalPriority)),
    'critical pods have stopped': when(({ pods }) => !pods.some(hasCriticalPriority)),
  },
  actions: {
    'kill regular pods': effect(({ node, pods, totalMs, criticalPodsMs }) =>
      killPods(
        node,
        pods.filter((pod) => !hasCriticalPriority(pod)),
        totalMs - criticalPodsMs,
      ),
    ),
    'kill critical pods': effect(({ node, pods, criticalPodsMs }) =>
      killPods(node, pods.filter(hasCriticalPriority), criticalPodsMs),
    ),
    'remove stopped pod': update('pod.stopped', ({ pods }, { uid }) => ({
      pods: pods.filter(({ metadata }) => metadata.uid !== uid),
    })),
    'release inhibitor lock': effect(({ node }) => send(hostActor.at(node), { type: 'node.shutdownAllowed' })),
  },
}).createMachine({
  id: 'shutdown-manager',
  description:
    'When a node shuts down gracefully, the kubelet terminates its regular pods first, and then its critical ones.',
  meta: declareWaits({
    'regular pod grace period': "the grace period of the node's shutdown",
    'critical pod grace period': "the grace period of the node's shutdown for critical pods",
  }),
  context: contextFromInput((input: ShutdownManagerInput) => input),
  initial: 'stoppingRegularPods',
  on: { 'pod.stopped': { actions: 'remove stopped pod' } },
  states: {
    stoppingRegularPods: {
      description: 'A pod gets its own grace period or this phase, whichever is shorter.',
      entry: 'kill regular pods',
      always: { guard: 'regular pods have stopped', target: 'stoppingCriticalPods' },
      after: { 'regular pod grace period': 'stoppingCriticalPods' },
    },
    stoppingCriticalPods: {
      description: 'Pods of the system priority classes stop last, because other pods may depend on them.',
      entry: 'kill critical pods',
      always: { guard: 'critical pods have stopped', target: 'finished' },
      after: { 'critical pod grace period': 'finished' },
    },
    finished: { type: 'final', entry: 'release inhibitor lock' },
  },
})
