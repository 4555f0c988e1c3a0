/** Decides which nodes need a new policy table. */
import { changesPlatformPeers } from '#api/selectors/network-policy-assumptions'
import { deepEqual } from '#base/collections/equality'
import type { CacheDelta, InformerCacheChanged } from '#protocol/cache'
import type { NetworkPolicyTable } from '#protocol/cni'
import type { Pod } from '#protocol/objects'

const hasNewIdentity = ({ previous, current }: CacheDelta<Pod>): boolean =>
  previous?.metadata.uid !== current?.metadata.uid ||
  previous?.spec.nodeName !== current?.spec.nodeName ||
  !deepEqual(previous?.metadata.labels, current?.metadata.labels)

/** A packet carries the labels of its sender, so a change to a pod usually concerns only the pod's own node. */
export function listStaleNodes(
  nodes: readonly string[],
  before: NetworkPolicyTable,
  after: NetworkPolicyTable,
  { resource, deltas }: Pick<InformerCacheChanged, 'resource' | 'deltas'>,
): readonly string[] {
  if (resource !== 'pods') return nodes
  const changes = (deltas as readonly CacheDelta<Pod>[]).filter(hasNewIdentity)
  const pods = changes.flatMap(({ previous, current }) => [previous ?? [], current ?? []].flat())
  if (pods.some((pod) => changesPlatformPeers(before, after, pod))) return nodes
  // Fake nodes have no netfilter tables.
  return changes.flatMap(({ current }) => current?.spec.nodeName ?? []).filter((node) => nodes.includes(node))
}
