/**
 * Simulated time runs far ahead of an operator's clock. So that `time.Since(creationTimestamp)` works, each timestamp that
 * the cluster has set is shown to the operator as the real time at which the simulation passed that moment.
 */
import type { EventObject } from 'xstate'
import { formatRfc3339 } from '#base/time/time'
import type { ApiObject } from '#protocol/objects'
import { mapObjects } from '../../serve/token-signer.ts'

/** Returns the real time, in milliseconds since the Unix epoch. It never goes back. */
export type RealClock = () => number

export const systemClock: RealClock = () => performance.timeOrigin + performance.now()

const METAV1_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/

export class TimestampTranslator {
  private readonly now: RealClock
  private readonly firstSecond: number
  /** The real time at which the cluster's clock reached each second from `firstSecond` on. */
  private readonly realTimesMs: number[]

  /** @param clusterTimeMs The present time of the cluster's clock, in milliseconds since the Unix epoch. */
  constructor(clusterTimeMs: number, now: RealClock) {
    this.now = now
    this.firstSecond = Math.floor(clusterTimeMs / 1_000)
    this.realTimesMs = [now()]
  }

  /** Records that the cluster's clock has reached this time. */
  advance(clusterTimeMs: number): void {
    const { firstSecond, realTimesMs } = this
    while ((firstSecond + realTimesMs.length) * 1_000 <= clusterTimeMs) realTimesMs.push(this.now())
  }

  /**
   * Translates the objects of a response or of watch events. The API server ignores the translated fields when the
   * operator sends them back in an update.
   *
   * @param includesStatus False if the operator itself may have set the timestamps in the status.
   */
  translate(event: EventObject, includesStatus: boolean): EventObject {
    return mapObjects(event, (object) => this.translateObject(object, includesStatus))
  }

  private translateObject(object: ApiObject, includesStatus: boolean): ApiObject {
    const { creationTimestamp, deletionTimestamp, deletionGracePeriodSeconds } = object.metadata ?? {}
    if (!creationTimestamp) return object
    const metadata = {
      ...object.metadata,
      creationTimestamp: this.toRealTime(creationTimestamp),
      ...(deletionTimestamp && { deletionTimestamp: this.toRealTime(deletionTimestamp, deletionGracePeriodSeconds) }),
    }
    const { status } = object as { readonly status?: object }
    if (!includesStatus || status === undefined) return { ...object, metadata }
    const translateValue = (_: string, value: unknown): unknown =>
      typeof value === 'string' && METAV1_TIME.test(value) ? this.toRealTime(value) : value
    return { ...object, metadata, status: JSON.parse(JSON.stringify(status), translateValue) } as ApiObject
  }

  /** @param graceSeconds How far in the future the timestamp was when it was set, as for `deletionTimestamp`. */
  private toRealTime(timestamp: string, graceSeconds = 0): string {
    const index = Math.floor(Date.parse(timestamp) / 1_000) - graceSeconds - this.firstSecond
    const nearest = Math.max(0, Math.min(index, this.realTimesMs.length - 1))
    return formatRfc3339((this.realTimesMs[nearest] as number) + (index - nearest + graceSeconds) * 1_000)
  }
}
