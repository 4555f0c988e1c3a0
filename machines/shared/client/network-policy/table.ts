/** Builds the table of a network policy agent from its informers. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { type Effect, type SpawnEffect, stop } from '#actor-model/contract'
import { type CustomResourceDefinition, isCrdConditionTrue } from '#api/crd/crd'
import type { CacheDelta, InformerCacheChanged } from '#protocol/cache'
import { NETWORK_POLICIES, type NetworkPolicyTable, VENDOR_POLICY_RESOURCES } from '#protocol/cni'
import type { ApiObject, Pod } from '#protocol/objects'
import { indexPodByIp } from './workload-endpoints.ts'

/** A part of a table is absent until its informer has synced. */
export const isPolicyTableSynced = (table: Partial<NetworkPolicyTable>): table is NetworkPolicyTable =>
  Boolean(table.policies && table.namespaces && table.pods)

export function updatePolicyTable(
  table: Partial<NetworkPolicyTable>,
  { resource, cache, deltas }: InformerCacheChanged,
): Partial<NetworkPolicyTable> {
  if (resource === NETWORK_POLICIES) return { ...table, policies: cache.objects }
  if (resource === 'namespaces') return { ...table, namespaces: cache.objects }
  if (resource !== 'pods') return { ...table, vendorPolicies: { ...table.vendorPolicies, [resource]: cache.objects } }
  const podsByIp = (deltas as readonly CacheDelta<Pod>[]).reduce(indexPodByIp, table.podsByIp ?? SortedMap.of<Pod>())
  return { ...table, podsByIp, pods: cache.objects as SortedMap<Pod> }
}

const isEstablished = (crd: ApiObject | undefined): boolean =>
  crd !== undefined && isCrdConditionTrue(crd as CustomResourceDefinition, 'Established')

/** Runs a reflector for each of Cilium's and Calico's own kinds of policy, for as long as its CRD is established. */
export const watchVendorPolicies = (
  crdDeltas: readonly CacheDelta[],
  spawnReflector: (resource: string) => SpawnEffect,
): Effect[] =>
  crdDeltas.flatMap(({ key, previous, current }) => {
    if (!VENDOR_POLICY_RESOURCES.includes(key) || isEstablished(previous) === isEstablished(current)) return []
    const reflector = spawnReflector(key)
    return isEstablished(current) ? reflector : stop(reflector.address)
  })
