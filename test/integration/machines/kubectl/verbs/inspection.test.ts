import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'

const cluster = createCluster({ nodes: 1, metricsServer: true })
cluster.apply(`
apiVersion: v1
kind: Pod
metadata: { name: two, labels: { app: two } }
spec:
  containers:
    - { name: a, image: busybox, command: [sh, -c, 'echo 1; sleep 50; echo 2; sleep 9999'] }
    - { name: b, image: busybox, command: [sh, -c, 'echo b; sleep 9999'] }
---
apiVersion: v1
kind: Secret
metadata: { name: db }
stringData: { password: hunter2 }
`)
cluster.run('70s')
const { kubectl } = cluster

test.each([
  ['logs two', /^1\n2\n$/],
  ['logs two --tail=1 --timestamps', /^2026-\S+Z 2\n$/],
  ['logs two --since=40s', /^2\n$/],
  ['logs -l app=two --all-containers --prefix --tail=1', /^\[pod\/two\/a\] 2\n\[pod\/two\/b\] b\n$/],
  ['exec -it pod/two -c b -- hostname', /^two\n$/],
  ['events --for pod/two', /^LAST SEEN .*\n\d+s +Normal +Scheduled +Pod\/two /],
  ['events --types=Warning --for pod/two', /^$/],
  ['describe pod two', /^Name: +two\n.*Conditions:\n.* Ready +True.*Events:\n.* Scheduled /s],
  ['top pod --containers', /^POD +NAME +CPU\(cores\) .*\ntwo +a +\d+m +\d+Mi +\ntwo +b /],
  ['top node node-1 --no-headers', /^node-1 +\d+m +\d+% +\d+Mi +\d+% +\n$/],
  ['auth can-i get pods --subresource=log', /^yes\n$/],
  ['get events.events.k8s.io -o jsonpath={.items[0].apiVersion}', /^events.k8s.io\/v1$/],
])('%s', (line, stdout) => expect(kubectl(line)).toMatch(stdout))

test('describe shows only the sizes of the values of a Secret', () => {
  const text = kubectl('describe secret db')
  expect(text).toContain('password:  7 bytes')
  expect(text).not.toMatch(/hunter2|aHVudGVyMg/)
})

test('exec passes on the input, the output and the exit code', () => {
  const result = kubectl.attempt("exec -i two -c a -- sh -c 'cat; echo no >&2; exit 3'", { stdin: 'in\n' })
  expect(result).toMatchObject({ exitCode: 3, stdout: 'in\n', stderr: 'no\ncommand terminated with exit code 3\n' })
  expect(cluster.exec('two', 'echo no >&2; exit 3')).toEqual({ exitCode: 3, stdout: '', stderr: 'no\n' })
})

test('exec has no result for a program that is not simulated', () =>
  expect(() => kubectl.attempt('exec two -- awk -f x.awk')).toThrow(/not simulated/))

test('auth can-i exits with 1 for no', () => {
  expect(kubectl.attempt('auth can-i list pods --as=ada')).toMatchObject({ exitCode: 1, stdout: 'no\n' })
  expect(kubectl.attempt('auth can-i list pods --as=ada -q')).toMatchObject({ exitCode: 1, stdout: '' })
})

test.each([
  ['b', 'b\n'],
  ['missing', '1\n2\n'],
])('logs uses the annotated default container only if it exists: %s', (name, log) => {
  const fork = cluster.fork()
  fork.kubectl(`annotate pod two kubectl.kubernetes.io/default-container=${name}`)
  expect(fork.kubectl('logs two')).toBe(log)
})

test('describe shows the endpoints of a Service', () => {
  const fork = cluster.fork()
  fork.kubectl('expose pod two --port=80')
  fork.run('5s')
  const ip = fork.kubectl('get pod two -o jsonpath={.status.podIP}')
  expect(fork.kubectl('describe service two')).toMatch(new RegExp(`\nEndpoints: +${ip}:80\n`))
})

test('describe warns about what it leaves out', () => {
  const { attempt } = cluster.fork().kubectl
  expect(attempt('describe pod two').warnings).toEqual([])
  expect(attempt('describe clusterrole view')).toMatchObject({
    stdout: expect.stringContaining('Verbs:'),
    warnings: [expect.stringContaining('all fields of this ClusterRole')],
  })
  attempt('create role pods --verb=get --resource=pods')
  attempt('create rolebinding pods --role=pods --user=ada')
  expect(attempt('describe pod two --as=ada')).toMatchObject({
    exitCode: 0,
    warnings: [expect.stringContaining('leaves out events')],
  })
})
