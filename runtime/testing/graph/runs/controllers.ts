/** Sample runs for the branches in which controllers repair what someone else has changed. */

import type { ApiObject, Deployment } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { buildClaimSpec, buildObject, buildPod, buildService, buildTemplate, buildWorkload } from '../manifests.ts'
import { editStoredObject } from './requests.ts'

/** Rolls workloads back, and then makes the names of their revisions collide. */
export function runRevisionsScenario(cluster: Cluster): void {
  const { kubectl } = cluster
  cluster.apply([
    buildWorkload('Deployment', 'web', { strategy: { type: 'Recreate' } }),
    buildWorkload('DaemonSet', 'agent'),
    buildWorkload('StatefulSet', 'db', { serviceName: 'db', replicas: 0 }),
  ])
  cluster.run('1s')
  for (const tag of [2, 1]) {
    for (const workload of ['deploy/web', 'ds/agent', 'sts/db'])
      kubectl.setImage(workload, { app: `example.com/app:${tag}` })
    cluster.run('5s')
  }
  // Each revision keeps its name, but no longer has the template whose hash is in that name.
  const spec = { template: buildTemplate('web', { image: 'example.com/other:1' }) }
  for (const { metadata } of cluster.get('replicasets')) kubectl.patch(`rs/${metadata.name}`, { spec })
  for (const { metadata } of cluster.get('controllerrevisions'))
    editStoredObject(cluster, `controllerrevisions/default/${metadata.name}`, { data: { spec } })
  kubectl.scale('sts/db', 1)
  // Only the APIs before apps/v1 accepted an empty selector.
  const { metadata, spec: current } = cluster.get('deployments', 'web') as Deployment
  editStoredObject(cluster, 'deployments/default/web', {
    metadata: { ...metadata, generation: 9 },
    spec: { ...current, selector: {} },
  })
}

/** Controllers meet a write that fails, a cache that lags, and an object that goes while they look at it. */
export function runLaggingControllersScenario(cluster: Cluster): void {
  const { kubectl, faults } = cluster
  faults.inject({ kind: 'fail-request', verb: 'create', resource: 'endpoints', times: 1 })
  cluster.apply([buildService('web'), buildWorkload('ReplicaSet', 'web', { replicas: 0 })])
  cluster.run('2s')

  faults.inject({ kind: 'hold-watch', resource: 'pods', duration: '2s' })
  kubectl.scale('rs/web', 1)
  cluster.run('1s')
  kubectl.scale('rs/web', 2)
  cluster.run('2s')

  faults.inject({ kind: 'delay-request', verb: 'get', resource: 'configmaps', delay: '1s', times: 1 })
  const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'missing', uid: 'missing' }]
  cluster.apply(buildObject('v1', 'ConfigMap', 'orphan', {}, { ownerReferences }))
  kubectl('delete configmap orphan --wait=false --ignore-not-found')
  cluster.run('3s')
  kubectl('delete service/web rs/web --cascade=foreground --wait=false')
  cluster.run('2s')
}

/** A Job adopts a pod and is scaled down, and a CronJob does not learn that it has created its Job. */
export function runJobChangesScenario(cluster: Cluster): void {
  const container = { image: 'busybox', command: ['sleep', '999'] }
  const template = buildTemplate('work', container, { restartPolicy: 'Never' })
  const selector = { matchLabels: template.metadata.labels }
  cluster.apply([
    buildPod('work', container),
    buildObject('batch/v1', 'Job', 'work', { spec: { parallelism: 2, manualSelector: true, selector, template } }),
    buildObject('batch/v1', 'CronJob', 'report', {
      spec: { schedule: '* * * * *', jobTemplate: { spec: { template } } },
    }),
  ])
  cluster.run('3s')
  cluster.kubectl.patch('job/work', { spec: { parallelism: 0 } })
  cluster.faults.inject({ kind: 'lose-response', verb: 'create', resource: 'jobs', times: 1 })
  cluster.run('60s')
}

/** Deletes one of two owners, a chain of owners in the foreground, and objects that controllers maintain. */
export function runDeletionsScenario(cluster: Cluster): void {
  const { kubectl } = cluster
  const createConfigMap = (name: string, owners: readonly string[] = [], finalizers: readonly string[] = []) => {
    const ownerReferences = owners.map((owner) => toOwnerReference(cluster.get('configmaps', owner) as ApiObject))
    cluster.apply(buildObject('v1', 'ConfigMap', name, {}, { ownerReferences, finalizers }))
  }
  createConfigMap('root')
  createConfigMap('other')
  createConfigMap('shared', ['root', 'other'])
  createConfigMap('child', ['root'])
  createConfigMap('grandchild', ['child'])
  createConfigMap('held', ['grandchild'], ['example.com/hold'])
  const annotations = { 'kubernetes.io/service-account.name': 'missing' }
  cluster.apply([
    buildObject('v1', 'Secret', 'token', { type: 'kubernetes.io/service-account-token' }, { annotations }),
    buildObject('v1', 'Namespace', 'team'),
    buildService('web'),
  ])
  cluster.run('1s')
  for (const object of ['configmap/grandchild', 'configmap/root', 'namespace/team'])
    kubectl(`delete ${object} --cascade=foreground --wait=false`)
  editStoredObject(cluster, 'namespaces/team', { status: { phase: 'Active' } })
  // Only a retry syncs an aggregated role that no longer exists.
  cluster.faults.inject({ kind: 'fail-request', verb: 'patch', resource: 'clusterroles', duration: '1s' })
  for (const role of ['system:aggregate-to-admin', 'admin']) kubectl.delete(`clusterrole/${role}`)
  const labels = {
    'kubernetes.io/service-name': 'web',
    'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
  }
  cluster.apply(buildObject('discovery.k8s.io/v1', 'EndpointSlice', 'extra', { addressType: 'IPv6' }, { labels }))
  cluster.run('15s')
}

function toOwnerReference({ apiVersion, kind, metadata: { name, uid } }: ApiObject) {
  return { apiVersion, kind, name, uid, blockOwnerDeletion: true }
}

/** Binds and reclaims volumes that an administrator has created, and chooses a default class after a claim exists. */
export function runStaticVolumesScenario(cluster: Cluster): void {
  const setDefaultClass = (isDefault: boolean) =>
    cluster.kubectl(`annotate sc/standard --overwrite storageclass.kubernetes.io/is-default-class=${isDefault}`)
  setDefaultClass(false)
  for (const policy of ['Delete', 'Recycle']) {
    const name = policy.toLowerCase()
    const { accessModes, resources } = buildClaimSpec()
    const spec = { accessModes, capacity: resources.requests, hostPath: { path: `/tmp/${name}` } }
    cluster.apply([
      buildObject('v1', 'PersistentVolume', name, { spec: { ...spec, persistentVolumeReclaimPolicy: policy } }),
      buildObject('v1', 'PersistentVolumeClaim', name, { spec: buildClaimSpec() }),
    ])
  }
  cluster.apply(buildObject('v1', 'PersistentVolumeClaim', 'classless', { spec: buildClaimSpec('9Gi') }))
  setDefaultClass(true)
  cluster.run('20s')
  cluster.kubectl('delete pvc delete recycle')
  cluster.run('2s')
}

/** A budget asks an unusual owner for its scale and blocks a drain. A DisruptionTarget condition expires. */
export function runDisruptionScenario(cluster: Cluster): void {
  const { kubectl } = cluster
  const spec = { maxUnavailable: 0, selector: { matchLabels: { app: 'web' } } }
  cluster.apply([buildPod('web'), buildWorkload('Deployment', 'owner', { replicas: 0 })])
  const owner = { ...toOwnerReference(cluster.get('deployments', 'owner') as ApiObject), controller: true }
  kubectl.patch('pod/web', { metadata: { ownerReferences: [owner] } })
  cluster.apply(buildObject('policy/v1', 'PodDisruptionBudget', 'web', { spec }))
  cluster.run('5s')
  kubectl.attempt('drain node-1 --force --timeout=6s')
  const conditions = [{ type: 'DisruptionTarget', status: 'True', lastTransitionTime: '2020-01-01T00:00:00Z' }]
  kubectl.patch('pod/web', { status: { conditions } }, { subresource: 'status' })
  cluster.run('1s')
}

/** Adds a Node that has no kubelet, while the controllers' first patches of it fail. */
export function runSilentNodeScenario(cluster: Cluster): void {
  cluster.faults.inject({ kind: 'fail-request', verb: 'patch', resource: 'nodes', status: 409, duration: '1s' })
  cluster.apply(buildObject('v1', 'Node', 'silent', {}, { labels: { 'kubernetes.io/os': 'linux' } }))
  cluster.run('70s')
}
