/** Adds logging, system pods and static pods to the planned hosts of a cluster. */

import { getAddressHost, type SpawnAddress } from '#actor-model/contract'
import { type Features, resolveFeatures } from '#api/versions/features'
import { getOwnProperty } from '#base/collections/own-property'
import { buildCreateRequest, toObjectRequestTarget } from '#client/requests'
import {
  buildAddonObjects,
  buildControlPlanePod,
  CONTROL_PLANE_ROLE,
  listSystemComponents,
  listSystemImages,
} from '#machines/addons/kubeadm/manifests'
import { type LogAgentInput, logAgentActor } from '#machines/addons/logging/tail'
import { kubeApiserverActor } from '#machines/control-plane/kube-apiserver/setup'
import { type AddonInstallerInput, addonInstallerActor } from '#protocol/addon-installer'
import { type ContainerdInput, getRuntimeAddress } from '#protocol/container-runtimes'
import { type CorednsInput, corednsActor } from '#protocol/dns'
import type { HostInput, HostUnitInput } from '#protocol/host'
import type { KubeletInput } from '#protocol/kubelet'
import { LOG_STORE_ADDRESS, type LogStoreInput } from '#protocol/logging'
import type { Pod } from '#protocol/objects'
import type { RouterInput } from '#protocol/router'
import { InvalidOptionsError, type ResolvedClusterOptions } from '../options/options.ts'
import { listDumpedStaticPods, parseStaticPod, toStaticPod } from './static-pods.ts'

interface Host {
  readonly name: string
  readonly input: HostInput
}
type Units = readonly HostUnitInput[]
interface Processes {
  coredns(host: string): CorednsInput
}

const LOG_STORE: LogStoreInput = { maxRecords: 100_000 }
const KUBEADM_USER = { name: 'kubernetes-super-admin', groups: ['system:masters', 'system:authenticated'] }
const CONTROL_PLANE_CAPACITY = { cpu: '4', memory: '8Gi', pods: '110', 'ephemeral-storage': '100Gi' }

const createUnit = <Machine extends string, Input>(
  address: SpawnAddress<Machine, Input>,
  machine: NoInfer<Machine>,
  input: NoInfer<Input>,
): HostUnitInput => ({
  address,
  machine,
  input,
  restart: { firstMs: 1_000, baseMs: 1_000, maxMs: 1_000, resetMs: 0 },
})
const getRole = ({ address }: HostUnitInput): string => address.slice(0, address.indexOf('/'))
const hasRole = (units: Units, role: string): boolean => units.some((unit) => getRole(unit) === role)
const changeInput = <T>(units: Units, role: string, change: (input: T) => Partial<T>): Units =>
  units.map((unit) =>
    getRole(unit) === role ? { ...unit, input: { ...(unit.input as T), ...change(unit.input as T) } } : unit,
  )
const addStaticPods = (units: Units, pods: readonly Pod[]): Units =>
  pods.length === 0
    ? units
    : changeInput<KubeletInput>(units, 'kubelet', ({ staticPods = [] }) => ({ staticPods: [...staticPods, ...pods] }))

/** @throws {InvalidOptionsError} When `staticPods` or `labels` names an unknown node. */
export function withAddons(hosts: readonly Host[], options: ResolvedClusterOptions, processes: Processes): Host[] {
  const nodes = new Set(hosts.filter(({ input }) => hasRole(input.units, 'kubelet')).map(({ name }) => name))
  for (const option of ['staticPods', 'labels'] as const) {
    const unknown = Object.keys(options[option]).find((name) => !nodes.has(name))
    if (unknown !== undefined)
      throw InvalidOptionsError.at([option], `there is no node "${unknown}"; choose from ${[...nodes].join(', ')}`)
  }
  const extended = hosts.map(({ name, input }) => {
    if (nodes.has(name))
      return { name, input: { ...input, units: withNodeAddons(input.units, name, options, processes) } }
    return { name, input: options.systemPods ? { ...input, units: withoutStandaloneDns(input.units) } : input }
  })
  const planned = extended.map((host) => withNodeCount(host, nodes.size))
  if (!options.logging) return planned
  const name = getAddressHost(LOG_STORE_ADDRESS)
  return [
    ...planned,
    { name, input: { bootMs: options.bootTime, units: [createUnit(LOG_STORE_ADDRESS, 'log-store', LOG_STORE)] } },
  ]
}

/** Tells the installers on a host how many nodes to wait for. */
function withNodeCount({ name, input }: Host, nodeCount: number): Host {
  const units = input.units.map((unit) =>
    unit.machine === 'addon-installer'
      ? { ...unit, input: { ...(unit.input as AddonInstallerInput), nodeCount } }
      : unit,
  )
  return { name, input: { ...input, units } }
}

const withoutStandaloneDns = (units: Units): Units =>
  changeInput<RouterInput>(
    units.filter((unit) => getRole(unit) !== 'coredns'),
    'router',
    ({ staticRoutes }) => ({ staticRoutes: staticRoutes.filter(({ via }) => !corednsActor.matches(via)) }),
  )

function withNodeAddons(base: Units, node: string, options: ResolvedClusterOptions, processes: Processes): Units {
  const features = resolveFeatures(options)
  const agent: LogAgentInput = { node, runtime: getRuntimeAddress(node, options.runtime) }
  const units = options.logging ? [...base, createUnit(logAgentActor.at(node), 'log-agent', agent)] : base
  return addStaticPods(options.systemPods ? withSystemPods(units, node, options, processes) : units, [
    ...listDumpedStaticPods(features)(options.objects).filter(({ spec }) => spec.nodeName === node),
    ...(getOwnProperty(options.staticPods, node) ?? []).map((manifest) => parseStaticPod(manifest, node, features).pod),
  ])
}

function withSystemPods(base: Units, node: string, options: ResolvedClusterOptions, processes: Processes): Units {
  const { runtime } = options
  const features = resolveFeatures(options)
  const components = listSystemComponents(features.release)
  const units = [
    ...changeInput<ContainerdInput>(base, runtime, ({ images }) => ({
      images: [...listSystemImages(features.release), ...images],
    })),
    createUnit(corednsActor.at(node), 'coredns', processes.coredns(node)),
  ].map((unit) => (components.some(({ role }) => role === getRole(unit)) ? { ...unit, runsInPod: true } : unit))
  return hasRole(units, 'kube-apiserver') ? toControlPlaneNode(units, node, features) : units
}

function toControlPlaneNode(base: Units, node: string, features: Features): Units {
  const components = listSystemComponents(features.release).filter(({ role }) => hasRole(base, role))
  const units = changeInput<KubeletInput>(base, 'kubelet', ({ labels, taints }) => ({
    capacity: CONTROL_PLANE_CAPACITY,
    labels: { ...labels, [CONTROL_PLANE_ROLE]: '', 'node.kubernetes.io/exclude-from-external-load-balancers': '' },
    taints: [...taints, { key: CONTROL_PLANE_ROLE, effect: 'NoSchedule' }],
    staticPods: components
      .filter(({ kind }) => kind === 'Pod')
      .map((each) => toStaticPod(buildControlPlanePod(each), node, features)),
  }))
  if (node !== 'cp-1') return units
  const requests = components
    .flatMap(buildAddonObjects)
    .map(([resource, object]) => buildCreateRequest(KUBEADM_USER, toObjectRequestTarget(resource, object), object))
  const installer: AddonInstallerInput = { apiserver: kubeApiserverActor.at(node), requests }
  return [...units, createUnit(addonInstallerActor.at(node), 'addon-installer', installer)]
}
