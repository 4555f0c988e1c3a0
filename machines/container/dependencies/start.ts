/** The calls that a program makes when it starts (`atStart`). It neither listens nor completes until they succeed. */

import { type ActionResult, getMonotonicTime, type HostClock } from '#actor-model/contract'
import { parseBehaviourAnnotation } from '#api/meta/behaviour-annotation'
import {
  applyShellResult,
  type ContainerContext,
  type ContainerUpdate,
  createExitStatus,
  getCurrentShellState,
} from '../container-context.ts'
import { appendToLog } from '../log.ts'
import type { ProcessBlockReason, ShellProcess, ShellState } from '../shell/process.ts'
import { runShellUntil } from '../shell/shell.ts'
import { isRunningUnsimulatedProgram, isShortLivedProgram } from '../shell/unknown.ts'
import { type CallingContext, FAILED_START_CODE, hasDependencies, makeNextCall, updateDependencies } from './calls.ts'
import type { CallSummary } from './types.ts'

export const isCallingAtStart = ({ dependencies }: ContainerContext): boolean =>
  dependencies?.startCalls === 'inProgress' || dependencies?.startCalls === 'holdingExit'

/**
 * In `until nc -z db 5432; do sleep 1; done; ./migrate`, the calls belong to `./migrate`. A script that starts no such
 * program makes them before it completes, or at once if it stands for a server.
 */
export function areStartCallsDue(context: ContainerContext): boolean {
  const { dependencies, program, config, shell, exit } = context
  if (dependencies?.startCalls === 'failed')
    return exit === undefined && shell.processes.some(isRunningUnsimulatedProgram)
  if (dependencies?.startCalls !== 'notMade' || isBorrowingImage(context)) return false
  if (exit !== undefined) return exit.exitCode === 0
  if (program.runs !== 'script' || shell.processes.some(isRunningUnsimulatedProgram)) return true
  return program.behaviour.toolsOnly === true && config.origin?.runsToCompletion !== true
}

/**
 * Whether an init container has so far used only the tools of its image, such as `cp`, and not the program to which the
 * image's calls belong. An annotation for this very container describes its own calls.
 */
function isBorrowingImage({ program, config, shell }: ContainerContext): boolean {
  const { origin, annotations, metadata } = config
  if (!origin?.runsToCompletion || !origin.field.includes('.initContainers[')) return false
  const annotation = annotations[`orrery.dev/behaviour.${metadata.name}`] ?? ''
  if (parseBehaviourAnnotation(annotation).dependsOn !== undefined) return false
  if (program.runs === 'script') return !shell.hasSkippedProgram && !shell.processes.some(isRunningUnsimulatedProgram)
  return program.profile.command === undefined && isShortLivedProgram(config.command?.[0] ?? '')
}

const AWAITING_CALLS: ProcessBlockReason = { on: 'forever', isUnknownProgram: true }

const blockProcess = (shell: ShellState, pid: number | undefined, blocked: ShellProcess['blocked']): ShellState => ({
  ...shell,
  processes: shell.processes.map((process) => (process.pid === pid ? { ...process, blocked } : process)),
})

export function makeStartCalls(context: ContainerContext, clock: HostClock): ContainerUpdate {
  if (!hasDependencies(context) || isCallingAtStart(context)) return [{}, []]
  const runsScript = context.program.runs === 'script' && context.exit === undefined
  const process = runsScript ? context.shell.processes.find(isRunningUnsimulatedProgram) : undefined
  const starter = process && { pid: process.pid, blocked: process.blocked }
  const shell = blockProcess(context.shell, starter?.pid, AWAITING_CALLS)
  const step = makeNextCall(updateDependencies({ ...context, shell }, { startCalls: 'inProgress', starter }), {
    waiting: undefined,
    remaining: context.dependencies.declared.filter(({ atStart }) => atStart),
    summary: {},
    repeats: starter?.blocked !== undefined && 'isWaitLoop' in starter.blocked,
  })
  if (step.finished === undefined) return [step.context, step.effects]
  return finishStartCalls(step.context, step.finished.summary, clock)
}

/** A Job of two seconds must not complete while its call, which takes five to time out, is still unanswered. */
export function holdExit(context: ContainerContext): Partial<ContainerContext> {
  return { ...updateDependencies(context as CallingContext, { startCalls: 'holdingExit' }), exit: undefined }
}

/** A program that is stopped before its calls have succeeded has not done its work, so SIGTERM is what ends it. */
export function failInterruptedStart(context: ContainerContext): Partial<ContainerContext> {
  const { exit } = context
  if (!isCallingAtStart(context) || exit?.exitCode !== 0) return {}
  return { exit: { ...exit, exitCode: 143, reason: 'Error' } }
}

export function finishStartCalls(context: CallingContext, { cause }: CallSummary, clock: HostClock): ContainerUpdate {
  const { starter, startCalls } = context.dependencies
  const hasFailed = cause !== undefined
  const [logged, logEffects] = hasFailed
    ? appendToLog(context, { at: clock.at, stream: 'stderr', text: `${cause.reason}\n` })
    : [{}, []]
  const next = updateDependencies({ ...context, ...logged }, { startCalls: hasFailed ? 'failed' : 'done' })
  if (starter !== undefined && startCalls === 'inProgress') {
    const [change, effects] = resumeStarter(next, starter, hasFailed, clock)
    return [{ ...next, ...change }, [logEffects, effects].flat()]
  }
  if (!hasFailed && startCalls === 'inProgress') return [next, []]
  return [{ ...next, exit: createExitStatus(next, hasFailed ? FAILED_START_CODE : 0, false, clock) }, logEffects]
}

/** Taking some time keeps a script that restarts its program in a loop from doing so for ever in one instant. */
const FAILED_EXIT_MS = 10

/** Lets the program in a script go on or fail. The script decides what a failure means, as in `./migrate || true`. */
function resumeStarter(
  context: ContainerContext,
  starter: Pick<ShellProcess, 'pid' | 'blocked'>,
  hasFailed: boolean,
  clock: HostClock,
): ActionResult<ContainerContext> {
  const shell = getCurrentShellState(context, clock)
  const isSignalled = shell.processes.find(({ pid }) => pid === starter.pid)?.blocked?.on !== AWAITING_CALLS.on
  if (isSignalled) return [{}, []]
  const now = getMonotonicTime(clock)
  let { blocked } = starter
  if (hasFailed) blocked = { on: 'time', until: now + FAILED_EXIT_MS, status: FAILED_START_CODE }
  else if (blocked?.on === 'time') blocked = { ...blocked, until: Math.max(blocked.until, now) }
  return applyShellResult(context, runShellUntil(blockProcess(shell, starter.pid, blocked), now), clock)
}
