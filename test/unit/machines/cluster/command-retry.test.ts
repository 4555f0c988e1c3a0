import { expect, test } from 'vitest'
import { isAlreadyExists, isNotFound, isUnavailable } from '#client/errors'
import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import type { Fault } from '#faults/kinds'
import { WEB_DEPLOYMENT_YAML } from '#test/unit/cli/helpers'
import { runTest } from '#testing/engine/run'
import { runScenario, scenario } from '#testing/scenario/scenario'

const toConfigMap = (name: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } }) as const
const base = createCluster({ nodes: 2 })
base.apply(WEB_DEPLOYMENT_YAML)
base.apply(toConfigMap('old'))
base.kubectl.setImage('deploy/web', { web: 'nginx:2' })
base.kubectl.rolloutStatus('deploy/web')

const OUTAGE: Fault = { kind: 'power', host: 'cp-1', duration: '40s' }
const loseResponse = (verb: 'create' | 'delete' | 'patch'): Fault => ({
  kind: 'lose-response',
  user: 'kubernetes-admin',
  verb,
  times: 1,
})

function forkWithRandomFault(fault: Fault): Cluster {
  const cluster = base.fork()
  cluster.faults.inject(fault, { owner: 'generated' })
  return cluster
}

const throwsWhen = (predicate: (error: unknown) => boolean) => expect.toSatisfy(predicate)

test.each<[string, (cluster: Cluster) => unknown]>([
  ['scale', (c) => c.kubectl.scale('deploy/web', 3)],
  ['label', (c) => c.kubectl.label('deploy/web', { a: 'b' })],
  ['delete', (c) => c.kubectl.delete('cm/old')],
  ['drain', (c) => c.kubectl.drain('node-1')],
  ['removeNode', (c) => c.removeNode('node-1')],
  ['apply', (c) => c.apply(toConfigMap('new'))],
  ['exec', (c) => c.exec('deploy/web', 'true')],
])("%s outlasts a random outage, but not the script's own", (_name, command) => {
  command(forkWithRandomFault(OUTAGE))
  const cluster = base.fork()
  cluster.faults.inject(OUTAGE)
  expect(() => command(cluster)).toThrow(throwsWhen(isUnavailable))
})

test.each<Fault>([
  OUTAGE,
  { kind: 'crash', process: 'kube-apiserver/cp-1' },
  { kind: 'partition', from: 'workstation', duration: '70s' },
  { kind: 'fail-request', verb: 'patch', resource: 'deployments.apps', code: 503, times: 1 },
])("the script's $kind is not hidden by an unrelated random fault", (fault) => {
  const cluster = forkWithRandomFault({ kind: 'power', host: 'node-1', duration: '1m' })
  cluster.faults.inject(fault)
  expect(() => cluster.kubectl.scale('deploy/web', 3)).toThrow(throwsWhen(isUnavailable))
})

test("the script's unrelated and past faults do not prevent a retry", () => {
  const cluster = base.fork()
  cluster.faults.crash('kube-apiserver/cp-1')
  cluster.run('40s')
  cluster.faults.inject(OUTAGE, { owner: 'generated' })
  cluster.faults.powerOff('node-1')
  cluster.faults.crash('kubelet/node-2')
  expect(cluster.kubectl.scale('deploy/web', 3).code).toBe(0)
})

test('retries end at the limit', () => {
  const { kubectl } = forkWithRandomFault({ kind: 'stop', process: 'kube-apiserver/cp-1', duration: '5m' })
  expect(() => kubectl.scale('deploy/web', 3, { within: '20s' })).toThrow(/refused.*retried for 20s/s)
})

test('a create whose response was lost succeeds, and goes on with the other objects', () => {
  const cluster = forkWithRandomFault(loseResponse('create'))
  cluster.kubectl.create(cluster.read([toConfigMap('a'), toConfigMap('b')]))
  expect(cluster.exists('cm', 'b')).toBe(true)
  const request = { verb: 'create', resource: 'configmaps', namespace: 'default', body: toConfigMap('a') } as const
  expect(forkWithRandomFault(loseResponse('create')).kubectl.request(request).object?.metadata.uid).toBeDefined()
})

test('a command that was wrong from the start still fails', () => {
  const cluster = forkWithRandomFault(loseResponse('create'))
  expect(() => cluster.kubectl.create(cluster.read(toConfigMap('old')))).toThrow(throwsWhen(isAlreadyExists))
  expect(() => forkWithRandomFault(loseResponse('delete')).kubectl.delete('cm/none')).toThrow(throwsWhen(isNotFound))
})

test('a delete whose response was lost succeeds, and spares a replacement', () => {
  const cluster = forkWithRandomFault(loseResponse('delete'))
  const deletions: unknown[] = []
  cluster.watch$('serviceaccounts').subscribe(({ type }) => type === 'DELETED' && deletions.push(type))
  cluster.kubectl.delete('serviceaccount/default')
  expect([deletions.length, cluster.exists('sa', 'default')]).toEqual([1, true])
})

test('an undo whose response was lost is not undone', () => {
  const cluster = forkWithRandomFault(loseResponse('patch'))
  cluster.kubectl.rolloutUndo('deploy/web')
  expect(cluster.deployment('web').image).toBe('nginx')
})

test('a JSON patch is applied once, whether its request or its response was lost', () => {
  for (const fault of [OUTAGE, loseResponse('patch')]) {
    const cluster = forkWithRandomFault(fault)
    const value = { name: 'sidecar', image: 'nginx' }
    cluster.kubectl.patch('deploy/web', [{ op: 'add', path: '/spec/template/spec/containers/-', value }], {
      type: 'json',
    })
    expect(cluster.deployment('web').object?.spec.template.spec?.containers).toHaveLength(2)
  }
})

test('a write that timed out, and is committed when etcd resumes, is not repeated', () => {
  const cluster = forkWithRandomFault({ kind: 'pause', process: 'etcd/cp-1', duration: '45s' })
  const value = { name: 'sidecar', image: 'nginx' }
  cluster.kubectl.patch('deploy/web', [{ op: 'add', path: '/spec/template/spec/containers/-', value }], {
    type: 'json',
  })
  expect(cluster.deployment('web').object?.spec.template.spec?.containers).toHaveLength(2)
})

test("a stability window that is completed before a command does not use up the command's limit", () => {
  const cluster = base.fork()
  const { result } = runTest(cluster, (run) => {
    run.inject([
      {
        kind: 'lose-response',
        user: 'kubernetes-admin',
        start: { request: { verb: 'patch', user: 'kubernetes-admin' } },
        times: 1,
      },
    ])
    run.eventually('web is available', (c) => c.deployment('web').available)
    cluster.kubectl.scale('deploy/web', 3, { within: '20s' })
  })
  expect([result.failures, result.faults.length]).toEqual([[], 1])
})

test("a scenario's commands outlast the faults of its search", () => {
  const scaling = scenario('web scales', { nodes: 1 }, ({ apply, kubectl, run, eventually }) => {
    apply(WEB_DEPLOYMENT_YAML)
    run('5s')
    kubectl.scale('deploy/web', 3)
    eventually('web has scaled', (c) => c.deployment('web').availableReplicas === 3, { stableFor: 0 })
  })
  expect(runScenario(scaling, { faults: [{ ...OUTAGE, start: { after: '4s' } }] }).failures).toEqual([])
})
