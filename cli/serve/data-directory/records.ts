/** Converts what survives a power loss (etcd's keys, the other disks and the set of hosts) to and from records. */

import { deserialize, serialize } from 'node:v8'
import { SortedMap } from '#actor-model/base/sorted-map'
import type { Address } from '#actor-model/contract'
import { deepFreeze } from '#base/collections/deep-freeze'
import { FileBlocks } from '#machines/container/file-blocks'
import {
  applyInitialEtcdMember,
  EMPTY_ETCD_REPLICATED_STATE,
  type EtcdReplicatedState,
} from '#machines/control-plane/etcd/apply'
import { attachKeyToLease, grantLease, lookupLease } from '#machines/control-plane/etcd/lease/leases'
import { getLatestKeyVersion, isLiveKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import type { KeyValue } from '#protocol/etcd'
import type { HardState, RaftSnapshot } from '#protocol/raft'
import { type Disk, EMPTY_DISK } from '#runtime/actor-system/state/disk'
import { LOAD_BALANCER_ADDRESS } from '#runtime/cluster-state/topology/topology'
import type { RecordChanges } from './record-store.ts'

type Records = ReadonlyMap<string, unknown>
type Disks = ReadonlyMap<Address, Disk>
type EtcdRecord = readonly [kv: KeyValue, ttlSeconds: number]
type DiskRecord = readonly [process: Address, key: string, value: string]

/** Leader election Leases are not stored, so that after a restart the new leaders need not wait for them to expire. */
const LEADER_LEASE_PATTERN = /^\/registry\/leases\/kube-system\/(kube-scheduler|(kube|cloud)-controller-manager)$/

export function diffEtcd(current: EtcdReplicatedState, previous: EtcdReplicatedState, changes: RecordChanges): void {
  current.store.keys.differences(previous.store.keys, (key, history) => {
    if (LEADER_LEASE_PATTERN.test(key)) return
    const kv = history && getLatestKeyVersion(history)
    const ttlSeconds = lookupLease(current.leases, kv?.lease ?? 0)?.ttlSeconds ?? 0
    changes.set(
      `etcd ${key}`,
      kv && isLiveKeyVersion(kv) ? JSON.stringify([kv, ttlSeconds] satisfies EtcdRecord) : undefined,
    )
  })
}

export function diffDisks(current: Disks, previous: Disks, changes: RecordChanges): void {
  for (const process of new Set([...current.keys(), ...previous.keys()])) {
    // A stored cluster boots with its initial control planes, so the load balancer must forget any others.
    if (process.startsWith('etcd/') || process === LOAD_BALANCER_ADDRESS) continue
    const { written } = current.get(process) ?? EMPTY_DISK
    written.differences((previous.get(process) ?? EMPTY_DISK).written, (key, value) =>
      changes.set(
        `disk ${process} ${key}`,
        value === undefined ? undefined : JSON.stringify([process, key, encodeValue(value)] satisfies DiskRecord),
      ),
    )
  }
}

const selectRecords = <T>(records: Records, prefix: string): T[] =>
  [...records].filter(([name]) => name.startsWith(prefix)).map(([, value]) => value as T)

/** Returns etcd's state with all history compacted, as `etcdutl snapshot restore --mark-compacted` does. */
export function readEtcd(records: Records, members: readonly Address[], revision: number): EtcdReplicatedState {
  const empty = members.reduce(applyInitialEtcdMember, EMPTY_ETCD_REPLICATED_STATE)
  const entries = selectRecords<EtcdRecord>(records, 'etcd ')
  let { leases } = empty
  for (const [{ key, lease }, ttlSeconds] of entries)
    if (lease)
      leases = attachKeyToLease(lookupLease(leases, lease) ? leases : grantLease(leases, lease, ttlSeconds), lease, key)
  const keys = SortedMap.of(entries.map(([kv]) => [kv.key, deepFreeze(kv)] as const))
  return { ...empty, leases, store: { ...empty.store, keys, revision, compactRevision: revision } }
}

/** Returns the stored disks, and for each etcd member a disk with `etcd` as its raft snapshot. */
export function readDisks(records: Records, members: readonly Address[], etcd: EtcdReplicatedState): Disks {
  const disks = new Map<Address, Disk>()
  const write = (process: Address, key: string, value: unknown): void => {
    const written = (disks.get(process) ?? EMPTY_DISK).written.set(key, value)
    disks.set(process, { ...EMPTY_DISK, written, synced: written })
  }
  for (const [process, key, value] of selectRecords<DiskRecord>(records, 'disk '))
    write(process, key, decodeValue(value))
  for (const member of members) {
    write(member, 'snapshot', { index: members.length, term: 1, state: etcd } satisfies RaftSnapshot)
    write(member, 'hard-state', { term: 1, vote: '', commit: members.length } satisfies HardState)
  }
  return disks
}

/** Unlike JSON, V8's format keeps `undefined` and `Infinity`. A SortedMap is stored as a Map. */
export const encodeValue = (value: unknown): string => serialize(swapMapsAndSortedMaps(value)).toString('base64')
export const decodeValue = (text: string): unknown => swapMapsAndSortedMaps(deserialize(Buffer.from(text, 'base64')))

/** Marks the stored form of binary data, whose own fields are private. */
const FILE_BLOCKS_KEY = 'file blocks'

/** Recursively converts each SortedMap to a Map, and each Map to a SortedMap. */
function swapMapsAndSortedMaps(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return value
  if (Array.isArray(value)) return value.map(swapMapsAndSortedMaps)
  if (value instanceof FileBlocks) return { [FILE_BLOCKS_KEY]: swapMapsAndSortedMaps(value.toSortedMap()) }
  if (FILE_BLOCKS_KEY in value && value[FILE_BLOCKS_KEY] instanceof Map)
    return new FileBlocks(SortedMap.of([...value[FILE_BLOCKS_KEY]]))
  if (value instanceof SortedMap) return new Map(value.entries().map(swapMapsInEntry))
  if (value instanceof Map) return SortedMap.of([...value].map(swapMapsInEntry))
  return Object.fromEntries(Object.entries(value).map(swapMapsInEntry))
}
const swapMapsInEntry = ([key, value]: readonly [string, unknown]) => [key, swapMapsAndSortedMaps(value)] as const
