/** Finds the release that accepts a value or CEL function that the cluster's release refuses. */
import type { FieldError } from '../validation/field-errors.ts'
import { type Features, resolveFeatures } from './features.ts'
import { KUBERNETES_VERSIONS } from './releases.ts'

/**
 * Names the nearest release, later ones first, in which a refused field is valid with the default gates.
 *
 * @param errors The result of `validate(features)`.
 */
export function explainRefusal(
  features: Features,
  errors: readonly FieldError[],
  validate: (features: Features) => readonly FieldError[],
): string | undefined {
  const { release, gates } = features
  const index = KUBERNETES_VERSIONS.indexOf(release)
  const later = KUBERNETES_VERSIONS.slice(Object.keys(gates).length > 0 ? index : index + 1)
  for (const other of [...later, ...KUBERNETES_VERSIONS.slice(0, index).reverse()]) {
    const remaining = validate(resolveFeatures({ kubernetesVersion: other }))
    // A release may report the same mistake at a longer or shorter path.
    const accepted = errors.find(({ field }) => !remaining.some((error) => isOnSamePath(error.field, field)))
    if (accepted === undefined) continue
    return other === release
      ? `Kubernetes ${other} accepts ${accepted.field} with its default feature gates`
      : `Kubernetes ${other} accepts ${accepted.field}, but the simulated version is ${release}`
  }
  return undefined
}

const isOnSamePath = (a = '', b = ''): boolean => a.startsWith(b) || b.startsWith(a)
