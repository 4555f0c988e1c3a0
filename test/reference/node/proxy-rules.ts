/** Compares the printed iptables and nftables rules, chain names and health check responses with the recordings. */
import { join } from 'node:path'
import type { NetfilterConfig } from '#machines/node/kube-proxy/config'
import { getHealthCheckResponse } from '#machines/node/kube-proxy/health-check'
import { getIptablesChainName, getNftablesChainName } from '#machines/node/kube-proxy/print/chains'
import { formatIptablesRules } from '#machines/node/kube-proxy/print/iptables'
import { formatNftablesRules } from '#machines/node/kube-proxy/print/nftables'
import { EMPTY_PROXY_RULES, type ProxyRules, replaceServiceRules } from '#machines/node/kube-proxy/rules'
import type { Protocol } from '#protocol/network'
import type { ApiObject, EndpointSlice, Service } from '#protocol/objects'
import { createCaseFamily } from '../family.ts'
import { BUNDLED_RECORDINGS_DIR, readJsonFile, readJsonLines } from '../recording-files.ts'

type Mode = 'iptables' | 'nftables'
type Family = 'ipv4' | 'ipv6'
/** Lines by `<table> <chain>` for iptables, or by `<chain|map|set> <name>` for nftables. */
type Chains = Record<string, readonly string[]>
interface RecordedRules {
  readonly iptables?: Partial<Record<Family, Record<string, Chains>>>
  readonly nftables?: Partial<Record<Family, Chains>>
}
interface Variant {
  readonly variant?: string
  readonly config?: Readonly<Record<string, unknown>>
  readonly baselineChanges?: RecordedRules
}
interface Case extends RecordedRules, Variant {
  readonly name: string
  readonly objects: readonly ApiObject[]
  readonly healthCheckNodePort?: string
}

export const RECORDED_NETWORKS = {
  ipv4: { nodeIP: '10.213.5.2', clusterCIDR: '10.244.0.0/16', serviceCIDR: '10.96.0.0/12' },
  ipv6: { nodeIP: 'fd00:10:213::2', clusterCIDR: 'fd00:10:244::/56', serviceCIDR: 'fd00:10:96::/112' },
}
const metadata = { namespace: 'default', name: 'kubernetes', labels: { 'kubernetes.io/service-name': 'kubernetes' } }
const BASELINE_OBJECTS = [
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata,
    spec: { clusterIP: '10.96.0.1', ports: [{ name: 'https', port: 443 }] },
  },
  {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata,
    addressType: 'IPv4',
    ports: [{ name: 'https', port: 21_300 }],
    endpoints: [{ addresses: ['10.213.0.2'] }],
  },
]

export function buildRecordedRules(objects: readonly ApiObject[], family: 'IPv4' | 'IPv6' = 'IPv4'): ProxyRules {
  const slices = objects.filter(({ kind }) => kind === 'EndpointSlice') as EndpointSlice[]
  return (objects.filter(({ kind }) => kind === 'Service') as Service[]).reduce((rules, service) => {
    const { name, namespace } = service.metadata
    const own = slices.filter(
      ({ metadata }) => metadata.namespace === namespace && metadata.labels?.['kubernetes.io/service-name'] === name,
    )
    return replaceServiceRules(rules, `${namespace}/${name}`, service, own, {
      node: 'proxy-node',
      zone: 'zone-a',
      family,
    })
  }, EMPTY_PROXY_RULES)
}

/** A folder that holds only additional cases uses the repository's baseline and variant definitions. */
function readCases(folder: string, file: string) {
  const readLines = (root: string) => readJsonLines<Case>(join(root, `node/kube-proxy/${file}.jsonl`)) ?? []
  const readBaseline = (root: string) => readJsonFile<RecordedRules>(join(root, 'node/kube-proxy/baseline.json'))
  const baseline = readBaseline(folder) ?? readBaseline(BUNDLED_RECORDINGS_DIR)
  const variants = [folder, BUNDLED_RECORDINGS_DIR].flatMap(readLines).filter(({ name }) => name === undefined)
  return readLines(folder)
    .filter(({ name }) => name !== undefined)
    .map((record) => ({ ...variants.find(({ variant }) => variant === record.variant), ...record, baseline }))
}

export const createProxyRulesFamily = (file: string) =>
  createCaseFamily(
    'node',
    `kube-proxy/${file}`,
    (folder) => readCases(folder, file),
    (record) => {
      const differences = getRecordedModes(record).flatMap((mode) =>
        (['ipv4', 'ipv6'] as const).flatMap((family) => {
          const layers = [record.baseline, record.baselineChanges, record].map((rules) =>
            getChains(rules, mode, family),
          )
          const actual = printChains(record, mode, family)
          return diffChains(actual, Object.assign({}, ...layers)).map((text) => `${mode} ${family} ${text}`)
        }),
      )
      const name = record.variant === undefined ? record.name : `${record.variant}/${record.name}`
      return { name, differences: [...differences, ...diffHealthCheck(record)] }
    },
  )

/** A mode was not recorded if its rules did not change at all although those of the other mode did. */
function getRecordedModes(record: Case): readonly Mode[] {
  const modes = ['iptables', 'nftables'] as const
  const changed = modes.filter(
    (mode) => Object.keys({ ...getChains(record, mode, 'ipv4'), ...getChains(record, mode, 'ipv6') }).length > 0,
  )
  return changed.length === 0 ? modes : changed
}

function getChains(rules: RecordedRules | undefined, mode: Mode, family: Family): Chains {
  if (mode === 'nftables') return rules?.nftables?.[family] ?? {}
  return Object.fromEntries(
    Object.entries(rules?.iptables?.[family] ?? {}).flatMap(([table, chains]) =>
      Object.entries(chains).map(([chain, lines]) => [`${table} ${chain}`, lines]),
    ),
  )
}

function printChains({ objects, config: settings = {} }: Case, mode: Mode, family: Family): Chains {
  const fields = Object.entries(settings).map(([path, value]) => [
    path.replace(`${mode}.`, '').replace('detectLocal.', ''),
    value,
  ])
  const config: NetfilterConfig = { ...Object.fromEntries(fields), ...RECORDED_NETWORKS[family], mode }
  const rules = buildRecordedRules([...BASELINE_OBJECTS, ...objects], family === 'ipv4' ? 'IPv4' : 'IPv6')
  if (mode === 'nftables') {
    const blocks = [...formatNftablesRules(rules, config).matchAll(/^\t(\w+ \S+) \{\n(.*?)\n\t\}/gms)]
    return Object.fromEntries(blocks.map(([, name, body = '']) => [name, body.split('\n').map((line) => line.trim())]))
  }
  const chains: Record<string, string[]> = {}
  let table = ''
  for (const line of formatIptablesRules(rules, config).split('\n')) {
    const [first = '', second] = line.split(' ')
    if (first.startsWith('*')) table = first.slice(1)
    else if (first.startsWith(':')) chains[`${table} ${first.slice(1)}`] = []
    else if (first === '-A') chains[`${table} ${second}`]?.push(line)
  }
  return chains
}

function diffChains(actual: Chains, expected: Chains): readonly string[] {
  // A recording lists no deletions, so a set that no recorded rule uses may be gone.
  const isUnusedSet = (name: string) =>
    name.startsWith('set ') && !JSON.stringify(expected).includes(`@${name.slice(4)}`)
  return Object.keys({ ...expected, ...actual }).flatMap((name) => {
    if (actual[name] === undefined && isUnusedSet(name)) return []
    const [printed, recorded] = [normalize(name, actual[name] ?? []), normalize(name, expected[name] ?? [])]
    return printed === recorded ? [] : [`${name}: expected ${recorded}, got ${printed}`]
  })
}

/** kube-proxy visits Service ports in Go's random map order, and nft lists elements in hash order. */
function normalize(name: string, lines: readonly string[]): string {
  if (/KUBE-(SERVICES|EXTERNAL-SERVICES|NODEPORTS|PROXY-FIREWALL)$/.test(name)) {
    const getServicePort = (line: string) => /"([^ "]+\/[^ "]+)/.exec(line)?.[1] ?? ''
    const sorted = lines.filter(getServicePort).sort((a, b) => getServicePort(a).localeCompare(getServicePort(b)))
    return lines.map((line) => (getServicePort(line) === '' ? line : sorted.shift())).join('\n')
  }
  return lines
    .join('\n')
    .replace(/(?<=elements = \{ ).*(?= \})/s, (elements) => elements.split(/,\s/).sort().join(', '))
}

function diffHealthCheck({ objects, healthCheckNodePort: recorded }: Case): readonly string[] {
  if (recorded === undefined) return []
  const [port = 0] = objects.flatMap((object) => (object as Service).spec?.healthCheckNodePort ?? [])
  const response = getHealthCheckResponse(buildRecordedRules(objects), port)
  const [actual, expected] = [
    `${response?.status} ${response?.body}`,
    `${recorded.split(' ')[1]} ${recorded.split('\n\n')[1]}`,
  ]
  return actual === expected ? [] : [`health check: expected ${expected}, got ${actual}`]
}

interface ChainName {
  readonly chain: string
  readonly kind: string
  readonly servicePort?: string
  readonly protocol?: string
  readonly endpoint?: string
}

export const proxyChainNameFamily = createCaseFamily(
  'node',
  'kube-proxy/chain-names',
  (folder) => readJsonLines<ChainName>(join(folder, 'node/kube-proxy/chain-names.jsonl')),
  (record) => {
    const actual = record.kind === 'nftables' ? rebuildNftablesName(record) : rebuildIptablesName(record)
    return { name: record.chain, differences: actual === record.chain ? [] : [`got ${actual}`] }
  },
)

const toEndpoint = (ip?: string, port?: string) => (ip === undefined ? undefined : { ip, port: Number(port) })

function rebuildIptablesName({ kind, servicePort: name = '', protocol = '', endpoint = '' }: ChainName): string {
  const [, ip, port] = /^\[?(.*?)\]?:(\d+)$/.exec(endpoint) ?? []
  return getIptablesChainName(
    kind.split('-')[1] ?? '',
    { name, protocol: protocol.toUpperCase() as Protocol },
    toEndpoint(ip, port),
  )
}

/** An nftables name spells out the inputs of its hash. */
function rebuildNftablesName({ chain }: ChainName): string | undefined {
  const match = /^(\w+)-\w{8}-([^/]+\/[^/]+)\/(\w+)\/([^_]*)(?:__(.+)\/(\d+))?$/.exec(chain)
  if (match === null)
    return Object.keys(printChains({ name: chain, objects: [] }, 'nftables', 'ipv4'))
      .map((name) => name.split(' ')[1])
      .find((name) => name === chain)
  const [, kind = '', service, protocol = '', portName, ip, port] = match
  return getNftablesChainName(
    kind,
    { name: `${service}:${portName}`, protocol: protocol.toUpperCase() as Protocol },
    toEndpoint(ip, port),
  )
}
