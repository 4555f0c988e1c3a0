/** The calls that a program makes when it starts (`atStart`). It neither listens nor completes until they succeed. */
import { isRunningUnsimulatedProgram } from '#node/shell/unknown'
import type { HostClock } from '#runtime/contract'
import { type ContainerContext, type ContainerUpdate, createExitStatus } from '../container-context.ts'
import { appendToLog } from '../log.ts'
import { type CallingContext, FAILED_START_CODE, hasDependencies, makeNextCall, updateDependencies } from './calls.ts'
import type { CallSummary } from './types.ts'

export const isCallingAtStart = ({ dependencies }: ContainerContext): boolean =>
  dependencies?.startCalls === 'inProgress' || dependencies?.startCalls === 'holdingExit'

/**
 * In `until nc -z db 5432; do sleep 1; done; ./migrate`, the calls belong to `./migrate`. A script that starts no such
 * program makes them before it completes, or at once if it stands for a server.
 */
export function areStartCallsDue({ dependencies, program, config, shell, exit }: ContainerContext): boolean {
  if (dependencies?.startCalls !== 'notMade') return false
  if (exit !== undefined) return exit.exitCode === 0
  if (program.runs !== 'script' || shell.processes.some(isRunningUnsimulatedProgram)) return true
  return program.behaviour.toolsOnly === true && config.origin?.runsToCompletion !== true
}

export function makeStartCalls(context: ContainerContext, clock: HostClock): ContainerUpdate {
  if (!hasDependencies(context) || isCallingAtStart(context)) return [{}, []]
  const remaining = context.dependencies.declared.filter(({ atStart }) => atStart)
  const calling = updateDependencies(context, { startCalls: 'inProgress' })
  const step = makeNextCall(calling, { waiting: undefined, remaining, summary: {} })
  if (step.finished === undefined) return [step.context, step.effects]
  return finishStartCalls(step.context, step.finished.summary, clock)
}

/** A Job of two seconds must not complete while its call, which takes five to time out, is still unanswered. */
export function holdExit(context: ContainerContext): Partial<ContainerContext> {
  return { ...updateDependencies(context as CallingContext, { startCalls: 'holdingExit' }), exit: undefined }
}

export function finishStartCalls(context: CallingContext, { cause }: CallSummary, clock: HostClock): ContainerUpdate {
  const done = updateDependencies(context, { startCalls: 'done' })
  if (cause !== undefined) {
    const [change, effects] = appendToLog(done, { at: clock.at, stream: 'stderr', text: `${cause.reason}\n` })
    const logged = { ...done, ...change }
    return [{ ...logged, exit: createExitStatus(logged, FAILED_START_CODE, false, clock) }, effects]
  }
  if (context.dependencies.startCalls !== 'holdingExit') return [done, []]
  return [{ ...done, exit: createExitStatus(done, 0, false, clock) }, []]
}
