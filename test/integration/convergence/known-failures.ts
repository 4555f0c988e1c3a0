/** Cases in which Kubernetes v1.32 itself does not converge. The simulator reproduces them. */
import type { Counterexample } from '#runtime/testing/search/search'

export interface KnownConvergenceFailure {
  readonly controller: string
  /** A prefix of the fault scenario's name. By default any fault matches. */
  readonly faultPrefix?: string
  /**
   * A prefix of every reported difference other than "expected state not reached". By default any difference matches.
   */
  readonly detailPrefix?: string
  readonly explanation: string
}

export const KNOWN_CONVERGENCE_FAILURES: readonly KnownConvergenceFailure[] = [
  {
    controller: 'taint-eviction',
    faultPrefix: 'API server crashes',
    // From the upstream source: a failed timed worker is dropped, and PodUpdated and NodeUpdated skip objects with
    // unchanged tolerations, node and taints, which includes everything that an informer relists.
    explanation:
      'An eviction is tried five times, 10 ms apart (tainteviction.deletePodHandler), and then not again before the pod or its node changes.',
  },
  {
    controller: 'node-lifecycle',
    detailPrefix: 'Pod default/a.status.conditions is ',
    // From the upstream source: MarkPodsNotReady runs only when the monitor itself sees Ready change from True to
    // Unknown, or retries a failure (nodesToRetry). processPod skips pods on nodes that the monitor has not seen yet.
    explanation:
      'After a restart or a lost response to its own write, the monitor finds the node already Unknown and never marks its pods not ready (monitorNodeHealth).',
  },
  {
    controller: 'job',
    faultPrefix: 'API server crashes',
    detailPrefix: 'unexpected Pod default/j-',
    // See kubernetes/kubernetes#130103. The fix, #130333, came in v1.34, and needs the response to the last status update.
    explanation:
      'While the Job cache is stale, pods without the finalizer are not counted (syncJob), so the controller creates new pods for a completed Job.',
  },
]

const NOT_CONVERGED_PREFIX = 'expected state not reached'

export const isKnownFailure = (controller: string, failure: Counterexample): boolean =>
  KNOWN_CONVERGENCE_FAILURES.some(
    (knownFailure) => knownFailure.controller === controller && matchesFailure(knownFailure, failure),
  )

const matchesFailure = (
  { faultPrefix = '', detailPrefix = '' }: KnownConvergenceFailure,
  failure: Counterexample,
): boolean =>
  (failure.variant ?? '').startsWith(faultPrefix) &&
  failure.details.some((detail) => detail.startsWith(detailPrefix)) &&
  failure.details.every((detail) => detail.startsWith(NOT_CONVERGED_PREFIX) || detail.startsWith(detailPrefix))
