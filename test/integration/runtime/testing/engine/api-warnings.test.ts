import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/public-api/index'
import { runModel } from '#runtime/public-api/testing'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import { configMap, deployed, runBody, webDeployment } from './fixtures.ts'

test.each([
  [{ data: { a: 'b' } }, []],
  [{ dta: { a: 'b' } }, ['kubectl patch printed a warning for ConfigMap/default/a: unknown field "dta"']],
])('the patch %j gives a test the warnings %j', (patch, messages) => {
  const { warnings } = runBody((s) => {
    s.apply(configMap('a'))
    s.kubectl.patch('cm/a', patch)
    s.eventually('it exists', (c) => c.exists('cm', 'a'), { stableFor: 0 })
  })
  expect(warnings.map(({ message }) => message)).toEqual(messages)
})

test('a command that is expected to fail still gives its warning', () => {
  const { warnings } = runBody((s) => {
    s.kubectl.attempt('auth can-i get secrts --as=ada')
    s.eventually('it exists', (c) => c.exists('ns', 'default'), { stableFor: 0 })
  })
  expect(warnings).toMatchObject([{ message: expect.stringContaining("resource type 'secrts'") }])
})

function listMessages(body: ScenarioBody, cluster = deployed.fork()): string[] {
  const { warnings } = runBody(
    (s) => {
      body(s)
      s.eventually('it exists', (c) => c.exists('ns', 'default'), { stableFor: 0 })
    },
    { cluster },
  )
  return warnings.filter(({ id }) => id === 'kubectl:apply').map(({ message }) => message)
}

const MILLIBYTES = webDeployment('resources: {limits: {memory: 256m}}')
const RESTRICTED_POD = `{apiVersion: v1, kind: Namespace,
  metadata: {name: shop, labels: {pod-security.kubernetes.io/warn: restricted}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: shop}, spec: {containers: [{name: a, image: nginx}]}}`

test.each([
  ['fractional byte value', MILLIBYTES],
  ['hides previous definition', webDeployment('env: [{name: A, value: a}, {name: A, value: b}]').replace('web', 'api')],
  ['would violate PodSecurity', RESTRICTED_POD],
  ['v1 Endpoints is deprecated', '{apiVersion: v1, kind: Endpoints, metadata: {name: a}}'],
])('apply and kubectl both warn: %s', (warning, manifests) => {
  const messages = listMessages((s) => s.apply(manifests))
  expect(messages).toEqual([expect.stringContaining(warning)])
  if (manifests !== RESTRICTED_POD)
    expect(listMessages((s) => void s.kubectl('apply -f -', { stdin: manifests }))).toEqual(messages)
})

test('apply gives the warning of an admission policy', () => {
  const header = 'apiVersion: admissionregistration.k8s.io/v1, metadata: {name: a}'
  const rule = "{apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}"
  const messages = listMessages((s) => {
    s.apply(`{${header}, kind: ValidatingAdmissionPolicy,
  spec: {matchConstraints: {resourceRules: [${rule}]}, validations: [{expression: 'false', message: avoid it}]}}
---
{${header}, kind: ValidatingAdmissionPolicyBinding, spec: {policyName: a, validationActions: [Warn]}}`)
    s.run('5s')
    s.apply(configMap('a'))
  })
  expect(messages).toEqual([expect.stringContaining('avoid it')])
})

test('apply warns of a deprecated version of a custom resource, but not of the others', () => {
  const schema = 'served: true, schema: {openAPIV3Schema: {type: object}}'
  const applyGear = (version: string) =>
    listMessages((s) =>
      s.apply(`{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: gears.example.com},
  spec: {group: example.com, scope: Namespaced, names: {kind: Gear, plural: gears},
    versions: [{name: v1, storage: false, deprecated: true, ${schema}}, {name: v2, storage: true, ${schema}}]}}
---
{apiVersion: example.com/${version}, kind: Gear, metadata: {name: a}}`),
    )
  expect(applyGear('v1')).toEqual([expect.stringContaining('example.com/v1 Gear is deprecated')])
  expect(applyGear('v2')).toEqual([])
})

test('a warning is given once, however often and by whichever route it arises', () => {
  const messages = listMessages((s) => {
    s.apply(MILLIBYTES)
    s.kubectl('apply -f -', { stdin: MILLIBYTES.replace('web', 'api') })
  })
  expect(messages).toEqual([expect.stringContaining('for Deployment/default/web, Deployment/default/api: ')])
})

test('a warning names the objects that it is about, which kubectl itself does not print', () => {
  const create = (names: string[]) =>
    names.map((name) => (name === 'ok' ? webDeployment() : MILLIBYTES).replace('web', name)).join('\n---\n')
  const manifests = create(['a', 'ok', 'c'])
  const messages = listMessages((s) => s.apply(manifests))
  expect(messages).toEqual([expect.stringContaining('a warning for Deployment/default/a, Deployment/default/c: spec.')])
  let stderr = ''
  const many = listMessages((s) => {
    stderr = s.kubectl.attempt('apply -f -', { stdin: create([...'abcdef']) }).stderr
  })
  expect(many).toEqual([expect.stringContaining('Deployment/default/e and 1 more: spec.')])
  expect(stderr).toMatch(/^Warning: spec\.[^\n]*\n$/)
})

test('a test on a fork gets the warnings of the setup, unless a test has reported them', () => {
  const prepared = deployed.fork()
  prepared.apply(MILLIBYTES)
  expect(listMessages(() => {}, prepared.fork())).toHaveLength(1)
  expect(listMessages(() => {}, prepared)).toHaveLength(1)
  expect(listMessages(() => {}, prepared.fork())).toEqual([])
})

test('a model gets the warning of its setup once', async () => {
  const { warnings } = await runModel({
    machine: createMachine({ initial: 'a', states: { a: { on: { left: 'b', right: 'c' } }, b: {}, c: {} } }),
    setup() {
      const cluster = deployed.fork()
      // A pod with this limit would never become ready, and each run would follow its retries.
      cluster.apply(MILLIBYTES.replace('replicas: 1', 'replicas: 0'))
      return cluster
    },
    events: { left: (cluster) => cluster.apply(configMap('b')), right: (cluster) => cluster.apply(configMap('c')) },
    states: { '*': (cluster: Cluster) => cluster.get('nodes').length > 0 },
  })
  expect(warnings.filter(({ id }) => id === 'kubectl:apply')).toHaveLength(1)
})

test.each([
  ['a correct limit', webDeployment('resources: {limits: {memory: 256Mi}}')],
  [
    'an annotation that is already an assumption',
    webDeployment().replace('name: web', 'name: web, annotations: {orrery.dev/behavior: x}'),
  ],
  [
    'a placeholder',
    `{apiVersion: v1, kind: Secret, type: kubernetes.io/tls, stringData: {tls.crt: a, tls.key: b},
  metadata: {name: a, annotations: {orrery.dev/placeholder: assumed}}}`,
  ],
])('apply does not warn of %s', (_, manifests) => {
  expect(listMessages((s) => s.apply(manifests))).toEqual([])
})
