/** The lifecycle of a virtual machine, which controls the power of its host. */

import { setup } from 'xstate'
import {
  contextFromInput,
  createActionHelpers,
  defineActor,
  type ProtocolEvent,
  send,
  setHostPower,
  spawn,
  stop,
  toMilliseconds,
} from '#actor-model/contract'
import { toControllerUser } from '#client/controller/service-account'
import { declareWaits } from '#protocol/causes'
import { CLOUD_API_ADDRESS, type CloudInstance } from '#protocol/cloud'
import { type KubectlInput, type KubectlProtocol, toForcedDrain } from '#protocol/kubectl'
import { kubeletActor } from '#protocol/kubelet'
import type { CloudInstanceInput, CloudInstanceProtocol } from './messages.ts'

type Events = ProtocolEvent<CloudInstanceProtocol>

const { update, effect, when, delay } = createActionHelpers<CloudInstanceInput, Events, CloudInstanceProtocol>()
const reportState = (state: CloudInstance['state']) =>
  effect(({ instance }) =>
    send(CLOUD_API_ADDRESS, {
      type: 'cloud.instanceChanged',
      instance: { ...instance, state },
    }),
  )
const terminationHandlerActor = defineActor<KubectlProtocol, [host: string, instance: string]>('termination-handler')
const getDrainAddress = ({ name }: CloudInstance) => terminationHandlerActor.beside(CLOUD_API_ADDRESS, name)

export const cloudInstanceMachine = setup({
  types: { context: {} as CloudInstanceInput, events: {} as Events, input: {} as CloudInstanceInput },
  delays: {
    'launch time': delay(({ launchTimeMs }) => launchTimeMs),
    'notice period': delay(({ spot }) => toMilliseconds(spot?.notice ?? 0)),
  },
  guards: {
    'zone is down': when(({ isZoneDown }) => isZoneDown),
    'instance is running': when(({ instance }) => instance.state === 'running'),
    'instance is stopped': when(({ instance }) => instance.state === 'stopped'),
    'instance has failed': when(({ instance }) => instance.state === 'failed'),
    'launch fails with an error': when(({ instance }) => instance.launchFailure?.error !== undefined),
    'host cannot boot': when(({ instance }) => instance.launchFailure !== undefined),
  },
  actions: {
    'store zone status': update('zone.changed', (_, { isZoneDown }) => ({ isZoneDown })),
    'report pending': reportState('pending'),
    'report running': reportState('running'),
    'report stopped': reportState('stopped'),
    'report failed': reportState('failed'),
    'report deleted': reportState('deleted'),
    'power host on': effect(({ instance }) => setHostPower(instance.name, 'on')),
    'power host off': effect(({ instance }) => setHostPower(instance.name, 'off')),
    'remove host': effect(({ instance }) => setHostPower(instance.name, 'removed')),
    'give interruption notice': effect(({ instance, spot, apiserver }, _, { self }) => {
      if (spot?.onNotice === undefined) return []
      if (spot.onNotice === 'shutdown') {
        const noticeMs = toMilliseconds(spot.notice)
        const periods = { totalMs: noticeMs, criticalPodsMs: noticeMs / 2 }
        return send(kubeletActor.at(instance.name), { type: 'node.shutdown', periods })
      }
      const user = toControllerUser('node-termination-handler')
      const input: KubectlInput = {
        apiserver,
        user,
        command: toForcedDrain(instance.name),
        notify: self,
      }
      return spawn(getDrainAddress(instance), 'kubectl', input)
    }),
    'stop draining': effect(({ instance }) => stop(getDrainAddress(instance))),
  },
}).createMachine({
  id: 'cloud-instance',
  description: 'A virtual machine of the simulated cloud.',
  meta: declareWaits({
    'launch time': 'the launch of the instance',
    'notice period': 'the notice period of the spot instance',
  }),
  context: contextFromInput((input: CloudInstanceInput) => input),
  initial: 'loading',
  on: { 'instance.delete': '.deleted', 'zone.changed': { actions: 'store zone status' } },
  states: {
    loading: {
      description: 'The initial instances of a cluster are already running.',
      always: [
        { guard: 'instance is running', target: 'running' },
        { guard: 'instance is stopped', target: 'stopped' },
        { guard: 'instance has failed', target: 'failed' },
        { target: 'pending' },
      ],
    },
    pending: {
      description: 'The cloud allocates the machine, which is not possible while its zone is down.',
      entry: 'report pending',
      on: { 'instance.stop': 'stopped', 'instance.interrupt': 'deleted' },
      after: {
        'launch time': [
          { guard: 'zone is down', target: 'pending', reenter: true },
          { guard: 'launch fails with an error', target: 'failed' },
          { guard: 'host cannot boot', target: 'running' },
          { target: 'running', actions: 'power host on' },
        ],
      },
    },
    running: {
      description: 'The cloud reports this state even if the host has failed or its zone is down.',
      entry: 'report running',
      on: { 'instance.stop': 'stopped', 'instance.interrupt': 'interrupted' },
    },
    failed: {
      description: 'The cloud could not allocate the machine, and lists it with the error until it is deleted.',
      entry: 'report failed',
      on: { 'instance.interrupt': 'deleted' },
    },
    interrupted: {
      description: 'The node is drained or shut down. The instance is reclaimed on time, whatever still runs on it.',
      entry: 'give interruption notice',
      exit: 'stop draining',
      after: { 'notice period': 'deleted' },
    },
    stopped: {
      description: 'The host has no power, but keeps its disks and its address.',
      entry: ['power host off', 'report stopped'],
      on: { 'instance.start': 'pending', 'instance.interrupt': 'deleted' },
    },
    deleted: { description: 'The host never returns.', entry: ['remove host', 'report deleted'], type: 'final' },
  },
})
