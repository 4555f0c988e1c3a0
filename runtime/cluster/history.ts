/**
 * A cluster's recording, and the copies of the cluster that are made from it. The recording lists what was done to the
 * cluster from outside, such as commands and faults. A fork is an independent copy of the running simulation.
 *
 * A run is deterministic, so its past need not be stored. `RunHistory` keeps one fork from the start, and replays the
 * recording on a copy of it: up to a given time for `rewind`, or in full for a trace, which is the step-by-step record
 * that `cluster.why` and the diagrams read.
 */

import { type Duration, formatSimulatedTime } from '#actor-model/options/duration'
import { UsageError } from '#actor-model/options/usage-error'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { offerScriptClock } from '#runtime/actor-system/drivers/rxjs-scheduler'
import { freezeContexts } from '#runtime/actor-system/handles/freeze'
import { createRecording, type Recording } from '#runtime/actor-system/replay/record'
import { rewindToTime } from '#runtime/actor-system/replay/rewind'
import type { NamespaceOptions, ObjectReference } from '#runtime/cluster-state/names/object-name'
import { parseNameOptions } from '#runtime/cluster-state/names/query-arguments'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import { toOffsetMs } from '#runtime/faults/kinds/hosts'
import type { Explanation } from '#runtime/inspection/changes/types'
import { explainObject } from '#runtime/inspection/explanations/explain'
import { CLUSTER_READERS, type ClusterReaders } from '#runtime/inspection/recording/cluster-readers'
import type { RecordedCluster } from '#runtime/inspection/recording/recorder'
import { traceRecording, traceRecordingInFull } from '#runtime/inspection/recording/replay'
import { getRedactor } from '#runtime/inspection/redaction/cluster-redactor'
import { toTraceReference } from '#runtime/inspection/trace/object-reference'
import type { ClusterTrace } from '#runtime/inspection/trace/trace'
import type { Kubectl } from './commands/kubectl.ts'
import type { ClusterClock } from './time/clock.ts'

/** The part of `Cluster` that its history needs. */
interface HistoryOwner<Cluster extends HistoryOwner<Cluster>> extends RecordedCluster {
  readonly real: object | undefined
  readonly kubectl: Kubectl
  readonly clock: ClusterClock
  readonly queries: { readonly listener: { onFork(fork: Cluster): void } | undefined }
  readonly history: RunHistory<Cluster>
}

/** The trace for diagrams has payloads and is redacted. That for diagnoses has neither, and can reach further back. */
type TracePurpose = 'diagrams' | 'diagnoses'

/**
 * The latest trace for each purpose, by its history. A trace is large, so only one is kept for all clusters, and no longer
 * than its cluster. A `WeakRef` would keep every trace alive until the synchronous test has ended.
 */
const latestTraces = new Map<
  TracePurpose,
  WeakMap<object, { readonly version: string; readonly trace: ClusterTrace }>
>()

export class RunHistory<Cluster extends HistoryOwner<Cluster>> {
  readonly readers: ClusterReaders = CLUSTER_READERS
  private readonly cluster: Cluster
  private readonly createCluster: (system: ActorSystem, commandCount?: number) => Cluster
  /** A fork from the start of the recording, from which `rewind` replays. */
  private origin: ActorSystem | undefined

  constructor(cluster: Cluster, createCluster: RunHistory<Cluster>['createCluster']) {
    this.cluster = cluster
    this.createCluster = createCluster
  }

  /** Excludes the operations so far from `recording`, because `createCluster` repeats them during a replay. */
  start(): void {
    this.origin = this.cluster.system.fork()
  }

  get recording(): Recording<ResolvedClusterOptions> {
    const recording = createRecording(this.cluster.system, this.cluster.options)
    return { ...recording, operations: recording.operations.slice(this.origin?.recordedOperations.length) }
  }

  /** Returns a cluster around a fork of this run's system, with the same origin and listeners. */
  branch(system: ActorSystem): Cluster {
    const { kubectl, clock, queries } = this.cluster
    const copy = this.createCluster(system, kubectl.runner.commandCount)
    copy.history.origin = this.origin
    // A test often runs on a fork of a cluster to which its manifests were applied beforehand.
    for (const [warning, command] of kubectl.runner.warnings) copy.kubectl.runner.warnings.set(warning, command)
    for (const [line, selection] of kubectl.runner.selections) copy.kubectl.runner.selections.set(line, selection)
    copy.clock.inheritErrorListeners(clock)
    queries.listener?.onFork(copy)
    return copy
  }

  /** Forks for the user. Both clusters share the contexts of the user's machines, which must therefore not change. */
  fork(): Cluster {
    freezeContexts(this.cluster.system)
    const system = this.cluster.system.fork()
    const copy = this.continueIn(system)
    offerScriptClock(system)
    return copy
  }

  forkUnfrozen(): Cluster {
    return this.continueIn(this.cluster.system.fork())
  }

  private continueIn(system: ActorSystem): Cluster {
    const copy = this.branch(system)
    copy.clock.continueFrom(this.cluster.clock)
    return copy
  }

  /** Returns a fork that the running test does not know of, so nothing that happens in it affects the verdict. */
  forkUnobserved(): Cluster {
    const { system, clock, kubectl } = this.cluster
    const copy = this.createCluster(system.fork(), kubectl.runner.commandCount)
    copy.clock.continueFrom(clock)
    return copy
  }

  rewind(time: Duration): Cluster {
    const { system } = this.cluster
    // The replay starts from the same literal contexts, and would mutate them a second time.
    freezeContexts(system)
    const { now } = system
    const offsetMs = toOffsetMs(time)
    const atMs = offsetMs < 0 ? now + offsetMs : offsetMs
    const { origin = system } = this
    if (atMs < origin.now || atMs > now)
      throw new UsageError(
        `rewind: ${formatSimulatedTime(atMs)} is out of range; this run covers ${formatSimulatedTime(origin.now)} to ${formatSimulatedTime(now)} after power-on`,
      )
    return this.branch(rewindToTime(origin, system, atMs))
  }

  /** Returns a copy of the cluster as it was when `recording` began, on which that can be replayed. */
  rewindToStart(): Cluster {
    return this.branch(this.forkOrigin())
  }

  /** Replays the run, or another one with the same start, and returns its trace, which is not redacted. */
  trace(recording: Recording = this.recording): ClusterTrace {
    return traceRecording(this.createCluster(this.forkOrigin()), recording, getRedactor(this.cluster))
  }

  /** Returns the redacted trace of the run so far. Several diagrams of one moment share a replay. */
  traceForDiagrams(): ClusterTrace {
    if (this.cluster.real !== undefined)
      throw new UsageError(
        'a diagram is drawn by replaying the run, which is not possible on a real cluster. Draw a simulated cluster.',
      )
    return this.shareTrace('diagrams', () =>
      traceRecordingInFull(this.createCluster(this.forkOrigin()), this.recording, getRedactor(this.cluster)),
    )
  }

  /** Returns the trace of the run so far, which is not redacted. Several questions about one moment share a replay. */
  traceSoFar(): ClusterTrace {
    return this.shareTrace('diagnoses', () => this.trace())
  }

  private shareTrace(purpose: TracePurpose, replay: () => ClusterTrace): ClusterTrace {
    const known = latestTraces.get(purpose)?.get(this)
    if (known?.version === this.getTraceVersion()) return known.trace
    latestTraces.delete(purpose)
    const trace = replay()
    // The replay can teach the redactor, so the version is read afterwards.
    latestTraces.set(purpose, new WeakMap([[this, { version: this.getTraceVersion(), trace }]]))
    return trace
  }

  /** A trace depends on the position of the run, and on the known secrets, because it hides them or marks their fields. */
  private getTraceVersion(): string {
    const { internals, now, recordedOperations } = this.cluster.system
    return JSON.stringify([internals.steps, now, recordedOperations.length, getRedactor(this.cluster).state])
  }

  /** Answers `cluster.why`, from a replay of the run. */
  explain(target: ObjectReference, options: NamespaceOptions | undefined): Explanation {
    const reference = toTraceReference('cluster.why', target, parseNameOptions('cluster.why', options))
    return getRedactor(this.cluster).redactData(explainObject(this.traceSoFar(), reference))
  }

  /** The copy also knows the machines that were spawned since. */
  private forkOrigin(): ActorSystem {
    const start = (this.origin ?? this.cluster.system).fork()
    start.copyMachinesFrom(this.cluster.system)
    return start
  }
}
