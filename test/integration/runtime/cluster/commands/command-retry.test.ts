import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { isAlreadyExists, isNotFound, isUnavailable } from '#client/errors'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { Fault } from '#runtime/faults/kinds'
import { runTest } from '#runtime/testing/engine/run'
import { runTaskSync } from '#runtime/testing/engine/task'
import type { PlannedPath } from '#runtime/testing/model/paths/path'
import { planModelTest } from '#runtime/testing/model/planning/test-plan'
import { runPath } from '#runtime/testing/model/running/run-path'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { WEB_DEPLOYMENT_YAML } from '#test/support/cli'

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
  { kind: 'fail-request', verb: 'patch', resource: 'deployments.apps', status: 503, times: 1 },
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
  expect(cluster.kubectl.scale('deploy/web', 3).exitCode).toBe(0)
})

test('retries end at the limit', () => {
  const { kubectl } = forkWithRandomFault({ kind: 'stop', process: 'kube-apiserver/cp-1', duration: '5m' })
  expect(() => kubectl.scale('deploy/web', 3, { within: '20s' })).toThrow(/refused.*retried for 20s/s)
})

test('a create whose response was lost succeeds, and goes on with the other objects', () => {
  const cluster = forkWithRandomFault(loseResponse('create'))
  cluster.kubectl('create -f -', { stdin: [toConfigMap('a'), toConfigMap('b')] })
  expect(cluster.exists('cm', 'b')).toBe(true)
  const request = { verb: 'create', resource: 'configmaps', namespace: 'default', body: toConfigMap('a') } as const
  expect(forkWithRandomFault(loseResponse('create')).kubectl.request(request).object?.metadata.uid).toBeDefined()
})

test('a create with generateName whose response was lost makes each object once', () => {
  const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { generateName: 'x-', namespace: 'default' } } as const
  const listGenerated = (cluster: Cluster) => cluster.get('configmaps').filter(({ metadata }) => metadata.generateName)
  const requesting = forkWithRandomFault(loseResponse('create'))
  const { object } = requesting.kubectl.request({ verb: 'create', resource: 'configmaps', namespace: 'default', body })
  expect(listGenerated(requesting)).toEqual([object])
  const creating = forkWithRandomFault(loseResponse('create'))
  creating.kubectl('create -f -', { stdin: [body, body] })
  expect(listGenerated(creating)).toHaveLength(2)
})

test('an installation that is retried does not become an upgrade', () => {
  const toHook = (name: string) => ({ ...toConfigMap(name), metadata: { name, annotations: { 'helm.sh/hook': name } } })
  const cluster = forkWithRandomFault(loseResponse('create'))
  cluster.apply([toConfigMap('app'), toHook('post-install'), toHook('post-upgrade')])
  expect([cluster.exists('cm', 'post-install'), cluster.exists('cm', 'post-upgrade')]).toEqual([true, false])
})

test('a command that was wrong from the start still fails', () => {
  const cluster = forkWithRandomFault(loseResponse('create'))
  expect(() => cluster.kubectl('create -f -', { stdin: toConfigMap('old') })).toThrow(throwsWhen(isAlreadyExists))
  expect(() => forkWithRandomFault(loseResponse('delete')).kubectl.delete('cm/none')).toThrow(throwsWhen(isNotFound))
})

test('a delete whose response was lost succeeds, and spares a replacement', () => {
  const cluster = forkWithRandomFault(loseResponse('delete'))
  const deletions: unknown[] = []
  cluster.watch$('serviceaccounts').subscribe(({ type }) => type === 'DELETED' && deletions.push(type))
  cluster.kubectl.delete('serviceaccount/default')
  expect([deletions.length, cluster.exists('sa', 'default')]).toEqual([1, true])
})

test('a command goes on with the request that failed, and repeats none before it', () => {
  const cluster = forkWithRandomFault({ ...loseResponse('delete'), name: 'second' } as Fault)
  cluster.apply([toConfigMap('first'), toConfigMap('second'), toConfigMap('third')])
  expect(cluster.kubectl('delete cm first second third -o name')).toBe(
    'configmap/first\nconfigmap/second\nconfigmap/third\n',
  )
  expect(cluster.faults.list()[0]?.injected).toBe(1)
})

test('a taint whose response was lost is not refused as a duplicate', () => {
  const { kubectl } = forkWithRandomFault({ ...loseResponse('patch'), resource: 'nodes' } as Fault)
  expect(kubectl('taint node node-1 a=b:NoSchedule')).toBe('node/node-1 tainted\n')
})

test('an undo whose response was lost is not undone', () => {
  const cluster = forkWithRandomFault(loseResponse('patch'))
  cluster.kubectl.rolloutUndo('deploy/web')
  expect(cluster.deployment('web').image).toBe('nginx')
})

test('a JSON patch is applied once, whether its request or its response was lost', () => {
  for (const fault of [OUTAGE, loseResponse('patch')]) {
    const cluster = forkWithRandomFault(fault)
    // The API server drops the empty value, and stores the quantity as 500m.
    const fields = { env: [{ name: 'A', value: '' }], resources: { requests: { cpu: '0.5' } } }
    const value = { name: 'sidecar', image: 'nginx', ...fields }
    cluster.kubectl.patch('deploy/web', [{ op: 'add', path: '/spec/template/spec/containers/-', value }], {
      type: 'json',
    })
    expect(cluster.deployment('web').object?.spec.template.spec?.containers).toHaveLength(2)
  }
})

test("a controller's change to the same list is not taken for the effect of a JSON patch", () => {
  const cluster = base.fork()
  cluster.kubectl.patch('node/node-1', { spec: { taints: [{ key: 'first', effect: 'NoSchedule' }] } })
  cluster.faults.powerOff('node-1')
  cluster.run('30s')
  const rejection: Fault = {
    kind: 'fail-request',
    user: 'kubernetes-admin',
    verb: 'patch',
    status: 503,
    duration: '1m',
  }
  cluster.faults.inject(rejection, { owner: 'generated' })
  const value = { key: 'second', effect: 'NoSchedule' }
  cluster.kubectl.patch('node/node-1', [{ op: 'add', path: '/spec/taints/-', value }], { type: 'json' })
  expect(cluster.node('node-1').object?.spec?.taints).toContainEqual(value)
})

test('a JSON patch whose response was lost removes one item', () => {
  const cluster = base.fork()
  cluster.kubectl.patch('cm/old', { metadata: { finalizers: ['example.com/a', 'example.com/b'] } })
  cluster.faults.inject(loseResponse('patch'), { owner: 'generated' })
  cluster.kubectl.patch('cm/old', [{ op: 'remove', path: '/metadata/finalizers/0' }], { type: 'json' })
  expect(cluster.get('configmaps', 'old')?.metadata.finalizers).toEqual(['example.com/b'])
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
    run.generatedFaults.inject([
      {
        kind: 'lose-response',
        user: 'kubernetes-admin',
        start: { request: { verb: 'patch', user: 'kubernetes-admin' } },
        times: 1,
      },
    ])
    run.conditions.eventually('web is available', (c) => c.deployment('web').available)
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

test("the command of a model's action outlasts a random outage that begins during it", () => {
  const { test: model, paths } = planModelTest({
    machine: createMachine({ initial: 'serving', states: { serving: { on: { drain: 'drained' } }, drained: {} } }),
    setup: () => base.fork(),
    events: { drain: (cluster) => cluster.kubectl.drain('node-1') },
    states: { serving: () => true, drained: (cluster) => cluster.node('node-1').object?.spec?.unschedulable },
    stableFor: 0,
  })
  const outage: Fault = { ...OUTAGE, start: { request: { verb: 'patch', user: 'kubernetes-admin' } } }
  const { result } = runTaskSync(runPath(model, paths[0] as PlannedPath, { search: { faults: [outage] } }))
  expect(result).toMatchObject({ failures: [], faults: [{ kind: 'power' }] })
})

test.each<[Fault, string]>([
  [{ kind: 'stop', process: 'kubelet/node-1', duration: '2m' }, 'connect: connection refused'],
  [{ kind: 'partition', from: 'node-1', duration: '2m' }, 'i/o timeout'],
  [{ kind: 'power', host: 'node-1', duration: '2m' }, 'i/o timeout'],
])('exec and logs need the kubelet, and wait for it if the fault is random: %o', (fault, reason) => {
  const pod = base.deployment('web').activePods.find(({ nodeName }) => nodeName === 'node-1')?.name ?? ''
  const cluster = base.fork()
  cluster.faults.inject(fault)
  cluster.run('50s')
  for (const line of [`logs ${pod}`, `exec ${pod} -- hostname`]) {
    expect(() => cluster.kubectl(line)).toThrow(`:10250: ${reason}`)
    expect(() => forkWithRandomFault(fault).kubectl(line)).not.toThrow()
  }
})
