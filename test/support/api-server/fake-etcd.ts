/** A minimal etcd for API server tests: keys with revisions, transactions, history and a single watch. */

import { SortedMap } from '#actor-model/base/sorted-map'
import type {
  EtcdErrorResponse,
  EtcdResponse,
  EtcdWatchEvent,
  EtcdWatchResponse,
  KeyRange,
  KeyValue,
  LeaseGrantRequest,
  TxnOperation,
  TxnOperationReply,
  TxnRequest,
} from '#protocol/etcd'

export class FakeEtcd {
  revision = 1
  compactedRevision = 0
  kvs: SortedMap<KeyValue> = SortedMap.of()
  private readonly history: Map<number, SortedMap<KeyValue>>
  private events: EtcdWatchEvent[] = []
  private watching = false

  /** @param source An instance whose state to copy. */
  constructor(source?: FakeEtcd) {
    this.history = new Map(source?.history)
    if (source === undefined) return
    this.revision = source.revision
    this.kvs = source.kvs
    this.watching = source.watching
  }

  handle(request: TxnOperation | LeaseGrantRequest): EtcdResponse | EtcdErrorResponse {
    if (request.type === 'etcd.LeaseGrant') {
      return { type: 'etcd.response', revision: this.revision, reply: { id: 77, ttlSeconds: request.ttlSeconds } }
    }
    if (request.type === 'etcd.Range' && (request.revision ?? 0) > this.revision) {
      return { type: 'etcd.failed', code: 11, error: 'etcdserver: mvcc: required revision is a future revision' }
    }
    if (request.type === 'etcd.Range' && (request.revision ?? this.revision) < this.compactedRevision) {
      return { type: 'etcd.failed', code: 11, error: 'etcdserver: mvcc: required revision has been compacted' }
    }
    const nextRevision = this.revision + 1
    const reply = this.run(request, nextRevision)
    if (this.events.some(({ kv }) => kv.modRevision === nextRevision)) {
      this.revision = nextRevision
      this.history.set(nextRevision, this.kvs)
    }
    return { type: 'etcd.response', revision: this.revision, reply }
  }

  watch(): void {
    this.watching = true
    this.events = []
  }

  takeWatchEvents(): EtcdWatchResponse | undefined {
    if (!this.watching || this.events.length === 0) return undefined
    const events = this.events
    this.events = []
    return { type: 'etcd.watchResponse', revision: this.revision, events }
  }

  private run(request: TxnOperation, nextRevision: number): TxnOperationReply {
    switch (request.type) {
      case 'etcd.Range': {
        const kvs = this.range(
          request,
          request.revision === undefined ? this.kvs : (this.history.get(request.revision) ?? this.kvs),
        )
        return { kvs: request.countOnly === true ? [] : kvs, count: kvs.length, more: false }
      }
      case 'etcd.Put': {
        const previous = this.kvs.get(request.key)
        const kv = {
          key: request.key,
          value: request.value,
          createRevision: previous?.createRevision ?? nextRevision,
          modRevision: nextRevision,
          version: (previous?.version ?? 0) + 1,
        }
        this.kvs = this.kvs.set(request.key, kv)
        this.events.push({ type: 'PUT', kv })
        return {}
      }
      case 'etcd.DeleteRange': {
        const deletedKvs = this.range(request, this.kvs)
        for (const { key } of deletedKvs) {
          this.kvs = this.kvs.delete(key)
          const kv = { key, value: undefined, createRevision: 0, modRevision: nextRevision, version: 0 }
          this.events.push({ type: 'DELETE', kv })
        }
        return { deleted: deletedKvs.length, prevKvs: [] }
      }
      default:
        return this.transact(request, nextRevision)
    }
  }

  private transact({ compare, success, failure }: TxnRequest, nextRevision: number): TxnOperationReply {
    const succeeded = compare.every(({ key, than }) => (this.kvs.get(key)?.modRevision ?? 0) === than)
    return { succeeded, replies: (succeeded ? success : failure).map((operation) => this.run(operation, nextRevision)) }
  }

  private range({ key, rangeEnd }: KeyRange, kvs: SortedMap<KeyValue>): readonly KeyValue[] {
    if (rangeEnd === undefined) return [kvs.get(key)].filter((kv) => kv !== undefined)
    const matches: KeyValue[] = []
    kvs.range(key, rangeEnd === '\0' ? undefined : rangeEnd, (kv) => {
      matches.push(kv)
      return true
    })
    return matches
  }
}
