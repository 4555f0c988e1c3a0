/** Implements `--until` and `--for`, the conditions that `orrery run` waits for after applying manifests. */

import type { SimulatorAssumption } from '#api/assumptions/assumption'
import { findResourceByAlias } from '#api/schema/schema'
import { type Cluster, WaitTimeoutError } from '#cluster/cluster'
import { HookFailedError } from '#cluster/install'
import { awaitReadiness, type ClusterReadiness } from '#cluster/queries/readiness'
import { hasTrueCondition } from '#cluster/queries/views'
import { WORKLOAD_RESOURCES } from '#cluster/queries/workloads'
import { InvalidInputError } from './errors.ts'
import { applyManifestInput } from './input/apply-manifests.ts'
import type { ManifestInput } from './input/manifests.ts'
import { formatVirtualTime } from './output/terminal.ts'

/** Durations are in milliseconds. */
export interface ReadinessWaitFlags {
  readonly until?: string
  readonly namespace?: string | undefined
  readonly for?: number
  readonly stableFor?: number
}

export interface ReadinessVerdict extends ClusterReadiness {
  /** Includes assumptions made during the stability window. */
  readonly assumptions: readonly SimulatorAssumption[]
}

const DEFAULT_LIMIT_MS = 600_000
/** A cluster is quiet when nothing but heartbeats was written for this long. */
const QUIET_MS = 30_000

/** Installs the input and waits according to the flags. A failed hook ends the run with a failing verdict. */
export function installAndAwaitVerdict(
  cluster: Cluster,
  input: ManifestInput,
  flags: ReadinessWaitFlags,
): ReadinessVerdict {
  try {
    applyManifestInput(cluster, input)
  } catch (error) {
    if (!(error instanceof HookFailedError)) throw error
    const verdict = evaluateCurrentReadiness(cluster, flags)
    return { ...verdict, problems: [error.message, ...verdict.problems] }
  }
  return runUntilReadinessVerdict(cluster, flags)
}

/**
 * Advances the cluster according to the flags and returns the verdict.
 *
 * @throws {InvalidInputError} When `--until` is malformed.
 */
export function runUntilReadinessVerdict(cluster: Cluster, flags: ReadinessWaitFlags): ReadinessVerdict {
  const { until, stableFor, for: within = DEFAULT_LIMIT_MS } = flags
  if (until === 'ready' || (until === undefined && flags.for === undefined))
    return { ...awaitReadiness(cluster, { within, stableFor }), assumptions: cluster.assumptions }
  if (until === undefined) {
    cluster.run(within)
    return evaluateCurrentReadiness(cluster, flags)
  }
  const diagnosis = until === 'quiet' ? awaitQuiet(cluster, within) : awaitObject(cluster, until, within, flags)
  const { problems, ...state } = evaluateCurrentReadiness(cluster, flags)
  if (diagnosis !== undefined)
    return { ...state, problems: [`${until}: not within ${formatVirtualTime(within)}`, ...diagnosis] }
  return { ...state, problems: until === 'quiet' ? problems : [] }
}

/** The stability window runs in a fork, so the cluster stays at the time that the user requested. */
export function evaluateCurrentReadiness(cluster: Cluster, { stableFor }: ReadinessWaitFlags): ReadinessVerdict {
  const fork = cluster.fork()
  return { ...awaitReadiness(fork, { within: 0, stableFor }), assumptions: fork.assumptions }
}

/** The diagnosis of a timeout, or undefined on success. */
type TimeoutDiagnosis = readonly string[] | undefined

function awaitObject(cluster: Cluster, until: string, within: number, flags: ReadinessWaitFlags): TimeoutDiagnosis {
  const { stableFor } = flags
  const match = /^(?:([^/=]+)\/)?([^/=]+)\/([^/=]+)(?:=([^/=]+))?$/.exec(until)
  if (match === null)
    throw new InvalidInputError(
      `--until ${until}: expected kind/name=Condition (such as deployment/web=Ready), ready or quiet`,
    )
  const [, namespace = flags.namespace ?? 'default', kind = '', name = '', condition = 'Ready'] = match
  const resourceInfo = findResourceByAlias(cluster.profile, kind)
  if (resourceInfo === undefined)
    throw new InvalidInputError(
      `--until ${until}: unknown resource type "${kind}"; use for example deployment/web=Ready`,
    )
  if (!WORKLOAD_RESOURCES.includes(resourceInfo.name) || !/^(ready|available)$/i.test(condition))
    return awaitCondition(cluster, () => hasTrueCondition(cluster.object(kind, name, namespace), condition), within)
  const { problems } = awaitReadiness(cluster, { within, stableFor, only: `${resourceInfo.kind}/${namespace}/${name}` })
  return problems.length === 0 ? undefined : problems
}

function awaitQuiet(cluster: Cluster, within: number): TimeoutDiagnosis {
  let [writes, lastWriteMs] = [cluster.changeCount, cluster.now]
  const isQuiet = (): boolean => {
    if (cluster.changeCount !== writes) [writes, lastWriteMs] = [cluster.changeCount, cluster.now]
    return cluster.now - lastWriteMs >= QUIET_MS
  }
  return awaitCondition(cluster, isQuiet, within)
}

function awaitCondition(cluster: Cluster, condition: () => boolean, within: number): TimeoutDiagnosis {
  try {
    cluster.runUntil(condition, { within })
    return undefined
  } catch (error) {
    if (error instanceof WaitTimeoutError) return error.details
    throw error
  }
}
