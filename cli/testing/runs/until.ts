/** Implements `--until` and `--for`, the conditions that `orrery run` waits for after applying manifests. */

import { type Duration, formatSeconds, formatSimulatedTime, toMilliseconds } from '#actor-model/options/duration'
import type { PlatformObject } from '#manifests/platform-objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { HookFailedError } from '#runtime/cluster/install/hooks'
import { rejectUnrunWorkloads } from '#runtime/cluster/waits/checked-waits'
import { awaitQuiet, trackLastChange } from '#runtime/cluster/waits/quiet'
import { awaitReadiness, type ClusterReadiness, type WorkloadStatus } from '#runtime/cluster/waits/readiness'
import { DEFAULT_WITHIN } from '#runtime/cluster/waits/waiting'
import { getDefaultNamespace } from '#runtime/cluster-state/names/default-namespace'
import { parseObjectOrNodeName } from '#runtime/cluster-state/names/node-name'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { hasTrueCondition } from '#runtime/cluster-state/queries/views'
import { WORKLOAD_RESOURCES } from '#runtime/cluster-state/queries/workloads'
import { describeStartFailures } from '#runtime/testing/engine/diagnostics/start-failures'
import { RunEndedError } from '#runtime/testing/engine/errors'
import { findLateFailures } from '#runtime/testing/engine/look-ahead/late-failures'
import { canLookAhead } from '#runtime/testing/engine/look-ahead/look-ahead'
import { reportCommandWarnings } from '#runtime/testing/engine/monitors/monitors'
import { type FinishedRun, runTest, type TestRun } from '#runtime/testing/engine/run'
import { formatLookAhead, judge, type Verdict, type WarningAdvice } from '#runtime/testing/engine/verdict'
import { InvalidInputError } from '../../common/errors.ts'
import { applyManifestInput } from '../../input/apply-manifests.ts'
import { recordCluster } from '../../input/config.ts'
import type { ManifestInput } from '../../input/manifests.ts'
import {
  describeAssumedObjects,
  listAssumedObjects,
  type PlatformAdvice,
  withPlaceholders,
} from '../../input/missing-objects.ts'
import { pluralize } from '../../output/terminal.ts'
import { READINESS_TEST } from './readiness-front-end.ts'
import { toRecordedFailure } from './recorded-failure.ts'
import type { ReadinessWaitFlags, RunRecording } from './recording-setup.ts'

/** A cluster is quiet when nothing but heartbeats was written for this long. */
const QUIET_PERIOD_MS = 30_000

/** The run of `orrery run` on manifests. */
export interface ReadinessRun extends FinishedRun {
  readonly verdict: Verdict
  readonly workloads: readonly WorkloadStatus[]
  /** The missing objects that got a placeholder because of the flag `assumes`. */
  readonly assumed: readonly PlatformObject[]
  /** False if there was no workload or condition to wait for. The manifests were then only validated. */
  readonly checked: boolean
  /** What was waited for, and how many workloads are ready. */
  readonly summary: string
}

/** Whether the run waits for all workloads to be ready, and then checks for delayed failures. */
export const waitsForReadiness = (flags: ReadinessWaitFlags): boolean =>
  flags.until === 'ready' || (flags.until === undefined && flags.for === undefined)

/**
 * Installs the input and waits according to the flags.
 *
 * @param advice Says what to do about the objects that the run has assumed.
 */
export function runReadinessTest(
  cluster: Cluster,
  input: ManifestInput,
  flags: ReadinessWaitFlags,
  advice?: PlatformAdvice,
): ReadinessRun {
  const assumed = flags.assumes === undefined ? [] : listAssumedObjects(cluster, input, flags.assumes)
  let readiness: ClusterReadiness = { workloads: [], problems: [], unchecked: new Map() }
  const property = flags.until ?? 'ready'
  const script = (run: TestRun): void => {
    if (assumed.length > 0) {
      const { message, details } = describeAssumedObjects(assumed)
      const reason = { property: 'provided', message, details: [...details, ...(advice?.forObjects(assumed) ?? [])] }
      run.diagnostics.report('inconclusive', { kind: 'coverage', ...reason })
    }
    readiness = installAndAwaitVerdict(run, withPlaceholders(input, assumed), flags)
    if (readiness.problems.length === 0 && waitsForReadiness(flags))
      readiness = findDelayedFailure(run, flags) ?? readiness
    const { workloads, problems, unchecked, isStale } = readiness
    const [message, ...details] = problems
    const object = workloads.find(({ ready }) => !ready)?.object ?? null
    run.diagnostics.countCheck('waits')
    const outcome = isStale ? 'inconclusive' : 'failed'
    if (message !== undefined) {
      details.unshift(...run.describeMissingObjects())
      details.push(...describeStartFailures(cluster))
      run.diagnostics.report(outcome, { kind: 'wait', property, object, message, details })
    }
    // The look-ahead has either run such a CronJob, or has reported it as an assumption.
    const cronJobs = run.diagnostics.lookAhead === undefined ? [] : cluster.get('cronjobs')
    const scheduled = cronJobs.filter(({ spec }) => !spec.suspend).map(getId)
    const untested = [...unchecked].filter(([id]) => !scheduled.includes(id))
    for (const [id, reason] of untested) {
      const warning = { property, object: id, message: `${id} was not checked: ${reason}` }
      run.warn({ id: 'untested-object', ...warning, ...adviseOnIdleWorkload(id) })
    }
    const waitsForAll = flags.until?.includes('/') !== true
    if (message === undefined && waitsForAll) rejectUnrunWorkloads(cluster)
  }
  const finished = runTest(cluster, script, { warnings: flags.warnings }, READINESS_TEST)
  // A failed `--until` condition ends the run by throwing, so the workloads have not been listed yet.
  if (finished.error instanceof RunEndedError) readiness = evaluateCurrentReadiness(cluster, flags)
  const { workloads, unchecked } = readiness
  const ready = `${workloads.filter((workload) => workload.ready).length} of ${pluralize(workloads.length, 'workload')} ready`
  const waited = flags.until === undefined ? ready : `until ${flags.until}: ${ready}`
  const verdict = judge([finished.result])
  return {
    ...finished,
    verdict,
    workloads,
    assumed,
    checked: flags.until?.includes('/') === true || workloads.some(({ object }) => !unchecked.has(object)),
    summary: [waited, ...formatLookAhead(verdict.coverage)].join('; '),
  }
}

const FIXES_BY_KIND: Readonly<Record<string, string>> = {
  CronJob: 'remove `suspend: true` if it is set, or use --for without --until to run beyond its first scheduled time.',
  DaemonSet:
    'correct its nodeSelector, affinity or tolerations, or add a node that matches them with `nodePools` in the config file.',
  Job: 'remove `suspend: true` if it is set, and give it a `parallelism` of at least 1.',
  Pod: 'run it in a Deployment or a Job, which replaces a pod that is removed.',
}

/** @param id The workload that has no pod, as `Kind/namespace/name`. */
function adviseOnIdleWorkload(id: string): WarningAdvice {
  const [kind = ''] = id.split('/')
  const fix = FIXES_BY_KIND[kind] ?? 'give it at least one replica.'
  return {
    why: 'It has no running pod, so the result does not show that its containers work.',
    fix: `${fix} If it is meant to be idle, set warnings: { 'untested-object': 'off' } in the config file.`,
  }
}

export function recordReadinessRun(
  { cluster, verdict, summary }: ReadinessRun,
  { manifests, assumeMissing = false, namespace, provided }: ManifestInput,
  { until, for: withinMs, stableFor, lookAhead, warnings, assumes }: ReadinessWaitFlags,
): RunRecording {
  const recording = recordCluster(cluster)
  const flags = { until, for: withinMs, stableFor, lookAhead, warnings, assumes }
  const [failure] = verdict.failures
  return {
    ...recording,
    test: {
      kind: 'readiness',
      options: recording.setting,
      input: { manifests, assumeMissing, namespace, provided },
      flags,
    },
    ...(failure && { failure: toRecordedFailure(summary, failure) }),
  }
}

/** Installs the manifests and waits as the flags say. A failed Helm hook is returned as a problem, without waiting. */
function installAndAwaitVerdict(run: TestRun, input: ManifestInput, flags: ReadinessWaitFlags): ClusterReadiness {
  const { cluster } = run
  try {
    applyManifestInput(cluster, input)
  } catch (error) {
    if (!(error instanceof HookFailedError)) throw error
    const verdict = evaluateCurrentReadiness(cluster, flags)
    return { ...verdict, problems: [error.message, ...verdict.problems] }
  } finally {
    reportCommandWarnings(run)
  }
  return runUntilReadinessVerdict(run, flags)
}

/**
 * Advances the cluster according to the flags and returns the verdict.
 *
 * @throws {InvalidInputError} When `--until` is malformed.
 */
function runUntilReadinessVerdict(run: TestRun, flags: ReadinessWaitFlags): ClusterReadiness {
  const { cluster } = run
  const { until, stableFor, for: within = toMilliseconds(DEFAULT_WITHIN) } = flags
  if (waitsForReadiness(flags)) return awaitReadiness(cluster, { within, stableFor })
  if (until === undefined) {
    cluster.run(within)
    return evaluateCurrentReadiness(cluster, flags)
  }
  const diagnosis = until === 'quiet' ? awaitNoWrites(cluster, within) : awaitObject(run, until, within, flags)
  const { problems, ...state } = evaluateCurrentReadiness(cluster, flags)
  const required = until === 'quiet' ? problems : []
  if (diagnosis !== undefined)
    return { ...state, problems: [`${until}: not within ${formatSimulatedTime(within)}`, ...diagnosis, ...required] }
  return { ...state, problems: required }
}

/** Runs a copy of the cluster ahead to find later failures. If one occurs, the original follows, to record it. */
function findDelayedFailure(run: TestRun, flags: ReadinessWaitFlags): ClusterReadiness | undefined {
  if (!canLookAhead(run.cluster)) return undefined
  const waitEndMs = run.cluster.now
  const options = { limit: flags.lookAhead, stopsAtFailure: true }
  const trial = findLateFailures(run.cluster.forkUnfrozen(), options)
  const [expected] = trial.failures
  if (expected === undefined) {
    run.diagnostics.lookAhead = trial.lookAhead
    for (const warning of trial.warnings) run.warn(warning)
    return undefined
  }
  const { failures } = findLateFailures(run.cluster, options)
  const { cluster, workload, description } = failures[0] ?? expected
  const { workloads, unchecked } = evaluateCurrentReadiness(cluster, { stableFor: 0 })
  const { kind, metadata } = workload.object
  const others = workloads.filter(({ object }) => object !== workload.id)
  return {
    workloads: [{ object: workload.id, ready: false, reason: description }, ...others],
    problems: [
      `${kind} ${metadata.namespace}/${metadata.name}: ${description}`,
      `This came after the wait, ${formatSimulatedTime(cluster.now - waitEndMs)} into the look-ahead, in which the simulator keeps running to catch late failures (--look-ahead).`,
    ],
    unchecked,
  }
}

/** Checks whether the workloads are ready and stay ready. It uses a copy, so the cluster's time does not advance. */
export function evaluateCurrentReadiness(cluster: Cluster, { stableFor }: ReadinessWaitFlags): ClusterReadiness {
  return awaitReadiness(cluster.forkUnfrozen(), { within: 0, stableFor })
}

/** The diagnosis of a timeout, or undefined on success. */
type TimeoutDiagnosis = readonly string[] | undefined

function awaitObject(run: TestRun, until: string, within: number, flags: ReadinessWaitFlags): TimeoutDiagnosis {
  const { cluster } = run
  const { stableFor } = flags
  const [, reference, condition = 'Ready'] = /^([^=]+)(?:=([^/=]+))?$/.exec(until) ?? []
  const namesObject = reference !== undefined && (reference.includes('/') || cluster.system.hosts.includes(reference))
  if (!namesObject)
    throw new InvalidInputError(
      `--until ${until}: expected kind/name=Condition (such as deployment/web=Ready), ready or quiet`,
    )
  const parsed = parseObjectOrNodeName(reference, cluster, { call: `--until ${until}` })
  const { resource: resourceInfo, name, namespace = getDefaultNamespace(cluster.system) } = parsed
  if (!WORKLOAD_RESOURCES.includes(resourceInfo.name) || !/^(ready|available)$/i.test(condition)) {
    const isTrue = () => hasTrueCondition(cluster.get(resourceInfo.name, name, { namespace }), condition)
    const options = { within: formatSeconds(within) as Duration, stableFor: stableFor ?? 0 }
    run.conditions.awaitAll({ name: until, predicate: isTrue, options, explain: () => ({}) })
    return undefined
  }
  const { problems } = awaitReadiness(cluster, { within, stableFor, only: `${resourceInfo.kind}/${namespace}/${name}` })
  return problems.length === 0 ? undefined : problems
}

function awaitNoWrites(cluster: Cluster, withinMs: number): TimeoutDiagnosis {
  const findLastActivityMs = trackLastChange(cluster.clock, () => cluster.reader.changeCount)
  return awaitQuiet(cluster.clock, { quietMs: QUIET_PERIOD_MS, withinMs, findLastActivityMs }) ? undefined : []
}
