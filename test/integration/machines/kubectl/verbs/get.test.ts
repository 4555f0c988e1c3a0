import { expect, test } from 'vitest'
import { toJsonInteger } from '#base/encoding/int64'
import { formatObject } from '#machines/kubectl/formats'
import { createCluster } from '#runtime/cluster/create'

const cluster = createCluster({ nodes: 1 })
cluster.apply(`
apiVersion: v1
kind: ConfigMap
metadata: { name: a, labels: { app: web, example.com/tier: db } }
data: { size: 1Gi }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: b, labels: { app: web } }
data: { size: 5Mi }
---
apiVersion: autoscaling/v1
kind: HorizontalPodAutoscaler
metadata: { name: web }
spec: { maxReplicas: 3, scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web } }
`)
const { kubectl } = cluster

test.each([
  ['get cm a', 'NAME   DATA   AGE\na      1      0s\n'],
  ['get cm,pods -l app --no-headers', 'configmap/a   1     0s\nconfigmap/b   1     0s\n'],
  [
    'get cm -A -l example.com/tier -L example.com/tier --show-labels',
    'NAMESPACE   NAME   DATA   AGE   TIER   LABELS\ndefault     a      1      0s    db     app=web,example.com/tier=db\n',
  ],
  ['get cm -l app -o name --sort-by=.data.size', 'configmap/b\nconfigmap/a\n'],
  ['get all -o name', 'service/kubernetes\nhorizontalpodautoscaler.autoscaling/web\n'],
  ['get cm/a -o jsonpath={.kind}', 'ConfigMap'],
  ['get cm a b -o jsonpath={.kind}:{.items[*].data.size}', 'List:1Gi 5Mi'],
  [`get cm a b -o jsonpath='{range .items[*]}{.data}{"\\n"}{end}'`, '{"size":"1Gi"}\n{"size":"5Mi"}\n'],
  [
    'get cm a -o custom-columns=N:metadata.name,D:.data,X:.x',
    'N     D               X\na     map[size:1Gi]   <none>\n',
  ],
  ['get hpa web -o jsonpath={.apiVersion}', 'autoscaling/v2'],
  ['get cm none --ignore-not-found -o json', ''],
])('%s', (line, stdout) => expect(kubectl(line).replace(/\ds/g, '0s')).toBe(stdout))

test.each([
  ['get pods', 0, 'No resources found in default namespace.'],
  ['get pv', 0, 'No resources found\n'],
  ['get cm a none', 1, 'configmaps "none" not found'],
  ['get cm -o custom-columns=NAME', 1, 'unexpected custom-columns spec: NAME'],
  ['get cm --sort-by=.x', 1, "couldn't find any field"],
  ['get cm -o jsonpath={.items', 1, 'unclosed action'],
  ['get cm -o jsonpath={.items[9]}', 1, 'out of bounds'],
])('%s exits with %i', (line, exitCode, text) =>
  expect(kubectl.attempt(line)).toMatchObject({ exitCode, stderr: expect.stringContaining(text) }),
)

test('sorts, quotes and folds as kubectl does, and hides managedFields', () => {
  const long = `${'word '.repeat(17)}end`
  const object = { metadata: { name: '<a>', managedFields: [] }, list: ['', 'yes', '1', 'a: b', 'x\ny\n'], long }
  expect(formatObject('yaml', object)).toBe(
    `list:\n- ""\n- "yes"\n- "1"\n- 'a: b'\n- |\n  x\n  y\nlong:${' word'.repeat(16)}\n  word end\nmetadata:\n  name: <a>\n`,
  )
  expect(formatObject('json', { metadata: object.metadata, kind: 'A' })).toBe(
    '{\n    "kind": "A",\n    "metadata": {\n        "name": "\\u003ca\\u003e"\n    }\n}\n',
  )
})

test('-A adds no NAMESPACE column for a cluster-scoped resource', () => {
  expect(kubectl('get nodes -A')).toMatch(/^NAME +STATUS /)
})

test('--sort-by compares a quantity with other text as text', () => {
  const fork = cluster.fork()
  fork.kubectl('annotate cm a size=large')
  fork.kubectl('annotate cm b size=5Mi')
  expect(fork.kubectl('get cm a b -o name --sort-by=.metadata.annotations.size')).toBe('configmap/b\nconfigmap/a\n')
})

test.each([
  '{{.kind',
  '{{end}}',
  '{{if .kind}}',
  '{{}}',
  '{{(.kind}}',
  '{{.kind)}}',
  '{{$a}}',
  '{{$a = 1}}',
  '{{.kind.a}}',
  '{{.kind 1}}',
  '{{.data.a-b}}',
  '{{html .kind}}',
  '{{if .absent}}{{b64dec .kind}}{{end}}',
  '{{eq .kind 1}}',
  '{{index .data 0}}',
  '{{printf "%x" 1}}',
  '{{printf "%s"}}',
  '{{printf "" 1}}',
  '{{base64decode "?"}}',
  '{{range .kind}}{{end}}',
])('the Go template %s is refused', (template) => {
  expect(() => kubectl.attempt(['get', 'cm/a', '--template', template])).toThrow('invalid or not simulated')
})

test('a URL is refused, and not taken for a missing file', () => {
  expect(() => kubectl.attempt('get -f https://example.com/a.yaml')).toThrow('download the file')
})

test('a Go template prints only the digits of a large integer', () => {
  const size = toJsonInteger(2n ** 53n + 1n)
  expect(formatObject('go-template={{.size}} {{.}}', { size })).toBe('9007199254740993 map[size:9007199254740993]')
})
