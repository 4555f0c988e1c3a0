/**
 * Replays a recorded scenario against etcd, an API server, the scheduler, the controllers and four kwok nodes with
 * scripted kubelets. Collects every version of the scenario's objects, as a watch would.
 */

import { buildCreateRequest } from '#client/requests'
import type { MvccKeyChange } from '#machines/control-plane/etcd/mvcc/store'
import { isLiveKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { ApiObject, Event, Node, Pod, VolumeAttachment } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { findLatestEtcdStore } from '#runtime/cluster-state/queries/objects'
import { inferClusterOptions, inferKwokNodes, planUnrelatedFailingPod } from './environment.ts'
import { RecordedKubeletTimes, resetsStartTimeOnExit } from './kubelet-timing.ts'
import { TracePlaceholderResolver } from './placeholder-resolver.ts'
import { POD_METRICS_RESOURCE } from './pod-metrics.ts'
import { diffStepResponse } from './responses.ts'
import { ADMIN_USER, ScriptedKubelets } from './scripted-kubelets.ts'
import type { ReplayParameters } from './search.ts'
import { buildKwokNode } from './statuses.ts'
import { buildStepRequest } from './steps.ts'
import type { ControllerTrace, EmittedEvent, JsonObject, ObjectVersion, ScenarioTimeline, TraceStep } from './trace.ts'

const CLIENT_ADDRESS = 'kwok/outside'
/** Categories recorded with `--kube-api-qps` and `--kube-api-burst` of 500; the others had the defaults. */
const HIGH_QPS_CATEGORIES: ReadonlySet<string> = new Set(
  'daemonset deployment disruption endpoints garbage-collector hpa job namespace replicaset replicationcontroller resourcequota scheduling serviceaccount statefulset'.split(
    ' ',
  ),
)
/** The upper bound on the lag of the recorder's kubelets. */
const MAX_KUBELET_LAG_MS = 1_500
const RESPONSE_TIMEOUT_MS = 1_000
const DEFAULT_RATE_LIMITS = {
  controllerRate: { perSecond: 20, burst: 30 },
  schedulerRate: { perSecond: 50, burst: 100 },
}
const HIGH_RATE_LIMIT = { perSecond: 500, burst: 500 }
const RATE_LIMITS = {
  slow: DEFAULT_RATE_LIMITS,
  fast: { controllerRate: HIGH_RATE_LIMIT, schedulerRate: HIGH_RATE_LIMIT },
}
const bootedClusters = new Map<string, Cluster>()

/** Returns a fork of a cluster whose kwok nodes are ready. Each configuration is booted only once. */
function forkBootedCluster(trace: ControllerTrace, { seed, loopback }: ReplayParameters): Cluster {
  const rate = HIGH_QPS_CATEGORIES.has(trace.category) ? 'fast' : 'slow'
  const flags = inferClusterOptions(trace)
  const key = JSON.stringify([rate, seed, loopback, flags, inferKwokNodes(trace)])
  const cached = bootedClusters.get(key)
  if (cached !== undefined) return cached.fork()
  const latency = { base: loopback.baseMs, jitter: loopback.jitterMs }
  const cluster = createCluster({
    nodes: 0,
    ready: false,
    localVolumes: false,
    csi: false,
    ...RATE_LIMITS[rate],
    seed,
    latencies: { loopback: latency, lan: latency },
    ...flags,
  })
  cluster.system.bindExternal(CLIENT_ADDRESS, () => {})
  cluster.run('30s')
  for (const i of inferKwokNodes(trace)) {
    const node = buildKwokNode(i, cluster.system.clock('cp-1'))
    const event = buildCreateRequest(ADMIN_USER, { resource: 'nodes', name: node.metadata.name }, node)
    cluster.system.operate({ op: 'call', to: 'kube-apiserver/cp-1', from: CLIENT_ADDRESS, event })
  }
  cluster.run('15s')
  bootedClusters.set(key, cluster)
  return cluster.fork()
}

export class ControllerTraceReplay {
  private readonly cluster: Cluster
  private readonly trace: ControllerTrace
  private readonly kubelets: ScriptedKubelets
  private readonly resources: ReadonlyMap<string, { readonly name: string; readonly namespaced: boolean }>
  /** The namespaces that contain the scenario's objects. */
  private readonly namespaces: ReadonlySet<string>
  private startedAt = Number.NaN
  private readonly histories = new Map<string, ObjectVersion[]>()
  /** The objects that existed when the scenario started, by UID. */
  private initialVersions: ReadonlyMap<string, ObjectVersion> = new Map()
  private readonly events: EmittedEvent[] = []
  private readonly pods: Pod[] = []
  private readonly resolver: TracePlaceholderResolver
  private readonly scriptedNodes: ReadonlySet<string>
  private readonly nodesWithoutKubelet: ReadonlySet<string>
  private readonly pendingSteps = new Map<number, TraceStep>()
  private revision: number
  /** Messages for the steps whose response differed from the recording. */
  readonly stepMismatches: string[] = []

  constructor(trace: ControllerTrace, run: ReplayParameters) {
    this.trace = trace
    this.cluster = forkBootedCluster(trace, run)
    const { system } = this.cluster
    const { profile } = this.cluster.reader
    this.resources = new Map(profile.resources.toReversed().map((resourceInfo) => [resourceInfo.kind, resourceInfo]))
    const otherNamespaces = trace.objects.flatMap(({ namespace }) => namespace ?? [])
    this.namespaces = new Set([trace.namespace, ...otherNamespaces])
    this.resolver = new TracePlaceholderResolver(trace, this.histories, this.pods, this.namespaces, () =>
      system.clock('cp-1'),
    )
    this.scriptedNodes = new Set(
      trace.steps.filter(({ op, kind }) => op === 'create' && kind === 'Node').map(({ name }) => name),
    )
    // A node that is created without a status has no kubelet.
    this.nodesWithoutKubelet = new Set(
      trace.steps
        .filter(({ kind, object }) => kind === 'Node' && object !== undefined && !('status' in object))
        .map(({ name }) => name),
    )
    const { cluster } = this
    const kubeletTimes = new RecordedKubeletTimes(trace)
    const getStartedAt = (): number => this.startedAt
    this.kubelets = new ScriptedKubelets({
      resetsStartTimeOnExit: resetsStartTimeOnExit(trace),
      getLagMs: (pod, transition) => {
        const at = kubeletTimes.next(pod, transition)
        return at === undefined
          ? 0
          : Math.min(Math.max(0, getStartedAt() + at * 1_000 - cluster.now), MAX_KUBELET_LAG_MS)
      },
      get now() {
        return cluster.now
      },
      get clock() {
        return system.clock('cp-1')
      },
      sendRequest: (request) => this.sendRequest(request),
    })
    system.bindExternal(CLIENT_ADDRESS, (item) => this.handleResponse(item as never))
    for (const i of inferKwokNodes(trace)) this.kubelets.nodeAdded(`kwok-${i}`, false)
    this.revision = cluster.revision
    this.prepare(run.phaseMs)
    this.startedAt = cluster.now
  }

  /** Creates the namespace, waits for its default objects, and advances to `phaseMs` after a whole second. */
  private prepare(phaseMs: number): void {
    const { namespace } = this.trace
    const body = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }
    this.sendRequest(buildCreateRequest(ADMIN_USER, { resource: 'namespaces', name: namespace }, body))
    this.runTo(this.cluster.now + 3_000 + this.computeClockAlignmentMs(this.cluster.now + 3_000) + phaseMs)
    this.initialVersions = new Map(
      [...this.histories].map(([uid, history]) => [
        uid,
        { ...(history.at(-1) as ObjectVersion), n: -1, t: 0, type: 'ADDED' },
      ]),
    )
    this.histories.clear()
    this.events.length = 0
  }

  /** Returns the wait that makes a CronJob scenario start at the recorded second of the minute. */
  private computeClockAlignmentMs(at: number): number {
    const { clock, objects } = this.trace
    if (clock === undefined || !objects.some(({ kind }) => kind === 'CronJob')) return 0
    const second = Math.floor((this.cluster.options.epoch + at) / 1_000)
    return ((((clock.secondOfMinute - second) % 60) + 60) % 60) * 1_000
  }

  run(): ScenarioTimeline {
    const { steps, duration } = this.trace
    const unrelatedFailure = planUnrelatedFailingPod(this.trace)
    for (const step of steps) {
      this.runTo(this.startedAt + step.t * 1_000)
      this.executeStep(step)
      // The recorder waited for each response.
      const deadline = this.cluster.now + RESPONSE_TIMEOUT_MS
      while (this.pendingSteps.size > 0 && this.cluster.now < deadline) this.runTo(this.cluster.now + 0.5)
    }
    if (unrelatedFailure !== undefined) {
      this.runTo(this.startedAt + unrelatedFailure.t * 1_000)
      const { name, namespace } = unrelatedFailure.pod.metadata
      this.sendRequest(buildCreateRequest(ADMIN_USER, { resource: 'pods', namespace, name }, unrelatedFailure.pod))
    }
    this.runTo(this.startedAt + duration * 1_000)
    return { histories: [...this.histories.values()], events: this.events }
  }
  /** Wall-clock time at the start of the scenario, in ms. */
  get epoch(): number {
    return this.cluster.options.epoch + this.startedAt
  }

  private runTo(end: number): void {
    const { cluster, kubelets } = this
    const { system } = cluster
    while (cluster.now < end) {
      const until = Math.min(end, kubelets.nextTaskAt)
      if ((system.due ?? Number.POSITIVE_INFINITY) <= until) system.step()
      else system.sleep(until)
      if (cluster.revision !== this.revision) this.processNewRevisions()
      kubelets.run()
    }
  }

  private sendRequest(event: ApiRequest): number {
    return this.cluster.system.operate({ op: 'call', to: 'kube-apiserver/cp-1', from: CLIENT_ADDRESS, event })
  }

  /** Processes all etcd writes since the previous call. */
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
    if (!kv.key.startsWith('/registry/') || kv.key.startsWith('/registry/leases/')) return
    const object = (isLiveKeyVersion(kv) ? kv.value : prev?.value) as ApiObject | undefined
    if (typeof object !== 'object' || object?.metadata === undefined) return
    const type = !isLiveKeyVersion(kv)
      ? 'DELETED'
      : prev === undefined || !isLiveKeyVersion(prev)
        ? 'ADDED'
        : 'MODIFIED'
    if (kv.key.startsWith('/registry/events/'))
      return type === 'DELETED' ? undefined : this.recordEvent(object as Event)
    this.notifyKubelets(object, type)
    if (!this.belongsToScenario(object) || object.kind === POD_METRICS_RESOURCE.kind) return
    const version: ObjectVersion = {
      n: kv.modRevision,
      t: this.elapsedSeconds,
      type,
      object: object as unknown as JsonObject,
    }
    const uid = object.metadata.uid ?? kv.key
    const history = this.histories.get(uid)
    const initialVersion = this.initialVersions.get(uid)
    if (history !== undefined) history.push(version)
    else this.histories.set(uid, initialVersion === undefined ? [version] : [initialVersion, version])
  }
  private get elapsedSeconds(): number {
    return (this.cluster.now - this.startedAt) / 1_000
  }

  private belongsToScenario(object: ApiObject): boolean {
    const { kind, metadata } = object
    const { namespace } = metadata
    // The recorder did not watch CSIDrivers. The name of a VolumeAttachment is a hash, so its node identifies it.
    if (kind === 'CSIDriver') return false
    const name = kind === 'VolumeAttachment' ? (object as VolumeAttachment).spec.nodeName : metadata.name
    if (namespace !== undefined) return this.namespaces.has(namespace)
    return name.startsWith(this.trace.name) && !(kind === 'Namespace' && name === this.trace.namespace)
  }

  private notifyKubelets(object: ApiObject, type: ObjectVersion['type']): void {
    if (object.kind === 'Node') {
      if (type === 'DELETED') this.kubelets.nodeDeleted(object.metadata.name)
      else if (type === 'ADDED' && !this.nodesWithoutKubelet.has(object.metadata.name))
        this.kubelets.nodeAdded((object as Node).metadata.name, this.scriptedNodes.has(object.metadata.name))
    }
    if (object.kind !== 'Pod') return
    const pod = object as Pod
    if (type === 'ADDED') this.pods.push(pod)
    if (type === 'DELETED') this.kubelets.podDeleted(pod)
    else this.kubelets.syncPod(pod)
  }

  private recordEvent(event: Event): void {
    const { type = '', reason = '', message = '', source, reportingComponent, involvedObject } = event
    const { kind, name = '', namespace } = involvedObject
    if (namespace === undefined ? !name.startsWith(this.trace.name) : !this.namespaces.has(namespace)) return
    const component = source?.component ?? reportingComponent ?? ''
    this.events.push({ t: this.elapsedSeconds, type, reason, message, component, object: `${kind}/${name}` })
  }

  private executeStep(step: TraceStep): void {
    if (step.op === 'podMetrics') return this.kubelets.reportCpuUsage(step.app ?? '', step.cpuPerPod ?? '')
    const request = this.buildRequest(step)
    if (request !== undefined) {
      this.pendingSteps.set(this.sendRequest(request), step)
      return
    }
    const pod = this.findPod(this.resolver.resolveName(step.name))
    if (step.op === 'podRunning' && pod !== undefined) this.kubelets.markRunning(pod, step.ready !== false)
    else if (step.op === 'podExit' && pod !== undefined) this.kubelets.markExited(pod, step.exitCode ?? 0)
    else if (step.op === 'nodeReady') this.kubelets.setNodeReady(step.name, step.status === 'True')
    else if (step.op === 'kubeletStop') this.kubelets.stop(step.name)
    else if (step.op === 'kubeletStart') this.kubelets.start(step.name)
    else this.stepMismatches.push(`step at ${step.t} s: ${step.op} ${step.kind}/${step.name} cannot be executed`)
  }

  private buildRequest(step: TraceStep): ApiRequest | undefined {
    const resourceInfo =
      this.resources.get(step.kind) ?? this.cluster.reader.profile.resources.find(({ kind }) => kind === step.kind)
    if (resourceInfo === undefined) return undefined
    const namespace = resourceInfo.namespaced ? (step.namespace ?? this.trace.namespace) : undefined
    const target = { resource: resourceInfo.name, namespace, name: this.resolver.resolveName(step.name) }
    const body =
      step.op === 'patch'
        ? this.resolver.resolveBody(step.patch, undefined)
        : step.object && this.resolver.resolveBody(step.object, namespace)
    return buildStepRequest(step, target, body)
  }

  private findPod(name: string): Pod | undefined {
    return this.pods.find(({ metadata }) => metadata.name === name && this.namespaces.has(metadata.namespace ?? ''))
  }

  private handleResponse({ number, event }: { number: number; event?: ApiResponse }): void {
    const step = this.pendingSteps.get(number)
    this.pendingSteps.delete(number)
    if (step?.code === undefined || event?.type !== 'api.response') return
    const stepLabel = `step at ${step.t} s: ${step.op} ${step.kind}/${step.name}`
    if (event.code !== step.code)
      this.stepMismatches.push(`${stepLabel}: ${event.code} ${event.status?.message ?? ''} is not ${step.code}`)
    else if (
      step.reply?.message !== undefined &&
      stripGeneratedNames(step.reply.message) !== stripGeneratedNames(event.status?.message ?? '')
    )
      this.stepMismatches.push(`${stepLabel}: "${event.status?.message}" is not "${step.reply.message}"`)
    else this.stepMismatches.push(...diffStepResponse(step, event, this.epoch).map((text) => `${stepLabel}: ${text}`))
  }
}
/** Removes placeholders and generated name suffixes from an error message. Other names are compared literally. */
const stripGeneratedNames = (text: string): string =>
  text.replace(/<[a-z]+:?\d*>/g, '').replace(/-[bcdfghjklmnpqrstvwxz2456789]{5}\b/g, '-')
