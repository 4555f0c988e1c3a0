/** Answers whether a cluster has a feature. Behaviour asks for a gate, never for a version. */

import type { EventDeliveryMetadata } from '#actor-model/contract'
import { compareKeys } from '#base/collections/compare'
import { getOwnProperty } from '#base/collections/own-property'
import { FEATURE_GATES, type FeatureGateSpec } from './gate-table.ts'
import {
  DEFAULT_KUBERNETES_VERSION,
  isAtLeast,
  isInRange,
  KUBERNETES_VERSIONS,
  type KubernetesVersion,
} from './releases.ts'
import { UNGATED_CHANGES } from './ungated-changes.ts'

/** The name of a feature gate of any supported release, such as `PodLevelResources`. */
export type FeatureGate = keyof typeof FEATURE_GATES
/** The value of `--feature-gates`. */
export type FeatureGates = Readonly<Partial<Record<FeatureGate, boolean>>>
/** A gate, or a change that upstream made without one. */
export type Feature = FeatureGate | keyof typeof UNGATED_CHANGES

/** A release with its gate overrides. Obtain it from `resolveFeatures`, so that its identity can key a cache. */
export interface Features {
  readonly release: KubernetesVersion
  readonly gates: FeatureGates
}

const featuresByKey = new Map<string, Features>()

/** Returns the same object for the same release and overrides. It accepts cluster options. */
export function resolveFeatures({
  kubernetesVersion: release = DEFAULT_KUBERNETES_VERSION,
  featureGates = {},
}: {
  readonly kubernetesVersion?: KubernetesVersion | undefined
  readonly featureGates?: FeatureGates | undefined
} = {}): Features {
  const overrides = Object.entries(featureGates).sort(compareKeys)
  const key = [release, ...overrides].join()
  return featuresByKey.getOrInsertComputed(key, () => ({ release, gates: Object.fromEntries(overrides) }))
}

const DEFAULT_FEATURES = resolveFeatures()

/**
 * The features of the cluster in which a machine runs, like upstream's `DefaultFeatureGate`. A machine outside a
 * cluster gets those of the default release.
 *
 * @example
 * when((context, _event, delivery) => isEnabled(getFeatures(delivery), 'OrderedNamespaceDeletion'))
 */
export const getFeatures = ({ environment }: Pick<EventDeliveryMetadata, 'environment'>): Features =>
  (environment as Features | undefined) ?? DEFAULT_FEATURES

export const findGateSpec = (name: string): FeatureGateSpec | undefined =>
  getOwnProperty<FeatureGateSpec>(FEATURE_GATES, name)

const isFeatureGate = (name: string): name is FeatureGate => Object.hasOwn(FEATURE_GATES, name)

export function isEnabled({ release, gates }: Features, feature: Feature): boolean {
  if (!isFeatureGate(feature)) return isAtLeast(release, UNGATED_CHANGES[feature])
  return gates[feature] ?? isEnabledByDefault(release, FEATURE_GATES[feature])
}

export function isEnabledByDefault(release: KubernetesVersion, { on, off, onAgain }: FeatureGateSpec): boolean {
  const hasReached = (change: KubernetesVersion | undefined) => change !== undefined && isAtLeast(release, change)
  return hasReached(onAgain) || (hasReached(on) && !hasReached(off))
}

/** The gates that `--feature-gates` can name in a release. */
export const listFeatureGates = (release: KubernetesVersion): readonly FeatureGate[] =>
  Object.keys(FEATURE_GATES)
    .filter(isFeatureGate)
    .filter((gate) => isInRange(release, FEATURE_GATES[gate] as FeatureGateSpec))

/** Says where a gate that is disabled in `features` is enabled, as in `ImageVolume is on by default from 1.35`. */
export function describeGateDefault({ release }: Features, gate: FeatureGate): string {
  const spec: FeatureGateSpec = FEATURE_GATES[gate]
  const first = KUBERNETES_VERSIONS.find((other) => isAtLeast(other, release) && isEnabledByDefault(other, spec))
  if (first === release) return `featureGates turns ${gate} off`
  return first === undefined
    ? `${gate} is off by default in every supported release`
    : `${gate} is on by default from Kubernetes ${first}`
}
