/** Converts cluster options into the scheduler's configuration. */

import type { AnyStateMachine } from 'xstate'
import { parse } from 'yaml'
import type { RateLimit } from '#client/util/token-bucket'
import {
  parseSchedulerConfiguration,
  type SchedulerConfiguration,
} from '#control-plane/kube-scheduler/configuration/configuration'
import { formatConfigProblem } from '#control-plane/kube-scheduler/configuration/field-reader'
import { InvalidOptionsError } from './invalid-options-error.ts'

/** The options of `createCluster` that configure the scheduler. */
export interface SchedulerOptions {
  /** A KubeSchedulerConfiguration, as YAML or an object. Default: kube-scheduler's default configuration. */
  readonly schedulerConfiguration: string | object | undefined
  /**
   * Custom scheduler Permit plugins: machines that respond to `permit.request`. Enable them by id in a profile of
   * `schedulerConfiguration`.
   */
  readonly permitPlugins: readonly AnyStateMachine[]
  /** Overrides the client rate limit of `schedulerConfiguration`. An explicit undefined removes the limit. */
  readonly schedulerRate: RateLimit | 'as configured' | undefined
}

/**
 * Returns the scheduler's configuration with defaults applied.
 *
 * @throws {InvalidOptionsError} With the path of every invalid field.
 */
export function resolveSchedulerConfiguration({
  schedulerConfiguration,
  schedulerRate: rate,
  permitPlugins,
}: SchedulerOptions): SchedulerConfiguration {
  const source = schedulerConfiguration === undefined ? EMPTY_CONFIGURATION : parseConfiguration(schedulerConfiguration)
  const { configuration, problems } = parseSchedulerConfiguration(
    source,
    permitPlugins.map(({ id }) => id),
  )
  if (configuration === undefined)
    throw new InvalidOptionsError(
      problems.map((problem) => `schedulerConfiguration: ${formatConfigProblem(problem)}`).join('\n'),
    )
  if (rate === 'as configured') return configuration
  return { ...configuration, client: rate === undefined ? UNLIMITED : { qps: rate.perSecond, burst: rate.burst } }
}

const EMPTY_CONFIGURATION = { apiVersion: 'kubescheduler.config.k8s.io/v1', kind: 'KubeSchedulerConfiguration' }
/** A rate limit high enough never to be reached. */
const UNLIMITED: SchedulerConfiguration['client'] = { qps: 1_000_000, burst: 1_000_000 }

/**
 * Parses text as YAML 1.1, as kubectl does.
 *
 * @throws {InvalidOptionsError} On a syntax error.
 */
function parseConfiguration(source: string | object): unknown {
  if (typeof source !== 'string') return source
  try {
    return parse(source, { version: '1.1' })
  } catch (error) {
    throw new InvalidOptionsError(`schedulerConfiguration: ${error instanceof Error ? error.message : String(error)}`)
  }
}
