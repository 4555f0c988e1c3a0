import { beforeAll, describe, expect, test } from 'vitest'
import { KUBERNETES_VERSIONS } from '#api/versions/releases'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'

describe.each(KUBERNETES_VERSIONS)('an empty cluster of %s', (kubernetesVersion) => {
  let cluster: Cluster
  beforeAll(() => {
    cluster = createCluster({ nodes: 1, kubernetesVersion })
    cluster.run('20m')
  })

  test('becomes idle', () => {
    const hint = 'a controller without isEnabled keeps listing a resource that the release does not serve'
    expect(cluster.system.idle.skippedMs, hint).toBeGreaterThan(600_000)
  })

  // The bindings come from the recordings of real API servers.
  test('has ServiceAccounts only for the controllers to which the release binds a role', () => {
    const bindings = [
      ...cluster.get('clusterrolebindings'),
      ...cluster.get('rolebindings', { namespace: 'kube-system' }),
    ]
    const bound = new Set(bindings.flatMap(({ subjects = [] }) => subjects.map(({ name }) => name)))
    const accounts = cluster
      .get('serviceaccounts', { namespace: 'kube-system' })
      .map(({ metadata }) => metadata.name ?? '')
    expect(accounts.filter((name) => !bound.has(name))).toEqual(['default'])
    expect(accounts.includes('resource-claim-controller')).toBe(bound.has('resource-claim-controller'))
  })
})
