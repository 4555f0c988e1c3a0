/** Objects typed by other libraries, in types and at run time. */
import {
  V1ConfigMap,
  type V1CustomResourceDefinition,
  type V1Deployment,
  type V1DeploymentSpec,
  type V1Lease,
  type V1LimitRange,
  type V1NetworkPolicy,
  V1ObjectMeta,
  V1Pod,
} from '@kubernetes/client-node'
import type { ConfigMap } from 'kubernetes-types/core/v1.js'
import { expect, expectTypeOf, test } from 'vitest'
import { createCluster, defineController, type ListedPodView, type PodStatusText } from '#runtime/public-api/index'

const booted = createCluster({ nodes: 1 })
const labels = { app: 'web' }
const podSpec = { containers: [{ name: 'web', image: 'nginx' }] }
const spec: V1DeploymentSpec = {
  selector: { matchLabels: labels },
  template: { metadata: { labels, creationTimestamp: new Date(0) }, spec: podSpec },
}
const deployment: V1Deployment = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec }
const limits: V1LimitRange = {
  apiVersion: 'v1',
  kind: 'LimitRange',
  metadata: { name: 'limits', namespace: 'default', creationTimestamp: new Date(0) },
  spec: { limits: [{ type: 'Container', _default: { cpu: '1' } }] },
}
const crd: V1CustomResourceDefinition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'sites.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'sites', kind: 'Site' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: {
          openAPIV3Schema: {
            type: 'object',
            properties: {
              _from: { type: 'string', _default: 'here' },
              data: { type: 'object', x_kubernetes_preserve_unknown_fields: true },
              sizes: { type: 'array', items: { type: 'string', _enum: ['small'] } },
            },
          },
        },
      },
    ],
  },
}
const site = { apiVersion: 'example.com/v1', kind: 'Site', metadata: { name: 'a' } } as const

test('apply takes typed variables, alone, in lists, spread and as parts of a literal', () => {
  const cluster = booted.fork()
  const settings: ConfigMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' } }
  cluster.apply(settings)
  cluster.apply([deployment, { ...deployment, spec }, { ...settings, data: {} }])
  cluster.apply({ ...deployment, spec: { ...spec, replicas: 2 } })
  cluster.apply([{ ...settings, metadata: { name: 'copy' } }])
  cluster.apply({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'other', labels: undefined }, spec })
  expect(cluster.get('deployments', { namespace: 'default' }).map(({ spec }) => spec.replicas)).toEqual([1, 2])
  expect(cluster.exists('configmap', 'settings')).toBe(true)
})

test('typos in literals are errors in types and at run time', () => {
  const cluster = booted.fork()
  const pod = { apiVersion: 'v1', kind: 'Pod' } as const
  const metadata = { name: 'a' }
  const calls = [
    // @ts-expect-error Unknown field.
    () => cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a', lables: labels }, spec: podSpec }),
    // @ts-expect-error Unknown nested field.
    () => cluster.apply({ ...pod, metadata, spec: { containers: [{ name: 'a', imag: 'a' }] } }),
    // @ts-expect-error Unknown field beside a typed variable.
    () => cluster.apply([deployment, { apiVersion: 'v1', kind: 'ConfigMap', metadata, date: {} }]),
    // @ts-expect-error A field of another kind.
    () => cluster.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata, spec: podSpec }),
  ]
  for (const call of calls) expect(call).toThrow('unknown field')
  // @ts-expect-error Misspelled apiVersion.
  expect(() => cluster.apply({ apiVersoin: 'v1', kind: 'ConfigMap', metadata })).toThrow('apiVersion')
  // @ts-expect-error The same in a list, for a custom resource.
  expect(() => cluster.apply([{ apiversion: 'example.com/v1', kind: 'Site', metadata }])).toThrow('apiVersion')
  // @ts-expect-error Misspelled kind.
  expect(() => cluster.apply({ apiVersion: 'v1', knid: 'ConfigMap', metadata })).toThrow('kind')
  // @ts-expect-error A promise is no manifest.
  expect(() => cluster.apply(Promise.resolve(deployment))).toThrow('got a promise')
})

test("client-node's renamed fields and Dates reach the API under their real names", () => {
  const cluster = booted.fork()
  const policy: V1NetworkPolicy = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'web' },
    spec: { podSelector: {}, ingress: [{ _from: [{ podSelector: { matchLabels: labels } }] }] },
  }
  const lease: V1Lease = {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { name: 'web' },
    spec: { renewTime: new Date(1_500) },
  }
  const list = { apiVersion: 'v1', kind: 'List', items: [limits] }
  cluster.apply([policy, lease, list])
  expect(cluster.get('netpol', 'web')?.spec?.ingress).toEqual([{ from: [{ podSelector: { matchLabels: labels } }] }])
  expect(cluster.get('limits', 'limits')?.spec?.limits[0]?.default).toEqual({ cpu: '1' })
  expect(cluster.get('lease', 'web')?.spec?.renewTime).toBe('1970-01-01T00:00:01.500000Z')
  expect(limits.spec?.limits[0]).toHaveProperty('_default')
})

test.for(['apply', 'defineController'])("a CRD's schema is converted for %s, but no data is", (via) => {
  const controllers = [defineController({ for: crd, reconcile: () => undefined })]
  const cluster = via === 'apply' ? booted.fork() : createCluster({ nodes: 0, controllers })
  if (via === 'apply') cluster.apply(crd)
  const data = { apiVersion: 'v1', kind: 'LimitRange', spec: limits.spec }
  cluster.apply({ ...site, data })
  expect(cluster.get('sites', 'a')).toMatchObject({ _from: 'here', data })
  expect(() => cluster.apply({ ...site, sizes: ['large'] })).toThrow(/Unsupported value/)
})

test('class instances and cdk8s constructs are applied', () => {
  const cluster = booted.fork()
  const instance = Object.assign(new V1ConfigMap(), { apiVersion: 'v1', kind: 'ConfigMap', data: { _from: 'a' } })
  instance.metadata = Object.assign(new V1ObjectMeta(), { name: 'settings', namespace: undefined })
  const chart = { toJson: () => [deployment], node: {} }
  chart.node = { chart, again: chart }
  cluster.apply([instance, chart])
  expect(cluster.get('configmap', 'settings')?.data).toEqual({ _from: 'a' })
  expect(cluster.exists('deployment', 'web')).toBe(true)
})

test("the options and a controller's client take typed objects", () => {
  const pod = Object.assign(new V1Pod(), { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'static' }, spec: podSpec })
  const copier = defineController({
    name: 'copier',
    for: 'limitranges',
    reconcile(_, { client }) {
      client.apply({ ...limits, metadata: { name: 'copy' }, spec: { limits: [], ...limits.spec } })
    },
  })
  const cluster = createCluster({ nodes: 1, objects: [limits], staticPods: { 'node-1': [pod] }, controllers: [copier] })
  cluster.run('10s')
  expect(cluster.get('limits').map(({ spec }) => spec?.limits[0]?.default)).toEqual([{ cpu: '1' }, { cpu: '1' }])
  expect(cluster.exists('pod', 'static-node-1')).toBe(true)
})

test("a controller's update and patch convert typed objects as apply does", () => {
  const defaults = (cpu: string) => ({ limits: [{ type: 'Container', _default: { cpu } }] })
  const named = (name: string): V1LimitRange => ({ ...limits, metadata: { name, namespace: 'default' } })
  const editor = defineController({
    name: 'editor',
    for: 'limitranges',
    reconcile({ metadata: { name } }, { client }) {
      if (name === 'updated') client.update({ ...named(name), spec: defaults('2') } as V1LimitRange)
      else client.patch(named(name), { spec: defaults('3') })
    },
  })
  const cluster = createCluster({ nodes: 0, objects: [named('patched'), named('updated')], controllers: [editor] })
  cluster.run('10s')
  expect(cluster.get('limits').map(({ spec }) => spec?.limits[0]?.default)).toEqual([{ cpu: '3' }, { cpu: '2' }])
})

test('a misspelled phase or status of a pod does not compile', () => {
  const { phase, statusText } = booted.pod('missing')
  // @ts-expect-error Misspelled status.
  expect(statusText !== 'CrashLoopBackoff').toBe(true)
  // @ts-expect-error The same for an init container.
  expect(statusText !== 'Init:CrashLoopBackoff').toBe(true)
  // @ts-expect-error A status is no phase.
  expect(phase !== 'Completed').toBe(true)
  expect(['', 'ErrImagePull'].includes(statusText)).toBe(true)
  expectTypeOf<'Init:0/2' | 'Init:CrashLoopBackOff' | 'Init:ExitCode:1' | 'OutOfcpu'>().toExtend<PodStatusText>()
  expectTypeOf<'Runing'>().not.toExtend<ListedPodView['phase']>()
})
