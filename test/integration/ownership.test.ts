/** Which changes wake a controller, and which objects it takes for owners. */
import { expect, test } from 'vitest'
import { newControllerRef } from '#client/controller/owner-references'
import type { ApiObject, Pod } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'

const base = createCluster({
  nodes: 2,
  kubernetesVersion: '1.34',
  resources: [{ group: 'example.com', version: 'v1', kind: 'Fleet', plural: 'fleets', namespaced: true }],
})
const CONTAINERS = 'containers: [{name: main, image: busybox, command: [sleep, 1d]}]'
const CLAIM_SPEC = 'spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}'
const buildWorkload = (kind: string, spec = '') => `{apiVersion: apps/v1, kind: ${kind}, metadata: {name: db},
  spec: {selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {${CONTAINERS}}}, ${spec}}}`

test('a Pending StatefulSet pod gets its deleted claim back', () => {
  const cluster = base.fork()
  cluster.apply(buildWorkload('StatefulSet', `volumeClaimTemplates: [{metadata: {name: data}, ${CLAIM_SPEC}}]`))
  cluster.waitForReady()
  cluster.kubectl(`drain ${cluster.pod('db-0').nodeName}`)
  cluster.run('30s')
  expect(cluster.pod('db-0').phase).toBe('Pending')
  cluster.kubectl('delete pvc data-db-0 --wait=false')
  cluster.run('7m')
  expect(cluster.pod('db-0').ready).toBe(true)
})

test.each([
  ['ReplicaSet', 'replicas: 2'],
  ['DaemonSet', ''],
  ['StatefulSet', 'replicas: 2'],
])('any update of a pod ends the backoff of its %s', (kind, spec) => {
  const cluster = base.fork()
  cluster.kubectl('create quota one --hard=pods=1')
  cluster.run('2s')
  cluster.apply(buildWorkload(kind, spec))
  cluster.run('200s')
  cluster.kubectl('delete quota one')
  cluster.run('2s')
  expect(cluster.get('pods', { namespace: 'default' })).toHaveLength(1)
  cluster.kubectl('annotate pods --all touched=yes')
  cluster.run('2s')
  expect(cluster.get('pods', { namespace: 'default' })).toHaveLength(2)
})

test('a recreated StatefulSet ignores the removal of the old pod, and waits for its backoff', () => {
  const cluster = base.fork()
  cluster.apply(buildWorkload('StatefulSet'))
  cluster.waitForReady()
  cluster.kubectl('delete statefulset db')
  cluster.apply(buildWorkload('StatefulSet'))
  cluster.runUntil(() => !cluster.exists('pods', 'db-0'))
  cluster.run('2s')
  expect(cluster.exists('pods', 'db-0')).toBe(false)
  cluster.runUntil(() => cluster.exists('pods', 'db-0'))
})

test('a pod gets its ephemeral claim as soon as a foreign claim with that name is deleted', () => {
  const cluster = base.fork()
  cluster.apply(`{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: db-0-my-data}, ${CLAIM_SPEC}}`)
  cluster.apply(`{apiVersion: v1, kind: Pod, metadata: {name: db-0},
    spec: {${CONTAINERS}, volumes: [{name: my-data, ephemeral: {volumeClaimTemplate: {${CLAIM_SPEC}}}}]}}`)
  cluster.run('100s')
  cluster.kubectl('delete pvc db-0-my-data --wait=false')
  cluster.run('2s')
  expect(cluster.get('persistentvolumeclaims', 'db-0-my-data')?.metadata.ownerReferences).toMatchObject([
    { name: 'db-0' },
  ])
})

function createBudgetOverCustomOwner(kind: string, version: string) {
  const cluster = base.fork()
  const served = 'served: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}'
  cluster.apply(`{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: databases.example.com},
    spec: {group: example.com, scope: Namespaced, names: {kind: Database, plural: databases}, versions: [
      {name: v1, storage: true, ${served},
        subresources: {scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas}}},
      {name: v1beta1, storage: false, ${served}}]}}`)
  cluster.run('35s')
  cluster.apply(`{apiVersion: example.com/v1, kind: ${kind}, metadata: {name: db}, spec: {replicas: 2}}`)
  const owner = cluster.get(`${kind.toLowerCase()}s.example.com`, 'db') as ApiObject
  const reference = JSON.stringify(newControllerRef({ ...owner, apiVersion: `example.com/${version}` }))
  for (const n of [1, 2])
    cluster.apply(`{apiVersion: v1, kind: Pod, metadata: {name: db-${n}, ownerReferences: [${reference}]},
      spec: {nodeName: node-${n}, ${CONTAINERS}}}`)
  cluster.apply(
    '{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: db}, spec: {maxUnavailable: 1, selector: {}}}',
  )
  cluster.run('30s')
  return cluster
}

test.each(['v1', 'v1beta1'])('a budget reads the scale of a custom owner that is referenced as %s', (version) => {
  const cluster = createBudgetOverCustomOwner('Database', version)
  cluster.kubectl('drain node-1 --timeout=60s')
  expect(() => cluster.kubectl('drain node-2 --timeout=10s')).toThrow(/disruption budget/)
})

test.each([
  ['Fleet', 'v1', 'fleets.example.com does not implement the scale subresource'],
  ['Database', 'v2', 'no matches for kind "Database" in version "example.com/v2"'],
])('a budget over a %s %s allows no disruption', (kind, version, message) => {
  expect(createBudgetOverCustomOwner(kind, version).get('poddisruptionbudgets.policy', 'db')).toMatchObject({
    status: { disruptionsAllowed: 0, conditions: [{ reason: 'SyncFailed', message }] },
  })
})

test.each(['background', 'foreground'])('kinds of configuration are collected in the %s', (cascade) => {
  const cluster = base.fork()
  cluster.apply('{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: owner}, value: 1}')
  const owner = newControllerRef(cluster.get('priorityclasses.scheduling.k8s.io', 'owner') as ApiObject)
  cluster.apply(`{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration,
    metadata: {name: guard, ownerReferences: [${JSON.stringify(owner)}]}}`)
  cluster.run('2s')
  expect(cluster.exists('validatingwebhookconfigurations', 'guard')).toBe(true)
  cluster.kubectl(`delete priorityclass owner --cascade=${cascade}`)
  cluster.run('2s')
  expect(cluster.exists('validatingwebhookconfigurations', 'guard')).toBe(false)
})

test.each([
  ['terminating', 'sleep 1d'],
  ['succeeded', 'exit 0'],
  ['failed', 'exit 1'],
])('an eviction marks a %s pod', (state, script) => {
  const cluster = base.fork()
  cluster.apply(`{apiVersion: v1, kind: Pod, metadata: {name: app},
    spec: {nodeName: node-1, restartPolicy: Never, containers: [{name: main, image: busybox, command: [sh, -c, ${script}]}]}}`)
  cluster.run('30s')
  let last: Pod | undefined
  cluster.watch$('pods', { namespace: 'default' }).subscribe(({ object }) => {
    last = object as Pod
  })
  if (state === 'terminating') cluster.kubectl('delete pod app --wait=false')
  cluster.kubectl('drain node-1 --force')
  expect(last?.status?.conditions?.map(({ reason }) => reason)).toContain('EvictionByEvictionAPI')
})

test('identical owner references are merged, and different controllers are refused', () => {
  const cluster = base.fork()
  const owner = newControllerRef(cluster.get('serviceaccounts', 'default') as ApiObject)
  const expectOneOwner = () => expect(cluster.get('configmaps', 'owned')?.metadata.ownerReferences).toEqual([owner])
  const patch = (...ownerReferences: object[]) =>
    cluster.kubectl.patch('configmap/owned', { metadata: { ownerReferences } }, { type: 'merge' })
  cluster.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'owned', ownerReferences: [owner, owner] } })
  expectOneOwner()
  expect(patch(owner, owner).warnings[0]).toContain(`duplicate UID(s) observed: ${owner.uid}`)
  expectOneOwner()
  expect(() => patch(owner, { ...owner, blockOwnerDeletion: false })).toThrow('Only one reference')
})
