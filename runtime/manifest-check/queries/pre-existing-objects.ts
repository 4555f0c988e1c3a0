/** Separates the input from the rest of a cluster dump, which takes up room and answers requests but is not checked. */

import type { ApiObject } from '#protocol/objects'
import { listWorkloads } from '#runtime/cluster/waits/readiness'
import { getId, selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import { flattenManifestLists, getNodesFromClusterDump } from '#runtime/cluster-state/topology/dump'
import { type ClusterView, getControllerId } from './objects.ts'

/**
 * Lists the objects of the dump that the input does not define. A Service in front of one of the input's workloads
 * counts as the input's, because the change can break it.
 *
 * @param cluster Before the input is applied.
 */
export function listPreExistingObjects(cluster: ClusterView, input: readonly ApiObject[]): ReadonlySet<string> {
  const { objects } = cluster.options
  if (getNodesFromClusterDump(objects).size === 0) return new Set()
  const own = new Set(input.map(getId))
  const pods = listWorkloads(cluster).flatMap((workload) => (own.has(workload.id) ? workload.pods : []))
  for (const service of cluster.get('services'))
    if (pods.some((pod) => selectsPod(service, pod))) own.add(getId(service))
  const dumped = flattenManifestLists(objects).filter(({ kind }) => kind !== 'Node')
  return new Set(dumped.map(getId).filter((id) => !own.has(id)))
}

/** Whether the object or its controller comes from the cluster dump, as with a new Job of a dumped CronJob. */
export function isPreExisting(preExisting: ReadonlySet<string>, object: ApiObject): boolean {
  return preExisting.has(getId(object)) || preExisting.has(getControllerId(object) ?? '')
}
