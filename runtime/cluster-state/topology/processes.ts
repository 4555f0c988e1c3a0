/** Builds the input that each process's machine starts with. */

import { toImageProfiles } from '#api/meta/image-profile'
import { parseQuantityValue } from '#api/meta/quantity'
import type { CustomResourceOptions } from '#api/schema/custom-resource'
import { resolveFeatures } from '#api/versions/features'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { getOwnProperty } from '#base/collections/own-property'
import { createIngressControllerImage } from '#machines/addons/ingress/manifests'
import { createMetricsApiResources } from '#machines/addons/metrics-server/kinds'
import { buildInitializedNode } from '#machines/cloud/cloud-controller-manager/node/initialization'
import { spawnCrdControllers } from '#machines/control-plane/apiextensions/index'
import { kubeApiserverActor } from '#machines/control-plane/kube-apiserver/setup'
import { buildControllerManagerInput } from '#machines/control-plane/kube-controller-manager/process'
import {
  createSchedulerActorSpecs,
  getSchedulerRecorderAddress,
  SCHEDULER_USER,
} from '#machines/control-plane/kube-scheduler/process'
import { buildNodeResources, getDefaultNodeLabels } from '#machines/node/kubelet/node/node-object'
import type { CloudProvider } from '#protocol/cloud'
import { getRuntimeAddress } from '#protocol/container-runtimes'
import { ADMIN_USER } from '#protocol/kubectl'
import type { KubeletInput } from '#protocol/kubelet'
import { METRICS_SERVER_ADDRESS } from '#protocol/metrics'
import type { Node } from '#protocol/objects'
import { POD_CIDR } from '#protocol/pod-network'
import type { EtcdPeerAddress } from '#protocol/raft'
import { getCloudProvider } from '../options/cloud-options.ts'
import type { ResolvedNodePool } from '../options/node-options.ts'
import type { ResolvedClusterOptions } from '../options/options.ts'
import { resolveSchedulerConfiguration } from '../options/scheduler-options.ts'
import { getHostIp } from './addresses.ts'
import { listInitialClasses } from './classes.ts'
import { listClusterControllers, listStoredCustomResources } from './controllers.ts'
import { getNodesFromClusterDump } from './dump.ts'
import { getCloudInstance, withNodePlacement } from './node-placement.ts'
import { getCsiControllerFlags } from './storage.ts'
import { FAKE_NODE_PREFIX, getControlPlaneEndpoint, type ProcessInputFactories } from './topology.ts'

const getDiskBytes = ({ capacity }: KubeletInput): number | undefined =>
  parseQuantityValue(capacity['ephemeral-storage']) || undefined

/** @param powerOnMs The simulated time at which the cluster's own nodes are first powered on. */
export const createProcessInputFactories = (options: ResolvedClusterOptions, powerOnMs = 0): ProcessInputFactories => ({
  etcd: (host, members) => ({
    name: host,
    members,
    quotaBackendBytes: parseQuantityValue(options.etcdQuota),
  }),
  apiserver: (host, members) => createApiserverInput(host, members, options),
  scheduler: (host) => {
    const apiserver = kubeApiserverActor.at(host)
    const { always, leading } = createSchedulerActorSpecs(
      host,
      apiserver,
      resolveSchedulerConfiguration(options),
      options.permitPlugins.map(({ id }) => id),
      resolveFeatures(options),
    )
    return {
      lease: 'kube-scheduler',
      apiserver,
      user: SCHEDULER_USER,
      recorder: getSchedulerRecorderAddress(host),
      always,
      leading,
    }
  },
  controllerManager: (host) => {
    const members = listClusterControllers(options).map(({ descriptor }) => descriptor)
    const flags = {
      ...getCsiControllerFlags(options),
      'local-path-provisioning': { config: { nodeLabels: options.labels } },
      'pod-garbage-collector': { terminatedThreshold: options.terminatedPodThreshold },
    }
    return buildControllerManagerInput(host, kubeApiserverActor.at(host), members, {
      rate: options.controllerRate,
      flags,
    })
  },
  loadBalancer: (backends) => ({ backends }),
  kubelet: (host) => withNodePlacement(createKubeletInput(host, options, powerOnMs), options),
  containerd: (host) => ({
    node: host,
    nodeIP: getHostIp(host, options.objects),
    diskBytes: getDiskBytes(withNodePlacement(createKubeletInput(host, options, powerOnMs), options)),
    images: options.ingress
      ? [createIngressControllerImage(getControlPlaneEndpoint(options)), ...toImageProfiles(options.images)]
      : toImageProfiles(options.images),
  }),
  flanneld: (host) => createCniInput(host, options),
  calicoNode: (host) => ({ clusterCIDR: POD_CIDR, ...createCniInput(host, options) }),
  coredns: (host) => ({
    host,
    apiserver: getControlPlaneEndpoint(options),
    domain: 'cluster.local',
    externalHosts: options.externalHosts,
  }),
  metricsServer: () => ({
    apiserver: getControlPlaneEndpoint(options),
    images: toImageProfiles(options.images),
  }),
  defaultClass: (host) => ({
    apiserver: kubeApiserverActor.at(host),
    user: ADMIN_USER,
    objects: listInitialClasses(options),
  }),
  kubeProxy: (host) => ({
    node: host,
    nodeIP: getHostIp(host, options.objects),
    apiserver: getControlPlaneEndpoint(options),
  }),
  netfilter: (host) => createNetfilterInput(host, options),
  clusterAutoscaler: () => createAutoscalerInput(options),
  // These values are the flags of kwok's upstream Deployment. All fake nodes share the kwok host's IP address.
  kwok: (host) => ({
    host,
    apiserver: getControlPlaneEndpoint(options),
    nodeIP: getHostIp(host),
    nodeName: '',
    nodePort: 10_247,
    cidr: '10.0.0.1/24',
  }),
  kwokctlScale: () => ({
    apiserver: getControlPlaneEndpoint(options),
    user: ADMIN_USER,
    name: FAKE_NODE_PREFIX,
    replicas: options.fakeNodes,
    capacity: options.fakeCapacity,
  }),
})

const createAutoscalerInput = (options: ResolvedClusterOptions) => ({
  apiserver: getControlPlaneEndpoint(options),
  pools: options.nodePools.flatMap((pool) => {
    const { name, minSize = 0, maxSize } = pool
    return maxSize === undefined ? [] : { name, minSize, maxSize, template: describeNewNode(options, pool) }
  }),
  settings: options.autoscalerSettings,
})

/** Returns the Node that a new instance would register in the pool's first zone, by which AWS describes a pool. */
export function describeNewNode(options: ResolvedClusterOptions, pool: ResolvedNodePool): Node {
  const host = 'node-1'
  // The cloud does not know the labels that the option `labels` gives to single nodes.
  const onlyThisPool = { ...options, nodes: 0, labels: {}, nodePools: [{ ...pool, size: 1 }] }
  const kubelet = withNodePlacement(createKubeletInput(host, onlyThisPool, 0), onlyThisPool)
  const provider = getCloudProvider(options) as CloudProvider
  const instance = getCloudInstance(onlyThisPool, host)
  const zoneLabel = options.csi && provider.disks && { [provider.disks.zoneLabel]: instance.zone }
  const node: Node = {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: host, labels: { ...getDefaultNodeLabels(host), ...zoneLabel, ...kubelet.labels } },
    spec: { taints: [...kubelet.taints] },
    status: buildNodeResources(kubelet),
  }
  const metadata = provider.instanceMetadata(instance)
  return 'error' in metadata ? node : buildInitializedNode(node, metadata)
}

const createApiserverInput = (host: string, members: readonly EtcdPeerAddress[], options: ResolvedClusterOptions) => ({
  etcd: members,
  customResources: options.metricsServer
    ? withMetricsResources(listStoredCustomResources(options))
    : listStoredCustomResources(options),
  ip: getHostIp(host),
  flags: {
    disabledAdmissionPlugins: options.disabledAdmissionPlugins,
    serviceCidr: options.serviceCidr,
    waitsForNewCrds: !options.apiOnly,
    marksServiceCidrsReady: !options.apiOnly,
    hasControllers: !options.apiOnly,
    ...(!options.apiOnly && { hostNetwork: { ip: getHostIp(host), hasKubeProxy: options.systemPods } }),
    ...(options.controlPlanes > 1 && { hasPeers: true }),
    maxObjects: options.maxObjects,
    throwsAtObjectLimit: options.strict,
  },
  extensions: spawnCrdControllers(kubeApiserverActor.at(host)),
  ...(options.cni === 'kindnet' && !options.apiOnly && { policyAgentEndpoint: getControlPlaneEndpoint(options) }),
})

const createNetfilterInput = (node: string, options: ResolvedClusterOptions) => ({
  ...options.proxySettings,
  mode: options.proxyMode,
  ipvsScheduler: options.ipvsScheduler,
  nodeIP: getHostIp(node, options.objects),
  clusterCIDR: POD_CIDR,
  serviceCIDR: '10.96.0.0/16',
})

const createCniInput = (node: string, options: ResolvedClusterOptions) => ({
  node,
  apiserver: getControlPlaneEndpoint(options),
  runtime: getRuntimeAddress(node, options.runtime),
})

/** Memoized so that all API servers get the same list and share the values cached for it. */
const withMetricsResources = memoizeByIdentity((resources: readonly CustomResourceOptions[]) => [
  ...resources,
  ...createMetricsApiResources(METRICS_SERVER_ADDRESS),
])

function createKubeletInput(host: string, options: ResolvedClusterOptions, powerOnMs: number): KubeletInput {
  const { capacity, allocatable } = (getNodesFromClusterDump(options.objects).get(host)?.node.status ?? {}) as Partial<
    Record<string, Resources>
  >
  return {
    node: host,
    apiserver: getControlPlaneEndpoint(options),
    runtime: getRuntimeAddress(host, options.runtime),
    hostIP: getHostIp(host, options.objects),
    capacity: capacity ?? allocatable ?? options.capacity,
    ...(allocatable === undefined ? {} : { allocatable }),
    cgroups: options.cgroups,
    clusterStartedAt: options.epoch + powerOnMs + options.bootTime,
    labels: getOwnProperty(options.labels, host) ?? {},
    taints: [],
  }
}
type Resources = KubeletInput['capacity']
