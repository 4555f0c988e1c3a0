/** Flags that several commands share, and their parsers. */

import { existsSync } from 'node:fs'
import { Command, InvalidArgumentError } from '@commander-js/extra-typings'
import v132 from '#api/versions/v1.32/index'
import type { NodePool } from '#cluster/options/cloud-options'
import type { ClusterOptions } from '#cluster/options/options'
import { toMilliseconds } from '#cluster/time'
import { getNodesFromClusterDump } from '#cluster/topology/dump'
import type { ApiObject } from '#protocol/objects'
import { activateConfig, activeConfig, findDefaultConfigFile } from './input/config.ts'
import { loadManifestPaths, readTextFile } from './input/manifests.ts'

export function parseWholeNumberFlag(text: string): number {
  const value = Number(text)
  if (text.trim() === '' || !Number.isSafeInteger(value) || value < 0)
    throw new InvalidArgumentError('Expected a whole number, for example 3.')
  return value
}

/** Parses a duration such as `90s` into milliseconds. */
export function parseDurationFlag(text: string): number {
  let ms: number
  try {
    ms = toMilliseconds(text)
  } catch {
    throw new InvalidArgumentError('Expected a duration, for example 90s, 10m or 1h30m.')
  }
  if (ms > toMilliseconds('3650d')) throw new InvalidArgumentError('Expected a duration of at most 3650d.')
  return ms
}

function parseNodePoolFlag(text: string, previous: readonly NodePool[] = []): readonly NodePool[] {
  const [, name, size] = /^([^=]+)=(\d+)$/.exec(text) ?? []
  if (name === undefined)
    throw new InvalidArgumentError(
      'Expected a name and a size, for example batch=2. Set labels and taints in the config file.',
    )
  return [...previous, { name, size: Number(size) }]
}

function readFileFlag(file: string): string {
  if (!existsSync(file)) throw new InvalidArgumentError('No such file.')
  return readTextFile(file)
}

/** @throws {InvalidInputError} When the dump is not a valid manifest. */
function readClusterDumpFlag(file: string): readonly ApiObject[] {
  const objects = loadManifestPaths([file], v132).manifests.map(({ object }) => object as ApiObject)
  if (getNodesFromClusterDump(objects).size === 0) throw new InvalidArgumentError('The dump contains no Node.')
  return objects
}

export const createCommandWithClusterFlags = (name: string) =>
  new Command(name)
    .option('--config <file>', 'a file with any cluster option (default: orrery.config.ts or .yaml, if present)')
    .hook('preAction', (command) => activateConfig(command.opts().config ?? findDefaultConfigFile()))
    .option('--nodes <n>', 'number of worker nodes', parseWholeNumberFlag)
    .option('--cloud <provider>', 'run on a simulated cloud: aws, gcp or azure')
    .option('--zones <n>', 'number of zones to spread the nodes over', parseWholeNumberFlag)
    .option('--node-pool <name=size>', 'add a node pool; repeatable', parseNodePoolFlag)
    .option('--fake-nodes <n>', 'number of fake nodes managed by kwok', parseWholeNumberFlag)
    .option('--metrics-server', 'run metrics-server, for kubectl top and HorizontalPodAutoscalers')
    .option('--no-csi', 'do not simulate CSI drivers, to run your own provisioner or attacher')
    .option('--ingress', 'run an ingress controller')
    .option('--control-planes <n>', 'number of control plane nodes', parseWholeNumberFlag)
    .option('--etcd <n>', 'number of etcd members: 1, 3 or 5', parseWholeNumberFlag)
    .option('--runtime <name>', 'container runtime: containerd (default), cri-o or docker')
    .option('--system-pods', 'run the control plane and add-ons as pods in kube-system (default for serve)')
    .option('--no-system-pods', 'run them as plain processes, with no control plane Nodes')
    .option('--logging', 'ship container logs to a store (default with system pods)')
    .option('--cni <name>', 'pod network: flannel (default), or calico, which enforces NetworkPolicies')
    .option('--proxy-mode <mode>', 'kube-proxy mode: iptables (default), ipvs or nftables')
    .option('--ipvs-scheduler <name>', 'rr (round robin, default), lc (least connection) or sh (source hashing)')
    .option('--api-only', 'run only etcd and kube-apiserver, without simulated latency, like envtest')
    .option('--disable-admission-plugins <names>', 'comma-separated (default with --api-only: ServiceAccount)')
    .option('--service-cidr <range>', 'with --api-only, the range of cluster IPs (default 10.96.0.0/16)')
    .option('--seed <n>', 'seed for all random choices', parseWholeNumberFlag)
    .option('--scheduler-config <file>', 'a KubeSchedulerConfiguration', readFileFlag)
    .option('--from <dump>', 'start from a cluster dump (kubectl get nodes,pods,… -A -o yaml)', readClusterDumpFlag)

const appendFlagValue = (value: string, previous: readonly string[] = []): readonly string[] => [...previous, value]

/** For commands that install manifests on a new cluster. See docs/guides/inputs.md. */
export const createCommandWithInputFlags = (name: string) =>
  createCommandWithClusterFlags(name)
    .option('-n, --namespace <name>', 'the namespace of objects that name none; created if necessary')
    .option('-f, --values <file>', 'a values file for Helm charts; repeatable', appendFlagValue)
    .option('--set <key=value>', 'a value for Helm charts; repeatable', appendFlagValue)
    .option('--release <name>', "the Helm release name (default: the chart's folder name)")
    .option('--assume-missing', 'create placeholders for the Secrets, ConfigMaps and Namespaces that the input lacks')

interface ClusterFlags {
  readonly nodes?: number | undefined
  readonly cloud?: string | undefined
  readonly nodePool?: readonly NodePool[] | undefined
  readonly zones?: number | undefined
  readonly fakeNodes?: number | undefined
  readonly csi?: boolean | undefined
  readonly metricsServer?: boolean | undefined
  readonly ingress?: boolean | undefined
  readonly controlPlanes?: number | undefined
  readonly etcd?: number | undefined
  readonly runtime?: string | undefined
  readonly systemPods?: boolean | undefined
  readonly logging?: boolean | undefined
  readonly cni?: string | undefined
  readonly proxyMode?: string | undefined
  readonly ipvsScheduler?: string | undefined
  readonly apiOnly?: boolean | undefined
  readonly disableAdmissionPlugins?: string | undefined
  readonly serviceCidr?: string | undefined
  readonly seed?: number | undefined
  readonly schedulerConfig?: string | undefined
  readonly from?: readonly ApiObject[] | undefined
}

/** A flag that names a configured pool changes only its size. */
const mergeNodePools = (configured: readonly NodePool[], flagged: readonly NodePool[]): readonly NodePool[] => [
  ...configured.map((pool) => ({ ...pool, ...flagged.find(({ name }) => name === pool.name) })),
  ...flagged.filter((pool) => !configured.some(({ name }) => name === pool.name)),
]

/** Converts flags to cluster options. Flags that are set override `base`. */
export function toClusterOptions(flags: ClusterFlags, base: Partial<ClusterOptions> = {}): Partial<ClusterOptions> {
  const { nodes, fakeNodes, metricsServer, controlPlanes, etcd, seed } = flags
  const { schedulerConfig: schedulerConfiguration, from: objects } = flags
  const options = { nodes, fakeNodes, metricsServer, controlPlanes, etcd, seed, schedulerConfiguration, objects }
  const overrides = Object.entries({
    ...options,
    cloud: flags.cloud,
    // A negatable flag is true by default, which must not override the base.
    csi: flags.csi === false ? false : undefined,
    zones: flags.zones,
    ingress: flags.ingress,
    nodePools: flags.nodePool && mergeNodePools(base.nodePools ?? activeConfig.values.nodePools ?? [], flags.nodePool),
    runtime: flags.runtime,
    systemPods: flags.systemPods,
    logging: flags.logging,
    cni: flags.cni,
    apiOnly: flags.apiOnly,
    disabledAdmissionPlugins: flags.disableAdmissionPlugins?.split(',').filter(Boolean),
    serviceCidr: flags.serviceCidr,
    proxyMode: flags.proxyMode,
    ipvsScheduler: flags.ipvsScheduler,
  }).filter(([, value]) => value !== undefined)
  return { ...base, ...Object.fromEntries(overrides) }
}
