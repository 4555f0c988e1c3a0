/**
 * Warns of a call that a container's profile declares under `dependsOn`, and that is not made because of its format.
 * The simulated container leaves a note of each such call, which is collected here from the cluster and its forks.
 */
import { DROPPED_CALL_TOPIC, type DroppedCallNote } from '#node/workload/assumptions'
import type { Monitor, RunContext } from '../run-context.ts'

export function monitorDroppedCalls({ names, diagnostics }: RunContext): Monitor {
  return {
    finish() {
      const notes = names.clusters.flatMap(({ system }) => system.notes.get(DROPPED_CALL_TOPIC)?.values() ?? [])
      for (const { object, container, problem } of notes as DroppedCallNote[]) {
        const message = `The container ${container} of ${object} leaves out a call of its dependsOn, because ${problem}`
        diagnostics.warn({ id: `undeclared-dependency:${object}`, property: message, object, message })
      }
    },
  }
}
