import { describe, expect, test } from 'vitest'
import { CRD_RESOURCE } from '#api/crd/crd'
import { describeDuplicates } from '#manifests/duplicates'
import { attachManifestSource } from '#manifests/source-position'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { listAbsentObjects } from '#runtime/cluster/install/placeholders'
import { readApplication } from '#runtime/cluster/install/read-manifests'
import { checkManifests } from '#runtime/manifest-check/check-manifests'
import { runTest } from '#runtime/testing/engine/run'

const empty = createCluster({ nodes: 1 })
const object = (apiVersion: string, kind: string, fields = '', metadata = 'name: a') =>
  `---\n{ apiVersion: ${apiVersion}, kind: ${kind}, metadata: { ${metadata} }, ${fields} }\n`
const pod = (container = '', spec = '') =>
  object('v1', 'Pod', `spec: { containers: [{ name: app, image: nginx, ${container} }], ${spec} }`)
const reader = (key: string) => pod(`env: [{ name: A, valueFrom: { secretKeyRef: { name: a, key: ${key} } } }]`)
const listAssumed = ({ assumptions }: Cluster, id: string) =>
  assumptions.filter(({ feature }) => feature === id).map((each) => each.object)
const read = (text: string) => readApplication(text, empty, { file: 'a.yaml' })

describe('a kind that is not served', () => {
  test.each([
    ['monitoring.coreos.com/v1', 'ServiceMonitor', 'servicemonitors.monitoring.coreos.com'],
    ['gateway.networking.k8s.io/v1', 'HTTPRoute', 'httproutes.gateway.networking.k8s.io'],
    ['acid.zalan.do/v1', 'postgresql', 'postgresqls.acid.zalan.do'],
    ['serving.knative.dev/v1', 'Service', 'services.serving.knative.dev'],
  ])('is stored with an assumption: %s %s', (apiVersion, kind, resource) => {
    const cluster = empty.fork()
    cluster.apply(object(apiVersion, kind, 'spec: { any: 1 }'))
    expect(cluster.get(resource, 'a')).toMatchObject({ spec: { any: 1 } })
    expect(listAssumed(cluster, 'missing-crd')).toEqual([`CustomResourceDefinition/${resource}`])
  })

  test.each([
    ['monitoring.coreos.com/v1', 'ServiceMonitor', ['missing-crd']],
    ['monitoring.coreos.com/v1', 'PrometheusRule', ['missing-crd']],
    ['monitoring.googleapis.com/v1', 'PodMonitoring', ['missing-crd']],
    ['monitoring.coreos.com/v1', 'Prometheus', ['missing-crd', 'operator']],
    ['example.com/v1', 'ServiceMonitor', ['missing-crd', 'operator']],
  ])('needs no operator if it only monitors: %s %s assumes %j', (apiVersion, kind, features) => {
    const cluster = empty.fork()
    cluster.apply(object(apiVersion, kind, 'spec: {}'))
    expect(cluster.assumptions.map(({ feature }) => feature)).toEqual(features)
  })

  test.each([
    ['apps/v1', 'Deploymnet'],
    ['app/v1', 'Deployment'],
    ['extensions/v1beta1', 'Ingress'],
    ['networking.k8s.io/v1beta1', 'Ingress'],
    ['networking.k8s.io/v1', 'Gateway'],
    ['network.k8s.io/v1', 'Ingress'],
    ['rbac.authorization.io/v1', 'Role'],
    ['policy/v1beta1', 'PodSecurityPolicy'],
    ['settings.k8s.io/v1alpha1', 'PodPreset'],
  ])('is an error: %s %s', (apiVersion, kind) => {
    expect(() => read(object(apiVersion, kind))).toThrow(`no kind "${kind}" in "${apiVersion}"`)
  })

  test('may have a lower-case kind in a CRD of the input too', () => {
    const versions = '[{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]'
    const spec = `spec: { group: a.io, scope: Namespaced, names: { kind: db, plural: dbs }, versions: ${versions} }`
    const cluster = empty.fork()
    cluster.apply(
      object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', spec, 'name: dbs.a.io') + object('a.io/v1', 'db'),
    )
    expect(cluster.get('dbs.a.io', 'a')).toMatchObject({ kind: 'db' })
  })

  test('is an error if it misspells the kind or version of a CRD in the input', () => {
    const crd = object(
      'apiextensions.k8s.io/v1',
      'CustomResourceDefinition',
      'spec: { group: a.io, scope: Cluster, names: { kind: Widget, plural: widgets }, versions: [{ name: v1, served: true, storage: true }] }',
    )
    expect(() => read(crd + object('a.io/v1', 'Wigdet'))).toThrow('did you mean apiVersion: a.io/v1, kind: Widget')
    expect(() => read(crd + object('a.io/v2', 'Widget'))).toThrow('did you mean apiVersion: a.io/v1, kind: Widget')
    expect(read(crd + object('a.io/v1', 'Lamp'))).toHaveLength(2)
  })
})

describe('a Service for another network', () => {
  const service = (spec: string, name = 'a') =>
    object('v1', 'Service', `spec: { selector: { a: b }, ${spec} }`, `name: ${name}`)
  const PORTS = 'ports: [{ port: 80 }]'
  const install = (text: string, cluster = empty.fork()) => {
    cluster.apply(read(text).map((each) => each.object))
    return cluster
  }

  test.each([
    `${PORTS}, ipFamilyPolicy: RequireDualStack`,
    `${PORTS}, ipFamilyPolicy: PreferDualStack, ipFamilies: [IPv6, IPv4]`,
    `${PORTS}, ipFamilies: [IPv6], clusterIP: 'fd00::10'`,
    `${PORTS}, ipFamilyPolicy: RequireDualStack, clusterIP: 10.43.0.10, clusterIPs: [10.43.0.10, 'fd00::10']`,
    'type: NodePort, ports: [{ port: 80, nodePort: 8080 }]',
  ])('is refused by the API, and checked with an assumption: %s', (spec) => {
    expect(() => empty.fork().apply(service(spec))).toThrow('is invalid')
    expect(listAssumed(install(service(spec)), 'service-address')).toEqual(['Service/default/a'])
  })

  test.each([
    `${PORTS}, ipFamilies: [IPv6, IPv4]`,
    `${PORTS}, ipFamilyPolicy: PreferDualStack, ipFamilies: [IPv6, IPv6]`,
    `${PORTS}, clusterIP: 10.43.0`,
    'type: NodePort, ports: [{ port: 80, nodePort: 65536 }]',
  ])('is still refused if every cluster refuses it: %s', (spec) => {
    expect(() => install(service(spec))).toThrow('is invalid')
  })

  test('can neither share nor change its address', () => {
    const at = (ip: string, name?: string) => service(`${PORTS}, clusterIP: ${ip}`, name)
    expect(() => install(at('10.43.0.10') + at('10.43.0.10', 'b'))).toThrow('already allocated')
    expect(() => install(at('10.43.0.11'), install(at('10.43.0.10')))).toThrow('may not change')
  })

  test('is left alone if it fits', () => {
    const spec = 'type: NodePort, clusterIP: 10.96.0.20, ports: [{ port: 80, nodePort: 30000 }]'
    expect(listAssumed(install(service(spec)), 'service-address')).toEqual([])
  })
})

test.each([
  [{ ready: false }, 'remove `ready: false`'],
  [{ nodes: 0, nodePools: [{ name: 'a', size: 0 }] }, 'needs nodes with kubelets'],
  [{ nodes: 1, bootTime: '10m' }, 'did not become Ready'],
])('a check refuses the options %j', (cluster, message) => {
  expect(() => checkManifests(pod(), { cluster })).toThrow(
    expect.objectContaining({ name: 'UsageError', message: expect.stringContaining(message) }),
  )
})

describe('objects of the platform', () => {
  const claim = (name: string) =>
    object(
      'v1',
      'PersistentVolumeClaim',
      `spec: { storageClassName: ${name}, accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }`,
    )
  const VOLUME = 'volumes: [{ name: v, persistentVolumeClaim: { claimName: a } }]'

  test('are supplied on request', () => {
    const cluster = empty.fork()
    const input = claim('gp3') + pod('', `${VOLUME}, serviceAccountName: web, priorityClassName: high`)
    cluster.apply(input, { assumeMissing: true })
    cluster.waitForReady()
    expect(listAssumed(cluster, 'placeholder')).toEqual([
      'PriorityClass/high',
      'ServiceAccount/default/web',
      'StorageClass/gp3',
    ])
  })

  test('are named otherwise', () => {
    const { findings } = checkManifests(claim('gp3') + pod('', VOLUME), { experiments: ['deploy'], timeout: '20s' })
    expect(findings[0]?.evidence.join()).toMatch(/there is no StorageClass gp3.*under `provided`/)
  })

  test('do not include the class of a volume that was provisioned by hand', () => {
    const volume = object('v1', 'PersistentVolume', 'spec: { storageClassName: manual }')
    expect(listAbsentObjects(empty, read(volume + claim('manual')))).toEqual([])
  })
})

describe('Secrets whose values are not in the input', () => {
  const external = (spec: string) => object('external-secrets.io/v1', 'ExternalSecret', `spec: { ${spec} }`)
  const listKeys = (cluster: Cluster) => Object.keys(cluster.get('secrets', 'a')?.data ?? {}).sort()

  test.each([
    [external('data: [{ secretKey: x }]'), ['x']],
    [external('dataFrom: [{ extract: { key: k } }]'), ['wanted']],
    [external('dataFrom: [{}], target: { template: { data: { z: b } } }'), ['z']],
    [external('data: [{ secretKey: x }], target: { name: other }'), []],
    [object('bitnami.com/v1alpha1', 'SealedSecret', 'spec: { encryptedData: { x: AgB } }'), ['x']],
    [object('cert-manager.io/v1', 'Certificate', 'spec: { secretName: a }'), ['ca.crt', 'tls.crt', 'tls.key']],
  ])('have the keys that the operator would write: %s', (resource, keys) => {
    const cluster = empty.fork()
    cluster.apply(resource + reader('wanted'))
    expect(listKeys(cluster)).toEqual(keys)
    expect(listAssumed(cluster, 'placeholder')).toHaveLength(1)
  })

  test('make their ExternalSecret Ready, unless it names none', () => {
    const cluster = empty.fork()
    const wait = () => cluster.kubectl.attempt('wait externalsecret/a --for=condition=Ready --timeout=1s').exitCode
    cluster.apply(external('target: { creationPolicy: None }'))
    expect(wait()).toBe(1)
    cluster.apply(external('data: [{ secretKey: x }]'))
    expect(wait()).toBe(0)
  })

  test('make their SealedSecret Synced', () => {
    const cluster = empty.fork()
    cluster.apply(object('bitnami.com/v1alpha1', 'SealedSecret', 'spec: { encryptedData: { x: AgB } }'))
    expect(cluster.kubectl.attempt('wait sealedsecret/a --for=condition=Synced --timeout=1s').exitCode).toBe(0)
  })

  test('gain the keys of a later version', () => {
    const cluster = empty.fork()
    cluster.apply(external('data: [{ secretKey: x }]'))
    cluster.apply(external('data: [{ secretKey: x }, { secretKey: z }]'))
    expect(listKeys(cluster)).toEqual(['x', 'z'])
  })

  test('get placeholders if SOPS has encrypted them', () => {
    const cluster = empty.fork()
    const value = '"ENC[AES256_GCM,data:AA,type:str]"'
    const fields = `type: kubernetes.io/dockerconfigjson, data: { x: ${value} }, stringData: { .dockerconfigjson: ${value} }`
    cluster.apply(object('v1', 'Secret', `${fields}, sops: { version: 3.9.0 }`))
    expect(cluster.get('secrets', 'a')?.data).toEqual({ x: btoa('placeholder'), '.dockerconfigjson': btoa('{}') })
    expect(listAssumed(cluster, 'encrypted-value')).toEqual(['Secret/default/a'])
  })
})

describe('a variable that nothing has substituted', () => {
  const HINT = 'name the folder of the parent Flux Kustomization'
  const describeOutcome = (text: string): string => {
    const cluster = empty.fork()
    try {
      cluster.apply(text)
      cluster.waitForReady({ within: '10s' })
      return 'ready'
    } catch (error) {
      return String(error)
    }
  }

  test.each<[string, (value: string) => string]>([
    ['a number', (value) => pod(`ports: [{ containerPort: "${value}" }]`)],
    ['a quantity', (value) => pod(`resources: { requests: { cpu: "${value}" } }`)],
    ['a host', (value) => object('networking.k8s.io/v1', 'Ingress', `spec: { rules: [{ host: "www.${value}" }] }`)],
    ['a namespace', (value) => object('v1', 'ConfigMap', '', `name: a, namespace: "${value}"`)],
    ['an image', (value) => object('v1', 'Pod', `spec: { containers: [{ name: app, image: "shop:${value}" }] }`)],
  ])('gets a hint if it makes %s invalid, unlike another mistake', (_, define) => {
    expect(describeOutcome(define('${VALUE}'))).toContain(HINT)
    const other = describeOutcome(define('$VALUE'))
    expect(other).toContain('$VALUE')
    expect(other).not.toContain(HINT)
  })

  test("gets a hint in a Secret's data, which the API server does not quote", () => {
    expect(describeOutcome(object('v1', 'Secret', 'data: { a: "${VALUE}" }'))).toContain(HINT)
    expect(describeOutcome(object('v1', 'Secret', 'data: { a: "!" }, stringData: { b: "${B}" }'))).not.toContain(HINT)
  })

  test('is not blamed for a script in place of a list', () => {
    expect(describeOutcome(pod('command: "echo ${HOME}"'))).toMatch(/must be an array, not a string \(/)
  })

  test('is left alone where it is valid', () => {
    expect(describeOutcome(pod('env: [{ name: A, value: "${B}" }]'))).toBe('ready')
  })
})

describe('an object that is defined twice', () => {
  const hook = (events: string) => object('v1', 'ConfigMap', '', `name: a, annotations: { helm.sh/hook: "${events}" }`)
  const [settings, namespace] = [object('v1', 'ConfigMap'), object('v1', 'Namespace')]

  const otherSettings = object('v1', 'ConfigMap', 'data: { a: b }')

  test.each([settings + otherSettings, hook('pre-install') + hook('pre-upgrade,pre-install')])(
    'is an error that names both places: %s',
    (text) => {
      expect(() => read(text)).toThrow(/^a\.yaml:4:1: is defined twice: here and at a\.yaml:2 /)
    },
  )

  test.each([
    settings + settings,
    hook('pre-install') + hook('pre-install'),
    namespace + namespace,
    hook('pre-install') + settings,
    hook('pre-install') + hook('pre-upgrade'),
  ])('is allowed where the definitions do not conflict: %s', (text) => expect(read(text)).toHaveLength(2))

  const render = (text: string, chart = 'chart', application?: string) =>
    read(text).map((each) => ({
      ...each,
      source: { file: chart, line: 1, column: 1, renderedBy: 'helm', chart, ...(application && { application }) },
    }))
  const listWarnings = (manifests: ReturnType<typeof read>) => {
    const cluster = empty.fork()
    const { result } = runTest(cluster, () => cluster.apply(manifests.map(attachManifestSource)))
    return result.warnings.filter(({ id }) => id === 'kubectl:apply').map(({ message }) => message)
  }

  test('is a warning in one chart if the definitions are equal', () => {
    const rendered = render(settings + settings + settings)
    expect(describeDuplicates(rendered)).toEqual([])
    expect(listWarnings(rendered)).toEqual([
      expect.stringContaining('for ConfigMap/default/a: the chart renders the object more than once'),
    ])
  })

  test.each([
    ['plain files', read(settings + settings)],
    ['a Namespace', render(namespace + namespace)],
    ['a hook that stands in for the object', render(hook('pre-install') + settings)],
    ['two applications', [...render(settings, 'chart', 'one'), ...render(settings, 'chart', 'two')]],
  ])('is no warning for %s', (_, manifests) => expect(listWarnings(manifests)).toEqual([]))

  test.each([
    ['one chart with different definitions', [...render(settings), ...render(otherSettings)]],
    ['two charts with equal definitions', [...render(settings), ...render(settings, 'other')]],
  ])('is an error in %s', (_, manifests) => expect(describeDuplicates(manifests)).toHaveLength(1))

  test('may differ between two applications if it is a CRD', () => {
    const define = (application: string, label: string) =>
      read(settings).map((each) => ({
        ...each,
        resource: CRD_RESOURCE,
        object: { ...each.object, metadata: { name: 'a', labels: { label } } },
        source: { file: 'a.yaml', line: 1, column: 1, application },
      }))
    expect(describeDuplicates([...define('one', 'a'), ...define('two', 'b')])).toEqual([])
    expect(describeDuplicates([...define('one', 'a'), ...define('one', 'b')])).toHaveLength(1)
  })

  test('has its last definition if it is a Namespace, as under kubectl', () => {
    const labelled = (key: string) => object('v1', 'Namespace', '', `name: a, labels: { ${key}: x }`)
    const cluster = empty.fork()
    cluster.apply(read(labelled('first') + labelled('last')).map((manifest) => manifest.object))
    expect(cluster.get('namespaces', 'a')?.metadata.labels).toEqual({
      'kubernetes.io/metadata.name': 'a',
      last: 'x',
    })
  })
})

describe('a custom resource beside a ready pod', () => {
  // This kind is not among `OPERATED_KINDS`, so its spec alone decides.
  const cloneSet = (spec: string) => object('apps.kruise.io/v1alpha1', 'CloneSet', `spec: { ${spec} }`)
  const template = 'template: { spec: { containers: [{ name: app, image: nginx }] } }'
  const start = (spec: string) => {
    const cluster = empty.fork()
    cluster.apply(pod() + cloneSet(spec))
    return cluster
  }

  test.each([template, 'workloadRef: { kind: Deployment, name: a }'])('makes readiness unknown with %s', (spec) => {
    const message = expect.stringContaining('no controller runs CloneSet/default/a')
    expect(() => start(spec).waitForReady()).toThrow(expect.objectContaining({ message, isInconclusive: true }))
  })

  test.each(['template: { data: {} }', `replicas: 0, ${template}`])('is not waited for with %s', (spec) => {
    expect(() => start(spec).waitForReady()).not.toThrow()
  })

  test('is left to whatever has written its status', () => {
    const cluster = start(template)
    cluster.kubectl(
      `patch clonesets.apps.kruise.io/a --subresource=status --type=merge -p '{"status":{"phase":"Healthy"}}'`,
    )
    expect(() => cluster.waitForReady()).not.toThrow()
  })
})

test('a chart that is applied over an earlier rendering is not a Helm upgrade', () => {
  const cluster = empty.fork()
  const source = { file: 'chart/templates/a.yaml', line: 1, column: 1, renderedBy: 'helm', chart: 'chart' }
  const chart = read(object('v1', 'ConfigMap')).map((each) => attachManifestSource({ ...each, source }))
  cluster.apply(chart)
  cluster.apply(object('v1', 'ConfigMap'))
  expect(listAssumed(cluster, 'chart-upgrade')).toEqual([])
  cluster.apply(chart)
  expect(listAssumed(cluster, 'chart-upgrade')).toEqual(['ConfigMap/default/a'])
  expect(listAssumed(cluster.rewind(cluster.now), 'chart-upgrade')).toHaveLength(1)
  expect(checkManifests(chart, { cluster: { nodes: 1 }, experiments: ['reapply'] }).assumptions).toEqual([])
})
