/** Replays recorded etcd request sequences and compares every response and watch event. */
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { EventObject } from 'xstate'
import {
  type EtcdGatewayJson,
  etcdResponseToJson,
  parseEtcdGatewayRequest,
  watchEventToJson,
} from '#test/support/etcd/gateway/server'
import { EtcdTestCluster } from '#test/support/etcd/test-cluster'
import { createCaseFamily, type RecordingFamily } from '../family.ts'
import { readJsonLines } from '../recording-files.ts'

interface Step {
  readonly path: string
  readonly req: EtcdGatewayJson
  readonly res: EtcdGatewayJson
}
interface Sequence {
  readonly name: string
  readonly steps: readonly Step[]
}

export const createEtcdKvFamily = (family: string): RecordingFamily =>
  createCaseFamily(
    'etcd',
    family,
    (folder) => readJsonLines<Sequence>(join(folder, 'etcd', `${family}.jsonl`)),
    (sequence) => ({ name: sequence.name, differences: [findFirstDifference(sequence) ?? []].flat() }),
  )

/** Creates a single-member cluster compacted at revision 1, the initial state of each recording. */
function createCompactedCluster(): EtcdTestCluster {
  const cluster = new EtcdTestCluster(1)
  cluster.checks = false
  cluster.run(2_000)
  cluster.reply(MEMBER_ADDRESS, { type: 'etcd.Compact', revision: 1 } as EventObject)
  return cluster
}
const MEMBER_ADDRESS = 'etcd/cp-1'

function findFirstDifference({ name, steps }: Sequence): string | undefined {
  const cluster = createCompactedCluster()
  const watches: (readonly [Step, number])[] = []
  for (const [i, step] of steps.entries()) {
    const request = parseEtcdGatewayRequest(step.path, step.req)
    if (request?.type === 'etcd.Watch') {
      watches.push([step, cluster.watch(MEMBER_ADDRESS, request)])
      cluster.run(160)
      continue
    }
    const call = cluster.request(MEMBER_ADDRESS, request as never)
    cluster.until(() => cluster.responses.has(call))
    if ('crash' in step.res) return undefined
    const response = withSortedKeys(etcdResponseToJson(step.path, cluster.responses.get(call) as never))
    if (!isDeepStrictEqual(response, step.res)) return formatDifference(name, i, step, response)
  }
  cluster.run(160)
  for (const [step, stream] of watches) {
    const response = collectWatchResult(cluster, stream)
    if (!isDeepStrictEqual(response, withoutCleanupEvents(step.res)))
      return formatDifference(name, steps.indexOf(step), step, response)
  }
  return undefined
}

/**
 * Drops the deletions at revision 1. They come from the recorder's cleanup of the previous sequence, whose keys this
 * sequence does not know.
 */
function withoutCleanupEvents({ events, ...rest }: EtcdGatewayJson): EtcdGatewayJson {
  const sequenceEvents = (events as { kv: { mod_revision: number } }[]).filter(({ kv }) => kv.mod_revision > 1)
  return { ...rest, events: sequenceEvents }
}

function withSortedKeys(response: EtcdGatewayJson): EtcdGatewayJson {
  const { keys } = response
  return Array.isArray(keys) ? { ...response, keys: keys.toSorted() } : response
}

function collectWatchResult(cluster: EtcdTestCluster, stream: number): EtcdGatewayJson {
  const responses = cluster.watchResponses.get(stream) ?? []
  const events = responses.flatMap((response) => response.events.map(watchEventToJson))
  const cancellation = responses.find(({ canceled }) => canceled !== undefined)
  const end = cancellation && { canceled: true, cancel_reason: cancellation.canceled }
  const compacted =
    cancellation?.compactRevision === undefined ? {} : { compact_revision: cancellation.compactRevision }
  return { created: responses[0]?.created === true, events, ...end, ...compacted }
}

const formatDifference = (name: string, i: number, { path, req, res }: Step, response: EtcdGatewayJson): string =>
  `${name} step ${i} ${path}\n${JSON.stringify(req)}\nexpected ${JSON.stringify(res)}\n   got ${JSON.stringify(response)}`
