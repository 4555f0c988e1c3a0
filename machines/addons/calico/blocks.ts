/** Calico's IPAM blocks: /26 parts of the IP pool, each owned by one node. Modelled on libcalico-go/lib/ipam. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { hashString } from '#actor-model/contract'
import type { CustomResourceOptions } from '#api/schema/custom-resource'
import { type Cidr, formatCidr, getSubnet, parseCidr } from '#base/net/ipv4'
import type { ApiObject } from '#protocol/objects'

export const IPAM_BLOCKS = 'ipamblocks.crd.projectcalico.org'
export const IPAM_BLOCK_RESOURCE: CustomResourceOptions = {
  plural: 'ipamblocks',
  group: 'crd.projectcalico.org',
  version: 'v1',
  kind: 'IPAMBlock',
  namespaced: false,
}
export const BLOCK_SIZE = 64
const BLOCK_PREFIX_LENGTH = 26

interface IpamBlock extends ApiObject {
  /** The resource has no schema, so a user can store anything. */
  readonly spec?: { readonly cidr?: unknown; readonly affinity?: unknown }
}

/** Lists the valid blocks with their owners. */
export const listBlocks = (
  blocks: SortedMap<IpamBlock> | undefined,
): readonly { readonly node: string; readonly cidr: string }[] =>
  (blocks?.values() ?? []).flatMap(({ spec }) => {
    const { cidr, affinity } = spec ?? {}
    const node = typeof affinity === 'string' ? /^host:([\w.-]+)$/.exec(affinity)?.[1] : undefined
    return node !== undefined && typeof cidr === 'string' && parseCidr(cidr)?.size === BLOCK_SIZE ? { node, cidr } : []
  })

export const listNodeBlocks = (blocks: SortedMap<IpamBlock> | undefined, node: string): readonly string[] =>
  listBlocks(blocks).flatMap((block) => (block.node === node ? block.cidr : []))

/**
 * Builds the next block for a node to create, or returns undefined if the pool is exhausted. The search starts at a hash
 * of the node's name, which makes it unlikely that two nodes compete for a block.
 */
export function buildUnclaimedBlock(
  pool: string,
  blocks: SortedMap<IpamBlock>,
  { metadata: node }: ApiObject,
): IpamBlock | undefined {
  const range = parseCidr(pool) as Cidr
  // The last block holds the address of the default client of `cluster.traffic`.
  const count = range.size / BLOCK_SIZE - 1
  for (let offset = 0; offset < count; offset++) {
    const cidr = formatCidr(
      getSubnet(range, BLOCK_PREFIX_LENGTH, ((hashString(node.name) >>> 0) + offset) % count) as Cidr,
    )
    const name = cidr.replace(/[./]/g, '-')
    if (blocks.has(name)) continue
    // The garbage collector releases the blocks of a deleted Node, in place of calico-kube-controllers.
    const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name: node.name, uid: node.uid ?? '' }]
    return {
      apiVersion: 'crd.projectcalico.org/v1',
      kind: 'IPAMBlock',
      metadata: { name, ownerReferences },
      spec: { cidr, affinity: `host:${node.name}` },
    }
  }
  return undefined
}
