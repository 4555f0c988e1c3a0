/** The stub resolver of a container; see resolv.conf(5) and hosts(5). */

import { deepFreeze } from '#base/collections/deep-freeze'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { parseIpv4 } from '#base/net/ipv4'
import { createClusterResolverConfig } from '#protocol/dns'
import type { ResolverConfig } from '#protocol/network'
import { type ContainerFileSystem, getFileEntry } from '../files.ts'

const readFields = (files: ContainerFileSystem, path: string) =>
  getFileEntry(files, path)
    ?.content.split('\n')
    .map((line) => line.replace(/#.*/, '').trim().split(/\s+/) as [string, ...string[]])

/** A container reads this for each call to a dependency, and its files rarely change. */
export const readResolverConfig = memoizeByIdentity((files: ContainerFileSystem) =>
  deepFreeze(parseResolverConfig(files)),
)

function parseResolverConfig(files: ContainerFileSystem): ResolverConfig {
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
  if (host === '::1') return '[::1]'
  if (servers.length === 0 || host === '[::1]' || (/^\d/.test(host) && parseIpv4(host) !== undefined)) return host
  return hosts.find((entry) => entry.includes(host, 1) && !entry[0].includes(':'))?.[0]
}
