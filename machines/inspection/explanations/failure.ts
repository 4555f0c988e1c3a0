/** Chooses the object to blame for a failed check, for the terminal and for the inspector. */
import type { DiagnosticKind } from '#runtime/verdict'
import { listChanges } from '../changes/changes.ts'
import type { Explanation } from '../changes/types.ts'
import type { ClusterTrace, FailedCheck } from '../trace.ts'
import { explainObject, explainProblem } from './explain.ts'
import { findKeyOfObjectId } from './subject.ts'

/** The other kinds are about the test or about a component, not about the state of an object. */
const EXPLAINED_KINDS: readonly DiagnosticKind[] = ['always', 'eventually', 'assertion', 'wait', 'command']

/** Returns whether a trace could explain the failure. */
export const hasSuspect = ({ kind, object, unreadyWorkload }: FailedCheck): boolean =>
  EXPLAINED_KINDS.includes(kind) && (kind === 'command' || (object ?? unreadyWorkload) !== undefined)

/** Explains the object of a failure or, if it names none, the target of the failed command or an unready workload. */
export function explainFailedCheck(trace: ClusterTrace, check: FailedCheck): Explanation | undefined {
  if (!hasSuspect(check)) return undefined
  const { kind, object = '', unreadyWorkload } = check
  const named = findKeyOfObjectId(trace, object)
  return named === undefined ? explainSuspect(trace, kind, unreadyWorkload) : explainNamed(trace, kind, named)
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

/** Returns the key of the first object that the last command changed. */
function findCommandTarget(trace: ClusterTrace): string | undefined {
  const changes = listChanges(trace)
  const command = changes.findLast(({ kind }) => kind === 'command')
  return changes.find(({ cause, kind }) => kind === 'write' && cause === command?.id)?.key
}
