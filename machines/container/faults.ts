/** How injected faults change what a container's program does. */

import { type ActionResult, cancelTimer, getMonotonicTime, type HostClock, setTimer } from '#actor-model/contract'
import { declareCauses } from '#protocol/causes'
import type { ContainerFaultChanged, ContainerFaults } from '#protocol/workload'
import {
  applyShellResult,
  type ContainerContext,
  getContainerAgeMs,
  getCurrentShellState,
  getFaultyBehaviour,
  isMainProcessRunning,
} from './container-context.ts'
import { getProgramExit } from './program.ts'
import { runShellUntil } from './shell/shell.ts'
import { exceedsMemoryLimit } from './usage.ts'

export const isOverMemoryLimit = (context: ContainerContext): boolean =>
  exceedsMemoryLimit(getFaultyBehaviour(context), context.config, context.siblingMemoryBytes)

export const storeFault = (
  { faults, faultOrigins }: ContainerContext,
  { name, value, faultId, description }: ContainerFaultChanged,
) => ({
  faults: { ...faults, [name]: value },
  faultOrigins: { ...faultOrigins, [name]: { faultId, description } },
})

export const causesOomKill = (context: ContainerContext, fault: ContainerFaultChanged): boolean =>
  fault.name === 'memoryBytes' &&
  isMainProcessRunning(context) &&
  isOverMemoryLimit({ ...context, ...storeFault(context, fault) })

/** Stops or continues the container's processes. Whatever became due during a pause happens at its end. */
export function updatePause(context: ContainerContext, clock: HostClock): ActionResult<ContainerContext> {
  const { faults, program, shell } = context
  const isPaused = faults.isPaused === true
  if (isPaused === (shell.isPaused === true)) return [{}, []]
  const now = getMonotonicTime(clock)
  const run = runShellUntil({ ...getCurrentShellState(context, clock), now, isPaused }, now)
  const [change, effects] = applyShellResult(context, run, clock)
  const exit = program.runs === 'script' ? undefined : getProgramExit(program.behaviour)
  if (exit === undefined) return [change, effects]
  const remainingMs = Math.max(0, exit.afterMs - getContainerAgeMs(context, clock))
  const timer = isPaused ? cancelTimer('life') : setTimer('life', remainingMs, { type: 'program.exited' })
  return [change, [effects, timer].flat()]
}

/** The faults that can explain each symptom. A probe worker asks for the cause of its own kind of probe. */
const FAULTS_BY_SYMPTOM: Readonly<Record<string, readonly (keyof ContainerFaults)[]>> = {
  readiness: ['readiness', 'isPaused'],
  liveness: ['liveness', 'isPaused'],
  startup: ['startup', 'isPaused'],
  usage: ['memoryBytes', 'diskBytes'],
}

const USAGE_REPORTS = ['usage.containerChanged', 'memory.demandChanged']

export const FAULT_CAUSES = declareCauses<ContainerContext>({
  queue({ event, after }) {
    if (event.type !== 'container.fault') return []
    return Object.entries(FAULTS_BY_SYMPTOM)
      .filter(([, names]) => names.includes((event as ContainerFaultChanged).name))
      .map(([key, names]) => ({ key, isDone: names.every((name) => after.faults[name] === undefined) }))
  },
  step({ event, before, after }) {
    const isOomKilled = before.exit === undefined && after.exit?.reason === 'OOMKilled'
    return isOomKilled && event.type.startsWith('xstate.after') ? { queued: 'usage' } : undefined
  },
  effect: (effect) =>
    effect.do === 'send' && USAGE_REPORTS.includes(effect.event.type) ? { queued: 'usage' } : undefined,
})
