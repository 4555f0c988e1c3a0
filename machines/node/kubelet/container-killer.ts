/**
 * Stops one container within its grace period (`killContainer` in kuberuntime_container.go). Runs the preStop hook,
 * waits for the sidecar termination order, then sends SIGTERM with the remaining grace period (at least 2 s).
 */
import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  closeChannel,
  contextFromInput,
  createActionHelpers,
  getMonotonicTime,
  type ProtocolEvent,
  send,
} from '#actor-model/contract'
import { declareExpiry, declareWaits } from '#protocol/causes'
import type { CriErrorResponse, CriResponse, ExecResult, ProbeResponse } from '#protocol/cri'
import type { ContainerKillerInput, ContainerKillerProtocol } from '#protocol/kubelet'
import { toObjectReference } from '#protocol/objects'
import { getContainerByName, getContainerFieldPath } from './pod/runtime-state.ts'
import { getLifecycleHookError, runLifecycleHook } from './pod/start-container.ts'

interface ContainerKillerContext extends ContainerKillerInput {
  readonly startedAt: number
}
type Events = ProtocolEvent<ContainerKillerProtocol> | CriResponse | CriErrorResponse | ProbeResponse | CallLostEvent

const MIN_GRACE_PERIOD_SECONDS = 2
const GRACE_PERIOD_EXPIRED = declareExpiry((seconds) => `the grace period of ${seconds}s expired`)
const { update, effect, when, delay } = createActionHelpers<ContainerKillerContext, Events, ContainerKillerProtocol>()

const getPreStopHook = ({ pod, name }: ContainerKillerContext) => getContainerByName(pod, name)?.lifecycle?.preStop
/** Only whole elapsed seconds are subtracted from the grace period. */
const getRemainingGraceSeconds = ({ graceSeconds, startedAt }: ContainerKillerContext, at: number): number =>
  graceSeconds - Math.floor((at - startedAt) / 1_000)

export const containerKillerMachine = setup({
  types: { context: {} as ContainerKillerContext, events: {} as Events, input: {} as ContainerKillerInput },
  delays: {
    'grace period': delay(
      (context, _, clock) => Math.max(0, getRemainingGraceSeconds(context, getMonotonicTime(clock))) * 1_000,
    ),
    'hook sleep': delay((context) => (getPreStopHook(context)?.sleep?.seconds ?? 0) * 1_000),
    'retry interval': 10_000,
  },
  guards: {
    'container has preStop hook': when((context) => getPreStopHook(context) !== undefined && context.graceSeconds > 0),
    'hook is a sleep action': when((context) => getPreStopHook(context)?.sleep !== undefined),
    'hook succeeded': when((context, event) => {
      const reply = event.type === 'cri.response' ? (event.reply as ExecResult) : (event as ProbeResponse)
      return getLifecycleHookError(getPreStopHook(context) ?? {}, context.name, context.pod, reply) === undefined
    }),
    'container is running': when(
      'cri.response',
      (_, { reply }) => 'container' in reply && reply.container.state === 'RUNNING',
    ),
    'preceding containers stopped': when(({ after }) => after.length === 0),
  },
  actions: {
    'record stopped container': update('container.killed', ({ after }, { name }) => ({
      after: after.filter((other) => other !== name),
    })),
    'run preStop hook': effect((context, _, { self }) =>
      runLifecycleHook(
        getPreStopHook(context) ?? {},
        getContainerByName(context.pod, context.name),
        context.containerId,
        {
          runtime: context.parts.runtime,
          self,
        },
      ),
    ),
    'record FailedPreStopHook': effect(({ parts, pod, name }) =>
      send(parts.recorder, {
        type: 'event.record',
        involvedObject: { ...toObjectReference(pod), fieldPath: getContainerFieldPath(pod, name) },
        kind: 'Warning',
        reason: 'FailedPreStopHook',
        message: 'PreStopHook failed',
      }),
    ),
    'request PLEG relist': effect(({ parts }) => send(parts.pleg, { type: 'relist.awaited' })),
    'request container status': effect(({ parts, containerId }) =>
      call(parts.runtime, { type: 'cri.request', call: 'ContainerStatus', containerId }, 'runtime'),
    ),
    'restart grace period': update((_, __, clock) => ({ startedAt: getMonotonicTime(clock) })),
    'cancel request': effect(() => closeChannel()),
    'stop the container': effect((context, _, clock) => {
      const timeoutSeconds = Math.max(
        MIN_GRACE_PERIOD_SECONDS,
        getRemainingGraceSeconds(context, getMonotonicTime(clock)),
      )
      const { parts, containerId } = context
      return call(parts.runtime, { type: 'cri.request', call: 'StopContainer', containerId, timeoutSeconds }, 'runtime')
    }),
    'notify pod worker': effect(({ worker, name }) => send(worker, { type: 'container.killed', name })),
  },
}).createMachine({
  id: 'container-killer',
  description:
    'Stops one container. It runs the preStop hook, and then has the runtime send SIGTERM and, at the end of the grace period, SIGKILL.',
  meta: {
    ...declareWaits({
      'grace period': "the pod's termination grace period",
      'hook sleep': 'the preStop hook',
      'retry interval': "the kubelet's retry to stop the container",
    }),
    slide: {
      title: 'How the kubelet stops a container',
      states: {
        starting: 'Check the container: does it have a preStop hook?',
        runningHook: 'Run the hook: within the grace period',
        waitingForTerminationOrder: 'Wait if it is a sidecar: the other containers stop first',
        stopping: 'Stop the container: SIGTERM, then SIGKILL when the grace period ends',
        stopped: 'Stopped',
      },
      arrows: {
        'starting > runningHook': 'yes',
        'starting > waitingForTerminationOrder': 'no',
        'runningHook > waitingForTerminationOrder > stopping > stopped': '',
      },
      sidePaths: ['backingOff', 'waitingForRelist', 'checkingContainer'],
    },
  },
  context: contextFromInput((input, clock) => ({ ...input, startedAt: getMonotonicTime(clock) })),
  initial: 'starting',
  on: { 'container.killed': { actions: 'record stopped container' } },
  states: {
    starting: {
      always: [
        { guard: 'container has preStop hook', target: 'runningHook' },
        { target: 'waitingForTerminationOrder' },
      ],
    },
    runningHook: {
      description: 'Time spent in the preStop hook counts against the grace period.',
      initial: 'starting',
      after: {
        'grace period': [
          { guard: 'hook is a sleep action', target: 'waitingForTerminationOrder', meta: GRACE_PERIOD_EXPIRED },
          {
            target: 'waitingForTerminationOrder',
            actions: ['cancel request', 'record FailedPreStopHook'],
            meta: GRACE_PERIOD_EXPIRED,
          },
        ],
      },
      states: {
        starting: { always: [{ guard: 'hook is a sleep action', target: 'sleeping' }, { target: 'calling' }] },
        sleeping: { after: { 'hook sleep': '#container-killer.waitingForTerminationOrder' } },
        calling: {
          entry: 'run preStop hook',
          on: {
            'cri.response': [
              { guard: 'hook succeeded', target: '#container-killer.waitingForTerminationOrder' },
              { target: '#container-killer.waitingForTerminationOrder', actions: 'record FailedPreStopHook' },
            ],
            'probe.response': [
              { guard: 'hook succeeded', target: '#container-killer.waitingForTerminationOrder' },
              { target: '#container-killer.waitingForTerminationOrder', actions: 'record FailedPreStopHook' },
            ],
            'cri.failed': {
              target: '#container-killer.waitingForTerminationOrder',
              actions: 'record FailedPreStopHook',
            },
            'call.lost': {
              target: '#container-killer.waitingForTerminationOrder',
              actions: 'record FailedPreStopHook',
            },
          },
        },
      },
    },
    waitingForTerminationOrder: {
      description: 'A sidecar is stopped only after the containers that depend on it.',
      always: { guard: 'preceding containers stopped', target: 'stopping' },
      after: { 'grace period': { target: 'stopping', meta: GRACE_PERIOD_EXPIRED } },
    },
    stopping: {
      entry: 'stop the container',
      on: { 'cri.response': 'stopped', 'cri.failed': 'backingOff', 'call.lost': 'backingOff' },
    },
    backingOff: {
      description: 'StopContainer failed and will be retried.',
      after: { 'retry interval': 'waitingForRelist' },
    },
    waitingForRelist: {
      description: 'A retry needs fresh runtime state, so it follows the return of the runtime at once.',
      entry: 'request PLEG relist',
      on: { 'pod.relisted': 'checkingContainer' },
    },
    checkingContainer: {
      description:
        'If the container still runs, the retry begins again, with the preStop hook and the whole grace period.',
      entry: 'request container status',
      on: {
        'cri.response': [
          { guard: 'container is running', target: 'starting', actions: 'restart grace period' },
          { target: 'stopped' },
        ],
        'cri.failed': 'stopping',
        'call.lost': 'backingOff',
      },
    },
    stopped: { type: 'final', entry: 'notify pod worker' },
  },
})
