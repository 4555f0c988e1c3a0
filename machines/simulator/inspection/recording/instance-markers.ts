/** Recognizes when the cloud stops, starts or reclaims an instance, which may be minutes after the fault. */
import type { TraceRecord } from '#runtime/actor-system/trace'
import type { Outage } from '../trace/outages.ts'
import type { TimelineMarker } from '../trace/trace.ts'

export class InstanceMarkerFinder {
  /** The first start of an instance ends no outage. */
  private readonly stoppedHosts = new Set<string>()

  list(record: TraceRecord): Omit<TimelineMarker, 'step'>[] {
    const outage = this.findOutage(record)
    if (outage === undefined) return []
    return [{ kind: 'fault', text: `instance ${outage.hosts[0]} ${outage.instance ?? 'started'}`, outage }]
  }

  private findOutage({ machine, event, effects }: TraceRecord): Outage | undefined {
    // Whoever deletes an instance has already removed its host, and that operation has a marker.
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
