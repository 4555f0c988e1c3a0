/** Conversions between a member's raft ID, actor address, URLs and numeric API ID. */

import type { Address } from '#actor-model/contract'
import { hashString } from '#actor-model/contract'
import { type EtcdPeerAddress, etcdPeerActor, type MemberId } from '#protocol/raft'

/** Builds the ID of an added member from its address and the second in which it was added. */
export const createMemberId = (address: Address, addedAtMs: number): MemberId =>
  `${address}#${Math.floor(addedAtMs / 1_000)}`

export function getMemberAddress(id: MemberId): EtcdPeerAddress {
  const end = id.indexOf('#')
  return end < 0 ? id : id.slice(0, end)
}

/** Returns a nonzero 52-bit ID, which fits a JavaScript number. Real etcd uses 64 bits of a SHA-1 hash. */
export const toNumericMemberId = (id: MemberId): number => hashString(id) * 2 ** 20 + (hashString(`${id} `) >>> 12) + 1

const PEER_PORT = 2_380
const CLIENT_PORT = 2_379
const getHost = (address: Address): string => address.slice(address.indexOf('/') + 1)
export const getMemberName = (id: MemberId): string => getHost(getMemberAddress(id))
export const getPeerUrl = (id: MemberId): string => `http://${getMemberName(id)}:${PEER_PORT}`
export const getClientUrl = (id: MemberId): string => `http://${getMemberName(id)}:${CLIENT_PORT}`

/** Returns the actor address for a peer URL, or undefined if the URL is invalid (`types.NewURLs`). */
export function peerUrlToAddress(url: string): Address | undefined {
  const match = /^https?:\/\/([^/:]+):\d+$/.exec(url)
  return match === null ? undefined : etcdPeerActor.at(match[1] ?? '')
}
export const areValidPeerUrls = (urls: readonly string[]): boolean =>
  urls.length > 0 && urls.every((url) => peerUrlToAddress(url) !== undefined)
