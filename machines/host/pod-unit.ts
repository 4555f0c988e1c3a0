/**
 * Ties a cluster component to its system pod: the process runs while the container does, and the container exits when
 * the process does. The process keeps its `role/host` address, so replicas on one node share it.
 */
import { setup } from 'xstate'
import {
  type CallId,
  contextFromInput,
  createActionHelpers,
  monitor,
  type PeerLostEvent,
  type ProtocolEvent,
  pushToStream,
  type StreamClosedEvent,
  spawnFromSpec,
  stop,
} from '#actor-model/contract'
import type { HostUnitInput, UnitProcessEvent, UnitProtocol } from '#protocol/host'

interface Context extends HostUnitInput {
  /** The streams of the attached containers. */
  readonly containers: readonly CallId<UnitProcessEvent>[]
  /** Whether a fault keeps the process down. */
  readonly isDisabled: boolean
}
type Events = ProtocolEvent<UnitProtocol> | StreamClosedEvent | PeerLostEvent
const { update, effect, updateWithEffects, when } = createActionHelpers<Context, Events, UnitProtocol>()

const shouldRun = ({ containers, isDisabled }: Context): boolean => containers.length > 0 && !isDisabled
const notifyContainers = ({ containers }: Context, event: UnitProcessEvent) =>
  containers.map((stream) => pushToStream(stream, event))

export const podUnitMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as HostUnitInput },
  guards: {
    'process should run': when(shouldRun),
    'process should stop': when((context) => !shouldRun(context)),
  },
  actions: {
    'attach container': update(({ containers }, _, { call }) => ({ containers: [...containers, call] })),
    'detach container': update('stream.closed', ({ containers }, { stream }) => ({
      containers: containers.filter((other) => other !== stream),
    })),
    'disable the process': update(() => ({ isDisabled: true })),
    'enable the process': update(() => ({ isDisabled: false })),
    'start the process': effect((unit) => [spawnFromSpec(unit, { process: true }), monitor(unit.address)]),
    'stop the process': effect(({ address }) => stop(address)),
    'report process start': effect((context) => notifyContainers(context, { type: 'process.started' })),
    'report process exit': updateWithEffects((context, event) => {
      const exitCode = event.type !== 'peer.lost' ? 0 : event.reason === 'crashed' ? 137 : 1
      return [{ containers: [] }, notifyContainers(context, { type: 'process.exited', exitCode })]
    }),
  },
}).createMachine({
  id: 'pod-unit',
  description:
    "Runs one process for as long as its system pod's container runs, unless a fault keeps it down. The event peer.lost means that the process has exited.",
  context: contextFromInput((input: HostUnitInput) => ({
    ...input,
    containers: [],
    isDisabled: input.isDisabled ?? false,
  })),
  initial: 'inactive',
  on: {
    'unit.attach': { actions: 'attach container' },
    'stream.closed': { actions: 'detach container' },
    'unit.stop': { actions: 'disable the process' },
    'unit.start': { actions: 'enable the process' },
  },
  states: {
    inactive: {
      description: 'No container runs the process, or a fault keeps it down.',
      always: { guard: 'process should run', target: 'active' },
    },
    active: {
      description: 'The process runs. If it exits, the kubelet restarts the container.',
      entry: ['start the process', 'report process start'],
      always: {
        guard: 'process should stop',
        target: 'stopping',
        actions: ['stop the process', 'report process exit'],
      },
      on: {
        'unit.attach': { actions: ['attach container', 'report process start'] },
        'peer.lost': { target: 'inactive', actions: 'report process exit' },
      },
    },
    stopping: { description: 'Waits for the process to exit.', on: { 'peer.lost': 'inactive' } },
  },
})
