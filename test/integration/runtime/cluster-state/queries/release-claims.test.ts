import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'

const released = createCluster({ nodes: 1 })
released.apply({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: {
    name: 'sh.helm.release.v1.shop.v1',
    labels: { owner: 'helm', name: 'shop', status: 'deployed', version: '1' },
  },
})

function forkWithClaim(spec: object, release = 'shop') {
  const cluster = released.fork()
  const annotations = { 'meta.helm.sh/release-name': release, 'meta.helm.sh/release-namespace': 'default' }
  cluster.apply({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data', annotations },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
  })
  cluster.run('5s')
  return cluster
}

const CONSUMER = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'backup' },
  spec: {
    containers: [{ name: 'main', image: 'nginx' }],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
  },
}

test.each([{ storageClassName: '' }, { volumeName: 'missing' }])(
  'a release is not ready beside its unbound claim with %j, and a timeout names the claim',
  (spec) => {
    expect(() => forkWithClaim(spec).runUntil((c) => c.release('shop').ready, { within: '1s' })).toThrow(
      /ready = false[^]*PersistentVolumeClaim default\/data/,
    )
  },
)

test('the claim of another release does not count', () => {
  expect(forkWithClaim({ storageClassName: '' }, 'other').release('shop').ready).toBe(true)
})

test.each([
  ['ReadWriteOnce', true],
  ['ReadWriteMany', false],
])('a %s claim that waits for its first consumer counts only once a pod uses it', (mode, isProvisioned) => {
  const cluster = forkWithClaim({ accessModes: [mode] })
  expect(cluster.release('shop').ready).toBe(true)
  cluster.apply(CONSUMER)
  cluster.run('20s')
  expect(cluster.release('shop').ready).toBe(isProvisioned)
})
