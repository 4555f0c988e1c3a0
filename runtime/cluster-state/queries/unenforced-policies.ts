/** Finds the policies that a connection has passed only because the simulator does not enforce their kind. */

import { formatObjectId } from '#api/assumptions/assumption'
import { isolatesPod } from '#api/selectors/network-policy'
import type { PolicyDirection } from '#api/selectors/network-policy-rules'
import { listPolicyEffects, type PolicySubject } from '#api/selectors/unenforced-policies'
import { NETWORK_POLICIES, type NetworkPolicyObject, UNENFORCED_POLICY_RESOURCES } from '#protocol/cni'
import type { Pod } from '#protocol/objects'
import { createLister, type ObjectReader } from './object-reader.ts'

export interface PassedPolicy {
  /** The policy, as `Kind/namespace/name`. */
  readonly object: string
  readonly direction: PolicyDirection
  /** The pod that the policy selects, as `namespace/name`. */
  readonly pod: string
  /** Whether the policy may block the connection on a real cluster, whatever the NetworkPolicies have decided. */
  readonly mayBlock: boolean
}

/** The ends of a connection. Each is a pod as `namespace/name`, or else absent or another name. */
interface Connection {
  readonly client?: string | undefined
  readonly server: string
  readonly sourceIp?: string
}

export function listPassedPolicies(reader: ObjectReader, { client, server, sourceIp }: Connection): PassedPolicy[] {
  const source = findPodByKey(reader, client)
  const destination = findPodByKey(reader, server)
  // No policy stands between a pod and itself, or between a pod and its node, from which its probes come.
  const isFromNode = [source, destination].some((pod) => sourceIp !== undefined && pod?.status?.hostIP === sourceIp)
  if (client === server || isFromNode) return []
  return [...listPoliciesOfPod(reader, source, 'egress'), ...listPoliciesOfPod(reader, destination, 'ingress')]
}

/** @param key The pod as `namespace/name`. */
export function findPodByKey(reader: ObjectReader, key = ''): Pod | undefined {
  const [namespace, name] = key.split('/')
  return name === undefined ? undefined : (reader.find('pods', name, namespace) as Pod | undefined)
}

function toSubject(reader: ObjectReader, { metadata, spec }: Pod): PolicySubject {
  const { namespace = 'default', labels = {} } = metadata
  const { serviceAccountName: serviceAccount = 'default' } = spec
  return {
    labels,
    namespace,
    namespaceLabels: reader.find('namespaces', namespace)?.metadata.labels ?? {},
    serviceAccount,
    serviceAccountLabels: reader.find('serviceaccounts', serviceAccount, namespace)?.metadata.labels ?? {},
  }
}

function listPoliciesOfPod(reader: ObjectReader, pod: Pod | undefined, direction: PolicyDirection): PassedPolicy[] {
  if (pod === undefined || pod.spec.hostNetwork) return []
  const subject = toSubject(reader, pod)
  const standard = reader.list(NETWORK_POLICIES, subject.namespace) as NetworkPolicyObject[]
  const selecting = UNENFORCED_POLICY_RESOURCES.flatMap(createLister(reader))
    .map((policy) => ({ policy, effects: listPolicyEffects(policy, subject, direction) }))
    .filter(({ effects }) => effects.length > 0)
  // Allowances add up, so a policy without a denial blocks nothing that another policy allows.
  const mayBeAllowed =
    standard.some((policy) => isolatesPod(policy, pod, direction)) ||
    selecting.some(({ effects }) => effects.includes('allows-all'))
  return selecting.map(({ policy, effects }) => ({
    object: formatObjectId(policy.kind, policy.metadata),
    direction,
    pod: `${subject.namespace}/${pod.metadata.name}`,
    mayBlock: effects.includes('denies') || (effects.includes('isolates') && !mayBeAllowed),
  }))
}
