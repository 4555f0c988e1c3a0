/** Puts objects straight into etcd before anything else runs, as `etcdutl snapshot restore` would have. */
import type { EventObject } from 'xstate'
import { etcdMemberActor } from '#machines/control-plane/etcd/context'
import { notifyStorageWriteListeners } from '#machines/control-plane/kube-apiserver/storage/write-listeners'
import type { PutRequest, TxnRequest } from '#protocol/etcd'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { EtcdRestoreEntry } from './dump.ts'

/** The address of the external client that writes the objects. */
const ETCDCTL_ADDRESS = 'etcdctl/cp-1'
const ETCD_ADDRESS = etcdMemberActor.at('cp-1')
/** Stays below etcd's default `--max-txn-ops` of 128. */
const MAX_PUTS_PER_TXN = 100
const [RETRY_INTERVAL_MS, REQUEST_TIMEOUT_MS, RESTORE_TIMEOUT_MS] = [50, 10_000, 60_000]

/**
 * Writes the entries to etcd in batches.
 *
 * @throws {Error} When etcd still rejects writes a minute after power-on.
 */
export function restoreEtcdEntries(system: ActorSystem, objects: readonly EtcdRestoreEntry[]): void {
  const responses: EventObject[] = []
  for (const { value } of objects) notifyStorageWriteListeners(value)
  system.bindExternal(ETCDCTL_ADDRESS, ({ event }) => responses.push(event))
  for (let i = 0; i < objects.length; i += MAX_PUTS_PER_TXN) {
    const puts = objects.slice(i, i + MAX_PUTS_PER_TXN).map((entry) => ({ type: 'etcd.Put', ...entry }) as const)
    const event: TxnRequest = { type: 'etcd.Txn', compare: [], success: puts, failure: [] }
    while (!isSuccess(sendTxn(system, event, responses))) {
      if (system.now > RESTORE_TIMEOUT_MS)
        throw new Error('Cannot load the exported objects into the cluster: etcd does not accept writes')
      system.run(system.now + RETRY_INTERVAL_MS)
    }
  }
}

/** A key that belongs to no resource. The API servers watch its prefix, so their caches follow the bump. */
const BUMP_KEY = '/registry/restored'
const WATCH_PROPAGATION_MS = 10

/** Raises etcd's revision above `revision`. Returns false if no member accepts the write. */
export function bumpEtcdRevision(system: ActorSystem, members: readonly string[], revision: number): boolean {
  const responses: EventObject[] = []
  const event: PutRequest = { type: 'etcd.Put', key: BUMP_KEY, value: '', bumpRevisionTo: revision }
  // Each member is asked from its own host, which no partition prevents.
  for (const to of members) {
    const from = to.replace('etcd/', 'etcdctl/')
    system.bindExternal(from, (item) => responses.push(item.event))
    system.call(to, event, from)
  }
  const until = system.now + REQUEST_TIMEOUT_MS
  while (!responses.some(isSuccess) && system.now < until && system.step()) {}
  system.run(system.now + WATCH_PROPAGATION_MS)
  return responses.some(isSuccess)
}

const isSuccess = (reply: EventObject | undefined): boolean => reply?.type === 'etcd.response'

/** Returns etcd's response, or undefined on timeout. */
function sendTxn(system: ActorSystem, event: TxnRequest, responses: EventObject[]): EventObject | undefined {
  while (system.peek(ETCD_ADDRESS) === undefined && system.step()) {}
  responses.length = 0
  system.call(ETCD_ADDRESS, event, ETCDCTL_ADDRESS)
  const until = system.now + REQUEST_TIMEOUT_MS
  while (responses.length === 0 && system.now < until && system.step()) {}
  return responses[0]
}
