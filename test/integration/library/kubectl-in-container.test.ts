/** Runs kubectl in the containers of pods. */
import { beforeAll, expect, test } from 'vitest'
import { listChanges } from '#runtime/inspection/changes/changes'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { ClusterTimeline } from '#runtime/inspection/recording/timeline'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import { pod, web } from '#test/support/fixtures/manifest-check'

const RBAC = 'rbac.authorization.k8s.io'
const EDITOR = {
  apiVersion: `${RBAC}/v1`,
  kind: 'RoleBinding',
  metadata: { name: 'editor' },
  roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: 'edit' },
  subjects: [{ kind: 'ServiceAccount', name: 'default', namespace: 'default' }],
}
const SCALE_DOWN = 'kubectl scale deployment/web --replicas=0'
const AWAIT_SIGNAL = 'kubectl wait deployment/web --for=jsonpath={.spec.paused}=true --timeout=1h'

let base: Cluster
beforeAll(() => {
  base = createCluster({ nodes: 1 })
  base.apply([EDITOR, web({ replicas: 1 }), pod('client', {}, { image: 'example.com/tools' })])
  base.waitForReady()
})

const exec = (cluster: Cluster, script: string) => cluster.exec('pod/client', ['sh', '-c', script])
const getReplicas = (cluster: Cluster) => cluster.deployment('web').object?.spec.replicas
const listCommands = ({ system }: Cluster) =>
  [...system.internals.actors.keys()].filter((each) => each.endsWith('/kubectl'))

function startScript(script: string, cluster = base.fork()): Cluster {
  const container = { image: 'bitnami/kubectl', command: ['sh', '-c', script] }
  cluster.apply(pod('script', { restartPolicy: 'Never' }, container))
  cluster.runUntil(() => !['Pending', undefined].includes(cluster.pod('script').object?.status?.phase))
  return cluster
}

test('a command has its effect, and is attributed to its pod', () => {
  const cluster = base.fork()
  const timeline = new ClusterTimeline(cluster)
  const trace = recordTrace(cluster, () => startScript(SCALE_DOWN, cluster).run('5s'))
  expect(getReplicas(cluster)).toBe(0)
  expect(cluster.logs('pod/script')).toContain('deployment.apps/web scaled')
  expect(cluster.assumptions.filter(({ object }) => object === 'Pod/default/script')).toEqual([])
  expect(timeline.entries.find(({ text }) => text === SCALE_DOWN)?.source).toBe('Pod default/script')
  expect(trace.markers.filter(({ text }) => text === SCALE_DOWN)).toEqual([])
  const changes = listChanges(trace)
  const write = changes.find(({ key, topic }) => key === 'deployments.apps/default/web' && topic === 'spec')
  expect(changes[write?.cause ?? -1]?.sentence).toMatch(/ of Pod default\/script ran kubectl scale deployment\/web/)
})

test("the error of a command is the cause of its container's exit", () => {
  const cluster = base.fork()
  const script = 'kubectl get deploy/web && kubectl wait job/nope --for=condition=complete'
  const changes = listChanges(recordTrace(cluster, () => startScript(script, cluster).run('5s')))
  const exit = changes.find(({ topic }) => topic === 'exit')
  expect(changes[exit?.cause ?? -1]?.reason).toBe('Error from server (NotFound): jobs.batch "nope" not found')
  expect(changes.filter(({ sentence }) => sentence.startsWith('kubectl failed in container'))).toHaveLength(1)
})

const MANIFEST = `'{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"}}'`

test.each([
  ['echo "<$(kubectl get deploy web -o name)>"', 0, '<deployment.apps/web>\n'],
  ['kubectl get pods -o name | grep client', 0, 'pod/client\n'],
  [`echo ${MANIFEST} | kubectl create -f -`, 0, 'configmap/a created\n'],
  [`mkdir /tmp/m; cd /tmp; echo ${MANIFEST} > m/a.json; kubectl create -f m`, 0, 'configmap/a created\n'],
  ['N=; kubectl scale deploy/web --replicas=$N', 1, ''],
  ['kubectl create -f /tmp/missing.yaml 2>&1', 1, 'error: the path "/tmp/missing.yaml" does not exist\n'],
  ['kubectl delete cm/a 2>&1', 1, 'Error from server (NotFound): configmaps "a" not found\n'],
  [`${SCALE_DOWN} --as=admin 2>&1`, 1, 'cannot impersonate resource "users"'],
  [`${SCALE_DOWN} --as=system:serviceaccount:default:other 2>&1`, 1, 'default:other" cannot get resource'],
  ['echo hello | kubectl exec -i client -- cat', 0, 'hello\n'],
  [`timeout 5 ${AWAIT_SIGNAL}`, 143, ''],
])('%s exits with %i', (script, exitCode, stdout) => {
  const cluster = base.fork()
  expect(exec(cluster, script)).toMatchObject({ exitCode, stdout: expect.stringContaining(stdout) })
  cluster.run('1s')
  expect(listCommands(cluster)).toEqual([])
})

test.each([
  'kubectl port-forward pod/client 80',
  'kubectl get pods -w',
  'kubectl apply -k /tmp',
  'kubectl config set-context --current -n a',
  'kubectl create -f /app/a.yaml',
  `KUBECONFIG=/a ${SCALE_DOWN}`,
])('%s is an unknown program', (script) => expect(() => exec(base.fork(), script)).toThrow('not simulated: kubectl'))

test('a deletion succeeds without the permission to wait for it', () => {
  const cluster = base.fork()
  cluster.kubectl('delete rolebinding editor')
  cluster.kubectl('create role deleter --verb=delete --resource=deployments')
  cluster.kubectl('create rolebinding deleter --role=deleter --serviceaccount=default:default')
  expect(exec(cluster, 'kubectl delete deployment/web')).toEqual({
    exitCode: 0,
    stdout: 'deployment.apps "web" deleted\n',
    stderr: '',
  })
})

test('a silent loop is not skipped as idle', () => {
  const cluster = startScript(`until kubectl delete cm/go >/dev/null 2>&1; do sleep 60; done; ${SCALE_DOWN}`)
  cluster.run('20m')
  expect(getReplicas(cluster)).toBe(1)
  cluster.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'go' } })
  cluster.run('61s')
  expect(getReplicas(cluster)).toBe(0)
})

test.each<[string, (cluster: Cluster) => unknown]>([
  ['SIGTERM', (cluster) => cluster.kubectl.delete('pod/script', { wait: false })],
  ['a crash', (cluster) => cluster.faults.inject({ kind: 'crash', pods: 'pod/script' })],
])('%s ends a running command', (_, kill) => {
  const cluster = startScript(AWAIT_SIGNAL)
  expect(listCommands(cluster)).toHaveLength(1)
  kill(cluster)
  cluster.run('3s')
  expect(listCommands(cluster)).toEqual([])
})

const PARTITIONS = [
  ['pod', { kind: 'partition', pods: 'pod/script' }],
  ['node', { kind: 'partition', from: 'node-1', to: 'cp-1' }],
] as const

test.each(PARTITIONS)('a partition of the %s keeps a command from starting', (_, fault) => {
  const cluster = startScript(`sleep 10; ${SCALE_DOWN}`)
  cluster.faults.inject({ ...fault, duration: '100s' })
  cluster.run('2m')
  expect(getReplicas(cluster)).toBe(1)
  expect(cluster.logs('pod/script')).toMatch(/Unable to connect|was refused/)
})

test.each(PARTITIONS)('a partition of the %s keeps a result from arriving', (_, fault) => {
  const cluster = startScript(`${AWAIT_SIGNAL} && echo arrived`)
  cluster.faults.inject({ ...fault, duration: '10s' })
  cluster.kubectl('rollout pause deployment/web')
  cluster.run('9s')
  expect(cluster.logs('pod/script')).toBe('')
  cluster.run('20s')
  expect(cluster.logs('pod/script')).toContain('arrived')
})
