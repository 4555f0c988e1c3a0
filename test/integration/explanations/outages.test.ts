import { beforeAll, expect, test } from 'vitest'
import { formatFailure } from '#cli/testing/runs/verdict'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { describeFacts } from '#runtime/inspection/summaries/facts'
import { type Diagnostic, formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'

let booted: Cluster
beforeAll(() => {
  booted = createCluster({ nodes: 1, controlPlanes: 3 })
})

const runBody = (body: ScenarioBody) => runScenario(scenario('test', {}, body), { cluster: booted.fork() })
const NO_QUORUM = 'etcd has no quorum (1 of 3 members available)'
const NO_ETCD = 'kube-apiserver on cp-1, cp-2, cp-3 has no etcd'
const HOSTS = ['cp-1', 'cp-2', 'cp-3']

type Row = [name: string, inject: (faults: Cluster['faults']) => void, lines: string[]]

test.each<Row>([
  ['no fault', () => {}, []],
  ['one host without power', (faults) => faults.powerOff('cp-3'), []],
  [
    'two hosts without power',
    (faults) => HOSTS.slice(1).map((host) => faults.powerOff(host)),
    [NO_QUORUM, 'kube-apiserver on cp-1 has no etcd'],
  ],
  ['one stopped member', (faults) => faults.stop('etcd/cp-2'), ['kube-apiserver on cp-2 has no etcd']],
  ['two paused members', (faults) => HOSTS.slice(1).map((host) => faults.pause(`etcd/${host}`)), [NO_QUORUM, NO_ETCD]],
  [
    'a partition of each host from the others',
    (faults) => HOSTS.map((host, i) => faults.partition(host, HOSTS.at(i - 1) as string)),
    [NO_QUORUM, NO_ETCD],
  ],
  [
    'stopped API servers',
    (faults) => HOSTS.map((host) => faults.stop(`kube-apiserver/${host}`)),
    ['kube-apiserver has no running replica'],
  ],
])('the facts about etcd and the API servers after %s', (_, inject, expected) => {
  const cluster = booted.fork()
  inject(cluster.faults)
  cluster.run('5s')
  const lines = describeFacts(cluster).map((line) => line.replace('Outages:', '').trim())
  expect(lines.filter((line) => /^(etcd|kube-apiserver) /.test(line))).toEqual(expected)
})

test.each([{ apiOnly: true }, { nodes: 0 }, { nodes: 1, cloud: 'aws' }] as const)(
  'a healthy cluster with %j has no outage',
  (options) => {
    expect(describeFacts(createCluster(options))).toEqual([])
  },
)

test('a new cluster has an outage if a candidate is stopped, or if its first leader has crashed', () => {
  const cluster = createCluster({ nodes: 0 })
  const stopped = cluster.fork()
  stopped.faults.stop('kube-scheduler/cp-1')
  stopped.run(1)
  expect(describeFacts(stopped)).toEqual(['Outages:     kube-scheduler has no leader'])
  cluster.run('6s')
  cluster.faults.crash('kube-scheduler/cp-1')
  cluster.run('3s')
  expect(describeFacts(cluster)).toEqual(['Outages:     kube-scheduler has no leader'])
})

test('outside a test, a command without an answer and a wait say that the quorum is lost', () => {
  const cluster = booted.fork()
  cluster.faults.stop('etcd/cp-2')
  cluster.faults.stop('etcd/cp-3')
  expect(() => cluster.kubectl('create configmap a')).toThrow(NO_QUORUM)
  expect(() => cluster.runUntil((c) => c.get('secrets').length > 9, { within: '1s' })).toThrow(NO_QUORUM)
})

test('a failed command names a component without a leader once, and a refusal leaves that to the report', () => {
  const stopSchedulers = ({ faults }: Pick<Cluster, 'faults'>) =>
    HOSTS.map((host) => faults.stop(`kube-scheduler/${host}`))
  const verdict = runBody((context) => {
    stopSchedulers(context)
    context.kubectl('run web --image=nginx')
    context.kubectl('wait pod/web --for=condition=Ready --timeout=5s')
  })
  expect(formatDiagnostics(verdict).match(/\S+ has no leader/g)).toEqual(['kube-scheduler has no leader'])
  expect(() => verdict.cluster.kubectl('get secret a')).toThrow(/not found$/)
})

test('an inconclusive report has the outages and the faults', () => {
  const verdict = runBody(({ faults, kubectl, waitForReady }) => {
    kubectl('create deployment web --image=nginx')
    faults.powerOff('cp-2')
    faults.powerOff('cp-3')
    waitForReady({ within: '30s' })
  })
  expect(verdict.status).toBe('inconclusive')
  expect(formatDiagnostics(verdict)).toMatch(/Outages: +etcd has no quorum.*Faults: +power off cp-2/s)
})

test('a failure lists an outage that is over with its times, but not one that has returned', () => {
  const verdict = runBody(({ faults, run, assert }) => {
    for (const process of ['etcd/cp-2', 'etcd/cp-3'])
      faults.inject({ kind: 'stop', process, start: '20s', duration: '30s' })
    run('90s')
    for (const host of HOSTS) faults.stop(`kube-scheduler/${host}`)
    run('1s')
    assert(false)
  })
  for (const text of [
    formatDiagnostics(verdict),
    formatFailure('test', verdict.failures[0] as Diagnostic).join('\n'),
  ]) {
    expect(text).toMatch(/Earlier: +etcd had no quorum \(1 of 3 members available\) from 20\.\d+s to 50\.\d+s/)
    expect(text.match(/kube-scheduler ha.*/g)).toEqual(['kube-scheduler has no leader'])
  }
})

test('a run that is inconclusive only because of names lists the facts once', () => {
  const { inconclusive } = runBody(({ faults, run, eventually }) => {
    for (const host of HOSTS) faults.stop(`kube-scheduler/${host}`)
    run('1s')
    eventually('no pod is ready', (c) => !c.pod('one').ready && !c.pod('two').ready, { stableFor: 0 })
  })
  expect(inconclusive.map(({ details }) => details.join().includes('kube-scheduler has no leader'))).toEqual([
    true,
    false,
  ])
})
