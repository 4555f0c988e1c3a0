/** `cluster.addNode` and `cluster.removeNode`, which act on a worker or on a control plane. */

import { parseOptions } from '#actor-model/options/parse'
import { parseNodeName } from '#runtime/cluster-state/names/node-name'
import type { ObjectReference } from '#runtime/cluster-state/names/object-name'
import { isControlPlaneHost } from '#runtime/cluster-state/topology/control-planes'
import { type AddNodeOptions, addNodeSchema, addWorker } from '#runtime/cluster-state/topology/node-membership'
import { awaitPrecondition } from './command-retry.ts'
import { joinControlPlane, type ManagedCluster, resetControlPlane } from './kubeadm.ts'
import { type RemoveNodeOptions, removeNodeSchema, removeWorker } from './node-removal.ts'

export function addNode(cluster: ManagedCluster, options: AddNodeOptions): string {
  const { role = 'worker' } = parseOptions(addNodeSchema, options, 'addNode')
  return role === 'worker' ? addWorker(cluster, options) : joinControlPlane(cluster, options)
}

export function removeNode(cluster: ManagedCluster, node: ObjectReference, options: RemoveNodeOptions): void {
  const name = parseNodeName(node, { call: 'cluster.removeNode', profile: cluster.reader.profile })
  parseOptions(removeNodeSchema, options, 'removeNode')
  if (isControlPlaneHost(name)) resetControlPlane(cluster, name, options)
  else awaitPrecondition(cluster, () => removeWorker(cluster, name, options))
}
