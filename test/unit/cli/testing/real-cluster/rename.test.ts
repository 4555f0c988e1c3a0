import { expect, test } from 'vitest'
import {
  listAmbiguousHosts,
  renameInComparison,
  renameInText,
  renameInValue,
  restoreNamespace,
} from '#cli/testing/real-cluster/rename'
import { renameInYaml } from '#cli/testing/real-cluster/rename-yaml'

const NS = 'orrery-0123456789'
const NAMES = { namespace: NS, alias: 'default' }
const NAME_LABEL = 'kubernetes.io/metadata.name'

// Each case is the expected result, from which the input is restored.
test.each([
  `db-0.db.${NS}.svc.cluster.local`,
  `$(NAME).${NS}.svc:80`,
  `http://web.${NS}/default`,
  `postgres://a:b@db.${NS}:5432/default`,
  `system:serviceaccount:${NS}:default`,
  `my-kubernetes.${NS}.svc`,
  'https://kubernetes.default.svc.cluster.local',
  'kubernetes.default:443',
  `http://web.${NS}:80`,
  `search ${NS}.svc.cluster.local`,
  `10-0-0-1.${NS}.pod.cluster.local`,
  'nslookup kubernetes.default',
  'const server = module.default',
  'nginx.conf.default',
  'http://web/a.default',
  'http://a.default.example.com',
  '{timeout.default:30}',
  'config.default.svc_name',
  'namespace: default',
])('text: %s', (text) => expect(renameInText(restoreNamespace(text, NAMES), NAMES)).toBe(text))

test.each([
  ['--peer=web.default:80', 'web'],
  ['{"peer":"web.default:80"}', 'web'],
  ['web.default:$(WEB_PORT)', 'web'],
  ['DB_HOST="db-0.db.default"', 'db'],
  ['psql --host db.default', 'db'],
  ['wget -qO- web.default/ready', 'web'],
  ['until nc -z db.default 5432', 'db'],
])('%s is not renamed, but may be a host', (text, name) => {
  expect(renameInText(text, NAMES)).toBe(text)
  expect(listAmbiguousHosts(text, 'default')).toEqual([name])
})

test.each<{ value: unknown }>([
  { value: { metadata: { name: 'default', namespace: NS, labels: { namespace: 'default', host: 'a.default.svc' } } } },
  { value: { subjects: [{ name: 'default', namespace: NS }], data: { namespace: 'default' } } },
  { value: { namespaces: [NS, 'other'], matchLabels: { [NAME_LABEL]: NS } } },
  {
    value: [
      { key: NAME_LABEL, values: [NS] },
      { key: 'tier', values: ['default'] },
    ],
  },
  {
    value: [
      { op: 'add', path: '/subjects/0/namespace', value: NS },
      { op: 'add', path: '/data', value: { namespace: 'default' } },
    ],
  },
  {
    value: { kind: 'Secret', data: { host: btoa(`db.${NS}.svc`), binary: btoa('\xff db.default.svc'), invalid: '%' } },
  },
  { value: { data: { url: btoa(`db.${NS}.svc`), HOST: 'db.default', padded: `${btoa('db.default.svc')}\n` } } },
  { value: { env: [{ name: 'DB_HOST', value: 'db.default' }, { name: 'DB', value: `db.${NS}.svc` }, { value: 1 }] } },
  { value: { command: ['nc', 'db.default'], args: [`http://a.${NS}`, 1, null] } },
  {
    value: {
      targetNamespace: NS,
      watchedNamespaces: [NS],
      subnamespace: 'default',
      namespaceClass: 'default',
      myNamespaceClass: 'default',
    },
  },
  { value: { labels: { [NAME_LABEL]: 'other' }, key: NAME_LABEL, operator: 'default' } },
  {
    value: [
      { op: 'add', path: '/namespaces/-', value: NS, from: 'default' },
      { path: '/namespace', value: 'default' },
    ],
  },
  { value: { nested: { op: 'add', path: '/namespace', value: 'default' } } },
  ...['/namespaces/10', '/labels/kubernetes.io~1metadata.name'].map((path) => ({
    value: [{ op: 'add', path, value: NS }],
  })),
  ...[
    'matchLabels',
    'selector',
    'nodeSelector',
    'stringData',
    'annotations',
    'parameters',
    'volumeAttributes',
    'options',
  ].map((map) => ({ value: { spec: { [map]: { namespace: 'default' } } } })),
])('object %#', ({ value }) => {
  const written = JSON.parse(restoreNamespace(JSON.stringify(value), NAMES))
  expect(renameInValue(written, NAMES)).toEqual(value)
})

test('a comparison is renamed only for a namespace', () => {
  expect(renameInComparison('metadata.namespace=default,metadata.name=default', NAMES)).toBe(
    `metadata.namespace=${NS},metadata.name=default`,
  )
})

test.each([
  [
    'mode: 0644 # a\nnamespace: default\non: yes\n---\nn: 12345678901234567890',
    `mode: 0644 # a\nnamespace: "${NS}"\non: yes\n---\nn: 12345678901234567890`,
  ],
  ['a: |\n  b.default.svc\n  namespace: default\nc: 1', `a: "b.${NS}.svc\\nnamespace: default\\n"\nc: 1`],
  ['namespace: &a default\nname: *a', `namespace: &a "${NS}"\nname: "default"`],
  ['name: &a default\nnamespace: *a', `name: &a default\nnamespace: "${NS}"`],
  ['{"namespace":"default"}', `{"namespace":"${NS}"}`],
  ['a: [namespace: default', 'a: [namespace: default'],
  ['a: [{namespace: default}, b.default.svc]', `a: [{namespace: "${NS}"}, "b.${NS}.svc"]`],
  ['metadata: {<<: [{namespace: default}]}', `metadata: {<<: [{namespace: "${NS}"}]}`],
  ['metadata: {<<: &a {name: a}, name: b}', 'metadata: {<<: &a {name: a}, name: b}'],
  ['{"namespace":"default"}{"namespace":"default"}', `{"namespace":"${NS}"}{"namespace":"${NS}"}`],
  ['a: 1\rnamespace: default\r', `a: 1\rnamespace: "${NS}"\r`],
  ['a: 1\na: b\nnamespace: default', `a: 1\na: b\nnamespace: "${NS}"`],
  ...[
    'a: &a b\nc: *a',
    'a: &a [1]\nc: *a',
    'a: *unknown',
    'a: &a 1\nc: *a',
    'a: &a [*a]',
    'a: [b]\na:',
    'a: {b: c}\na:',
    'a: [b]\na: c',
    'metadata: {namespace: 1}',
  ].map((text) => [text, text]),
])('YAML keeps all other bytes: %j', (text, expected) => expect(renameInYaml(text, NAMES)).toBe(expected))

test('a token is not restored, because it is signed', () => {
  const token = `header.${btoa(`{"namespace":"${NS}"}`)}.signature`
  expect(restoreNamespace(token, NAMES)).toBe(token)
})

test.each([
  `{.metadata.namespace}=${NS}`,
  `'{.claimRef.namespace}'=${NS}`,
  `@.metadata.namespace != "${NS}"`,
  'metadata.namespace=default-2',
])('comparison: %s', (text) => {
  expect(renameInComparison(restoreNamespace(text, NAMES), NAMES)).toBe(text)
})

test.each([
  ['metadata: {namespace: shop}', 'An object'],
  ['items: [{kind: Pod, metadata: {name: web, namespace: shop}}]', 'Pod "web"'],
])('%s is refused', (text, subject) => {
  expect(() => renameInYaml(text, NAMES)).toThrow(`${subject} in the namespace "shop" is refused`)
})

test('the name is restored in text and in base64', () => {
  expect(restoreNamespace(`${NS} "${btoa(NS)}" ${btoa(`a.${NS}`)}`, NAMES)).toBe(
    `default "${btoa('default')}" ${btoa('a.default')}`,
  )
})

test('the names that may be hosts are listed', () => {
  const hosts = ['db-0.db.default,peer.default', { text: 'a\\nweb.default/b' }, btoa('cache-1.default'), undefined]
  expect(listAmbiguousHosts(hosts, 'default')).toEqual(['db', 'peer', 'web', 'cache-1'])
  expect(listAmbiguousHosts('kubernetes.default /etc/site.default a.defaults a.default.b', 'default')).toEqual([])
})

test('a document with many aliases is renamed', () => {
  expect(renameInYaml(`a: &a b\nc: [${'*a,'.repeat(200)}]\nnamespace: default`, NAMES)).toContain(NS)
})

test('the cluster option namespace is translated in place of default', () => {
  const names = { namespace: NS, alias: 'shop' }
  const create = (name: string) => ({
    metadata: { name: 'shop', namespace: name },
    subjects: [{ namespace: 'default' }, { namespace: name }],
    args: [`http://api.${name}/shop`, `db.${name}.svc`, 'db.default.svc', `system:serviceaccount:${name}:shop`],
  })
  expect(renameInValue(create('shop'), names)).toEqual(create(NS))
  expect(JSON.parse(restoreNamespace(JSON.stringify(create(NS)), names))).toEqual(create('shop'))
  expect(renameInComparison('metadata.namespace=shop', names)).toBe(`metadata.namespace=${NS}`)
  expect(listAmbiguousHosts('a.shop b.default', 'shop')).toEqual(['a'])
  expect(() => renameInYaml('metadata: { namespace: default }', names)).toThrow('Make the test name "shop"')
})
