import { describe, expect, test } from 'vitest'
import { traceCluster } from '#cli/inspector/report'
import { defineController } from '#runtime/cluster/controller-runtime/define-controller'
import { createCluster } from '#runtime/cluster/create'
import { defineExternalSystem } from '#runtime/cluster-state/external-systems/define-external-system'
import type { Fault } from '#runtime/faults/kinds'
import { listChanges } from '#runtime/inspection/changes/changes'
import { explainChange, explainObject } from '#runtime/inspection/explanations/explain'
import { formatCauses } from '#runtime/inspection/explanations/format'
import { recordTrace, TraceRecorder } from '#runtime/inspection/recording/recorder'
import { explainRun, findOpeningStep } from '#runtime/inspection/summaries/summary'
import { ClusterTrace } from '#runtime/inspection/trace/trace'
import { checkManifests } from '#runtime/manifest-check/check-manifests'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { checkScenario } from '#runtime/testing/search/seeds'
import { service } from '#test/support/fixtures/manifest-check'
import { forkCluster, testQuestions } from './ask.ts'
import { web } from './questions.ts'

describe('why names the root cause of', () => testQuestions(1))

test('a run without a failure opens where the most pods had lost their readiness', () => {
  const cluster = forkCluster()
  const containers = [{ name: 'app', image: 'nginx:1', readinessProbe: { httpGet: { port: 80 }, periodSeconds: 1 } }]
  for (const name of ['a', 'b', 'c'])
    cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: { containers } })
  cluster.run('15s')
  // The outages of a and b overlap, and have ended before that of c.
  const trace = recordTrace(cluster, () => {
    for (const [name, wait] of [
      ['a', '2s'],
      ['b', '15s'],
      ['c', '15s'],
    ] as const) {
      cluster.faults.inject({ kind: 'fail-probe', pods: `pod/${name}`, probe: 'readiness', duration: '10s' })
      cluster.run(wait)
    }
  })
  const losses = listChanges(trace).filter(({ topic, isFailure }) => topic === 'readiness' && isFailure)
  expect(losses.map(({ key }) => key)).toEqual(['pods/default/a', 'pods/default/b', 'pods/default/c'])
  expect(findOpeningStep(trace)).toBe(losses[1]?.step)
})

describe('with many Deployments on one slow disk', () => {
  const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']
  const cluster = forkCluster()
  const recorder = new TraceRecorder(cluster)
  const [growing, whole] = [new ClusterTrace(), new ClusterTrace()]
  const runAndList = (): void => {
    cluster.run('4s')
    const chunk = recorder.takeChunk()
    whole.append(chunk)
    listChanges(growing.append(chunk))
  }
  cluster.faults.inject({ kind: 'slow-disk', host: 'cp-1', latency: '20ms' })
  cluster.apply(names.map((name) => web({ name, replicas: 3 })).join(''))
  for (let i = 0; i < 4; i++) runAndList()
  recorder.stop()
  const changes = listChanges(whole)
  const getApp = (key = ''): string | undefined => key.split('/')[2]?.split('-')[0]

  test('no change is caused by another Deployment, and no binding by another pod', () => {
    const own = changes.filter(
      ({ key, isBackground, component }) =>
        !isBackground && component !== 'kubectl' && names.includes(getApp(key) ?? ''),
    )
    const bindings = own.filter(({ label }) => label.startsWith('bind'))
    expect(bindings).toHaveLength(24)
    expect(bindings.filter(({ key, cause }) => changes[cause]?.key !== key)).toEqual([])
    const strays = own.filter(({ key, cause }) => getApp(changes[cause]?.key) !== getApp(key))
    expect(strays.map(({ sentence, cause }) => `${sentence} <- ${changes[cause]?.sentence}`)).toEqual([])
  })
  test('a growing trace has the same changes', () => expect(listChanges(growing)).toEqual(changes))
  test('an earlier step or a change has its own explanation', () => {
    const binding = changes.find(({ label }) => label.startsWith('bind')) as (typeof changes)[0]
    expect(explainChange(whole, binding).lines.at(-1)?.text).toMatch(/^kube-scheduler bound the pod to node-\d$/)
    expect(explainObject(whole, binding.key, binding.step).question).toMatch(/Pending\?$/)
    expect(explainObject(whole, binding.key, 0).lines[0]?.text).toBe('the pod does not exist yet')
  })
})

describe('the target of a question', () => {
  const cluster = forkCluster()
  cluster.apply(web())
  cluster.run('1s')
  const trace = cluster.history.trace()
  test.each([
    ['deployment/wbe', 'deployment/wbe: the run has no such object; did you mean deployment/web?'],
    ['deploymnet/web', 'the run has no object of the kind "deploymnet"; did you mean deployment/web?'],
    ['kubelet/node-9', 'no such actor; did you mean kubelet/node-1?'],
    ['pod/web', 'did you mean pod/web-'],
    ['web', 'expected kind/name or namespace/kind/name; did you mean deployment/web?'],
  ])('%s is rejected', (target, message) => expect(() => explainObject(trace, target)).toThrow(message))
  test('may never have changed', () => {
    expect(formatCauses(explainObject(trace, 'ns/default'))).toMatch(/has not changed since$/)
  })
})

describe('a custom resource', () => {
  const bucket = {
    group: 'example.com',
    version: 'v1',
    kind: 'Bucket',
    plural: 'buckets',
    namespaced: true,
    subresources: ['status'],
  } as const
  const storage = defineExternalSystem({
    name: 'storage',
    state: {},
    calls: {
      create(state, name: string) {
        if (name === 'taken') throw new Error('the name is taken')
        return { state }
      },
    },
  })
  const controller = defineController({
    for: bucket,
    reconcile(object, { client, external }) {
      if ('status' in object) return
      external(storage).create(object.metadata.name ?? '')
      const conditions = [{ type: 'Ready', status: 'False', message: 'the key hunter2-key is wrong' }]
      client.updateStatus({ ...object, status: { conditions } })
    },
  })
  const booted = createCluster({ nodes: 1, resources: [bucket], controllers: [controller], externalSystems: [storage] })
  function ask(name: string, fault?: Fault): string {
    const cluster = booted.fork()
    if (fault !== undefined) cluster.faults.inject(fault)
    cluster.apply(`
{ apiVersion: v1, kind: Secret, metadata: { name: key }, stringData: { key: hunter2-key } }
---
{ apiVersion: example.com/v1, kind: Bucket, metadata: { name: ${name} } }`)
    cluster.run('2s')
    const { question, lines } = cluster.why(`bucket.example.com/${name}`)
    return [question, ...lines.map(({ text }) => text)].join('\n')
  }

  test('is explained with its external calls, and without the values of Secrets', () => {
    expect(ask('logs')).toMatch(
      /not ready\?[^]*called storage.create\nbucket-controller set the Bucket to Ready=False: the key <redacted> is wrong$/,
    )
  })
  test('is stuck on a call that throws', () => {
    expect(ask('taken')).toMatch(/not making progress\?[^]*\nstorage.create failed \(\d+ times\): the name is taken/)
  })
  test('is stuck on a system that does not respond', () => {
    expect(ask('logs', { kind: 'power', host: 'external' })).toMatch(
      /not making progress\?\nexternal lost power[^]*called storage.create$/,
    )
  })
  test('is stuck on the held watch of the controller manager, which runs its controller', () => {
    expect(ask('logs', { kind: 'hold-watch', resource: 'buckets' })).toMatch(
      /watch event for the Bucket to kube-controller-manager$/,
    )
  })
  test('is reconciled twice after a lost response', () => {
    expect(ask('logs', { kind: 'lose-response', system: 'storage', times: 1 })).toMatch(
      /fault: lose the response[^]*dropped the response to the request of bucket-controller to call storage.create\n.*\(2 times\)/,
    )
  })
})

test('a control plane that has failed over is not blamed', () => {
  const cluster = createCluster({ nodes: 1, controlPlanes: 3 })
  cluster.faults.stop('kube-scheduler/cp-2')
  cluster.apply(
    '{ apiVersion: v1, kind: Pod, metadata: { name: big }, spec: { nodeSelector: { a: b }, containers: [{ name: c, image: c }] } }',
  )
  cluster.run('61s')
  expect(formatCauses(cluster.why('pod/big'))).not.toContain('was stopped')
})

describe('reports', () => {
  const outage = scenario('web stays available', { nodes: 1 }, ({ apply, run, always, cluster }) => {
    apply(web())
    run('10s')
    always('available', (c) => c.deployment('web').available)
    cluster.kubectl.delete(`pod/${cluster.get('pods', { namespace: 'default' })[0]?.metadata.name}`, { wait: false })
  })
  test('a search and a single run explain their failure', () => {
    for (const verdict of [checkScenario(outage, { seeds: 1, faults: 'none' }), runScenario(outage)])
      expect(formatDiagnostics(verdict)).toMatch(
        /available = false \(was true\)\n +Changed by: .*Deployment default\/web.*\n +Because: +kubectl delete pod\/web-/,
      )
  })
  test.each([
    [0, false],
    [1, true],
  ])('a passing report blames the pod of a Job that exits with %i: %s', (code, isBlamed) => {
    const cluster = forkCluster()
    const containers = [{ name: 'job', image: 'busybox', command: ['sh', '-c', `sleep 5; exit ${code}`] }]
    const spec = { template: { spec: { restartPolicy: 'OnFailure' as const, containers } } }
    cluster.apply({ apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'job' }, spec })
    cluster.run('15s')
    const trace = new ClusterTrace().append(traceCluster(cluster))
    expect(explainRun(trace, findOpeningStep(trace))?.question.includes('not ready')).toBe(isBlamed)
  })
  test('a drain that times out is explained by its budget', () => {
    const drain = scenario('drain', { nodes: 1 }, ({ apply, run, cluster }) => {
      apply(
        `${web()}\n{ apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: { name: web }, spec: { minAvailable: 1, selector: {} } }`,
      )
      run('10s')
      cluster.kubectl.drain('node-1', { within: '6s' })
    })
    expect(formatDiagnostics(checkScenario(drain, { seeds: 1, faults: 'none' }))).toMatch(
      /not drained[^]*allows 0 disruptions/,
    )
  })
  test('a finding explains an outage that has ended', () => {
    const budget =
      'apiVersion: policy/v1\nkind: PodDisruptionBudget\nmetadata: { name: web }\nspec: { selector: {}, maxUnavailable: 1 }'
    const { findings } = checkManifests(`${web()}\n${JSON.stringify(service())}\n---\n${budget}`, {
      experiments: ['drain'],
      verify: false,
      cluster: { nodes: 2, zones: 1 },
    })
    const explanation = findings.find(({ cause }) => cause === 'single-replica')?.explanation
    expect(explanation && formatCauses(explanation)).toMatch(/drop to 0\/1 ready\?\n.*kubectl drain[^]*evicted Pod/)
  })
})

test('a write that is not authorized counts as rejected', () => {
  const cluster = forkCluster()
  const trace = recordTrace(cluster, () => cluster.kubectl.attempt('create configmap settings --as=nobody'))
  expect(listChanges(trace).filter(({ topic }) => topic === 'rejection')).toMatchObject([
    { sentence: 'kubectl could not create ConfigMap default/settings', reason: expect.stringContaining('forbidden') },
  ])
})
