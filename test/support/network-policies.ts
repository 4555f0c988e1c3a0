/** Builders for NetworkPolicies and for the tables from which nodes evaluate them. */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { NetworkPolicyObject, NetworkPolicyTable } from '#protocol/cni'
import { type ApiObject, type networking, objectKey, type Pod } from '#protocol/objects'

const NAME_LABEL = 'kubernetes.io/metadata.name'

export const pods = (value: string, key = 'app') => ({ podSelector: { matchLabels: { [key]: value } } })
export const namespaces = (value: string, key = NAME_LABEL) => ({
  namespaceSelector: { matchLabels: { [key]: value } },
})
export const block = (cidr: string, ...except: string[]) => ({ ipBlock: { cidr, except } })

const buildPolicy = (spec: Partial<networking.NetworkPolicySpec>): NetworkPolicyObject => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { namespace: 'default', name: 'p' },
  spec: { podSelector: {}, ...spec },
})
export const ingressPolicy = (...ingress: networking.NetworkPolicyIngressRule[]) =>
  buildPolicy({ policyTypes: ['Ingress'], ingress })
export const egressPolicy = (...egress: networking.NetworkPolicyEgressRule[]) =>
  buildPolicy({ policyTypes: ['Egress'], egress })

export const appPod = (app: string, namespace = 'default', spec: Partial<Pod['spec']> = {}): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace, name: app, labels: { app } },
  spec: { containers: [{ name: app, image: 'nginx' }], ...spec },
})

export const byKey = <T extends ApiObject>(objects: readonly T[]): SortedMap<T> =>
  SortedMap.of(objects.map((object) => [objectKey(object), object]))

export const buildPolicyTable = (policy: NetworkPolicyObject, ...knownPods: Pod[]): NetworkPolicyTable => ({
  policies: byKey([policy]),
  namespaces: byKey(
    ['default', 'kube-system', 'other'].map((name) => ({
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name, labels: { [NAME_LABEL]: name } },
    })),
  ),
  pods: byKey(knownPods),
  podsByIp: SortedMap.of(),
})
