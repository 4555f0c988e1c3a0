/** Kubelet admission: checks that a pod bound to this node can run on it (pkg/kubelet/lifecycle/predicate.go). */

import { parseMilliValue, parseQuantityValue } from '#api/meta/quantity'
import { toleratesTaint } from '#api/scheduling/tolerations'
import { matchesNodeSelectorAndAffinity } from '#api/selectors/selector'
import { type Features, isEnabled } from '#api/versions/features'
import { getOwnProperty } from '#base/collections/own-property'
import type { PodAdmissionRejection } from '#protocol/kubelet'
import type { core, Node, Pod } from '#protocol/objects'
import { isStaticPod } from '#protocol/static-pods'
import { isSidecar } from '../pod/runtime-state.ts'

/**
 * Resource requests and host ports. CPU is in millicores, memory and storage in bytes, and other resources in whole
 * units.
 */
export interface PodResourceUsage {
  readonly amounts: Readonly<Record<string, number>>
  readonly ports: readonly string[]
}
export const EMPTY_RESOURCE_USAGE: PodResourceUsage = { amounts: {}, ports: [] }

const parseAmount = (resource: string, quantity: string | undefined): number =>
  resource === 'cpu' ? parseMilliValue(quantity) : parseQuantityValue(quantity)

type Amounts = Record<string, number>
function getContainerRequests(container: Pick<core.Container, 'resources'>): Amounts {
  const requests = container.resources?.requests ?? {}
  return Object.fromEntries(
    Object.keys(requests).map((name) => [name, parseAmount(name, getOwnProperty(requests, name))]),
  )
}
const addAmounts = (a: Amounts, b: Amounts): Amounts => combineAmounts(a, b, (x, y) => x + y)
const maxAmounts = (a: Amounts, b: Amounts): Amounts => combineAmounts(a, b, Math.max)
const combineAmounts = (a: Amounts, b: Amounts, combine: (x: number, y: number) => number): Amounts =>
  Object.fromEntries(
    Object.keys({ ...a, ...b }).map((name) => [
      name,
      combine(getOwnProperty(a, name) ?? 0, getOwnProperty(b, name) ?? 0),
    ]),
  )

/**
 * Computes a pod's effective requests (`resourcehelper.PodRequests`). A sidecar's requests are added to those of the
 * regular containers and of later init containers. Pod-level requests replace those of the containers.
 */
export function computePodResourceUsage({ spec }: Pod): PodResourceUsage {
  const sidecars = (spec.initContainers ?? []).filter(isSidecar)
  let amounts = [...spec.containers, ...sidecars].map(getContainerRequests).reduce(addAmounts, {})
  let earlierSidecars: Amounts = {}
  for (const container of spec.initContainers ?? []) {
    if (isSidecar(container)) earlierSidecars = addAmounts(earlierSidecars, getContainerRequests(container))
    amounts = maxAmounts(
      amounts,
      isSidecar(container) ? earlierSidecars : addAmounts(earlierSidecars, getContainerRequests(container)),
    )
  }
  if (spec.resources !== undefined) amounts = { ...amounts, ...getContainerRequests(spec) }
  const overhead = spec.overhead ?? {}
  const overheadAmounts = Object.fromEntries(
    Object.keys(overhead).map((name) => [name, parseAmount(name, getOwnProperty(overhead, name))]),
  )
  return { amounts: { ...addAmounts(amounts, overheadAmounts), pods: 1 }, ports: getHostPorts(spec) }
}

const getHostPorts = ({ containers, initContainers = [] }: core.PodSpec): string[] =>
  [...containers, ...initContainers.filter(isSidecar)].flatMap(({ ports = [] }) =>
    ports.flatMap(({ hostPort = 0, hostIP = '0.0.0.0', protocol = 'TCP' }) =>
      hostPort === 0 ? [] : [`${hostIP === '' ? '0.0.0.0' : hostIP}/${protocol}/${hostPort}`],
    ),
  )

export const addResourceUsage = (used: PodResourceUsage, added: PodResourceUsage): PodResourceUsage => ({
  amounts: addAmounts(used.amounts, added.amounts),
  ports: [...used.ports, ...added.ports],
})
export const subtractResourceUsage = (used: PodResourceUsage, removed: PodResourceUsage): PodResourceUsage => ({
  amounts: combineAmounts(used.amounts, removed.amounts, (x, y) => x - y),
  ports: removed.ports.reduce((remaining, port) => remaining.toSpliced(remaining.indexOf(port), 1), used.ports),
})

const RESOURCE_CHECK_ORDER = ['pods', 'cpu', 'memory', 'ephemeral-storage']

/**
 * Returns why the kubelet rejects the pod, or undefined if it is admitted.
 *
 * @param used Total usage of the pods already running on the node.
 * @param extraSysctls Those that are allowed besides the ones that every release allows.
 */
export function checkPodAdmission(
  pod: Pod,
  used: PodResourceUsage,
  node: Node,
  extraSysctls: readonly string[] = [],
): PodAdmissionRejection | undefined {
  return (
    checkSysctls(pod, extraSysctls) ??
    checkPodOs(pod) ??
    checkResources(computePodResourceUsage(pod), used, node.status?.allocatable ?? {}) ??
    checkPredicates(pod, used, node)
  )
}

const SAFE_SYSCTLS = [
  'kernel.shm_rmid_forced',
  'net.ipv4.ip_local_port_range',
  'net.ipv4.tcp_syncookies',
  'net.ipv4.ping_group_range',
  'net.ipv4.ip_unprivileged_port_start',
  'net.ipv4.ip_local_reserved_ports',
  'net.ipv4.tcp_keepalive_time',
  'net.ipv4.tcp_fin_timeout',
  'net.ipv4.tcp_keepalive_intvl',
  'net.ipv4.tcp_keepalive_probes',
  'net.ipv4.tcp_rmem',
  'net.ipv4.tcp_wmem',
]

/** Lists the sysctls that have become safe after the oldest supported release. */
export function listExtraSysctls(features: Features): readonly string[] {
  if (!isEnabled(features, 'SafeTcpSendSysctls')) return []
  return ['net.ipv4.tcp_slow_start_after_idle', 'net.ipv4.tcp_notsent_lowat']
}

/** If the first separator is a slash, slashes and dots swap their roles, as in sysctl.d(5) (`NormalizeName`). */
function normalizeSysctlName(name: string): string {
  if (!/^[^.]*\//.test(name)) return name
  return name.replace(/[./]/g, (separator) => (separator === '/' ? '.' : '/'))
}

function checkSysctls({ spec }: Pod, extra: readonly string[]): PodAdmissionRejection | undefined {
  const names = (spec.securityContext?.sysctls ?? []).map(({ name }) => normalizeSysctlName(name))
  const unsafe = names.find((name) => !SAFE_SYSCTLS.includes(name) && !extra.includes(name))
  if (unsafe === undefined) return undefined
  return { reason: 'SysctlForbidden', message: `forbidden sysctl: "${unsafe}" not allowlisted` }
}

function checkPodOs({ metadata, spec }: Pod): PodAdmissionRejection | undefined {
  // Despite its name, `rejectPodAdmissionBasedOnOSSelector` reads the pod's label and not its node selector.
  const label = metadata.labels?.['kubernetes.io/os']
  if (label !== undefined && label !== 'linux') {
    const message = "Failed to admit pod as the `kubernetes.io/os` label doesn't match node label"
    return { reason: 'PodOSSelectorNodeLabelDoesNotMatch', message }
  }
  if (spec.os === undefined || spec.os.name === 'linux') return undefined
  return { reason: 'PodOSNotSupported', message: "Failed to admit pod as the OS field doesn't match node OS" }
}

/**
 * Returns a rejection for the first insufficient resource. Resources missing from `allocatable` are ignored
 * (`removeMissingExtendedResources`), except for huge pages.
 */
export function checkResources(
  { amounts }: PodResourceUsage,
  used: PodResourceUsage,
  allocatable: Readonly<Record<string, string>>,
): PodAdmissionRejection | undefined {
  const names = [
    ...RESOURCE_CHECK_ORDER,
    ...Object.keys(amounts)
      .filter((name) => !RESOURCE_CHECK_ORDER.includes(name))
      .sort(),
  ]
  for (const name of names) {
    const requested = getOwnProperty(amounts, name) ?? 0
    const quantity = getOwnProperty(allocatable, name) ?? (name.startsWith('hugepages-') ? '0' : undefined)
    if (requested === 0 || quantity === undefined) continue
    const capacity = parseAmount(name, quantity)
    const inUse = getOwnProperty(used.amounts, name) ?? 0
    if (requested <= capacity - inUse) continue
    const message = `Node didn't have enough resource: ${name}, requested: ${requested}, used: ${inUse}, capacity: ${capacity}`
    return { reason: `OutOf${name}`, message }
  }
  return undefined
}

/** Returns why a resized pod would not fit even an empty node. */
export function checkResizeCapacity(
  { amounts }: PodResourceUsage,
  allocatable: Readonly<Record<string, string>>,
): string | undefined {
  for (const name of ['memory', 'cpu']) {
    const requested = amounts[name] ?? 0
    const capacity = parseAmount(name, allocatable[name])
    if (requested > capacity)
      return `Node didn't have enough capacity: ${name}, requested: ${requested}, capacity: ${capacity}`
  }
  return undefined
}

function checkPredicates(pod: Pod, used: PodResourceUsage, node: Node): PodAdmissionRejection | undefined {
  if (!matchesNodeSelectorAndAffinity(pod.spec, node))
    return predicateFailure('NodeAffinity', "node(s) didn't match Pod's node affinity/selector")
  if (portsConflict(computePodResourceUsage(pod).ports, used.ports)) {
    return predicateFailure('NodePorts', "node(s) didn't have free ports for the requested pod ports")
  }
  return !isStaticPod(pod) && hasUntoleratedTaint(pod.spec, node)
    ? predicateFailure('TaintToleration', "node(s) had taints that the pod didn't tolerate")
    : undefined
}
const predicateFailure = (name: PodAdmissionRejection['reason'], text: string): PodAdmissionRejection => ({
  reason: name,
  message: `Predicate ${name} failed: ${text}`,
})

/** Returns whether a requested host port is in use. `0.0.0.0` conflicts with every address. */
function portsConflict(requestedPorts: readonly string[], used: readonly string[]): boolean {
  return requestedPorts.some((port) => used.some((other) => conflicts(port.split('/'), other.split('/'))))
}
const conflicts = (a: readonly string[], b: readonly string[]): boolean =>
  a[1] === b[1] && a[2] === b[2] && (a[0] === b[0] || a[0] === '0.0.0.0' || b[0] === '0.0.0.0')

/** Kubelet admission considers only NoExecute taints, and none for a static pod (`generalFilter`). */
const hasUntoleratedTaint = ({ tolerations = [] }: core.PodSpec, node: Node): boolean =>
  (node.spec?.taints ?? []).some(
    (taint) => taint.effect === 'NoExecute' && !tolerations.some((toleration) => toleratesTaint(toleration, taint)),
  )
