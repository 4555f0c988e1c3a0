/** Finds the changes for which a NetworkPolicy denies a request. */
import { matchesLabelSelector } from '#api/selectors/selector'
import type { RequestFailure } from '#machines/container/network/types'
import { NETWORK_POLICIES } from '#protocol/cni'
import { type ApiObject, type networking, objectKey } from '#protocol/objects'
import { findKeyOfObjectId } from '../trace/object-reference.ts'
import { type History, isIntent, type TraceSnapshot } from './trace-snapshot.ts'

type NetworkPolicy = ApiObject & Pick<networking.NetworkPolicy, 'spec'>

/**
 * Finds the writes of the policies that isolate the failure's pod, and any later write that took a policy away from it.
 * Returns undefined unless a policy has denied the request.
 */
export function traceDenial(snapshot: TraceSnapshot, failure: RequestFailure): History | undefined {
  // An ingress controller passes on only the hop, and a denied DNS query has only the names.
  const { hop, policies: names } = failure.dependency ?? failure
  if (hop !== 'network-policy' && names === undefined) return undefined
  const pod = snapshot.read(findKeyOfObjectId(snapshot.trace, failure.object ?? '') ?? '')
  if (pod === undefined) return undefined
  const { namespace, labels } = pod.metadata
  const selectsPod = (policy: NetworkPolicy | undefined): boolean =>
    policy !== undefined && matchesLabelSelector(policy.spec?.podSelector ?? {}, labels)
  const writes = (snapshot.list(NETWORK_POLICIES, namespace) as NetworkPolicy[])
    .filter((policy) => names?.includes(objectKey(policy)) ?? selectsPod(policy))
    .map((policy) => snapshot.findChange(policy, isIntent))
  if (writes.length === 0) return undefined
  const withdrawal = snapshot.changes.slice(Math.min(...writes.map((write) => write?.id ?? 0))).findLast((change) => {
    if (!change.key.startsWith(`${NETWORK_POLICIES}/${namespace}/`)) return false
    const { before, after } = snapshot.readVersions<NetworkPolicy>(change)
    return selectsPod(before) && !selectsPod(after)
  })
  return { changes: [...writes, withdrawal], notes: [] }
}
