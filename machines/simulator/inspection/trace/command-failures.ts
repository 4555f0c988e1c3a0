/** Links the failure of a command to its start, where the views draw the command. */
import type { ClusterTrace } from './trace.ts'

const ERROR_PREFIX = /^(?:kubectl|helm|kubeadm|etcdctl) failed: /

/** Returns the text of the marker of a command whose exit code is not 0. */
export const formatCommandError = (program: string, error: string): string => `${program} failed: ${error.trimEnd()}`

export const formatFailedCommand = (line: string): string => `failed: ${line}`

/** Returns the error output of each failed command as one line, by the step at which the command started. */
export function collectCommandFailures({ markers, steps, actors }: ClusterTrace): ReadonlyMap<number, string> {
  const failures = new Map<number, string>()
  for (const { kind, step, text, cause } of markers) {
    if (kind !== 'warning' || !ERROR_PREFIX.test(text)) continue
    // Only kubectl is an actor, so the marker of any other program names the start.
    const start = cause ?? actors[steps[step]?.actor ?? -1]?.firstStep
    if (start !== undefined) failures.set(start, text.replace(ERROR_PREFIX, '').replaceAll('\n', ' '))
  }
  return failures
}
