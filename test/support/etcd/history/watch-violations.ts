/**
 * Checks etcd's watch guarantees: every change in the range is delivered once, in revision order and without gaps, and
 * a progress notification follows all events up to its revision. The known changes come from write responses and from
 * all watches.
 */

import { toEtcdKeyBounds } from '#machines/control-plane/etcd/mvcc/store'
import { isKeyInBounds } from '#machines/control-plane/etcd/mvcc/watch'
import type { EtcdWatchEvent, EtcdWatchResponse, TxnOperation } from '#protocol/etcd'
import type { EtcdHistoryRecorder, RecordedEtcdOperation, RecordedEtcdWatch } from './recorder.ts'

interface KnownChange {
  readonly revision: number
  readonly key: string
  readonly type: EtcdWatchEvent['type']
}

/** Returns a description of each violated watch guarantee. */
export function findEtcdWatchViolations({
  operations,
  watches,
}: Pick<EtcdHistoryRecorder, 'operations' | 'watches'>): readonly string[] {
  const changes = new Map<string, KnownChange>()
  const add = (change: KnownChange): void => void changes.set(`${change.revision} ${change.key}`, change)
  for (const operation of operations.values()) for (const change of getAcknowledgedChanges(operation)) add(change)
  for (const { responses } of watches.values())
    for (const { response } of responses) for (const change of response.events.map(toKnownChange)) add(change)
  const allChanges = [...changes.values()].sort((a, b) => a.revision - b.revision)
  return [...watches.values()].flatMap((watch) => [
    ...findOrderViolations(watch),
    ...findMissedEvents(watch, allChanges),
  ])
}

const toKnownChange = ({ type, kv }: EtcdWatchEvent): KnownChange => ({ revision: kv.modRevision, key: kv.key, type })

/**
 * Returns the changes an acknowledged write certainly made. Changes made by transactions are known only from watches.
 */
function getAcknowledgedChanges({ request, response }: RecordedEtcdOperation): readonly KnownChange[] {
  if (response?.type !== 'etcd.response') return []
  const { revision } = response
  const operation = request as TxnOperation
  if (operation.type === 'etcd.Put') return [{ revision, key: operation.key, type: 'PUT' }]
  if (operation.type !== 'etcd.DeleteRange' || operation.rangeEnd !== undefined) return []
  const { deleted } = response.reply as { readonly deleted: number }
  return deleted > 0 ? [{ revision, key: operation.key, type: 'DELETE' }] : []
}

function findOrderViolations({ request, member, responses }: RecordedEtcdWatch): readonly string[] {
  let [last, progress] = [0, 0]
  const seen = new Set<string>()
  const violations: string[] = []
  for (const { response } of responses) {
    for (const { kv } of response.events) {
      const name = `${kv.key} at ${kv.modRevision}`
      if (kv.modRevision < last)
        violations.push(`a watch of ${request.key} on ${member} delivered ${name} after ${last}`)
      else if (kv.modRevision <= progress)
        violations.push(
          `a watch of ${request.key} on ${member} delivered ${name} after a progress notification of ${progress}`,
        )
      if (seen.has(name)) violations.push(`a watch of ${request.key} on ${member} delivered ${name} twice`)
      seen.add(name)
      last = Math.max(last, kv.modRevision)
    }
    if (isProgress(response)) progress = response.revision
  }
  return violations
}

const isProgress = ({ events, created, canceled }: EtcdWatchResponse): boolean =>
  events.length === 0 && created === undefined && canceled === undefined

function findMissedEvents(
  { request, member, responses }: RecordedEtcdWatch,
  allChanges: readonly KnownChange[],
): readonly string[] {
  const first = responses.find(({ response }) => response.created === true)?.response
  if (first === undefined) return []
  const start = request.startRevision || first.revision + 1
  const seen = new Set(
    responses
      .flatMap(({ response }) => response.events.map(toKnownChange))
      .map(({ revision, key }) => `${revision} ${key}`),
  )
  const furthest = Math.max(0, ...responses.map(({ response }) => getReachedRevision(response)))
  const key = request.key === '' ? '\0' : request.key
  const bounds = toEtcdKeyBounds({ ...request, key })
  return allChanges
    .filter((change) => change.revision >= start && change.revision <= furthest && isKeyInBounds(bounds, change.key))
    .filter(({ type }) => !(request.filters ?? []).includes(type === 'PUT' ? 'noput' : 'nodelete'))
    .filter((change) => !seen.has(`${change.revision} ${change.key}`))
    .map(
      (change) =>
        `a watch of ${request.key} on ${member} from ${start} reached ${furthest} and left out ${change.type} ${change.key} at ${change.revision}`,
    )
}
const getReachedRevision = (response: EtcdWatchResponse): number =>
  isProgress(response) ? response.revision : Math.max(0, ...response.events.map(({ kv }) => kv.modRevision))
