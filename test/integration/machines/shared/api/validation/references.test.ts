/** The expected messages are from kube-apiserver 1.32.3. */
import { expect, test } from 'vitest'
import type { ApiResponse } from '#protocol/api'
import { createCluster } from '#runtime/cluster/create'

const base = createCluster({ nodes: 0 })
base.run('5s')
function create(resource: string, body: object, target: object = { namespace: 'default' }) {
  const cluster = base.fork()
  const responses: ApiResponse[] = []
  const user = { name: 'admin', groups: ['system:masters'] }
  const event = {
    type: 'api.request',
    verb: 'create',
    user,
    resource,
    ...target,
    body: { metadata: { name: 'x' }, ...body },
  }
  cluster.system.bindExternal('client/workstation', (message) => responses.push(message.event as ApiResponse))
  cluster.system.operate({ op: 'call', from: 'client/workstation', to: 'kube-apiserver/cp-1', event })
  cluster.run('1s')
  return `${responses[0]?.code} ${responses[0]?.status?.message ?? 'Created'}`
}
const accessModes = ['ReadWriteOnce']
const claim = (spec: object) =>
  create('persistentvolumeclaims', { spec: { accessModes, resources: { requests: { storage: '1' } }, ...spec } })
const volume = (csi: object) =>
  create(
    'persistentvolumes',
    { spec: { accessModes, capacity: { storage: '1' }, csi: { driver: 'd', volumeHandle: 'h', ...csi } } },
    {},
  )
const pod = (spec: object) => create('pods', { spec: { containers: [{ name: 'c', image: 'i' }], ...spec } })
const appArmor = (appArmorProfile: object) => pod({ securityContext: { appArmorProfile } })
const runtimeClass = (tolerations: object) =>
  create('runtimeclasses.node.k8s.io', { handler: 'h', scheduling: { tolerations } }, {})
const token = (metadata: object) =>
  create('serviceaccounts', { metadata }, { namespace: 'default', name: 'default', subresource: 'token' })
const kind = 'PersistentVolumeClaim'

test.each([
  [{ dataSource: {} }, '201 Created', claim],
  [{ dataSourceRef: { kind, name: 'a' } }, '201 Created', claim],
  [
    { dataSourceRef: { kind } },
    '[spec.dataSource.name: Required value, spec.dataSourceRef.name: Required value]',
    claim,
  ],
  [{ dataSourceRef: { kind: 'X', name: 'a' } }, 'when referencing the default apiGroup', claim],
  [{ dataSource: { kind, name: 'a' }, dataSourceRef: { kind, name: 'b' } }, 'must match dataSourceRef', claim],
  [{ nodeStageSecretRef: {} }, '201 Created', volume],
  [{ nodeExpandSecretRef: { name: 'a' } }, 'spec.csi.nodeExpandSecretRef.namespace: Required value', volume],
  [{ volumes: [{ name: 'v', csi: { driver: 'd', nodePublishSecretRef: {} } }] }, 'SecretRef.name: Required value', pod],
  [{}, 'type is required when appArmorProfile is set', appArmor],
  [{ type: 'Localhost' }, 'must be set when AppArmor type is Localhost', appArmor],
  [{ type: 'Localhost', localhostProfile: 'a' }, '201 Created', appArmor],
  [[{}], 'scheduling.tolerations.tolerations[0].operator: Invalid value: ""', runtimeClass],
  [[{ key: 'a' }, { key: 'a' }], 'scheduling.tolerations[1]: Duplicate value: core.Toleration{Key:"a"', runtimeClass],
  [{ name: 'other' }, '422 TokenRequest.authentication.k8s.io "default" is invalid: metadata.name', token],
  [{ namespace: 'other' }, '400 the namespace of the provided object does not match', token],
  [{ name: 'default', namespace: 'default' }, '201 Created', token],
])('%j gets %s', (input, expected, send) => {
  expect(send(input)).toContain(expected)
})
