import { expect, test } from 'vitest'
import type { ClusterPredicate } from '#runtime/testing/engine/evaluation/condition'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import { deployed, runBody } from './fixtures.ts'

const play = (body: ScenarioBody) => runBody(body, { within: '30s', stableFor: '2s', lookAhead: 0 })
const BREAK = 'create deployment api --image=registry.invalid/api'

test('the view follows the workloads of its namespace', () => {
  const verdict = play((s) => {
    s.always('default is ready', (c) => c.workloads({ namespace: 'default' }).ready)
    s.assert.ok(s.workloads().ready)
    s.kubectl('create namespace shop')
    s.kubectl('create deployment api --image=nginx -n shop')
    s.assert.ok(!s.workloads().ready && !s.workloads({ namespace: 'shop' }).ready)
    s.eventually('all are ready', (c) => c.workloads().ready && c.workloads({ namespace: 'shop' }).ready)
  })
  expect(verdict).toMatchObject({ status: 'passed', warnings: [] })
})

test.each<[string, ScenarioBody]>([
  ['eventually', (s) => s.eventually('ready', (c) => c.workloads().ready)],
  ['runUntil', (s) => s.runUntil((c) => c.workloads().ready, { within: '1s' })],
  ['assertion', (s) => s.assert.ok(s.workloads().ready)],
])('a failed %s names the workload and its blocker', (_, check) => {
  const verdict = play((s) => {
    s.kubectl(BREAK)
    s.run('20s')
    check(s)
  })
  expect(verdict.status).toBe('failed')
  expect(formatDiagnostics(verdict)).toMatch(/unready = Deployment\/default\/api, ready = false.*registry.invalid/s)
  expect(formatDiagnostics(verdict)).not.toContain('web')
})

test('a failed always names the write that has made a workload unready', () => {
  const verdict = play((s) => {
    s.always('ready', (c) => c.workloads({ namespace: 'default' }).ready)
    s.kubectl(BREAK)
  })
  const object = 'Deployment/default/api'
  expect(verdict.failures).toMatchObject([{ object, reads: { write: { object, madeFalse: true } } }])
})

test('an empty namespace is not ready, unlike one with only a CronJob', () => {
  const verdict = play((s) => s.eventually('ready', (c) => c.workloads({ namespace: 'kube-public' }).ready))
  expect(formatDiagnostics(verdict)).toContain('the workloads in kube-public: found = none, ready = false')
  const cluster = deployed.fork()
  cluster.kubectl('create cronjob report --image=report --schedule=@yearly -n kube-public')
  expect(cluster.workloads({ namespace: 'kube-public' }).ready).toBe(true)
})

test.each([true, false])('a misspelled namespace does not pass for ready = %s', (expected) => {
  const verdict = play((s) =>
    s.eventually('as expected', (c) => c.workloads({ namespace: 'defualt' }).ready === expected),
  )
  expect(verdict.status).not.toBe('passed')
  expect(formatDiagnostics(verdict)).toContain('Did you mean Namespace/default?')
})

test('a failed Job counts in its namespace after it has expired', () => {
  const cluster = deployed.fork()
  const view = cluster.workloads()
  cluster.apply(`{apiVersion: batch/v1, kind: Job, metadata: {name: task, namespace: kube-public}, spec: {backoffLimit: 0, ttlSecondsAfterFinished: 0,
    template: {spec: {restartPolicy: Never, containers: [{name: main, image: busybox, command: ['false']}]}}}}`)
  cluster.run('1m')
  expect(cluster.get('jobs')).toEqual([])
  expect(cluster.workloads({ namespace: 'default' }).ready).toBe(true)
  expect(() => view.ready).toThrow(/from true to false.*cluster.workloads\(\).ready/)
  expect(() => cluster.runUntil((c) => c.workloads().ready, { within: '1s' })).toThrow('Job/kube-public/task')
})

const CONDITIONS = {
  shop: (c) => c.workloads({ namespace: 'shop' }).ready,
  default: (c) => c.workloads({ namespace: 'default' }).ready,
  both: (c) => c.workloads({ namespace: 'shop' }).ready && c.workloads({ namespace: 'default' }).ready,
  either: (c) => c.workloads({ namespace: 'shop' }).ready || c.workloads({ namespace: 'default' }).ready,
  'a negation': (c) => !(c.workloads({ namespace: 'shop' }).ready && c.deployment('web').availableReplicas === 0),
  'a command and shop': (c) => c.kubectl('get namespace shop') !== '' && c.workloads({ namespace: 'shop' }).ready,
} satisfies Record<string, ClusterPredicate>

test.each([
  ['shop', '1m', 'passed'],
  ['shop', '10s', 'failed'],
  ['default', '10s', 'passed'],
  ['both', '10s', 'failed'],
  ['either', '10s', 'passed'],
  ['a negation', '10s', 'passed'],
  ['a command and shop', '10s', 'failed'],
  ['a command and shop', '1m', 'passed'],
] as const)('after one restart in shop, a wait for %s within %s has %s', (condition, within, status) => {
  const livenessProbe = {
    exec: { command: ['sh', '-c', '[ -f /v/ok ] || ! touch /v/ok'] },
    initialDelaySeconds: 15,
    failureThreshold: 1,
  }
  const container = { name: 'c', image: 'nginx', livenessProbe, volumeMounts: [{ name: 'v', mountPath: '/v' }] }
  const spec = { containers: [container], volumes: [{ name: 'v', emptyDir: {} }] }
  const verdict = play((s) => {
    s.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'once' }, spec }), { namespace: 'shop' })
    s.eventually('ready', CONDITIONS[condition], { within, stableFor: '40s' })
  })
  expect(verdict.status).toBe(status)
  expect(formatDiagnostics(verdict).includes('did not stay ready (1 container restarts)')).toBe(status === 'failed')
})
