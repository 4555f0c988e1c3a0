/**
 * A leader-elected process such as kube-controller-manager or kube-scheduler. Some actors start with the process, the
 * rest when it becomes leader. On losing leadership it exits with code 1 and the init system restarts it.
 */
import { setup } from 'xstate'
import {
  type ActorSpec,
  type Address,
  contextFromInput,
  createActionHelpers,
  defineActor,
  getAddressHost,
  type ProtocolEvent,
  spawn,
  spawnFromSpec,
} from '#actor-model/contract'
import { generateUid } from '#api/meta/names'
import type { ApiServerAddress, UserInfo } from '#protocol/api'
import {
  type EventRecorderAddress,
  type LeaderElectorInput,
  type LeadershipGained,
  type LeadershipLost,
  leaderElectorActor,
} from '#protocol/cache'

export interface LeaderElectedProcessInput {
  /** Name of the Lease in kube-system. */
  readonly lease: string
  readonly apiserver: ApiServerAddress
  readonly user: UserInfo
  /** The recorder for the LeaderElection Event. It must be one of the `always` actors. */
  readonly recorder: EventRecorderAddress
  readonly always: readonly ActorSpec[]
  readonly leading: readonly ActorSpec[]
}

/** Several components run this machine, each under its own role. */
export interface LeaderElectedProcessProtocol {
  readonly machine: 'leading-process'
  readonly input: LeaderElectedProcessInput
  readonly events: LeadershipGained | LeadershipLost
}

export const kubeSchedulerActor = defineActor<LeaderElectedProcessProtocol>('kube-scheduler')
export const kubeControllerManagerActor = defineActor<LeaderElectedProcessProtocol>('kube-controller-manager')
export const cloudControllerManagerActor = defineActor<LeaderElectedProcessProtocol>('cloud-controller-manager')

type LeadershipEvent = ProtocolEvent<LeaderElectedProcessProtocol>

const { effect } = createActionHelpers<LeaderElectedProcessInput, LeadershipEvent, LeaderElectedProcessProtocol>()

export const leadingProcessMachine = setup({
  types: {
    context: {} as LeaderElectedProcessInput,
    events: {} as LeadershipEvent,
    input: {} as LeaderElectedProcessInput,
  },
  actions: {
    'start always-on actors': effect(({ always }) => spawnAll(always)),
    'start leader elector': effect((context, _, { self, seed }) => {
      const { lease, apiserver, user, recorder } = context
      const input: LeaderElectorInput = {
        apiserver,
        user,
        lease,
        recorder,
        identity: generateIdentity(self, seed),
        notify: self,
      }
      return spawn(leaderElectorActor.at(getAddressHost(self), lease), 'leader-elector', input)
    }),
    'start leader-only actors': effect(({ leading }) => spawnAll(leading)),
  },
}).createMachine({
  id: 'leading-process',
  description: 'Starts the actors of a process when it becomes the leader, and exits when it loses the Lease.',
  context: contextFromInput((input: LeaderElectedProcessInput) => input),
  entry: ['start always-on actors', 'start leader elector'],
  initial: 'standby',
  states: {
    standby: { on: { 'leadership.gained': 'leading' } },
    leading: { entry: 'start leader-only actors', on: { 'leadership.lost': 'exited' } },
    exited: { type: 'final' },
  },
})

const spawnAll = (actors: readonly ActorSpec[]) => actors.map((actor) => spawnFromSpec(actor))

/** Returns `<hostname>_<uuid>`, unique to each incarnation of the process. */
const generateIdentity = (self: Address, seed: number): string =>
  `${getAddressHost(self)}_${generateUid(seed, 'identity')}`
