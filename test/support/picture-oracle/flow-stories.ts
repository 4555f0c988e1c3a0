/** Stories that together take every built-in main flow. Most are the runs from which models record their events. */
import type { Cluster } from '#runtime/cluster/cluster'
import { buildClaimSpec, buildObject, buildPod } from '#runtime/testing/graph/manifests'
import type { SampleRun } from '#runtime/testing/graph/record'
import { BUILT_IN_SAMPLE_RUNS } from '#runtime/testing/graph/runs/index'

const REUSED_RUNS =
  /^run(Rollouts|Pods|ApiRequests|DataPath|Jobs|PodResources|NodeFailure|Scheduling|ControlPlaneChanges|Autoscaling|Cloud|ClusterAutoscaler|Storage|NodeBootstrap|FakeNodes|CreatedKeys)Scenario$/

function reclaimVolumes(cluster: Cluster): void {
  // The controller cannot delete a directory outside /tmp, so the last volume fails.
  for (const [policy, directory] of [
    ['Retain', 'tmp'],
    ['Delete', 'tmp'],
    ['Recycle', 'tmp'],
    ['Delete', 'data'],
  ]) {
    const name = `${directory}-${policy}`.toLowerCase()
    const spec = {
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      hostPath: { path: `/${directory}/${name}` },
      storageClassName: name,
      persistentVolumeReclaimPolicy: policy,
    }
    cluster.apply([
      buildObject('v1', 'PersistentVolume', name, { spec }),
      buildObject('v1', 'PersistentVolumeClaim', name, { spec: { ...buildClaimSpec('1Gi'), storageClassName: name } }),
    ])
  }
  cluster.run('16s')
  cluster.kubectl('delete pvc --all')
  cluster.run('2s')
}

function addNodeAndLoseRuntime(cluster: Cluster): void {
  cluster.addNode()
  cluster.apply(buildPod('web', {}, { nodeName: 'node-1' }))
  cluster.run('30s')
  cluster.faults.stop('containerd/node-1')
  cluster.run('60s')
  cluster.faults.start('containerd/node-1')
  cluster.faults.crash('kube-controller-manager/cp-1')
  cluster.run('4m')
}

function registerApiService(cluster: Cluster): void {
  const service = { namespace: 'default', name: 'missing' }
  const spec = { group: 'example.com', version: 'v1', groupPriorityMinimum: 100, versionPriority: 100, service }
  cluster.apply(buildObject('apiregistration.k8s.io/v1', 'APIService', 'v1.example.com', { spec }))
  cluster.run('1s')
}

function throttleCloudApi(cluster: Cluster): void {
  cluster.faults.inject({ kind: 'throttle-cloud-api', perSecond: 1, duration: '1s' })
  cluster.run('2s')
}

export const FLOW_STORIES: readonly SampleRun[] = [
  ...BUILT_IN_SAMPLE_RUNS.filter(({ run }) => REUSED_RUNS.test(run.name)),
  { options: { nodes: 1 }, run: reclaimVolumes },
  { options: { nodes: 1 }, run: registerApiService },
  { options: { nodes: 1, cloud: 'aws' }, run: addNodeAndLoseRuntime },
  { options: { nodes: 0, cloud: 'aws' }, run: throttleCloudApi },
]
