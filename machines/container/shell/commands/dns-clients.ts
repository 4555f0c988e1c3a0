/** `nslookup` and `getent`. */

import { parseIpv4 } from '#base/net/ipv4'
import type { DnsRecord, DnsRecordType } from '#protocol/network'
import { findImageFacts } from '../../images/lookup.ts'
import { readResolverConfig } from '../../network/resolver.ts'
import type { RequestResult } from '../../network/types.ts'
import { stubUnsimulatedProgram } from '../unknown.ts'
import { assumeBusyBox, type ShellCommandOutcome, writeStdout } from './command.ts'
import { awaitRequest } from './network.ts'
import { defineTool, failInBusyBox, refuse, stringOption, type ToolInvocation, type Tools } from './tool.ts'
import { isOutputRead } from './tool-io.ts'

const NSLOOKUP_OPTIONS = { type: stringOption('-type', '-querytype', '-query', '-q') }

export const dnsTools: Tools = {
  nslookup: defineTool({
    hasOnlyLongOptions: true,
    options: NSLOOKUP_OPTIONS,
    minOperands: 1,
    maxOperands: 2,
    syntax: 'A, AAAA, CNAME, PTR, SRV and TXT records',
    run: runNslookup,
  }),
  getent: defineTool({
    options: {},
    minOperands: 1,
    maxSimulatedOperands: 2,
    syntax: 'The databases `hosts`, `ahosts` and `ahostsv4`',
    run: runGetent,
  }),
}

const RECORD_LABELS: Readonly<Record<DnsRecordType, string>> = {
  A: '',
  AAAA: '',
  CNAME: 'canonical name',
  PTR: 'name',
  SRV: 'service',
  TXT: 'text',
}
const stripRootDot = (name: string): string => name.replace(/\.$/, '')

/**
 * Since BusyBox 1.29, nslookup bypasses the C library. It queries every search domain for a name without dots and none
 * for other names, and fails if any query fails.
 */
function hasStandaloneNslookup(image: string): boolean {
  const facts = findImageFacts(image)
  return facts.hasStandaloneNslookup?.(facts.version) === true
}

function listQueryNames(host: string, searches: readonly string[], image: string): readonly string[] {
  if (parseIpv4(host) !== undefined) return [`${host.split('.').reverse().join('.')}.in-addr.arpa.`]
  if (!hasStandaloneNslookup(image)) return [host]
  return host.includes('.') || searches.length === 0
    ? [`${stripRootDot(host)}.`]
    : searches.map((domain) => `${host}.${domain}.`)
}

function runNslookup(invocation: ToolInvocation<typeof NSLOOKUP_OPTIONS>): ShellCommandOutcome {
  const { run, argv, options, results = [] } = invocation
  const [host = '', server] = invocation.operands
  const type = options.type?.toUpperCase() ?? (parseIpv4(host) === undefined ? 'A' : 'PTR')
  if (!Object.hasOwn(RECORD_LABELS, type) && !['ANY', 'MX', 'NS', 'SOA'].includes(type))
    failInBusyBox(invocation, `invalid query type "${options.type}"`)
  if (host === '' || !Object.hasOwn(RECORD_LABELS, type) || (server !== undefined && parseIpv4(server) === undefined))
    refuse(invocation, argv.slice(1).join(' '))
  if (isOutputRead(invocation.process)) assumeBusyBox(invocation, 'has the output of BusyBox')
  const config = readResolverConfig(run.files)
  const resolver = { ...config, hosts: [], servers: server === undefined ? config.servers : [server] }
  if (results.some(({ failure }) => failure !== undefined && failure.error !== 'unknown-host')) {
    writeStdout(invocation, ';; connection timed out; no servers could be reached\n\n')
    return 1
  }
  const names = listQueryNames(host, resolver.searches, run.image)
  const next = names[results.length]
  if (next !== undefined) {
    const hasSearchDomain = resolver.searches.some((domain) => next === `${host}.${domain}.`)
    return awaitRequest(invocation, { host: next, record: type as DnsRecordType, hasSearchDomain, resolver })
  }
  // Without a type, BusyBox also asks for AAAA records, which no name has here.
  const asksTwice = options.type === undefined && type === 'A' && hasStandaloneNslookup(run.image)
  const answers = results.flatMap((result, i) => {
    const answer = formatAnswer(names[i] ?? '', result)
    return asksTwice ? [answer, result.failure === undefined ? '' : answer] : [answer]
  })
  writeStdout(
    invocation,
    `Server:\t\t${resolver.servers[0]}\nAddress:\t${resolver.servers[0]}:53\n\n${answers.join('\n')}\n`,
  )
  return results.some(({ failure }) => failure !== undefined) ? 1 : 0
}

const formatAnswer = (name: string, { records, failure }: RequestResult): string =>
  records.length === 0
    ? `** server can't find ${stripRootDot(name)}: ${failure?.isServerFailure ? 'SERVFAIL' : 'NXDOMAIN'}\n`
    : records.map(formatRecord).join('')
const formatRecord = ({ name, record, value }: DnsRecord): string =>
  record === 'A'
    ? `Name:\t${stripRootDot(name)}\nAddress: ${value}\n`
    : `${stripRootDot(name)}\t${RECORD_LABELS[record]} = ${stripRootDot(value)}\n`

function runGetent(invocation: ToolInvocation): ShellCommandOutcome {
  const [database = '', host] = invocation.operands
  if (host === undefined || !['hosts', 'ahosts', 'ahostsv4'].includes(database))
    return stubUnsimulatedProgram(invocation, 'getent')
  const [result] = invocation.results ?? []
  if (result === undefined) return awaitRequest(invocation, { host })
  if (result.failure !== undefined) return 2
  const addresses = result.records.filter(({ record }) => record === 'A')
  for (const { name, value } of addresses.length > 0 ? addresses : [{ name: host, value: result.ip }]) {
    const columns = database === 'hosts' ? [stripRootDot(name)] : [`STREAM ${stripRootDot(name)}`, 'DGRAM  ', 'RAW    ']
    for (const column of columns) writeStdout(invocation, `${value.padEnd(15)} ${column}\n`)
  }
  return 0
}
