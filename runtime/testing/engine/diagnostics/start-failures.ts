/** Names, in a failure, the stock servers that have exited at their start or listen only within their pod, with the cause and its cure. */

import {
  LOCAL_PORT_TOPIC,
  type LocalPortNote,
  START_FAILURE_TOPIC,
  type StartFailureNote,
} from '#machines/container/server-start'
import type { Cluster } from '#runtime/cluster/cluster'

export function describeStartFailures({ system }: Cluster): string[] {
  const notes = (system.notes.get(START_FAILURE_TOPIC)?.values() ?? []) as StartFailureNote[]
  const lines = notes.map(
    ({ object, container, cause, fix }) => `Container ${container} of ${object} exited at its start: ${cause}. ${fix}`,
  )
  for (const { object, container, port } of (system.notes.get(LOCAL_PORT_TOPIC)?.values() ?? []) as LocalPortNote[])
    lines.push(
      `Container ${container} of ${object} refused a connection, because it listens on port ${port} only at a loopback or IPv6 address. Listen on all addresses, as with "listen ${port};".`,
    )
  return [...new Set(lines)]
}
