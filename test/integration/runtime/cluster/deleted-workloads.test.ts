import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { runTest } from '#runtime/testing/engine/run'

const toTemplate = (app: string, restartPolicy = 'Always') => ({
  metadata: { labels: { app }, annotations: { 'orrery.dev/behaviour': 'termAfter: 20s' } },
  spec: { restartPolicy, containers: [{ name: 'app', image: 'nginx' }] },
})
const toReplicated = (kind: string, name: string) => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name },
  spec: { selector: { matchLabels: { app: name } }, template: toTemplate(name) },
})
const toBatch = (kind: string, name: string, spec: object) => ({
  apiVersion: 'batch/v1',
  kind,
  metadata: { name },
  spec,
})
const jobSpec = { template: toTemplate('job', 'Never') }

const base = createCluster({ nodes: 1 })
for (const manifest of [
  ...['Deployment', 'StatefulSet', 'DaemonSet'].map((kind) => toReplicated(kind, kind.toLowerCase())),
  toReplicated('Deployment', 'deployment-2'),
  toBatch('Job', 'job', jobSpec),
  toBatch('CronJob', 'cronjob', { schedule: '* * * * *', concurrencyPolicy: 'Forbid', jobTemplate: { spec: jobSpec } }),
])
  base.apply(JSON.stringify(manifest))
base.run('70s')

test.each(['deployment', 'statefulSet', 'daemonSet', 'job', 'cronJob'] as const)(
  'a deleted %s lists its pods until they are gone',
  (view) => {
    const name = view.toLowerCase()
    const listPods = (c: Cluster) => c[view](name).pods.map((pod) => pod.name)
    const cluster = base.fork()
    const before = listPods(cluster)
    expect(before).toHaveLength(1)
    const { result } = runTest(
      cluster,
      (run) => {
        cluster.kubectl.delete(`${name}/${name}`)
        expect(listPods(cluster)).toEqual(before)
        cluster.run('10s')
        expect(listPods(cluster)).toEqual(before)
        run.conditions.eventually('its pods are gone', (c) => listPods(c).length === 0, { stableFor: 0 })
        expect(cluster.exists('pod', before[0] as string)).toBe(false)
      },
      { lookAhead: 0 },
    )
    expect(result).toMatchObject({ failures: [], inconclusive: [] })
  },
)

test('a pod that outlives the history of its ReplicaSet is still listed', () => {
  const cluster = createCluster({ nodes: 1 })
  cluster.apply(JSON.stringify(toReplicated('Deployment', 'web')))
  cluster.kubectl.rolloutStatus('deploy/web')
  cluster.kubectl.patch(`pod/${cluster.get('pods')[0]?.metadata.name}`, { metadata: { finalizers: ['a.io/b'] } })
  cluster.kubectl.delete('deploy/web')
  cluster.run('16m')
  expect(cluster.deployment('web').pods).toHaveLength(1)
})

test.each([
  ['names runUntil if it was false at first', 1_000, /did not stay true.*use runUntil/],
  ['does not name runUntil if it was true at first', 0, /did not stay true\)$/],
])('an eventually that does not stay true %s', (_, delayMs, message) => {
  const cluster = base.fork()
  const { result } = runTest(cluster, (run) => {
    const fromMs = cluster.now + delayMs
    run.conditions.eventually('it is early', ({ now }) => now >= fromMs && now < fromMs + 15_000, { within: '30s' })
  })
  expect(result.failures[0]?.message).toMatch(message)
})
