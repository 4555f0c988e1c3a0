/** Adds explanations to reported failures. Each costs a replay, so no run or shrink candidate computes one. */
import type { Cluster } from '#cluster/cluster'
import { listWorkloads } from '#cluster/queries/readiness'
import { usesExternalEtcd } from '#cluster/topology/topology'
import { listChanges } from '#inspection/changes/changes'
import type { Explanation } from '#inspection/changes/types'
import { explainObject, explainProblem } from '#inspection/explanations/explain'
import { findKeyOfObjectId } from '#inspection/explanations/subject'
import type { ClusterTrace } from '#inspection/trace'
import type { Recording } from '#runtime/record'
import type { Diagnostic, DiagnosticKind } from './verdict.ts'

/** The other kinds are about the test or about a component, not about the state of an object. */
const EXPLAINED_KINDS: readonly DiagnosticKind[] = ['always', 'eventually', 'assertion', 'wait', 'command']

/**
 * Explains the object of a failure or, if it names none, the target of the failed command or an unready workload.
 *
 * @param cluster As the failed run left it.
 */
export function explainFailure<F extends Diagnostic>(cluster: Cluster, failure: F): F {
  const { kind, object } = failure
  if (!EXPLAINED_KINDS.includes(kind) || 'explanation' in failure || usesExternalEtcd(cluster.options)) return failure
  const unready = listWorkloads(cluster).find(({ topLevel, problem }) => topLevel && problem !== undefined)
  if (object === null && unready === undefined && kind !== 'command') return failure
  const trace = tryTraceRun(cluster)
  if (trace === undefined) return failure
  const named = findKeyOfObjectId(trace, object ?? '')
  const explanation = named === undefined ? explainSuspect(trace, kind, unready?.id) : explainNamed(trace, kind, named)
  return explanation ? { ...failure, explanation } : failure
}

/** An `always` condition has just become false, so an earlier loss of readiness is not what it is about. */
const explainNamed = (trace: ClusterTrace, kind: DiagnosticKind, key: string): Explanation =>
  (kind === 'always' ? undefined : explainProblem(trace, [key])) ?? explainObject(trace, key)

/** A check that waits for nothing is blamed on an unready workload only if the last command or a later fault led there. */
function explainSuspect(trace: ClusterTrace, kind: DiagnosticKind, unreadyId = ''): Explanation | undefined {
  const keys = [kind === 'command' ? findCommandTarget(trace) : undefined, findKeyOfObjectId(trace, unreadyId)]
  const explanation = explainProblem(
    trace,
    keys.filter((key) => key !== undefined),
  )
  if (kind !== 'always' && kind !== 'assertion') return explanation
  const interventions = listChanges(trace).filter((change) => change.kind === 'fault' || change.component === 'kubectl')
  const lastCommand = interventions.findLast((change) => change.kind !== 'fault')
  // The writes of one command all have it as their cause.
  const since = lastCommand?.kind === 'write' && lastCommand.cause >= 0 ? lastCommand.cause : (lastCommand?.id ?? 0)
  const recent = new Set(interventions.map(({ id }) => id).filter((id) => id >= since))
  return explanation?.lines.some(({ change = -1 }) => recent.has(change)) ? explanation : undefined
}

/** Explains the first failure, which is the one that has ended the run. */
export function explainVerdict<V extends { readonly failures: readonly Diagnostic[] }>(
  cluster: Cluster,
  verdict: V,
): V {
  const [first, ...others] = verdict.failures
  return first === undefined ? verdict : { ...verdict, failures: [explainFailure(cluster, first), ...others] }
}

/** Explains the first object that has or had a problem. Each is given as `Kind/namespace/name` or `Kind/name`. */
export const explainObjectIds = (trace: ClusterTrace, ids: readonly string[]): Explanation | undefined =>
  explainProblem(
    trace,
    ids.flatMap((id) => findKeyOfObjectId(trace, id) ?? []),
  )

/** A replay runs the user's controllers again. If they are not deterministic, the failure is still reported. */
export function tryTraceRun(cluster: Cluster, recording?: Recording): ClusterTrace | undefined {
  try {
    return cluster.traceRun(recording)
  } catch {
    return undefined
  }
}

/** Returns the key of the first object that the last command changed. */
function findCommandTarget(trace: ClusterTrace): string | undefined {
  const changes = listChanges(trace)
  const command = changes.findLast(({ kind }) => kind === 'command')
  return changes.find(({ cause, kind }) => kind === 'write' && cause === command?.id)?.key
}
