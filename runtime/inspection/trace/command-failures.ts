/** Links the failure of a command to its start, where the views draw the command. */
import type { ClusterTrace } from './trace.ts'

const formatHeading = (program: string): string => `${program} failed: `

/** Returns the fields of the marker of a command whose exit code is not 0. */
export const describeCommandError = (program: string, error: string) => ({
  failedProgram: program,
  text: formatHeading(program) + error.trimEnd(),
})

export const formatFailedCommand = (line: string): string => `failed: ${line}`

/** Lists the failed commands, each with its first and its last step, and its distinct lines of error output as one. */
export function listCommandFailures({ markers, steps, actors }: ClusterTrace) {
  return markers.flatMap(({ step, text, cause, failedProgram }) => {
    if (failedProgram === undefined) return []
    // Only kubectl is an actor, so the marker of any other program names the start.
    const start = cause ?? actors[steps[step]?.actor ?? -1]?.firstStep
    const lines = new Set(text.slice(formatHeading(failedProgram).length).split('\n'))
    return start === undefined ? [] : [{ start, end: step, error: [...lines].join(' ') }]
  })
}

/** Returns the error output of each failed command as one line, by the step at which the command started. */
export const collectCommandFailures = (trace: ClusterTrace): ReadonlyMap<number, string> =>
  new Map(listCommandFailures(trace).map(({ start, error }) => [start, error]))
