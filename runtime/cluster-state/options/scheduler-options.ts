/** Converts cluster options into the scheduler's configuration. */

import { getErrorMessage } from '#actor-model/base/error-message'
import { InvalidOptionsError } from '#actor-model/options/invalid-options-error'
import { parseYamlInput } from '#base/encoding/syntax-errors'
import {
  parseSchedulerConfiguration,
  type SchedulerConfiguration,
} from '#machines/control-plane/kube-scheduler/configuration/configuration'
import { formatConfigProblem } from '#machines/control-plane/kube-scheduler/configuration/field-reader'
import { EXTENSION_POINTS_BY_PLUGIN } from '#machines/control-plane/kube-scheduler/framework/profile'
import type { ResolvedClusterOptions } from './schema.ts'

/**
 * Returns the scheduler's configuration with defaults applied.
 *
 * @throws {InvalidOptionsError} With the path of every invalid field.
 */
export function resolveSchedulerConfiguration({
  schedulerConfiguration,
  schedulerRate: rate,
  permitPlugins,
  schedulerPlugins,
}: ResolvedClusterOptions): SchedulerConfiguration {
  const taken = new Set([...Object.keys(EXTENSION_POINTS_BY_PLUGIN), ...permitPlugins.map(({ id }) => id)])
  for (const [i, { name }] of schedulerPlugins.entries()) {
    if (taken.has(name))
      throw InvalidOptionsError.at(['schedulerPlugins', i, 'name'], `there is already a plugin named "${name}"`)
    taken.add(name)
  }
  const source = schedulerConfiguration === undefined ? EMPTY_CONFIGURATION : parseConfiguration(schedulerConfiguration)
  const { configuration, problems } = parseSchedulerConfiguration(
    source,
    permitPlugins.map(({ id }) => id),
    schedulerPlugins,
  )
  if (configuration === undefined)
    throw InvalidOptionsError.at(PATH, problems.map(formatConfigProblem).join('\nschedulerConfiguration: '))
  if (rate === 'as configured') return configuration
  return { ...configuration, client: rate === 'unlimited' ? UNLIMITED : { qps: rate.perSecond, burst: rate.burst } }
}

const PATH = ['schedulerConfiguration']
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
    return parseYamlInput(source)
  } catch (error) {
    throw InvalidOptionsError.at(PATH, getErrorMessage(error))
  }
}
