/** Finds the release that accepts a value or CEL function that the cluster's release refuses. */
import { type Features, resolveFeatures } from './features.ts'
import { KUBERNETES_VERSIONS } from './releases.ts'

/**
 * Names the nearest release, later ones first, that refuses no field with the default gates. A release that refuses
 * only fewer fields is not named, because changing to it would not help.
 *
 * @param listRefused Returns the field paths that are refused with the given features.
 */
export function explainRefusal(
  features: Features,
  listRefused: (features: Features) => readonly string[],
): string | undefined {
  const { release, gates } = features
  const [field] = listRefused(features)
  if (field === undefined) return undefined
  const index = KUBERNETES_VERSIONS.indexOf(release)
  const later = KUBERNETES_VERSIONS.slice(Object.keys(gates).length > 0 ? index : index + 1)
  for (const other of [...later, ...KUBERNETES_VERSIONS.slice(0, index).reverse()]) {
    if (listRefused(resolveFeatures({ kubernetesVersion: other })).length > 0) continue
    return other === release
      ? `Kubernetes ${other} accepts ${field} with its default feature gates`
      : `Kubernetes ${other} accepts ${field}, but the simulated version is ${release}`
  }
  return undefined
}
