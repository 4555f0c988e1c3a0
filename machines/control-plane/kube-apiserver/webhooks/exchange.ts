/**
 * Drives a `WebhookExchange` from a statechart. A generator cannot be forked, so the context holds only the results so
 * far, and each step runs a new generator through them.
 */

import { cleanPath } from '#base/clean-path'
import type { Endpoints, Pod, Service } from '#protocol/objects'
import { deriveRandom, type EventDeliveryMetadata, type SpawnEffect, spawn } from '#runtime/actor/contract'
import { resolveServiceEndpoint } from '../pod-subresources/proxy-location.ts'
import { getResourceCache, type WatchCache } from '../watch-cache/watch-cache.ts'
import { webhookCallActor } from './call.ts'
import type { Webhook, WebhookExchange, WebhookResult, WebhookTarget } from './types.ts'

export interface WebhookProgress {
  /** The results of the current exchange, in call order. */
  readonly results: readonly WebhookResult[]
  readonly pendingCount: number
  /** The number of calls in all of the actor's exchanges, which makes their addresses unique. */
  readonly startedCount: number
}
export const NO_WEBHOOK_CALLS: WebhookProgress = { results: [], pendingCount: 0, startedCount: 0 }

interface WebhookCaller {
  readonly cache: WatchCache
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
  { cache, webhookProgress }: C,
  exchange: WebhookExchange<Partial<NoInfer<C>>>,
  { self, seed }: EventDeliveryMetadata,
): readonly [Partial<C>, readonly SpawnEffect[]] {
  const { results, pendingCount, startedCount } = webhookProgress
  if (pendingCount > 0) return [{}, []]
  const remaining = [...results]
  let next = exchange.next()
  while (!next.done && next.value.length <= remaining.length)
    next = exchange.next(remaining.splice(0, next.value.length))
  if (next.done) return [{ ...next.value, webhookProgress: { ...NO_WEBHOOK_CALLS, startedCount } }, []]
  const spawns = next.value.map((call, i) =>
    spawn(webhookCallActor.beside(self, startedCount + i), 'webhook-call', {
      ...call,
      target: resolveWebhookTarget(cache, call.webhook, deriveRandom(seed, 'webhook', startedCount + i)),
      caller: self,
      index: results.length + i,
    }),
  )
  const progress = { results, pendingCount: spawns.length, startedCount: startedCount + spawns.length }
  return [{ webhookProgress: progress } as Partial<C>, spawns]
}

/** As with kubeadm, the API server dials a Service's cluster IP, which refuses connections if no endpoint is ready. */
function resolveWebhookTarget(
  cache: WatchCache,
  { clientConfig, timeoutSeconds }: Webhook,
  seed: number,
): WebhookTarget {
  const query = `?timeout=${timeoutSeconds}s`
  // client-go applies `path.Join` to the path. envtest relies on that, because it writes URLs such as `host//validate`.
  if (clientConfig.service === undefined)
    return {
      url: `${clientConfig.url?.replace(/^(https:\/\/[^/]*)(.*)/, (_, origin, path) => origin + cleanPath(path))}${query}`,
    }
  const { namespace, name, port = 443, path } = clientConfig.service
  const url = `https://${name}.${namespace}.svc:${port}${cleanPath(path)}${query}`
  const key = `${namespace}/${name}`
  const service = getResourceCache(cache, 'services').objects.get(key) as Service | undefined
  if (service === undefined) return { url, dialError: `service "${name}" not found` }
  const { type, clusterIP, ports } = service.spec
  if (type === 'ExternalName') return { url }
  if (clusterIP === 'None') return { url, dialError: 'cannot route to service with ClusterIP "None"' }
  if (!ports?.some((each) => each.port === port))
    return { url, dialError: `no service port ${port} found for service "${name}"` }
  const endpoint = resolveServiceEndpoint(cache, key, { id: name, name, port: `${port}` }, seed)
  const serviceAddress = `${clusterIP}:${port}`
  return 'code' in endpoint
    ? { url, dialError: `dial tcp ${serviceAddress}: connect: connection refused` }
    : {
        url,
        runtime: endpoint.runtime,
        ip: endpoint.ip,
        usesHostNetwork: isRunningOnHostNetwork(cache, key, endpoint.ip),
        serviceAddress,
      }
}

function isRunningOnHostNetwork(cache: WatchCache, serviceKey: string, ip: string): boolean {
  const { subsets } = getResourceCache(cache, 'endpoints').objects.get(serviceKey) as Endpoints
  const { targetRef } = subsets?.flatMap(({ addresses }) => addresses ?? []).find((address) => address.ip === ip) ?? {}
  const pod = getResourceCache(cache, 'pods').objects.get(`${targetRef?.namespace}/${targetRef?.name}`) as
    | Pod
    | undefined
  return pod?.spec.hostNetwork === true && pod.status?.phase === 'Running'
}
