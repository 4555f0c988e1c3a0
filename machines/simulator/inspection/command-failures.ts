/** Links the failure of a kubectl command to its start, where the views draw the command. */
import type { ClusterTrace } from './trace.ts'

/** Begins the text of the marker of a command whose exit code is not 0. */
export const KUBECTL_FAILURE_PREFIX = 'kubectl failed: '

export const formatFailedCommand = (line: string): string => `failed: ${line}`

/** Returns the error output of each failed command as one line, by the step at which the command started. */
export function collectCommandFailures({ markers, steps, actors }: ClusterTrace): ReadonlyMap<number, string> {
  const failures = new Map<number, string>()
  for (const { kind, step, text } of markers) {
    if (kind !== 'warning' || !text.startsWith(KUBECTL_FAILURE_PREFIX)) continue
    const command = actors[steps[step]?.actor ?? -1]
    const error = text.slice(KUBECTL_FAILURE_PREFIX.length).replaceAll('\n', ' ')
    if (command !== undefined) failures.set(command.firstStep, error)
  }
  return failures
}
