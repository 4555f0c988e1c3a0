/** Links the failure of a command to its start, where the views draw the command. */
import type { ClusterTrace } from './trace.ts'

const ERROR_PREFIX = /^(?:kubectl|helm|kubeadm|etcdctl) failed: /

/** Returns the text of the marker of a command whose exit code is not 0. */
export const formatCommandError = (program: string, error: string): string => `${program} failed: ${error.trimEnd()}`

export const formatFailedCommand = (line: string): string => `failed: ${line}`

/** Lists the failed commands, each with its first and its last step, and its distinct lines of error output as one. */
export function listCommandFailures({ markers, steps, actors }: ClusterTrace) {
  return markers.flatMap(({ kind, step, text, cause }) => {
    if (kind !== 'warning' || !ERROR_PREFIX.test(text)) return []
    // Only kubectl is an actor, so the marker of any other program names the start.
    const start = cause ?? actors[steps[step]?.actor ?? -1]?.firstStep
    const lines = new Set(text.replace(ERROR_PREFIX, '').split('\n'))
    return start === undefined ? [] : [{ start, end: step, error: [...lines].join(' ') }]
  })
}

/** Returns the error output of each failed command as one line, by the step at which the command started. */
export const collectCommandFailures = (trace: ClusterTrace): ReadonlyMap<number, string> =>
  new Map(listCommandFailures(trace).map(({ start, error }) => [start, error]))
