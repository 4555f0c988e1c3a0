/**
 * The namespace of kubectl's context. Each change is a note of the actor system, so it outlives its command, and forks,
 * snapshots, rewinds and replays all have the value of their own moment.
 */

import type { SortedMap } from '#actor-model/base/sorted-map'
import type { RecordDiagnosticNoteEffect } from '#actor-model/contract'

const TOPIC = 'kubeconfig'

interface Kubeconfig {
  /** Undefined until it is set. */
  readonly namespace?: string
  /** The number of changes so far. */
  readonly revision: number
}

/** @param revision That of the kubeconfig which the command has read. */
export const saveNamespace = (namespace: string, revision: number): RecordDiagnosticNoteEffect => ({
  do: 'note',
  topic: TOPIC,
  key: String(revision + 1),
  value: { namespace },
})

export function readKubeconfig(notes: SortedMap<SortedMap<object>>): Kubeconfig {
  const changes = notes.get(TOPIC)
  const revision = changes?.size ?? 0
  return { ...changes?.get(String(revision)), revision }
}
