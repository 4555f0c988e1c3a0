/**
 * One container and the program in it. It is a separate process on its host, so it survives a restart of the container
 * runtime, which then recovers its state with `container.inspect`. It does not survive a power loss.
 *
 * Modelled on containerd's shim and runc: a container is created, started, and stopped with SIGTERM and then SIGKILL.
 * Its exit status is kept until the runtime deletes it.
 */

import { setup } from 'xstate'
import { declareWait } from '#protocol/causes'
import { type UnitProcessEvent, unitActor } from '#protocol/host'
import { offerPacketToNextListener } from '#protocol/packet'
import type { ContainerInput, ContainerInspectResponse, ContainerProtocol } from '#protocol/workload'
import { DAEMON_SHUTDOWN_GRACE_MS } from '#protocol/workload'
import {
  cancelTimer,
  closeChannel,
  createActionHelpers,
  type EventDeliveryMetadata,
  getAddressHost,
  initialContext,
  monitor,
  openStream,
  type PeerLostEvent,
  type ProtocolEvent,
  respond,
  send,
} from '#runtime/contract'
import {
  applyVolumeChange,
  type ContainerContext,
  createContainerContext,
  createExitStatus,
  createStartErrorStatus,
  getContainerLog,
  type PendingContainerCaller,
  refreshContainerMounts,
  reportContainerUsage,
  resumeContainerScript,
  signalContainer,
  startMainProcess,
  updateContainerUsage,
} from './container-context.ts'
import { createCriError, execInContainer, handleExecTimeout, handleTerminalInput } from './exec.ts'
import { type LogDue, pushWholeLog } from './log-follow.ts'
import { readResolverConfig } from './network/resolver.ts'
import type { RequestFinished } from './network/types.ts'
import { getProgramExit } from './program.ts'
import { spawnProgramActors } from './program-actors.ts'
import {
  bindContainerPorts,
  handleContainerHttpRequest,
  handleContainerPacket,
  handleContainerProbe,
  handleRequestResult,
  PROBE_CONNECTION_REFUSED,
  type ResponseDue,
  recordConnection,
  sendDueResponse,
} from './serving.ts'
import { exceedsMemoryLimit, MEMORY_ALLOCATION_MS } from './usage.ts'

type ScriptDue = { readonly type: 'script.due' }
type ProgramExited = { readonly type: 'program.exited' }
type ExecExpired = { readonly type: 'exec.expired'; readonly pid: number; readonly timeoutMs: number }
type ContainerEvent =
  | ProtocolEvent<ContainerProtocol>
  | LogDue
  | UnitProcessEvent
  | PeerLostEvent
  | RequestFinished
  | ResponseDue
  | ScriptDue
  | ProgramExited
  | ExecExpired
const { update, effect, updateWithEffects, when, delay } = createActionHelpers<
  ContainerContext,
  ContainerEvent,
  ContainerProtocol
>()

/** The time from StartContainer until the program starts, measured in recordings of runc. */
const RUNC_START_MS = 80

const toCaller = ({ from, call }: EventDeliveryMetadata): PendingContainerCaller => ({ from, call })

function reportExit({ id, runtime, exit }: ContainerContext) {
  if (exit === undefined) throw new Error(`Invariant violated: exited container ${id} has no exit status`)
  return send(runtime, { type: 'container.exited', id, ...exit })
}

function createInspectResponse({ id, startedAt, exit }: ContainerContext): ContainerInspectResponse {
  if (exit !== undefined) return { type: 'container.inspected', id, state: 'EXITED', startedAt, exit }
  return { type: 'container.inspected', id, state: startedAt > 0 ? 'RUNNING' : 'CREATED', startedAt }
}

export const containerMachine = setup({
  types: { context: {} as ContainerContext, events: {} as ContainerEvent, input: {} as ContainerInput },
  delays: {
    'start delay': delay(({ program }) => RUNC_START_MS + program.behaviour.startMs),
    'time until ready': delay(({ program }) => program.behaviour.readyAfterMs),
    'shutdown time': delay(({ program: { behaviour } }) =>
      behaviour.onTerm === 'ignored' ? 0 : behaviour.onTerm.afterMs,
    ),
    'memory allocation time': MEMORY_ALLOCATION_MS,
    'grace period': delay(({ graceMs }) => graceMs),
  },
  guards: {
    'executable not found': when(({ program }) => program.runs === 'nothing'),
    'program is a script': when(({ program }) => program.runs === 'script'),
    'script handles SIGTERM': when(({ program }) => program.runs === 'script' && program.profile.onTerm === undefined),
    'program is ready immediately': when(({ program }) => program.behaviour.readyAfterMs === 0),
    'main process is running': when(({ startedAt, exit }) => startedAt > 0 && exit === undefined),
    'program is a cluster component': when(({ program }) => program.role !== undefined),
    'runtime shut down': when(
      'peer.lost',
      ({ runtime }, { address, reason }) => address === runtime && reason === 'ended',
    ),
    'memory usage exceeds limit': when(({ program, config, siblingMemoryBytes }) =>
      exceedsMemoryLimit(program.behaviour, config, siblingMemoryBytes),
    ),
    'main process exited': when(({ exit }) => exit !== undefined),
    'grace period is zero': when('container.stop', (_, { graceMs }) => graceMs === 0),
    'program ignores SIGTERM': when(({ program }) => program.behaviour.onTerm === 'ignored'),
  },
  actions: {
    'start main process': updateWithEffects((context, _, clock) => startMainProcess(context, clock)),
    'record StartError': update((context, _, clock) => ({ exit: createStartErrorStatus(context, clock) })),
    'report container started': effect(({ id, runtime, startedAt }) =>
      send(runtime, { type: 'container.started', id, at: startedAt }),
    ),
    'report container exited': effect(reportExit),
    'resume script': updateWithEffects((context, _, clock) => resumeContainerScript(context, clock)),
    'record program exit': update((context, _, clock) => {
      const exits = getProgramExit(context.program.behaviour)
      return { exit: createExitStatus(context, exits?.code ?? 0, exits?.oomKilled === true, clock) }
    }),
    'record OOM kill': update((context, _, clock) => ({ exit: createExitStatus(context, 137, true, clock) })),
    'report changed usage': updateWithEffects(updateContainerUsage),
    'repeat usage report': effect(reportContainerUsage),
    'store grace period': update('container.stop', (_, { graceMs }) => ({ graceMs })),
    'send SIGTERM': updateWithEffects((context, _, clock) =>
      context.program.profile.onTerm === undefined ? signalContainer(context, 'TERM', clock) : [{}, []],
    ),
    'record exit after SIGTERM': update((context, _, clock) => {
      const { onTerm } = context.program.behaviour
      return { exit: createExitStatus(context, onTerm === 'ignored' ? 137 : onTerm.code, false, clock) }
    }),
    'send SIGKILL': update((context, _, clock) => ({
      exit: createExitStatus(context, 137, context.shell.oomKilled, clock),
    })),
    'start exec': updateWithEffects('container.execute', (context, event, delivery) =>
      execInContainer(context, toCaller(delivery), event, delivery, delivery.seed),
    ),
    'handle terminal input': updateWithEffects('container.input', (context, event, delivery) =>
      handleTerminalInput(context, toCaller(delivery), event, delivery),
    ),
    'kill timed-out exec': updateWithEffects('exec.expired', (context, { pid, timeoutMs }, clock) =>
      handleExecTimeout(context, pid, timeoutMs, clock),
    ),
    'reject exec': effect((_, __, { from, call }) =>
      respond(
        from,
        call,
        createCriError('Unknown', 'failed to exec in container: container is in CONTAINER_EXITED state'),
      ),
    ),
    'respond to probe': updateWithEffects('probe.request', (context, probe, delivery) =>
      handleContainerProbe(context, toCaller(delivery), probe, delivery),
    ),
    'refuse probe connection': effect('probe.request', (_, __, { from, call }) =>
      respond(from, call, PROBE_CONNECTION_REFUSED),
    ),
    'respond to HTTP request': updateWithEffects('http.request', (context, { port, path }, delivery) =>
      handleContainerHttpRequest(context, toCaller(delivery), port, path, delivery),
    ),
    'refuse HTTP connection': effect('http.request', (_, __, { from, call }) =>
      respond(from, call, { type: 'http.response', status: 0, body: '' }),
    ),
    'start program actors': effect((context, _, { self }) => spawnProgramActors(context, self)),
    'bind ports': effect(bindContainerPorts),
    'serve packet': updateWithEffects('packet', handleContainerPacket),
    'pass packet on': effect('packet', (_, packet) => offerPacketToNextListener(packet)),
    'send delayed response': effect('response.due', sendDueResponse),
    'record connection': update('request.finished', recordConnection),
    'handle request result': updateWithEffects('request.finished', handleRequestResult),
    'apply volume change': updateWithEffects('volume.changed', (context, event, clock) =>
      applyVolumeChange(context, event, clock),
    ),
    'refresh mounts': updateWithEffects('mounts.renewed', (context, event, clock) =>
      refreshContainerMounts(context, event, clock),
    ),
    'respond with container status': effect((context, _, { from, call }) =>
      respond(from, call, createInspectResponse(context)),
    ),
    'respond with pod network': effect('network.inspect', (context, _, { from, call }) =>
      respond(from, call, {
        type: 'network.inspected',
        network: createInspectResponse(context).state === 'RUNNING' ? context.network : undefined,
        resolver: readResolverConfig(context.shell.files),
      }),
    ),
    'store exit waiter': update('container.wait', ({ exitWaiters }, _, { from, call }) => ({
      exitWaiters: { ...exitWaiters, [from]: call },
    })),
    'respond to exit waiters': effect((context) =>
      Object.entries(context.exitWaiters).map(([from, call]) => respond(from, call, createInspectResponse(context))),
    ),
    'respond with container log': effect((context, _, delivery) =>
      respond(delivery.from, delivery.call, { type: 'log.response', lines: getContainerLog(context, delivery) }),
    ),
    'store log stream': update((_, __, { call }) => ({ logStream: call })),
    'stream the log': effect((context, _, clock) =>
      pushWholeLog(context, context.exit?.log ?? getContainerLog(context, clock), clock),
    ),
    'monitor runtime without live restore': effect(({ runtime, stopsWithRuntime }) =>
      stopsWithRuntime ? monitor(runtime) : [],
    ),
    'use shutdown grace period': update(() => ({ graceMs: DAEMON_SHUTDOWN_GRACE_MS })),
    'start component': effect(({ program }, _, { self }) =>
      openStream(unitActor.at(getAddressHost(self), program.role ?? ''), { type: 'unit.attach' }, 'unit'),
    ),
    'stop component': effect(({ program }) => (program.role === undefined ? [] : closeChannel('unit'))),
    'record component exit': update('process.exited', (context, { exitCode }, clock) => ({
      exit: createExitStatus(context, exitCode, false, clock),
    })),
    'update resource limits': update('limits.changed', ({ config }, { resources }) => ({
      config: { ...config, resources },
    })),
    'cancel program timers': effect(() => [cancelTimer('script'), cancelTimer('life')]),
  },
}).createMachine({
  id: 'container',
  meta: {
    slide: {
      title: 'The life of a container',
      states: {
        created: 'Created: no process yet',
        starting: 'Starting: runc starts the process',
        running: 'Running',
        stopping: 'Stopping: SIGTERM was sent',
        exited: 'Exited: the exit code is kept',
        deleted: 'Deleted',
      },
      arrows: {
        'created > starting': 'start',
        'starting > running': '',
        'running > stopping': 'stop',
        'running > exited': 'process ends, or is OOM-killed',
        'stopping > exited': 'process ends, or SIGKILL after the grace period',
        'exited > deleted': 'remove',
      },
    },
  },
  description: 'The lifecycle of one container and the program that runs in it.',
  context: initialContext((input: ContainerInput, clock) => createContainerContext(input, clock)),
  initial: 'created',
  on: {
    'limits.changed': { actions: 'update resource limits' },
    'usage.request': { actions: 'repeat usage report' },
    'container.inspect': { actions: 'respond with container status' },
    'network.inspect': { actions: 'respond with pod network' },
    'container.wait': [
      { guard: 'main process is running', actions: 'store exit waiter' },
      { actions: 'respond with container status' },
    ],
    'log.follow': { actions: ['store log stream', 'stream the log'] },
    'log.due': { actions: 'stream the log' },
    'log.request': { actions: 'respond with container log' },
    'probe.request': { actions: 'refuse probe connection' },
    'http.request': { actions: 'refuse HTTP connection' },
    packet: [{ guard: 'main process is running', actions: 'serve packet' }, { actions: 'pass packet on' }],
    'response.due': { actions: 'send delayed response' },
    'request.finished': { guard: 'main process is running', actions: ['record connection', 'handle request result'] },
    'container.execute': { actions: 'reject exec' },
    'container.input': { actions: 'reject exec' },
  },
  states: {
    created: {
      description: 'The file system and namespaces exist, but no process runs yet.',
      on: {
        'container.start': 'starting',
        'container.delete': 'deleted',
        'volume.changed': { actions: 'apply volume change' },
        'mounts.renewed': { actions: 'refresh mounts' },
      },
    },
    starting: {
      description: 'runc is starting the main process.',
      after: {
        'start delay': [
          { guard: 'executable not found', target: 'exited', actions: 'record StartError' },
          {
            target: 'running',
            actions: [
              'bind ports',
              'start main process',
              'start program actors',
              'report container started',
              'report changed usage',
            ],
          },
        ],
      },
      on: { 'container.delete': 'deleted' },
    },
    running: {
      entry: ['stream the log', 'monitor runtime without live restore'],
      initial: 'checkingProgram',
      always: { guard: 'main process exited', target: 'exited' },
      on: {
        'script.due': { actions: 'resume script' },
        'process.exited': { actions: 'record component exit' },
        'peer.lost': { guard: 'runtime shut down', target: 'stopping', actions: 'use shutdown grace period' },
        'program.exited': { actions: 'record program exit' },
        'exec.expired': { actions: 'kill timed-out exec' },
        'container.execute': { actions: 'start exec' },
        'container.input': { actions: 'handle terminal input' },
        'probe.request': { actions: 'respond to probe' },
        'http.request': { actions: 'respond to HTTP request' },
        'volume.changed': { actions: 'apply volume change' },
        'mounts.renewed': { actions: 'refresh mounts' },
        'container.stop': [
          { guard: 'grace period is zero', target: 'exited', actions: 'send SIGKILL' },
          { target: '#container.stopping', actions: 'store grace period' },
        ],
        'container.delete': 'deleted',
      },
      states: {
        checkingProgram: {
          always: [
            { guard: 'memory usage exceeds limit', target: 'exhaustingMemory' },
            { guard: 'program is a script', target: 'runningScript' },
            { guard: 'program is a cluster component', target: 'startingComponent' },
            { guard: 'program is ready immediately', target: 'serving' },
            { target: 'warmingUp' },
          ],
        },
        exhaustingMemory: {
          description: 'The program allocates more than its memory limit, and the kernel kills it.',
          after: { 'memory allocation time': { actions: 'record OOM kill' } },
        },
        runningScript: { description: 'The simulated shell runs the script. A timer resumes sleeping processes.' },
        startingComponent: {
          description: "A system pod's container fails its probes until the component's actor runs.",
          entry: 'start component',
          on: { 'process.started': 'serving', 'probe.request': { actions: 'refuse probe connection' } },
        },
        warmingUp: {
          description: 'The program is running but not listening yet.',
          after: { 'time until ready': 'serving' },
        },
        serving: { description: 'The program is listening. Its health follows the timeline of its image behaviour.' },
      },
    },
    stopping: {
      description: 'SIGTERM was sent. The program keeps serving requests until it exits.',
      initial: 'checkingProgram',
      entry: 'send SIGTERM',
      always: { guard: 'main process exited', target: 'exited' },
      after: {
        'grace period': {
          target: 'exited',
          actions: 'send SIGKILL',
          meta: declareWait((seconds) => `the grace period of ${seconds}s expired`),
        },
      },
      on: {
        'script.due': { actions: 'resume script' },
        'program.exited': { actions: 'record program exit' },
        'exec.expired': { actions: 'kill timed-out exec' },
        'container.execute': { actions: 'start exec' },
        'container.input': { actions: 'handle terminal input' },
        'probe.request': { actions: 'respond to probe' },
        'http.request': { actions: 'respond to HTTP request' },
        'volume.changed': { actions: 'apply volume change' },
        'container.stop': [
          { guard: 'grace period is zero', target: 'exited', actions: 'send SIGKILL' },
          {
            target: 'stopping',
            reenter: true,
            actions: 'store grace period',
            description: 'SIGTERM is sent again and the grace period restarts.',
          },
        ],
        'container.delete': 'deleted',
      },
      states: {
        checkingProgram: {
          always: [
            { guard: 'script handles SIGTERM', target: 'scriptHandlingSigterm' },
            { guard: 'program ignores SIGTERM', target: 'ignoringSigterm' },
            { target: 'shuttingDown' },
          ],
        },
        scriptHandlingSigterm: { description: 'The script runs its TERM trap, or ignores the signal if it has none.' },
        ignoringSigterm: { description: 'The program ignores SIGTERM and runs until SIGKILL.' },
        shuttingDown: { after: { 'shutdown time': { actions: 'record exit after SIGTERM' } } },
      },
    },
    exited: {
      description: 'The shim keeps the exit status until the runtime deletes the container.',
      entry: [
        'cancel program timers',
        'stop component',
        'report container exited',
        'report changed usage',
        'respond to exit waiters',
      ],
      on: { 'container.delete': 'deleted' },
    },
    deleted: { type: 'final' },
  },
})
