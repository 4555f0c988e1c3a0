/** Names, in a failure, a well-known operator, such as KEDA, which the simulator does not run. */

import { SIMULATION_GAPS } from '#api/assumptions/features'
import { findOperatedKind, OPERATED_KINDS } from '#api/assumptions/operated-kinds'
import { findResourceByName } from '#api/schema/schema'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { hasControllerForCrd } from '#runtime/cluster-state/queries/assumptions'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { hasStatus, listUnrunWorkloads } from '#runtime/cluster-state/queries/unrun-workloads'
import { OPERATOR_ADDRESS } from '#runtime/faults/senders'

/** Returns a line for the report of a failure, or none. The cause is a guess, so the verdict does not depend on it. */
export function describeMissingOperators(cluster: Cluster): string[] {
  const ids = listUnoperatedObjects(cluster).map(getId)
  if (ids.length === 0) return []
  return [`This may be because no controller runs ${ids.join(', ')}. ${SIMULATION_GAPS['workload-operator'].override}`]
}

/** Lists the custom resources of well-known operators for which no controller runs, and that have no status. */
function listUnoperatedObjects(cluster: Cluster): ApiObject[] {
  const { reader, options, system, real } = cluster
  if (real !== undefined || system.internals.externalHandlers.has(OPERATOR_ADDRESS)) return []
  const scalers = OPERATED_KINDS.filter(({ role }) => role === 'scaler')
    .filter(({ resource }) => findResourceByName(reader.profile, resource) !== undefined)
    .filter(({ resource }) => !hasControllerForCrd(options.controllers, `CustomResourceDefinition/${resource}`))
    .flatMap(({ resource }) => reader.list(resource))
    // An operator that runs as a program shows itself only through what it writes.
    .filter((scaler) => !hasStatus(scaler))
  return [...scalers, ...listUnrunWorkloads(cluster).filter(findOperatedKind)]
}
