/**
 * The namespace of kubectl's context. Each change is a note of the actor system, so it outlives its command, and forks,
 * snapshots, rewinds and replays all have the value of their own moment.
 */

import type { SortedMap } from '#actor-model/base/sorted-map'
import type { RecordDiagnosticNoteEffect } from '#actor-model/contract'

const TOPIC = 'kubeconfig'

type Notes = SortedMap<SortedMap<object>>

/** @param revision That of the kubeconfig which the command has read. */
export const saveNamespace = (namespace: string, revision: number): RecordDiagnosticNoteEffect => ({
  do: 'note',
  topic: TOPIC,
  key: String(revision + 1),
  value: { namespace },
})

/** Returns the number of changes so far. */
export const getKubeconfigRevision = (notes: Notes): number => notes.get(TOPIC)?.size ?? 0

/** Returns the namespace after `revision` changes, or undefined if it had not been set by then. */
export function findContextNamespace(notes: Notes, revision: number): string | undefined {
  if (revision === 0) return undefined
  const change = notes.get(TOPIC)?.get(String(revision)) as { readonly namespace: string } | undefined
  return change?.namespace
}
