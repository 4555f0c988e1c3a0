/** Generates scenarios in which a fault has an effect beside an unrelated fault, and judges the cause that `why` names. */

import { deriveRandom } from '#actor-model/contract'
import type { Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { isReady } from '#runtime/cluster-state/queries/views'
import { describeFault, type Fault } from '#runtime/faults/kinds'
import { listChanges } from '#runtime/inspection/changes/changes'
import { explainObject } from '#runtime/inspection/explanations/explain'
import { formatCauses } from '#runtime/inspection/explanations/format'
import { TraceRecorder } from '#runtime/inspection/recording/recorder'
import { ClusterTrace } from '#runtime/inspection/trace/trace'
import { web } from './questions.ts'

/** Something that faults can bring about. The workload runs on node-1, and node-3 has no part in it. */
interface Effect {
  readonly name: string
  readonly controlPlanes: 1 | 3
  /** Each of these faults suffices. */
  readonly listCauses: (cluster: Cluster) => readonly Fault[]
  /** What the user does once the faults have begun. */
  readonly act?: (cluster: Cluster) => unknown
  readonly durationMs: number
  /** Harmless faults that come close to the effect. Three of four cases use one. */
  readonly decoys?: readonly Fault[]
  /** Both functions also get the cluster as it was before the faults. */
  readonly getTarget: (initial: Cluster) => string
  readonly hasOccurred: (cluster: Cluster, initial: Cluster) => boolean
}

const WORKLOAD = `${web({
  pod: `nodeSelector: { kubernetes.io/hostname: node-1 },
      tolerations: [{ operator: Exists, effect: NoExecute, tolerationSeconds: 5 }],`,
})}
{ apiVersion: v1, kind: Service, metadata: { name: web }, spec: { selector: { app: web }, ports: [{ port: 80 }] } }`
const NEW_POD = `{ apiVersion: v1, kind: Pod, metadata: { name: new },
  spec: { nodeSelector: { kubernetes.io/hostname: node-1 }, containers: [{ name: c, image: 'nginx:1' }] } }`

const getHolder = (cluster: Cluster, lease: string): string =>
  cluster.get('leases', lease, { namespace: 'kube-system' })?.spec?.holderIdentity ?? ''
const getLeaderHost = (cluster: Cluster, lease: string): string => getHolder(cluster, lease).split('_')[0] as string
const getFirstPodName = (cluster: Cluster): string =>
  cluster.get('pods', { namespace: 'default' })[0]?.metadata.name as string
const halt = (process: string): Fault[] => [
  { kind: 'stop', process },
  { kind: 'pause', process },
]

const listNodeFaults = (): Fault[] => [
  ...halt('kubelet/node-1'),
  { kind: 'power', host: 'node-1' },
  { kind: 'partition', from: 'node-1', to: '*' },
  { kind: 'partition', from: 'node-1', to: 'cp-1', oneWay: true },
  { kind: 'delay', from: 'node-1', to: 'cp-1', latency: '2m' },
  { kind: 'fail-request', user: 'system:node:node-1' },
  { kind: 'shutdown', host: 'node-1' },
]

function listLeaderFaults(cluster: Cluster, program: string): Fault[] {
  const host = getLeaderHost(cluster, program)
  return [
    ...halt(`${program}/${host}`),
    ...halt(`kube-apiserver/${host}`),
    { kind: 'crash', process: `${program}/${host}` },
    { kind: 'power', host },
    { kind: 'partition', from: host, to: '*' },
  ]
}

const SMALL_DISK_USE: Fault = { kind: 'consume-disk', host: 'node-1', quantity: '1Mi' }

const EFFECTS: readonly Effect[] = [
  {
    name: 'a pending pod',
    controlPlanes: 1,
    listCauses: () => [
      ...halt('kube-scheduler/cp-1'),
      ...halt('kubelet/node-1'),
      { kind: 'power', host: 'node-1' },
      { kind: 'fail-request', resource: 'pods', subresource: 'binding' },
      { kind: 'hold-watch', resource: 'pods', user: 'system:kube-scheduler' },
    ],
    act: (cluster) => cluster.apply(NEW_POD),
    durationMs: 10_000,
    getTarget: () => 'pod/new',
    hasOccurred: (cluster) => cluster.get('pods', 'new', { namespace: 'default' })?.status?.phase === 'Pending',
  },
  {
    name: 'a delayed rollout',
    controlPlanes: 1,
    listCauses: () => [
      ...halt('kube-controller-manager/cp-1'),
      ...halt('kube-scheduler/cp-1'),
      ...halt('kubelet/node-1'),
      { kind: 'fail-request', verb: 'create', resource: 'replicasets' },
      { kind: 'fail-request', verb: 'create', resource: 'pods', namespace: 'default' },
    ],
    act: (cluster) => cluster.kubectl.setImage('deployment/web', { web: 'nginx:2' }),
    durationMs: 15_000,
    getTarget: () => 'deployment/web',
    hasOccurred: (cluster) =>
      !cluster
        .get('pods', { namespace: 'default' })
        .some((pod) => pod.spec.containers[0]?.image === 'nginx:2' && isReady(pod)),
  },
  {
    name: 'a node that is not ready',
    controlPlanes: 1,
    listCauses: listNodeFaults,
    durationMs: 60_000,
    getTarget: () => 'node/node-1',
    hasOccurred: (cluster) => !cluster.get('nodes').some((node) => node.metadata.name === 'node-1' && isReady(node)),
  },
  {
    name: 'an eviction',
    controlPlanes: 1,
    listCauses: () => listNodeFaults().filter(({ kind }) => kind !== 'shutdown'),
    durationMs: 85_000,
    getTarget: (initial) => `pod/${getFirstPodName(initial)}`,
    hasOccurred: (cluster, initial) =>
      cluster.get('pods', getFirstPodName(initial), { namespace: 'default' })?.metadata.deletionTimestamp !== undefined,
  },
  {
    name: 'lost endpoints',
    controlPlanes: 1,
    listCauses: () => [
      ...listNodeFaults(),
      // Without a start, `inject` would reject this as a second cause after the node has lost power.
      { kind: 'consume-memory', host: 'node-1', quantity: '500Gi', start: { after: 0 } },
    ],
    durationMs: 60_000,
    getTarget: () => 'service/web',
    hasOccurred: (cluster) => !cluster.get('pods', { namespace: 'default' }).some(isReady),
  },
  {
    name: 'a new leader',
    controlPlanes: 3,
    listCauses: (cluster) => listLeaderFaults(cluster, 'kube-controller-manager'),
    durationMs: 30_000,
    getTarget: () => 'kube-system/lease/kube-controller-manager',
    hasOccurred: (cluster, initial) =>
      getHolder(cluster, 'kube-controller-manager') !== getHolder(initial, 'kube-controller-manager'),
  },
  {
    name: 'a pod that waited for a new scheduler',
    controlPlanes: 3,
    listCauses: (cluster) => halt(`kube-scheduler/${getLeaderHost(cluster, 'kube-scheduler')}`),
    act: (cluster) => cluster.apply(NEW_POD),
    durationMs: 25_000,
    getTarget: () => 'pod/new',
    hasOccurred: (cluster, initial) => getHolder(cluster, 'kube-scheduler') !== getHolder(initial, 'kube-scheduler'),
  },
  {
    name: 'a runtime that is down',
    controlPlanes: 1,
    listCauses: () => [{ kind: 'stop', process: 'containerd/node-1' }],
    decoys: [SMALL_DISK_USE, { kind: 'consume-disk', host: 'node-1', quantity: '500Ti' }],
    durationMs: 55_000,
    getTarget: () => 'node/node-1',
    hasOccurred: (cluster) => !cluster.get('nodes').some((node) => node.metadata.name === 'node-1' && isReady(node)),
  },
  {
    name: 'an eviction under pressure',
    controlPlanes: 1,
    listCauses: () => [{ kind: 'consume-memory', host: 'node-1', quantity: '500Gi' }],
    decoys: [SMALL_DISK_USE],
    durationMs: 20_000,
    getTarget: (initial) => `pod/${getFirstPodName(initial)}`,
    hasOccurred: (cluster, initial) =>
      !isReady(cluster.get('pods', getFirstPodName(initial), { namespace: 'default' }) as Pod),
  },
  {
    name: 'a rollout that fails after a delay',
    controlPlanes: 1,
    listCauses: () => [{ kind: 'fail-request', resource: 'pods', subresource: 'binding' }],
    decoys: [
      { kind: 'stop', process: 'kube-controller-manager/cp-1', duration: '5s' },
      { kind: 'pause', process: 'kube-controller-manager/cp-1', duration: '5s' },
      { kind: 'fail-request', verb: 'create', resource: 'pods', times: 2 },
      { kind: 'fail-request', verb: 'create', resource: 'replicasets', times: 1 },
      { kind: 'hold-watch', resource: 'replicasets', duration: '8s' },
    ],
    act: (cluster) => cluster.kubectl.setImage('deployment/web', { web: 'nginx:2' }),
    durationMs: 70_000,
    getTarget: () => 'deployment/web',
    hasOccurred: (cluster) =>
      cluster.get('pods', { namespace: 'default' }).some(({ spec }) => spec.nodeName === undefined),
  },
]

/** None of these has any of the effects, although some touch the same host, link or kind of request. */
const UNRELATED_FAULTS: readonly Fault[] = [
  ...halt('kubelet/node-3'),
  ...halt('kube-proxy/node-1'),
  { kind: 'crash', process: 'kube-proxy/node-1' },
  { kind: 'crash', process: 'kube-proxy/node-3' },
  { kind: 'crash', process: 'kubelet/node-3' },
  { kind: 'restart', process: 'containerd/node-3' },
  { kind: 'power', host: 'node-3' },
  { kind: 'shutdown', host: 'node-3' },
  { kind: 'partition', from: 'node-3', to: '*' },
  { kind: 'partition', from: 'node-1', to: 'node-2' },
  { kind: 'reset', from: 'node-3', to: 'cp-1' },
  { kind: 'reset', from: 'node-1', to: 'cp-1' },
  { kind: 'delay', from: 'cp-1', to: 'node-1', latency: 20 },
  { kind: 'skew', host: 'node-1', offset: '2s' },
  { kind: 'slow-disk', host: 'cp-1', latency: 5 },
  { kind: 'fill-disk', host: 'node-3' },
  { kind: 'consume-memory', host: 'node-3', quantity: '500Gi' },
  { kind: 'fail-request', resource: 'events' },
  { kind: 'fail-request', user: 'system:node:node-3' },
  { kind: 'fail-request', resource: 'leases', verb: 'update', times: 1 },
  { kind: 'hold-watch', resource: 'configmaps' },
]

const booted = new Map<string, Cluster>()

function getInitialCluster(controlPlanes: 1 | 3, seed: number): Cluster {
  const key = `${controlPlanes} ${seed}`
  if (!booted.has(key)) {
    const cluster = createCluster({ nodes: 3, controlPlanes, seed })
    cluster.apply(WORKLOAD)
    cluster.waitForReady()
    booted.set(key, cluster)
  }
  return booted.get(key) as Cluster
}

interface TimedFault {
  readonly fault: Fault
  /** Milliseconds since the start of the scenario. */
  readonly atMs: number
}

const CAUSE_AT_MS = 2_000
const ACTION_AT_MS = 4_000

function runScript(
  cluster: Cluster,
  effect: Effect,
  faults: readonly TimedFault[],
  inject: (timed: TimedFault) => void,
): void {
  const startMs = cluster.now
  const script = [
    ...faults.map((timed) => ({ atMs: timed.atMs, act: () => inject(timed) })),
    { atMs: ACTION_AT_MS, act: () => effect.act?.(cluster) },
    { atMs: ACTION_AT_MS + effect.durationMs, act: () => undefined },
  ]
  for (const { atMs, act } of script.sort((a, b) => a.atMs - b.atMs)) {
    cluster.run(Math.max(0, startMs + atMs - cluster.now))
    act()
  }
}

/** Runs a scenario on a fork of `initial`. Returns whether the effect occurs, and the fault behind each recorded step. */
function play(effect: Effect, initial: Cluster, faults: readonly TimedFault[], { isRecorded = false } = {}) {
  const cluster = initial.fork()
  const recorder = isRecorded ? new TraceRecorder(cluster, { payloads: false }) : undefined
  const faultsByStep = new Map<number, TimedFault>()
  const inject = (timed: TimedFault): void => {
    const firstStep = recorder?.stepCount ?? 0
    cluster.faults.inject(timed.fault)
    for (let step = firstStep; step < (recorder?.stepCount ?? 0); step++) faultsByStep.set(step, timed)
  }
  runScript(cluster, effect, faults, inject)
  recorder?.stop()
  return { hasOccurred: effect.hasOccurred(cluster, initial), recorder, faultsByStep }
}

/** Returns undefined if the effect does not occur, and otherwise the explanation with the faults that it names. */
function runAndAsk(effect: Effect, initial: Cluster, faults: readonly TimedFault[]) {
  const { hasOccurred, recorder, faultsByStep } = play(effect, initial, faults, { isRecorded: true })
  if (!hasOccurred || recorder === undefined) return undefined
  const trace = new ClusterTrace().append(recorder.takeChunk())
  const explanation = explainObject(trace, effect.getTarget(initial))
  const changes = explanation.lines.flatMap(({ change = -1 }) => listChanges(trace)[change] ?? [])
  const named = faults.filter((timed) => changes.some(({ step }) => faultsByStep.get(step) === timed))
  return { named, text: formatCauses(explanation) }
}

export interface CauseVerdict {
  /** Whether the same faults are named with and without the unrelated one. */
  readonly isStable: boolean
  /** Whether the effect is gone without the named faults, or a second cause is then named. Undefined if none is named. */
  readonly isNecessary: boolean | undefined
  readonly report: string
}

/** Every fifth case has a second cause, which suffices too. */
function generateCase(number: number) {
  const pick = <T>(name: string, options: readonly T[]): T =>
    options[deriveRandom(number, name, 0) % options.length] as T
  const effect = EFFECTS[number % EFFECTS.length] as Effect
  const initial = getInitialCluster(effect.controlPlanes, pick('seed', [1, 2]))
  const candidates = effect.listCauses(initial)
  const causes = [{ fault: pick('cause', candidates), atMs: CAUSE_AT_MS }]
  if (number % 5 === 0) causes.push({ fault: pick('second cause', candidates), atMs: CAUSE_AT_MS + 1_000 })
  const atMs = pick('time', [0, CAUSE_AT_MS, ACTION_AT_MS, 9_000, effect.durationMs - 1_000])
  const decoy = effect.decoys && pick('is decoy', [true, true, true, false]) ? pick('decoy', effect.decoys) : undefined
  const faults = [...causes, decoy ? { fault: decoy, atMs: 0 } : { fault: pick('unrelated', UNRELATED_FAULTS), atMs }]
  const title = `${effect.name}, with ${faults.map((each) => `${describeFault(each.fault)} at ${each.atMs} ms`).join('; ')}`
  return { effect, initial, causes, faults, title }
}

/** Returns the case with a number as a function that plays it on a fork of `initial`. */
export function generateStory(number: number) {
  const { effect, initial, faults, title } = generateCase(number)
  const story = (cluster: Cluster): void =>
    runScript(cluster, effect, faults, ({ fault }) => cluster.faults.inject(fault))
  return { initial, story, title }
}

/**
 * Runs the case with a number.
 *
 * @throws When the generated cause does not have its effect.
 */
export function checkGeneratedCase(number: number): CauseVerdict {
  const { effect, initial, causes, faults, title } = generateCase(number)
  const alone = runAndAsk(effect, initial, causes)
  const mixed = runAndAsk(effect, initial, faults)
  if (alone === undefined || mixed === undefined) throw new Error(`case ${number} did not lead to ${title}`)
  const isStable = alone.named.length === mixed.named.length && alone.named.every((each) => mixed.named.includes(each))
  const report = `${title}\n${mixed.text}${isStable ? '' : `\nWithout the last fault: ${alone.text}`}`
  if (mixed.named.length === 0) return { isStable, isNecessary: undefined, report }

  const remaining = faults.filter((each) => !mixed.named.includes(each))
  const rerun = play(effect, initial, remaining).hasOccurred ? runAndAsk(effect, initial, remaining) : undefined
  const hasNamedCause = causes.some((each) => mixed.named.includes(each))
  const isOtherCauseNamed = causes.some((each) => rerun?.named.includes(each))
  const isNecessary = hasNamedCause && (rerun === undefined || isOtherCauseNamed)
  return { isStable, isNecessary, report: isNecessary ? report : `${report}\nWithout what it names: ${rerun?.text}` }
}
