/** An experiment of the user's for a manifest check. It is the public part of the interface of the built-in ones. */

import * as v from 'valibot'
import { closedObject, functionSchema, listOf, oneOf, stringOf } from '#base/schema'
import type { ApiObject } from '#protocol/objects'
import { rejectExtraArguments } from '#runtime/base/options/arguments'
import { parseOptions } from '#runtime/base/options/parse'
import type { Cluster } from '../cluster.ts'

/** A workload of the input. */
export interface ExperimentWorkload {
  /** `Kind/namespace/name`. */
  readonly id: string
  readonly object: ApiObject
}

/** The deployed application, from which each run forks. */
export interface DeployedApplicationView {
  /** For queries only. */
  readonly cluster: Cluster
  /** The workloads that have ready pods. */
  readonly running: readonly ExperimentWorkload[]
}

/** One run of an experiment. */
export interface ExperimentPlan {
  /** Tells the runs of an experiment apart. Usually an object, as `Kind/namespace/name`. */
  readonly target?: string
  /** Completes sentences such as "… during a rollout". */
  readonly description: string
  /** The workloads to act on. All others must stay unaffected. */
  readonly affected: readonly { readonly id: string }[]
}

/** What an experiment has found. Its `property` is `custom`, and its `cause` is `custom/NAME`. */
export interface ExperimentFinding {
  /** The object to change, as `Kind/namespace/name`. */
  readonly object: string
  readonly message: string
  /** Default `'error'`. */
  readonly severity?: 'error' | 'warning'
  readonly evidence?: readonly string[]
  readonly fix?: string
  /** Strategic merge patches for `object`, which the check tries in order. */
  readonly patches?: readonly { readonly patch: object; readonly description: string }[]
}

/** A run in progress. */
export interface ExperimentContext {
  /** The run's own fork of the deployed cluster. */
  readonly cluster: Cluster
  /** That of the plan, or `''`. */
  readonly target: string
  readonly description: string
  /** The workloads to act on, as `Kind/namespace/name`. */
  readonly affected: readonly string[]
  /** Advances simulated time until `isDone`, or until nothing has made progress for the check's `timeout`. */
  waitUntil(isDone: () => boolean): void
  /** Records a finding. */
  report(finding: ExperimentFinding): void
  /** Records something that is no finding. */
  measure(object: string, message: string): void
  /** Records that the run says nothing about an object, which is shown as `?`. */
  skip(object: string, reason: string): void
}

/** The built-in properties that an experiment can ask for. */
export type ExperimentProperty = 'unaffected-workloads' | 'available' | 'no-failed-requests' | 'recovers' | 'budget'

/** An experiment for `check.customExperiments`. Its functions are synchronous and deterministic. */
export interface CustomExperiment {
  /** Lower-case letters, digits and hyphens. */
  readonly name: string
  /** What the input must have, to complete "it needs …" if nothing is planned. */
  readonly needs?: string
  /** Lists the runs. Default: one run that affects every running workload. */
  readonly plan?: (deployed: DeployedApplicationView) => readonly ExperimentPlan[]
  /** Whether requests must succeed throughout (`'voluntary'`, the default) or only afterwards. */
  readonly traffic?: 'voluntary' | 'involuntary'
  /** Acts on `run.cluster`. Afterwards, the check waits for the workloads to be ready, and reports those that are not. */
  readonly disrupt: (run: ExperimentContext) => void
  /**
   * Checked in order, at the end. Default: `unaffected-workloads`, `available`, and `no-failed-requests` or, for involuntary
   * traffic, `recovers`.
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
