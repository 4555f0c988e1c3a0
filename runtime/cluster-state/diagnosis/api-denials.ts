/** Finds the API calls that RBAC has denied to the containers of blocked workloads. */

import { formatObjectId, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import { inferWorkload } from '#api/assumptions/origin'
import { PROGRAM_DENIAL_TOPIC } from '#protocol/in-cluster-request'
import type { Pod } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { Blocker } from './blocker.ts'

type Denial = Pick<SimulationGapOccurrence, 'object' | 'detail'>

const MAX_LISTED_DENIALS = 3

function getWorkloadId({ object }: Blocker): string {
  if (object.kind !== 'Pod') return formatObjectId(object.kind, object.metadata)
  const { kind, name } = inferWorkload(object as Pod)
  return formatObjectId(kind, { ...object.metadata, name })
}

function describeDenial({ object, detail = '' }: Denial): string {
  // Admission and a missing token refuse requests too.
  const outcome = /User "[^"]*" cannot /.test(detail) ? 'was denied by RBAC' : 'was refused'
  return `an API request of ${object.replace('/', ' ')} ${outcome} during this run: ${detail}`
}

/** A script may ignore a denial, and a role may have changed since, so the lines state a fact and claim no cause. */
export function describeApiDenials({ notes }: Pick<ActorSystem, 'notes'>, blockers: readonly Blocker[]): string[] {
  const denials = ['api-denied', PROGRAM_DENIAL_TOPIC].flatMap((topic) => notes.get(topic)?.values() ?? []) as Denial[]
  const blocked = new Set(blockers.map(getWorkloadId))
  return denials
    .filter(({ object }) => blocked.has(object))
    .slice(0, MAX_LISTED_DENIALS)
    .map(describeDenial)
}
