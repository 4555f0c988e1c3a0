/**
 * Chooses the objects without which the check can go on after a failed installation, so that one mistake does not hide
 * all other problems. What the absence of these objects may have caused is left out of the report.
 */

import type { FindingCause } from '#runtime/manifest-check/rules/index'
import type { Problem } from './problems.ts'

const OF_AUTOSCALER: readonly FindingCause[] = [
  'longer-outage',
  'no-disruptions',
  'rollout-exceeds-budget',
  'single-replica',
  'update-strategy',
]

/** The kinds that no pod needs in order to start, and the findings that their absence can cause. */
const CONSEQUENCES: Readonly<Record<string, readonly FindingCause[]>> = {
  Ingress: [],
  HTTPRoute: [],
  GRPCRoute: [],
  CronJob: [],
  HorizontalPodAutoscaler: OF_AUTOSCALER,
  ScaledObject: OF_AUTOSCALER,
  PodDisruptionBudget: ['colocated-replicas', 'longer-outage', 'no-budget'],
}

/** Other objects may name, select or call an object of any other kind, or get a permission from it. */
const DEFAULT_CONSEQUENCES: readonly FindingCause[] = [
  'backend',
  'broken-reference',
  'denied-route',
  'dependency',
  'detached-route',
  'dns',
  'forbidden',
  'inactive',
  'longer-outage',
  'missing-role',
  'missing-subject',
  'misspelt-name',
  'selector-mismatch',
  'unmatched-selector',
  'unreachable-route',
]

const findConsequences = (object: string): readonly string[] | undefined =>
  CONSEQUENCES[object.slice(0, object.indexOf('/'))]

/** If the rest does not start without such an object, that may be the only reason. */
export const mayBeNeededToStart = (object: string): boolean => findConsequences(object) === undefined

/** Returns nothing if another problem keeps the application from starting too. */
export function listOmissibleObjects(problems: readonly Problem[]): string[] {
  const errors = problems.filter(({ label }) => label === 'ERROR' || label === 'FAIL')
  const failedHooks = errors.filter(({ cause }) => cause === 'hook-failed')
  const listObjects = (listed: readonly Problem[]) => [
    ...new Set(listed.flatMap(({ subjects }) => subjects.map(({ object }) => object))),
  ]
  if (failedHooks.length > 0) return listObjects(failedHooks)
  const isOmissible = ({ cause, subjects }: Problem) =>
    cause === 'rejected' ||
    (cause === 'missing-reference' && !subjects.some(({ object }) => mayBeNeededToStart(object)))
  return errors.every(isOmissible) ? listObjects(errors) : []
}

/** Keeps the problems of the rest that would remain once the objects in `errors` are corrected. */
export function omitConsequences(problems: readonly Problem[], errors: readonly Problem[]): Problem[] {
  // A hook is gone or finished while the application runs, so only the start can depend on it.
  const absent = listOmissibleObjects(errors.filter(({ cause }) => cause !== 'hook-failed'))
  const causes = absent.flatMap((object) => findConsequences(object) ?? DEFAULT_CONSEQUENCES)
  // A workload without its Service, for example, gets no requests.
  const mayLackTests = absent.some(mayBeNeededToStart)
  return problems.filter(({ label, cause = '' }) => (label === 'UNTESTED' ? !mayLackTests : !causes.includes(cause)))
}
