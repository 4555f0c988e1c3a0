/** Checks an etcd request history: each key must be linearizable, and each watch complete and ordered. */

import type { EtcdMemberContext } from '#machines/control-plane/etcd/context'
import { getStoreGeneration, type MvccStore } from '#machines/control-plane/etcd/mvcc/store'
import { getLatestKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import { getLogEntries } from '#machines/control-plane/etcd/raft/log'
import type { EtcdRequest, KeyRange, KeyValue } from '#protocol/etcd'
import type { RaftMessage, RaftProposal } from '#protocol/raft'
import {
  findLinearizabilityViolations,
  type LinearizabilityViolation,
} from '#runtime/actor-system/simulation/explore/linearizable'
import type { Cluster } from '#runtime/cluster/cluster'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { listCurrentEtcdMembers } from '#runtime/cluster-state/topology/control-planes'
import { type EtcdPerKeyOperation, splitEtcdHistoryByKey } from './key-operations.ts'
import { EtcdHistoryRecorder } from './recorder.ts'
import { createKeyRegisterModel } from './register.ts'
import { findEtcdWatchViolations } from './watch-violations.ts'

/** The result of `checkEtcdHistory`. The history is consistent only if both lists are empty. */
export interface EtcdHistoryResult {
  /** One message per violation of etcd's consistency guarantees. */
  readonly violations: readonly string[]
  /** One message for each key whose history was too long to check. */
  readonly unchecked: readonly string[]
}

/** Records the requests to a cluster's etcd. A restore discards writes on purpose, so it begins a new history. */
export function recordEtcdHistories(cluster: Cluster): readonly EtcdHistoryRecorder[] {
  let current = createHistoryRecorder(cluster, cluster.reader.store)
  const histories = [current]
  cluster.system.observers.trace.subscribe((record, snapshots) => {
    if (record.machine !== 'etcd') return
    const store = (snapshots.after?.context as EtcdMemberContext | undefined)?.replica.store
    if (getStoreGeneration(store) > getStoreGeneration(current.initialStore)) {
      current = createHistoryRecorder(cluster, store)
      histories.push(current)
    }
    current.sink(record, snapshots)
  })
  return histories
}

/** Starts an etcd history from the keys and the in-flight writes of a cluster that is already running. */
function createHistoryRecorder(cluster: Cluster, store: MvccStore | undefined): EtcdHistoryRecorder {
  const leasedKeys = (store?.keys.values() ?? []).map(getLatestKeyVersion).filter(({ lease }) => lease)
  const expirations = leasedKeys.map(({ key }): EtcdRequest => ({ type: 'etcd.DeleteRange', key }))
  const writes = new Set(listPendingProposals(cluster).map(({ request }) => request as EtcdRequest))
  return new EtcdHistoryRecorder(store, [...writes, ...expirations])
}

/** Lists the Raft proposals that an etcd member has not applied yet, and those on their way to the leader. */
function listPendingProposals({ system, options }: Cluster): RaftProposal[] {
  const members = listCurrentEtcdMembers(system, options).flatMap((member) => readContext(system, member) ?? [])
  const entries = members.flatMap(({ log, applied }) => getLogEntries(log, applied + 1, log.last.index - applied))
  const unsent = members.flatMap(({ outbox, writing }) => [...outbox, ...(writing?.held ?? [])])
  const messages = [
    ...unsent.map(({ message }) => message),
    ...system.internals.eventQueue.items.map(({ event }) => event as RaftMessage),
  ]
  return [
    ...members.flatMap(({ proposals }) => proposals),
    ...messages.flatMap((message) => (message.type === 'MsgProp' ? message.proposals : [])),
    ...entries.flatMap(({ data }) => (data !== undefined && 'request' in data ? [data] : [])),
  ]
}

/**
 * Checks that each key of a recorded history is linearizable, and each watch complete and ordered.
 *
 * @param maxSteps The maximum number of steps in the linearizability check of one key. Default 2,000,000.
 */
export function checkEtcdHistory(history: EtcdHistoryRecorder, maxSteps?: number): EtcdHistoryResult {
  const model = createKeyRegisterModel(history.initialStore)
  const results = findLinearizabilityViolations(splitEtcdHistoryByKey(history), model, maxSteps)
  return {
    violations: [...results.filter(({ gaveUp }) => !gaveUp).map(formatViolation), ...findEtcdWatchViolations(history)],
    unchecked: results
      .filter(({ gaveUp }) => gaveUp)
      .map(({ object }) => `the history of ${object} is too long to check`),
  }
}

function formatViolation({ object, stuck, longest }: LinearizabilityViolation<EtcdPerKeyOperation>): string {
  const { request, from, member, response } = stuck.recorded
  const { type, key } = request as { readonly type: string } & Partial<KeyRange>
  const operation = `${type}${key === undefined ? '' : ` ${key}`}`
  return `not linearizable: ${from} sent ${operation} to ${member} and received ${formatResponse(response, object)}; no valid order exists after ${longest.length} other operations on ${object}`
}

/** Formats the part of a response that concerns `key`. Stored objects are left out, because they may be Secrets. */
function formatResponse(response: EtcdPerKeyOperation['recorded']['response'], key: string): string {
  if (response?.type !== 'etcd.response') return String(response?.error)
  const { kvs } = response.reply as { readonly kvs?: readonly KeyValue[] }
  if (kvs === undefined) return `revision ${response.revision}`
  const kv = kvs.find((each) => each.key === key)
  if (kv === undefined) return 'nothing'
  return `${typeof kv.value === 'object' ? 'the object' : String(kv.value)} of ${kv.modRevision}`
}
