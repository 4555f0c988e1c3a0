/** Sample runs for the less common states of containers, the runtime and the kubelet. */
import type { Cluster } from '#runtime/cluster/cluster'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { buildPod } from '../manifests.ts'

export const CONTAINER_OPTIONS: ClusterOptions = {
  nodes: 1,
  images: [
    { image: 'stubborn', ignoresTerm: true },
    { image: 'large', memory: '100M', size: '1M' },
    { image: 'client', dependsOn: [{ url: 'http://missing', atStart: true }] },
  ],
}

/** Runs containers that cannot start, and containers that do not stop at SIGTERM. */
export function runContainerFailuresScenario(cluster: Cluster): void {
  const containers = ['first', 'second'].map((name) => ({ name, image: 'nginx' }))
  cluster.apply([
    buildPod('stubborn', { image: 'stubborn' }),
    buildPod('over-limit', { image: 'large', resources: { limits: { memory: '50Mi' } } }),
    buildPod('client', { image: 'client' }),
    buildPod('same-port', {}, { containers }),
    buildPod('paused'),
  ])
  cluster.run('20s')
  cluster.faults.inject({ kind: 'pause', pods: 'pod/paused' })
  cluster.kubectl('delete pod stubborn paused --grace-period=2')
}

/** Image volumes and the kubelet's second look at its Node need 1.35. Only Docker stops containers after a crash. */
export const KUBELET_OPTIONS: ClusterOptions = { ...CONTAINER_OPTIONS, kubernetesVersion: '1.35', runtime: 'docker' }

/** Confronts a kubelet with a misplaced pod, impossible resizes, an outage of its runtime and a full disk. */
export function runKubeletFailuresScenario(cluster: Cluster): void {
  const { kubectl, faults } = cluster
  const resources = { requests: { cpu: '100m', memory: '10Mi' }, limits: { memory: '200Mi' } }
  cluster.apply([
    buildPod('misplaced', {}, { nodeName: 'node-1', nodeSelector: { disk: 'ssd' } }),
    buildPod(
      'unhealthy',
      {
        image: 'busybox',
        command: ['sleep', '999'],
        livenessProbe: { exec: { command: ['false'] }, periodSeconds: 1 },
      },
      { restartPolicy: 'Never', terminationGracePeriodSeconds: 1 },
    ),
    buildPod('never-pulled', { image: 'absent', imagePullPolicy: 'Never' }, { activeDeadlineSeconds: 5 }),
    buildPod('long-name', {}, { hostname: 'h'.repeat(63), subdomain: 'web', setHostnameAsFQDN: true }),
    buildPod('resized', { image: 'large', resources }),
    buildPod(
      'stubborn',
      { image: 'stubborn', volumeMounts: [{ name: 'data', mountPath: '/data' }] },
      { volumes: [{ name: 'data', image: { reference: 'example.com/data:1' } }] },
    ),
  ])
  cluster.run('10s')
  for (const change of [{ limits: { memory: '50Mi' } }, { requests: { cpu: '99' } }]) {
    const containers = [{ name: 'app', resources: change }]
    kubectl.patch('pod/resized', { spec: { containers } }, { subresource: 'resize' })
    cluster.run('3s')
  }
  kubectl.delete('pod/stubborn', { wait: false })
  cluster.run('1s')
  faults.crash('docker/node-1')
  cluster.run('30s')
  faults.inject({ kind: 'stop', process: 'docker/node-1', duration: '50s' })
  faults.inject({ kind: 'fail-request', verb: 'update', resource: 'leases', name: 'node-1', times: 5 })
  cluster.run('60s')
  faults.inject({ kind: 'consume-disk', host: 'node-1', quantity: '95Gi' })
  cluster.run('15s')
}
