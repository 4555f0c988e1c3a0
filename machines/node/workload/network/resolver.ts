/** The stub resolver of a container; see resolv.conf(5) and hosts(5). */
import { parseIpv4 } from '#base/net/ipv4'
import type { ResolverConfig } from '#protocol/network'
import { CLUSTER_DNS_IP } from '#protocol/packet'
import { type ContainerFileSystem, getFileEntry } from '../files.ts'

/** The configuration of a pod with `dnsPolicy: ClusterFirst`. */
export const createClusterResolverConfig = (namespace: string): ResolverConfig => ({
  servers: [CLUSTER_DNS_IP],
  searches: [`${namespace}.svc.cluster.local`, 'svc.cluster.local', 'cluster.local'],
  ndots: 5,
  hosts: [['127.0.0.1', 'localhost']],
})

const readFields = (files: ContainerFileSystem, path: string) =>
  getFileEntry(files, path)
    ?.content.split('\n')
    .map((line) => line.replace(/#.*/, '').trim().split(/\s+/) as [string, ...string[]])

export function readResolverConfig(files: ContainerFileSystem): ResolverConfig {
  const lines = readFields(files, '/etc/resolv.conf')
  if (lines === undefined) return createClusterResolverConfig('default')
  const listValues = (keyword: string) => lines.flatMap(([first, ...values]) => (first === keyword ? values : []))
  const servers = listValues('nameserver').slice(0, 3)
  return {
    servers: servers.length === 0 ? ['127.0.0.1'] : servers,
    searches: listValues('search').slice(0, 32),
    ndots: Number(/.*ndots:(\d+)/.exec(listValues('options').join(' '))?.[1] ?? 1),
    hosts: readFields(files, '/etc/hosts') ?? [],
  }
}

export const isLoopback = (ip: string): boolean => ip.startsWith('127.') || ip === '0.0.0.0' || ip === '[::1]'

/** Returns the address of a host that needs no DNS query. */
export function resolveLocally(host: string, { hosts, servers }: ResolverConfig): string | undefined {
  if (servers.length === 0 || host === '[::1]' || (/^\d/.test(host) && parseIpv4(host) !== undefined)) return host
  return hosts.find((entry) => entry.includes(host, 1) && !entry[0].includes(':'))?.[0]
}

/** Returns the names to query, in order. */
export function listDnsSearchNames(host: string, { searches, ndots }: ResolverConfig): readonly string[] {
  if (host.endsWith('.')) return [host]
  const searched = searches.map((domain) => `${host}.${domain}`)
  return host.split('.').length > ndots ? [host, ...searched] : [...searched, host]
}
