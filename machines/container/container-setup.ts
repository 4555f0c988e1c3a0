/** The events, guards, actions and delays of the container machine. */

import { setup } from 'xstate'
import {
  cancelTimer,
  closeChannel,
  createActionHelpersWithMerge,
  type EventDeliveryMetadata,
  getAddressHost,
  monitor,
  openStream,
  type PeerLostEvent,
  type ProtocolEvent,
  respond,
  send,
} from '#actor-model/contract'
import { type UnitProcessEvent, unitActor } from '#protocol/host'
import { offerPacketToNextListener } from '#protocol/packet'
import type { ContainerInput, ContainerProtocol } from '#protocol/workload'
import { DAEMON_SHUTDOWN_GRACE_MS } from '#protocol/workload'
import { closesListenerOnTerm } from './behaviour.ts'
import { recordBindFailure } from './connections.ts'
import {
  applyProcessReport,
  applyVolumeChange,
  type ContainerContext,
  createExitStatus,
  createInspectResponse,
  getContainerAgeMs,
  isMainProcessRunning,
  refreshContainerMounts,
  reportContainerUsage,
  respondToWaiters,
  resumeContainerScript,
  resumeFileFollowers,
  signalContainer,
  startMainProcess,
  updateContainerUsage,
} from './container-context.ts'
import { configureCpuQueue, removeCpuQueue, storeSlowdown } from './cpu/container-side.ts'
import type { CpuDone, CpuOverloadChanged, CpuSlowdownChanged } from './cpu/types.ts'
import { reportStalledCall } from './dependencies/calls.ts'
import {
  areStartCallsDue,
  failInterruptedStart,
  holdExit,
  isCallingAtStart,
  makeStartCalls,
} from './dependencies/start.ts'
import { createCriError, execInContainer, handleExecTimeout, handleTerminalInput } from './exec.ts'
import { causesOomKill, isOverMemoryLimit, storeFault, updatePause } from './faults.ts'
import { getContainerLog, markIncompleteLog } from './log.ts'
import { type LogDue, pushWholeLog } from './log-follow.ts'
import { getMemoryLimitBytes, reportMemoryPeak } from './memory/container-side.ts'
import { bindContainerPorts } from './network/container-ports.ts'
import { stopKubectlCommands } from './network/container-requests.ts'
import { readResolverConfig } from './network/resolver.ts'
import type { RequestFinished, RequestStalled } from './network/types.ts'
import { FAILED_CONNECTION_TOPIC } from './network/types.ts'
import { listNodeProcesses } from './node-process/container-side.ts'
import { noteProgramExit } from './node-process/exit-note.ts'
import { type ProgramActorStepped, storeActorStep } from './node-process/observation.ts'
import type { ProcessReport } from './node-process/types.ts'
import { createStartErrorStatus, getProgramExit, getStopSignal } from './program.ts'
import { passPauseToAddon, spawnProgramActors } from './program-actors.ts'
import type { PendingContainerCaller, ResponseDue } from './responses.ts'
import { noteStartFailure } from './server-start.ts'
import {
  abandonCalls,
  answerHeldRequests,
  handleContainerHttpRequest,
  handleContainerPacket,
  handleContainerProbe,
  handleRequestResult,
  PROBE_CONNECTION_REFUSED,
  recordConnection,
  resumeHeldCalls,
  sendDueResponse,
  sendQueuedResponse,
} from './serving.ts'
import { reportVolumeContents } from './shared-volumes.ts'
import { MEMORY_ALLOCATION_MS } from './usage.ts'
import { BIND_RETRY_MS, getBindAttempts } from './web/stock-servers.ts'

type ScriptDue = { readonly type: 'script.due' }
type TailDue = { readonly type: 'tail.due' }
type ProgramExited = { readonly type: 'program.exited' }
type ExecExpired = { readonly type: 'exec.expired'; readonly pid: number; readonly timeoutMs: number }
type ContainerEvent =
  | ProtocolEvent<ContainerProtocol>
  | LogDue
  | CpuDone
  | CpuOverloadChanged
  | CpuSlowdownChanged
  | UnitProcessEvent
  | PeerLostEvent
  | RequestFinished
  | RequestStalled
  | ProcessReport
  | ProgramActorStepped
  | ResponseDue
  | ScriptDue
  | TailDue
  | ProgramExited
  | ExecExpired
const { update, effect, updateWithEffects, when, delay } = createActionHelpersWithMerge<
  ContainerContext,
  ContainerEvent,
  ContainerProtocol
>((context, change) => ({ ...context, ...change }))

/** The time from StartContainer until the program starts, measured in recordings of runc. */
const RUNC_START_MS = 80

const toCaller = ({ from, call }: EventDeliveryMetadata): PendingContainerCaller => ({ from, call })

function reportExit(
  { id, runtime, exit, failedConnection, graceMs }: ContainerContext,
  { self }: EventDeliveryMetadata,
) {
  if (exit === undefined) throw new Error(`Invariant violated: exited container ${id} has no exit status`)
  const report = send(runtime, { type: 'container.exited', id, ...exit })
  // A program that a failed probe has stopped may exit with 0 too.
  const hasSucceeded = exit.exitCode === 0 && graceMs === 0
  if (failedConnection === undefined || hasSucceeded) return [report]
  return [report, { do: 'note', topic: FAILED_CONNECTION_TOPIC, key: self, value: failedConnection } as const]
}

export const containerSetup = setup({
  types: { context: {} as ContainerContext, events: {} as ContainerEvent, input: {} as ContainerInput },
  delays: {
    'start delay': delay(({ program }) => RUNC_START_MS + program.behaviour.startMs),
    'time until ready': delay((context, _, clock) =>
      Math.max(0, context.program.behaviour.readyAfterMs - getContainerAgeMs(context, clock)),
    ),
    'shutdown time': delay((context, _, clock) => {
      const { onTerm } = context.program.behaviour
      const ageMs = getContainerAgeMs(context, clock)
      const elapsedMs = ageMs - (context.shutdownAgeMs ?? ageMs)
      return onTerm === 'ignored' ? 0 : Math.max(0, onTerm.afterMs - elapsedMs)
    }),
    'bind retry delay': BIND_RETRY_MS,
    'memory allocation time': MEMORY_ALLOCATION_MS,
    'grace period': delay(({ graceMs }) => graceMs),
  },
  guards: {
    'executable not found': when(({ program }) => program.runs === 'nothing'),
    'program is a script': when(({ program }) => program.runs === 'script'),
    'script handles SIGTERM': when(({ program }) => program.runs === 'script' && program.profile.onTerm === undefined),
    'program is ready immediately': when(({ program }) => program.behaviour.readyAfterMs === 0),
    'program needs its dependencies to start': when(
      (context) => areStartCallsDue(context) || isCallingAtStart(context),
    ),
    'calls at start have finished': when((context) => !isCallingAtStart(context)),
    'program has completed': when(({ exit }) => exit?.exitCode === 0),
    'main process is running': when(isMainProcessRunning),
    'container is as last probed': when(
      'container.wait',
      (context, { rootRevision }) => isMainProcessRunning(context) && rootRevision === context.rootRevision,
    ),
    'bind attempts remain': when(
      ({ program: { webServer }, bindFailures = 0 }) =>
        webServer !== undefined && bindFailures < getBindAttempts(webServer),
    ),
    'program is a cluster component': when(({ program }) => program.role !== undefined),
    'runtime shut down': when(
      'peer.lost',
      ({ runtime }, { address, reason }) => address === runtime && reason === 'ended',
    ),
    // A daemon without live restore stops its containers before it shuts down.
    'runtime abandoned the stop': when(
      'peer.lost',
      ({ runtime, stopsWithRuntime }, { address, reason }) =>
        address === runtime && !(stopsWithRuntime && reason === 'ended'),
    ),
    'stop is not cancelled': when(({ isStopCancelled }) => !isStopCancelled),
    'memory usage exceeds limit': when(isOverMemoryLimit),
    'fault exceeds memory limit': when('container.fault', causesOomKill),
    'program is paused': when(({ faults }) => faults.isPaused === true),
    'program is not paused': when(({ faults }) => faults.isPaused === undefined),
    'main process exited': when(({ exit }) => exit !== undefined),
    'grace period is zero': when('container.stop', (_, { graceMs }) => graceMs === 0),
    'program ignores SIGTERM': when(({ program }) => program.behaviour.onTerm === 'ignored'),
  },
  actions: {
    'start main process': updateWithEffects((context, _, clock) => startMainProcess(context, clock)),
    'record StartError': update((context, _, clock) => ({ exit: createStartErrorStatus(context.program, clock) })),
    'report container started': effect(({ id, runtime, startedAt }) =>
      send(runtime, { type: 'container.started', id, at: startedAt }),
    ),
    'report container exited': effect((context, event, delivery) => [
      ...reportExit(context, delivery),
      ...noteProgramExit(context, event, delivery),
      ...noteStartFailure(context.program, context.config, delivery.self),
    ]),
    'resume script': updateWithEffects((context, _, clock) => resumeContainerScript(context, clock)),
    'record program exit': update((context, _, clock) => {
      const exits = getProgramExit(context.program.behaviour)
      return { exit: createExitStatus(context, exits?.code ?? 0, exits?.oomKilled === true, clock) }
    }),
    'record OOM kill': updateWithEffects((context, _, clock) => [
      { exit: createExitStatus(context, 137, true, clock) },
      reportMemoryPeak(context),
    ]),
    'record crash': update('container.crash', (context, { exitCode, isOomKill, reason }, clock) => ({
      killReason: reason,
      exit: createExitStatus(context, exitCode, isOomKill, clock),
    })),
    'store fault': update('container.fault', storeFault),
    'pause or continue processes': updateWithEffects((context, _, clock) => updatePause(context, clock)),
    'apply process report': updateWithEffects('process.report', applyProcessReport),
    'store step of program actor': update('embedded.step', storeActorStep),
    'pass faults to Node.js processes': effect((context) => {
      const { faults, faultOrigins } = context
      return listNodeProcesses(context).map((address) =>
        send(address, { type: 'process.faults', faults, faultOrigins }),
      )
    }),
    'kill Node.js processes': effect((context) =>
      listNodeProcesses(context).map((address) => send(address, { type: 'process.kill' })),
    ),
    'stop kubectl commands': effect((context) => stopKubectlCommands(context, context.shell)),
    'report changed usage': updateWithEffects(updateContainerUsage),
    'repeat usage report': effect(reportContainerUsage),
    'store grace period': update('container.stop', (_, { graceMs }) => ({ graceMs, isStopCancelled: false })),
    'monitor runtime': effect(({ runtime }) => monitor(runtime)),
    'cancel SIGKILL': update(() => ({ isStopCancelled: true })),
    'send SIGTERM': updateWithEffects((context, _, clock) => {
      if (context.isStopSignalled || context.program.profile.onTerm !== undefined) return [{}, []]
      const [change, effects] = signalContainer(context, getStopSignal(context.program), clock)
      return [{ ...change, isStopSignalled: true }, effects]
    }),
    'allow another SIGTERM': update(() => ({ isStopSignalled: false })),
    'record start of shutdown': update((context, _, clock) => ({
      shutdownAgeMs: context.shutdownAgeMs ?? getContainerAgeMs(context, clock),
    })),
    'close listener if the image closes it on SIGTERM': update(({ program: { profile } }) =>
      closesListenerOnTerm(profile) ? { isListenerClosed: true } : {},
    ),
    'record exit after SIGTERM': update((context, _, clock) => {
      const { onTerm } = context.program.behaviour
      return { exit: createExitStatus(context, onTerm === 'ignored' ? 137 : (onTerm.code ?? 0), false, clock) }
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
      respond(from, call, {
        ...createCriError('Unknown', 'failed to exec in container: container is in CONTAINER_EXITED state'),
        isContainerDown: true,
      }),
    ),
    'respond to probe': updateWithEffects('probe.request', (context, probe, delivery) =>
      handleContainerProbe(context, toCaller(delivery), probe, delivery),
    ),
    'refuse probe connection': effect('probe.request', (_, __, { from, call }) =>
      respond(from, call, PROBE_CONNECTION_REFUSED),
    ),
    'respond to HTTP request': updateWithEffects('http.request', (context, request, delivery) =>
      handleContainerHttpRequest(context, toCaller(delivery), request, delivery),
    ),
    'refuse HTTP connection': effect('http.request', (_, __, { from, call }) =>
      respond(from, call, { type: 'http.response', status: 0, body: '' }),
    ),
    'start program actors': effect((context, _, { self }) => spawnProgramActors(context, self)),
    'pass pause to add-on': effect('container.fault', (context, fault, { self }) =>
      passPauseToAddon(context, fault, self),
    ),
    'bind ports': effect(bindContainerPorts),
    'record bind failure': updateWithEffects((context, _, clock) => recordBindFailure(context, clock)),
    'record exit for taken port': update((context, _, clock) => ({ exit: createExitStatus(context, 1, false, clock) })),
    'serve packet': updateWithEffects('packet', handleContainerPacket),
    'pass packet on': effect('packet', (_, packet) => offerPacketToNextListener(packet)),
    'send delayed response': updateWithEffects('response.due', sendDueResponse),
    'configure CPU queue': effect(configureCpuQueue),
    'remove CPU queue': updateWithEffects(removeCpuQueue),
    'send queued response': updateWithEffects('cpu.done', sendQueuedResponse),
    'store slowdown': updateWithEffects('cpu.slowdownChanged', storeSlowdown),
    'store overload': update('cpu.overloadChanged', (_, { reason }) => ({ overload: reason })),
    'answer held requests': updateWithEffects((context, _, delivery) => answerHeldRequests(context, delivery)),
    'call dependencies at start': updateWithEffects((context, _, clock) => makeStartCalls(context, clock)),
    'hold exit until calls finish': update(holdExit),
    'report stalled call': updateWithEffects('request.stalled', (context, event, { from }) =>
      reportStalledCall(context, event, from),
    ),
    'resume held calls': updateWithEffects((context, _, clock) => resumeHeldCalls(context, clock)),
    'fail interrupted start': update(failInterruptedStart),
    'abandon calls': updateWithEffects(abandonCalls),
    'record connection': update('request.finished', recordConnection),
    'handle request result': updateWithEffects('request.finished', handleRequestResult),
    'apply volume change': updateWithEffects('volume.changed', (context, event, clock) =>
      applyVolumeChange(context, event, clock),
    ),
    'store volume holders': update('volume.shared', ({ volumeHolders }, { key, holders }, { self }) => ({
      volumeHolders: { ...volumeHolders, [key]: holders.filter((holder) => holder !== self) },
    })),
    'report volume contents': effect(reportVolumeContents),
    'resume file followers': updateWithEffects((context, _, clock) => resumeFileFollowers(context, clock)),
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
    'respond to exit waiters': effect(respondToWaiters),
    'respond with container log': effect((context, _, delivery) =>
      respond(delivery.from, delivery.call, {
        type: 'log.response',
        lines: getContainerLog(context, delivery),
        ...markIncompleteLog(context),
      }),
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
    'update resource limits': update('limits.changed', (context, { resources }) => {
      const { shell } = context
      const config = { ...context.config, resources }
      const settings = { ...shell.settings, memoryLimitBytes: getMemoryLimitBytes({ ...context, config }) }
      return { config, shell: { ...shell, settings } }
    }),
    'cancel program timers': effect(() => [cancelTimer('script'), cancelTimer('life')]),
  },
})
