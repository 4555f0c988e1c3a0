import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'

const empty = createCluster({ nodes: 1 })
const revision = (version: number, status: string) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: {
    name: `sh.helm.release.v1.shop.v${version}`,
    labels: { owner: 'helm', name: 'shop', status, version: String(version) },
  },
})
const deployment = (name: string, image: string, namespace = 'default') => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, annotations: { 'meta.helm.sh/release-name': 'shop', 'meta.helm.sh/release-namespace': namespace } },
  spec: {
    selector: { matchLabels: { name } },
    template: { metadata: { labels: { name } }, spec: { containers: [{ name, image }] } },
  },
})
const BROKEN_IMAGE = 'registry.invalid/web'

test('follows the latest revision and the workloads of its own release', () => {
  const cluster = empty.fork()
  expect({ ...cluster.release('shop') }).toEqual({
    name: 'shop',
    namespace: 'default',
    status: undefined,
    revision: 0,
    ready: false,
    pods: [],
    activePods: [],
  })
  const other = deployment('other', BROKEN_IMAGE, 'staging')
  cluster.apply([revision(9, 'superseded'), revision(10, 'deployed'), deployment('web', 'nginx'), other])
  expect(cluster.release('shop').ready).toBe(false)
  cluster.runUntil((c) => c.release('shop').ready)
  expect(cluster.release('shop').revision).toBe(10)
  expect(cluster.release('shop').pods).toEqual(cluster.deployment('web').pods)
  cluster.apply(revision(11, 'failed'))
  expect(cluster.release('shop')).toMatchObject({ status: 'failed', ready: false })
  cluster.kubectl('delete deployment/web --wait=false')
  expect(cluster.release('shop').pods).toHaveLength(1)
  cluster.runUntil((c) => c.release('shop').pods.length === 0)
})

test('a timeout shows the release, and explains the workload that is not ready', () => {
  const cluster = empty.fork()
  cluster.apply([revision(1, 'deployed'), deployment('web', BROKEN_IMAGE)])
  expect(() => cluster.runUntil((c) => c.release('shop').ready, { within: '20s' })).toThrow(
    /It read: +Helm release default\/shop: ready = false\n +Blocked by: .*Deployment default\/web[^]*registry\.invalid/,
  )
})

test('a misspelled name is inconclusive', () => {
  const verdict = runScenario(
    scenario('typo', { nodes: 1 }, ({ apply, always, run }) => {
      apply(revision(2, 'deployed'))
      always('it has not failed', (c) => c.release('shpo').status !== 'failed')
      run('1s')
    }),
  )
  expect(verdict.status).toBe('inconclusive')
  expect(verdict.inconclusive[0]?.message).toMatch(/release default\/shpo never existed.*Did you mean default\/shop\?/)
})
