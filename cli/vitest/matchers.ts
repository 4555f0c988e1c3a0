import { type MatcherState, onTestFailed } from 'vitest'
import type { StateValue } from 'xstate'
import { Cluster, WaitTimeoutError } from '#cluster/cluster'
import { evaluateClusterPredicate } from '#cluster/condition'
import { diagnoseWorkloads } from '#cluster/queries/readiness'
import type { WaitOptions } from '#cluster/waiting'
import { getObjectCondition } from '#cluster/queries/views'
import type { Duration } from '#cluster/time'
import { UsageError } from '#cluster/usage-error'
import type { ApiObject } from '#protocol/objects'
import { ActorHandle } from '#runtime/actor-handle'
import type { ClusterPredicate } from '#testing/scenario/checks'
import { detectMissingObject } from '#testing/scenario/missing-objects'
import { containsCode } from '../input/config.ts'
import { hasSpawnedMachines } from '../input/recording-setup.ts'
import { traceCluster, writeTraceReport } from '../inspector/report.ts'
import { getResultPath } from '../output/results.ts'
import { formatFailure, saveRecordingForReplay } from '../output/verdict.ts'

/** The matchers that `kube-orrery/vitest` adds to `expect`. The first three advance virtual time. */
export interface ClusterMatchers {
  /** Every workload of the cluster becomes ready and stays ready, as for `Cluster.waitForReady`. */
  toBecomeReady(options?: WaitOptions): void
  /** The condition becomes true for the cluster. `within` defaults to `'5m'`. */
  toEventuallySatisfy(condition: ClusterPredicate, options?: { within?: Duration }): void
  /** The condition is true for the cluster now and stays true. `for` defaults to `'1m'`. */
  toAlwaysSatisfy(condition: ClusterPredicate, options?: { for?: Duration }): void
  /** The cluster has an Event with this reason, optionally about one object such as `pod/web-0`. */
  toHaveEvent(reason: string, object?: string): void
  /** The object or view has this status condition. `status` defaults to `'True'`. */
  toHaveCondition(type: string, status?: 'True' | 'False' | 'Unknown'): void
  /** The actor handle's snapshot matches the state. A state that its machine lacks is an error. */
  toBeInState(state: StateValue): void
}

let isInScenario = false

/** A scenario reports its own failure, once, after shrinking it. */
export function withoutFailureReports<T>(run: () => T): T {
  isInScenario = true
  try {
    return run()
  } finally {
    isInScenario = false
  }
}

function reportFailure(
  cluster: Cluster,
  name: string | undefined,
  expectation: string,
  details: readonly string[],
): string {
  if (isInScenario) return expectation
  const failure = { name: name ?? 'expectation', messages: [expectation, ...details], internal: false }
  const recording = { ...cluster.recording, failure }
  const lines = formatFailure(recording)
  if (!containsCode(cluster.options) && !hasSpawnedMachines(cluster))
    lines.push(`  Replay:  ${saveRecordingForReplay(recording)}`)
  if (name === undefined) return lines.join('\n')
  const [report, failed] = [getResultPath(name, failure, 'html'), cluster.fork()]
  onTestFailed(() => writeTraceReport(report, name, traceCluster(failed, failure)), 600_000)
  return [...lines, `  Inspect: ${report}`].join('\n')
}

/** @param check Returns whether the expectation holds. A timeout counts as false. */
function matchCluster(
  state: MatcherState,
  received: unknown,
  expectation: string,
  check: (cluster: Cluster) => boolean | void,
) {
  if (!(received instanceof Cluster)) throw new UsageError('this matcher needs a cluster: expect(cluster)')
  let pass = false
  let details: readonly string[] | undefined
  try {
    pass = check(received) !== false
  } catch (error) {
    if (!(error instanceof WaitTimeoutError)) throw error
    details = error.details
  }
  const text = `expected the cluster ${pass ? 'not ' : ''}to ${expectation}`
  return {
    pass,
    message: () => reportFailure(received, state.currentTestName, text, details ?? diagnoseWorkloads(received)),
  }
}

function staysTrue(cluster: Cluster, condition: ClusterPredicate, within: Duration): boolean {
  const missingObjects = new Set<string | undefined>()
  const isViolated = (): boolean => {
    const { result, missing } = detectMissingObject(cluster, (observed) =>
      evaluateClusterPredicate(condition, observed, 'toAlwaysSatisfy'),
    )
    missingObjects.add(missing)
    return result !== true
  }
  try {
    cluster.runUntil(isViolated, { within })
    return false
  } catch (error) {
    if (!(error instanceof WaitTimeoutError)) throw error
    if (missingObjects.has(undefined)) return true
    throw new UsageError(
      `toAlwaysSatisfy: ${[...missingObjects][0]} never existed, so nothing was checked. Correct the name or namespace.`,
    )
  }
}

type Implementations = {
  [Name in keyof ClusterMatchers]: (
    this: MatcherState,
    received: unknown,
    ...args: Parameters<ClusterMatchers[Name]>
  ) => { pass: boolean; message: () => string }
}

export const matchers: Implementations = {
  toBecomeReady(received, options) {
    return matchCluster(this, received, 'become ready', (cluster) => cluster.waitForReady(options))
  },
  toEventuallySatisfy(received, condition, { within = '5m' } = {}) {
    return matchCluster(this, received, `satisfy ${condition} within ${within}`, (cluster) =>
      cluster.runUntil(condition, { within }),
    )
  },
  toAlwaysSatisfy(received, condition, { for: duration = '1m' } = {}) {
    return matchCluster(this, received, `satisfy ${condition} for ${duration}`, (cluster) =>
      staysTrue(cluster, condition, duration),
    )
  },
  toHaveEvent(received, reason, object) {
    return matchCluster(this, received, `have an Event ${reason} for ${object ?? 'any object'}`, (cluster) =>
      cluster.events(object).some((event) => event.reason === reason),
    )
  },
  toHaveCondition(received, type, status = 'True') {
    const object = ((received as { object?: unknown } | undefined)?.object ?? received) as ApiObject | undefined
    if (object?.metadata === undefined) throw new Error(`cannot check the condition ${type}: the object does not exist`)
    const actual = getObjectCondition(object, type)
    const expectation = `expected ${object.kind} ${object.metadata.name} ${this.isNot ? 'not ' : ''}to have ${type}=${status}`
    return {
      pass: actual?.status === status,
      message: () => `${expectation}; it has ${JSON.stringify(actual) ?? 'no such condition'}`,
    }
  },
  toBeInState(received, state) {
    if (!(received instanceof ActorHandle))
      throw new UsageError("toBeInState needs a handle: expect(cluster.actor('kubelet/node-1'))")
    const value =
      typeof state === 'string'
        ? (state.split('.') as StateValue[]).reduceRight((child, parent) => ({ [String(parent)]: child }))
        : state
    // XState throws for an unknown state, which would otherwise make `.not` pass.
    received.machine.resolveState({ value, context: {} })
    const snapshot = received.getSnapshot()
    const actual = snapshot.status === 'stopped' ? 'not running' : `in ${JSON.stringify(snapshot.value)}`
    return {
      pass: snapshot.matches(value),
      message: () =>
        `expected ${received.id} ${this.isNot ? 'not ' : ''}to be in ${JSON.stringify(state)}; it is ${actual}`,
    }
  },
}
