/** What a test sees of its requests on a real cluster. Reading what only a simulation knows is refused. */
import type { EventObject } from 'xstate'
import { deepFreeze } from '#base/collections/deep-freeze'
import type { TrafficOutage } from '#machines/container/network/outages'
import type { RequestResult } from '#machines/container/network/types'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { getClusterObservers } from '#runtime/faults/observers'
import type { RealSession } from '../../real-connection/session.ts'
import { Traffic } from '../../traffic/traffic.ts'
import type { TrafficCluster } from '../../traffic/traffic-source.ts'
import type { TrafficGenerator } from './generator.ts'
import { UNKNOWN_FAILURE_FIELDS, UNKNOWN_RESULT_FIELDS } from './result.ts'

/** The fields are not enumerable, so that the object can still be printed. */
function refuseFields<T extends object>(
  session: RealSession,
  object: T,
  subject: string,
  fields: readonly (keyof T & string)[],
): T {
  const copy = { ...object }
  for (const field of fields)
    Object.defineProperty(copy, field, { enumerable: false, get: () => session.refuse(`"${field}" of ${subject}`) })
  return deepFreeze(copy)
}

export function refuseUnknownFields(session: RealSession, result: RequestResult): RequestResult {
  const failure = result.failure && refuseFields(session, result.failure, "a request's failure", UNKNOWN_FAILURE_FIELDS)
  return refuseFields<RequestResult>(
    session,
    { ...result, ...(failure && { failure }) },
    "a request's result",
    UNKNOWN_RESULT_FIELDS,
  )
}

export class RealTraffic<Event extends EventObject> extends Traffic<Event> {
  readonly #system: ActorSystem
  readonly #session: RealSession
  readonly #generator: TrafficGenerator

  constructor(cluster: TrafficCluster, address: Traffic['address'], session: RealSession, generator: TrafficGenerator) {
    super(cluster, address)
    this.#system = cluster.system
    this.#session = session
    this.#generator = generator
  }

  override get outages(): readonly TrafficOutage[] {
    return deepFreeze(
      super.outages.map((outage) => refuseFields(this.#session, outage, 'an outage', UNKNOWN_FAILURE_FIELDS)),
    )
  }

  override get servers(): never {
    return this.#session.refuse('"servers" of traffic')
  }

  override get lastResult(): RequestResult | undefined {
    const result = super.lastResult
    return result && refuseUnknownFields(this.#session, result)
  }

  override stop(): void {
    getClusterObservers(this.#system).beforeLoadChange.emit('stop')
    this.#generator.stop()
  }

  /** A real cluster has no forks. */
  override in(): this {
    return this
  }

  override toJSON(): ReturnType<Traffic['toJSON']> {
    return refuseFields(this.#session, { ...super.toJSON(), outages: this.outages }, 'traffic', ['servers'])
  }
}
