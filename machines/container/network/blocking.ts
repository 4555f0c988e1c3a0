/** Finds out whether a connection holds up a container's script. The answers never change the simulation. */
import { deepEqual } from '#base/collections/equality'
import { EXTERNAL_HOST_IP } from '#protocol/external-hosts'
import type { ShellProcess, ShellState } from '../shell/process.ts'
import { completeNetworkRequest, getNextShellWakeTime, runShellUntil } from '../shell/shell.ts'
import { formatDestination } from './client-context.ts'
import { listNetworkWaits } from './container-requests.ts'
import type { FailedConnection, RequestResult } from './types.ts'

type NetworkWait = ReturnType<typeof listNetworkWaits>[number]

/** How many requests and sleeps a prediction covers. */
const LOOKAHEAD_STEPS = 8
const ANSWER = { name: '', record: 'A', ttlSeconds: 0, value: EXTERNAL_HOST_IP } as const
const SUCCESS: RequestResult = { ip: ANSWER.value, records: [ANSWER], hops: [], durationMs: 0, status: 200 }
const REFUSAL: RequestResult = {
  ip: ANSWER.value,
  records: [],
  hops: [],
  durationMs: 0,
  failure: { error: 'refused', hop: 'container', reason: 'connection refused' },
}

/** Runs a copy of the shell in which requests to one destination have the given result, and all others succeed. */
function predict(
  start: ShellState,
  nowMs: number,
  { isExec }: ShellProcess,
  first: NetworkWait,
  result: RequestResult,
) {
  let [shell, run] = completeNetworkRequest(start, nowMs, first.id, result)
  let isRetried = false
  for (let i = 0; i < LOOKAHEAD_STEPS; i++) {
    const exitCode = isExec ? run.finished[0]?.exitCode : shell.exitCode
    if (exitCode !== undefined) return { exitCode, isRetried }
    const wait = listNetworkWaits(shell).find(({ id }) => id > start.requestCount)
    const wakeMs = getNextShellWakeTime(shell)
    if (wait !== undefined) {
      const isSame = formatDestination(wait.request) === formatDestination(first.request)
      isRetried ||= deepEqual(wait.argv, first.argv)
      ;[shell, run] = completeNetworkRequest(shell, shell.now, wait.id, isSame ? result : SUCCESS)
    } else if (wakeMs !== undefined) [shell, run] = runShellUntil(shell, wakeMs)
  }
  return { exitCode: undefined, isRetried }
}

/**
 * Compares what a process does after a failed request with what it would do after a success. Returns undefined unless
 * the failure makes a foreground command retry, or gives the exit code of the container or of a probe.
 */
export function findConsequence(
  shell: ShellState,
  nowMs: number,
  process: ShellProcess,
  result: RequestResult,
): Pick<FailedConnection, 'exitCode'> | undefined {
  const wait = process.blocked as NetworkWait
  if (!process.isExec && findForegroundWait(shell)?.id !== wait.id) return undefined
  const failed = predict(shell, nowMs, process, wait, result)
  if (!failed.exitCode && !failed.isRetried) return undefined
  const succeeded = predict(shell, nowMs, process, wait, SUCCESS)
  if (failed.exitCode) {
    if (failed.exitCode === succeeded.exitCode) return undefined
    return process.isExec ? {} : { exitCode: failed.exitCode }
  }
  // The condition of a loop may also test the response, which is unknown.
  const isLoopCondition = shell.processes.some(({ frames }) =>
    frames.some((each) => each.is === 'loop' && each.testing),
  )
  return isLoopCondition || !succeeded.isRetried ? {} : undefined
}

/** Whether the script would exit with an error because the request for which it waits was refused. */
export function failsIfRefused(shell: ShellState, wait: NetworkWait): boolean {
  const process = shell.processes.find(({ blocked }) => blocked === wait) as ShellProcess
  return findConsequence(shell, shell.now, process, REFUSAL)?.exitCode !== undefined
}

/** Finds the request for which a process or its foreground command waits. */
export function findForegroundWait(shell: ShellState, pid = 1): NetworkWait | undefined {
  const { blocked } = shell.processes.find((each) => each.pid === pid) ?? {}
  if (blocked?.on === 'child') return findForegroundWait(shell, blocked.pid)
  return blocked?.on === 'network' ? blocked : undefined
}
