/** An experiment of the user's for a manifest check. It is the public part of the interface of the built-in ones. */

import * as v from 'valibot'
import { rejectExtraArguments } from '#actor-model/options/arguments'
import { parseOptions } from '#actor-model/options/parse'
import { closedObject, functionSchema, listOf, oneOf, stringOf } from '#base/schema'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '../cluster.ts'

/** A workload from the manifests that are being checked. */
export interface ExperimentWorkload {
  /** `Kind/namespace/name`. */
  readonly id: string
  readonly object: ApiObject
}

/**
 * The argument of an experiment's `plan`: the application after it has been deployed. Each run of the experiment starts
 * from a copy of this cluster.
 */
export interface DeployedApplicationView {
  /** The cluster with the deployed application. Use it only for queries. */
  readonly cluster: Cluster
  /** The workloads that have ready pods. */
  readonly running: readonly ExperimentWorkload[]
}

/** One run of an experiment. */
export interface ExperimentPlan {
  /** Tells this run apart from the experiment's other runs. It is usually an object, as `Kind/namespace/name`. */
  readonly target?: string
  /** Names the disruption in the report, such as `'a rollout'`. It completes sentences such as "… during a rollout". */
  readonly description: string
  /** The workloads that this run disrupts. All other workloads must stay unaffected. */
  readonly affected: readonly { readonly id: string }[]
}

/** What an experiment has found. Its `property` is `custom`, and its `cause` is `custom/NAME`. */
export interface ExperimentFinding {
  /** The object to change, as `Kind/namespace/name`. */
  readonly object: string
  readonly message: string
  /** Default `'error'`. */
  readonly severity?: 'error' | 'warning'
  /** Lines of text that support the finding. */
  readonly evidence?: readonly string[]
  /** Says what to change in order to fix the problem. */
  readonly fix?: string
  /** Strategic merge patches for `object`, which the check tries in order. */
  readonly patches?: readonly { readonly patch: object; readonly description: string }[]
}

/**
 * The argument of an experiment's `disrupt`, and of its own checks in `properties`. It describes one run of the
 * experiment.
 */
export interface ExperimentContext {
  /** This run's own copy of the cluster with the deployed application. */
  readonly cluster: Cluster
  /** The `target` that `plan` gave this run, or `''`. */
  readonly target: string
  readonly description: string
  /** The workloads to act on, as `Kind/namespace/name`. */
  readonly affected: readonly string[]
  /**
   * Advances simulated time until `isDone` returns true, or until nothing has made progress for the check's `timeout`.
   */
  waitUntil(isDone: () => boolean): void
  /** Records a finding. */
  report(finding: ExperimentFinding): void
  /** Adds a measurement to the report, such as how long a recovery took. A measurement does not fail the check. */
  measure(object: string, message: string): void
  /** Records that this run could not test an object. The report shows that result as `?`. */
  skip(object: string, reason: string): void
}

/** The built-in properties that an experiment can ask for. */
export type ExperimentProperty = 'unaffected-workloads' | 'available' | 'no-failed-requests' | 'recovers' | 'budget'

/** An experiment for `check.customExperiments`. Its functions are synchronous and deterministic. */
export interface CustomExperiment {
  /** Lower-case letters, digits and hyphens. */
  readonly name: string
  /**
   * What the manifests must contain for the experiment to apply. If `plan` returns no runs, this text completes the
   * message "it needs …".
   */
  readonly needs?: string
  /** Lists the runs. Default: one run that affects every running workload. */
  readonly plan?: (deployed: DeployedApplicationView) => readonly ExperimentPlan[]
  /**
   * Whether the disruption is planned, like a drain, or unplanned, like a lost node. With `'voluntary'`, the default,
   * requests must succeed throughout. With `'involuntary'`, they must succeed only afterwards.
   */
  readonly traffic?: 'voluntary' | 'involuntary'
  /**
   * Disrupts the application in `run.cluster`. Afterwards, the check waits for the workloads to become ready, and
   * reports those that do not.
   */
  readonly disrupt: (run: ExperimentContext) => void
  /**
   * What to check at the end of each run, in order: built-in properties by name, or your own functions. The default is
   * `unaffected-workloads`, `available` and `no-failed-requests`. With `traffic: 'involuntary'`, `recovers` takes the
   * place of `no-failed-requests`.
   */
  readonly properties?: readonly (ExperimentProperty | ((run: ExperimentContext) => void))[]
}

const propertyNameSchema = oneOf<ExperimentProperty>([
  'unaffected-workloads',
  'available',
  'no-failed-requests',
  'recovers',
  'budget',
])

export const customExperimentSchema = closedObject({
  name: stringOf('a name such as "cache-flush"', (name) => /^[a-z][a-z0-9-]{0,62}$/.test(name)),
  needs: v.optional(stringOf('a phrase such as "a Redis StatefulSet"')),
  plan: v.optional(functionSchema()),
  traffic: v.optional(oneOf(['voluntary', 'involuntary'])),
  disrupt: functionSchema(),
  properties: v.optional(
    listOf(v.lazy((item) => (typeof item === 'function' ? functionSchema() : propertyNameSchema))),
  ),
}) as v.GenericSchema<CustomExperiment>

/**
 * Defines an experiment for `orrery check` and `checkManifests`. List it under `customExperiments`.
 *
 * @throws {InvalidOptionsError} When a field is unknown or invalid.
 * @example
 * const outage = defineExperiment({
 *   name: 'node-1-outage',
 *   traffic: 'involuntary',
 *   disrupt({ cluster }) {
 *     cluster.faults.inject({ kind: 'power', host: 'node-1', duration: '30s' })
 *     cluster.run('1m')
 *   },
 * })
 */
export function defineExperiment(experiment: CustomExperiment): CustomExperiment {
  rejectExtraArguments('defineExperiment(experiment)', arguments)
  return parseOptions(customExperimentSchema, experiment, 'defineExperiment')
}
