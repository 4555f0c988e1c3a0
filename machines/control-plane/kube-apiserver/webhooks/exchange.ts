/**
 * Drives a `WebhookExchange` from a statechart. A generator cannot be forked, so the context holds only the results so
 * far, and each step runs a new generator through them.
 */

import {
  deriveRandom,
  type EventDeliveryMetadata,
  getAddressHost,
  type SpawnEffect,
  spawn,
} from '#actor-model/contract'
import { webhookCallActor } from './call.ts'
import { resolveWebhookTarget, type WebhookClient } from './target.ts'
import type { WebhookExchange, WebhookResult } from './types.ts'

export interface WebhookProgress {
  /** The results of the current exchange, in call order. */
  readonly results: readonly WebhookResult[]
  readonly pendingCount: number
  /** The number of calls in all of the actor's exchanges, which makes their addresses unique. */
  readonly startedCount: number
}
export const NO_WEBHOOK_CALLS: WebhookProgress = { results: [], pendingCount: 0, startedCount: 0 }

interface WebhookCaller extends WebhookClient {
  readonly webhookProgress: WebhookProgress
}

export const storeWebhookResult = ({ webhookProgress: progress }: WebhookCaller, result: WebhookResult) => ({
  webhookProgress: {
    ...progress,
    results: [...progress.results, result].sort((a, b) => a.index - b.index),
    pendingCount: progress.pendingCount - 1,
  },
})

/** Starts the exchange's next calls or, when it is complete, applies the context changes that it returns. */
export function advanceWebhookExchange<C extends WebhookCaller>(
  caller: C,
  exchange: WebhookExchange<Partial<NoInfer<C>>>,
  { self, seed }: EventDeliveryMetadata,
): readonly [Partial<C>, readonly SpawnEffect[]] {
  const { results, pendingCount, startedCount } = caller.webhookProgress
  if (pendingCount > 0) return [{}, []]
  const remaining = [...results]
  let next = exchange.next()
  while (!next.done && next.value.length <= remaining.length)
    next = exchange.next(remaining.splice(0, next.value.length))
  if (next.done) return [{ ...next.value, webhookProgress: { ...NO_WEBHOOK_CALLS, startedCount } }, []]
  const spawns = next.value.map((call, i) =>
    spawn(webhookCallActor.beside(self, startedCount + i), 'webhook-call', {
      ...call,
      target: resolveWebhookTarget(
        caller,
        getAddressHost(self),
        call.webhook,
        deriveRandom(seed, 'webhook', startedCount + i),
      ),
      caller: self,
      index: results.length + i,
    }),
  )
  const progress = { results, pendingCount: spawns.length, startedCount: startedCount + spawns.length }
  return [{ webhookProgress: progress } as Partial<C>, spawns]
}
