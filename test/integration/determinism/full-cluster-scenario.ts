/** A long scenario on the shop example that involves every component, used to measure coverage by cluster runs. */
import { type Cluster, type ClusterOptions, createCluster } from '#runtime/public-api/index'
import { runCustomResourceScenario } from '#test/support/custom-resource-scenario'
import { runEphemeralVolumeScenario } from '#test/support/ephemeral-volume-scenario'
import { GUEST_NAMESPACE_MANIFEST, GUEST_RESOURCE_MANIFESTS } from '#test/support/guest-namespace'
import { addOtherWorkloads, triggerPreemption } from '#test/support/other-workloads'
import { SHOP_MANIFESTS } from './digest.ts'
import { isShopAvailable } from './shop-scenario.ts'

export const HTTP_CLIENT_ADDRESS = 'traffic/network/1'
const SHOP = { namespace: 'shop' }
const image = (version: string) => ({ api: `registry.example.com/shop/api:${version}` })

/** Runs the scenario. `onCreate` receives the cluster before simulated time advances. */
export function runFullClusterScenario(options: ClusterOptions, onCreate: (cluster: Cluster) => void): Cluster {
  const cluster = createCluster({
    nodes: 3,
    controlPlanes: 3,
    seed: 7,
    ready: false,
    metricsServer: true,
    ingress: true,
    ...options,
  })
  onCreate(cluster)
  cluster.runUntil(({ revision }) => revision > 0 && cluster.node('node-3').ready, { within: '5m' })
  for (const manifest of SHOP_MANIFESTS) cluster.apply(manifest)
  cluster.runUntil(isShopAvailable, { within: '5m' })
  for (const phase of [
    startHttpClient,
    addGuestNamespace,
    runRollouts,
    crashAndPauseProcesses,
    failNodeAndPartition,
    drainNode,
    triggerPreemption,
    addWorkloadsAndTearDown,
  ])
    phase(cluster)
  return cluster
}

/** Starts a client that requests the shop's page every second. */
function startHttpClient(cluster: Cluster): void {
  cluster.traffic('http://web.shop.svc.cluster.local./', { perSecond: 1 })
}

/** Adds a namespace with a ResourceQuota. */
function addGuestNamespace(cluster: Cluster): void {
  cluster.kubectl('create -f -', { stdin: GUEST_NAMESPACE_MANIFEST })
  cluster.run('2s')
  cluster.apply(GUEST_RESOURCE_MANIFESTS)
  cluster.run('10s')
}

function runRollouts({ kubectl }: Cluster): void {
  kubectl.setImage('deployment/api', image('1.5.0'), SHOP)
  kubectl.rolloutStatus('deployment/api', SHOP)
  kubectl.setImage('deployment/api', image('1.6.0'), SHOP)
  kubectl.rolloutUndo('deployment/api', SHOP)
  kubectl.scale('deployment/web', 5, SHOP)
  kubectl.rolloutRestart('deployment/cart', SHOP)
  kubectl.rolloutStatus('deployment/cart', SHOP)
  kubectl.scale('deployment/web', 2, SHOP)
}

const PROCESSES = ['kubelet/node-1', 'containerd/node-1', 'kube-proxy/node-3', 'etcd/cp-1', 'kube-apiserver/cp-2']

function crashAndPauseProcesses(cluster: Cluster): void {
  for (const process of PROCESSES) {
    cluster.faults.crash(process)
    cluster.run('5s')
  }
  cluster.faults.pause('kube-scheduler/cp-1')
  cluster.faults.pause('kube-controller-manager/cp-1')
  cluster.run('40s')
  cluster.faults.resume('kube-scheduler/cp-1')
  cluster.faults.resume('kube-controller-manager/cp-1')
  cluster.runUntil(isShopAvailable, { within: '10m' })
}

function failNodeAndPartition(cluster: Cluster): void {
  cluster.faults.powerOff('node-2')
  cluster.faults.partition('cp-1', 'cp-3')
  cluster.run('7m')
  cluster.faults.heal('cp-1', 'cp-3')
  cluster.faults.powerOn('node-2')
  cluster.runUntil((c) => c.node('node-2').ready && isShopAvailable(c), { within: '10m' })
}

function drainNode(cluster: Cluster): void {
  cluster.kubectl.drain('node-3', { ignoreDaemonsets: true, deleteEmptydirData: true, force: true, within: '5m' })
  cluster.runUntil(isShopAvailable, { within: '10m' })
  cluster.kubectl.uncordon('node-3')
}

function addWorkloadsAndTearDown(cluster: Cluster): void {
  addOtherWorkloads(cluster)
  cluster.run('10s')
  cluster.kubectl('get pods -A')
  cluster.kubectl.delete('job/endless')
  runCustomResourceScenario(cluster)
  runEphemeralVolumeScenario(cluster)
  cluster.kubectl.delete('deployment/web', SHOP)
  cluster.kubectl.delete('namespace/shop')
  cluster.run('1m')
}
