import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { traceCluster } from '#cli/inspector/report'
import { toRecordedFailure } from '#cli/testing/runs/recorded-failure'
import { formatFailure } from '#cli/testing/runs/verdict'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { listChanges } from '#runtime/inspection/changes/changes'
import { explainObject } from '#runtime/inspection/explanations/explain'
import { listFaultsAt } from '#runtime/inspection/explanations/faults'
import { formatExplanation } from '#runtime/inspection/explanations/format'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { explainRun, explainStep, findOpeningStep } from '#runtime/inspection/summaries/summary'
import { ClusterTrace } from '#runtime/inspection/trace/trace'
import { type Diagnostic, formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runModel } from '#runtime/testing/model/run-model'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { forkCluster } from './ask.ts'
import { web } from './questions.ts'

const runBody = (body: ScenarioBody) => runScenario(scenario('test', {}, body), { cluster: forkCluster() })
const why = (cluster: Cluster) => formatExplanation(cluster.why('namespace/default'))

test('a step has the faults in effect, and then the last that has ended', () => {
  const cluster = forkCluster()
  const { faults } = cluster
  const startMs = cluster.system.now
  faults.stop('kube-proxy/node-1')
  const trace = recordTrace(cluster, () => {
    faults.inject({ kind: 'pause', process: 'kubelet/node-1', duration: '10s' })
    faults.inject({ kind: 'crash', process: 'kubelet/node-2', start: { after: '5s' } })
    faults.inject({ kind: 'fail-request', verb: 'delete', resource: 'jobs', start: { after: '11s' }, duration: '1s' })
    faults.inject({ kind: 'power', host: 'node-1', start: { after: '1h' } })
    cluster.run('15s')
  })
  const listAt = (ms: number) =>
    listFaultsAt(trace, trace.findStepAt(startMs + ms)).map(({ text, endedAtMs }) => [text, endedAtMs])
  const stop = ['stop kube-proxy/node-1', undefined]
  const pause = 'pause kubelet/node-1 for 10s'
  expect(listAt(4_999)).toEqual([stop, [pause, undefined]])
  expect(listAt(9_999)).toEqual([stop, [pause, undefined], ['crash kubelet/node-2', startMs + 5_000]])
  expect(listAt(10_000)).toEqual([stop, [pause, startMs + 10_000]])
  expect(listAt(15_000)).toEqual(listAt(10_000))
})

test('a fault that has used up its times is in effect until it releases its request', () => {
  const cluster = forkCluster()
  cluster.faults.inject({ kind: 'delay-request', verb: 'create', resource: 'pods', delay: '5s', times: 1 })
  cluster.apply(web())
  cluster.run('4s')
  expect(why(cluster)).toMatch(/Faults: +delay .*\(in effect since /)
  cluster.run('2s')
  const { atMs = 0, endedAtMs = 0 } = cluster.why('namespace/default').faults[0] ?? {}
  expect(endedAtMs - atMs).toBeGreaterThan(5_000)
})

test('a lost quorum shows both stops, and its failed command is not explained by itself', () => {
  const verdict = runScenario(
    scenario('test', { nodes: 1, controlPlanes: 3 }, ({ faults, run, kubectl }) => {
      faults.stop('etcd/cp-2')
      faults.stop('etcd/cp-1')
      run('10s')
      kubectl('create configmap settings')
    }),
  )
  const stops = /Faults: +stop etcd\/cp-2 \(in effect since .*\n +stop etcd\/cp-1 \(in effect since /
  expect(formatDiagnostics(verdict)).toMatch(stops)
  const failure = toRecordedFailure('test', verdict.failures[0] as Diagnostic)
  const trace = new ClusterTrace().append(traceCluster(verdict.cluster, failure))
  expect(explainRun(trace, findOpeningStep(trace))).toBeUndefined()
  const commands = listChanges(trace).filter(({ kind }) => kind === 'command')
  expect(commands.map(({ step }) => explainStep(trace, step))).toEqual([undefined])
  const member = explainObject(trace, 'etcd/cp-3')
  expect(member.question).toBe('Why is etcd/cp-3 in the state "Pre-candidate"?')
  expect(formatExplanation(member)).toMatch(stops)
})

test('a fault that reproduces an explained failure is printed once', () => {
  const fault = { kind: 'skew', host: 'node-1', offset: '1s' } as const
  const { failures } = runBody(({ faults, apply, eventually }) => {
    faults.inject(fault)
    apply(web().replace('nginx', 'missing'))
    eventually('web is available', (c) => c.deployment('web').available, { within: '5s' })
  })
  const failure = failures[0] as Diagnostic
  expect(failure.explanation?.faults).toHaveLength(1)
  for (const faults of [[], [fault]])
    expect(formatFailure('test', { ...failure, faults }).filter((line) => line.includes('skew'))).toHaveLength(1)
})

test("a model's failure lists its faults", async () => {
  const verdict = await runModel({
    machine: createMachine({ initial: 'up', states: { up: { on: { crash: 'down' } }, down: { type: 'final' } } }),
    setup: () => forkCluster(),
    events: { crash: (cluster) => cluster.faults.crash('kubelet/node-1') },
    states: { up: (cluster) => cluster.node('node-1').ready, down: (cluster) => !cluster.node('node-1').ready },
    within: '5s',
  })
  expect(formatDiagnostics(verdict)).toMatch(/Faults: +crash kubelet\/node-1 \(at /)
})

test('the faults are redacted', () => {
  const password = 'canary-7f3a91c2'
  const verdict = runBody(({ faults, kubectl }) => {
    kubectl(`create secret generic db --from-literal=password=${password}`)
    faults.inject({ kind: 'fail-request', userAgent: password })
    kubectl('delete pod absent')
  })
  expect(JSON.stringify(verdict.cluster.history.trace().faults)).toContain(password)
  const outputs = [verdict.failures[0]?.recentFaults, traceCluster(verdict.cluster).faults, why(verdict.cluster)]
  for (const output of outputs) {
    expect(JSON.stringify(output)).toContain('fail ')
    expect(JSON.stringify(output)).not.toContain(password)
  }
})

test('a load balancer that waits for a stopped manager lists that fault, and does not ask for a cloud', () => {
  const cluster = createCluster({ nodes: 1, cloud: 'aws' })
  cluster.kubectl('create deployment web --image=nginx')
  cluster.run('30s')
  cluster.faults.stop('cloud-controller-manager/cp-1')
  cluster.kubectl('expose deployment web --port=80 --type=LoadBalancer')
  cluster.run('5s')
  const text = formatExplanation(cluster.why('service/web'))
  expect(text).toMatch(/no controller provides a load balancer.*stop cloud-controller-manager/s)
  expect(text).not.toContain('option')
})

test('each failure of a model has the faults of its own run', async () => {
  const stop = (process: string) => (cluster: Cluster) => void cluster.faults.stop(process)
  const { failures } = await runModel({
    machine: createMachine({ initial: 'up', states: { up: { on: { a: 'left', b: 'right' } }, left: {}, right: {} } }),
    setup: () => forkCluster(),
    events: { a: stop('kube-proxy/node-1'), b: stop('kubelet/node-1') },
    states: { '*': (cluster, { value }) => cluster.exists('namespaces', value === 'up' ? 'default' : 'missing') },
    within: '1s',
  })
  expect(failures.map(({ recentFaults }) => recentFaults?.[0]?.text).sort()).toEqual([
    expect.stringContaining('kube-proxy'),
    expect.stringContaining('kubelet'),
  ])
})
