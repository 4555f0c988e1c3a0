/** Sample runs for clouds, storage, certificates and the optional node components. */

import { createCsrCleanerRegistration } from '#machines/control-plane/kube-controller-manager/controllers/certificates/index'
import { CLOUD_API_ADDRESS, type CloudCall } from '#protocol/cloud'
import type { Cluster } from '#runtime/cluster/cluster'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { buildClaimSpec, buildObject, buildPod, buildService, buildTemplate, buildWorkload } from '../manifests.ts'
import { editStoredObject } from './requests.ts'

const buildPodWithVolume = (name: string, source: object) =>
  buildPod(name, { volumeMounts: [{ name: 'data', mountPath: '/data' }] }, { volumes: [{ name: 'data', ...source }] })

export function runCloudScenario(cluster: Cluster): void {
  cluster.apply([buildPod('web'), buildService('web', { type: 'LoadBalancer' })])
  cluster.run('60s')
  const stop = cluster.faults.inject({ kind: 'stop-instance', node: 'node-1' })
  cluster.faults.inject({ kind: 'delete-instance', node: 'node-2' })
  cluster.run('70s')
  stop.stop()
  cluster.kubectl.delete('service/web')
}

/** Changes what the cloud controllers maintain, behind their backs, and then disturbs the cloud. */
export function runCloudRepairsScenario(cluster: Cluster): void {
  const { kubectl, faults } = cluster
  cluster.apply(buildService('web', { type: 'LoadBalancer' }))
  cluster.run('10s')
  editStoredObject(cluster, 'services/specs/default/web', {
    metadata: { ...cluster.get('services', 'web')?.metadata, uid: 'recreated' },
  })
  kubectl('label node/node-1 topology.kubernetes.io/zone-')
  kubectl.patch('node/node-1', { status: { addresses: null } }, { subresource: 'status' })
  faults.inject({ kind: 'stop-instance', node: 'node-2' })
  cluster.run('5m')
  faults.inject({ kind: 'interrupt-spot', node: 'node-1' })
  faults.inject({ kind: 'throttle-cloud-api', perSecond: 1 })
  cluster.run('1s')
}

export const NODE_POOL_OPTIONS: ClusterOptions = {
  cloud: 'aws',
  nodePools: [{ name: 'pool', size: 2, maxSize: 4, autoReplace: true, launchTime: '1s' }],
}

/** Changes a pool in every way, while its launches succeed and while they fail. */
export function runNodePoolScenario(cluster: Cluster): void {
  const { faults, system } = cluster
  const callPool = (call: CloudCall, args: object): void => {
    system.call(CLOUD_API_ADDRESS, { type: 'cloud.request', call, target: 'pool', args }, 'sample-client/workstation')
    cluster.run('2s')
  }
  faults.inject({ kind: 'interrupt-spot', node: 'node-1' })
  for (const delta of [1, 9]) callPool('IncreaseSize', { delta })
  for (const name of ['node-2', 'node-9']) callPool('DeleteNodes', { names: [name] })
  for (const error of [undefined, 'out of capacity']) {
    const fault = faults.inject({ kind: 'fail-launch', pool: 'pool', error })
    cluster.addNode()
    cluster.run('2s')
    fault.stop()
  }
  faults.inject({ kind: 'crash', process: CLOUD_API_ADDRESS })
  cluster.run('2s')
  cluster.removeNode('node-6', { drain: false })
  faults.inject({ kind: 'delete-instance', node: 'node-3' })
  cluster.run('2s')
  faults.inject({ kind: 'fail-launch', pool: 'pool', error: 'out of capacity', duration: '2s' })
  cluster.addNode()
  cluster.run('65s')
}

export const CLUSTER_AUTOSCALER_OPTIONS: ClusterOptions = {
  cloud: 'gcp',
  zones: 1,
  nodePools: [{ name: 'pool', size: 1, maxSize: 3, launchTime: '1s' }],
  autoscalerSettings: {
    scanInterval: '2s',
    scaleDownUnneededTime: '2s',
    scaleDownDelayAfterAdd: '30s',
    unremovableNodeRecheckTimeout: '2s',
    nodeDeleteDelayAfterTaint: '1s',
    maxPodEvictionTime: '1s',
    maxNodeProvisionTime: '4s',
    initialNodeGroupBackoffDuration: '2s',
    maxNodeGroupBackoffDuration: '2s',
  },
}

/** Grows a pool after launches that fail, shrinks it after a drain that fails, and then halts the autoscaler. */
export function runClusterAutoscalerScenario(cluster: Cluster): void {
  const { faults, kubectl } = cluster
  const template = buildTemplate('web', { resources: { requests: { cpu: '1' } } })
  cluster.apply([
    buildPod('filler', { resources: { requests: { cpu: '3500m' } } }, { nodeName: 'node-1' }),
    buildPod('anchor', {}, { nodeName: 'node-1' }),
    buildWorkload('Deployment', 'web', { template }),
  ])
  for (const error of ['out of capacity', undefined]) {
    const fault = faults.inject({ kind: 'fail-launch', pool: 'pool', error })
    cluster.run('6s')
    fault.stop()
  }
  cluster.runUntil((c) => c.deployment('web').available)
  faults.inject({ kind: 'fail-request', verb: 'create', resource: 'pods', subresource: 'eviction', times: 1 })
  kubectl.delete('pod/filler')
  cluster.runUntil((c) => c.events({ fieldSelector: 'reason=ScaleDownFailed' }).length > 0)
  cluster.run('20s')
  // The cloud's node controller would delete these Nodes, which have no instance.
  faults.inject({ kind: 'fail-cloud-api' })
  for (const name of ['lost-1', 'lost-2', 'lost-3', 'lost-4']) {
    cluster.apply(buildObject('v1', 'Node', name))
    const metadata = { ...cluster.get('nodes', name)?.metadata, creationTimestamp: '2000-01-01T00:00:00Z' }
    editStoredObject(cluster, `minions/${name}`, { metadata })
  }
  cluster.run('3s')
}

export function runStorageScenario(cluster: Cluster): void {
  const claim = (size: string) =>
    buildObject('v1', 'PersistentVolumeClaim', 'data', { spec: { ...buildClaimSpec(size), storageClassName: 'disks' } })
  cluster.apply([
    buildObject('storage.k8s.io/v1', 'StorageClass', 'disks', {
      provisioner: 'ebs.csi.aws.com',
      allowVolumeExpansion: true,
    }),
    claim('1Gi'),
    buildPodWithVolume('db', { persistentVolumeClaim: { claimName: 'data' } }),
    buildPodWithVolume('shared', { nfs: { server: 'nfs.example.com', path: '/' } }),
  ])
  cluster.run('30s')
  cluster.apply(claim('2Gi'))
  cluster.run('90s')
  for (const object of ['pod/db', 'pod/shared', 'pvc/data']) cluster.kubectl.delete(object)
  cluster.run('30s')
}

/** A PEM request for `O=system:nodes, CN=system:node:node-1`, in base64. */
const NODE_CERTIFICATE_REQUEST =
  'LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlIdk1JR1dBZ0VBTURReEZUQVRCZ05WQkFvTURITjVjM1JsYlRwdWIyUmxjekViTUJrR0ExVUVBd3dTYzNsegpkR1Z0T201dlpHVTZibTlrWlMweE1Ga3dFd1lIS29aSXpqMENBUVlJS29aSXpqMERBUWNEUWdBRVRnRWthVGQ3Ck9qcm51NzViSmZ6TGlFL3ptYisvMzhNTjB1TmZWYVY5ZVlhd0JEd0dQSFY5ZUFjSlN5MVZyK2hpWWR1MVlXMDgKcmcwRDQremJHaDdHb3FBQU1Bb0dDQ3FHU000OUJBTUNBMGdBTUVVQ0lGRTIvZWtGL0puMkhqVSsySGF0aTQyRwo3ZDdWOVNFWmRPVEdNZEp1N0szQ0FpRUF2NlJGN0dLY3JtTmRnRTJ2MVFER0hXOUlOUTh0em5FQzRtQjROeTVPCkRTOD0KLS0tLS1FTkQgQ0VSVElGSUNBVEUgUkVRVUVTVC0tLS0tCg=='

/** The cleaner of certificate requests makes a pass every 10 s instead of every hour. */
export const NODE_BOOTSTRAP_OPTIONS: ClusterOptions = {
  nodes: 1,
  machines: createCsrCleanerRegistration(10_000).machines,
}

export function runNodeBootstrapScenario(cluster: Cluster): void {
  const stringData = {
    'token-id': 'abcdef',
    'token-secret': '0123456789abcdef',
    'usage-bootstrap-signing': 'true',
    expiration: '2026-01-01T00:00:30Z',
  }
  cluster.apply([
    buildObject('v1', 'ConfigMap', 'cluster-info', { data: { kubeconfig: '{}' } }, { namespace: 'kube-public' }),
    buildObject(
      'v1',
      'Secret',
      'bootstrap-token-abcdef',
      { type: 'bootstrap.kubernetes.io/token', stringData },
      { namespace: 'kube-system' },
    ),
    buildObject('certificates.k8s.io/v1', 'CertificateSigningRequest', 'node-1', {
      spec: {
        request: NODE_CERTIFICATE_REQUEST,
        signerName: 'kubernetes.io/kube-apiserver-client-kubelet',
        usages: ['digital signature', 'client auth'],
      },
    }),
  ])
  cluster.run('30s')
  // The cleaner deletes a request an hour after its denial.
  const conditions = [{ type: 'Denied', status: 'True', lastUpdateTime: '2020-01-01T00:00:00Z' }]
  editStoredObject(cluster, 'certificatesigningrequests/node-1', { status: { conditions } })
  cluster.run('11s')
}

export function runNodePressureScenario(cluster: Cluster): void {
  cluster.apply(['node-1', 'node-2'].map((nodeName) => buildPod(nodeName, {}, { nodeName })))
  cluster.run('10s')
  cluster.faults.inject({ kind: 'consume-memory', host: 'node-1', quantity: '8150Mi' })
  cluster.faults.inject({ kind: 'consume-memory', pods: 'pod/node-1', quantity: '1Gi', duration: '1s' })
  cluster.faults.shutdown('node-2')
  cluster.run('40s')
}

export function runNetworkPolicyScenario(cluster: Cluster): void {
  cluster.apply([
    buildPod('web', { image: 'busybox', command: ['sh', '-c', 'echo started; sleep 999'] }),
    buildObject('networking.k8s.io/v1', 'NetworkPolicy', 'deny', { spec: { podSelector: {} } }),
  ])
  cluster.run('20s')
}

export function runSystemPodsScenario(cluster: Cluster): void {
  runNetworkPolicyScenario(cluster)
  cluster.kubectl.rolloutRestart('deployment/coredns', { namespace: 'kube-system' })
  cluster.kubectl.delete('pod/etcd-cp-1', { namespace: 'kube-system', wait: false })
  cluster.kubectl('delete pods -n kube-system -l k8s-app=kube-proxy --wait=false')
  cluster.run('20s')
}

export function runCalicoRestartScenario(cluster: Cluster): void {
  // The BGP sessions must be established first.
  cluster.run('6s')
  cluster.faults.inject({ kind: 'restart', process: 'calico-node/node-1' })
  cluster.run('5s')
}
