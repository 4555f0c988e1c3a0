import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'

export const getCommand = (...behaviours: readonly string[]): string =>
  [`"${process.execPath}"`, `"${fileURLToPath(new URL('widget-operator.mjs', import.meta.url))}"`, ...behaviours].join(
    ' ',
  )

const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
export const CRD = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'widgets.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { kind: 'Widget', plural: 'widgets' },
    versions: [{ name: 'v1', served: true, storage: true, schema }],
  },
}

export const WIDGET = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'a' } }

export const WEBHOOK = {
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'MutatingWebhookConfiguration',
  metadata: { name: 'widgets' },
  webhooks: [
    {
      name: 'widgets.example.com',
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      clientConfig: { service: { namespace: 'system', name: 'webhooks', path: '/default' } },
      rules: [{ apiGroups: ['example.com'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['widgets'] }],
    },
  ],
}

/** The ServiceAccount `default/widgets`, which may use these resources. */
export function createAccount(resources: readonly string[]) {
  const [apiVersion, metadata] = ['rbac.authorization.k8s.io/v1', { name: 'widgets' }]
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'widgets' }
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
    { apiVersion, kind: 'Role', metadata, rules: [{ apiGroups: ['*'], verbs: ['*'], resources }] },
    { apiVersion, kind: 'RoleBinding', metadata, roleRef, subjects: [{ kind: 'ServiceAccount', name: 'widgets' }] },
  ]
}

export function isAlive(pid: number): boolean {
  // A container's first process may never reap an orphan.
  return /^[^Z]/.test(spawnSync('ps', ['-o', 'stat=', '-p', String(pid)], { encoding: 'utf8' }).stdout.trim())
}
