/** What each cluster option does on a real cluster. */

import { isNullOrEmpty } from '#base/collections/equality'
import type { ClusterOptions, ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import { RealClusterError } from './connection.ts'

export const createRefusal = (feature: string, advice = 'run this test in the simulator'): RealClusterError =>
  new RealClusterError(`${feature} is not available on a real cluster; ${advice}`)

/** An option that describes the cluster is ignored. One that adds code or objects to it is refused. */
const OPTION_SUPPORT: Readonly<Record<keyof ResolvedClusterOptions, 'ignored' | 'refused'>> = {
  kubernetesVersion: 'ignored',
  featureGates: 'ignored',
  nodes: 'ignored',
  zones: 'ignored',
  nodePools: 'ignored',
  controlPlanes: 'ignored',
  etcd: 'ignored',
  etcdQuota: 'ignored',
  seed: 'ignored',
  capacity: 'ignored',
  fakeCapacity: 'ignored',
  labels: 'ignored',
  cgroups: 'ignored',
  runtime: 'ignored',
  images: 'ignored',
  cni: 'ignored',
  proxyMode: 'ignored',
  ipvsScheduler: 'ignored',
  proxySettings: 'ignored',
  autoscalerSettings: 'ignored',
  systemPods: 'ignored',
  logging: 'ignored',
  metricsServer: 'ignored',
  externalHosts: 'ignored',
  ingress: 'ignored',
  inferredAddOns: 'ignored',
  localVolumes: 'ignored',
  csi: 'ignored',
  storageClasses: 'ignored',
  ingressClasses: 'ignored',
  priorityClasses: 'ignored',
  gatewayClasses: 'ignored',
  apiGroups: 'ignored',
  disabledAdmissionPlugins: 'ignored',
  serviceCidr: 'ignored',
  resources: 'ignored',
  controllerRate: 'ignored',
  terminatedPodThreshold: 'ignored',
  schedulerConfiguration: 'ignored',
  schedulerRate: 'ignored',
  latencies: 'ignored',
  diskTime: 'ignored',
  epoch: 'ignored',
  bootTime: 'ignored',
  strict: 'ignored',
  skipIdle: 'ignored',
  engine: 'ignored',
  maxObjects: 'ignored',
  unmodelled: 'ignored',
  ready: 'ignored',
  apiOnly: 'ignored',
  cloud: 'refused',
  // A test with fake nodes creates as many pods as they hold, and here those would be real.
  fakeNodes: 'refused',
  staticPods: 'refused',
  objects: 'refused',
  machines: 'refused',
  controllers: 'refused',
  externalSystems: 'refused',
  webhooks: 'refused',
  schedulerPlugins: 'refused',
  permitPlugins: 'refused',
}

/**
 * Returns the names of the given options that have no effect on a real cluster.
 *
 * @throws {RealClusterError} When the test would mean something else without one of them.
 */
export function listIgnoredOptions(options: ClusterOptions): string[] {
  const given = (Object.keys(OPTION_SUPPORT) as (keyof ResolvedClusterOptions)[]).filter(
    (name) => !isNullOrEmpty(options[name]),
  )
  // `false` and 0 turn an option off.
  const refused = given.find((name) => OPTION_SUPPORT[name] === 'refused' && Boolean(options[name]))
  if (refused !== undefined) throw createRefusal(`the option ${refused}`)
  // The test's fresh namespace would lack what a simulation has in such a namespace.
  if (options.namespace?.startsWith('kube-')) throw createRefusal(`the namespace "${options.namespace}"`)
  for (const { image, program } of options.images ?? [])
    if (program !== undefined) throw createRefusal(`the program for the image ${image}`)
  // The user has not asked for an inferred add-on.
  const inferred = ['inferredAddOns', ...Object.keys(options.inferredAddOns ?? {})]
  return given.filter((name) => OPTION_SUPPORT[name] === 'ignored' && !inferred.includes(name))
}
