/**
 * Explains scheduling decisions. Nothing is stored for this during a run: the current decision is computed from the
 * scheduler's state, and earlier attempts are recovered by replay.
 */

import type { ActorAddress } from '#actor-model/contract'
import { abbreviateInput } from '#actor-model/options/abbreviate-input'
import { UsageError } from '#actor-model/options/usage-error'
import { resolveFeatures } from '#api/versions/features'
import type { BindingCycleInput } from '#machines/control-plane/kube-scheduler/binding/types'
import { buildSchedulerCache } from '#machines/control-plane/kube-scheduler/cache/dump'
import {
  explainScheduling,
  type SchedulingDecisionInput,
  type SchedulingExplanation,
} from '#machines/control-plane/kube-scheduler/explain'
import type { schedulerMachine } from '#machines/control-plane/kube-scheduler/scheduler'
import {
  getInFlightPod,
  listWatchedResources,
  SCHEDULER_WATCHED_RESOURCES,
  type SchedulerContext,
} from '#machines/control-plane/kube-scheduler/scheduling-cycle'
import { type SchedulerProtocol, schedulerActor } from '#machines/control-plane/kube-scheduler/states/events'
import type { ApiObject, Pod } from '#protocol/objects'
import { isInState } from '#protocol/states'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { withSimulatedDate } from '#runtime/actor-system/engines/xstate/simulated-date'
import type { TraceRecord } from '#runtime/actor-system/observation/trace'
import type { ObjectName, ObjectReference } from '../names/object-name.ts'
import { parseNamedQuery } from '../names/query-arguments.ts'
import { resolveSchedulerConfiguration } from '../options/scheduler-options.ts'
import { listCurrentControlPlanes } from '../topology/control-planes.ts'
import { readContext } from './actor-context.ts'
import type { ReadableCluster } from './object-reader.ts'

/** One attempt of the scheduler to place a pod, as `listSchedulingAttempts` returns it. */
export interface PodSchedulingAttempt {
  /** Simulated time in milliseconds since power-on. */
  readonly at: number
  /** The address of the scheduler that made the attempt. */
  readonly scheduler: ActorAddress<SchedulerProtocol>
  /** The filter and score results of every scheduler plugin. */
  readonly explanation: SchedulingExplanation
  /** The selected node, or undefined if the pod was unschedulable. */
  readonly node: string | undefined
}

/** The part of `Cluster` that an explanation reads. */
interface ClusterView extends ReadableCluster {
  get(resource: string): readonly ApiObject[]
}

/** Implements `Cluster.explainScheduling`. */
export function explainPodScheduling(
  cluster: ClusterView,
  pod: ObjectReference,
  options: unknown,
): SchedulingExplanation {
  const call = 'cluster.explainScheduling'
  const { namespace, name } = parsePodName(call, cluster, pod, options)
  const object = cluster.reader.find('pods', name, namespace) as Pod | undefined
  if (object === undefined)
    throw new UsageError(`${call}: there is no pod "${abbreviateInput(name)}" in the namespace "${namespace}"`)
  return withSimulatedDate(
    () => cluster.system.wallClockMs,
    () => explainScheduling(getSchedulerState(cluster), object),
  )
}

/** @throws {UsageError} When the name is malformed or has another kind, since only pods are scheduled. */
export function parsePodName(
  call: string,
  cluster: ReadableCluster,
  pod: ObjectReference,
  options: unknown,
): ObjectName {
  return parseNamedQuery(call, pod, options, cluster, cluster.reader.resolve('pods'))
}

/** Returns the leading scheduler's state or, without a leader, the state that a new scheduler would build. */
function getSchedulerState(cluster: ClusterView): SchedulingDecisionInput {
  for (const host of listCurrentControlPlanes(cluster.system, cluster.options)) {
    const context = readContext(cluster.system, schedulerActor.at(host))
    if (
      context !== undefined &&
      SCHEDULER_WATCHED_RESOURCES.every((resource) => context.syncedResources.includes(resource))
    )
      return context
  }
  const features = resolveFeatures(cluster.options)
  const objects = listWatchedResources(features).flatMap((resource) =>
    cluster.get(resource).map((object) => ({ resource, object })),
  )
  return {
    cache: buildSchedulerCache(objects),
    profiles: resolveSchedulerConfiguration(cluster.options).profiles.map((profile) => ({ ...profile, features })),
    nextNode: 0,
  }
}

/** Observes the schedulers of an actor system and records the inputs of each scheduling attempt for selected pods. */
export class SchedulingAttemptRecorder {
  private readonly system: ActorSystem
  private readonly shouldRecord: (key: string) => boolean
  private readonly recorded: RecordedAttempt[] = []

  /** @param shouldRecord Selects pods by `namespace/name`. */
  constructor(system: ActorSystem, shouldRecord: (key: string) => boolean) {
    this.system = system
    this.shouldRecord = shouldRecord
    system.observers.trace.subscribe((record) => this.handleTraceRecord(record))
  }

  /** The recorded scheduling attempts, oldest first. */
  get attempts(): readonly PodSchedulingAttempt[] {
    return this.recorded.map((attempt) => {
      const { at, scheduler, node } = attempt
      return { at, scheduler, explanation: explainAttempt(attempt, this.system.options.epochMs), node }
    })
  }

  private handleTraceRecord(record: TraceRecord): void {
    // Trace records are emitted before the step is committed, so this snapshot is the input of the decision.
    const decision = findSchedulingDecision(record, () => readContext<'scheduler'>(this.system, record.to))
    if (decision !== undefined && this.shouldRecord(decision.key)) this.recorded.push(decision)
  }
}

/** Runs the plugins of an attempt again. A user's plugin may read `Date`, which therefore has the attempt's time. */
export const explainAttempt = ({ at, schedulerState, pod }: RecordedAttempt, epochMs: number): SchedulingExplanation =>
  withSimulatedDate(
    () => epochMs + at,
    () => explainScheduling(schedulerState, pod),
  )

/**
 * Returns the scheduling attempt that a step ends, if any.
 *
 * @param getState Returns the scheduler's context before the step.
 */
export function findSchedulingDecision(
  { machine, to, at, before, after, effects }: TraceRecord,
  getState: () => SchedulerContext | undefined,
): RecordedAttempt | undefined {
  if (machine !== 'scheduler' || before === undefined || after === undefined) return undefined
  if (!isAttemptState(before)) return undefined
  const node = findSelectedNode(effects)
  // The step that selects a node may also begin the next attempt.
  if (node === undefined && isAttemptState(after)) return undefined
  const schedulerState = getState()
  const pod = schedulerState && getInFlightPod(schedulerState.queue, schedulerState.attempt)
  if (schedulerState === undefined || pod === undefined) return undefined
  return { at, scheduler: to, schedulerState, key: pod.key, pod: pod.pod, node }
}
/** Returns the node passed to the binding cycle that these effects spawn, if any. */
function findSelectedNode(effects: TraceRecord['effects']): string | undefined {
  const cycle = effects.find((effect) => effect.do === 'spawn' && effect.machine === 'binding-cycle')
  return (cycle as { readonly input?: Pick<BindingCycleInput, 'node'> } | undefined)?.input?.node
}
export interface RecordedAttempt {
  /** The pod's `namespace/name`. */
  readonly key: string
  readonly at: number
  readonly scheduler: ActorAddress<SchedulerProtocol>
  readonly schedulerState: SchedulingDecisionInput
  readonly pod: Pod
  readonly node: string | undefined
}
const isAttemptState = (state: unknown): boolean =>
  isInState<typeof schedulerMachine>(state, 'loop.scheduling.attempting')
