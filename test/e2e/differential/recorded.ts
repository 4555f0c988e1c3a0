/**
 * Replays the sequences recorded from etcd 3.5 against the installed real etcd, through the gateway and with the same
 * comparison as for the simulation. Known version differences are listed here.
 */
import { isDeepStrictEqual } from 'node:util'
import type { EtcdHttpClient } from '#cli/serve/etcd-http-client'
import type { EtcdGatewayJson } from '#control-plane/etcd/gateway/wire'
import type { EtcdRequest } from '#protocol/etcd'
import { etcdResponseToJson, parseEtcdGatewayRequest } from '#test/support/etcd/gateway'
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
  const client = await RealEtcdClient.createEmpty(store)
  const differences: string[] = []
  const watches: {
    readonly step: RecordedEtcdStep
    readonly getResult: () => EtcdGatewayJson
    readonly end: () => void
  }[] = []
  for (const step of steps) {
    const request = parseEtcdGatewayRequest(step.path, step.req)
    if (request?.type === 'etcd.Watch') {
      watches.push({ step, ...client.watch(request) })
      await new Promise((resolve) => setTimeout(resolve, 160))
      continue
    }
    const response = withSortedKeys(etcdResponseToJson(step.path, await client.request(request as EtcdRequest)))
    if (!isDeepStrictEqual(response, step.res)) differences.push(...formatDifference(name, step, response))
  }
  if (watches.length > 0) await new Promise((resolve) => setTimeout(resolve, 160))
  for (const { step, getResult, end } of watches) {
    const response = getResult()
    end()
    if (!isDeepStrictEqual(response, withoutCleanupEvents(step.res)))
      differences.push(...formatDifference(name, step, response))
  }
  return differences
}

function formatDifference(name: string, step: RecordedEtcdStep, response: EtcdGatewayJson): readonly string[] {
  if (findKnownVersionDifference(getInstalledEtcdVersion(), step.path) !== undefined) return []
  return [
    `${name} ${step.path} ${JSON.stringify(step.req)}\nexpected ${JSON.stringify(step.res)}\n   got ${JSON.stringify(response)}`,
  ]
}

/** Drops the deletions at revision 1, which come from emptying the store before the sequence. */
function withoutCleanupEvents({ events, ...rest }: EtcdGatewayJson): EtcdGatewayJson {
  const sequenceEvents = (events as { readonly kv: { readonly mod_revision: number } }[]).filter(
    ({ kv }) => kv.mod_revision > 1,
  )
  return { ...rest, events: sequenceEvents }
}

function withSortedKeys(response: EtcdGatewayJson): EtcdGatewayJson {
  const { keys } = response
  return Array.isArray(keys) ? { ...response, keys: keys.toSorted() } : response
}
