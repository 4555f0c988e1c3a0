/** Recognizes etcd's alarms and its maintenance in a run. */

import { getAddressHost } from '#actor-model/contract'
import type { EtcdMemberContext } from '#machines/control-plane/etcd/context'
import { getStoreGeneration } from '#machines/control-plane/etcd/mvcc/store'
import type { EtcdRequest } from '#protocol/etcd'
import type { TraceRecord } from '#runtime/actor-system/observation/trace'
import type { TimelineMarker } from '../trace/trace.ts'

type Marker = Omit<TimelineMarker, 'step'>

export class EtcdMarkerFinder {
  private isFull = false
  /** The latest log position that a member has applied. A member that catches up repeats old alarms. */
  private latest = { generation: 0, applied: 0 }

  /** @param context The actor's context after its step. */
  list(record: TraceRecord, context: unknown): Marker[] {
    if (record.machine !== 'etcd' || context === undefined) return []
    const command = formatEtcdctlCommand(record)
    if (command !== undefined) return [{ kind: 'command', text: command }]
    const alarm = this.findAlarmChange(context as EtcdMemberContext)
    return alarm === undefined ? [] : [alarm]
  }

  private findAlarmChange({ applied, replica }: EtcdMemberContext): Marker | undefined {
    const generation = getStoreGeneration(replica.store)
    if (generation <= this.latest.generation && applied <= this.latest.applied) return undefined
    this.latest = { generation, applied }
    const isFull = replica.alarms.some(({ alarm }) => alarm === 'nospace')
    if (isFull === this.isFull) return undefined
    this.isFull = isFull
    const text = isFull ? 'etcd alarm NOSPACE' : 'etcd alarm cleared'
    return { kind: 'fault', text, outage: { kind: 'alarm', hosts: [], isOver: !isFull } }
  }
}

function formatEtcdctlCommand({ from, to, event }: TraceRecord): string | undefined {
  if (!from.startsWith('etcdctl/')) return undefined
  const request = event as EtcdRequest
  if (request.type === 'etcd.Compact') return 'etcdctl compact'
  if (request.type === 'etcd.Defragment') return `etcdctl defrag ${getAddressHost(to)}`
  return request.type === 'etcd.Alarm' && request.action === 'deactivate' ? 'etcdctl alarm disarm' : undefined
}
