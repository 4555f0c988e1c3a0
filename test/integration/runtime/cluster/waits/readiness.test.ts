import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { awaitReadiness } from '#runtime/cluster/waits/readiness'

const base = createCluster({ nodes: 1 })
const NGINX = { containers: [{ name: 'main', image: 'nginx:1.27' }] }
const shell = (script: string, overrides = {}) => ({
  containers: [{ name: 'main', image: 'busybox:1.36', command: ['sh', '-c', script], ...overrides }],
})
const once = (script: string) => ({ ...shell(script), restartPolicy: 'Never' })
const SETS = ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet']

function workload(kind: string, spec: object, name = kind.toLowerCase()) {
  const labels = { app: name }
  const template = { metadata: { labels }, spec }
  const head = { apiVersion: 'batch/v1', kind, metadata: { name } }
  if (kind === 'Pod') return { ...head, apiVersion: 'v1', spec }
  if (kind === 'Job') return { ...head, spec: { template, backoffLimit: 0 } }
  if (kind === 'CronJob') return { ...head, spec: { schedule: '* * * * *', jobTemplate: { spec: { template } } } }
  return { ...head, apiVersion: 'apps/v1', spec: { selector: { matchLabels: labels }, template } }
}
function deploy(...objects: ReturnType<typeof workload>[]) {
  const cluster = base.fork()
  cluster.apply(objects)
  return cluster
}

test('healthy workloads of every kind become ready, and only top-level ones are listed', () => {
  const cluster = deploy(
    ...SETS.map((kind) => workload(kind, NGINX)),
    workload('Job', once('true')),
    workload('Pod', once('sleep 40')),
  )
  expect(awaitReadiness(cluster, { within: '30s' })).toEqual({
    isStale: false,
    problems: [],
    relapsed: [],
    unchecked: new Map(),
    workloads: [...SETS, 'Job', 'Pod'].map((kind) => ({
      object: `${kind}/default/${kind.toLowerCase()}`,
      ready: true,
      reason: '',
    })),
  })
})

test('workloads that cannot create pods are unready, with the Warning Event as the reason', () => {
  const absent = { serviceAccountName: 'absent' }
  const cluster = deploy(
    ...SETS.map((kind) => workload(kind, { ...NGINX, ...absent })),
    workload('Job', { ...once('true'), ...absent }),
  )
  expect(awaitReadiness(cluster, { within: '5s' }).workloads).toMatchObject(
    Array(5).fill({ ready: false, reason: expect.stringMatching(/^0\/1 .*cannot create a pod.*"absent" not found/) }),
  )
})

test('a failed Job or Pod is unready', () => {
  const cluster = deploy(workload('Job', once('exit 3')), workload('Pod', once('exit 4')))
  expect(() => cluster.waitForReady({ within: '20s' })).toThrow(
    /job: Failed: BackoffLimitExceeded.*pod: Error.*exit code 4/s,
  )
})

test.each([
  ['exits after 3s', shell('sleep 3; exit 1')],
  ['exits successfully after 50s', shell('sleep 50')],
  [
    'fails a late liveness probe',
    shell('sleep 9999', { livenessProbe: { exec: { command: ['false'] }, initialDelaySeconds: 90 } }),
  ],
])('a container that %s is ready only without a stability window', (_, spec) => {
  const cluster = deploy(workload('Deployment', spec))
  expect(() => cluster.fork().waitForReady({ stableFor: 0 })).not.toThrow()
  expect(() => cluster.waitForReady({ within: '1m' })).toThrow('Deployment default/deployment: ')
})

test('a restarted container must outlive its previous run', () => {
  const cluster = deploy(workload('Pod', shell('sleep 100; exit 1')))
  cluster.run('115s')
  expect(awaitReadiness(cluster.fork(), { within: 0, stableFor: '1m' }).problems).toEqual([])
  expect(awaitReadiness(cluster, { within: 0 }).workloads).toMatchObject([{ ready: false }])
})

test('a stuck rollout is unready although the old pods serve', () => {
  const cluster = deploy(workload('Deployment', NGINX))
  cluster.waitForReady({ stableFor: 0 })
  cluster.kubectl.setImage('deployment/deployment', { main: 'example.test/missing/app:2' })
  expect(() => cluster.waitForReady({ within: '10s' })).toThrow(/1\/1 available, rollout incomplete.*ImagePull/s)
})

test('a stale status or an unreadable etcd does not count as ready', () => {
  const cluster = deploy(workload('StatefulSet', NGINX))
  cluster.waitForReady({ stableFor: 0 })
  cluster.faults.stop('kube-controller-manager/cp-1')
  cluster.kubectl.delete('pod/statefulset-0')
  expect(() => cluster.waitForReady({ within: 0 })).toThrow('0/1 available')
  cluster.faults.powerOff('cp-1')
  expect(() => cluster.waitForReady({ within: 0, stableFor: 0 })).toThrow('the control plane cannot write')
})

test('a node that falls silent late in the window is waited for beyond the limit', () => {
  const cluster = deploy(workload('Deployment', NGINX))
  cluster.waitForReady({ stableFor: 0 })
  cluster.faults.inject({ kind: 'power', host: 'node-1', start: { after: '25s' } })
  expect(() => cluster.waitForReady({ within: 0 })).toThrow('0/1 available')
})

test('the Jobs of a CronJob may overlap, but not fail', () => {
  expect(() => deploy(workload('CronJob', once('sleep 90'))).waitForReady({ within: 0 })).not.toThrow()
  const failing = deploy(workload('CronJob', once('sleep 20; exit 1')))
  expect(() => failing.waitForReady({ within: 0 })).toThrow('Job default/cronjob-')
})

test('waiting for no workloads is an error', () => {
  expect(() => base.fork().waitForReady({ stableFor: 0 })).toThrow('the cluster has no workloads')
})

test('a timeout reports the seed, the time, what it read and what blocks that', () => {
  const cluster = deploy(workload('Pod', shell('true', { resources: { requests: { cpu: '999' } } })))
  expect(() => cluster.runUntil((c) => c.pod('pod').ready, { within: '5s' })).toThrow(
    /\(seed 42, at [\d.]+s\)\n.*ready = false\n {2}Blocked by: {2}kube-scheduler finds no node for Pod default\/pod: .*Insufficient cpu/,
  )
})
