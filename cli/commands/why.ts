/** `orrery why`: the chain of messages that led to the state of an object or an actor. */

import { type ApiProfile, findResourceByAlias, type ResourceInfo } from '#api/schema/schema'
import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import type { ClusterOptions } from '#cluster/options/options'
import {
  type PodSchedulingAttempt,
  parsePodReference,
  SchedulingAttemptRecorder,
} from '#cluster/queries/explain-scheduling'
import type { ApiRequest } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system'
import { CausalTrace, matchStateChange } from '#runtime/inspect/causal-trace'
import { formatStateValue, pickChangedStateRegions } from '#runtime/inspect/state'
import { ACTOR_START_EVENT, type TraceRecord } from '#runtime/trace'
import { InvalidInputError, normalizeInputError, trackRunForCrashReport } from '../errors.ts'
import { applyManifestInput } from '../input/apply-manifests.ts'
import { getConfiguredProfile, recordCluster, withConfig } from '../input/config.ts'
import { loadInputFiles } from '../input/load.ts'
import { isManifestFile } from '../input/manifests.ts'
import { readRecording, replayRecording } from '../input/recording.ts'
import { createClusterForReplay } from '../input/recording-setup.ts'
import {
  CLUSTER_FLAG_NAMES,
  createCommandWithClusterFlags,
  parseDurationFlag,
  rejectFlags,
  toClusterOptions,
} from '../options.ts'
import { formatSchedulingExplanation } from '../output/scheduling-explanation.ts'
import { colorize, formatVirtualTime, printJson, printLine } from '../output/terminal.ts'

export const whyCommand = () =>
  createCommandWithClusterFlags('why')
    .description(
      'show the chain of messages that led to the state of an object (pod/web-1) or an actor (kubelet/node-1); for a pod, also its scheduling attempts',
    )
    .argument('<subject>', 'kind/name, namespace/kind/name, or the address of an actor')
    .argument('[paths...]', 'manifests to apply first; with --replay, the scenario file if the recording needs it')
    .option('--replay <token>', 'explain a recorded run instead of manifests')
    .option('--for <duration>', 'how long to run the manifests first (default: 1m)', parseDurationFlag)
    .option('--json', 'print the chain as JSON')
    .action(async (subject, paths, flags, command) => {
      if (flags.replay !== undefined)
        rejectFlags(command, [...CLUSTER_FLAG_NAMES, 'for'], 'cannot change a recorded run; remove it, or --replay')
      const recorder = new CauseRecorder(subject)
      const cluster =
        flags.replay === undefined
          ? await traceManifestRun(paths, flags, recorder)
          : await traceReplay(flags.replay, paths, recorder)
      const chain = recorder.trace.causalChain(findLastChange(cluster, recorder.trace, subject))
      const attempts = recorder.attempts?.attempts
      if (flags.json === true) printJson(attempts === undefined ? chain : { chain, attempts })
      else {
        for (const record of chain) printLine(formatTraceRecord(record))
        if (attempts !== undefined) printSchedulingAttempts(cluster, subject, attempts)
      }
    })

/** Records the causal trace of a run and, if the subject is a pod, its scheduling attempts. */
class CauseRecorder {
  readonly trace = new CausalTrace()
  attempts: SchedulingAttemptRecorder | undefined
  private readonly podKey: string | undefined

  constructor(subject: string) {
    try {
      const { namespace, name } = parsePodReference(subject)
      this.podKey = `${namespace}/${name}`
    } catch {
      // Only pods are scheduled.
    }
  }

  readonly attach = (system: ActorSystem): void => {
    if (this.podKey !== undefined) this.attempts = new SchedulingAttemptRecorder(system, (key) => key === this.podKey)
  }
}

/** If the scheduler never attempted the pod, explains it against the current cluster state. */
function printSchedulingAttempts(cluster: Cluster, subject: string, attempts: readonly PodSchedulingAttempt[]): void {
  printLine('')
  for (const { at, explanation, node } of attempts) {
    printLine(colorize('dim', `scheduling attempt at ${formatVirtualTime(at)}:`))
    printLine(formatSchedulingExplanation(explanation, node).join('\n'))
  }
  if (attempts.length === 0) printLine(formatSchedulingExplanation(cluster.explain(subject)).join('\n'))
}

interface WhyFlags {
  readonly nodes?: number
  readonly controlPlanes?: number
  readonly etcd?: number
  readonly seed?: number
  readonly schedulerConfig?: string
  readonly from?: readonly ApiObject[]
  readonly for?: number
}

async function traceManifestRun(paths: readonly string[], flags: WhyFlags, recorder: CauseRecorder): Promise<Cluster> {
  if (paths.length === 0 && flags.from === undefined)
    throw new InvalidInputError(
      'nothing to explain: pass manifests, a cluster dump with --from, or a recording with --replay',
    )
  const { manifests, scenarios } = await loadInputFiles(paths, getConfiguredProfile())
  if (scenarios.length > 0)
    throw new InvalidInputError('orrery why does not run scenarios; pass a recording of one with --replay')
  const cluster = createTracedCluster(withConfig(toClusterOptions(flags)), recorder)
  trackRunForCrashReport(() => recordCluster(cluster))
  applyManifestInput(cluster, { manifests })
  cluster.run(flags.for ?? 60_000)
  return cluster
}

function createTracedCluster(options: Partial<ClusterOptions>, { trace, attach }: CauseRecorder): Cluster {
  try {
    return createCluster(options, trace.sink, attach)
  } catch (error) {
    throw normalizeInputError(error)
  }
}

async function traceReplay(token: string, paths: readonly string[], recorder: CauseRecorder): Promise<Cluster> {
  if (paths.length > 1 || paths.some(isManifestFile))
    throw new InvalidInputError('--replay takes one scenario file at most, and no manifests')
  const recording = readRecording(token)
  const cluster = await createClusterForReplay(recording.setting, paths[0], recorder.trace.sink, recorder.attach)
  replayRecording(cluster.system, recording)
  return cluster
}

/** Finds the last write of an object, or the last state change of an actor. */
function findLastChange(cluster: Cluster, trace: CausalTrace, subject: string): TraceRecord {
  const isActor = cluster.system.snapshot(subject) !== undefined
  const record = isActor
    ? trace.findLast(matchStateChange(subject))
    : trace.findLast(createWriteMatcher(subject, cluster.profile))
  if (record === undefined) throw new InvalidInputError(`${subject}: no changes found in this run; check the name`)
  return record
}

function createWriteMatcher(subject: string, profile: ApiProfile): (record: TraceRecord) => boolean {
  const parts = subject.split('/')
  const name = parts.at(-1)
  const resourceInfo = findResourceByAlias(profile, parts.at(-2) ?? '')
  if (resourceInfo === undefined)
    throw new InvalidInputError(`${subject}: expected an actor address or kind/name, such as pod/web-1`)
  const namespace = parts.length > 2 ? parts[0] : undefined
  return ({ event }) =>
    event.type === ACTOR_START_EVENT &&
    isRequestForObject(
      (event as unknown as { input?: { request?: ApiRequest } }).input?.request,
      resourceInfo,
      name,
      namespace,
    )
}

const isRequestForObject = (
  request: ApiRequest | undefined,
  { name: resource }: ResourceInfo,
  name: string | undefined,
  namespace: string | undefined,
): boolean =>
  request !== undefined &&
  request.resource === resource &&
  (request.name ?? (request.body as Partial<ApiObject> | null | undefined)?.metadata?.name) === name &&
  (namespace === undefined || request.namespace === namespace)

function formatTraceRecord({ n, at, from, to, event, before, after }: TraceRecord): string {
  const participants = from === to || from === '' ? to : `${from} → ${to}`
  return `${colorize('dim', `#${n}`.padStart(8))} ${colorize('dim', formatVirtualTime(at).padStart(10))}  ${participants}: ${colorize('bold', event.type)}${formatStateChange(before, after)}`
}

/** Formats a state transition, omitting the parallel regions that did not change. */
function formatStateChange(before: TraceRecord['before'], after: TraceRecord['after']): string {
  if (after === undefined || JSON.stringify(before) === JSON.stringify(after)) return ''
  if (before === undefined) return `  ${formatStateValue(after)}`
  return `  ${formatStateValue(pickChangedStateRegions(after, before))} → ${formatStateValue(pickChangedStateRegions(before, after))}`
}
