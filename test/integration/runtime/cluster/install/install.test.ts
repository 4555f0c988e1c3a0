import { describe, expect, test } from 'vitest'
import { LAST_APPLIED_ANNOTATION } from '#machines/kubectl/apply-patch'
import { getManifestId } from '#manifests/source-position'
import { createCluster } from '#runtime/cluster/create'
import { HookFailedError } from '#runtime/cluster/install/hooks'
import { listAbsentObjects } from '#runtime/cluster/install/placeholders'
import { readLocatedManifests } from '#runtime/cluster/install/read-manifests'
import { checkManifests } from '#runtime/manifest-check/check-manifests'
import { BACKEND, rule, SERVICE_CONFIG } from '#test/support/fixtures/webhooks'

const empty = createCluster({ nodes: 1 })
const pod = (metadata: string, container = '', spec = '') => `---
{ apiVersion: v1, kind: Pod, metadata: { ${metadata} }, spec: { containers: [{ name: app, image: nginx, ${container} }], ${spec} } }
`
const hook = (name: string, event: string, annotations = '', script = 'sleep 2') =>
  pod(
    `name: ${name}, annotations: { helm.sh/hook: "${event}", ${annotations} }`,
    `command: [sh, -c, ${script}]`,
    'restartPolicy: Never',
  )
const APP = pod('name: app')

test('creates Namespaces and CRDs before the objects that precede them', () => {
  const cluster = empty.fork()
  cluster.apply(`${pod('name: app, namespace: shop')}---
{ apiVersion: example.com/v1, kind: Widget, metadata: { name: a, namespace: shop } }
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: widgets.example.com }
spec:
  group: example.com
  scope: Namespaced
  names: { plural: widgets, kind: Widget }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]
---
{ apiVersion: v1, kind: Namespace, metadata: { name: shop } }`)
  expect([
    ...cluster.get('pods', { namespace: 'shop' }),
    ...cluster.get('widgets', { namespace: 'shop' }),
  ]).toHaveLength(2)
})

test('the target namespace is created, or left as it is', () => {
  const cluster = empty.fork()
  cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'old', labels: { team: 'a' } } })
  for (const namespace of ['old', 'new']) cluster.apply(APP + pod('name: b, namespace: default'), { namespace })
  expect(cluster.get('pods').map(({ metadata }) => metadata.namespace)).toEqual(['default', 'new', 'old'])
  expect(cluster.get('namespaces', 'old')?.metadata.labels).toHaveProperty('team')
  expect(cluster.assumptions.map(({ feature }) => feature)).not.toContain('placeholder')
})

test.each([
  ['x', 261_000, true],
  ['x', 262_144, false],
  ['<', 50_000, false],
])('applies %s repeated %i times (client-side: %s)', (character, count, isClientSide) => {
  const cluster = empty.fork()
  for (const version of ['1', '2'])
    cluster.apply({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'big' },
      data: { version, text: character.repeat(count) },
    })
  const stored = cluster.get('configmaps', 'big')
  expect(stored?.data?.['version']).toBe('2')
  expect(LAST_APPLIED_ANNOTATION in (stored?.metadata.annotations ?? {})).toBe(isClientSide)
})

test('retries an object while a webhook of the same input starts, but not forever', () => {
  const configuration = JSON.stringify({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: 'guard' },
    webhooks: [
      {
        name: 'guard.example.com',
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        ...SERVICE_CONFIG,
        ...rule('secrets'),
      },
    ],
  })
  const input = [configuration, BACKEND, '{ apiVersion: v1, kind: Secret, metadata: { name: a } }'].join('\n---\n')
  const cluster = empty.fork()
  cluster.apply(input)
  expect(cluster.get('secrets', 'a')).toBeDefined()
  expect(() => empty.fork().apply(input.replace('example.com/hook', 'registry.invalid/hook'))).toThrow(
    /failed calling webhook.*Secret\/default\/a/,
  )
})

describe('hooks', () => {
  test('run by event, weight and name, and a second apply is an upgrade', () => {
    const cluster = empty.fork()
    const input = [
      hook('post', 'post-install, post-upgrade'),
      APP,
      hook('a', 'pre-install', 'helm.sh/hook-weight: "10"'),
      hook('c', 'pre-install', 'helm.sh/hook-weight: "9"'),
      hook('b', 'pre-install', 'helm.sh/hook-weight: "9", helm.sh/hook-delete-policy: hook-succeeded'),
      hook('upgrade', 'pre-upgrade'),
      hook('never', 'test,pre-delete'),
    ].join('')
    const changes: string[] = []
    cluster.watch$('pods').subscribe(({ type, object }) => {
      if (type !== 'MODIFIED') changes.push(`${type === 'ADDED' ? '+' : '-'}${object.metadata.name}`)
    })
    cluster.apply(input)
    expect(changes.splice(0).join(' ')).toBe('+b +c +a -b +app +post')
    cluster.apply(input)
    expect(changes.join(' ')).toBe('+upgrade -post +post')
  })

  test("may take longer than Helm's five minutes with the option within", () => {
    const cluster = empty.fork()
    cluster.apply(APP + hook('a', 'pre-install', '', 'sleep 400'), { within: '7m' })
    expect(cluster.exists('pods', 'app')).toBe(true)
  })

  test.each(['exit 1', 'sleep 400'])('"%s" stops the installation', (script) => {
    const cluster = empty.fork()
    expect(() => cluster.apply(APP + hook('a', 'pre-install', '', script))).toThrow(
      expect.objectContaining({
        name: HookFailedError.name,
        summary: expect.stringMatching(/^the pre-install hook /),
        reason: expect.stringMatching(/^Hook(Failed|Timeout)$/),
      }),
    )
    expect(cluster.get('pods', 'app')).toBeUndefined()
  })

  test.each([
    ['pre-install', 'deploy'],
    ['pre-upgrade', 'reapply'],
    ['pre-delete', 'teardown'],
  ])('a failed %s hook is a finding of %s', (event, experiment) => {
    const { findings } = checkManifests(APP + hook('a', event, '', 'exit 1'), {
      experiments: ['deploy', 'reapply', 'teardown'],
    })
    expect(findings).toMatchObject([{ experiment, object: 'Pod/default/a', cause: 'hook-failed', line: 4 }])
  })
})

describe('missing objects', () => {
  const input = pod(
    'name: app, namespace: shop',
    'env: [{ name: A, valueFrom: { secretKeyRef: { name: db, key: a } } }], envFrom: [{ secretRef: { name: extra, optional: true } }], volumeMounts: [{ name: v, mountPath: /v }]',
    'volumes: [{ name: v, projected: { sources: [{ secret: { name: db, items: [{ key: b, path: b }] } }, { configMap: { name: settings } }] } }]',
  )
  const MISSING = ['ConfigMap/shop/settings', 'Namespace/shop', 'Secret/shop/db']

  test('are named once each', () => {
    const absent = listAbsentObjects(empty, readLocatedManifests(input, empty.reader.profile, {}))
    expect(absent.map(({ placeholder }) => getManifestId(placeholder)).sort()).toEqual(MISSING)
  })

  test('get placeholders with every referenced key, as assumptions', () => {
    const cluster = empty.fork()
    cluster.apply(input, { assumeMissing: true })
    cluster.waitForReady()
    expect(cluster.assumptions.filter(({ feature }) => feature === 'placeholder').map(({ object }) => object)).toEqual(
      MISSING,
    )
  })

  test('do not replace what the cluster has', () => {
    const cluster = empty.fork()
    cluster.apply('{ apiVersion: v1, kind: Secret, metadata: { name: db }, data: { a: eA== } }', { namespace: 'shop' })
    cluster.apply(input, { assumeMissing: true })
    expect(cluster.get('secrets', 'db', { namespace: 'shop' })?.data).toEqual({ a: 'eA==' })
  })
})
