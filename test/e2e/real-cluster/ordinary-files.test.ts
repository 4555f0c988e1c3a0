/** Where the API server decides, `apply` and the simulated kubectl do with a file what the real programs do. */
import { execFileSync } from 'node:child_process'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { findOnPath } from '#test/support/find-on-path'
import { skipOnWindows, skipUnlessInstalled } from '#test/support/prerequisites'
import { explainMissing } from '#test/support/real-kubernetes'
import { RELEASE, startControlPlane } from './control-plane.ts'

const isInstalled =
  explainMissing(RELEASE, ['kube-apiserver', 'kube-controller-manager']) === undefined &&
  findOnPath('kubectl') !== undefined

let plane: Awaited<ReturnType<typeof startControlPlane>> | undefined

beforeAll(async () => {
  if (isInstalled) plane = await startControlPlane()
}, 240_000)
beforeEach((context) => {
  skipOnWindows('Unix sockets')
  skipUnlessInstalled(context, `kubectl, etcd or $ORRERY_KUBERNETES_DIR/${RELEASE}/bin/kube-apiserver`, isInstalled)
})
afterAll(() => plane?.stop())

const runReal = (line: string, input = ''): string =>
  execFileSync('kubectl', [`--kubeconfig=${plane?.kubeconfig}`, '--cache-dir=', ...line.split(' ')], {
    input,
    encoding: 'utf8',
    stdio: 'pipe',
  })

const WAYS: Record<string, (cluster: Cluster, stdin: string) => unknown> = {
  apply: (cluster, text) => cluster.apply(text),
  'kubectl apply': (cluster, stdin) => cluster.kubectl('apply -f -', { stdin }),
  'kubectl create': (cluster, stdin) => cluster.kubectl('create -f -', { stdin }),
}

/** Creates the objects in each way, and compares what `query` prints with the real cluster's answer. */
function expectSameObjects(text: string, query: string, part: string): void {
  for (const verb of ['create', 'apply']) {
    runReal(`${verb} -f -`, text)
    expect(runReal(query)).toContain(part)
    if (verb === 'create') runReal('delete -f -', text)
  }
  const expected = runReal(query)
  runReal('delete -f -', text)
  for (const [way, create] of Object.entries(WAYS)) {
    const cluster = createCluster({ nodes: 0 })
    create(cluster, text)
    expect(cluster.kubectl(query), way).toBe(expected)
  }
}

test.each(['-o yaml', '-o json --show-managed-fields'])('the output of kubectl get %s can be applied', (flags) => {
  runReal('create deployment web --image=nginx --replicas=0')
  runReal('create configmap web --from-literal=commit=1234e567 --from-literal=debug=on')
  runReal('create service clusterip web --clusterip=None --tcp=80')
  const names = 'deployment/web configmap/web service/web'
  const text = runReal(`get ${names} ${flags}`)
  expect(text).toContain('resourceVersion')
  runReal(`delete ${names}`)
  expectSameObjects(text, `get ${names} -o jsonpath={.items[*].spec}{.items[*].data}`, '"commit":"1234e567"')
})

test('a list as the API server writes it can be applied', () => {
  runReal('create configmap listed --from-literal=a=b')
  const text = runReal('get --raw /api/v1/namespaces/default/configmaps?fieldSelector=metadata.name=listed')
  runReal('delete configmap listed')
  expectSameObjects(text, 'get configmap listed -o jsonpath={.data}', '{"a":"b"}')
})

test.each([
  ['YAML', 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: twice}\ndata: {x: x}\ndata:\n  a: first\n  a: last\n'],
  ['JSON', '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"twice"},"data":{"a":"first","a":"last"}}'],
])('the last value of a repeated key in %s counts', (_, text) => {
  expectSameObjects(text, 'get configmap twice -o jsonpath={.data}', '{"a":"last"}')
})

const toConfigMap = (name: string, data = '{a: b}'): string =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}, labels: {form: any}}\ndata: ${data}\n`
const toJson = (name: string): string =>
  JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, labels: { form: 'any' } }, data: { name } })
const ALIASES = Array.from({ length: 150 }, (_, i) => `k${i}: *a`).join(', ')

test.each([
  ['several JSON objects', `${toJson('a')}\n${toJson('b')}`, '{"name":"a"} {"name":"b"}'],
  ['a byte order mark after ---', `${toConfigMap('a')}---\n\ufeff${toConfigMap('b')}`, '{"a":"b"} {"a":"b"}'],
  ['carriage returns', toConfigMap('a').replaceAll('\n', '\r'), '{"a":"b"}'],
  ['a commit hash and binary text', toConfigMap('a', '{a: 1234e567, b: !!binary aGk=}'), '"1234e567","b":"hi"'],
  ['150 uses of one anchor', toConfigMap('a', `{a: &a b, ${ALIASES}}`), '"k149":"b"'],
])('a file with %s can be applied', (_, text, part) => {
  expectSameObjects(text, 'get configmaps -l form=any -o jsonpath={.items[*].data}', part)
})

test('a container and a probe can merge another, and a mode can be written as in Go', () => {
  const text = `apiVersion: apps/v1
kind: Deployment
metadata: { name: merged }
spec:
  replicas: 0
  selector: { matchLabels: &labels { app: merged } }
  template:
    metadata: { labels: *labels }
    spec:
      containers:
        - &web
          name: web
          image: nginx
          livenessProbe: &probe { exec: { command: [wget, -O, -, localhost] }, periodSeconds: 5 }
          readinessProbe: { <<: *probe, periodSeconds: 1 }
        - { <<: *web, name: worker }
      volumes: [{ name: tls, secret: { secretName: tls, defaultMode: 0o644 } }]
`
  expectSameObjects(text, 'get deployment merged -o jsonpath={.spec}', '"name":"worker"')
})

test.each([
  ['apply', '"limits":{"memory":"1Gi"}'],
  ['create', '"limits":{"cpu":"0","memory":"1Gi"}'],
])('kubectl %s decides what a field without a value means', (verb, limits) => {
  const stdin = `apiVersion: apps/v1
kind: Deployment
metadata: { name: empty }
spec:
  replicas: 0
  selector: { matchLabels: { app: empty } }
  template:
    metadata: { labels: { app: empty, version: null } }
    spec:
      containers: [{ name: web, image: nginx, resources: { limits: { cpu: null, memory: 1Gi } } }]
`
  const query = 'get deployment empty -o jsonpath={.spec.template.metadata.labels}{.spec.template.spec}'
  runReal(`${verb} -f -`, stdin)
  const expected = runReal(query)
  runReal('delete -f -', stdin)
  expect(expected).toContain(limits)
  const cluster = createCluster({ nodes: 0 })
  cluster.kubectl(`${verb} -f -`, { stdin })
  expect(cluster.kubectl(query)).toBe(expected)
})
