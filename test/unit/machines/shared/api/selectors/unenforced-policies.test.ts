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
const build = (apiVersion: string, fields: object, namespace?: string): ApiObject => ({
  apiVersion,
  kind: 'Policy',
  metadata: { name: 'p', ...(namespace && { namespace }) },
  ...fields,
})
const cilium = (spec: object, matchLabels = {}, namespace = 'shop') =>
  build('cilium.io/v2', { spec: { endpointSelector: { matchLabels }, ...spec } }, namespace)
const calico = (spec: object) => build('crd.projectcalico.org/v1', { spec })
const admin = (subject: object, action: string) =>
  build('policy.networking.k8s.io/v1alpha1', { spec: { subject, ingress: [{ action }] } })
const RULE = { ingress: [{ fromEndpoints: [{}] }] }
const CILIUM_LABELS = {
  'k8s:app': 'db',
  'io.kubernetes.pod.namespace': 'shop',
  'io.cilium.k8s.namespace.labels.team': 'a',
}

test.each<[string, ApiObject, PolicyEffect?]>([
  ['Cilium with an allowance', cilium(RULE, CILIUM_LABELS), 'isolates'],
  ['Cilium with a denial', cilium({ ingressDeny: [{}] }), 'denies'],
  ['Cilium with a list of specs', build('cilium.io/v2', { specs: [{ endpointSelector: {}, ...RULE }] }), 'isolates'],
  ['Cilium without the default denial', cilium({ ...RULE, enableDefaultDeny: { ingress: false } }), 'allows'],
  ['Cilium that allows all', cilium({ ingress: [{ fromEntities: ['all'] }] }), 'allows'],
  ['Cilium that allows all on one port', cilium({ ingress: [{ fromEntities: ['all'], toPorts: [] }] }), 'isolates'],
  ['Cilium for other pods', cilium(RULE, { app: 'web' })],
  ['Cilium in another namespace', cilium(RULE, {}, 'other')],
  ['Cilium for egress', cilium({ egressDeny: [{}] })],
  ['Cilium for nodes', build('cilium.io/v2', { spec: { nodeSelector: {}, ...RULE } })],
  ['Cilium of another shape', cilium({ ingress: 'all' })],
  ['Calico without rules', calico({}), 'isolates'],
  ['Calico with a denial', calico({ selector: "app == 'db'", ingress: [{ action: 'Deny' }] }), 'denies'],
  ['Calico that allows all', calico({ ingress: [{ action: 'Allow' }] }), 'allows'],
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
