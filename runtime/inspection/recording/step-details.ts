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

export const toStepDetails = ({ event, effects, at }: TraceRecord, { before, after }: ActorStepSnapshots) => ({
  event: event.type === ACTOR_START_EVENT ? undefined : abbreviateValue(event, isDnsReply(event) ? 5 : 3),
  patches: after === undefined ? [] : diffActorContexts(before?.context, after.context),
  timers: listTimerChanges(effects, at),
})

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
