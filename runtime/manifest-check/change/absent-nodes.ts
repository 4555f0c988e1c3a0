/**
 * A Node manifest labels a machine of the user's cluster. If the simulated cluster lacks that machine, the manifest
 * would create a node that never becomes ready, but that gets requests, drains and DaemonSet pods. It is left out.
 */

import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { type ClusterView, findReferencedObject } from '../queries/objects.ts'
import type { Measurement, PlannedChange } from '../types.ts'
import { listChangedObjects } from './affected-workloads.ts'

const ABSENT_NODE_REASON = 'the simulated cluster has no node with this name, so the Node was not applied'

export const isAbsentNode = (cluster: ClusterView, { object }: LocatedManifest): boolean =>
  object.apiVersion === 'v1' && object.kind === 'Node' && !findReferencedObject(cluster, 'nodes', object.metadata.name)

/** What the report says about the Nodes that were left out. */
export interface AbsentNodes {
  readonly changes: readonly PlannedChange[]
  readonly measurements: readonly Measurement[]
}

export function describeAbsentNodes(
  cluster: ClusterView,
  base: readonly LocatedManifest[] | undefined,
  input: readonly LocatedManifest[],
): AbsentNodes {
  const before = (base ?? input).filter((each) => isAbsentNode(cluster, each))
  const after = input.filter((each) => isAbsentNode(cluster, each))
  const changes = [...new Set(listChangedObjects(before, after).map(getId))].map((object): PlannedChange => {
    const [existed, exists] = [before, after].map((nodes) => nodes.map(getManifestId).includes(object))
    const action = exists ? (existed ? 'changed' : 'added') : 'removed'
    return { object, action, differences: [], test: { reason: ABSENT_NODE_REASON } }
  })
  const measurements = after.map(
    (node): Measurement => ({
      experiment: 'deploy',
      object: getManifestId(node),
      message: `not checked: ${ABSENT_NODE_REASON}`,
    }),
  )
  return { changes, measurements }
}
