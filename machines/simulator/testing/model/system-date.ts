/** Decides which `Date` the functions of a model see. See docs/decisions/0074-scripts-have-the-virtual-date.md. */
import { withScriptDate } from '#runtime/engines/xstate/virtual-globals'
import { createScriptScope } from '../engine/script/script-scope.ts'
import { type Task, wrapTask } from '../engine/task.ts'
import { findRealClock } from './external-run.ts'
import { findCluster, findSimulation } from './path-run.ts'

/** Gives each synchronous stretch of a task the time of `system`, if that is simulated. */
export function withSystemDate<T>(system: unknown, task: Task<T>): Task<T> {
  const cluster = findCluster(system)
  if (cluster !== undefined) return wrapTask(task, createScriptScope(cluster))
  const simulation = findSimulation(system)
  // The limits of a system with a wall clock are measured with that clock, which may well read `Date`.
  if (simulation === undefined || findRealClock(system) !== undefined) return task
  return wrapTask(task, (stretch) => withScriptDate(() => simulation.system.wallClockMs, stretch))
}
