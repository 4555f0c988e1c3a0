import { expect, test } from 'vitest'
import type { ApiRequest } from '#protocol/api'
import { createCluster } from '#runtime/cluster/create'
import { register, rule } from '#test/support/fixtures/webhooks'

const target = { namespace: 'default', name: 'a' }

function createWriter() {
  const cluster = createCluster({
    apiOnly: true,
    webhooks: {
      admission: {
        'pin.example.com': () => ({ allowed: true, patch: [{ op: 'add', path: '/data/pinned', value: 'webhook' }] }),
      },
    },
  })
  register(cluster, 'Mutating', { pin: rule('configmaps', 'UPDATE') })
  const write = (patchType: NonNullable<ApiRequest['patchType']>, fieldManager: string, data: object) => {
    cluster.run('2s')
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: target, data }
    return cluster.kubectl.request({
      verb: 'patch',
      resource: 'configmaps',
      ...target,
      patchType,
      body,
      options: { fieldManager },
    }).object
  }
  write('apply', 'creator', { first: '1' })
  return write
}

test('an updater owns its own changes, but not those of a webhook', () => {
  const write = createWriter()
  expect(write('merge', 'operator', { own: '1' })).toHaveProperty('data.pinned', 'webhook')
  expect(() => write('apply', 'user', { own: '2', pinned: '2' })).toThrow(/1 conflict: .*\.data\.own/)
})

test.each(['merge', 'apply'] as const)('a repeated %s patch that a webhook reverts writes nothing', (type) => {
  const write = createWriter()
  const first = write(type, 'operator', { pinned: 'mine' })
  expect(write(type, 'operator', { pinned: 'mine' })).toEqual(first)
})

test('an Eviction is reviewed with the namespace of its request', () => {
  const cluster = createCluster({
    apiOnly: true,
    webhooks: {
      admission: {
        'echo.example.com': ({ object }) => ({
          allowed: false,
          status: { message: `in ${object?.metadata.namespace}` },
        }),
      },
    },
  })
  register(cluster, 'Validating', { echo: rule('pods/eviction') })
  cluster.apply('{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: nginx}]}}')
  const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'a' } }
  expect(() =>
    cluster.kubectl.request({ verb: 'create', resource: 'pods', subresource: 'eviction', ...target, body }),
  ).toThrow('in default')
})
