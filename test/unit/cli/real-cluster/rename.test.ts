import { expect, test } from 'vitest'
import { renameInComparison, renameInText, renameInValue, restoreDefault } from '#cli/real-cluster/rename'
import { renameInYaml } from '#cli/real-cluster/rename-yaml'

const NS = 'orrery-0123456789'
const NAME_LABEL = 'kubernetes.io/metadata.name'

// Each case is the expected result, from which the input is restored.
test.each([
  `db-0.db.${NS}.svc.cluster.local`,
  `$(NAME).${NS}.svc:80`,
  `http://web.${NS}/default`,
  `postgres://a:b@db.${NS}:5432/default`,
  `--peer=web.${NS}:80`,
  `system:serviceaccount:${NS}:default`,
  `my-kubernetes.${NS}.svc`,
  'https://kubernetes.default.svc.cluster.local',
  'kubernetes.default:443',
  'nginx.conf.default',
  'http://web/a.default',
  'http://a.default.example.com',
  '{timeout.default:30}',
  'config.default.svc_name',
  'namespace: default',
])('text: %s', (text) => expect(renameInText(restoreDefault(text, NS), NS)).toBe(text))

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
])('object %#', ({ value }) => {
  const written = JSON.parse(restoreDefault(JSON.stringify(value), NS))
  expect(renameInValue(written, NS)).toEqual(value)
})

test('a comparison is renamed only for a namespace', () => {
  expect(renameInComparison('metadata.namespace=default,metadata.name=default', NS)).toBe(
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
])('YAML keeps all other bytes: %j', (text, expected) => expect(renameInYaml(text, NS)).toBe(expected))

test('a token is not restored, because it is signed', () => {
  const token = `header.${btoa(`{"namespace":"${NS}"}`)}.signature`
  expect(restoreDefault(token, NS)).toBe(token)
})
