/** Tests a simulated cluster that stores its state in a real etcd. Requires etcd to be installed. */

import { afterAll, beforeAll, expect, test } from 'vitest'
import type { VirtualTimeStatus } from '#cli/serve/control-api'
import { postToControlApi } from '#cli/serve/control-client'
import { startClusterOnExternalEtcd } from '#cli/serve/external-etcd'
import { serveCluster } from '#cli/serve/serve-cluster'
import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import type { Deployment, Node, Pod } from '#protocol/objects'
import { type Recording, replayRecording } from '#runtime/actor-system/replay/record'
import { createTempDirectory } from '#test/support/cli'
import { skipOnWindows, skipUnlessInstalled } from '#test/support/prerequisites'
import { getInstalledEtcdVersion, type RealEtcd, startEtcd } from '#test/support/real-etcd'
import { IS_SOAK } from '#test/support/soak'

let realEtcd: RealEtcd | undefined
beforeAll(async () => {
  if (getInstalledEtcdVersion() !== undefined) realEtcd = await startEtcd()
}, 60_000)
afterAll(() => realEtcd?.stop())

const tempDir = createTempDirectory()
/** Runs faster than real time, because a rollout takes several virtual seconds. */
const SPEED = { times: 20 }

interface ServedCluster {
  readonly cluster: Cluster
  readonly kubeconfig: string
  readonly close: () => void
}
async function served(...urls: readonly string[]): Promise<ServedCluster> {
  const started = await startClusterOnExternalEtcd(urls, {
    nodes: 2,
    controlPlanes: 2,
    epochMs: Math.floor(Date.now() / 1_000) * 1_000,
  })
  const kubeconfig = `${tempDir}/kubeconfig`
  const fail = (error: unknown): void => {
    throw error
  }
  const server = await serveCluster(started.cluster, {
    speed: SPEED,
    port: 0,
    kubeconfig,
    store: started.store,
    onFatalError: fail,
    logError: fail,
  })
  return { cluster: started.cluster, kubeconfig, close: server.close }
}

const labels = { app: 'web' }
const WEB = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: {
    replicas: 2,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'nginx' }] } },
  },
}

/** Reads keys directly from etcd's HTTP API, bypassing the simulator. */
async function readEtcdPrefix(url: string, prefix: string): Promise<Readonly<Record<string, unknown>>> {
  const base64 = (text: string): string => Buffer.from(text).toString('base64')
  const body = JSON.stringify({ key: base64(prefix), range_end: base64(`${prefix.slice(0, -1)}0`) })
  const response = (await (await fetch(`${url}/v3/kv/range`, { method: 'POST', body })).json()) as {
    readonly kvs?: readonly { readonly key: string; readonly value: string }[]
  }
  const decode = (encoded: string): string => Buffer.from(encoded, 'base64').toString('utf8')
  return Object.fromEntries((response.kvs ?? []).map(({ key, value }) => [decode(key), JSON.parse(decode(value))]))
}

const listPods = ({ cluster }: ServedCluster): readonly Pod[] => cluster.get<Pod>('pods', 'default')
const listContainerIds = (served: ServedCluster): readonly string[] =>
  listPods(served).flatMap(({ status }) =>
    (status?.containerStatuses ?? []).flatMap(({ containerID }) => containerID ?? []),
  )
const listUids = ({ cluster }: ServedCluster): readonly string[] =>
  ['pods', 'replicasets', 'deployments', 'nodes', 'events', 'serviceaccounts'].flatMap((resource) =>
    cluster.get(resource).map(({ metadata }) => metadata.uid ?? ''),
  )

test('stores its state in a real etcd, from which a second cluster resumes', async (context) => {
  skipUnlessInstalled(context, 'etcd', realEtcd !== undefined)
  const { url } = realEtcd as RealEtcd
  const first = await served(url)
  const created = await postToControlApi<Deployment>(
    first.kubeconfig,
    '/apis/apps/v1/namespaces/default/deployments',
    WEB,
    201,
  )
  await expect.poll(() => first.cluster.deployment('web').available, { timeout: 30_000 }).toBe(true)

  const stored = await readEtcdPrefix(url, '/registry/pods/default/')
  expect(Object.keys(stored)).toEqual(listPods(first).map(({ metadata }) => `/registry/pods/default/${metadata.name}`))
  expect(Object.values(stored)).toMatchObject([{ kind: 'Pod', metadata: { labels } }, { kind: 'Pod' }])
  expect(first.cluster.system.addresses.filter((address) => address.startsWith('etcd/'))).toEqual([])
  first.close()
  const before = {
    containers: listContainerIds(first),
    uids: listUids(first),
    names: listPods(first).map((pod) => pod.metadata.name),
  }

  const second = await served(url)
  expect(second.cluster.system.seed).not.toBe(first.cluster.system.seed)
  expect(second.cluster.deployment('web').object?.metadata).toMatchObject({ uid: created.metadata.uid })
  // The nodes are new hosts with the same names, so their kubelets must start the containers again.
  const hasNewContainers = (): boolean =>
    listContainerIds(second).length === 2 && listContainerIds(second).every((id) => !before.containers.includes(id))
  await expect.poll(hasNewContainers, { timeout: 30_000 }).toBe(true)
  await expect.poll(() => second.cluster.deployment('web').available, { timeout: 30_000 }).toBe(true)
  expect(listPods(second).map((pod) => pod.metadata.name)).toEqual(before.names)
  const uids = listUids(second)
  expect(new Set(uids).size).toBe(uids.length)
  second.close()
}, 120_000)

test('replays a recorded run without the real etcd', async (context) => {
  skipUnlessInstalled(context, 'etcd', realEtcd !== undefined)
  const { url } = realEtcd as RealEtcd
  const { cluster, kubeconfig, close } = await served(url)
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'once' }, spec: WEB.spec.template.spec }
  await postToControlApi(kubeconfig, '/api/v1/namespaces/default/pods', pod, 201)
  await expect.poll(() => cluster.pod('once').ready, { timeout: 30_000 }).toBe(true)
  close()
  const recording = JSON.parse(JSON.stringify(cluster.recording)) as Recording<typeof cluster.options>
  const replayed = createCluster(recording.setting)
  replayRecording(replayed.system, recording)
  // The replay has no HTTP client, so responses to it become dead letters.
  const { deadLetters: _, ...counts } = cluster.system.counts
  expect(replayed.system.counts).toMatchObject(counts)
  expect(replayed.now).toBe(cluster.now)
  expect(replayed.pod('once')).toEqual(cluster.pod('once'))
}, 120_000)

test.runIf(IS_SOAK)(
  'advancing time by ten minutes evicts the pods of a powered-off node',
  async (context) => {
    skipUnlessInstalled(context, 'etcd', realEtcd !== undefined)
    const here = await served((realEtcd as RealEtcd).url)
    const { cluster, kubeconfig, close } = here
    // An earlier test leaves the Deployment in etcd, unless this one runs alone.
    if (!cluster.exists('deployments', 'web'))
      await postToControlApi(kubeconfig, '/apis/apps/v1/namespaces/default/deployments', WEB, 201)
    await expect.poll(() => cluster.deployment('web').available, { timeout: 30_000 }).toBe(true)
    const { virtualMs } = await postToControlApi<VirtualTimeStatus>(kubeconfig, '/orrery/time', { speed: 'paused' })
    await postToControlApi(kubeconfig, '/orrery/fault', { fault: 'power', args: ['off', 'node-2'] })
    const after = await postToControlApi<VirtualTimeStatus>(kubeconfig, '/orrery/time', { advanceMs: 600_000 })
    expect(after.virtualMs - virtualMs).toBeGreaterThanOrEqual(600_000)
    expect([cluster.node('node-1').ready, cluster.node('node-2').ready]).toEqual([true, false])
    expect(cluster.deployment('web').available).toBe(true)
    const remaining = listPods(here).filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    expect(remaining.map(({ spec }) => spec.nodeName)).not.toContain('node-2')
    close()
  },
  120_000,
)

test('API servers recover after etcd is killed or paused', async (context) => {
  skipOnWindows('POSIX signals')
  skipUnlessInstalled(context, 'etcd', realEtcd !== undefined)
  const etcd = realEtcd as RealEtcd
  const here = await served(etcd.url)
  const pods = '/api/v1/namespaces/default/pods'
  const pod = (name: string) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: WEB.spec.template.spec })
  const ready = (name: string) => expect.poll(() => here.cluster.pod(name).ready, { timeout: 60_000 }).toBe(true)
  // As upstream, a failed taint removal is retried only with the next status heartbeat, five minutes later.
  const tainted = () => here.cluster.get<Node>('nodes').filter(({ spec }) => (spec?.taints ?? []).length > 0)
  await expect.poll(() => tainted().map(({ metadata }) => metadata.name), { timeout: 60_000 }).toEqual([])
  await etcd.kill()
  // A write waits for a new connection, unless the server has not yet noticed the loss of the old one.
  await expect(postToControlApi(here.kubeconfig, pods, pod('refused'), 201)).rejects.toThrow(
    /Timeout: request did not complete|connection refused/,
  )
  await etcd.restart()
  await expect
    .poll(() => postToControlApi(here.kubeconfig, pods, pod('after-death'), 201).then(() => 'made', String), {
      timeout: 60_000,
    })
    .toMatch(/made|already exists/)
  await ready('after-death')
  etcd.pause()
  const created = postToControlApi(here.kubeconfig, pods, pod('meanwhile'), 201)
  setTimeout(() => etcd.resume(), 500)
  await created
  await ready('meanwhile')
  here.close()
}, 120_000)

test('an API server fails over from an unreachable etcd member', async (context) => {
  skipUnlessInstalled(context, 'etcd', realEtcd !== undefined)
  const { cluster, close } = await served('http://127.0.0.1:1', (realEtcd as RealEtcd).url)
  expect(cluster.node('node-1').ready).toBe(true)
  expect(cluster.system.hosts.slice(0, 3)).toEqual(['etcd-1', 'etcd-2', 'cp-1'])
  close()
}, 60_000)
