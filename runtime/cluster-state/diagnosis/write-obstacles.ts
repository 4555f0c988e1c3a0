/** Says why the possible writers of a missing Secret or ConfigMap have not written it. */

import { MAX_DIAGNOSTIC_NOTES_PER_TOPIC } from '#actor-model/contract'
import type { rbac } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'

/** The keys of the notes sort by time, and the last note about an object is in force. */
export const OBSTACLES_TOPIC = 'write-obstacles'
const MAX_LISTED_WRITERS = 3

export interface WriteObstacle {
  readonly reason: 'NotRun' | 'NoName' | 'NoToken' | 'NoRight' | 'LateRight' | 'OtherNamespace'
  /** A clause about the writer. */
  readonly message: string
}

export interface ObstaclesNote {
  /** `Kind/namespace/name`. */
  readonly object: string
  readonly obstacles: readonly (WriteObstacle & { readonly writer: string })[]
}

export function listWriteObstacles({ notes }: Pick<ActorSystem, 'notes'>, id: string): ObstaclesNote['obstacles'] {
  const all = (notes.get(OBSTACLES_TOPIC)?.values() ?? []) as ObstaclesNote[]
  // A full topic takes no further notes, so its last ones may be out of date.
  if (all.length === MAX_DIAGNOSTIC_NOTES_PER_TOPIC) return []
  return all.findLast(({ object }) => object === id)?.obstacles ?? []
}

/** A workload may only read the object, so the lines claim no cause. */
export function describeWriteObstacles(id: string, obstacles: ObstaclesNote['obstacles']): string[] {
  const telling = obstacles.filter(({ reason }) => reason !== 'NotRun' && reason !== 'NoName')
  return (telling.length > 0 ? telling : obstacles).slice(0, MAX_LISTED_WRITERS).map(({ writer, reason, message }) => {
    if (reason === 'NoName')
      return `${writer} may create ${id}, but ${message}. Check the spelling, or add the object to your manifests. If the container computes the name itself, list the object under \`creates\` for its image in the \`images\` option`
    return `${writer} is given the name of ${id}, but ${message}. If it is meant to write the object, correct that; otherwise add the object to your manifests`
  })
}

/** @param missingRoles The authorizer's error about bound roles that do not exist, or an empty string. */
export function describeMissingRight(
  { namespace, serviceAccount }: { readonly namespace: string; readonly serviceAccount: string },
  resource: string,
  bindings: readonly rbac.RoleBinding[],
  missingRoles: string,
): string {
  const problem = `no role lets its ServiceAccount ${namespace}/${serviceAccount} create ${resource} there`
  if (missingRoles !== '') return `${problem} (${missingRoles})`
  for (const { kind, metadata, subjects = [] } of bindings) {
    const namespaces = subjects
      .filter((subject) => subject.kind === 'ServiceAccount' && subject.name === serviceAccount)
      .map((subject) => subject.namespace || metadata?.namespace)
    if (namespaces.length > 0 && !namespaces.includes(namespace))
      return `${problem} (${kind} ${metadata?.name} binds ${namespaces[0]}/${serviceAccount})`
  }
  return problem
}
