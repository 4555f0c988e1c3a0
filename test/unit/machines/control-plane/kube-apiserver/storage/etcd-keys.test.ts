import { expect, test } from 'vitest'
import type { ResourceInfo } from '#api/schema/schema'
import { findServedResource, getServedResources } from '#machines/control-plane/kube-apiserver/served-resources'
import { parseEtcdKey, toEtcdKey } from '#machines/control-plane/kube-apiserver/storage/etcd-keys'
import { BUILT_IN_API } from '#test/support/profile'

const servedApi = {
  ...BUILT_IN_API,
  customResources: [
    { plural: 'crontabs', group: 'stable.example.com', version: 'v1', kind: 'CronTab', namespaced: true },
  ],
}

test.each([
  ['pods', 'default/p', '/registry/pods/default/p'],
  ['nodes', 'node-1', '/registry/minions/node-1'],
  ['services', 'default/s', '/registry/services/specs/default/s'],
  ['endpoints', 'default/s', '/registry/services/endpoints/default/s'],
  ['deployments.apps', 'default/d', '/registry/deployments/default/d'],
  ['leases.coordination.k8s.io', 'kube-node-lease/n', '/registry/leases/kube-node-lease/n'],
  ['ingresses.networking.k8s.io', 'default/i', '/registry/ingress/default/i'],
  ['events', 'default/e', '/registry/events/default/e'],
  ['crontabs.stable.example.com', 'default/c', '/registry/stable.example.com/crontabs/default/c'],
])('%s %s maps to %s and back', (resource, path, key) => {
  expect(toEtcdKey(findServedResource(servedApi, resource) as ResourceInfo, path)).toBe(key)
  expect(parseEtcdKey(key, getServedResources(servedApi).prefixes)).toEqual([resource, path])
})

test.each(['compact_rev_key', '/registry/masterleases/192.0.2.1', '/registry/health'])(
  '%s is not an object key',
  (key) => {
    expect(parseEtcdKey(key, getServedResources(servedApi).prefixes)).toBeUndefined()
  },
)
