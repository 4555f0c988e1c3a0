/**
 * Generates seeded random etcd requests of every type and with every option. The key space is small so that requests
 * interact.
 */

import { deriveRandom } from '#actor-model/contract'
import type {
  EtcdRequest,
  KeyRange,
  PutRequest,
  RangeRequest,
  TxnCompare,
  TxnOperation,
  TxnRequest,
} from '#protocol/etcd'

const KEYS = ['a', 'aa', 'ab', 'b', 'ba', 'd/1', 'd/2', 'd/3']
const RANGE_ENDS = ['', '', '', 'b', 'c', 'd0', '\0', 'a']
const VALUES = ['', '0', '1', 'x', 'long-value-vvvvvvvvvvvvvvvv']
const LEASES = [0, 0, 0, 0, 11, 12, 13]

export function generateEtcdRequests(seed: number, count: number): readonly EtcdRequest[] {
  return Array.from({ length: count }, (_, i) => new RequestGenerator(deriveRandom(seed, i)).request())
}

class RequestGenerator {
  private readonly seed: number
  private count = 0

  constructor(seed: number) {
    this.seed = seed
  }

  request(): EtcdRequest {
    const kind = this.nextInt(100)
    if (kind < 30) return this.put(true)
    if (kind < 52) return this.range()
    if (kind < 62) return { type: 'etcd.DeleteRange', ...this.keys(), prevKv: this.oneInFour() }
    if (kind < 82) return this.txn(2)
    if (kind < 86) return { type: 'etcd.Compact', revision: this.nextInt(30) }
    return this.lease()
  }

  private lease(): EtcdRequest {
    const id = 11 + this.nextInt(3)
    const kind = this.nextInt(10)
    if (kind < 4) return { type: 'etcd.LeaseGrant', id, ttlSeconds: this.pick([600, 6_000, 9_000_000_001]) }
    if (kind < 6) return { type: 'etcd.LeaseRevoke', id }
    if (kind < 7) return { type: 'etcd.LeaseLeases' }
    if (kind < 8) return { type: 'etcd.LeaseKeepAlive', id: 99 }
    return { type: 'etcd.LeaseTimeToLive', id, keys: this.oneInFour() }
  }

  private put(allowIgnoreFlags: boolean): PutRequest {
    const ignoreValue = allowIgnoreFlags && this.nextInt(12) === 0
    const ignoreLease = allowIgnoreFlags && this.nextInt(12) === 0
    const value = ignoreValue && this.nextInt(4) > 0 ? '' : this.pick(VALUES)
    const lease = ignoreLease && this.nextInt(4) > 0 ? 0 : this.pick(LEASES)
    return { type: 'etcd.Put', key: this.key(), value, lease, prevKv: this.oneInFour(), ignoreValue, ignoreLease }
  }

  private range(): RangeRequest {
    const optionalRevision = (): number => (this.oneInFour() ? this.nextInt(20) : 0)
    return {
      type: 'etcd.Range',
      ...this.keys(),
      revision: optionalRevision(),
      limit: this.oneInFour() ? this.nextInt(4) : 0,
      keysOnly: this.oneInFour(),
      countOnly: this.nextInt(8) === 0,
      serializable: this.oneInFour(),
      sortOrder: this.pick(['none', 'none', 'ascend', 'descend'] as const),
      sortTarget: this.pick(['key', 'key', 'version', 'create', 'mod', 'value'] as const),
      minModRevision: optionalRevision(),
      maxModRevision: optionalRevision(),
      minCreateRevision: optionalRevision(),
      maxCreateRevision: optionalRevision(),
    }
  }

  private txn(depth: number): TxnRequest {
    const branch = (): TxnOperation[] => Array.from({ length: this.nextInt(4) }, () => this.operation(depth))
    const compare = Array.from({ length: this.nextInt(3) }, () => this.compare())
    return { type: 'etcd.Txn', compare, success: branch(), failure: branch() }
  }

  /**
   * Puts in a transaction never set `ignoreValue` or `ignoreLease`: a real etcd panics if the same transaction deleted
   * the key earlier.
   */
  private operation(depth: number): TxnOperation {
    const kind = this.nextInt(10)
    if (kind < 4) return this.put(false)
    if (kind < 7) return this.range()
    if (kind < 9 || depth === 0) return { type: 'etcd.DeleteRange', ...this.keys(), prevKv: this.oneInFour() }
    return this.txn(depth - 1)
  }

  private compare(): TxnCompare {
    const target = this.pick(['version', 'create', 'mod', 'value', 'lease'] as const)
    const than = target === 'value' ? this.pick(VALUES) : target === 'lease' ? this.pick(LEASES) : this.nextInt(9)
    const range = this.oneInFour() ? this.keys() : { key: this.key() }
    return { ...range, target, result: this.pick(['equal', 'greater', 'less', 'not-equal'] as const), than }
  }

  private keys(): KeyRange {
    return { key: this.nextInt(30) === 0 ? '' : this.key(), rangeEnd: this.pick(RANGE_ENDS) }
  }
  private key(): string {
    return this.pick(KEYS)
  }
  private oneInFour(): boolean {
    return this.nextInt(4) === 0
  }
  private pick<T>(options: readonly T[]): T {
    return options[this.nextInt(options.length)] as T
  }
  private nextInt(limit: number): number {
    return deriveRandom(this.seed, this.count++) % limit
  }
}
