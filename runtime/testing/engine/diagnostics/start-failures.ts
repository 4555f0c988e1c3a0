/** Names, in a failure, the stock servers that have exited at their start, with the cause and its cure. */

import { START_FAILURE_TOPIC, type StartFailureNote } from '#machines/container/server-start'
import type { Cluster } from '#runtime/cluster/cluster'

export function describeStartFailures({ system }: Cluster): string[] {
  const notes = (system.notes.get(START_FAILURE_TOPIC)?.values() ?? []) as StartFailureNote[]
  const lines = notes.map(
    ({ object, container, cause, fix }) => `Container ${container} of ${object} exited at its start: ${cause}. ${fix}`,
  )
  return [...new Set(lines)]
}
