/** What `--settles` requires besides ready workloads: healthy nodes and etcd, finished deletions, current endpoints. */

import { matchesLabelSet } from '#api/selectors/selector'
import { type ApiObject, type EndpointSlice, isTerminating, type Node, type Pod, type Service } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { formatName } from '#runtime/cluster-state/diagnosis/blocker'
import { listConfiguredEtcdMembers } from '#runtime/cluster-state/queries/etcd-status'
import { findLatestEtcdStore } from '#runtime/cluster-state/queries/objects'
import { isReady } from '#runtime/cluster-state/queries/views'

/** Members apply commits at slightly different times, so a healthy etcd member may lag by this many revisions. */
const MAX_REVISION_LAG = 10

/** Returns one message for each reason, apart from unready workloads, why the cluster has not settled. */
export function listUnsettledReasons(cluster: Cluster): readonly string[] {
  return [
    ...findLaggingEtcdMembers(cluster),
    ...cluster.get<Node>('nodes').flatMap((node) => (isReady(node) ? [] : [`${formatName(node)} is not ready`])),
    ...cluster.get('namespaces').filter(isTerminating).map(describeTerminating),
    ...cluster.get('pods').filter(isTerminating).map(describeTerminating),
    ...cluster.get<Service>('services').flatMap((service) => findStaleEndpoints(cluster, service)),
  ]
}

function findLaggingEtcdMembers({ system, options, real }: Cluster): readonly string[] {
  if (real !== undefined) return []
  const members = listConfiguredEtcdMembers(system, options)
  const newest = findLatestEtcdStore(system, members)?.revision ?? 0
  return members.flatMap((member) => {
    const revision = findLatestEtcdStore(system, [member])?.revision
    if (revision !== undefined && revision >= newest - MAX_REVISION_LAG) return []
    return [`${member} has applied revision ${revision ?? 'none'} of ${newest}`]
  })
}

/** Checks that a Service's EndpointSlices list exactly the addresses of the ready pods that it selects. */
function findStaleEndpoints(cluster: Cluster, service: Service): readonly string[] {
  const { selector } = service.spec ?? {}
  const { namespace = '', name } = service.metadata
  if (selector === undefined) return []
  const pods = cluster
    .get<Pod>('pods', { namespace })
    .filter((pod) => isReady(pod) && matchesLabelSet(selector, pod.metadata.labels))
  const expected = pods.map(({ status }) => status?.podIP ?? '').sort()
  const slices = cluster
    .get<EndpointSlice>('endpointslices', { namespace })
    .filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === name)
  const actual = slices
    .flatMap(({ endpoints }) => endpoints ?? [])
    // With `publishNotReadyAddresses`, only `serving` tells whether the pod is ready.
    .filter(({ conditions }) => conditions?.ready === true && conditions.serving !== false)
    .flatMap(({ addresses }) => addresses[0] ?? [])
    .sort()
  return expected.join() === actual.join()
    ? []
    : [`${formatName(service)} routes to ${actual.join()}, not to ${expected.join()}`]
}

const describeTerminating = (object: ApiObject): string => `${formatName(object)} is still terminating`
