/** The settings of a manifest check: the `check` section of the config file. */

import * as v from 'valibot'
import { durationSchema, parseOptions } from '#actor-model/options/parse'
import {
  booleanSchema,
  closedObject,
  expecting,
  listOf,
  oneOf,
  stringOf,
  stringSchema,
  wholeNumber,
} from '#base/schema'
import { type CustomExperiment, customExperimentSchema } from './custom-experiment.ts'

export const EXPERIMENT_NAMES = [
  'deploy',
  'reapply',
  'upgrade',
  'rollout',
  'bad-release',
  'config-change',
  'scale',
  'pod-loss',
  'drain',
  'node-loss',
  'zone-loss',
  'new-node',
  'cron-overlap',
  'control-plane-outage',
  'teardown',
] as const
/** The name of a built-in experiment of `checkManifests`. */
export type BuiltInExperimentName = (typeof EXPERIMENT_NAMES)[number]
/** The name of a built-in experiment, or of one in `customExperiments`. */
export type ExperimentName = BuiltInExperimentName | (string & Record<never, never>)

export const isBuiltInExperiment = (name: string): name is BuiltInExperimentName =>
  EXPERIMENT_NAMES.some((each) => each === name)

const PROPERTIES = [
  'completes',
  'ready',
  'available',
  'no-failed-requests',
  'recovers',
  'unaffected-workloads',
  'budget',
  'spread',
  'autoscaler',
  'config-follows',
  'reachable',
  'custom',
] as const
/** The name of a property that `checkManifests` checks. */
export type ManifestProperty = (typeof PROPERTIES)[number]

const createSuppressionSchema = (names: readonly ExperimentName[]) =>
  v.pipe(
    closedObject({
      /** The objects whose findings are hidden, as `Kind/namespace/name`. `*` matches any text. */
      object: v.exactOptional(stringOf('a pattern such as "Deployment/shop/*"')),
      /** The experiment whose findings are hidden. */
      experiment: v.exactOptional(oneOf(names)),
      /** The violated property. */
      property: v.exactOptional(oneOf(PROPERTIES)),
      /** The finding's `cause`, such as `single-replica`. */
      cause: v.exactOptional(stringOf('a cause such as "single-replica"')),
      /** The `detail` of a finding, such as the address `db:5432` of a `dependency`. */
      detail: v.exactOptional(stringSchema),
      /** Why the findings are hidden. `checkTest` hides an error only if the entry has a reason. */
      reason: v.exactOptional(stringSchema),
    }),
    v.check(
      ({ reason, ...selectors }) => Object.keys(selectors).length > 0,
      'a suppression needs an object, experiment, property or cause',
    ),
  )

/**
 * An entry of the option `suppress`, which hides the findings of a manifest check that match all of the given fields.
 */
export interface Suppression extends Readonly<v.InferInput<ReturnType<typeof createSuppressionSchema>>> {}

const createExperimentsSchema = (names: readonly ExperimentName[]): v.GenericSchema<readonly ExperimentName[]> =>
  v.pipe(listOf(oneOf(names)), v.minLength(1, expecting('at least one experiment')))

const customExperimentsSchema: v.GenericSchema<readonly CustomExperiment[]> = v.pipe(
  listOf(customExperimentSchema),
  v.check(
    (experiments) =>
      new Set(listExperimentNames({ customExperiments: experiments })).size ===
      EXPERIMENT_NAMES.length + experiments.length,
    'each experiment needs a name that no other one has, including the built-in ones',
  ),
)

/** To add a setting, add an entry. Its doc comment is also its description in the API reference and the JSON Schema. */
const createSettingsSchema = (names: readonly ExperimentName[]) =>
  closedObject({
    /** Your own experiments, made by `defineExperiment`. They run after the built-in ones. Default: none. */
    customExperiments: v.optional(customExperimentsSchema),
    /** The experiments to run. Default: all. `deploy` always runs. */
    experiments: v.optional(createExperimentsSchema(names)),
    /**
     * The Git branch that you deploy from, such as `origin/main`. With it, `checkTest` tests the upgrade from the merge
     * base of that branch and `HEAD`. Nothing else reads it. Default: none.
     */
    baseRef: v.optional(stringOf('a Git branch, such as "origin/main"', (text) => text !== '')),
    /**
     * Whether the check may pass even though no workload was tested, or an experiment that you asked for could not be
     * carried out. Default false.
     */
    allowUntested: v.optional(booleanSchema, false),
    /** The lowest severity that fails the check. Default `'error'`. */
    failOn: v.optional(oneOf(['error', 'warning', 'never']), 'error'),
    /**
     * When you compare with a previous version of your manifests (`base`), whether the findings that the previous
     * version also has fail the check. Default false.
     */
    failOnExisting: v.optional(booleanSchema, false),
    /**
     * Whether your manifests are deployed with client-side or server-side apply, which accept different changes. Default:
     * `'server'` for a chart with Helm 4, for Flux, and for Argo CD with `ServerSideApply=true`, and otherwise
     * `'client'`. Set `'client'` for a release that Helm 3 has installed, because Helm 4 keeps its method.
     */
    apply: v.optional(oneOf(['client', 'server'])),
    /** The findings to hide. Default: none. */
    suppress: v.optional(listOf<Suppression, Suppression>(createSuppressionSchema(names)), []),
    /**
     * How long an operation such as a rollout may go without progress before the check gives up on it, in simulated
     * time. Default `'5m'`.
     */
    timeout: v.optional(durationSchema, '5m'),
    /**
     * For how long the `deploy` experiment keeps simulating after the deployment, to find failures that come late. 0
     * turns this off. Default `'24h'`.
     */
    lookAhead: v.optional(durationSchema),
    /**
     * How many requests to each Service may fail during one voluntary disruption, such as a rollout or a drain. Default
     * 0.
     */
    maxFailedRequests: v.optional(wholeNumber(0)),
    /**
     * The longest outage that is allowed after an involuntary disruption, such as a lost node. By default, such outages
     * are reported but do not fail the check.
     */
    maxOutage: v.optional(durationSchema),
    /** Whether to confirm each suggested patch by running the check again with it. Default true. */
    verify: v.optional(booleanSchema, true),
  })

export const checkSettingsSchema = createSettingsSchema(EXPERIMENT_NAMES)

/** Returns the schema that also accepts the names of the experiments that `settings` defines. */
export function getCheckSettingsSchema(settings: unknown): typeof checkSettingsSchema {
  const { customExperiments } = Object(settings)
  const { success, output } = v.safeParse(customExperimentsSchema, customExperiments)
  return success ? createSettingsSchema(listExperimentNames({ customExperiments: output })) : checkSettingsSchema
}

/** The thresholds and suppressions of a manifest check. */
export interface CheckSettings extends Readonly<v.InferInput<typeof checkSettingsSchema>> {}

/** Check settings with their defaults filled in. */
export interface ResolvedCheckSettings extends Readonly<v.InferOutput<typeof checkSettingsSchema>> {}

/** @throws {InvalidOptionsError} When a setting is unknown or invalid. */
export const resolveCheckSettings = (settings: unknown): ResolvedCheckSettings =>
  parseOptions(getCheckSettingsSchema(settings), settings)

/** All experiments, in their order. */
export function listExperimentNames({
  customExperiments = [],
}: {
  readonly customExperiments?: readonly CustomExperiment[] | undefined
}): ExperimentName[] {
  return [...EXPERIMENT_NAMES, ...customExperiments.map(({ name }) => name)]
}

/** The experiments that run, in their order. */
export const listSelectedExperiments = (settings: CheckSettings): ExperimentName[] =>
  listExperimentNames(settings).filter((name) => name === 'deploy' || settings.experiments?.includes(name) !== false)
