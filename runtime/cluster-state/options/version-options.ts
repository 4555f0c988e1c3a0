/** The options `kubernetesVersion` and `featureGates`. */

import * as v from 'valibot'
import { findSimilarName } from '#actor-model/base/nearest'
import { type FeatureGates, findGateSpec, isEnabledByDefault, listFeatureGates } from '#api/versions/features'
import type { FeatureGateSpec } from '#api/versions/gate-table'
import { isAtLeast, isInRange, KUBERNETES_VERSIONS, type KubernetesVersion } from '#api/versions/releases'
import { booleanSchema, expecting, mapOf } from '#base/schema'

/** YAML reads `1.34` as a number, and kubectl prints `v1.34.3`. */
const toMinorVersion = (version: unknown): string => String(version).replace(/^v?(\d+\.\d+)(\.\d+)?$/, '$1')

export const kubernetesVersionSchema = v.pipe(
  v.custom<KubernetesVersion>(
    (version) => KUBERNETES_VERSIONS.some((release) => release === toMinorVersion(version)),
    expecting(`one of ${KUBERNETES_VERSIONS.join(', ')}`),
  ),
  v.metadata({ enum: [...KUBERNETES_VERSIONS, ...KUBERNETES_VERSIONS.map(Number)] }),
  v.transform((version) => toMinorVersion(version) as KubernetesVersion),
)

/** The names are checked by `findGateProblem`, because they depend on the release. */
export const featureGatesSchema: v.GenericSchema<FeatureGates> = mapOf(booleanSchema)

/** Says why the components of `release` would refuse to start with this gate, if they would. */
export function findGateProblem(release: KubernetesVersion, gate: string, value: boolean): string | undefined {
  const spec = findGateSpec(gate)
  if (spec === undefined) {
    const gates = listFeatureGates(release)
    const nearest = findSimilarName(gate, gates)
    const suggestion = nearest === undefined ? '' : ` Did you mean ${nearest}?`
    return `unknown feature gate.${suggestion} The gates of Kubernetes ${release} are ${gates.join(', ')}`
  }
  if (!isInRange(release, spec)) return `Kubernetes ${release} has no such gate; ${describeReleases(spec)}`
  const isLocked = spec.locked !== undefined && isAtLeast(release, spec.locked)
  if (isLocked && value !== isEnabledByDefault(release, spec))
    return `is locked to ${!value} since Kubernetes ${spec.locked}; remove it, or choose an earlier kubernetesVersion`
  return undefined
}

const describeReleases = (spec: FeatureGateSpec): string =>
  `it exists in ${KUBERNETES_VERSIONS.filter((release) => isInRange(release, spec)).join(', ')}`
