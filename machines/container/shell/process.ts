/**
 * The processes of a container as plain data. Each has an explicit stack of frames, so that it can be suspended
 * anywhere, for example in `sleep` or `wait`, and resumed later.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { SimulationGapId } from '#api/assumptions/features'
import type { ProgramCommand, ProgramReference } from '#protocol/program'
import type { LogLine } from '#protocol/workload'
import { getContentSize, isContentKnown, writeContent } from '../file-content.ts'
import {
  type ContainerFileSystem,
  createTextFile,
  type FileEntry,
  findMountForPath,
  getFileEntry,
  isOnNodeDisk,
  type VolumeFileChange,
  withContainerFile,
  withVolumeFile,
} from '../files.ts'
import type { NetworkRequest, RequestResult } from '../network/types.ts'
import type { PackageScriptsFrame } from '../start/package-scripts.ts'
import { readBytes } from './binary-data.ts'
import { BrokenPipeError } from './errors.ts'
import { CHARACTERS_PER_SHELL_INTERPRETER_STEP, checkShellLimit, consumeShellStepBudgetForText } from './limits.ts'
import type { SignalForwarding, SignalName } from './signal-types.ts'
import type {
  ExpandableShellCommand,
  ShellCommand,
  ShellDialect,
  ShellForLoop,
  ShellIfCommand,
  ShellScript,
  ShellWhileLoop,
} from './syntax.ts'

/** The destination of an output stream: the container log, a file, a pipe, the result of an exec, a connection or `/dev/null`. */
export type ShellOutputSink =
  | { readonly to: 'log'; readonly stream: 'stdout' | 'stderr' }
  | { readonly to: 'file'; readonly path: string }
  | { readonly to: 'collector'; readonly pid: number; readonly stream: 'stdout' | 'stderr' }
  | { readonly to: 'pipe'; readonly pipe: number }
  | { readonly to: 'socket' }
  | { readonly to: 'nothing' }
/** The read end of a pipe. */
export interface ShellInputSource {
  readonly to: 'reader'
  readonly pipe: number
  /** The file whose text the pipe holds, with its length when it was opened. */
  readonly file?: { readonly path: string; readonly length: number }
  /** Set for a connection of Bash, whose data is unknown. */
  readonly isSocket?: true
}
export type ShellStream = ShellOutputSink | ShellInputSource
type ShellStreams = Partial<Pick<ShellProcess, 'input' | 'out' | 'err' | 'descriptors' | 'isStdinOpen'>>

/** The state of a variable before `local`, or before an assignment in front of a command. */
export interface SavedVariable {
  readonly name: string
  readonly value: string | undefined
  readonly isExported: boolean
  readonly isReadonly?: boolean
}

export interface SubstitutionResult {
  readonly text: string
  readonly status: number
}

interface ChildStatus {
  readonly pid: number
  /** The exit code, once the child has exited. */
  readonly status: number | undefined
}

/** The process is the user's own program, which a `node-process` actor runs. */
export interface NodeProcessWait {
  readonly on: 'node'
  readonly id: number
  readonly command: ProgramCommand
  /** The unknown command for which the entry is assumed to stand. */
  readonly replacedCommand?: string | undefined
  /** The signals that have been sent to the program so far. */
  readonly signals: readonly SignalName[]
}

/** An undefined `file` is a deletion. */
export interface FileWrite {
  readonly path: string
  readonly file: FileEntry | undefined
}

/** What the user's program has done to its container. */
export interface NodeProcessOutput {
  readonly output: readonly Omit<LogLine, 'at'>[]
  readonly writes: readonly FileWrite[]
  /** The signals that it has sent, with names such as `SIGTERM`. */
  readonly kills: readonly { readonly pid: number; readonly name: string }[]
  readonly assumptions: readonly ContainerSimulationGap[]
  readonly exitCode: number | undefined
}

/** What `tail` last saw of a file. The length is undefined while the file is missing. */
export interface FollowedFile {
  readonly name: string
  readonly path: string
  readonly length: number | undefined
  readonly removalCount: number
}

interface UnknownProgramMarks {
  /** The process stands for a program or a script that is not simulated. */
  readonly isUnknownProgram?: true
  /** That script has got as far as the condition of a loop, as in `until ./check; do sleep 1; done`. */
  readonly isWaitLoop?: true
}

/** What a blocked process is waiting for. */
export type ProcessBlockReason =
  | NodeProcessWait
  | ({ readonly on: 'time'; readonly until: number; readonly status: number } & UnknownProgramMarks)
  /** Waiting for a foreground command. */
  | { readonly on: 'child'; readonly pid: number; readonly forwards?: SignalForwarding }
  /** In the `wait` builtin, which a trapped signal interrupts immediately. */
  | { readonly on: 'jobs'; readonly pids: readonly number[]; readonly reportedPid: number | undefined }
  /** Waiting until the pipe has no writer or, with `seenLength`, has other text. */
  | { readonly on: 'pipe'; readonly source: ShellInputSource; readonly seenLength?: number }
  /** In `nc -l`, which serves one connection. */
  | { readonly on: 'connection'; readonly port: number; readonly reply: string; readonly program: readonly string[] }
  /** In a network client, which is invoked again with the result appended to `results`, or in a redirection of Bash. */
  | {
      readonly on: 'network'
      readonly id: number
      readonly request: NetworkRequest
      readonly argv: readonly string[]
      readonly results: readonly RequestResult[]
    }
  /** In `tail -f`, or in `tail -F`, which follows by name. */
  | {
      readonly on: 'files'
      readonly files: readonly FollowedFile[]
      readonly byName: boolean
      readonly printsHeaders: boolean
      readonly lastPrinted: string | undefined
    }
  /** Allocating memory until it is OOM-killed. */
  | { readonly on: 'memory'; readonly until: number }
  /** An interactive shell waiting for terminal input. */
  | { readonly on: 'input' }
  | ({ readonly on: 'forever' } & UnknownProgramMarks)

/** An unfinished construct on the interpreter's stack. The last frame of a process is the innermost. */
export type ShellStackFrame =
  | PackageScriptsFrame
  | { readonly is: 'script'; readonly script: ShellScript; readonly next: number }
  | { readonly is: 'andOr'; readonly rest: ShellScript[number]['rest']; readonly next: number }
  | { readonly is: 'pipeline'; readonly stages: readonly ChildStatus[] }
  | { readonly is: 'command'; readonly of: ShellCommand }
  /** Marks the tests of `[[ … ]]`, to which `set -e` does not apply one by one. */
  | { readonly is: 'conditional' }
  /** Checks the exit status of a command under `set -e`. */
  | { readonly is: 'errexit' }
  | { readonly is: 'negation' }
  /** Prints an error in a step of its own, because writing can exceed a limit. */
  | { readonly is: 'failing'; readonly message: string; readonly status: number }
  | { readonly is: 'if'; readonly of: ShellIfCommand }
  | { readonly is: 'loop'; readonly of: ShellWhileLoop; readonly testing: boolean; readonly bodyStatus: number }
  | { readonly is: 'for'; readonly of: ShellForLoop; readonly fields: readonly string[]; readonly next: number }
  /** A command whose `$(…)` substitutions are being run. */
  | {
      readonly is: 'expanding'
      readonly of: ExpandableShellCommand
      readonly outputs: readonly SubstitutionResult[]
      /** The results of its redirections to `/dev/tcp`, once it has started to connect. */
      readonly connections?: readonly RequestResult[]
      /** The pipe of the substitution that is running, and `$?` from before it. */
      readonly substitution?: { readonly source: ShellInputSource; readonly previousStatus: number }
    }
  /** A builtin or a program with expanded arguments. See `ShellCommandInvocation` for `statusSoFar`. */
  | { readonly is: 'invoking'; readonly argv: readonly string[]; readonly statusSoFar?: number | undefined }
  /** Restores the streams after a command with redirections. */
  | { readonly is: 'restoring'; readonly streams: ShellStreams; readonly changed: readonly number[] }
  /** Restores the variables that were assigned for one command. */
  | { readonly is: 'assigned'; readonly saved: readonly SavedVariable[] }
  /** A function or a file run by `.`, which `return` leaves. */
  | {
      readonly is: 'call'
      readonly caller: Partial<Pick<ShellProcess, 'parameters' | 'functionName'>>
      readonly saved: readonly SavedVariable[]
    }
  /** Restores `$?` after a trap handler. */
  | { readonly is: 'trapped'; readonly name: string; readonly status: number }
  /** Returns an interactive shell to its prompt. */
  | { readonly is: 'aborting' }
  | { readonly is: 'exiting'; readonly status: number | undefined }
  /** The interactive loop: runs terminal input and prompts again. */
  | {
      readonly is: 'prompting'
      /** The lines of a command that is not complete yet. */
      readonly pending?: string
      /** The shell reads no further input. It runs what is pending, and exits. */
      readonly isClosed?: boolean
    }

export interface ShellProcess {
  readonly pid: number
  readonly parent: number
  /** When `timeout` signals the process `pid`. */
  readonly deadline?: { readonly pid: number; readonly at: number; readonly signal: SignalName } | undefined
  /** The command line that `ps` shows. */
  readonly title: string
  readonly isShell: boolean
  /** Whether this process or an ancestor was started by a container exec. */
  readonly isExec: boolean
  /** Whether the exec came from `kubectl exec`, which sees only the files that the simulator has. */
  readonly isUserCommand: boolean
  /** Set if the exec is a probe, which is taken to write nothing that the shell does not run. */
  readonly isProbe?: boolean
  /** The exit code of unknown programs in an exec. In a probe, it follows the container's health. */
  readonly assumedStatus: number
  /** The last variable that was expanded although it had neither a value nor a default. */
  readonly unsetVariable?: string
  readonly frames: readonly ShellStackFrame[]
  readonly blocked: ProcessBlockReason | undefined
  readonly status: number
  /** The environment: the variables that are exported. */
  readonly variables: Readonly<Record<string, string>>
  /** The names such as `log-level` that have passed through an unknown `sh`, which drops them if it is dash. */
  readonly assumedExports?: readonly string[]
  readonly unexported: Readonly<Record<string, string>>
  /** The names that were exported before they had a value. */
  readonly unsetExports: readonly string[]
  readonly readonlyNames: readonly string[]
  readonly functions: Readonly<Record<string, ShellScript>>
  /** The function that is running. */
  readonly functionName: string | undefined
  readonly dialect: ShellDialect
  /** `$$`, which a subshell inherits. */
  readonly shellPid: number
  /** `$!`. */
  readonly lastJobPid: number | undefined
  /** `BASH_REMATCH`. */
  readonly lastMatch: readonly string[]
  /** Where `getopts` continues within a word such as `-ab`, or 0. */
  readonly optionOffset: number
  /** `$0`, `$1` and so on. */
  readonly parameters: readonly string[]
  /** The long names of the enabled shell options. */
  readonly options: readonly string[]
  /** Whether this is a subshell inside a condition, where `set -e` does not apply. */
  readonly isTested: boolean
  /** Whether this is a subshell inside a trap. */
  readonly isInTrap: boolean
  readonly directory: string
  /** Trap commands by signal name or `EXIT`. An empty command ignores the signal. */
  readonly traps: Readonly<Record<string, string>>
  /** What `trap` cannot change: the signals that were ignored when the shell started, and EXIT once that has run. */
  readonly untrappable: readonly string[]
  readonly pendingSignals: readonly SignalName[]
  readonly input: ShellInputSource
  /** The open file descriptors above 2. */
  readonly descriptors: Readonly<Record<string, ShellStream>>
  /** Whether the process has a terminal (TTY). */
  readonly terminal: boolean
  /** Whether an attached client can send more input. */
  readonly isStdinOpen: boolean
  readonly out: ShellOutputSink
  readonly err: ShellOutputSink
  /** The output captured for an exec. */
  readonly collected: Pick<FinishedExec, 'stdout' | 'stderr' | 'unsimulated'>
  /** Background jobs. A job `isKnown` from when the script reads its `$!` until it waits for it. */
  readonly jobs: readonly (ChildStatus & { readonly isKnown?: boolean })[]
}

/** What a program does not inherit from the shell that starts it. */
export const INITIAL_SHELL_STATE = {
  isShell: false,
  status: 0,
  unexported: {},
  unsetExports: [],
  readonlyNames: [],
  functions: {},
  functionName: undefined,
  dialect: 'ash',
  shellPid: 0,
  lastJobPid: undefined,
  lastMatch: [],
  untrappable: [],
  optionOffset: 0,
  parameters: ['sh'],
  options: [],
  isTested: false,
  isInTrap: false,
  jobs: [],
} as const satisfies Partial<ShellProcess>

export interface HttpdListener {
  readonly port: number
  readonly root: string
  /** The process of a server in the foreground, whose port closes when it exits. */
  readonly pid?: number
}
/** The assumed behaviour of programs that a script starts but the shell does not simulate. */
export interface UnsimulatedProgramBehaviour {
  /** Without it, the program runs until it is stopped. */
  readonly exits?: { readonly afterMs: number; readonly code: number } | undefined
  /** Without it, the program has no handler for SIGTERM. The default `code` is 0. */
  readonly onTerm?: { readonly afterMs: number; readonly code?: number } | undefined
}
export interface ContainerSimulationGap {
  readonly feature: SimulationGapId
  readonly detail: string
  /** Only for `stored-password`: the hash of the new password, which is no part of the reported assumption. */
  readonly passwordHash?: number
}
/** What the pod spec, the image's profile and the node say about a container's processes. */
export interface ProcessSettings {
  /** `runAsUser`, or else the image's user as a UID or a name. Undefined if neither is known. */
  readonly user?: number | string | undefined
  readonly needsNonRootImage?: boolean | undefined
  readonly runAsGroup?: number | undefined
  readonly supplementalGroups?: readonly number[] | undefined
  readonly sharesProcesses?: boolean | undefined
  readonly cpuCount?: number | undefined
  /** A process that takes this much memory is OOM-killed. */
  readonly memoryLimitBytes?: number | undefined
  readonly terminationMessagePath?: string | undefined
  /** The workload or bare pod, as `Kind/namespace/name`. */
  readonly workload?: string | undefined
  /** Set in a Job, an init container or a pod that runs once, but not in a sidecar. */
  readonly runsToCompletion?: true
}
/** All processes of one container and their shared state. */
export interface ShellState {
  /** The monotonic time up to which the processes have run. */
  readonly now: number
  /** How far the wall clock is ahead of `now`. */
  readonly skewMs: number
  /** Whether the node's disk is full. */
  readonly isDiskFull?: true | undefined
  /** No process runs or wakes while this is set, as in a frozen cgroup. */
  readonly isPaused?: boolean
  readonly processes: readonly ShellProcess[]
  /** The unread text of each pipe, by its ID. */
  readonly pipes: Readonly<Record<number, string>>
  /** The pipes that a tool has emptied, although the real one may have left a part unread. */
  readonly partlyReadPipes?: readonly number[]
  readonly files: ContainerFileSystem
  readonly hostname: string
  readonly settings: ProcessSettings
  /** The image name, which selects between versions of a program. */
  readonly image: string
  /** The user's own program, which the command `node` runs. */
  readonly nodeProgram?: ProgramReference | undefined
  /** Where the package of `nodeProgram` is. */
  readonly packageFolder?: string | undefined
  /** The number of network requests and Node.js processes so far. */
  readonly requestCount: number
  /** See `assumesPartialCluster` in `ImageBehaviour`. */
  readonly isClusterPartial?: boolean | undefined
  /** Whether the image may contain programs that are not simulated. If false, unknown commands are not found. */
  readonly hasOtherPrograms: boolean
  /** Set once an unknown program of the container's script has been assumed to finish at once. */
  readonly hasSkippedProgram?: true
  readonly unknownProgram: UnsimulatedProgramBehaviour
  /** The interpreter steps used since the time `stepsSince`. */
  readonly steps: number
  readonly stepsSince: number
  /** The size of the files that these processes have written, in characters. */
  readonly storedSize: number
  readonly servers: readonly HttpdListener[]
  readonly oomKilled: boolean
  /** The signal with which an exec has told PID 1 to stop, such as `SIGTERM from the exec "kill 1"`. */
  readonly stoppedBy?: string
  /** The exit code of PID 1, once it has exited. */
  readonly exitCode: number | undefined
}

export const getWallClockTime = ({ now, skewMs }: ShellState): number => now + skewMs

/** The result of an exec that has exited. */
export interface FinishedExec {
  readonly pid: number
  readonly exitCode: number
  readonly stdout: string
  readonly stderr: string
  /** See `ExecResult.unsimulated`. */
  readonly unsimulated?: string
}
/** An interactive exec that is waiting for input, with its output since the previous prompt. */
type ExecAwaitingInput = Omit<FinishedExec, 'exitCode'>
/** The side effects of running a container's processes. */
export interface ShellRunOutput {
  readonly assumptions: readonly ContainerSimulationGap[]
  readonly prompted: readonly ExecAwaitingInput[]
  readonly output: readonly LogLine[]
  readonly changes: readonly VolumeFileChange[]
  readonly finished: readonly FinishedExec[]
  /** Whether a command has read the wall clock or met a full disk, so that the same commands may do something else later. */
  readonly mayNotRepeat: boolean
}

/** The mutable copy of a value, which is used only within one shell run. */
export type Mutable<T> = { -readonly [K in keyof T]: T[K] }
export interface ShellRunContext extends Mutable<Omit<ShellState, 'processes'>> {
  processes: Mutable<ShellProcess>[]
  assumptions: ContainerSimulationGap[]
  output: LogLine[]
  changes: VolumeFileChange[]
  finished: FinishedExec[]
  prompted: ExecAwaitingInput[]
  mayNotRepeat: boolean
}

export const findShellProcess = ({ processes }: ShellRunContext, pid: number): Mutable<ShellProcess> | undefined =>
  processes.find((process) => process.pid === pid)

/** PIDs are reused so that a loop returns to an identical state, which idle loop detection needs. */
function nextPid({ processes }: ShellRunContext, { jobs }: ShellProcess): number {
  let pid = processes.reduce((max, process) => Math.max(max, process.pid), 0) + 1
  while (jobs.some((job) => job.pid === pid)) pid++
  return pid
}

export const pushShellStackFrames = (process: Mutable<ShellProcess>, ...frames: readonly ShellStackFrame[]): void => {
  process.frames = [...process.frames, ...frames]
}
export const createShellScriptStackFrame = (script: ShellScript): ShellStackFrame => ({ is: 'script', script, next: 0 })

/** A command whose arguments are not expanded again. */
export const createLiteralCommandStackFrame = (argv: readonly string[]): ShellStackFrame => ({ is: 'invoking', argv })

const isCleanup = ({ is }: ShellStackFrame): boolean => ['exiting', 'errexit', 'restoring', 'assigned'].includes(is)

/** Whether the process has nothing left to run after its current command. */
export const isLastCommand = ({ frames }: ShellProcess): boolean => frames.every(isCleanup)

/** Like ash, `sh -c` or a subshell without traps is replaced by its last command. */
export const canReplaceShell = (process: ShellProcess): boolean =>
  isLastCommand(process) &&
  (process.options.includes('command') || process.pid !== process.shellPid) &&
  Object.values(process.traps).every((action) => action === '')

/** Whether a program that this process starts runs as its child, instead of replacing it. */
export const needsChild = (process: ShellProcess): boolean => process.isShell && !canReplaceShell(process)

export const keepIgnoredSignals = ({ traps }: ShellProcess): ShellProcess['traps'] =>
  Object.fromEntries(Object.entries(traps).filter(([, action]) => action === ''))

/** Returns the streams that a process uses now, or will use again after a redirection. */
export function listOpenStreams(process: ShellProcess): readonly ShellStream[] {
  const list = ({ input, out, err, descriptors = {} }: ShellStreams): ShellStream[] =>
    [input, out, err, ...Object.values(descriptors)].filter((stream) => stream !== undefined)
  const streams = list(process)
  let hasLaterCommand = 'EXIT' in process.traps
  for (const frame of process.frames) {
    hasLaterCommand ||= !isCleanup(frame)
    if (frame.is === 'restoring' && hasLaterCommand) streams.push(...list(frame.streams))
    if (frame.is === 'expanding' && frame.substitution !== undefined) streams.push(frame.substitution.source)
  }
  return streams
}

/** Whether any process has the read end (`reader`) or the write end (`pipe`) open. */
export const isPipeUsed = ({ processes }: ShellRunContext, pipe: number, end: 'reader' | 'pipe'): boolean =>
  processes.some((process) => listOpenStreams(process).some((stream) => stream.to === end && stream.pipe === pipe))

/** Whether the current command's status is tested by `if`, `while`, `until`, `!`, `&&` or `||`. */
export function isShellExitStatusTested({ isTested, frames }: ShellProcess): boolean {
  for (const frame of frames.toReversed()) {
    // A trap is no part of the condition that it interrupts.
    if (frame.is === 'trapped') return false
    if (frame.is === 'loop' ? frame.testing : ['if', 'andOr', 'negation', 'conditional'].includes(frame.is)) return true
  }
  return isTested
}

export function recordShellSimulationGap(
  { assumptions }: ShellRunContext,
  feature: SimulationGapId,
  detail: string,
): void {
  if (!assumptions.some((assumption) => assumption.feature === feature && assumption.detail === detail))
    assumptions.push({ feature, detail })
}

export function removeDescendantProcesses(run: ShellRunContext, pid: number): void {
  const children = run.processes.filter(({ parent }) => parent === pid)
  run.processes = run.processes.filter(({ parent }) => parent !== pid)
  for (const child of children) removeDescendantProcesses(run, child.pid)
}

/** Starts a child process. It inherits variables and output streams, but not traps or jobs. */
export function forkProcess(
  run: ShellRunContext,
  parent: Mutable<ShellProcess>,
  overrides: Partial<ShellProcess>,
): Mutable<ShellProcess> {
  checkShellLimit('processes', run.processes.length + 1)
  // Starting, scheduling and ending a process each scan the process table.
  run.steps += run.processes.length
  const child: Mutable<ShellProcess> = {
    ...parent,
    isTested: isShellExitStatusTested(parent),
    isInTrap: parent.isInTrap || parent.frames.some(({ is }) => is === 'trapped'),
    pid: nextPid(run, parent),
    parent: parent.pid,
    frames: [],
    blocked: undefined,
    traps: keepIgnoredSignals(parent),
    pendingSignals: [],
    collected: { stdout: '', stderr: '' },
    jobs: [],
    ...overrides,
  }
  const { ERR } = parent.traps
  if (ERR && parent.options.includes('errtrace')) child.traps = { ...child.traps, ERR }
  run.processes.push(child)
  return child
}

export const NO_SPACE = 'No space left on device'

/** Whether a full disk refuses new data or a new entry at a path. */
export function lacksSpace(run: ShellRunContext, path: string): boolean {
  if (!run.isDiskFull || !isOnNodeDisk(run.files, path)) return false
  // No event announces free space, so a loop or a probe that tries the write must not count as idle.
  run.mayNotRepeat = true
  return true
}

export const isSinkFull = (run: ShellRunContext, sink: ShellOutputSink): boolean =>
  sink.to === 'file' && lacksSpace(run, sink.path)

/** Text for a file on a full disk is lost, as an error message is. A tool that would notice uses `writeOutput`. */
export function writeToShellOutputSink(run: ShellRunContext, sink: ShellOutputSink, text: string): void {
  consumeShellStepBudgetForText(run, text.length)
  if (isSinkFull(run, sink)) return
  if (sink.to === 'log') run.output.push({ at: getWallClockTime(run), stream: sink.stream, text })
  else if (sink.to === 'file') writeToOpenFile(run, sink.path, text)
  else if (sink.to === 'pipe') writeToPipe(run, sink.pipe, text)
  else if (sink.to === 'socket') {
    if (text.trim() !== '') recordShellSimulationGap(run, 'network-client', 'the data that is written to /dev/tcp')
  } else if (sink.to === 'collector') {
    const collector = findShellProcess(run, sink.pid)
    if (collector !== undefined) {
      checkShellLimit('characters in a pipe or file', collector.collected[sink.stream].length + text.length)
      collector.collected = { ...collector.collected, [sink.stream]: collector.collected[sink.stream] + text }
    }
  }
}

/** A descriptor names a path here, so it cannot follow a file that is renamed. */
function writeToOpenFile(run: ShellRunContext, path: string, text: string): void {
  if (getFileEntry(run.files, path) !== undefined) appendToFile(run, path, createTextFile(text))
  else recordShellSimulationGap(run, 'shell-limit', `output to ${path} is lost after it was moved or removed`)
}

function writeToPipe(run: ShellRunContext, pipe: number, text: string): void {
  if (text === '') return
  if (!isPipeUsed(run, pipe, 'reader')) throw new BrokenPipeError()
  const content = (run.pipes[pipe] ?? '') + text
  checkShellLimit('characters in a pipe or file', content.length)
  run.pipes = { ...run.pipes, [pipe]: content }
}

/** If either part has unknown bytes, so has the result. */
export function appendToFile(run: ShellRunContext, path: string, added: FileEntry): void {
  const previous = getFileEntry(run.files, path) ?? createTextFile('')
  const isBinary = previous.blocks !== undefined || added.blocks !== undefined
  if (previous.size === 0 && added.blocks !== undefined)
    return setContainerFile(run, path, { kind: 'file', content: '', size: added.size, blocks: added.blocks })
  if (!isBinary)
    return setContainerFile(run, path, {
      kind: 'file',
      content: previous.content + added.content,
      size: previous.size + added.size,
    })
  const end = getContentSize(previous)
  if (!isContentKnown(previous) || !isContentKnown(added))
    return setContainerFile(run, path, { kind: 'file', content: '', size: end + getContentSize(added) })
  const bytes = readBytes(run, added)
  // Copies share their blocks, so binary data counts towards the limit when it is written.
  run.storedSize += bytes.length
  setContainerFile(run, path, { kind: 'file', ...writeContent(previous, end, bytes) })
}

/** What an empty file counts towards the limit on all files. */
const INODE_SIZE = 1_024
const MAX_DELETED_PATHS = 1_024

export function setContainerFile(run: ShellRunContext, path: string, file: FileEntry | undefined): void {
  const getStoredSize = (entry: FileEntry | undefined): number =>
    entry === undefined ? 0 : INODE_SIZE + path.length + entry.content.length
  const storedSize = Math.max(0, run.storedSize + getStoredSize(file) - getStoredSize(getFileEntry(run.files, path)))
  consumeShellStepBudgetForText(run, CHARACTERS_PER_SHELL_INTERPRETER_STEP + path.length)
  checkShellLimit('characters in a path', path.length)
  checkShellLimit('characters in a pipe or file', file?.content.length ?? 0)
  checkShellLimit('characters in all files', storedSize)
  run.storedSize = storedSize
  // Writing to a file does not change its mode.
  const mode = getFileEntry(run.files, path)?.mode
  const [files, change] = withContainerFile(run.files, path, file && mode !== undefined ? { mode, ...file } : file)
  const { deletedPaths = SortedMap.of<true>() } = files
  const isTracked = file === undefined && deletedPaths.size < MAX_DELETED_PATHS
  run.files = isTracked ? { ...files, deletedPaths: deletedPaths.set(path, true) } : files
  if (change !== undefined) run.changes.push(change)
  // On a real node, the other containers that had mounted the file would see the write.
  if (findMountForPath(files, path)?.unlinkedFile !== undefined)
    recordShellSimulationGap(run, 'nested-path', `a write to ${path}, whose subPath was removed or replaced`)
}

/** Sets or removes marks of volumes. See volume-marks.ts. */
export function applyVolumeMarks(run: ShellRunContext, changes: readonly VolumeFileChange[]): void {
  run.files = changes.reduce(withVolumeFile, run.files)
  run.changes.push(...changes)
}

/** Puts a new file in the place of an existing one. A `subPath` mount or a `tail -f` stays with the old file. */
export function replaceContainerFile(run: ShellRunContext, path: string, file: FileEntry): void {
  const isMountPoint = findMountForPath(run.files, path)?.path === path
  if (getFileEntry(run.files, path)?.kind === 'file' && !isMountPoint) setContainerFile(run, path, undefined)
  setContainerFile(run, path, file)
}
