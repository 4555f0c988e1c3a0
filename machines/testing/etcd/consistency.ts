/** Checks an etcd request history: each key must be linearizable, and each watch complete and ordered. */

import { type EtcdPerKeyOperation, splitEtcdHistoryByKey } from '#control-plane/etcd/history/key-operations'
import type { EtcdHistoryRecorder } from '#control-plane/etcd/history/recorder'
import { createKeyRegisterModel } from '#control-plane/etcd/history/register'
import { findEtcdWatchViolations } from '#control-plane/etcd/history/watch-violations'
import type { KeyRange } from '#protocol/etcd'
import { findLinearizabilityViolations, type LinearizabilityViolation } from '#runtime/explore/linearizable'

/** The result of `checkEtcdHistory`. The history is consistent only if both lists are empty. */
export interface EtcdHistoryResult {
  /** One message per violation of etcd's consistency guarantees. */
  readonly violations: readonly string[]
  /** One message per key for which the search gave up, so that nothing is known about it. */
  readonly unchecked: readonly string[]
}

/**
 * Checks that each key of a recorded history is linearizable, and each watch complete and ordered.
 *
 * @param maxSteps The limit of the search for each key. Default 2,000,000.
 */
export function checkEtcdHistory(history: EtcdHistoryRecorder, maxSteps?: number): EtcdHistoryResult {
  const results = findLinearizabilityViolations(splitEtcdHistoryByKey(history), createKeyRegisterModel(), maxSteps)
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
  return `not linearizable: ${from} sent ${operation} to ${member} and received ${formatResponse(response)}; no valid order exists after ${longest.length} other operations on ${object}`
}

function formatResponse(response: EtcdPerKeyOperation['recorded']['response']): string {
  if (response?.type !== 'etcd.response') return String(response?.error)
  const { kvs } = response.reply as {
    readonly kvs?: readonly { readonly value: unknown; readonly modRevision: number }[]
  }
  if (kvs === undefined) return `revision ${response.revision}`
  return kvs.length === 0 ? 'nothing' : kvs.map(({ value, modRevision }) => `${String(value)} of ${modRevision}`).join()
}
