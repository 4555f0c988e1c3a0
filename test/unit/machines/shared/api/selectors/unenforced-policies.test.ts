import { expect, test } from 'vitest'
import { listPolicyEffects, type PolicyEffect } from '#api/selectors/unenforced-policies'
import type { ApiObject } from '#protocol/objects'

const POD = {
  labels: { app: 'db' },
  namespace: 'shop',
  namespaceLabels: { team: 'a' },
  serviceAccount: 'db',
  serviceAccountLabels: { role: 'store' },
}
/** Without its CRD, a policy for the whole cluster is stored in the namespace in which it was applied. */
const build = (apiVersion: string, kind: string, fields: object, namespace = 'default'): ApiObject => ({
  apiVersion,
  kind,
  metadata: { name: 'p', namespace },
  ...fields,
})
const cilium = (spec: object, matchLabels = {}, namespace = 'shop') =>
  build('cilium.io/v2', 'CiliumNetworkPolicy', { spec: { endpointSelector: { matchLabels }, ...spec } }, namespace)
const clusterwide = (fields: object) => build('cilium.io/v2', 'CiliumClusterwideNetworkPolicy', fields)
const calico = (spec: object, kind = 'GlobalNetworkPolicy') => build('crd.projectcalico.org/v1', kind, { spec })
const admin = (subject: object, action: string) =>
  build('policy.networking.k8s.io/v1alpha1', 'AdminNetworkPolicy', { spec: { subject, ingress: [{ action }] } })
const RULE = { ingress: [{ fromEndpoints: [{}] }] }
const CILIUM_LABELS = {
  'k8s:app': 'db',
  'io.kubernetes.pod.namespace': 'shop',
  'io.cilium.k8s.namespace.labels.team': 'a',
}

test.each<[string, ApiObject, PolicyEffect?]>([
  ['Cilium with an allowance', cilium(RULE, CILIUM_LABELS), 'isolates'],
  ['Cilium with a denial', cilium({ ingressDeny: [{}] }), 'denies'],
  ['Cilium with a list of specs', clusterwide({ specs: [{ endpointSelector: {}, ...RULE }] }), 'isolates'],
  ['Cilium without the default denial', cilium({ ...RULE, enableDefaultDeny: { ingress: false } }), 'allows'],
  ['Cilium that allows all', cilium({ ingress: [{ fromEntities: ['all'] }] }), 'allows-all'],
  ['Cilium that allows all on one port', cilium({ ingress: [{ fromEntities: ['all'], toPorts: [] }] }), 'isolates'],
  ['Cilium for other pods', cilium(RULE, { app: 'web' })],
  ['Cilium in another namespace', cilium(RULE, {}, 'other')],
  ['Cilium for egress', cilium({ egressDeny: [{}] })],
  ['Cilium for nodes', clusterwide({ spec: { nodeSelector: {}, ...RULE } })],
  ['Cilium of another shape', cilium({ ingress: 'all' })],
  ['Calico without rules', calico({}), 'isolates'],
  ['Calico with a denial', calico({ selector: "app == 'db'", ingress: [{ action: 'Deny' }] }), 'denies'],
  ['Calico that allows all', calico({ ingress: [{ action: 'Allow' }] }), 'allows-all'],
  [
    'Calico with empty conditions',
    calico({ ingress: [{ action: 'Allow', source: {}, destination: {} }] }),
    'allows-all',
  ],
  [
    'Calico that allows one source',
    calico({ ingress: [{ action: 'Allow', source: { selector: 'has(a)' } }] }),
    'isolates',
  ],
  ['Calico in another namespace', calico({}, 'NetworkPolicy')],
  [
    'Calico for a namespace and an account',
    calico({ namespaceSelector: 'has(team)', serviceAccountSelector: 'has(role)' }),
    'isolates',
  ],
  ['Calico for another namespace', calico({ namespaceSelector: "projectcalico.org/name == 'other'" })],
  ['Calico with only egress rules', calico({ egress: [{ action: 'Deny' }] })],
  ['Calico of the type Egress', calico({ types: ['Egress'] })],
  ['Calico for hosts', calico({ preDNAT: true })],
  ['an admin with a denial', admin({ namespaces: {} }, 'Deny'), 'denies'],
  ['an admin with an allowance', admin({ pods: { namespaceSelector: {}, podSelector: {} } }, 'Allow'), 'allows'],
  ['an admin for other pods', admin({ pods: { podSelector: { matchLabels: { app: 'web' } } } }, 'Deny')],
  ['an admin for other namespaces', admin({ namespaces: { matchLabels: { team: 'b' } } }, 'Deny')],
])('the effect on ingress of a policy of %s', (_, policy, effect) => {
  expect(listPolicyEffects(policy, POD, 'ingress')).toEqual(effect === undefined ? [] : [effect])
})
