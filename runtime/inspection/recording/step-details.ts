/** The payloads that a trace keeps of a delivery. */

import type { Effect } from '#actor-model/contract'
import type { CpuSlowdownChanged } from '#machines/container/cpu/types'
import type { PacketReply } from '#protocol/packet'
import { ACTOR_START_EVENT, type ActorStepSnapshots, type TraceRecord } from '#runtime/actor-system/observation/trace'
import type { TraceStepDetails } from '../trace/trace.ts'
import { abbreviateValue, diffActorContexts } from './abbreviate.ts'

/** Its answers lie deeper than the details of other events. */
const isDnsReply = (event: TraceRecord['event']): boolean =>
  event.type === 'packet.reply' && (event as PacketReply).outcome.kind === 'dns'

/** The details of a step as JSON, or a function that builds them. */
export type PendingDetails = string | (() => TraceStepDetails)

export const serializeDetails = (details: PendingDetails = '{}'): string =>
  typeof details === 'string' ? details : JSON.stringify(details())

/**
 * Returns a function that builds the details of a step, which takes longer than the step itself. A trace may keep the
 * function for every step, so it holds only the event and the two contexts, and neither the record nor the recorder.
 */
export function prepareStepDetails(
  { event, effects, at }: TraceRecord,
  { before, after }: ActorStepSnapshots,
  others: TraceStepDetails,
): () => TraceStepDetails {
  const previous = before?.context
  const current = after?.context
  const hasThrown = after === undefined
  const timers = listTimerChanges(effects, at)
  return () => ({
    event: event.type === ACTOR_START_EVENT ? undefined : abbreviateValue(event, isDnsReply(event) ? 5 : 3),
    patches: hasThrown ? [] : diffActorContexts(previous, current),
    timers,
    ...others,
  })
}

export const toRequestDetails = ({ event }: TraceRecord): TraceStepDetails =>
  event.type === 'api.request' ? { event: abbreviateValue(event, 1) } : {}

export function findSlowdownChange({ event }: TraceRecord): TraceStepDetails | undefined {
  return event.type === 'cpu.slowdownChanged' ? { slowdown: (event as CpuSlowdownChanged).slowdown ?? null } : undefined
}

const listTimerChanges = (effects: readonly Effect[], nowMs: number) =>
  effects.flatMap((effect): NonNullable<TraceStepDetails['timers']> => {
    if (effect.do === 'setTimer') return [[effect.key, Math.floor((nowMs + effect.afterMs) * 1_000) / 1_000]]
    return effect.do === 'cancel' ? [[effect.key]] : []
  })
