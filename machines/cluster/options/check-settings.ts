/** The settings of a manifest check: the `check` section of the config file. */

import { type Duration, toMilliseconds } from '../time.ts'
import { InvalidOptionsError } from './invalid-options-error.ts'

export const EXPERIMENT_NAMES = [
  'deploy',
  'reapply',
  'rollout',
  'bad-release',
  'config-change',
  'scale',
  'pod-loss',
  'drain',
  'node-loss',
  'zone-loss',
  'control-plane-outage',
  'teardown',
] as const
export type ExperimentName = (typeof EXPERIMENT_NAMES)[number]

const PROPERTIES = [
  'completes',
  'ready',
  'available',
  'no-failed-requests',
  'recovers',
  'bystanders',
  'budget',
  'spread',
  'autoscaler',
  'config-follows',
  'reachable',
] as const
export type ManifestProperty = (typeof PROPERTIES)[number]

/** Hides the findings that match all given fields. */
export interface Suppression {
  /** `Kind/namespace/name`. `*` matches any text. */
  readonly object?: string
  readonly experiment?: ExperimentName
  readonly property?: ManifestProperty
  readonly cause?: string
  /** For the reader of the config file. */
  readonly reason?: string
}

export interface CheckSettings {
  /** Default: all. `deploy` always runs. */
  readonly experiments?: readonly ExperimentName[]
  /** The lowest severity that fails the check. Default `'error'`. */
  readonly failOn?: 'error' | 'warning' | 'never'
  readonly suppress?: readonly Suppression[]
  /** How long an operation may make no progress, in virtual time. Default `'5m'`. */
  readonly timeout?: Duration
  /** The failed requests allowed per Service in one voluntary disruption. Default 0. */
  readonly maxFailedRequests?: number
  /** The longest outage allowed after an involuntary disruption. By default outages are only measured. */
  readonly maxOutage?: Duration
  /** Whether to re-run experiments with the suggested patches. Default true. */
  readonly verify?: boolean
}

function requireKnown(noun: string, values: readonly unknown[], known: readonly unknown[]): void {
  const unknown = values.find((value) => value !== undefined && !known.includes(value))
  if (unknown !== undefined)
    throw new InvalidOptionsError(`check: unknown ${noun} "${unknown}"; choose from ${known.join(', ')}`)
}

/** @throws {InvalidOptionsError} When a setting is unknown or invalid. */
export function validateCheckSettings(settings: CheckSettings): void {
  const { experiments = [], suppress = [], maxFailedRequests = 0 } = settings
  requireKnown('setting', Object.keys(settings), [
    'experiments',
    'failOn',
    'suppress',
    'timeout',
    'maxFailedRequests',
    'maxOutage',
    'verify',
  ])
  if (![experiments, suppress].every(Array.isArray))
    throw new InvalidOptionsError('check: experiments and suppress must be lists')
  requireKnown('experiment', [...experiments, ...suppress.map(({ experiment }) => experiment)], EXPERIMENT_NAMES)
  requireKnown('severity', [settings.failOn], ['error', 'warning', 'never'])
  requireKnown('suppression field', suppress.flatMap(Object.keys), [
    'object',
    'experiment',
    'property',
    'cause',
    'reason',
  ])
  requireKnown(
    'property',
    suppress.map(({ property }) => property),
    PROPERTIES,
  )
  if (suppress.some(({ reason, ...selectors }) => Object.keys(selectors).length === 0))
    throw new InvalidOptionsError('check: a suppression needs an object, experiment, property or cause')
  if (!(maxFailedRequests >= 0)) throw new InvalidOptionsError('check: maxFailedRequests must be a number from 0 up')
  for (const duration of [settings.timeout, settings.maxOutage]) toMilliseconds(duration ?? 0)
}
