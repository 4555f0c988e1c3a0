import { expect, test } from 'vitest'
import { withCustomResources } from '#api/schema/custom-resource'
import { listHookEvents } from '#manifests/hooks'
import { readManifests, readUnvalidatedManifests } from '#manifests/manifests'
import { formatManifestProblem } from '#manifests/problems'
import { profile as v132 } from '#test/support/profile'

const read = (text: string) => readManifests(text, 'a.yaml', v132)
const problems = (text: string): string[] => read(text).problems.map(formatManifestProblem)

const POD = `apiVersion: v1
kind: Pod
metadata:
  name: web
spec:
  containers:
    - name: web
      image: nginx
`

test('reads documents and Lists in order and defaults the namespace', () => {
  const { objects } = read(`${POD}---
# nothing here
---
apiVersion: v1
kind: List
items:
  - { apiVersion: v1, kind: ConfigMap, metadata: { name: a, namespace: shop } }
  - { apiVersion: v1, kind: Namespace, metadata: { name: shop } }
`)
  expect(objects.map(({ resource, object }) => [resource, object.metadata.namespace, object.metadata.name])).toEqual([
    ['pods', 'default', 'web'],
    ['configmaps', 'shop', 'a'],
    ['namespaces', undefined, 'shop'],
  ])
})

test('converts objects to their storage version', () => {
  const event = 'apiVersion: events.k8s.io/v1\nkind: Event\nmetadata: { name: e }\nnote: hello\n'
  expect(read(event).objects).toMatchObject([{ resource: 'events', object: { apiVersion: 'v1', message: 'hello' } }])
})

test('accepts JSON and empty input', () => {
  expect(read(JSON.stringify({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'a' } })).objects).toHaveLength(1)
  expect(read('')).toEqual({ objects: [], problems: [] })
})

test.each([
  ['a YAML syntax error', 'apiVersion: v1\nkind: [Pod\n', /^a\.yaml:\d+:\d+: /],
  ['a non-object document', '- just\n- a list\n', /^a\.yaml:1:1: must be an object with apiVersion/],
  ['no kind', 'apiVersion: v1\nmetadata: {name: a}\n', /^a\.yaml:1:1: kind is missing; for example/],
  ['no apiVersion', 'kind: Pod\n', /^a\.yaml:1:1: apiVersion is missing/],
  [
    'a kind of another group',
    'apiVersion: v1\nkind: Deployment\nmetadata: {name: a}\n',
    /no kind "Deployment" in "v1"; did you mean apiVersion: apps\/v1, kind: Deployment\?/,
  ],
  [
    'a monitoring resource without its group',
    'apiVersion: v1\nkind: ServiceMonitor\nmetadata: {name: a}\n',
    /in "v1"; did you mean the custom resource of the API group monitoring\.coreos\.com\?/,
  ],
  [
    'a Certificate in a built-in group',
    'apiVersion: networking.k8s.io/v1\nkind: Certificate\nmetadata: {name: a}\n',
    /the API group cert-manager\.io\?/,
  ],
  [
    'a removed API version',
    'apiVersion: extensions/v1beta1\nkind: Deployment\nmetadata: {name: a}\n',
    /"extensions\/v1beta1", an API version that Kubernetes 1\.16 removed; did you mean apiVersion: apps\/v1/,
  ],
  [
    'a kind that outlived the rest of its API version',
    'apiVersion: extensions/v1beta1\nkind: Ingress\nmetadata: {name: a}\n',
    /Kubernetes 1\.22 removed/,
  ],
  [
    'an unknown kind without a version',
    'apiVersion: a.b/\nkind: Lamp\nmetadata: {name: a}\n',
    /no kind "Lamp" in "a\.b\/"; a custom resource has an apiVersion such as/,
  ],
  ['no name', 'apiVersion: v1\nkind: Pod\nmetadata:\n  labels: {}\n', /^a\.yaml:4:3: metadata\.name: is missing/],
  [
    'a misspelled field',
    POD.replace('image: nginx', 'imgae: nginx'),
    /^a\.yaml:8:7: spec\.containers\[0\]\.imgae: unknown field; did you mean "image"\?/,
  ],
  ['a field in the wrong case', POD.replace('image: nginx', 'Image: nginx'), /did you mean "image"\?/],
  [
    'an unknown field with no close match',
    POD.replace('image: nginx', 'colour: red'),
    /spec\.containers\[0\]\.colour: unknown field; valid fields include /,
  ],
  [
    'text for a number',
    POD.replace('image: nginx', 'ports: [{ containerPort: "80" }]'),
    /^a\.yaml:8:32: spec\.containers\[0\]\.ports\[0\]\.containerPort: must be an integer, not the string "80"/,
  ],
  [
    'an unquoted number that may be a password',
    POD.replace('image: nginx', 'env: [{ name: PASSWORD, value: 482155 }]'),
    /env\[0\]\.value: must be a string, not a number; put it in quotes/,
  ],
  [
    'an unquoted number for text',
    POD.replace('image: nginx', 'env: [{ name: A, value: 3 }]'),
    /spec\.containers\[0\]\.env\[0\]\.value: must be a string, not the number 3; put it in quotes/,
  ],
  [
    'an invalid quantity',
    POD.replace('image: nginx', 'resources: { limits: { cpu: 1x } }'),
    /^a\.yaml:8:35: spec\.containers\[0\]\.resources\.limits\.cpu: "1x" is not a valid quantity; use for example 100m/,
  ],
  [
    'a map for a list',
    POD.replace('- name: web\n      image: nginx', '  name: web'),
    /spec\.containers: must be an array, not a map/,
  ],
  [
    'a list for a map',
    `${POD.slice(0, POD.indexOf('spec:'))}spec: []\n`,
    /^a\.yaml:5:7: spec: must be an object, not a list/,
  ],
])('%s is reported with file, line, column and field', (_, text, expected) => {
  const messages = problems(text)
  expect(messages).toHaveLength(1)
  expect(messages[0]).toMatch(expected)
})

test('reports every problem and returns no objects from an invalid file', () => {
  const bad = `${POD}---\n${POD.replace('name: web\nspec', 'name: other\nspec').replace('image:', 'imagee:')}---\nkind: Pod\n`
  expect(read(bad).objects).toEqual([])
  expect(problems(bad)).toHaveLength(2)
})

test('a problem inside a list names the item', () => {
  const list =
    'apiVersion: v1\nkind: List\nitems:\n- apiVersion: v1\n  kind: ConfigMap\n  metadata: {name: a}\n  dta: {}\n'
  expect(problems(list)).toEqual([
    'a.yaml:7:3: items[0].dta: unknown field; did you mean "data"? (ConfigMap/default/a)',
  ])
})

test('validates custom resources against their schema', () => {
  const schema = {
    type: 'object',
    properties: { spec: { type: 'object', properties: { lamp: { type: 'string' } } } },
  } as const
  const customResource = {
    group: 'coast.example',
    version: 'v1',
    kind: 'Lighthouse',
    plural: 'lighthouses',
    namespaced: true,
    schema,
  }
  const profile = withCustomResources(v132, [customResource])
  const text = 'apiVersion: coast.example/v1\nkind: Lighthouse\nmetadata: {name: a}\nspec: {lamp: 3}\n'
  expect(readManifests(text, 'a.yaml', profile).problems.map(formatManifestProblem)).toEqual([
    'a.yaml:4:14: spec.lamp: must be a string, not the number 3; put it in quotes (Lighthouse/default/a)',
  ])
  expect(readManifests(text.replace('3', '"3"'), 'a.yaml', profile).objects[0]?.resource).toBe(
    'lighthouses.coast.example',
  )
})

const render = (...texts: string[]) => texts.map((text, i) => `---\n# Source: app/${i}.yaml\n${text}`).join('')

test('a rendered document is parsed once, but resolved for each cluster and namespace', () => {
  const widget = 'apiVersion: example.com/v1\nkind: Widget\nmetadata: {name: a, labels: {a: b}}\n'
  const withWidgets = withCustomResources(v132, [
    { group: 'example.com', version: 'v1', kind: 'Widget', plural: 'widgets', namespaced: true },
  ])
  const [first] = readUnvalidatedManifests(render(widget, POD), v132, 'default')
  const [second] = readUnvalidatedManifests(render(widget, POD.replace('nginx', 'httpd')), withWidgets, 'shop')
  expect(first?.resource).toBe('')
  expect(second).toMatchObject({ resource: 'widgets.example.com', object: { metadata: { namespace: 'shop' } } })
  expect(second?.object.metadata.labels).toBe(first?.object.metadata.labels)
})

test('a rendered text is not split inside a value, and an error names its own template', () => {
  const objects = readUnvalidatedManifests(
    render('kind: A\ntext: |\n  ---\n# Source: other\nmore: 1\n'),
    v132,
    'default',
  )
  expect(objects).toMatchObject([{ object: { text: '---\n', more: 1 } }])
  expect(() => readUnvalidatedManifests(render(POD, 'a: [\n', POD), v132, 'default')).toThrow('app/1.yaml renders')
})

test.each([
  ['PreSync', ['pre-install', 'pre-upgrade']],
  ['Sync', ['post-install', 'post-upgrade']],
  ['PostSync', ['post-install', 'post-upgrade']],
  ['PreDelete', ['pre-delete']],
])("Argo CD's hook %s runs at %j", (phase, events) => {
  const text = POD.replace('metadata:', `metadata:\n  annotations: { argocd.argoproj.io/hook: ${phase} }`)
  expect(read(text).objects.map(listHookEvents)).toEqual([events])
})
