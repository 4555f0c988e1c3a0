/** Prints the rules as `nft list table ip kube-proxy` does. Modelled on pkg/proxy/nftables/proxier.go of v1.32. */
import { getNetworkSize, type IpNetwork, parseIpNetwork } from '#base/net/ip-address'
import { formatEndpoint } from '#protocol/proxy-endpoints'
import type { NetfilterConfig } from '../config.ts'
import { getNodePortCidrs, getNodePortIps, isIpv6Proxy } from '../node-ports.ts'
import { listFrontends, type ProxyRules, type ServiceFrontend, type ServicePortInfo } from '../rules.ts'
import {
  getMasqueradeMarkHex,
  getNftablesChainName,
  hasPolicyEndpoints,
  isTranslated,
  planServiceChains,
} from './chains.ts'

/** A chain, set or map. Empty lines are left out. */
type TableObject = readonly [heading: string, ...lines: string[]]

const MASQUERADE = 'jump mark-for-masquerade'
const getFamily = (config: NetfilterConfig): string => (isIpv6Proxy(config) ? 'ip6' : 'ip')
const getAddressType = (config: NetfilterConfig): string => (isIpv6Proxy(config) ? 'ipv6_addr' : 'ipv4_addr')
const matchPods = (config: NetfilterConfig, operator: '' | '!= '): string =>
  config.bridgeInterface
    ? `iif ${operator}"${config.bridgeInterface}"`
    : `${getFamily(config)} saddr ${operator}${config.clusterCIDR}`

export function formatNftablesRules({ byService }: ProxyRules, config: NetfilterConfig): string {
  const services = byService.values().flat()
  const objects = [
    ...buildSetsAndMaps(services, config),
    ...buildBaseChains(config),
    ...services.flatMap((service) => [...buildServiceChains(service, config)]),
  ]
  const isChain = ([heading]: TableObject): number => Number(heading.startsWith('chain'))
  const blocks = objects
    .sort((a, b) => isChain(a) - isChain(b))
    .map(([heading, ...lines]) => `\t${heading} {\n${lines.map((line) => line && `\t\t${line}\n`).join('')}\t}\n`)
  return `table ${getFamily(config)} kube-proxy {\n\tcomment "rules for kube-proxy"\n${blocks.join('\n')}}\n`
}

function* buildSetsAndMaps(services: readonly ServicePortInfo[], config: NetfilterConfig): Generator<TableObject> {
  const define = (heading: string, type: string, comment: string, elements: readonly string[]): TableObject => [
    heading,
    `type ${type}`,
    `comment "${comment}"`,
    elements.length === 0 ? '' : `elements = { ${[...new Set(elements)].join(',\n\t\t\t     ')} }`,
  ]
  const [address, byPort] = [getAddressType(config), 'inet_proto . inet_service : verdict']
  const byIp = `${address} . ${byPort}`
  const frontends = services.flatMap(listFrontends)
  const ips = frontends.filter(({ kind }) => kind !== 'node port')
  const nodePorts = frontends.filter(({ kind }) => kind === 'node port')
  const describeFilter = (subject: string) => `vmap to drop or reject packets to ${subject} with no endpoints`
  yield define(
    'set cluster-ips',
    address,
    'Active ClusterIPs',
    services.map(({ clusterIP }) => clusterIP),
  )
  if (getNodePortCidrs(config) !== undefined)
    yield define('set nodeport-ips', address, 'IPs that accept NodePort traffic', getNodePortIps(config))
  yield define('map no-endpoint-services', byIp, describeFilter('services'), ips.flatMap(toFilterElement))
  yield define(
    'map no-endpoint-nodeports',
    byPort,
    describeFilter('service nodeports'),
    nodePorts.flatMap(toFilterElement),
  )
  yield define(
    'map firewall-ips',
    byIp,
    'destinations that are subject to LoadBalancerSourceRanges',
    ips.flatMap(toFirewallElement),
  )
  yield define('map service-ips', byIp, 'ClusterIP, ExternalIP and LoadBalancer IP traffic', ips.flatMap(toNatElement))
  yield define('map service-nodeports', byPort, 'NodePort traffic', nodePorts.flatMap(toNatElement))
}

const formatKey = ({ kind, ip, port, service }: ServiceFrontend): string =>
  `${kind === 'node port' ? '' : `${ip} . `}${service.protocol.toLowerCase()} . ${port}`

function toFilterElement(frontend: ServiceFrontend): readonly string[] {
  const verdict = frontend.service.hasAnyEndpoints ? 'drop' : 'goto reject-chain'
  return hasPolicyEndpoints(frontend) ? [] : [`${formatKey(frontend)} comment "${frontend.service.name}" : ${verdict}`]
}

const toFirewallElement = (frontend: ServiceFrontend): readonly string[] =>
  frontend.kind === 'loadbalancer IP' && frontend.service.sourceRanges.length > 0
    ? [`${formatKey(frontend)} : goto ${getNftablesChainName('firewall', frontend.service)}`]
    : []

function toNatElement(frontend: ServiceFrontend): readonly string[] {
  const internal = frontend.service.internalPolicyLocal ? 'local' : 'service'
  const chain = getNftablesChainName(frontend.kind === 'cluster IP' ? internal : 'external', frontend.service)
  return isTranslated(frontend) ? [`${formatKey(frontend)} : goto ${chain}`] : []
}

function buildBaseChains(config: NetfilterConfig): readonly TableObject[] {
  const [ip, mark] = [getFamily(config), `0x${getMasqueradeMarkHex(config).padStart(8, '0')}`]
  const hook = (name: string, priority: string, ...targets: string[]): TableObject => {
    const [type, hookName] = name.split('-')
    const jumps = targets.map((target) => `${type === 'filter' ? 'ct state new ' : ''}jump ${target}`)
    return [`chain ${name}`, `type ${type} hook ${hookName} priority ${priority}; policy accept;`, ...jumps]
  }
  const usesAllAddresses = getNodePortCidrs(config) === undefined
  const nodeAddresses = usesAllAddresses ? `!= ${isIpv6Proxy(config) ? '::1' : '127.0.0.0/8'}` : '@nodeport-ips'
  const byIp = `${ip} daddr . meta l4proto . th dport vmap`
  const byNodePort = `${ip} daddr ${nodeAddresses} meta l4proto . th dport vmap`
  return [
    hook('filter-prerouting', 'dstnat - 10', 'firewall-check'),
    hook('filter-input', '-110', 'nodeport-endpoints-check', 'service-endpoints-check'),
    hook('filter-forward', '-110', 'service-endpoints-check', 'cluster-ips-check'),
    hook('filter-output', '-110', 'service-endpoints-check', 'firewall-check'),
    hook('filter-output-post-dnat', '-90', 'cluster-ips-check'),
    hook('nat-prerouting', 'dstnat', 'services'),
    hook('nat-output', '-100', 'services'),
    hook('nat-postrouting', 'srcnat', 'masquerading'),
    ['chain nodeport-endpoints-check', `${byNodePort} @no-endpoint-nodeports`],
    ['chain service-endpoints-check', `${byIp} @no-endpoint-services`],
    ['chain firewall-check', `${byIp} @firewall-ips`],
    [
      'chain services',
      `${byIp} @service-ips`,
      `${usesAllAddresses ? 'fib daddr type local ' : ''}${byNodePort} @service-nodeports`,
    ],
    [
      'chain masquerading',
      `meta mark & ${mark} == 0x00000000 return`,
      `meta mark set meta mark ^ ${mark}`,
      'masquerade fully-random',
    ],
    [
      'chain cluster-ips-check',
      `${ip} daddr @cluster-ips reject comment "Reject traffic to invalid ports of ClusterIPs"`,
    ],
    ['chain mark-for-masquerade', `meta mark set meta mark | ${mark}`],
    ['chain reject-chain', 'comment "helper for @no-endpoint-services / @no-endpoint-nodeports"', 'reject'],
  ]
}

function* buildServiceChains(service: ServicePortInfo, config: NetfilterConfig): Generator<TableObject> {
  const { clusterIP, port, affinitySeconds } = service
  const [ip, protocol] = [getFamily(config), service.protocol.toLowerCase()]
  const plan = planServiceChains(service, config)
  for (const endpoint of plan.endpoints) {
    const set = getNftablesChainName('affinity', service, endpoint)
    if (affinitySeconds !== undefined)
      yield [
        `set ${set}`,
        `type ${getAddressType(config)}`,
        'size 65535',
        'flags dynamic,timeout',
        `timeout ${formatTimeout(affinitySeconds)}`,
      ]
    yield [
      `chain ${getNftablesChainName('endpoint', service, endpoint)}`,
      `${ip} saddr ${endpoint.ip} ${MASQUERADE}`,
      affinitySeconds === undefined ? '' : `update @${set} { ${ip} saddr }`,
      `meta l4proto ${protocol} dnat to ${formatEndpoint(endpoint)}`,
    ]
  }
  const clients = config.masqueradeAll ? '' : `${matchPods(config, '!= ')} `
  for (const { isLocal, isInternal, endpoints } of plan.policies) {
    const jumps = endpoints.map((endpoint) => `goto ${getNftablesChainName('endpoint', service, endpoint)}`)
    const sticky = affinitySeconds === undefined ? [] : endpoints
    yield [
      `chain ${getNftablesChainName(isLocal ? 'local' : 'service', service)}`,
      isInternal ? `${ip} daddr ${clusterIP} ${protocol} dport ${port} ${clients}${MASQUERADE}` : '',
      ...sticky.map((endpoint, i) => `${ip} saddr @${getNftablesChainName('affinity', service, endpoint)} ${jumps[i]}`),
      `numgen random mod ${jumps.length} vmap { ${jumps.map((jump, i) => `${i} : ${jump}`).join(', ')} }`,
    ]
  }
  if (plan.usesExternalChain) yield buildExternalChain(service, config)
  if (plan.allowedSources.length > 0)
    yield [
      `chain ${getNftablesChainName('firewall', service)}`,
      `${ip} saddr != ${formatAddressSet(plan.allowedSources, isIpv6Proxy(config) ? '/128' : '/32')} drop`,
    ]
}

function buildExternalChain(service: ServicePortInfo, config: NetfilterConfig): TableObject {
  const heading = `chain ${getNftablesChainName('external', service)}`
  const toCluster = `goto ${getNftablesChainName('service', service)}`
  if (!service.externalPolicyLocal) return [heading, MASQUERADE, toCluster]
  return [
    heading,
    `${matchPods(config, '')} ${toCluster} comment "short-circuit pod traffic"`,
    `fib saddr type local ${MASQUERADE} comment "masquerade local traffic"`,
    `fib saddr type local ${toCluster} comment "short-circuit local traffic"`,
    service.local.length === 0 ? '' : `goto ${getNftablesChainName('local', service)}`,
  ]
}

/** nft sorts an anonymous set and omits the elements that others contain. */
function formatAddressSet(sources: readonly string[], hostSuffix: string): string {
  const ranges = [...new Set(sources.map((source) => source.replace(hostSuffix, '')))].map((text) => {
    const network = parseIpNetwork(text.includes('/') ? text : text + hostSuffix) as IpNetwork
    return { text, start: network.address.value, end: network.address.value + getNetworkSize(network) }
  })
  const elements = ranges
    .filter((inner) => !ranges.some((outer) => outer !== inner && outer.start <= inner.start && inner.end <= outer.end))
    .sort((a, b) => Number(a.start - b.start))
    .map(({ text }) => text)
    .join(', ')
  return sources.length === 1 ? elements : `{ ${elements} }`
}

function formatTimeout(seconds: number): string {
  const parts = { d: seconds / 86_400, h: (seconds / 3_600) % 24, m: (seconds / 60) % 60, s: seconds % 60 }
  return Object.entries(parts)
    .map(([unit, count]) => (count < 1 ? '' : `${Math.floor(count)}${unit}`))
    .join('')
}
