/** The commands that follow or attach, and the namespace that outlives a command. */

import { expect, test } from 'vitest'
import { replayRecording } from '#runtime/actor-system/replay/record'
import { LiveSession } from '#runtime/cluster/control/live-session'
import { createCluster } from '#runtime/cluster/create'

const base = createCluster({ nodes: 1 })

function startPod(script: string, restart = 'Always') {
  const cluster = base.fork()
  cluster.kubectl(['run', 'a', '--image=busybox', `--restart=${restart}`, '--', 'sh', '-c', script])
  cluster.kubectl('wait pod/a --for=condition=Ready')
  return cluster
}

test.each([
  ['its container ends', 'echo 1; sleep 20; echo 2', 'Always', /^$/, 20],
  ['a silent Job ends', 'echo 1; sleep 120; echo 2', 'Never', /^$/, 120],
  ['the cluster is quiet', 'echo 1; sleep 50; echo 2; sleep 999', 'Always', /nothing has changed for 1m30s/, 140],
  ['it reaches its limit', 'for i in 1 2 3; do echo $i; sleep 80; done', 'Always', /limit of 2m30s/, 150],
])('logs -f returns when %s', (_, script, restart, stderr, seconds) => {
  const cluster = startPod(script, restart)
  const startMs = cluster.now
  expect(cluster.kubectl.attempt('logs -f a', { within: '150s' })).toMatchObject({
    exitCode: 0,
    stdout: '1\n2\n',
    stderr: expect.stringMatching(stderr),
  })
  expect((cluster.now - startMs) / 1_000).toBeCloseTo(seconds, -1)
})

test('logs -f prints the last words of a deleted pod', () => {
  const { kubectl } = startPod('trap "sleep 3; echo bye; exit" TERM; while true; do sleep 1; done')
  kubectl('delete pod a --wait=false')
  expect(kubectl('logs -f a')).toBe('bye\n')
})

test('get -w prints the changes of its object until the cluster is quiet', () => {
  const { kubectl } = startPod('sleep 120', 'Never')
  // The end of this pod keeps the cluster from being quiet.
  kubectl('run b --image=busybox --restart=Never -- sleep 60')
  expect(kubectl('get pod a -w')).toMatch(/^NAME .*\na +1\/1 +Running .*\n(a +0\/1 +Completed .*\n)+$/)
  expect(kubectl('get pods --watch-only', { within: '5s' })).toBe('')
})

test('get -w fails if it may list but not watch', () => {
  const { kubectl } = base.fork()
  kubectl('create role a --verb=list --resource=pods')
  kubectl('create rolebinding a --role=a --user=ada')
  expect(kubectl.attempt('get pods -w --as=ada').reason).toBe('Forbidden')
})

test.each([
  ['--restart=Never -- cat', 'a\nb', 'a\nb', 0],
  ['-t --restart=Never', 'echo a\nexit 3\n', 'a\n', 3],
  ['-- sh', 'sleep 90; echo a; exit 3', 'a\n', 0],
  ['-t -- echo a', '', 'a\n', 0],
  ['--restart=Never -- sh', '', '', 0],
])('run -i %s reads %j', (rest, stdin, stdout, exitCode) => {
  const cluster = base.fork()
  expect(cluster.kubectl.attempt(`run a -iq --rm --image=busybox ${rest}`, { stdin })).toMatchObject({
    stdout,
    exitCode,
    warnings: [],
  })
  expect(cluster.exists('pods', 'a')).toBe(false)
  expect(cluster.assumptions).toEqual(base.assumptions)
})

test('the shell of run -it keeps running after its restart', () => {
  const cluster = base.fork()
  cluster.kubectl('run a -it --image=busybox -- sh')
  cluster.run('60s')
  expect(cluster.kubectl('get pod a')).toMatch(/Running +1 /)
})

test('run -i refuses input for a program that is not simulated', () =>
  expect(() => base.fork().kubectl('run a -i --image=example.com/tool', { stdin: 'a' })).toThrow('not simulated'))

test('the namespace of the context survives forks, rewinds and replays', () => {
  const cluster = startPod('echo 1; sleep 999')
  const getNamespace = ({ kubectl }: typeof base) => kubectl('get sa default -o jsonpath={.metadata.namespace}')
  for (const namespace of ['kube-system', 'kube-public']) {
    cluster.kubectl(`config set-context --current --namespace=${namespace}`)
    cluster.run('10s')
  }
  const replayed = cluster.history.rewindToStart()
  replayRecording(replayed.system, cluster.history.recording)
  const clusters = [base.fork(), cluster.rewind('-15s'), cluster.fork(), replayed]
  expect(clusters.map(getNamespace)).toEqual(['default', 'kube-system', 'kube-public', 'kube-public'])
  expect(() => cluster.kubectl.label('pod/a', { a: 'b' })).toThrow('not found')
  expect(cluster.kubectl.label('pod/a', { a: 'b' }, { namespace: 'default' }).exitCode).toBe(0)
  expect(cluster.logs('a', { namespace: 'default' })).toBe('1\n')
})

test('the advice for port-forward works', () => {
  const cluster = base.fork()
  cluster.kubectl('run web --image=nginx:1.27 --port=80 --expose')
  cluster.run('20s')
  expect(cluster.request('http://web.default:80/').status).toBe(200)
})

test('a replace whose response was lost succeeds when it is retried', () => {
  const { kubectl, faults } = base.fork()
  kubectl('create configmap a --from-literal=a=b')
  faults.inject({ kind: 'lose-response', verb: 'update', resource: 'configmaps', name: 'a', times: 1 })
  const stdin = '{ apiVersion: v1, kind: ConfigMap, metadata: { name: a } }'
  expect(kubectl.runner.retrier.throughEveryOutage(() => kubectl('replace -f -', { stdin }))).toBe(
    'configmap/a replaced\n',
  )
  expect(faults.list()[0]?.injected).toBe(1)
})

test("the inspector's command line follows, in the namespace of the context", () => {
  const cluster = base.fork()
  const session = new LiveSession(cluster, () => undefined)
  for (const line of ['config set-context --current -n kube-public', 'get sa -w -o jsonpath={.metadata.namespace}']) {
    session.execute({ type: 'kubectl', line })
    cluster.run('2s')
  }
  session.takeChunk()
  expect(session.terminal[1]?.stdout).toBe('kube-public')
  expect(session.terminal[1]?.exitCode).toBeUndefined()
})

test('the status reports of nodes do not keep a watch open', () => {
  const cluster = createCluster({ nodes: 4 })
  cluster.run('4m')
  const startMs = cluster.now
  cluster.kubectl('get pods -w')
  expect((cluster.now - startMs) / 1_000).toBeCloseTo(90, 0)
})
