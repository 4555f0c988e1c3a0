/** Replays a recorded kubelet scenario against a single-node cluster, and collects every pod version and Event. */

import { deriveRandom } from '#actor-model/base/random'
import type { ImageBehaviour } from '#api/meta/image-behaviour'
import { findResourceByKind } from '#api/schema/schema'
import { formatRfc3339 } from '#base/time/time'
import { buildCreateRequest, buildDeleteRequest, buildPatchRequest } from '#client/requests'
import type { MvccKeyChange } from '#machines/control-plane/etcd/mvcc/store'
import { isLiveKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import type { ApiRequest } from '#protocol/api'
import type { ApiObject, Event, Node, Pod } from '#protocol/objects'
import type { LogResponse } from '#protocol/workload'
import type { Cluster } from '#runtime/cluster/cluster'
import { findLatestEtcdStore } from '#runtime/cluster-state/queries/objects'
import { bootWithSeed } from '#test/support/boot-with-seed'
import { ADMIN_USER } from '../controllers/scripted-kubelets.ts'
import { RECORDED_RELEASE } from '../recorded-release.ts'
import { formatNodeSummary, formatPodSummary, NODE_SEQUENCE, type PodLike } from './pod-summary.ts'
import { TEST_REGISTRY_IMAGES } from './test-registry.ts'

export interface KubeletScenario {
  readonly name: string
  readonly category: string
  /** The length of the scenario in seconds. */
  readonly until: number
  readonly setup?: readonly ApiObject[]
  readonly pods: readonly {
    readonly at: number
    readonly manifest: ApiObject
    readonly result: { readonly code?: number }
  }[]
  readonly timeline: readonly KubeletTimelineEntry[]
}
export interface KubeletTimelineEntry {
  readonly ev: 'pod' | 'event' | 'action' | 'node'
  readonly t: number
  readonly op?: 'ADDED' | 'MODIFIED' | 'DELETED'
  /** The pod's name. Set only if the scenario has several pods. */
  readonly pod?: string
  readonly brief?: string
  readonly type?: string
  readonly reason?: string
  readonly message?: string
  readonly component?: string
  readonly verb?: string
  readonly result?: { readonly stdout?: string }
  readonly arg?: { readonly grace?: number | null; readonly status?: unknown; readonly spec?: unknown }
}

/** The changes of one pod, as pairs of a time in seconds and a one-line summary. */
export type PodStateSequence = readonly (readonly [t: number, brief: string])[]
export interface KubeletObservations {
  readonly sequences: Readonly<Record<string, PodStateSequence>>
  readonly events: readonly string[]
}

const CLIENT_ADDRESS = 'driver/outside'
const NAMESPACE = 'ref'
const clustersBySeed = new Map<number, Cluster>()

/** Creates a cluster whose node matches the recorded one and already has the BusyBox image. */
function createScenarioCluster(seed: number, scenario: KubeletScenario): Cluster {
  const images = [...inferPullDurations(scenario), ...inferPreloadedImages(scenario)]
  // The NoExecute taint is set only while another node is healthy.
  if (scenario.timeline.some(({ brief }) => brief?.includes(':NoExecute'))) return bootCluster(seed, images, 1)
  if (images.length > 0) return bootCluster(seed, images)
  const cluster = clustersBySeed.get(seed) ?? bootCluster(seed, [])
  clustersBySeed.set(seed, cluster)
  return cluster.fork()
}

/** Infers from Event messages which images were already on the node, and their users. */
function inferPreloadedImages({ timeline }: KubeletScenario): readonly ImageBehaviour[] {
  const messages = timeline.map(({ message = '' }) => message)
  return messages.flatMap((message, index) => {
    const [, image = DEFAULT_IMAGE] = /^Container image "(.*)" already present on machine$/.exec(message) ?? []
    if (image.endsWith(DEFAULT_IMAGE) || messages.slice(0, index).some((text) => text.includes(`"${image}"`))) return []
    const [, user] = messages.map((text) => /image has non-numeric user \((.*?)\)/.exec(text)).find(Boolean) ?? []
    return [{ image, preloaded: true, ...(user === undefined ? {} : { user }) }]
  })
}
const DEFAULT_IMAGE = 'busybox:1.36'

/**
 * Infers pull durations, including the wait for other pulls, from Event messages such as `in 4.3s (10.9s including
 * waiting)`.
 */
function inferPullDurations({ timeline }: KubeletScenario): readonly ImageBehaviour[] {
  return timeline.flatMap(({ message = '' }) => {
    const [, image, pullDuration, totalSeconds] =
      /pulled image "(.*)" in ([\d.]+m?s) \(([\d.]+)s including waiting\)/.exec(message) ?? []
    return image === undefined || `${totalSeconds}s` === pullDuration
      ? []
      : [{ image, pullTime: Number(totalSeconds) * 1_000 }]
  })
}

export const RECORDED_NODE_OPTIONS = {
  nodes: 1,
  cgroups: 1,
  capacity: { cpu: '2', memory: '24684084Ki', pods: '110', 'ephemeral-storage': '264212084Ki' },
  labels: { 'node-1': { zone: 'a' } },
  images: [{ image: `*${DEFAULT_IMAGE}`, preloaded: true }, ...TEST_REGISTRY_IMAGES],
} as const

function bootCluster(seed: number, images: readonly ImageBehaviour[], fakeNodes = 0): Cluster {
  const cluster = bootWithSeed({
    ...RECORDED_RELEASE,
    ...RECORDED_NODE_OPTIONS,
    seed,
    fakeNodes,
    images: [...images, ...RECORDED_NODE_OPTIONS.images],
  })
  if (fakeNodes > 0) cluster.kubectl.cordon('kwok-node-0')
  cluster.system.bindExternal(CLIENT_ADDRESS, () => {})
  const metadata = { name: NAMESPACE }
  const event = buildCreateRequest(
    ADMIN_USER,
    { resource: 'namespaces', name: NAMESPACE },
    { apiVersion: 'v1', kind: 'Namespace', metadata },
  )
  cluster.system.operate({ op: 'call', to: 'kube-apiserver/cp-1', from: CLIENT_ADDRESS, event })
  cluster.run('20s')
  return cluster
}

/** A replay in progress. It can be forked and continued with different jitter. */
export class KubeletScenarioReplay {
  private readonly scenario: KubeletScenario
  private readonly cluster: Cluster
  private readonly startedAt: number
  private readonly observer: PodObserver
  private completedActions: number
  readonly reseeds: (readonly [at: number, salt: number])[] = []
  private appliedReseeds = 0

  private constructor(
    scenario: KubeletScenario,
    cluster: Cluster,
    startedAt: number,
    observer: PodObserver,
    completedActions = 0,
  ) {
    this.scenario = scenario
    this.cluster = cluster
    this.startedAt = startedAt
    this.observer = observer
    this.completedActions = completedActions
  }
  /**
   * @param seed Determines the jittered waits.
   * @param phaseMs How long after a PLEG relist the scenario starts.
   */
  static create(scenario: KubeletScenario, seed: number, phaseMs = 0): KubeletScenarioReplay {
    const cluster = createScenarioCluster(seed, scenario)
    cluster.run(phaseMs)
    const replay = new KubeletScenarioReplay(scenario, cluster, cluster.now, new PodObserver(cluster, cluster.now))
    replay.setUp()
    return replay
  }
  fork(): KubeletScenarioReplay {
    const cluster = this.cluster.fork()
    const copy = new KubeletScenarioReplay(
      this.scenario,
      cluster,
      this.startedAt,
      this.observer.cloneFor(cluster),
      this.completedActions,
    )
    copy.reseeds.push(...this.reseeds)
    copy.appliedReseeds = this.appliedReseeds
    return copy
  }
  /** Schedules `reseedPodWorkers` for `at` seconds into this replay and its later forks. */
  scheduleReseed(at: number, salt: number): void {
    this.reseeds.push([at, salt])
  }
  /** Changes the seed of every pod worker, and with it their future jitter. */
  reseedPodWorkers(salt: number): this {
    const { actors } = this.cluster.system.internals
    for (const [address, actor] of actors) {
      if (!address.startsWith('pod-worker/')) continue
      actors.set(address, {
        ...actor,
        incarnation: { ...actor.incarnation, seed: deriveRandom(actor.incarnation.seed, 'again', salt) },
      })
    }
    return this
  }
  advanceTo(seconds: number): this {
    for (const [at, salt] of this.reseeds.slice(this.appliedReseeds)) {
      if (at > seconds) break
      this.runTo(at)
      this.reseedPodWorkers(salt)
      this.appliedReseeds++
    }
    this.runTo(seconds)
    return this
  }
  runToEnd(): KubeletObservations {
    return this.advanceTo(this.scenario.until).observations
  }
  get observations(): KubeletObservations {
    return this.observer.observations
  }
  readSoleContainerLog(): string {
    const { system } = this.cluster
    const responses: LogResponse[] = []
    system.bindExternal(CLIENT_ADDRESS, ({ event }) => responses.push(event as LogResponse))
    const to = system.addresses.find((address) => address.startsWith('container/')) ?? ''
    system.operate({ op: 'call', to, from: CLIENT_ADDRESS, event: { type: 'log.request' } })
    this.cluster.run(100)
    return (responses[0]?.lines ?? []).map(({ text }) => text).join('')
  }

  private runTo(seconds: number): void {
    const end = this.startedAt + seconds * 1_000
    for (const { at, act } of listActions(this.scenario).slice(this.completedActions)) {
      if (this.startedAt + at * 1_000 > end) break
      this.observer.runTo(this.startedAt + at * 1_000)
      for (const request of act(this.cluster)) this.sendRequest(request)
      this.completedActions++
    }
    this.observer.runTo(end)
  }
  private setUp(): void {
    const { setup = [] } = this.scenario
    for (const object of setup) this.sendRequest(made(object, this.cluster))
    if (setup.length > 0) this.observer.runTo(this.cluster.now + 100)
  }
  private sendRequest(event: ApiRequest): void {
    this.cluster.system.operate({ op: 'call', to: 'kube-apiserver/cp-1', from: CLIENT_ADDRESS, event })
  }
}

function made(object: ApiObject, { reader: { profile } }: Cluster): ApiRequest {
  const { name: resource } = findResourceByKind(profile, object.apiVersion, object.kind) ?? { name: '' }
  return buildCreateRequest(ADMIN_USER, { resource, namespace: NAMESPACE, name: object.metadata.name }, object)
}

interface ScenarioAction {
  readonly at: number
  readonly act: (cluster: Cluster) => readonly ApiRequest[]
}
function listActions({ pods, timeline }: KubeletScenario): readonly ScenarioAction[] {
  const creations = pods.map(({ at, manifest }): ScenarioAction => {
    if ('note' in manifest) return { at, act: (cluster) => editStaticPod(cluster, manifest, {}) }
    const { name } = manifest.metadata
    return {
      at,
      act: () => [buildCreateRequest(ADMIN_USER, { resource: 'pods', namespace: NAMESPACE, name }, manifest)],
    }
  })
  const first = pods[0]?.manifest.metadata.name ?? ''
  const actions = timeline
    .filter(({ ev }) => ev === 'action')
    .map(
      (entry): ScenarioAction => ({
        at: entry.t,
        act: (cluster) =>
          MANIFEST_VERBS.includes(entry.verb)
            ? editStaticPod(cluster, pods[0]?.manifest as ApiObject, entry)
            : buildActionRequests(entry, entry.pod ?? first, cluster),
      }),
    )
  return [...creations, ...actions].toSorted((a, b) => a.at - b.at)
}

const MANIFEST_VERBS: readonly unknown[] = ['manifest-changed', 'manifest-removed']

/** A change is recorded as the new environment, such as `{ 'env A': '2' }`. */
function editStaticPod({ staticPods }: Cluster, manifest: ApiObject, { verb, arg }: Partial<KubeletTimelineEntry>): [] {
  const { apiVersion, kind, metadata, spec } = manifest as Pod
  const name = metadata.name.replace(/-node-1$/, '')
  const env = Object.entries(arg ?? {}).map(([key, value]) => ({ name: key.replace('env ', ''), value: String(value) }))
  const containers = spec.containers.map((container) => (arg === undefined ? container : { ...container, env }))
  if (verb === 'manifest-removed') staticPods.remove('node-1', name, { namespace: NAMESPACE })
  else
    staticPods.write('node-1', {
      apiVersion,
      kind,
      metadata: { name, namespace: NAMESPACE },
      spec: { ...spec, containers },
    })
  return []
}

/** The actions that `buildActionRequests` replays, and `logs`, which changes nothing. */
const SUPPORTED_VERBS: readonly unknown[] = [
  'delete',
  'status',
  'create',
  'ephemeral',
  'patch',
  'merge',
  'evict',
  'logs',
  'kubelet-stop',
  'kubelet-start',
  'delete-mirror-pod',
  ...MANIFEST_VERBS,
  // The kubelet skips an invalid file.
  'manifest-invalid-file-added',
]

/** Lists what a scenario contains that the replay would otherwise skip. */
export function findUnsupportedScenarioFeatures({ timeline }: KubeletScenario): readonly string[] {
  const unsupported = timeline.flatMap(({ ev, verb }) => {
    return ev === 'action' && !SUPPORTED_VERBS.includes(verb) ? [`action ${verb}`] : []
  })
  return [...new Set(unsupported)]
}

function buildActionRequests(
  { verb, arg = {} }: KubeletTimelineEntry,
  name: string,
  cluster: Cluster,
): readonly ApiRequest[] {
  const target = { resource: 'pods', namespace: NAMESPACE, name }
  const at = formatRfc3339(cluster.system.clock('cp-1'))
  if (verb === 'kubelet-stop') cluster.faults.stop('kubelet/node-1')
  if (verb === 'kubelet-start') cluster.faults.start('kubelet/node-1')
  if (verb === 'merge' && Array.isArray(arg))
    return [buildPatchRequest(ADMIN_USER, { resource: arg[0], namespace: NAMESPACE, name: arg[1] }, 'merge', arg[2])]
  if (verb === 'delete' || verb === 'delete-mirror-pod') {
    const { grace } = arg
    return [
      buildDeleteRequest(ADMIN_USER, target, typeof grace === 'number' ? { gracePeriodSeconds: grace } : undefined),
    ]
  }
  if (verb === 'status') {
    const body = JSON.parse(JSON.stringify(arg).replaceAll('"lastTransitionTime":null', `"lastTransitionTime":"${at}"`))
    return [buildPatchRequest(ADMIN_USER, { ...target, subresource: 'status' }, 'strategic', body)]
  }
  if (verb === 'create') return [made(arg as ApiObject, cluster)]
  if (verb === 'ephemeral')
    return [buildPatchRequest(ADMIN_USER, { ...target, subresource: 'ephemeralcontainers' }, 'strategic', arg)]
  if (verb === 'patch' || verb === 'merge')
    return [buildPatchRequest(ADMIN_USER, target, verb === 'merge' ? 'merge' : 'strategic', arg)]
  if (verb !== 'evict') return []
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace: NAMESPACE } }
  return [buildCreateRequest(ADMIN_USER, { ...target, subresource: 'eviction' }, eviction)]
}

class PodObserver {
  private readonly cluster: Cluster
  private readonly startedAt: number
  private revision: number
  private readonly sequences: Record<string, [number, string][]> = {}
  private readonly events: string[] = []

  constructor(cluster: Cluster, startedAt: number) {
    this.cluster = cluster
    this.startedAt = startedAt
    this.revision = cluster.revision
  }
  /** Copies this observer and its observations for a fork of the cluster. */
  cloneFor(cluster: Cluster): PodObserver {
    const copy = new PodObserver(cluster, this.startedAt)
    copy.revision = this.revision
    for (const [name, list] of Object.entries(this.sequences)) copy.sequences[name] = [...list]
    copy.events.push(...this.events)
    return copy
  }
  get observations(): KubeletObservations {
    return { sequences: this.sequences, events: this.events }
  }

  runTo(end: number): void {
    const { cluster } = this
    const { system } = cluster
    while (cluster.now < end) {
      if ((system.due ?? Number.POSITIVE_INFINITY) <= end) system.step()
      else system.sleep(end)
      if (cluster.revision !== this.revision) this.processNewRevisions()
    }
  }
  private processNewRevisions(): void {
    const store = findLatestEtcdStore(this.cluster.system, ['etcd/cp-1'])
    const from = this.revision + 1
    this.revision = store?.revision ?? 0
    store?.changes.range(from, ({ changes }) => {
      for (const change of changes) this.processChange(change)
      return true
    })
  }
  private processChange({ kv, prev }: MvccKeyChange): void {
    const object = (isLiveKeyVersion(kv) ? kv.value : prev?.value) as ApiObject
    if (kv.key.startsWith(`/registry/events/${NAMESPACE}/`)) {
      if (kv.version === 1) this.recordEvent(object as Event)
    } else if (object.kind === 'Node' && object.metadata.name === 'node-1') {
      const summary = formatNodeSummary(object as Node)
      const list = (this.sequences[NODE_SEQUENCE] ??= [])
      if (summary !== formatNodeSummary(prev?.value as Node))
        list.push([(this.cluster.now - this.startedAt) / 1_000, summary])
    } else if (object.kind === 'Event' && (object as Event).source?.component === 'kubelet') {
      if (kv.version === 1) this.recordEvent(object as Event)
    } else if (kv.key.startsWith(`/registry/pods/${NAMESPACE}/`)) {
      const t = (this.cluster.now - this.startedAt) / 1_000
      const list = (this.sequences[object.metadata.name] ??= [])
      list.push([t, formatPodSummary(object as Pod as unknown as PodLike)])
    }
  }
  private recordEvent({ type, reason, message }: Event): void {
    this.events.push(`${type} ${reason}: ${message ?? ''}`)
  }
}
