/**
 * Explains why a Secret or ConfigMap is missing although one of the user's workloads seems meant to create it.
 *
 * A chart may have a hook Job that creates a Secret, which a Deployment then mounts. The simulator does not run the
 * Job's image. It assumes that the Job creates the Secret, if the Job is given the Secret's name and has the RBAC
 * permission. Such a workload is called a writer, and a requirement that it does not meet is an obstacle.
 *
 * `runtime/cluster/install/assumed-writes.ts` finds the obstacles and stores them in the actor system's notes. When a
 * pod that needs the Secret does not start, its diagnosis reads them with `listWriteObstacles`, and prints them with
 * `describeWriteObstacles`:
 *
 *     Job/shop/certs is given the name of Secret/shop/tls, but no role lets its ServiceAccount shop/certs create
 *     secrets there. If it is meant to write the object, correct that; otherwise add the object to your manifests
 */

import { MAX_DIAGNOSTIC_NOTES_PER_TOPIC } from '#actor-model/contract'
import type { rbac } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'

/** The topic under which the actor system keeps each `ObstaclesNote`. The keys of these notes sort by time. */
export const OBSTACLES_TOPIC = 'write-obstacles'
const MAX_LISTED_WRITERS = 3

export interface WriteObstacle {
  readonly reason:
    | 'NotRun' // The writer is a hook that the command has not run so far.
    | 'NoName' // The writer is a hook that may create the object, but it has run without the object's name.
    | 'NoToken' // The writer's pod has no ServiceAccount token.
    | 'NoRight' // RBAC does not let the writer create the object.
    | 'LateRight' // The writer is a hook that got the RBAC permission only after it had ended.
    | 'OtherNamespace' // The writer is given the object's name together with another namespace.
  /** The clause that follows "but" in the printed line, such as "it has run without that name". */
  readonly message: string
}

/** All obstacles to the creation of one object. A later note about the same object replaces this one. */
export interface ObstaclesNote {
  /** The missing Secret or ConfigMap, as `Kind/namespace/name`. */
  readonly object: string
  /** Each `writer` is a workload, as `Kind/namespace/name`. */
  readonly obstacles: readonly (WriteObstacle & { readonly writer: string })[]
}

/** Returns the current obstacles to the creation of the object with this `Kind/namespace/name`. */
export function listWriteObstacles({ notes }: Pick<ActorSystem, 'notes'>, id: string): ObstaclesNote['obstacles'] {
  const all = (notes.get(OBSTACLES_TOPIC)?.values() ?? []) as ObstaclesNote[]
  // A full topic takes no further notes, so its last ones may be out of date.
  if (all.length === MAX_DIAGNOSTIC_NOTES_PER_TOPIC) return []
  return all.findLast(({ object }) => object === id)?.obstacles ?? []
}

/**
 * Returns a line for each of the first few obstacles to the creation of the object `id`. A workload that is given the
 * name may only read the object, so the lines do not claim that the obstacle is the cause.
 */
export function describeWriteObstacles(id: string, obstacles: ObstaclesNote['obstacles']): string[] {
  // A writer that has run and has the name is a likelier author than one that has not, so it hides the others.
  const likeliest = obstacles.filter(({ reason }) => reason !== 'NotRun' && reason !== 'NoName')
  const shown = likeliest.length > 0 ? likeliest : obstacles
  return shown.slice(0, MAX_LISTED_WRITERS).map(({ writer, reason, message }) => {
    if (reason === 'NoName')
      return `${writer} may create ${id}, but ${message}. Check the spelling, or add the object to your manifests. If the container computes the name itself, list the object under \`creates\` for its image in the \`images\` option`
    return `${writer} is given the name of ${id}, but ${message}. If it is meant to write the object, correct that; otherwise add the object to your manifests`
  })
}

/**
 * Returns the `message` of a `NoRight` obstacle. It names a likely mistake if there is one: a binding to a role that
 * does not exist, or a binding to a ServiceAccount of the right name in the wrong namespace.
 *
 * @param resource `secrets` or `configmaps`.
 * @param bindings The RoleBindings in the missing object's namespace, and all ClusterRoleBindings.
 * @param missingRoles The authorizer's error about bound roles that do not exist, or an empty string.
 */
export function describeMissingRight(
  { namespace, serviceAccount }: { readonly namespace: string; readonly serviceAccount: string },
  resource: string,
  bindings: readonly rbac.RoleBinding[],
  missingRoles: string,
): string {
  const problem = `no role lets its ServiceAccount ${namespace}/${serviceAccount} create ${resource} there`
  if (missingRoles !== '') return `${problem} (${missingRoles})`
  for (const { kind, metadata, subjects = [] } of bindings) {
    const boundNamespaces = subjects
      .filter((subject) => subject.kind === 'ServiceAccount' && subject.name === serviceAccount)
      .map((subject) => subject.namespace || metadata?.namespace)
    const bindsWrongNamespace = boundNamespaces.length > 0 && !boundNamespaces.includes(namespace)
    if (bindsWrongNamespace)
      return `${problem} (${kind} ${metadata?.name} binds ${boundNamespaces[0]}/${serviceAccount})`
  }
  return problem
}
