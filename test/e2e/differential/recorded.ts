/**
 * Replays the sequences recorded from etcd 3.5 against the installed real etcd, through the gateway and with the same
 * comparison as for the simulation. Known version differences are listed here.
 */
import { isDeepStrictEqual } from 'node:util'
import { poll } from '#cli/testing/real-cluster/worker/waiting'
import type { EtcdRequest, EtcdResponse, EtcdWatchRequest, EtcdWatchResponse } from '#protocol/etcd'
import type { EtcdHttpClient } from '#test/support/etcd/gateway/http-client'
import { etcdResponseToJson, parseEtcdGatewayRequest } from '#test/support/etcd/gateway/server'
import type { EtcdGatewayJson } from '#test/support/etcd/gateway/wire'
import { getInstalledEtcdVersion } from '#test/support/real-etcd'
import { RealEtcdClient } from './etcd.ts'

export interface RecordedEtcdStep {
  readonly path: string
  readonly req: EtcdGatewayJson
  readonly res: EtcdGatewayJson
}
export interface RecordedEtcdSequence {
  readonly name: string
  readonly steps: readonly RecordedEtcdStep[]
}

/** All differences between etcd 3.4 and 3.5 found with recorded, random and admin requests, keyed by description. */
export const ETCD_3_4_DIFFERENCES: Readonly<Record<string, (path: string) => boolean>> = {
  '/v3/maintenance/hash serves Hash (whole database, no revision) in 3.4 and HashKV since 3.5': (path) =>
    path === '/v3/maintenance/hash',
}
/** Returns the description of a known difference of this etcd version at this path, if any. */
export const findKnownVersionDifference = (version: string | undefined, path: string): string | undefined =>
  version?.startsWith('3.4.') === true
    ? Object.keys(ETCD_3_4_DIFFERENCES).find((name) => ETCD_3_4_DIFFERENCES[name]?.(path))
    : undefined

/** Returns whether the sequence crashed the recorded etcd. */
export const crashesRealEtcd = ({ steps }: RecordedEtcdSequence): boolean => steps.some(({ res }) => 'crash' in res)

/** Returns the differences from the recording, except for known version differences. */
export async function replayAgainstRealEtcd(
  { name, steps }: RecordedEtcdSequence,
  store: EtcdHttpClient,
): Promise<readonly string[]> {
  // This puts revision 1 before the compaction that follows, as `waitForWatchSync` requires.
  await store.request({ type: 'etcd.Put', key: 'marker', value: '' })
  const client = await RealEtcdClient.createEmpty(store)
  const differences: string[] = []
  const watches: RecordedWatch[] = []
  for (const step of steps) {
    const request = parseEtcdGatewayRequest(step.path, step.req)
    if (request?.type === 'etcd.Watch') {
      const watch = { step, request, ...client.watch(request) }
      watches.push(watch)
      await waitUntil('the creation of a watch', () => watch.responses.length > 0)
      if (request.startRevision) await waitForWatchSync(store)
      continue
    }
    const response = withSortedKeys(etcdResponseToJson(step.path, await client.request(request as EtcdRequest)))
    if (!isDeepStrictEqual(response, step.res)) differences.push(...formatDifference(name, step, response))
  }
  const { revision: lastRevision } = (await client.request({ type: 'etcd.Range', key: 'marker' })) as EtcdResponse
  for (const watch of watches) {
    await waitForMarker(client, watch, lastRevision)
    const response = selectEvents(watch.getResult(), (revision) => revision <= lastRevision)
    watch.end()
    // The deletions at revision 1 come from emptying the store before the sequence.
    const expected = selectEvents(watch.step.res, (revision) => revision > 1)
    if (!isDeepStrictEqual(response, expected)) differences.push(...formatDifference(name, watch.step, response))
  }
  return differences
}

interface RecordedWatch extends ReturnType<RealEtcdClient['watch']> {
  readonly step: RecordedEtcdStep
  readonly request: EtcdWatchRequest
}

const WAIT_LIMIT_MS = 30_000

async function waitUntil(what: string, condition: () => boolean): Promise<void> {
  if (!(await poll(condition, WAIT_LIMIT_MS))) throw new Error(`etcd has not reported ${what}`)
}

const isCanceled = (responses: readonly EtcdWatchResponse[]): boolean =>
  responses.some(({ canceled }) => canceled !== undefined)

/**
 * Waits until the watches that start in the past have caught up, because a compaction would cancel them before that.
 * etcd serves them all in one periodic pass (`syncWatchers`), which also cancels a watch of a compacted revision.
 */
async function waitForWatchSync(store: EtcdHttpClient): Promise<void> {
  const responses: EtcdWatchResponse[] = []
  const request = { type: 'etcd.Watch', key: 'marker', startRevision: 1 } as const
  const end = store.watch(
    request,
    (response) => responses.push(response),
    () => undefined,
  )
  await waitUntil('that revision 1 is compacted', () => isCanceled(responses)).finally(end)
}

/** A watch delivers in order, so it has delivered everything up to `lastRevision` once it reports a later write. */
async function waitForMarker(client: RealEtcdClient, watch: RecordedWatch, lastRevision: number): Promise<void> {
  const { key, startRevision = 0 } = watch.request
  let revision: number
  // The watch may filter out puts or deletions, and it may start in the future.
  do {
    revision = ((await client.request({ type: 'etcd.Put', key, value: '' })) as EtcdResponse).revision
    await client.request({ type: 'etcd.DeleteRange', key })
  } while (revision < startRevision)
  const hasMarker = () => watch.responses.some(({ events }) => events.some(({ kv }) => kv.modRevision > lastRevision))
  await waitUntil('the marker write', () => isCanceled(watch.responses) || hasMarker())
}

function formatDifference(name: string, step: RecordedEtcdStep, response: EtcdGatewayJson): readonly string[] {
  if (findKnownVersionDifference(getInstalledEtcdVersion(), step.path) !== undefined) return []
  return [
    `${name} ${step.path} ${JSON.stringify(step.req)}\nexpected ${JSON.stringify(step.res)}\n   got ${JSON.stringify(response)}`,
  ]
}

function selectEvents(
  { events, ...rest }: EtcdGatewayJson,
  isSelected: (revision: number) => boolean,
): EtcdGatewayJson {
  const all = events as { readonly kv: { readonly mod_revision: number } }[]
  return { ...rest, events: all.filter(({ kv }) => isSelected(kv.mod_revision)) }
}

function withSortedKeys(response: EtcdGatewayJson): EtcdGatewayJson {
  const { keys } = response
  return Array.isArray(keys) ? { ...response, keys: keys.toSorted() } : response
}
