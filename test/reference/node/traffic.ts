/** Checks that connections through kube-proxy reach the recorded endpoints or errors, and are distributed uniformly. */
import { join } from 'node:path'
import { EMPTY_BALANCER_STATE } from '#machines/node/kube-proxy/balancer'
import { type ProxyTables, routeConnection } from '#machines/node/kube-proxy/route'
import type { ApiObject, EndpointSlice, Service } from '#protocol/objects'
import { createCaseFamily } from '../family.ts'
import { readJsonFile } from '../recording-files.ts'
import { buildRecordedRules, RECORDED_NETWORKS } from './proxy-rules.ts'

interface ProbeResult {
  readonly counts: Readonly<Record<string, number>>
}
interface Probe {
  readonly probe: string
  /** `ip:port` */
  readonly to: string
  readonly connections: number
  readonly iptables?: ProbeResult
  readonly nftables?: ProbeResult
}
interface Case {
  readonly name: string
  readonly objects: readonly ApiObject[]
  readonly probes: readonly Probe[]
}

/** Critical chi-square values for p = 0.0001, indexed by degrees of freedom. */
const CHI_SQUARE = [0, 15.14, 18.42, 21.11, 23.51, 25.74]

export const kubeProxyTrafficFamily = createCaseFamily(
  'node',
  'kube-proxy/traffic',
  (folder) => readJsonFile<readonly Case[]>(join(folder, 'node/kube-proxy/traffic.json')),
  ({ name, objects, probes }) => {
    // The recorded endpoints were addresses of the node itself.
    const localIPs = objects
      .flatMap((object) => (object as EndpointSlice).endpoints ?? [])
      .flatMap(({ addresses }) => addresses)
    const tables = { ...RECORDED_NETWORKS.ipv4, ...EMPTY_BALANCER_STATE, localIPs, rules: buildRecordedRules(objects) }
    const isSticky = objects.some((object) => (object as Service).spec?.sessionAffinity === 'ClientIP')
    const modes = ['iptables', 'nftables'] as const
    const differences = probes.flatMap((probe) =>
      modes.flatMap((mode) => {
        const recordedCounts = probe[mode]?.counts
        const text =
          recordedCounts === undefined
            ? undefined
            : diffDistributions(countDestinations({ ...tables, mode }, probe), recordedCounts, isSticky)
        return text === undefined ? [] : [`${probe.probe}, ${mode}: ${text}`]
      }),
    )
    return { name, differences }
  },
)

function countDestinations(initial: ProxyTables, { to, connections }: Probe): Readonly<Record<string, number>> {
  const [destinationIp = '', port] = to.split(':')
  const connection = { protocol: 'TCP' as const, sourceIp: initial.nodeIP, destinationIp, port: Number(port) }
  const counts: Record<string, number> = {}
  let tables = initial
  for (let ordinal = 0; ordinal < connections; ordinal++) {
    // Nothing listens on the node itself, so an untranslated connection is refused.
    const route = routeConnection(tables, connection, { at: ordinal, seed: 42, connectionId: `${ordinal}` }) ?? {
      kind: 'refused',
    }
    if ('change' in route) tables = { ...tables, ...route.change }
    const key = 'kind' in route ? (ERRORS[route.kind] ?? route.kind) : route.endpoint.ip
    counts[key] = (counts[key] ?? 0) + 1
  }
  return counts
}
const ERRORS: Readonly<Record<string, string>> = {
  refused: 'error: [Errno 111] Connection refused',
  dropped: 'error: timed out',
}

/**
 * Compares the destinations and, for large samples, tests uniformity. With session affinity, any single endpoint is
 * accepted.
 */
function diffDistributions(
  actual: Readonly<Record<string, number>>,
  expected: Readonly<Record<string, number>>,
  isSticky: boolean,
): string | undefined {
  const [actualKeys, expectedKeys] = [Object.keys(actual).sort(), Object.keys(expected).sort()]
  const total = sum(expected)
  if (isSticky && actualKeys.length === expectedKeys.length && areAllEndpoints(actualKeys, expectedKeys))
    return undefined
  if (actualKeys.join() !== expectedKeys.join() && (total > 20 || !areAllEndpoints(actualKeys, expectedKeys)))
    return `${actualKeys} are not ${expectedKeys}`
  if (total <= 100 || expectedKeys.length < 2) return undefined
  const expectedPerEndpoint = total / expectedKeys.length
  const chi = expectedKeys.reduce(
    (statistic, key) => statistic + ((actual[key] ?? 0) - expectedPerEndpoint) ** 2 / expectedPerEndpoint,
    0,
  )
  return chi <= (CHI_SQUARE[expectedKeys.length - 1] ?? 30)
    ? undefined
    : `${JSON.stringify(actual)} is not uniformly distributed`
}
const sum = (counts: Readonly<Record<string, number>>): number => Object.values(counts).reduce((a, b) => a + b, 0)
const isEndpoint = (key: string | undefined): boolean => key !== undefined && /^\d/.test(key)
const areAllEndpoints = (actualKeys: readonly string[], expectedKeys: readonly string[]): boolean =>
  actualKeys.every(isEndpoint) && expectedKeys.every(isEndpoint)
