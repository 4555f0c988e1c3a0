import { describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { getConfigMapOrSecretData } from '#machines/node/kubelet/pod/references'
import type { Secret } from '#protocol/objects'
import { replayRecording } from '#runtime/actor-system/replay/record'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { installManifests } from '#runtime/cluster/install/install'
import { listAbsentObjects } from '#runtime/cluster/install/placeholders'
import { readLocatedManifests } from '#runtime/cluster/install/read-manifests'
import { setUpCluster } from '#runtime/cluster/install/set-up'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import type { ProvidedObjects } from '#runtime/cluster-state/options/provided'
import { checkManifests } from '#runtime/manifest-check/check-manifests'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { listMissingObjectWarnings } from '#runtime/testing/engine/warnings/lint'
import { runModel } from '#runtime/testing/model/run-model'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { checkScenario } from '#runtime/testing/search/seeds'

const empty = createCluster({ nodes: 2 })
const object = (apiVersion: string, kind: string, metadata: string, fields = '') =>
  `---\n{ apiVersion: ${apiVersion}, kind: ${kind}, metadata: { ${metadata} }, ${fields} }\n`

interface Use {
  readonly container?: string
  readonly spec?: string
  readonly metadata?: string
}
const template = ({ container = '', spec = '' }: Use, restartPolicy = 'Always') =>
  `template: { metadata: { labels: { app: app } }, spec: { restartPolicy: ${restartPolicy}, containers: [{ name: app, image: app:1, ${container} }], ${spec} } }`
const deployment = (use: Use, replicas = 1) =>
  object(
    'apps/v1',
    'Deployment',
    `name: app, ${use.metadata ?? ''}`,
    `spec: { replicas: ${replicas}, selector: { matchLabels: { app: app } }, ${template(use)} }`,
  )
const cronJob = (use: Use) =>
  object(
    'batch/v1',
    'CronJob',
    `name: app, ${use.metadata ?? ''}`,
    `spec: { schedule: '0 3 20 * *', jobTemplate: { spec: { ${template(use, 'Never')} } } }`,
  )
const WORKLOADS = {
  'a Deployment': (use: Use) => deployment(use),
  'a CronJob': cronJob,
  'a Deployment without replicas': (use: Use) => deployment(use, 0),
}

const variable = (source: string): Use => ({ container: `env: [{ name: A, valueFrom: { ${source} } }]` })
const secretKey = (name: string, key: string) => variable(`secretKeyRef: { name: ${name}, key: ${key} }`)
const configKey = (name: string, key: string) => variable(`configMapKeyRef: { name: ${name}, key: ${key} }`)
const volume = (source: string, mount = ''): Use => ({
  container: `volumeMounts: [{ name: v, mountPath: /v, ${mount} }]`,
  spec: `volumes: [{ name: v, ${source} }]`,
})
const projected = (source: string) => volume(`projected: { sources: [{ ${source} }] }`)
const items = (key: string) => `items: [{ key: ${key}, path: p }]`
const claimSpec = (className: string, mode = 'ReadWriteOnce') =>
  `spec: { storageClassName: ${className}, accessModes: [${mode}], resources: { requests: { storage: 1Gi } } }`
const externalSecret = (fields: string) =>
  object('external-secrets.io/v1', 'ExternalSecret', 'name: fetcher', `spec: { target: { name: fetched }, ${fields} }`)

const ingressOfClass = (name: string) =>
  object(
    'networking.k8s.io/v1',
    'Ingress',
    'name: a',
    `spec: { ingressClassName: ${name}, defaultBackend: { service: { name: a, port: { number: 80 } } } }`,
  )

function setUp(manifests: string | undefined, provided: ProvidedObjects, namespace?: string): Cluster {
  const cluster = empty.fork()
  setUpCluster(cluster, { manifests, provided, namespace })
  return cluster
}
const listKeys = (cluster: Cluster, resource: 'secrets' | 'configmaps', name: string) =>
  Object.keys(cluster.get(resource, name)?.data ?? {}).sort()
const runUntilReady = (options: ClusterOptions) =>
  runScenario(
    scenario('starts', { nodes: 2, ...options }, ({ waitForReady }) => waitForReady({ within: '30s', stableFor: 0 })),
    { lookAhead: 0 },
  )

test('a provided IngressClass is not created, and is no broken reference beside a class of the manifests', () => {
  const own = object('networking.k8s.io/v1', 'IngressClass', 'name: own', 'spec: { controller: acme.io/own }')
  const manifests = deployment({}) + own + ingressOfClass('traefik')
  const provided = { 'ingressclass/traefik': [] }
  expect(setUp(manifests, provided).get('ingressclasses', 'traefik')).toBeUndefined()
  const hasWarning = (options: ClusterOptions) =>
    runUntilReady(options).warnings.some(({ message }) => message.includes('IngressClass never existed'))
  expect([hasWarning({ manifests }), hasWarning({ manifests, provided })]).toEqual([true, false])
})

describe('stand-in values', () => {
  const readData = (cluster: Cluster, name: string) => getConfigMapOrSecretData(cluster.get('secrets', name) as Secret)
  const provided = { 'secret/a': { url: 'db:5432', empty: '', password: null } }
  const defined = (metadata: string) => object('v1', 'Secret', `name: a, ${metadata}`, 'stringData: { url: own }')

  test.each([
    ['a placeholder has them', undefined, 'db:5432'],
    ['an object of the manifests keeps its own', defined(''), 'own'],
    ['they replace what SOPS has encrypted', defined('annotations: { orrery.dev/placeholder: encrypted }'), 'db:5432'],
  ])('%s', (_, manifests, url) => {
    expect(readData(setUp(manifests, provided), 'a')).toEqual({ url, empty: '', password: 'placeholder' })
  })

  test.each([
    [{ port: 5432 }, "expected a string in quotes, such as '5432', or null"],
    [{ 'a b': 'x' }, 'expected a key of letters'],
    [{ 'extra/': 'x' }, 'write null as its value'],
    ['url', 'expected a list of keys such as [url], keys with values'],
  ])('%j is refused', (entry, message) => {
    expect(() => createCluster({ provided: { 'secret/a': entry as never } })).toThrow(message)
  })
})

describe('a misspelt name does not pass', () => {
  const PROVIDED = {
    'secret/login': ['password'],
    'configmap/settings': ['colour'],
    'pvc/uploads': [],
    'pv/archive': [],
    'secret/certificate': ['tls.crt', 'tls.key'],
    'storageclass/premium': [],
    'priorityclass/urgent': [],
    'runtimeclass/gvisor': [],
    'ingressclass/traefik': [],
    'serviceaccount/runner': [],
    'namespace/books': [],
  }
  const DEFINED = [
    object('v1', 'Secret', 'name: own', 'stringData: { password: x }'),
    object('v1', 'ConfigMap', 'name: own', 'data: { colour: x }'),
    externalSecret('data: [{ secretKey: password }]'),
  ].join('')
  const REFERENCES: readonly [title: string, name: string, use: (name: string) => Use][] = [
    ['a Secret in env', 'login', (name) => secretKey(name, 'password')],
    ["a Secret's key in env", 'password', (key) => secretKey('login', key)],
    ['a Secret in envFrom', 'login', (name) => ({ container: `envFrom: [{ secretRef: { name: ${name} } }]` })],
    ['a Secret in a volume', 'login', (name) => volume(`secret: { secretName: ${name} }`)],
    ["a Secret's key in items", 'password', (key) => volume(`secret: { secretName: login, ${items(key)} }`)],
    ["a Secret's key as a subPath", 'password', (key) => volume('secret: { secretName: login }', `subPath: ${key}`)],
    ['a projected Secret', 'login', (name) => projected(`secret: { name: ${name} }`)],
    ["a projected Secret's key", 'password', (key) => projected(`secret: { name: login, ${items(key)} }`)],
    ['a ConfigMap in env', 'settings', (name) => configKey(name, 'colour')],
    ["a ConfigMap's key in env", 'colour', (key) => configKey('settings', key)],
    ['a ConfigMap in envFrom', 'settings', (name) => ({ container: `envFrom: [{ configMapRef: { name: ${name} } }]` })],
    ['a ConfigMap in a volume', 'settings', (name) => volume(`configMap: { name: ${name} }`)],
    ["a ConfigMap's key in items", 'colour', (key) => volume(`configMap: { name: settings, ${items(key)} }`)],
    ['a projected ConfigMap', 'settings', (name) => projected(`configMap: { name: ${name} }`)],
    ["a projected ConfigMap's key", 'colour', (key) => projected(`configMap: { name: settings, ${items(key)} }`)],
    ['a key of a Secret in the manifests', 'password', (key) => secretKey('own', key)],
    ['a key of a ConfigMap in the manifests', 'colour', (key) => configKey('own', key)],
    ["an ExternalSecret's target", 'fetched', (name) => secretKey(name, 'password')],
    ["a key of an ExternalSecret's target", 'password', (key) => secretKey('fetched', key)],
    ['a claim', 'uploads', (name) => volume(`persistentVolumeClaim: { claimName: ${name} }`)],
    ['a StorageClass', 'premium', (name) => volume(`ephemeral: { volumeClaimTemplate: { ${claimSpec(name)} } }`)],
    ['an image pull Secret', 'login', (name) => ({ spec: `imagePullSecrets: [{ name: ${name} }]` })],
    [
      "a CSI volume's Secret",
      'login',
      (name) => volume(`csi: { driver: a.io, nodePublishSecretRef: { name: ${name} } }`),
    ],
    ["an Azure file share's Secret", 'login', (name) => volume(`azureFile: { shareName: a, secretName: ${name} }`)],
    ['a PriorityClass', 'urgent', (name) => ({ spec: `priorityClassName: ${name}` })],
    ['a RuntimeClass', 'gvisor', (name) => ({ spec: `runtimeClassName: ${name}` })],
    ['a ServiceAccount', 'runner', (name) => ({ spec: `serviceAccountName: ${name}` })],
    ['a namespace', 'books', (name) => ({ metadata: `namespace: ${name}` })],
  ]

  describe.each(Object.entries(WORKLOADS))('in %s', (_, workload) => {
    test.each(REFERENCES)('%s', (_title, name, use) => {
      const typo = name.slice(0, -1)
      const message = new RegExp(
        `(/${typo} is missing|has no key ${typo}) .*\\n {2}Did you mean \\S*${name}\\? .*provided`,
      )
      expect(() => setUp(DEFINED + workload(use(typo)), PROVIDED)).toThrow(message)
      expect(() => setUp(DEFINED + workload(use(name)), PROVIDED)).not.toThrow()
    })
  })

  test("in a claim, a StatefulSet's claim template or an Ingress", () => {
    const statefulSet = `spec: { replicas: 0, selector: { matchLabels: { app: app } }, ${template({})}, volumeClaimTemplates: [{ metadata: { name: v }, ${claimSpec('premum')} }] }`
    const tls = 'spec: { tls: [{ secretName: login }], defaultBackend: { service: { name: a, port: { number: 80 } } } }'
    const ingress = (metadata = '') => object('networking.k8s.io/v1', 'Ingress', `name: a, ${metadata}`, tls)
    expect(() => setUp(object('v1', 'PersistentVolumeClaim', 'name: a', claimSpec('premum')), PROVIDED)).toThrow(
      'StorageClass/premum is missing',
    )
    expect(() => setUp(object('apps/v1', 'StatefulSet', 'name: a', statefulSet), PROVIDED)).toThrow(
      'StorageClass/premum is missing',
    )
    expect(() => setUp(ingress(), {})).toThrow("'default/secret/login': ['tls.crt', 'tls.key']")
    expect(() => setUp(ingress(), PROVIDED)).toThrow('has no key tls.crt')
    setUp(ingress('annotations: { cert-manager.io/issuer: a }'), {})
    setUp(ingress() + object('cert-manager.io/v1', 'Certificate', 'name: a', 'spec: { secretName: login }'), {})
  })

  const hook = (event: string, use: Use) =>
    object('batch/v1', 'Job', `name: a, annotations: { helm.sh/hook: ${event} }`, `spec: { ${template(use, 'Never')} }`)
  const gateway = (name: string) =>
    object(
      'gateway.networking.k8s.io/v1',
      'Gateway',
      'name: a',
      `spec: { gatewayClassName: a, listeners: [{ name: a, port: 443, protocol: HTTPS, tls: { certificateRefs: [{ name: ${name} }] } }] }`,
    )
  const csiVolume = (name: string) =>
    object(
      'v1',
      'PersistentVolume',
      'name: a',
      `spec: { capacity: { storage: 1Gi }, accessModes: [ReadWriteOnce], csi: { driver: a.io, volumeHandle: a, nodeStageSecretRef: { name: ${name}, namespace: default } } }`,
    )
  const TOLERATED: readonly [title: string, name: string, manifests: (name: string) => string][] = [
    ["a pod's pull Secret", 'login', (name) => cronJob({ spec: `imagePullSecrets: [{ name: ${name} }]` })],
    [
      "an account's pull Secret",
      'login',
      (name) => object('v1', 'ServiceAccount', 'name: a', `imagePullSecrets: [{ name: ${name} }]`),
    ],
    ["a PersistentVolume's Secret", 'login', csiVolume],
    ["a Gateway's certificate", 'certificate', gateway],
    ['an IngressClass', 'traefik', ingressOfClass],
    ['the Secret of a pre-upgrade hook', 'login', (name) => hook('pre-upgrade', secretKey(name, 'password'))],
    [
      'the account of a post-upgrade hook',
      'runner',
      (name) => hook('post-upgrade', { spec: `serviceAccountName: ${name}` }),
    ],
    [
      'the Secret of a Rollout',
      'login',
      (name) =>
        object('argoproj.io/v1alpha1', 'Rollout', 'name: a', `spec: { ${template(secretKey(name, 'password'))} }`),
    ],
  ]

  test.each(TOLERATED)('in %s, which only provided demands', (_, name, manifests) => {
    const typo = name.slice(0, -1)
    const message = new RegExp(`/${typo} is missing .*\\n {2}Did you mean \\S*${name}\\?`)
    expect(() => setUp(manifests(typo), PROVIDED)).toThrow(message)
    expect(() => setUp(manifests(name), PROVIDED)).not.toThrow()

    const misspelt = readLocatedManifests(manifests(typo), empty.reader.profile, {})
    expect(listAbsentObjects(empty, misspelt)).toEqual([])
    expect(() => installManifests(empty.fork(), misspelt, { provided: PROVIDED, assumeMissing: true })).not.toThrow()
  })

  test('and the check of a change holds only the new version to provided', () => {
    const version = (name: string) => deployment({ spec: `imagePullSecrets: [{ name: ${name} }]` })
    const check = (base: string, name: string) =>
      checkManifests(version(name), { base: version(base), cluster: { provided: PROVIDED }, experiments: ['upgrade'] })
    expect(check('retired', 'login').workloads).toMatchObject([{ results: { upgrade: 'passed' } }])
    const misspelt = check('login', 'logi')
    expect(misspelt.ok).toBe(false)
    expect(JSON.stringify(misspelt)).toContain('Secret/default/logi is missing')
  })

  test('in the volume of a claim', () => {
    const claim = (name: string) =>
      object('v1', 'PersistentVolumeClaim', 'name: a', claimSpec('premium').replace('{', `{ volumeName: ${name},`))
    expect(() => setUp(claim('archiv'), PROVIDED)).toThrow('PersistentVolume/archiv is missing')
    expect(() => setUp(claim('archive'), PROVIDED)).not.toThrow()
  })

  test('and a key that was renamed is among those that the error lists', () => {
    const secret = object('v1', 'Secret', 'name: a', 'stringData: { certificate: x, redis-password: x }')
    expect(() => setUp(secret + cronJob(secretKey('a', 'password')), {})).toThrow(
      'Use a key that it has (redis-password, certificate)',
    )
  })

  test('and an object that only an upgrade creates serves only the hooks of the upgrade', () => {
    const secret = object('v1', 'Secret', 'name: a, annotations: { helm.sh/hook: pre-upgrade }', 'stringData: { x: x }')
    expect(() => setUp(secret + hook('pre-upgrade', secretKey('a', 'x')), {})).not.toThrow()
    expect(() => setUp(secret + hook('pre-upgrade', secretKey('a', 'w')), {})).toThrow('has no key w')
    expect(() => setUp(secret + cronJob(secretKey('a', 'x')), {})).toThrow('Secret/default/a is missing')
  })

  test('without provided, a missing pull Secret causes no warning', () => {
    const verdict = runUntilReady({ manifests: deployment({ spec: 'imagePullSecrets: [{ name: a }]' }) })
    expect(formatDiagnostics(verdict)).toBe('')
  })

  test('and the test fails, where it is no mistake in its code', () => {
    const verdict = runUntilReady({ manifests: cronJob(secretKey('logn', 'password')), provided: PROVIDED })
    expect(verdict.failures).toMatchObject([{ message: expect.stringContaining('Secret/default/logn is missing') }])
  })

  test.each([
    [
      'an object',
      secretKey('logn', 'password'),
      'needs the Secret default/logn, but it never existed (others: default/own)',
    ],
    [
      'a key',
      secretKey('own', 'pasword'),
      'needs the key pasword of the Secret default/own, but it never had that key (keys: password)',
    ],
    [
      'an account',
      { spec: 'serviceAccountName: runner' },
      'needs the ServiceAccount default/runner, but it never existed',
    ],
  ])('without provided, a test warns at its end of %s', (_, use, message) => {
    const verdict = runUntilReady({
      manifests: object('v1', 'Secret', 'name: own', 'stringData: { password: x }') + cronJob(use),
    })
    expect(verdict.failures).toEqual([])
    expect(verdict.warnings).toMatchObject([
      { id: 'broken-reference:CronJob/default/app', message: expect.stringContaining(message) },
    ])
  })

  test('without provided, a test may create the object itself, and delete it again', () => {
    const test = scenario(
      'creates',
      { nodes: 2, manifests: cronJob(secretKey('login', 'password')) },
      ({ kubectl, assert }) => {
        kubectl('create secret generic login --from-literal=password=x')
        assert.match(kubectl('delete secret login'), /deleted/)
      },
    )
    expect(runScenario(test, { lookAhead: 0 }).warnings).toEqual([])
  })
})

describe('what need not be declared', () => {
  const reader = cronJob(secretKey('made', 'token'))
  const job = (container: string, metadata = '') =>
    object(
      'batch/v1',
      'Job',
      'name: maker',
      `spec: { template: { metadata: { ${metadata} }, spec: { restartPolicy: Never, containers: [{ name: a, image: maker:1, ${container} }] } } }`,
    )
  const RBAC = 'rbac.authorization.k8s.io'
  const grant =
    object(`${RBAC}/v1`, 'Role', 'name: a', "rules: [{ apiGroups: [''], resources: [secrets], verbs: [create] }]") +
    object(
      `${RBAC}/v1`,
      'RoleBinding',
      'name: a',
      `roleRef: { apiGroup: ${RBAC}, kind: Role, name: a }, subjects: [{ kind: ServiceAccount, name: default }]`,
    )

  test.each([
    ['an optional reference', cronJob(variable('secretKeyRef: { name: made, key: a, optional: true }'))],
    [
      'a pull Secret that a container renews',
      cronJob({ spec: 'imagePullSecrets: [{ name: made }]' }) + job('args: [--secret-name=made]') + grant,
    ],
    ['a key that an ExternalSecret may fetch', externalSecret('dataFrom: [{}]') + cronJob(secretKey('fetched', 'any'))],
    [
      'the token of an account',
      object(
        'v1',
        'Secret',
        'name: made, annotations: { kubernetes.io/service-account.name: default }',
        'type: kubernetes.io/service-account-token',
      ) + reader,
    ],
    ['what a container is told of and may create', reader + job('args: [--secret-name=made]') + grant],
    [
      'what a container declares',
      reader + job('', "annotations: { orrery.dev/behaviour: 'creates: secret/made/token' }"),
    ],
  ])('%s', (_, manifests) => {
    expect(() => setUp(manifests, {})).not.toThrow()
  })

  test.each([
    ['without the permission', reader + job('args: [--secret-name=made]')],
    ['without the name', reader + job('args: [--secret-name=other]') + grant],
    ['of an operator that does not run', reader + object('postgresql.cnpg.io/v1', 'Cluster', 'name: made', 'spec: {}')],
  ])('but not the Secret of a container %s', (_, manifests) => {
    expect(() => setUp(manifests, {})).toThrow('Secret/default/made is missing')
  })
})

describe('a provided object', () => {
  test('has exactly its keys, and exists with its namespace although nothing refers to it', () => {
    const cluster = setUp(undefined, { 'secret/a': ['x', 'w'], 'other/configmap/a': [], 'pv/a': [] }, 'books')
    expect(listKeys(cluster, 'secrets', 'a')).toEqual(['w', 'x'])
    expect(['books/secret/a', 'other/configmap/a', 'pv/a'].filter((name) => !cluster.exists(name))).toEqual([])
  })

  test('of any kind is no assumption, and a pass has no warning', () => {
    const use = {
      container: `${secretKey('a', 'x').container}, volumeMounts: [{ name: v, mountPath: /v }, { name: w, mountPath: /w }]`,
      spec: 'serviceAccountName: a, priorityClassName: a, volumes: [{ name: v, persistentVolumeClaim: { claimName: a } }, { name: w, persistentVolumeClaim: { claimName: b } }]',
      metadata: 'namespace: books',
    }
    const manifests =
      deployment(use) +
      object(
        'v1',
        'PersistentVolumeClaim',
        'name: b, namespace: books',
        claimSpec('a').replace('{', '{ volumeName: a,'),
      ) +
      object('postgresql.cnpg.io/v1', 'Cluster', 'name: db, namespace: books', 'spec: { instances: 1 }')
    const names = ['namespace/books', 'books/sa/a', 'priorityclass/a', 'books/pvc/a', 'pv/a', 'books/cluster/db']
    const provided = { 'books/secret/a': ['x'], ...Object.fromEntries(names.map((name) => [name, []])) }
    const verdict = runUntilReady({ manifests, provided })
    expect(formatDiagnostics(verdict)).toBe('')
    expect(verdict.assumptions.filter(({ object }) => object !== 'Deployment/books/app')).toEqual([])
  })

  test('that is a custom resource does not vouch for another one', () => {
    const database = (name: string) => object('postgresql.cnpg.io/v1', 'Cluster', `name: ${name}`, 'spec: {}')
    const verdict = runUntilReady({
      manifests: deployment({}) + database('a') + database('b'),
      provided: { 'cluster/a': [] },
    })
    expect(verdict.inconclusive).toMatchObject([
      { message: 'readiness is unknown: no controller runs Cluster/default/b' },
    ])
  })

  test('is neither replaced nor widened by a later apply with assumeMissing', () => {
    const cluster = setUp(undefined, { 'secret/a': ['x'] })
    cluster.apply(cronJob(secretKey('a', 'w')), { assumeMissing: true })
    expect(listKeys(cluster, 'secrets', 'a')).toEqual(['x'])
  })

  test('settles the keys of an ExternalSecret that fetches all', () => {
    const manifests = (key: string) => externalSecret('dataFrom: [{}]') + cronJob(secretKey('fetched', key))
    expect(() => setUp(manifests('w'), { 'secret/fetched': ['x'] })).toThrow('has no key w')
    expect(listKeys(setUp(manifests('x'), { 'secret/fetched': ['x'] }), 'secrets', 'fetched')).toEqual(['x'])
  })

  test('that the manifests define too gains the declared keys, and keeps them in a later apply', () => {
    const manifests = object('v1', 'ConfigMap', 'name: a', 'data: { x: own }') + cronJob(configKey('a', 'z'))
    const cluster = setUp(manifests, { 'configmap/a': ['x', 'z'] })
    cluster.apply(manifests)
    expect(cluster.get('configmaps', 'a')?.data).toEqual({ x: 'own', z: 'placeholder' })
  })

  test('exists for a hook that runs before the manifests define it', () => {
    const hook = object(
      'batch/v1',
      'Job',
      'name: migrate, annotations: { helm.sh/hook: pre-install }',
      `spec: { activeDeadlineSeconds: 20, ${template(configKey('a', 'x'), 'Never')} }`,
    )
    const manifests = hook + object('v1', 'ConfigMap', 'name: a', 'data: { x: own }')
    expect(() => setUp(manifests, {})).toThrow('its own chart creates only after')
    expect(setUp(manifests, { 'configmap/a': [] }).job('migrate').complete).toBe(true)
  })

  test('that is a StorageClass serves ReadWriteMany on two nodes', () => {
    const use = volume('persistentVolumeClaim: { claimName: a }')
    const manifests =
      deployment(use, 2) + object('v1', 'PersistentVolumeClaim', 'name: a', claimSpec('any', 'ReadWriteMany'))
    const cluster = setUp(manifests, { 'storageclass/any': [] })
    cluster.waitForReady({ stableFor: 0 })
    expect(new Set(cluster.get('pods').map(({ spec }) => spec.nodeName)).size).toBe(2)
  })

  test('that the cluster has is left alone', () => {
    const cluster = setUp(undefined, { 'storageclass/standard': [], 'namespace/default': [], 'sa/default': [] })
    for (const name of ['storageclass/standard', 'namespace/default', 'sa/default'])
      expect(cluster.kubectl(`get ${name} -o yaml`)).toBe(empty.fork().kubectl(`get ${name} -o yaml`))
  })

  test('exists in each run of a search, and on each path of a model', async () => {
    const options = { nodes: 1, manifests: cronJob(secretKey('a', 'x')), provided: { 'secret/a': ['x'] } }
    const searched = scenario('exists', options, ({ exists, assert }) => assert.ok(exists('secret/a')))
    expect(checkScenario(searched, { seeds: 2, lookAhead: 0 }).failures).toEqual([])
    const verdict = await runModel({
      machine: createMachine({ initial: 'present', states: { present: { on: { remove: 'absent' } }, absent: {} } }),
      cluster: options,
      events: { remove: (c: Cluster) => void c.kubectl('delete secret a') },
      states: { present: (c: Cluster) => c.exists('secret/a'), absent: (c: Cluster) => !c.exists('secret/a') },
      lookAhead: 0,
    })
    expect(formatDiagnostics(verdict)).toBe('')
  })

  test('is in a replay that has neither the option nor the manifests', () => {
    const manifests =
      object('postgresql.cnpg.io/v1', 'Cluster', 'name: db', 'spec: {}') + deployment(secretKey('a', 'x'))
    const { recording } = createCluster({ nodes: 2, manifests, provided: { 'secret/a': ['x'], 'cluster/db': [] } })
    const replayed = createCluster(recording.setting)
    replayRecording(replayed.system, recording)
    expect(() => replayed.fork().waitForReady({ stableFor: 0 })).not.toThrow()
  })
})

test.each([
  ['an unknown kind', { 'books/secert/a': [] }, `the API has no kind "secert". Did you mean 'books/secret/a'?`],
  ['no kind', { a: [] }, '"a" has no kind'],
  [
    'keys on a kind without keys',
    { 'sa/a': ['x'] },
    'only a Secret or a ConfigMap has keys; write [] for a ServiceAccount',
  ],
  [
    'a namespace on a cluster-scoped kind',
    { 'books/storageclass/a': [] },
    'a StorageClass has no namespace; write storageclass/a',
  ],
  ['values on a kind without keys', { 'sa/a': { x: 'y' } }, 'only a Secret or a ConfigMap has keys'],
  ['a kind without placeholders', { 'service/a': [] }, 'your manifests do not define this Service'],
  ['a second entry for one object', { 'secret/a': [], 'default/secrets/a': [] }, '"secret/a" names the same object'],
  ['a name that the API refuses', { 'secret/My_Login': [] }, 'is not a valid name'],
])('an entry with %s is an error with its path', (_, provided: ProvidedObjects, message) => {
  const path = ['provided', Object.keys(provided).at(-1)]
  expect(() => setUp(undefined, provided)).toThrow(
    expect.objectContaining({ name: 'InvalidOptionsError', path, message: expect.stringContaining(message) }),
  )
})

test.each([
  ['Secret/default/a', deployment(secretKey('a', 'x'))],
  ['ConfigMap/default/a', deployment(volume('configMap: { name: a }'))],
  ['ServiceAccount/default/a', deployment({ spec: 'serviceAccountName: a' })],
  ['PersistentVolumeClaim/default/a', deployment(volume('persistentVolumeClaim: { claimName: a }'))],
  [
    'StorageClass/a',
    deployment(volume('persistentVolumeClaim: { claimName: b }')) +
      object('v1', 'PersistentVolumeClaim', 'name: b', claimSpec('a')),
  ],
  ['Namespace/a', [1, 2, 3, 4, 5, 6].map((i) => object('v1', 'ConfigMap', `name: c${i}, namespace: a`)).join('')],
  [
    'PriorityClass/a',
    object('v1', 'Pod', 'name: b', 'spec: { priorityClassName: a, containers: [{ name: a, image: a }] }'),
  ],
])('a test that fails for lack of %s names it, and provided, in its first five lines', (id, manifests) => {
  const start = formatDiagnostics(runUntilReady({ manifests })).split('\n').slice(0, 5).join('\n')
  expect(start).toMatch(new RegExp(`^FAIL[^]*${id} is missing.*\\n.*\`provided\``))
})

test('a failure gives the line of a missing object, and only the other missing objects are warnings, with their lines', () => {
  const verdict = runUntilReady({ manifests: deployment(secretKey('a', 'x')) + cronJob(secretKey('b', 'x')) })
  expect(verdict.failures[0]?.details[0]).toMatch(/^manifest:2:\d+: .*Secret\/default\/a is missing/)
  expect(verdict.warnings.map(({ message }) => message)).toEqual([
    expect.stringMatching(/^manifest:4:\d+: CronJob\/default\/app needs the Secret default\/b,/),
  ])
})

test('a test and a cluster without a test warn alike of a missing object and of an application that was not rendered', () => {
  const application = object(
    'argoproj.io/v1alpha1',
    'Application',
    'name: shop, annotations: { orrery.dev/not-rendered: it is remote }',
  )
  const { warnings, cluster } = runUntilReady({ manifests: application + cronJob(secretKey('a', 'x')) })
  const messages = [
    expect.stringMatching(/^manifest:4:\d+: .* needs the Secret default\/a, but it never existed/),
    'Application/default/shop was not rendered: it is remote',
  ]
  for (const list of [warnings, listMissingObjectWarnings(cluster)])
    expect(
      list
        .map(({ message }) => message)
        .sort()
        .reverse(),
    ).toEqual(messages)
})

test('an object that the API server has rejected is not also reported as missing', () => {
  const secret = object('v1', 'Secret', 'name: login', "data: { url: '!' }")
  const manifests = deployment(secretKey('login', 'url')) + secret
  const verdict = runScenario(scenario('test', { nodes: 1, provided: {}, manifests }, (s) => s.waitForReady()))
  const report = JSON.stringify(verdict.failures) + formatDiagnostics(verdict)
  expect(report).toContain('illegal base64 data')
  expect(report).not.toMatch(/is missing|never existed|`provided`/)
})
