/** Prints the network state of a node's kernel. */

import { abbreviateInput } from '#actor-model/options/abbreviate-input'
import { netfilterActor } from '#machines/node/kube-proxy/netfilter'
import { formatIptablesRules } from '#machines/node/kube-proxy/print/iptables'
import { formatIpvsRules } from '#machines/node/kube-proxy/print/ipvs'
import { formatNftablesRules } from '#machines/node/kube-proxy/print/nftables'
import { parseNodeName } from '../names/node-name.ts'
import type { ObjectReference } from '../names/object-name.ts'
import { PreconditionError } from '../precondition.ts'
import { readContext } from './actor-context.ts'
import type { ReadableCluster } from './object-reader.ts'

/** @throws {UsageError} When the node does not exist, is powered off or has not started kube-proxy. */
export function formatNodeProxyRules({ system, reader }: ReadableCluster, reference: ObjectReference): string {
  const node = parseNodeName(reference, { call: 'cluster.proxyRules', profile: reader.profile })
  const tables = readContext(system, netfilterActor.at(node))
  if (tables === undefined)
    throw new PreconditionError(
      `"${abbreviateInput(node)}" has no kube-proxy rules; name a node that is powered on and runs kube-proxy`,
    )
  if (tables.mode === 'ipvs') return formatIpvsRules(tables)
  return (tables.mode === 'iptables' ? formatIptablesRules : formatNftablesRules)(tables.rules, tables)
}
