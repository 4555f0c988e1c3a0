/** Prints the rules as `iptables-save` does. Modelled on pkg/proxy/iptables/proxier.go (syncProxyRules) of v1.32. */
import type { Endpoint } from '#protocol/network'
import { formatEndpoint } from '#protocol/proxy-endpoints'
import type { NetfilterConfig } from '../config.ts'
import { allowsLocalhostNodePorts, getNodePortCidrs, getNodePortIps, isIpv6Proxy } from '../node-ports.ts'
import { listFrontends, type ProxyRules, type ServiceFrontend, type ServicePortInfo } from '../rules.ts'
import {
  getIptablesChainName,
  getMasqueradeMarkHex,
  hasPolicyEndpoints,
  isTranslated,
  planServiceChains,
} from './chains.ts'

/** Empty arguments are left out. A rule without arguments only declares its chain. */
type Rule = readonly [chain: string, ...args: string[]]

const MASQUERADE = '-j KUBE-MARK-MASQ'
const comment = (text: string): string => `-m comment --comment "${text}"`
const toCidr = (ip: string): string => (ip.includes('/') ? ip : `${ip}/${ip.includes(':') ? 128 : 32}`)
const matchProtocol = ({ protocol }: ServicePortInfo): string => `-p ${protocol.toLowerCase()}`
const matchPort = ({ protocol }: ServicePortInfo, port: number): string =>
  `-m ${protocol.toLowerCase()} --dport ${port}`
const matchFrontend = ({ kind, ip, port, service }: ServiceFrontend, text: string): string =>
  kind === 'node port'
    ? `${matchProtocol(service)} ${comment(text)} -m addrtype --dst-type LOCAL ${matchPort(service, port)}`
    : `-d ${toCidr(ip)} ${matchProtocol(service)} ${comment(text)} ${matchPort(service, port)}`
const declareChains = (...chains: string[]): readonly Rule[] => chains.map((chain) => [chain])

export function formatIptablesRules({ byService }: ProxyRules, config: NetfilterConfig): string {
  const services = byService.values().flat()
  return [
    formatTable('mangle', declareChains('PREROUTING', 'INPUT', 'FORWARD', 'OUTPUT', 'POSTROUTING')),
    formatTable('filter', [
      ...buildBaseFilterRules(config),
      ...services.flatMap((port) => [...buildFilterRules(port)]),
    ]),
    formatTable('nat', [
      ...buildBaseNatRules(config),
      ...services.flatMap((port) => [...buildNatRules(port, config)]),
      ...buildNodePortJumps(config),
    ]),
  ].join('')
}

function formatTable(table: string, rules: readonly Rule[]): string {
  const chains = new Map<string, string[]>([['KUBE-PROXY-CANARY', []]])
  for (const [chain, ...args] of rules) {
    if (!chains.has(chain)) chains.set(chain, [])
    if (args.length > 0) chains.get(chain)?.push(['-A', chain, ...args.filter((arg) => arg !== '')].join(' '))
  }
  const builtIn = [...chains.keys()].filter((chain) => !chain.startsWith('KUBE-'))
  const custom = [...chains.keys()].filter((chain) => chain.startsWith('KUBE-')).sort()
  return [
    `*${table}`,
    ...builtIn.map((chain) => `:${chain} ACCEPT [0:0]`),
    ...custom.map((chain) => `:${chain} - [0:0]`),
    ...[...builtIn, ...custom].flatMap((chain) => chains.get(chain) ?? []),
    'COMMIT\n',
  ].join('\n')
}

function* buildBaseFilterRules(config: NetfilterConfig): Generator<Rule> {
  const mark = `0x${getMasqueradeMarkHex(config)}`
  const jumpIfNew = (text: string, chain: string) => `-m conntrack --ctstate NEW ${comment(text)} -j ${chain}`
  const firewall = jumpIfNew('kubernetes load balancer firewall', 'KUBE-PROXY-FIREWALL')
  const services = jumpIfNew('kubernetes service portals', 'KUBE-SERVICES')
  const external = jumpIfNew('kubernetes externally-visible service portals', 'KUBE-EXTERNAL-SERVICES')
  const healthChecks = `${comment('kubernetes health check service ports')} -j KUBE-NODEPORTS`
  const forwarding = comment('kubernetes forwarding rules')
  for (const rule of ['-j KUBE-FIREWALL', firewall, healthChecks, external]) yield ['INPUT', rule]
  for (const rule of [firewall, `${forwarding} -j KUBE-FORWARD`, services, external]) yield ['FORWARD', rule]
  for (const rule of ['-j KUBE-FIREWALL', firewall, services]) yield ['OUTPUT', rule]
  yield* declareChains(
    'KUBE-EXTERNAL-SERVICES',
    'KUBE-FIREWALL',
    'KUBE-NODEPORTS',
    'KUBE-PROXY-FIREWALL',
    'KUBE-SERVICES',
  )
  // The kubelet also writes this rule, so it does not depend on `localhostNodePorts`.
  if (!isIpv6Proxy(config))
    yield [
      'KUBE-FIREWALL',
      '! -s 127.0.0.0/8 -d 127.0.0.0/8',
      comment('block incoming localnet connections'),
      '-m conntrack ! --ctstate RELATED,ESTABLISHED,DNAT -j DROP',
    ]
  yield [
    'KUBE-FORWARD',
    '-m conntrack --ctstate INVALID -m nfacct --nfacct-name  ct_state_invalid_dropped_pkts -j DROP',
  ]
  yield ['KUBE-FORWARD', forwarding, `-m mark --mark ${mark}/${mark} -j ACCEPT`]
  yield [
    'KUBE-FORWARD',
    comment('kubernetes forwarding conntrack rule'),
    '-m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT',
  ]
}

function buildBaseNatRules(config: NetfilterConfig): readonly Rule[] {
  const mark = `0x${getMasqueradeMarkHex(config)}`
  return [
    ...declareChains('PREROUTING', 'INPUT', 'KUBE-NODEPORTS', 'KUBE-SERVICES'),
    ['PREROUTING', comment('kubernetes service portals'), '-j KUBE-SERVICES'],
    ['OUTPUT', comment('kubernetes service portals'), '-j KUBE-SERVICES'],
    ['POSTROUTING', comment('kubernetes postrouting rules'), '-j KUBE-POSTROUTING'],
    ['KUBE-MARK-MASQ', `-j MARK --set-xmark ${mark}/${mark}`],
    ['KUBE-POSTROUTING', `-m mark ! --mark ${mark}/${mark} -j RETURN`],
    ['KUBE-POSTROUTING', `-j MARK --set-xmark ${mark}/0x0`],
    ['KUBE-POSTROUTING', comment('kubernetes service traffic requiring SNAT'), '-j MASQUERADE --random-fully'],
  ]
}

function buildNodePortJumps(config: NetfilterConfig): readonly Rule[] {
  const note = comment('kubernetes service nodeports; NOTE: this must be the last rule in this chain')
  if (getNodePortCidrs(config) !== undefined)
    return getNodePortIps(config).map((ip) => ['KUBE-SERVICES', `-d ${toCidr(ip)}`, note, '-j KUBE-NODEPORTS'])
  const exclusion = allowsLocalhostNodePorts(config) ? '' : `! -d ${isIpv6Proxy(config) ? '::1/128' : '127.0.0.0/8'}`
  return [['KUBE-SERVICES', exclusion, note, '-m addrtype --dst-type LOCAL -j KUBE-NODEPORTS']]
}

const usesFirewall = ({ kind, service }: ServiceFrontend): boolean =>
  kind === 'loadbalancer IP' && service.hasAnyEndpoints && service.sourceRanges.length > 0

function* buildFilterRules(service: ServicePortInfo): Generator<Rule> {
  const { name, healthCheckNodePort } = service
  const [problem, verdict] = service.hasAnyEndpoints
    ? ['has no local endpoints', '-j DROP']
    : ['has no endpoints', `-j REJECT --reject-with icmp${service.clusterIP.includes(':') ? '6' : ''}-port-unreachable`]
  for (const frontend of listFrontends(service)) {
    const chain = frontend.kind === 'cluster IP' ? 'KUBE-SERVICES' : 'KUBE-EXTERNAL-SERVICES'
    if (!hasPolicyEndpoints(frontend)) yield [chain, matchFrontend(frontend, `${name} ${problem}`), verdict]
    if (!usesFirewall(frontend)) continue
    const text = `${name} traffic not accepted by ${getIptablesChainName('FW', service)}`
    yield ['KUBE-PROXY-FIREWALL', matchFrontend(frontend, text), '-j DROP']
  }
  if (healthCheckNodePort !== undefined)
    yield [
      'KUBE-NODEPORTS',
      '-p tcp',
      comment(`${name} health check node port`),
      `-m tcp --dport ${healthCheckNodePort} -j ACCEPT`,
    ]
}

function* buildNatRules(service: ServicePortInfo, config: NetfilterConfig): Generator<Rule> {
  const { name } = service
  const { policies, endpoints, usesExternalChain, allowedSources } = planServiceChains(service, config)
  for (const frontend of listFrontends(service).filter(isTranslated)) yield* buildFrontendJumps(frontend, config)
  if (usesExternalChain) yield* buildExternalChain(service, config)
  if (usesExternalChain && allowedSources.length > 0) {
    const [chain, external] = [getIptablesChainName('FW', service), getIptablesChainName('EXT', service)]
    for (const source of allowedSources)
      yield [
        chain,
        source.endsWith('/0') ? '' : `-s ${toCidr(source)}`,
        comment(`${name} loadbalancer IP`),
        `-j ${external}`,
      ]
    yield [chain, comment(`other traffic to ${name} will be dropped by KUBE-PROXY-FIREWALL`)]
  }
  for (const policy of policies) {
    const chain = getIptablesChainName(policy.isLocal ? 'SVL' : 'SVC', service)
    if (policy.isInternal)
      yield [
        chain,
        matchMasqueradedClients(service, config),
        matchProtocol(service),
        comment(`${name} cluster IP`),
        matchPort(service, service.port),
        MASQUERADE,
      ]
    yield* buildEndpointJumps(chain, service, policy.endpoints)
  }
  for (const endpoint of endpoints) {
    const chain = getIptablesChainName('SEP', service, endpoint)
    const affinity = service.affinitySeconds === undefined ? '' : matchRecent('--set', service, endpoint)
    const target = `-m ${service.protocol.toLowerCase()} -j DNAT --to-destination ${formatEndpoint(endpoint)}`
    yield [chain, `-s ${toCidr(endpoint.ip)}`, comment(name), MASQUERADE]
    yield [chain, matchProtocol(service), comment(name), affinity, target]
  }
}

function matchMasqueradedClients({ clusterIP }: ServicePortInfo, config: NetfilterConfig): string {
  const destination = `-d ${toCidr(clusterIP)}`
  if (config.masqueradeAll) return destination
  return config.bridgeInterface
    ? `${destination} ! -i ${config.bridgeInterface}`
    : `! -s ${config.clusterCIDR} ${destination}`
}

function* buildFrontendJumps(frontend: ServiceFrontend, config: NetfilterConfig): Generator<Rule> {
  const { kind, port, service } = frontend
  const [internal, external] = [service.internalPolicyLocal ? 'SVL' : 'SVC', usesFirewall(frontend) ? 'FW' : 'EXT']
  const jump = `-j ${getIptablesChainName(kind === 'cluster IP' ? internal : external, service)}`
  if (kind === 'node port') {
    const match = `${matchProtocol(service)} ${comment(service.name)} ${matchPort(service, port)}`
    if (allowsLocalhostNodePorts(config))
      yield ['KUBE-NODEPORTS', '-d 127.0.0.0/8', match, '-m nfacct --nfacct-name  localhost_nps_accepted_pkts', jump]
    yield ['KUBE-NODEPORTS', match, jump]
  } else yield ['KUBE-SERVICES', matchFrontend(frontend, `${service.name} ${kind}`), jump]
}

function* buildExternalChain(
  service: ServicePortInfo,
  { bridgeInterface, clusterCIDR }: NetfilterConfig,
): Generator<Rule> {
  const [chain, toCluster] = [getIptablesChainName('EXT', service), `-j ${getIptablesChainName('SVC', service)}`]
  const describe = (traffic: string) => comment(`${traffic} traffic for ${service.name} external destinations`)
  if (!service.externalPolicyLocal) {
    yield [chain, describe('masquerade'), MASQUERADE]
    yield [chain, toCluster]
    return
  }
  yield [chain, bridgeInterface ? `-i ${bridgeInterface}` : `-s ${clusterCIDR}`, describe('pod'), toCluster]
  yield [chain, describe('masquerade LOCAL'), '-m addrtype --src-type LOCAL', MASQUERADE]
  yield [chain, describe('route LOCAL'), '-m addrtype --src-type LOCAL', toCluster]
  if (service.local.length > 0) yield [chain, `-j ${getIptablesChainName('SVL', service)}`]
}

function buildEndpointJumps(chain: string, service: ServicePortInfo, endpoints: readonly Endpoint[]): readonly Rule[] {
  const jump = (endpoint: Endpoint, match: string): Rule => [
    chain,
    comment(`${service.name} -> ${formatEndpoint(endpoint)}`),
    match,
    `-j ${getIptablesChainName('SEP', service, endpoint)}`,
  ]
  const check = `--rcheck --seconds ${service.affinitySeconds} --reap`
  const sticky = service.affinitySeconds === undefined ? [] : endpoints
  return [
    ...sticky.map((endpoint) => jump(endpoint, matchRecent(check, service, endpoint))),
    ...endpoints.map((endpoint, index) => jump(endpoint, matchOneIn(endpoints.length - index))),
  ]
}

function matchRecent(operation: string, service: ServicePortInfo, endpoint: Endpoint): string {
  const mask = endpoint.ip.includes(':') ? 'ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff' : '255.255.255.255'
  return `-m recent ${operation} --name ${getIptablesChainName('SEP', service, endpoint)} --mask ${mask} --rsource`
}

/** kube-proxy passes ten decimals, and the kernel stores the probability in 31 bits. */
function matchOneIn(count: number): string {
  const probability = Math.round(Number((1 / count).toFixed(10)) * 0x80000000) / 0x80000000
  return count === 1 ? '' : `-m statistic --mode random --probability ${probability.toFixed(11)}`
}
