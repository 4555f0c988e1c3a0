/** Starts a cluster whose API servers use a real etcd, continuing from any objects already stored there. */

import { parseTime } from '#base/time/time'
import type { Cluster } from '#cluster/cluster'
import { areSystemPodsReady, createCluster } from '#cluster/create'
import { planInstall } from '#cluster/install/install'
import type { ClusterOptions } from '#cluster-core/options/options'
import { getObjectCondition } from '#cluster-core/queries/views'
import { listEtcdMembers, listFakeNodeNames, listWorkerHosts } from '#cluster-core/topology/topology'
import { type EtcdResponse, getPrefixRangeEnd, type RangeReply } from '#protocol/etcd'
import { deriveRandom } from '#runtime/actor/contract'
import { DEFAULT_SEED } from '#runtime/base/random'
import { InvalidInputError } from '../common/errors.ts'
import { warnAboutMissingObjects } from '../input/apply-manifests.ts'
import type { ManifestInput } from '../input/manifests.ts'
import { ExternalEtcdGateway } from './etcd-gateway.ts'
import { EtcdHttpClient } from './etcd-http-client.ts'

/** How long the cluster may take to become ready, in virtual time. */
const READY_TIMEOUT_MS = 300_000
/** How long to wait for system pods, in virtual time. It is short, because an earlier run may have deleted them. */
const SYSTEM_PODS_TIMEOUT_MS = 15_000
const REGISTRY_PREFIX = '/registry/'

export interface ExternalEtcdCluster {
  readonly cluster: Cluster
  readonly store: ExternalEtcdGateway
}

/**
 * Creates a cluster on the etcd servers at `urls` and runs it until it is ready.
 *
 * @param options The cluster options. `epochMs` is the earliest start time of its clock.
 * @throws {InvalidInputError} When etcd is unreachable or holds non-JSON objects, or the cluster does not become ready.
 */
export async function startClusterOnExternalEtcd(
  urls: readonly string[],
  options: ClusterOptions,
): Promise<ExternalEtcdCluster> {
  const stores = urls.map((url) => new EtcdHttpClient(url))
  try {
    const { revision, lastRenewTimeMs } = await inspectExistingData(stores)
    const epochMs = { epochMs: Math.max(options.epochMs ?? 0, Math.ceil(lastRenewTimeMs / 1_000) * 1_000) }
    const { seed = DEFAULT_SEED } = options
    const cluster = createCluster({
      ...options,
      ...(epochMs.epochMs === 0 ? {} : epochMs),
      etcd: urls,
      // Deriving the seed from the etcd revision keeps a restarted cluster from reusing UIDs.
      seed: revision > 1 ? deriveRandom(seed, 'etcd', revision) : seed,
    })
    const members = listEtcdMembers(cluster.options).map((role, i) => [role, stores[i] as EtcdHttpClient] as const)
    const store = new ExternalEtcdGateway(cluster.system, new Map(members))
    if (!(await store.runUntil(createReadinessCheck(cluster), READY_TIMEOUT_MS)))
      throw new InvalidInputError(`the cluster did not become ready on ${urls.join(', ')}; check that etcd is healthy`)
    if (cluster.options.systemPods) await store.runUntil(() => areSystemPodsReady(cluster), SYSTEM_PODS_TIMEOUT_MS)
    return { cluster, store }
  } catch (error) {
    for (const etcdStore of stores) etcdStore.close()
    throw error
  }
}

/** @throws {KubectlError} When the API server rejects an object or does not respond, or a hook fails. */
export async function applyToExternalEtcdCluster(
  { cluster, store }: ExternalEtcdCluster,
  input: ManifestInput,
): Promise<void> {
  for (const { until, withinMs } of planInstall(cluster, input.manifests, input)) await store.runUntil(until, withinMs)
  warnAboutMissingObjects(cluster, input)
}

/**
 * Returns a readiness predicate that skips nodes already seen as ready. Heartbeats left in etcd by an earlier run do
 * not count.
 */
function createReadinessCheck(cluster: Cluster): () => boolean {
  const { options } = cluster
  const [workerCount, nodeNames] = [
    listWorkerHosts(options).length,
    [...listWorkerHosts(options), ...listFakeNodeNames(options)],
  ]
  let count = 0
  const isReady = (i: number): boolean => {
    const { object, ready: reportsReady } = cluster.node(nodeNames[i] as string)
    const readyCondition = getObjectCondition(object, 'Ready') as { readonly lastHeartbeatTime?: string } | undefined
    return reportsReady && (i >= workerCount || parseTime(readyCondition?.lastHeartbeatTime ?? '') > options.epochMs)
  }
  return () => {
    if (!cluster.reader.isReadable) return false
    while (count < nodeNames.length && isReady(count)) count++
    return count === nodeNames.length && cluster.object('namespaces', 'default') !== undefined
  }
}

/** Returns etcd's current revision and the latest renewal time of any stored Lease. */
async function inspectExistingData(
  stores: readonly EtcdHttpClient[],
): Promise<{ readonly revision: number; readonly lastRenewTimeMs: number }> {
  const errors: string[] = []
  for (const store of stores) {
    const first = await readPrefix(store, REGISTRY_PREFIX, 1)
    if (typeof first === 'string') {
      errors.push(`${store.url.origin}: ${first}`)
      continue
    }
    const [firstEntry] = first.reply.kvs
    if (firstEntry !== undefined && !String(firstEntry.value).startsWith('{'))
      throw new InvalidInputError(formatNonJsonError(store))
    const leases = await readPrefix(store, `${REGISTRY_PREFIX}leases/`)
    const renewTimes =
      typeof leases === 'string' ? [] : leases.reply.kvs.map(({ value }) => parseRenewTime(String(value)))
    return { revision: first.revision, lastRenewTimeMs: Math.max(0, ...renewTimes) }
  }
  throw new InvalidInputError(
    `cannot reach etcd (3.4 or later); start it, or specify another with --etcd-servers\n${errors.join('\n')}`,
  )
}

interface RangeResponse extends EtcdResponse {
  readonly reply: RangeReply
}
/** Reads the keys under `prefix`. Returns an error message on failure. */
async function readPrefix(store: EtcdHttpClient, prefix: string, limit = 0): Promise<RangeResponse | string> {
  try {
    const response = await store.requestOrThrow({
      type: 'etcd.Range',
      key: prefix,
      rangeEnd: getPrefixRangeEnd(prefix),
      limit,
    })
    if (response.type === 'etcd.failed') return response.error
    // etcd's revisions start at 1, so a response without one comes from another kind of server.
    return response.revision > 0 ? (response as RangeResponse) : 'the server is not etcd'
  } catch (error) {
    if (error instanceof URIError) throw new InvalidInputError(formatNonJsonError(store))
    return (error as Error).message
  }
}

const formatNonJsonError = ({ url }: EtcdHttpClient): string =>
  `${url.origin} contains non-JSON objects, probably protobuf from a real cluster; use another or an empty etcd`

function parseRenewTime(value: string): number {
  const { spec } = JSON.parse(value) as { readonly spec?: { readonly renewTime?: string } }
  return spec?.renewTime === undefined ? 0 : parseTime(spec.renewTime)
}
