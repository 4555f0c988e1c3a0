/**
 * Replays calls to the bridge and host-local CNI plugins, one per line. Compares each result or error, and the contents
 * of host-local's data directory afterwards.
 *
 * The recording omits the plugin configuration and some calls. The configuration is inferred from addresses, gateways,
 * range sets in errors and subnets in case names. An allocation that appears or disappears without a recorded call is
 * attributed to an omitted one.
 */

import { join } from 'node:path'
import { formatIpNetwork, getNetworkBaseAddress, parseIpNetwork } from '#base/net/ip-address'
import {
  type CniAttachments,
  type CniNetworkConfig,
  EMPTY_CNI_ATTACHMENTS,
  runCniAdd,
  runCniDel,
} from '#machines/node/cni/bridge'
import type { IpRangeConfig } from '#machines/node/cni/range-set'
import { CNI_VERSION_INFO, runCniCheck } from '#test/support/cni'
import { type RecordingFamily, type ReplayOutcome, summarizeOutcomes } from '../family.ts'
import { readJsonLines } from '../recording-files.ts'

interface Ip {
  /** `10.99.0.2/29` */
  readonly address: string
  readonly gateway: string
  readonly interface: number
  readonly version: '4' | '6'
}
export interface RecordedCniCall {
  readonly case: string
  readonly command?: 'ADD' | 'DEL' | 'CHECK' | 'VERSION'
  readonly container?: string
  readonly rc?: number
  readonly ips?: readonly Ip[]
  readonly interfaces?: readonly string[]
  readonly routes?: readonly { readonly dst: string }[] | null
  readonly output?: { readonly code?: number; readonly msg?: string; readonly cniVersion?: string }
  /**
   * File contents by name: the container and interface of each allocated address, and the last reserved address of each
   * range set.
   */
  readonly store: Readonly<Record<string, string>>
}
type CniCallResult = Pick<RecordedCniCall, 'rc' | 'ips' | 'interfaces' | 'routes' | 'output'>

export const cniFamily: RecordingFamily = {
  area: 'node',
  family: 'cni/bridge-host-local',
  replay(folder) {
    const lines = readJsonLines<RecordedCniCall>(join(folder, 'node/cni/bridge-host-local.jsonl'))
    return lines === undefined || lines.length === 0
      ? undefined
      : summarizeOutcomes('node', 'cni/bridge-host-local', replayCniCalls(lines))
  },
}

export function replayCniCalls(lines: readonly RecordedCniCall[]): readonly ReplayOutcome[] {
  let state = EMPTY_CNI_ATTACHMENTS
  let config: CniNetworkConfig = { bridge: 'cbr0', ranges: [] }
  return lines.map((line, i) => {
    const lineConfig = inferNetworkConfig(lines, i) ?? config
    const isSameNetwork = JSON.stringify(lineConfig) === JSON.stringify(config)
    config = lineConfig
    const before = applyUnrecordedCalls(state, isSameNetwork, line)
    const [after, callResult] = executeCall(line, config, before)
    state = after
    const name = `${i + 1} ${line.case}`
    return {
      name,
      differences: [
        ...diff('result', callResult, getRecordedResult(line)),
        ...diff('store', toStoreFiles(after), line.store),
      ],
    }
  })
}

const getRecordedResult = ({ rc, ips, interfaces, routes, output }: RecordedCniCall): CniCallResult => ({
  ...(rc === undefined ? {} : { rc }),
  ...(ips === undefined ? {} : { ips }),
  ...(interfaces === undefined ? {} : { interfaces }),
  ...(routes === undefined ? {} : { routes }),
  ...(output === undefined ? {} : { output }),
})

function executeCall(
  line: RecordedCniCall,
  config: CniNetworkConfig,
  previous: CniAttachments,
): readonly [CniAttachments, CniCallResult] {
  const { command, container = '' } = line
  if (command === 'DEL') return [runCniDel(previous, container), { rc: 0 }]
  if (command === 'VERSION') return [previous, { rc: 0, output: CNI_VERSION_INFO }]
  // CHECK takes the result of ADD as input, which the recording omits.
  if (command === 'CHECK')
    return [previous, toErrorResult(runCniCheck(config, previous, container, { interfaces: [], ips: [] }) ?? '')]
  if (command === undefined) return [previous, {}]
  const addResult = runCniAdd(config, previous, container, inferArguments(line))
  if ('error' in addResult) return [addResult.allocations, toErrorResult(addResult.error)]
  const ips = addResult.ips.map(({ ip, prefixLength, gateway }): Ip => {
    const version = ip.includes(':') ? '6' : '4'
    return { address: `${ip}/${prefixLength}`, gateway, interface: addResult.interfaces.indexOf('eth0'), version }
  })
  const interfaces = addResult.interfaces.map((name) => (name === 'veth' ? 'veth<rand>' : name))
  return [addResult.allocations, { rc: 0, ips, interfaces, routes: addResult.routes }]
}
/** Code 999 is libcni's code for plugin-specific errors. */
const toErrorResult = (msg: string): CniCallResult => ({ rc: 1, output: { code: 999, msg } })

/**
 * Infers a call's arguments from its result. Only cases whose name starts with `requested` request a specific address.
 */
function inferArguments({ case: name, output, ips }: RecordedCniCall) {
  const missingNetns = /failed to open netns "([^"]+)"/.exec(output?.msg ?? '')?.[1]
  const ipInError = /(?:requested ip|requested IP address|all requested IPs:) (\S+)/.exec(output?.msg ?? '')?.[1]
  const requestedIp = name.startsWith('requested') ? (ipInError ?? ips?.[0]?.address.split('/')[0]) : undefined
  return {
    ...(missingNetns === undefined ? {} : { missingNetns }),
    ...(requestedIp === undefined ? {} : { requested: [requestedIp] }),
  }
}

/**
 * Infers the network configuration from the lines of one case. Returns undefined if the previous configuration still
 * applies.
 */
function inferNetworkConfig(lines: readonly RecordedCniCall[], index: number): CniNetworkConfig | undefined {
  const currentLine = lines[index] as RecordedCniCall
  const group = lines.filter((line) => line.case === currentLine.case)
  const subnet = /^subnet (\S+)$/.exec(currentLine.case)?.[1]
  if (subnet !== undefined) return { bridge: 'cbr0', ranges: [[{ subnet }]] }
  const first = group.find(({ ips }) => ips !== undefined)?.ips
  if (first === undefined) return undefined
  const bounds = group.flatMap(({ output }) => /range set: (\S+)-(\S+)$/.exec(output?.msg ?? '')?.slice(1, 3) ?? [])
  const routes = group.find((line) => line.routes !== undefined)?.routes ?? []
  return { bridge: 'cbr0', ranges: first.map((ip) => [inferRange(ip, bounds)]), routes }
}
function inferRange({ address, gateway }: Ip, [rangeStart, rangeEnd]: readonly string[]): IpRangeConfig {
  const network = parseIpNetwork(address)
  if (network === undefined) return { subnet: address }
  const subnet = formatIpNetwork({ ...network, address: getNetworkBaseAddress(network) })
  const bounded = rangeStart === undefined || rangeEnd === undefined ? {} : { rangeStart, rangeEnd }
  return { subnet, gateway, ...bounded }
}

/**
 * Applies the omitted calls that the recorded store implies. A new network starts with new network namespaces.
 * Allocations of other containers are added or released to match the store; those of the call's own container are not.
 */
function applyUnrecordedCalls(
  previous: CniAttachments,
  isSameNetwork: boolean,
  { container, store }: RecordedCniCall,
): CniAttachments {
  const holders = Object.entries(store).filter(([file]) => !isLastReservedFile(file))
  const files = Object.keys(store)
  const initial = isSameNetwork
    ? previous
    : {
        ...EMPTY_CNI_ATTACHMENTS,
        lastReserved: previous.lastReserved.map((ip, i) => (files.includes(`${LAST_RESERVED_PREFIX}${i}`) ? ip : '')),
      }
  const released = initial.byAddress.entries().filter(([ip, holder]) => holder !== container && store[ip] === undefined)
  const remaining = released.reduce((attachments, [, holder]) => runCniDel(attachments, holder), initial)
  return holders.reduce(
    (attachments, [ip, text]) => withAllocation(attachments, ip, text.split('\n')[0] ?? '', container),
    remaining,
  )
}
function withAllocation(
  previous: CniAttachments,
  ip: string,
  holder: string,
  container: string | undefined,
): CniAttachments {
  if (holder === container || previous.byAddress.has(ip)) return previous
  const ips = [...(previous.byContainer.get(holder) ?? []), ip]
  return {
    ...previous,
    byAddress: previous.byAddress.set(ip, holder),
    byContainer: previous.byContainer.set(holder, ips),
    interfaces: previous.interfaces.set(holder, true),
  }
}

const LAST_RESERVED_PREFIX = 'last_reserved_ip.'
const isLastReservedFile = (file: string): boolean => file.startsWith(LAST_RESERVED_PREFIX)

function toStoreFiles({ byAddress, lastReserved }: CniAttachments): RecordedCniCall['store'] {
  const last = lastReserved.flatMap((ip, i) => (ip === '' ? [] : [[`${LAST_RESERVED_PREFIX}${i}`, ip] as const]))
  return Object.fromEntries([...byAddress.entries().map(([ip, holder]) => [ip, `${holder}\neth0`] as const), ...last])
}

function diff(label: string, actual: object, expected: object): readonly string[] {
  const [actualJson, expectedJson] = [toSortedJson(actual), toSortedJson(expected)]
  return actualJson === expectedJson ? [] : [`${label} ${actualJson} is not ${expectedJson}`]
}
const toSortedJson = (value: object): string =>
  JSON.stringify(Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))))
