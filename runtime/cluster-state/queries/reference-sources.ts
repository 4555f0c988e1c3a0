/** The positions of references to missing objects. Each is a recorded operation, so forks and replays have it. */
import type { ManifestSource } from '#manifests/problems'
import type { ActorSystem } from '#runtime/actor-system/actor-system'

const TOPIC = 'reference-sources'

type Position = Pick<ManifestSource, 'file' | 'line' | 'column'>

/**
 * @param object The object that has the reference, as `Kind/namespace/name`.
 * @param target What is missing, as `formatTarget` names it.
 */
export function noteReferenceSource(system: ActorSystem, object: string, target: string, value: Position): void {
  system.operate({ op: 'diagnose', note: { do: 'note', topic: TOPIC, key: `${object} ${target}`, value } })
}

export const findReferenceSource = ({ notes }: Pick<ActorSystem, 'notes'>, object: string, target: string) =>
  notes.get(TOPIC)?.get(`${object} ${target}`) as Position | undefined
