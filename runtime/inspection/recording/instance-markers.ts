/** Recognizes when the cloud stops, starts or reclaims an instance, which may be minutes after the fault. */
import type { DeleteNodesArgs } from '#protocol/node-pool'
import type { TraceRecord } from '#runtime/actor-system/observation/trace'
import type { Outage } from '../trace/outages.ts'
import type { TimelineMarker } from '../trace/trace.ts'

/** Returns the hosts that a pool removes in this step at the request of the autoscaler. That is planned, and no outage. */
export const listDeletedByPool = ({ event, effects }: TraceRecord): readonly string[] =>
  event.type === 'pool.deleteNodes' &&
  effects.some((effect) => effect.do === 'send' && effect.event.type === 'instance.delete')
    ? (event as unknown as DeleteNodesArgs).names
    : []

export class InstanceMarkerFinder {
  /** The first start of an instance ends no outage. */
  private readonly stoppedHosts = new Set<string>()

  list(record: TraceRecord): Omit<TimelineMarker, 'step'>[] {
    const outage = this.findOutage(record)
    if (outage === undefined) return []
    return [{ kind: 'fault', text: `instance ${outage.hosts[0]} ${outage.instance ?? 'started'}`, outage }]
  }

  private findOutage({ machine, event, effects }: TraceRecord): Outage | undefined {
    // A fault or command that deletes an instance has a marker of its own, and a deletion by a pool is planned.
    if (machine !== 'cloud-instance' || event.type === 'instance.delete') return undefined
    const effect = effects.find((each) => each.do === 'power')
    if (effect === undefined) return undefined
    const { host, power } = effect
    const outage = { kind: 'power', hosts: [host], isOver: power === 'on' } as const
    if (power === 'on') return this.stoppedHosts.delete(host) ? outage : undefined
    this.stoppedHosts.add(host)
    return { ...outage, instance: power === 'off' ? 'stopped' : 'reclaimed' }
  }
}
