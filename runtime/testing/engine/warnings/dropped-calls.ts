/**
 * Warns of a call that a container's profile declares under `dependsOn`, and that is not made because of its format.
 * The simulated container leaves a note of each such call, which is collected here from the cluster and its forks.
 */
import { DROPPED_CALL_TOPIC, type DroppedCallNote } from '#machines/container/assumptions'
import type { Monitor, RunContext } from '../run-context.ts'

export function monitorDroppedCalls({ names, diagnostics }: RunContext): Monitor {
  return {
    finish() {
      const notes = names.clusters.flatMap(({ system }) => system.notes.get(DROPPED_CALL_TOPIC)?.values() ?? [])
      for (const { object, container, problem } of notes as DroppedCallNote[]) {
        const message = `The container ${container} of ${object} skips a call that its \`dependsOn\` lists, because ${problem}`
        diagnostics.warn({
          id: `undeclared-dependency:${object}`,
          property: message,
          object,
          message,
          why: 'The simulated container never makes that call, so it keeps working even if the server is down.',
          fix: 'correct `dependsOn` in the `images` option or the `orrery.dev/behaviour` annotation, or the variable that it refers to.',
        })
      }
    },
  }
}
