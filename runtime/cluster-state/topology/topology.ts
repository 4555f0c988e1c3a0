/**
 * The hosts of a cluster and their processes, as kubeadm lays them out. With the default options, `planClusterHosts`
 * returns these hosts:
 *
 * - `cp-1` runs etcd, an API server, and a scheduler and controller manager that use the local API server.
 * - `node-1` to `node-3` each run a container runtime, a kubelet, a network plugin and kube-proxy.
 * - `network` runs what belongs to no node, such as the router and CoreDNS.
 * - `workstation` is the user's machine.
 *
 * With several control planes, other clients reach the API through the load balancer on the host `lb`. A "unit" is a
 * process that its host starts at boot and restarts when it ends, as systemd does.
 */

import { type ActorAddress, type Address, defineActor, describeActor, type SpawnAddress } from '#actor-model/contract'
import {
  cloudControllerManagerActor,
  kubeControllerManagerActor,
  kubeSchedulerActor,
  type LeaderElectedProcessInput,
} from '#client/leader-election/leader-elected-process'
import { type FlanneldInput, flanneldActor } from '#machines/addons/flannel/flanneld'
import type { RouteSettings } from '#machines/addons/ingress/controllers/route-controller'
import type { GatewayRecorderProtocol } from '#machines/addons/ingress/gateways/gateway-recorder'
import type { IngressControllerProtocol } from '#machines/addons/ingress/ingress-controller'
import { LOAD_BALANCER_NETWORK } from '#machines/addons/ingress/load-balancer'
import { buildIngressInstallRequests } from '#machines/addons/ingress/manifests'
import { type KwokctlScaleInput, kwokctlScaleActor } from '#machines/addons/kwok/scale'
import {
  type DefaultStorageClassInput,
  defaultStorageClassActor,
} from '#machines/addons/local-path-provisioner/default-class'
import { listSupportedCloudControllers } from '#machines/cloud/cloud-controller-manager/index'
import { clusterAutoscalerActor } from '#machines/cloud/cluster-autoscaler/context'
import type { ClusterAutoscalerInput } from '#machines/cloud/cluster-autoscaler/settings'
import { CLOUD_CONTROL_ADDRESS } from '#machines/cloud/provider/messages'
import {
  type LoadBalancerInput,
  loadBalancerActor,
} from '#machines/control-plane/apiserver-load-balancer/load-balancer'
import { type EtcdMemberInput, type EtcdMemberProtocol, etcdMemberActor } from '#machines/control-plane/etcd/context'
import {
  type ApiserverInput,
  type KubeApiserverProtocol,
  kubeApiserverActor,
} from '#machines/control-plane/kube-apiserver/setup'
import type { NetfilterConfig } from '#machines/node/kube-proxy/config'
import { type KubeProxyInput, kubeProxyActor } from '#machines/node/kube-proxy/kube-proxy'
import { netfilterActor } from '#machines/node/kube-proxy/netfilter'
import type { AddonInstallerProtocol } from '#protocol/addon-installer'
import type { ApiServerAddress } from '#protocol/api'
import { CLOUD_DISKS_ADDRESS, CLOUD_HOST } from '#protocol/cloud'
import { type CalicoNodeInput, calicoNodeActor } from '#protocol/cni'
import { type ContainerdInput, getRuntimeAddress } from '#protocol/container-runtimes'
import { type CorednsInput, corednsActor } from '#protocol/dns'
import { EXTERNAL_SYSTEMS_HOST, toExternalSystemAddress } from '#protocol/external-system'
import type { HostInput, HostUnitInput, UnitRestartPolicy } from '#protocol/host'
import { type KubeletInput, kubeletActor } from '#protocol/kubelet'
import { type KwokInput, kwokActor } from '#protocol/kwok'
import { METRICS_SERVER_ADDRESS, type MetricsServerInput } from '#protocol/metrics'
import { CLUSTER_DNS_IP } from '#protocol/packet'
import { POD_CIDRS } from '#protocol/pod-network'
import type { EtcdPeerAddress } from '#protocol/raft'
import { ROUTER_ADDRESS, type RouterInput } from '#protocol/router'
import { getCloudProvider } from '../options/cloud-options.ts'
import type { ResolvedClusterOptions } from '../options/options.ts'
import { withAddons } from './addon-topology.ts'
import { listInitialClasses } from './classes.ts'
import { buildCloudApiInput, buildCloudControllerManagerInput } from './cloud-topology.ts'
import { getNodesFromClusterDump } from './dump.ts'
import { listUnavoidableTaints } from './node-placement.ts'

/** A host and the processes that it starts at boot. */
export interface HostBootPlan {
  readonly name: string
  readonly input: HostInput
}

/** The name prefix of nodes simulated by kwok. */
export const FAKE_NODE_PREFIX = 'kwok-node'
export const LOAD_BALANCER_ADDRESS = loadBalancerActor.at('lb')

/** A static pod is restarted almost immediately the first time, then with the kubelet's crash-loop backoff. */
export const STATIC_POD_RESTART_POLICY: UnitRestartPolicy = {
  firstMs: 1_000,
  baseMs: 10_000,
  maxMs: 300_000,
  resetMs: 600_000,
}
/** systemd units of kubeadm and containerd: `Restart=always`, `RestartSec=10` and `5`. */
const KUBELET_RESTART_POLICY: UnitRestartPolicy = { firstMs: 10_000, baseMs: 10_000, maxMs: 10_000, resetMs: 0 }
const CONTAINERD_RESTART_POLICY: UnitRestartPolicy = { firstMs: 5_000, baseMs: 5_000, maxMs: 5_000, resetMs: 0 }

/** Builds the machine input of each kind of process. Implemented in `processes.ts`. */
export interface ProcessInputFactories {
  etcd(host: string, members: readonly EtcdPeerAddress[]): EtcdMemberInput
  apiserver(host: string, members: readonly EtcdPeerAddress[]): ApiserverInput
  scheduler(host: string): LeaderElectedProcessInput
  controllerManager(host: string): LeaderElectedProcessInput
  loadBalancer(backends: readonly Address[]): LoadBalancerInput
  kubelet(host: string): KubeletInput
  containerd(host: string): ContainerdInput
  flanneld(host: string): FlanneldInput
  calicoNode(host: string): CalicoNodeInput
  kubeProxy(host: string): KubeProxyInput
  netfilter(host: string): NetfilterConfig
  coredns(host: string): CorednsInput
  metricsServer(host: string): MetricsServerInput
  defaultClass(host: string): DefaultStorageClassInput
  clusterAutoscaler(): ClusterAutoscalerInput
  kwok(host: string): KwokInput
  kwokctlScale(): KwokctlScaleInput
}

/** Returns all hosts of a cluster in boot order. */
export function planClusterHosts(options: ResolvedClusterOptions, processes: ProcessInputFactories): HostBootPlan[] {
  const bootMs = options.bootTime
  const plan = (name: string, units: readonly HostUnitInput[]): HostBootPlan => ({ name, input: { bootMs, units } })
  const servers = listApiServers(options)
  const balancer = createHostServiceUnit(
    LOAD_BALANCER_ADDRESS,
    'load-balancer',
    processes.loadBalancer(servers),
    CONTAINERD_RESTART_POLICY,
  )
  const hosts = [
    ...listControlPlaneHosts(options).map((host) => plan(host, createControlPlaneUnits(host, options, processes))),
    ...(servers.length === 1 ? [] : [plan('lb', [balancer])]),
    ...listWorkerHosts(options).map((host) => plan(host, createWorkerUnits(host, options, processes))),
    ...(options.fakeNodes === 0 ? [] : [plan('kwok', createKwokUnits('kwok', processes))]),
    plan('network', createNetworkUnits(options, processes)),
    ...planCloudHost(options, processes),
    ...planExternalHost(options),
    plan(
      'workstation',
      options.ingress ? [createIngressInstallerUnit(options), createGatewayRecorderUnit(options)] : [],
    ),
  ]
  return withAddons(options.apiOnly ? hosts.map(keepApiUnits) : hosts, options, processes)
}

const API_MACHINES: ReadonlySet<string> = new Set(['etcd', 'kube-apiserver', 'load-balancer'])
const keepApiUnits = ({ name, input }: HostBootPlan): HostBootPlan => ({
  name,
  input: { ...input, units: input.units.filter(({ machine }) => API_MACHINES.has(machine)) },
})

const generateNames = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `${prefix}-${i + 1}`)
const listControlPlaneHosts = ({ controlPlanes }: ResolvedClusterOptions): string[] =>
  generateNames('cp', controlPlanes)
/** Returns the node names of the cluster dump, if there is one; otherwise `node-1`, `node-2` and so on. */
export function listWorkerHosts({
  nodes,
  nodePools,
  objects,
}: Pick<ResolvedClusterOptions, 'nodes' | 'nodePools' | 'objects'>): readonly string[] {
  const dumpedNodes = getNodesFromClusterDump(objects)
  if (dumpedNodes.size > 0) return [...dumpedNodes.keys()]
  const count = nodePools.reduce((sum, { size }) => sum + size, nodes)
  return generateNames('node', count)
}
/** The names that `kwokctl scale node kwok-node --serial-length 1` gives. */
export const listFakeNodeNames = ({ fakeNodes }: ResolvedClusterOptions): string[] =>
  Array.from({ length: fakeNodes }, (_, i) => `${FAKE_NODE_PREFIX}-${i}`)
/** Returns the initial etcd members. */
export const listEtcdMembers = ({ etcd }: ResolvedClusterOptions): ActorAddress<EtcdMemberProtocol>[] =>
  generateNames('cp', etcd).map((host) => etcdMemberActor.at(host))

const listApiServers = (options: ResolvedClusterOptions): ActorAddress<KubeApiserverProtocol>[] =>
  listControlPlaneHosts(options).map((host) => kubeApiserverActor.at(host))

/** Returns the address at which nodes and users reach the API: the only API server, or else the load balancer. */
export function getControlPlaneEndpoint(options: ResolvedClusterOptions): ApiServerAddress {
  const [only, ...others] = listApiServers(options)
  return only === undefined || others.length > 0 ? LOAD_BALANCER_ADDRESS : only
}

function createControlPlaneUnits(
  host: string,
  options: ResolvedClusterOptions,
  processes: ProcessInputFactories,
): HostUnitInput[] {
  const members = listEtcdMembers(options)
  // There may be fewer etcd members than control planes. An API server without a local member uses all of them.
  const local = members.filter((member) => member === etcdMemberActor.at(host))
  return [
    ...(options.systemPods ? createWorkerUnits(host, options, processes) : []),
    ...local.map((member) =>
      createHostServiceUnit(member, 'etcd', processes.etcd(host, members), STATIC_POD_RESTART_POLICY),
    ),
    createHostServiceUnit(
      kubeApiserverActor.at(host),
      'kube-apiserver',
      processes.apiserver(host, local.length > 0 ? local : members),
      STATIC_POD_RESTART_POLICY,
    ),
    createHostServiceUnit(
      kubeSchedulerActor.at(host),
      'leading-process',
      processes.scheduler(host),
      STATIC_POD_RESTART_POLICY,
    ),
    // The class is created once, with the cluster, so no other host takes this unit over.
    ...(host === 'cp-1' && needsDefaultStorageClass(options)
      ? [
          createHostServiceUnit(
            defaultStorageClassActor.at(host),
            'default-storage-class',
            processes.defaultClass(host),
            STATIC_POD_RESTART_POLICY,
          ),
        ]
      : []),
    ...createCloudControllerManagerUnits(host, options),
    createHostServiceUnit(
      kubeControllerManagerActor.at(host),
      'leading-process',
      processes.controllerManager(host),
      STATIC_POD_RESTART_POLICY,
    ),
  ]
}

/** A cluster restored from a dump uses the dump's StorageClasses. */
const needsDefaultStorageClass = (options: ResolvedClusterOptions): boolean =>
  listInitialClasses(options).length > 0 && getNodesFromClusterDump(options.objects).size === 0

const createWorkerUnits = (
  host: string,
  options: ResolvedClusterOptions,
  processes: ProcessInputFactories,
): HostUnitInput[] => [
  // The kernel's network stack comes first, because the other processes write to it without checking that it exists.
  createHostServiceUnit(netfilterActor.at(host), 'netfilter', processes.netfilter(host), STATIC_POD_RESTART_POLICY),
  createHostServiceUnit(
    getRuntimeAddress(host, options.runtime),
    'containerd',
    processes.containerd(host),
    CONTAINERD_RESTART_POLICY,
  ),
  createHostServiceUnit(kubeletActor.at(host), 'kubelet', processes.kubelet(host), KUBELET_RESTART_POLICY),
  options.cni === 'calico'
    ? createHostServiceUnit(
        calicoNodeActor.at(host),
        'calico-node',
        processes.calicoNode(host),
        STATIC_POD_RESTART_POLICY,
      )
    : createHostServiceUnit(flanneldActor.at(host), 'flanneld', processes.flanneld(host), STATIC_POD_RESTART_POLICY),
  createHostServiceUnit(kubeProxyActor.at(host), 'kube-proxy', processes.kubeProxy(host), STATIC_POD_RESTART_POLICY),
]

/** CoreDNS runs beside the router so that, like a replicated Deployment, it survives the loss of any one node. */
function createNetworkUnits(options: ResolvedClusterOptions, processes: ProcessInputFactories): HostUnitInput[] {
  const { externalHosts, metricsServer } = options
  const coredns = corednsActor.at('network')
  const router: RouterInput = {
    internalCIDRs: [...POD_CIDRS, '10.96.0.0/16'],
    externalHosts,
    staticRoutes: [{ cidr: `${CLUSTER_DNS_IP}/32`, via: coredns }],
    ...(options.ingress && { loadBalancer: describeApplicationLoadBalancer(options) }),
  }
  const units = [
    createHostServiceUnit(ROUTER_ADDRESS, 'router', router, STATIC_POD_RESTART_POLICY),
    createHostServiceUnit(coredns, 'coredns', processes.coredns('network'), STATIC_POD_RESTART_POLICY),
  ]
  if (metricsServer) {
    const input = processes.metricsServer('network')
    units.push(createHostServiceUnit(METRICS_SERVER_ADDRESS, 'metrics-server', input, STATIC_POD_RESTART_POLICY))
  }
  return [...units, createHostServiceUnit(CLOUD_DISKS_ADDRESS, 'storage-system', {}, STATIC_POD_RESTART_POLICY)]
}

export function planCloudHost(options: ResolvedClusterOptions, processes: ProcessInputFactories): HostBootPlan[] {
  const provider = getCloudProvider(options)
  if (provider === undefined) return []
  const instances = [...listControlPlaneHosts(options), ...listWorkerHosts(options)]
  const input = buildCloudApiInput(provider, instances, getControlPlaneEndpoint(options), options)
  const units = [createHostServiceUnit(CLOUD_CONTROL_ADDRESS, 'cloud-api', input, STATIC_POD_RESTART_POLICY)]
  if (options.nodePools.some(({ maxSize }) => maxSize !== undefined))
    units.push(
      createHostServiceUnit(
        clusterAutoscalerActor.at(CLOUD_HOST),
        'cluster-autoscaler',
        processes.clusterAutoscaler(),
        STATIC_POD_RESTART_POLICY,
      ),
    )
  return [{ name: CLOUD_HOST, input: { bootMs: options.bootTime, units } }]
}

export function planExternalHost({ externalSystems, bootTime }: ResolvedClusterOptions): HostBootPlan[] {
  const units = externalSystems.map(({ name, machine }) =>
    createHostServiceUnit(toExternalSystemAddress(name), machine.id, {}, CONTAINERD_RESTART_POLICY),
  )
  return units.length === 0 ? [] : [{ name: EXTERNAL_SYSTEMS_HOST, input: { bootMs: bootTime, units } }]
}

function createCloudControllerManagerUnits(host: string, options: ResolvedClusterOptions): HostUnitInput[] {
  const provider = getCloudProvider(options)
  if (provider === undefined) return []
  const input = buildCloudControllerManagerInput(host, listSupportedCloudControllers(provider), options)
  return [
    createHostServiceUnit(cloudControllerManagerActor.at(host), 'leading-process', input, STATIC_POD_RESTART_POLICY),
  ]
}

const ingressInstallerActor = defineActor<AddonInstallerProtocol>('ingress-installer')

function toRouteSettings({ ingress, cloud, gatewayClasses }: ResolvedClusterOptions): RouteSettings {
  const { addAfter, removeAfter, ...others } = typeof ingress === 'object' ? ingress : {}
  return {
    ...others,
    ...(addAfter !== undefined && { addAfterMs: addAfter }),
    ...(removeAfter !== undefined && { removeAfterMs: removeAfter }),
    ...(cloud === 'gcp' && { defaultController: 'gke' }),
    ...(gatewayClasses && { gatewayClasses }),
  }
}

function createIngressInstallerUnit(options: ResolvedClusterOptions): HostUnitInput {
  const type = options.cloud === undefined ? 'NodePort' : 'LoadBalancer'
  const requests = buildIngressInstallRequests(type, listUnavoidableTaints(options), toRouteSettings(options)).filter(
    ({ resource }) => options.ingressClasses === undefined || resource !== 'ingressclasses.networking.k8s.io',
  )
  const input = { apiserver: getControlPlaneEndpoint(options), requests }
  return createHostServiceUnit(
    ingressInstallerActor.at('workstation'),
    'addon-installer',
    input,
    STATIC_POD_RESTART_POLICY,
  )
}

const applicationLoadBalancerActor = defineActor<IngressControllerProtocol>('application-load-balancer')

function describeApplicationLoadBalancer(options: ResolvedClusterOptions) {
  const input = { apiserver: getControlPlaneEndpoint(options), network: LOAD_BALANCER_NETWORK }
  return describeActor(applicationLoadBalancerActor.at('network'), 'ingress-controller', input)
}

const gatewayRecorderActor = defineActor<GatewayRecorderProtocol>('gateway-recorder')

function createGatewayRecorderUnit(options: ResolvedClusterOptions): HostUnitInput {
  const input = { apiserver: getControlPlaneEndpoint(options) }
  return createHostServiceUnit(
    gatewayRecorderActor.at('workstation'),
    'gateway-recorder',
    input,
    STATIC_POD_RESTART_POLICY,
  )
}

/** The kwok host runs kwokctl, which creates the fake nodes, and kwok, which simulates them. */
const createKwokUnits = (host: string, processes: ProcessInputFactories): HostUnitInput[] => [
  createHostServiceUnit(kwokActor.at(host), 'kwok', processes.kwok(host), STATIC_POD_RESTART_POLICY),
  createHostServiceUnit(
    kwokctlScaleActor.at(host),
    'kwokctl-scale',
    processes.kwokctlScale(),
    STATIC_POD_RESTART_POLICY,
  ),
]

export const createHostServiceUnit = <Machine extends string, Input>(
  address: SpawnAddress<Machine, Input>,
  machine: NoInfer<Machine>,
  input: NoInfer<Input>,
  restart: UnitRestartPolicy,
): HostUnitInput => ({ address, machine, input, restart })
