/** The public types that observations and rules use. They are JSON data. */

import type { ExperimentName } from '#runtime/cluster/config/check-settings'

/**
 * A strategic merge patch that may fix a finding. `object` names the object in your manifests, as
 * `Kind/namespace/name`.
 */
export interface SuggestedPatch {
  readonly object: string
  readonly patch: object
  readonly description: string
}

/** One run of an experiment, on a copy of the cluster with the deployed application. */
export interface ExperimentJob {
  readonly experiment: ExperimentName
  /** A workload, ConfigMap or Secret as `Kind/namespace/name`, a node or a zone. */
  readonly target?: string
  /** A key of the experiment's `variants`, such as `cordoned`. */
  readonly variant?: string
}

/** What can go wrong in an experiment, whatever the cause. */
export type HarmKind =
  | 'stuck'
  | 'failed-hook'
  | 'rejection'
  | 'blocked-eviction'
  | 'undeleted-object'
  | 'disturbance'
  | 'downtime'
  | 'outage'
  | 'failed-requests'

/** An informational note in the report: an effect that no manifest can prevent, or something that was not checked. */
export interface Measurement {
  readonly experiment: ExperimentName
  readonly object: string
  readonly message: string
  readonly outageMs?: number
}

/** The ready pods of a workload (a step function), or the failed requests to a Service so far (piecewise linear). */
export interface TimeSeries {
  readonly object: string
  readonly metric: 'readyReplicas' | 'failedRequests'
  readonly points: readonly (readonly [atMs: number, value: number])[]
}
