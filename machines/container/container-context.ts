/** The context of the container machine and the pure functions that update it. */

import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type ActionResult,
  type Address,
  type CallId,
  cancelTimer,
  type Effect,
  type EventDeliveryMetadata,
  getAddressHost,
  getMonotonicTime,
  type HostClock,
  respond,
  send,
  setTimer,
} from '#actor-model/contract'
import { deepEqual } from '#base/collections/equality'
import type { ExecResult } from '#protocol/cri'
import { evictionManagerActor } from '#protocol/kubelet'
import { type ContainerUsage, type ContainerUsageChanged, NO_MEMORY_OR_DISK_USAGE } from '#protocol/node-pressure'
import type { ProgramCrash } from '#protocol/program'
import type { RequestCosts } from '#protocol/request-costs'
import type {
  ContainerExitStatus,
  ContainerInput,
  ContainerInspectResponse,
  LogAppended,
  LogLine,
  LogResponse,
  VolumeChanged,
  VolumeMountsRefreshed,
} from '#protocol/workload'
import { AWAITS_STDIN_ANNOTATION } from '#protocol/workload'
import {
  listFullDiskGaps,
  listStartupGaps,
  listVolumeWriteGaps,
  noteDroppedCalls,
  recordContainerSimulationGap,
} from './assumptions.ts'
import { resolveDependencies } from './dependencies/rules.ts'
import type { DependencyState, IncomingRequest, UnknownAddresses } from './dependencies/types.ts'
import { markContentUnknown, withVolumeFile } from './files.ts'
import { type AccessLog, getContainerLog, markIncompleteLog, rotateLog } from './log.ts'
import { pushLogLines } from './log-follow.ts'
import { getMemoryLimitBytes, reportMemoryDemand, reportMemoryPeak } from './memory/container-side.ts'
import { syncShellPorts } from './network/container-ports.ts'
import { syncNetworkClients } from './network/container-requests.ts'
import type { FailedConnection } from './network/types.ts'
import { findNodeProcessId, syncNodeProcesses } from './node-process/container-side.ts'
import { noteCrash, type ProgramActors } from './node-process/observation.ts'
import type { ActiveFaults, ProcessReport } from './node-process/types.ts'
import {
  addImageFiles,
  buildContainerEnv,
  type ContainerProgram,
  createContainerFileSystem,
  getProgramExit,
  inferUnsimulatedProgramBehaviour,
  resolveContainerProgram,
  toMountedVolume,
} from './program.ts'
import { findRequestCosts } from './request-costs.ts'
import type { PendingContainerCaller, QueuedResponse, ResponseDue } from './responses.ts'
import { failsAtStart } from './server-start.ts'
import { reportVolumeChanges, type VolumeHolders, withVolumeChange } from './shared-volumes.ts'
import {
  detectShellIdleLoop,
  fastForwardShellIdleLoop,
  INITIAL_IDLE_LOOP_DETECTOR,
  type ShellIdleLoopDetector,
} from './shell/idle-loop.ts'
import {
  applyNodeProcessOutput,
  createShellState,
  getNextShellWakeTime,
  NO_SHELL_OUTPUT,
  runShellUntil,
  type ShellRunOutput,
  type ShellState,
  type SignalName,
  signalMainProcess,
  startShell,
} from './shell/shell.ts'
import { resolveUser, toProcessSettings } from './shell/user.ts'
import { isEntryPoint, notePasswordChange, startDatabase } from './stored-passwords.ts'
import { isUsageZero, measureContainerUsage, withVolumeSource } from './usage.ts'
import { mayRootDiffer } from './web/stock-servers.ts'

/** A request that a paused program has not answered yet. */
export type HeldRequest = IncomingRequest | { readonly request: ResponseDue }
export interface ContainerContext
  extends Omit<ContainerInput, 'behaviours' | 'volumes' | 'volumeKeys'>,
    VolumeHolders,
    ActiveFaults,
    UnknownAddresses {
  readonly program: ContainerProgram
  /** Set if the container's description has a `requestTime` or a `cpuPerRequest`. */
  readonly costs?: RequestCosts
  readonly shell: ShellState
  readonly loopDetector: ShellIdleLoopDetector
  /** The period of the script's idle loop, if one was detected. No timer is set while the script is in it. */
  readonly idleLoopMs: number | undefined
  /** The wall-clock time of the start, or 0 before it. */
  readonly startedAt: number
  /** The host's clock skew at the start. */
  readonly startSkewMs: number
  readonly graceMs: number
  /** Whether nobody waits for the grace period any more, so that its end brings no SIGKILL. */
  readonly isStopCancelled?: boolean
  /** Whether the present process of the runtime has sent the stop signal (`IsStopSignaledWithTimeout`). */
  readonly isStopSignalled?: boolean
  /** The container's age when the program began to shut down. */
  readonly shutdownAgeMs?: number
  /** Whether the program has stopped listening after SIGTERM. */
  readonly isListenerClosed?: boolean
  /** The usage last reported to the kubelet. Undefined if it has always been zero. */
  readonly usage: ContainerUsage | undefined
  /** The callers waiting for exec results, by PID. */
  readonly execs: Readonly<Record<string, PendingContainerCaller>>
  /** The probes and proxied requests that are on the data path, by the address of their network client. */
  readonly probes: Readonly<Record<Address, PendingContainerCaller & { readonly isProxy?: true }>>
  /** Absent unless the profile declares a dependency. */
  readonly dependencies?: DependencyState
  readonly heldRequests?: readonly HeldRequest[] | undefined
  /** The responses that wait for the CPU scheduler, by the ID of their work. */
  readonly cpuQueue?: { readonly nextId: number; readonly responses: SortedMap<QueuedResponse> } | undefined
  /** Why the container is overloaded, if it is. */
  readonly overload?: string | undefined
  /** What has slowed the latest request, such as `its CPU limit of 150m`. */
  readonly slowdown?: string | undefined
  /** Why the node's OOM killer has killed the container, if it has. Only explanations read it. */
  readonly killReason?: string | undefined
  /** The pending `container.wait` calls, by caller. */
  readonly exitWaiters: Readonly<Record<Address, CallId<ContainerInspectResponse>>>
  /** How often the document root of `program.webServer` has changed, if ever. */
  readonly rootRevision?: number
  /** How often `program.webServer` has found its port taken. */
  readonly bindFailures?: number
  readonly log: readonly LogLine[]
  readonly accessLog?: AccessLog
  /** The stream on which the logging agent follows the log. */
  readonly logStream?: CallId<LogAppended | LogResponse> | undefined
  readonly exit: ContainerExitStatus | undefined
  /** The uncaught error of the user's program, if that is how its latest process has ended. */
  readonly crash?: ProgramCrash | undefined
  readonly programActors?: ProgramActors | undefined
  /** The last failed request, until one to the same destination succeeds. Only explanations read it. */
  readonly failedConnection?: FailedConnection | undefined
}

/** A change of the context, and its effects as a list. */
export type ContainerUpdate = readonly [Partial<ContainerContext>, readonly Effect[]]

export function createInspectResponse({ id, startedAt, exit }: ContainerContext): ContainerInspectResponse {
  const response = { type: 'container.inspected', id, startedAt } as const
  if (exit !== undefined) return { ...response, state: 'EXITED', exit }
  return { ...response, state: startedAt > 0 ? 'RUNNING' : 'CREATED' }
}

export const respondToWaiters = (context: ContainerContext): readonly Effect[] =>
  Object.entries(context.exitWaiters).map(([from, call]) => respond(from, call, createInspectResponse(context)))

/** A sleeping probe relies on getting the same response, which a change of the document root may end. */
function wakeProbesIfRootChanged(context: ContainerContext, { files }: ShellState): ContainerUpdate {
  const { webServer } = context.program
  if (webServer === undefined || !mayRootDiffer(webServer, context.shell.files, files)) return [{}, []]
  return [{ rootRevision: (context.rootRevision ?? 0) + 1, exitWaiters: {} }, respondToWaiters(context)]
}

export function createContainerContext(containerInput: ContainerInput, clock: HostClock): ContainerContext {
  const { behaviours: _, volumes: __, volumeKeys: ___, ...input } = containerInput
  const initialFiles = createContainerFileSystem(containerInput)
  const program = resolveContainerProgram(containerInput, initialFiles, clock.isDiskFull)
  const files = addImageFiles(initialFiles, program)
  const traits = getProcessTraits({ program, ...input })
  const { dependsOn = [] } = program.profile
  // Building the environment copies every Service variable, so it is left out where nothing reads it.
  const variables = dependsOn.length === 0 ? {} : getProcessEnvironment({ program, ...input }).variables
  const { declared, ...unknown } = resolveDependencies(dependsOn, variables, input.config.origin)
  const costs = findRequestCosts(containerInput, program)
  const startCalls = declared.some(({ atStart }) => atStart) ? 'notMade' : 'done'
  return {
    program,
    faults: {},
    faultOrigins: {},
    shell: createShellState({ files, now: getMonotonicTime(clock), ...traits }),
    loopDetector: INITIAL_IDLE_LOOP_DETECTOR,
    idleLoopMs: undefined,
    startedAt: 0,
    startSkewMs: 0,
    graceMs: 0,
    usage: undefined,
    execs: {},
    probes: {},
    exitWaiters: {},
    log: [],
    exit: undefined,
    ...input,
    ...(costs && { costs }),
    ...(unknown.unknownAddresses.length > 0 && unknown),
    ...(declared.length > 0 && { dependencies: { declared, sequences: SortedMap.of(), callCount: 0, startCalls } }),
  }
}

type ProcessOrigin = Pick<ContainerContext, 'config' | 'hostname' | 'program' | 'siblingMemoryBytes'>

/**
 * Returns the environment variables, working directory and image traits that each process of the container starts with.
 */
export function getProcessEnvironment(container: ProcessOrigin) {
  const { config, hostname, program } = container
  const traits = getProcessTraits(container)
  const { uid } = resolveUser(traits.settings)
  return { variables: buildContainerEnv(config, hostname, uid, program.imageConfig?.env), ...traits }
}

/** Returns what each process starts with, apart from its variables. */
function getProcessTraits(container: ProcessOrigin) {
  const { config, hostname, program } = container
  const settings = { ...toProcessSettings(config, program.behaviour), memoryLimitBytes: getMemoryLimitBytes(container) }
  return {
    directory: config.workingDir ?? program.packageFolder ?? '/',
    hostname,
    settings,
    image: program.imageConfig?.distribution ?? config.image,
    hasOtherPrograms: program.behaviour.toolsOnly !== true,
    nodeProgram: program.behaviour.program,
    packageFolder: program.packageFolder,
    isClusterPartial: program.behaviour.assumesPartialCluster,
    unknownProgram: inferUnsimulatedProgramBehaviour(program.behaviour),
  }
}

function getMainProcessInput({ config }: ContainerContext) {
  const { stdin = false, tty = false, annotations, metadata } = config
  const awaitsStdin = annotations?.[AWAITS_STDIN_ANNOTATION]
  if (stdin && awaitsStdin !== undefined && metadata.attempt === 0) return { awaitsStdin: awaitsStdin === 'true' }
  return { terminal: stdin && tty, isStdinOpen: stdin }
}

/** Starts the container's main process (PID 1). */
export function startMainProcess(context: ContainerContext, clock: HostClock): ActionResult<ContainerContext> {
  const { program, shell } = context
  const start = { startedAt: clock.at, startSkewMs: clock.skewMs }
  const notes = [
    ...recordContainerSimulationGap(context.config, [
      ...listStartupGaps(context),
      ...(clock.isDiskFull ? listFullDiskGaps(context) : []),
    ]),
    ...noteDroppedCalls(context),
    ...notePasswordChange(program.argv, shell.files, () => getProcessEnvironment(context).variables),
  ]
  if (program.runs === 'script') {
    const mainProcess = {
      ...getProcessEnvironment(context),
      argv: program.argv,
      files: shell.files,
      now: getMonotonicTime(clock),
      skewMs: clock.skewMs,
      isDiskFull: clock.isDiskFull,
      ...getMainProcessInput(context),
    }
    const [change, effects] = applyShellResult({ ...context, ...start }, startShell(mainProcess), clock)
    return [{ ...start, ...change }, [effects, scheduleHealthChanges(program), notes].flat()]
  }
  const exit = getProgramExit(program.behaviour)
  const timers = scheduleHealthChanges(program)
  if (exit !== undefined) timers.push(setTimer('life', exit.afterMs, { type: 'program.exited' }))
  const [marked, marks] = program.writesUnknownFiles ? markContentUnknown(shell.files) : [shell.files, []]
  const { changes, gaps } = runEntryPoint(context)
  const files = changes.reduce(withVolumeFile, marked)
  const reports = [
    ...recordContainerSimulationGap(context.config, gaps),
    ...reportVolumeChanges(context, [...marks, ...changes]),
  ]
  return [{ ...start, shell: { ...shell, files } }, [...timers, ...notes, ...reports]]
}

/** A `command` replaces the entry point, which is what gives a database its passwords. */
function runEntryPoint(context: ContainerContext): ReturnType<typeof startDatabase> {
  const { image, command: [name, ...commandArgs] = [], args = [] } = context.config
  const hasOwnCommand = name !== undefined && !isEntryPoint(name)
  if (hasOwnCommand || failsAtStart(context.program)) return { changes: [], gaps: [] }
  const getVariables = () => getProcessEnvironment(context).variables
  return startDatabase({ image, args: [...commandArgs, ...args], getVariables, files: context.shell.files })
}

/** Responses are computed from the container's age, so these timers only keep a change from being skipped as idle time. */
const scheduleHealthChanges = ({ behaviour }: ContainerContext['program']): Effect[] =>
  (behaviour.health ?? []).map(({ afterMs }, i) =>
    setTimer(`health change ${i + 1}`, afterMs, { type: 'health.changed' }),
  )

export function createExitStatus(
  context: ContainerContext,
  exitCode: number,
  oomKilled: boolean,
  clock: HostClock,
): ContainerExitStatus {
  const { config, shell, startedAt } = context
  const terminationLog =
    context.shell.files.files.get(config.terminationMessagePath) ??
    findMountedFile(shell, config.terminationMessagePath)
  return {
    startedAt,
    finishedAt: clock.at,
    exitCode,
    reason: oomKilled ? 'OOMKilled' : exitCode === 0 ? 'Completed' : 'Error',
    message: '',
    terminationMessage: terminationLog?.content ?? '',
    log: getContainerLog(context, clock),
    ...markIncompleteLog(context),
    // A script may outlive the crash of its program, and then succeed or be killed.
    ...(context.crash && exitCode > 0 && exitCode < 128 && { crash: context.crash }),
  }
}

function findMountedFile({ files }: ShellState, path: string): { readonly content: string } | undefined {
  const mount = files.mounts.find((candidate) => candidate.path === path)
  return mount?.unlinkedFile ?? mount?.files.get(mount.subPath)
}

export const isMainProcessRunning = ({ startedAt, exit }: ContainerContext): boolean =>
  startedAt > 0 && exit === undefined

/** Returns the time since the container started, which clock skew does not change. */
export const getContainerAgeMs = ({ startedAt, startSkewMs }: ContainerContext, clock: HostClock): number =>
  getMonotonicTime(clock) - (startedAt - startSkewMs)

/** Resumes the script when its timer fires, and checks whether it has entered an idle loop. */
export function resumeContainerScript(context: ContainerContext, clock: HostClock): ActionResult<ContainerContext> {
  const [shell, result] = runShellUntil(withHostState(context.shell, clock), getMonotonicTime(clock))
  const hadNoEffect = result.output.length + result.changes.length + result.finished.length === 0
  const [loopDetector, idleLoopMs] = detectShellIdleLoop(
    context.loopDetector,
    shell,
    hadNoEffect && !result.mayNotRepeat,
  )
  const [change, effects] = applyShellResult(context, [shell, result], clock, idleLoopMs !== undefined)
  return [{ ...change, loopDetector, idleLoopMs }, effects]
}

const withHostState = (shell: ShellState, { skewMs, isDiskFull }: HostClock): ShellState =>
  shell.skewMs === skewMs && shell.isDiskFull === isDiskFull ? shell : { ...shell, skewMs, isDiskFull }

/** Returns the shell's current state, fast-forwarding through an idle loop if necessary. */
export const getCurrentShellState = ({ shell, idleLoopMs }: ContainerContext, clock: HostClock): ShellState =>
  withHostState(
    idleLoopMs === undefined ? shell : fastForwardShellIdleLoop(shell, getMonotonicTime(clock), idleLoopMs),
    clock,
  )

/** `oomKilled` stays set, so it does not show a second kill. */
const hasExhaustedMemory = (before: ShellState, after: ShellState): boolean =>
  !after.isPaused && before.processes.some(({ blocked }) => blocked?.on === 'memory' && blocked.until <= after.now)

/** Converts the result of a shell run into log lines, exec responses, volume changes, timers and an exit status. */
export function applyShellResult(
  context: ContainerContext,
  [shell, result]: readonly [ShellState, ShellRunOutput],
  clock: HostClock,
  isIdleLoop = false,
): ActionResult<ContainerContext> {
  const { output, finished, prompted } = result
  const log = output.length === 0 ? context.log : rotateLog([...context.log, ...output])
  const execs = { ...context.execs }
  const effects: Effect[] = [
    ...reportVolumeChanges(context, result.changes),
    ...syncShellPorts(context, shell),
    ...syncNetworkClients(context, context.shell, shell),
    ...syncNodeProcesses(context, shell),
    ...pushLogLines(context, output),
    ...recordContainerSimulationGap(context.config, result.assumptions),
  ]
  const reply = (pid: number, execResult: ExecResult): void => {
    const caller = execs[pid]
    delete execs[pid]
    if (caller === undefined) return
    effects.push(
      cancelTimer(`exec ${pid}`),
      respond(caller.from, caller.call, { type: 'cri.response', reply: execResult }),
    )
  }
  for (const { pid, ...execResult } of finished) reply(pid, execResult)
  // Responds to a client attached to the main process.
  if (shell.exitCode !== undefined) reply(1, { exitCode: shell.exitCode, stdout: '', stderr: '' })
  for (const { pid, stdout, stderr } of prompted) reply(pid, { exitCode: 0, stdout, stderr, waitingShellPid: pid })
  const next = { ...context, shell, log }
  if (hasExhaustedMemory(context.shell, shell)) effects.push(...reportMemoryPeak(context))
  const isGroupKilled = shell.oomKilled && context.config.oomGroupKill === true
  const exitCode = isGroupKilled ? 137 : shell.exitCode
  // After a group kill, no process was left to write this run's output.
  const exit =
    exitCode === undefined
      ? undefined
      : createExitStatus(isGroupKilled ? context : next, exitCode, shell.oomKilled, clock)
  const [usageChange, usageReports] = shell.files === context.shell.files ? [{}, []] : updateContainerUsage(next)
  const writeGaps = listVolumeWriteGaps(context, result.changes, usageChange.usage ?? context.usage)
  effects.push(...usageReports, ...recordContainerSimulationGap(context.config, writeGaps))
  const [rootChange, wakeUps] = wakeProbesIfRootChanged(context, shell)
  effects.push(...wakeUps)
  const change = {
    ...usageChange,
    ...rootChange,
    shell,
    log,
    execs,
    exit,
    loopDetector: INITIAL_IDLE_LOOP_DETECTOR,
    idleLoopMs: undefined,
  }
  return [
    change,
    exit === undefined && !isIdleLoop ? [...effects, ...updateScriptTimer(context, shell, clock)] : effects,
  ]
}

/** Sets or cancels the timer for the next sleeping process, if the wake-up time has changed. */
function updateScriptTimer(
  { shell: previous, idleLoopMs }: ContainerContext,
  shell: ShellState,
  clock: HostClock,
): readonly Effect[] {
  const now = getMonotonicTime(clock)
  const due = getNextShellWakeTime(shell)
  if (due === undefined) return getNextShellWakeTime(previous) === undefined ? [] : [cancelTimer('script')]
  const isSet =
    due === getNextShellWakeTime(previous) && due > now && previous.processes.length > 0 && idleLoopMs === undefined
  return isSet ? [] : [setTimer('script', due - now, { type: 'script.due' })]
}

export const signalContainer = (
  context: ContainerContext,
  name: SignalName,
  clock: HostClock,
): ActionResult<ContainerContext> =>
  applyShellResult(
    context,
    signalMainProcess(getCurrentShellState(context, clock), getMonotonicTime(clock), name),
    clock,
  )

/** Applies the output, file writes, signals and exit of one of the container's Node.js processes. */
export function applyProcessReport(
  context: ContainerContext,
  report: ProcessReport,
  delivery: EventDeliveryMetadata,
): ActionResult<ContainerContext> {
  const id = findNodeProcessId(context, delivery.from)
  if (id === undefined) return [{}, []]
  const { crash } = report
  const run = applyNodeProcessOutput(getCurrentShellState(context, delivery), getMonotonicTime(delivery), id, report)
  const [change, effects] = applyShellResult({ ...context, crash }, run, delivery)
  const notes = crash === undefined ? [] : [noteCrash(context, crash, change.log ?? context.log, delivery)]
  return [{ ...change, crash }, notes.concat(effects)]
}

/**
 * Applies another holder's writes to a shared volume. No process runs in this step, because it could write before the
 * remaining holders have the change, and at the same time as their processes.
 */
export function applyVolumeChange(
  context: ContainerContext,
  event: VolumeChanged,
  clock: HostClock,
): ActionResult<ContainerContext> {
  const files = withVolumeChange(context.shell.files, event)
  if (files === context.shell.files) return [{}, []]
  // A restarted runtime may still ask an exited container for the files.
  if (context.exit !== undefined) return [{ shell: { ...context.shell, files } }, []]
  let shell = getCurrentShellState(context, clock)
  // The skipped rounds of an idle loop came before the change. They had no effects, or the loop would not be idle.
  if (context.idleLoopMs !== undefined) shell = runShellUntil(shell, getMonotonicTime(clock))[0]
  const [change, effects] = applyShellResult(context, [{ ...shell, files }, NO_SHELL_OUTPUT], clock)
  const hasFollower = shell.processes.some(({ blocked }) => blocked?.on === 'files')
  return [change, hasFollower ? [effects, setTimer('followed files', 0, { type: 'tail.due' })].flat() : effects]
}

/** Lets each `tail -f` print what other containers have written. */
export const resumeFileFollowers = (context: ContainerContext, clock: HostClock): ActionResult<ContainerContext> =>
  applyShellResult(context, runShellUntil(getCurrentShellState(context, clock), getMonotonicTime(clock)), clock)

/** Applies the kubelet's update of ConfigMap, Secret or downward API volumes, or of a volume's capacity. */
export function refreshContainerMounts(
  context: ContainerContext,
  { mounts, expanded }: VolumeMountsRefreshed,
  clock: HostClock,
): ActionResult<ContainerContext> {
  if (expanded !== undefined) return [{ config: withVolumeSource(context.config, expanded) }, []]
  const shell = getCurrentShellState(context, clock)
  const renewed = new Map(mounts.map(toMountedVolume).map((mount) => [mount.path, mount] as const))
  const updatedMounts = shell.files.mounts.map((mount) => renewed.get(mount.path) ?? mount)
  return applyShellResult(
    context,
    runShellUntil({ ...shell, files: { ...shell.files, mounts: updatedMounts } }, getMonotonicTime(clock)),
    clock,
  )
}

/** Returns the program's behaviour with the amounts that faults add. */
export const getFaultyBehaviour = ({ program: { behaviour }, faults }: ContainerContext) => ({
  ...behaviour,
  memoryBytes: (behaviour.memoryBytes ?? 0) + (faults.memoryBytes ?? 0),
  diskBytes: (behaviour.diskBytes ?? 0) + (faults.diskBytes ?? 0),
})

/** Reports the container's usage if it has changed. Only its volumes outlast its exit. */
export function updateContainerUsage(context: ContainerContext): readonly [Partial<ContainerContext>, Effect[]] {
  const measured = measureContainerUsage(getFaultyBehaviour(context), context.config, context.shell.files)
  const usage = context.exit === undefined ? measured : { ...measured, ...NO_MEMORY_OR_DISK_USAGE }
  const isUnchanged = context.usage === undefined ? isUsageZero(usage) : deepEqual(usage, context.usage)
  if (isUnchanged) return [{}, []]
  const reports = reportContainerUsage({ ...context, usage })
  if (usage.memoryBytes !== (context.usage?.memoryBytes ?? 0))
    reports.push(...reportMemoryDemand(context, usage.memoryBytes))
  return [{ usage }, reports]
}

export function reportContainerUsage({ runtime, podUid, config, usage }: ContainerContext): Effect[] {
  if (usage === undefined) return []
  const event: ContainerUsageChanged = {
    type: 'usage.containerChanged',
    podUid,
    container: config.metadata.name,
    usage,
  }
  return [send(evictionManagerActor.at(getAddressHost(runtime)), event)]
}
