/** Finds the release that accepts a value or CEL function that the cluster's release refuses. */
import { type Features, resolveFeatures } from './features.ts'
import { KUBERNETES_VERSIONS } from './releases.ts'

/**
 * Names the nearest release, later ones first, in which a refused field is valid with the default gates.
 *
 * @param listRefused Returns the field paths that are refused with the given features.
 */
export function explainRefusal(
  features: Features,
  listRefused: (features: Features) => readonly string[],
): string | undefined {
  const { release, gates } = features
  const refused = listRefused(features)
  const index = KUBERNETES_VERSIONS.indexOf(release)
  const later = KUBERNETES_VERSIONS.slice(Object.keys(gates).length > 0 ? index : index + 1)
  for (const other of [...later, ...KUBERNETES_VERSIONS.slice(0, index).reverse()]) {
    const remaining = listRefused(resolveFeatures({ kubernetesVersion: other }))
    // A release may report the same mistake at a longer or shorter path.
    const accepted = refused.find((field) => !remaining.some((path) => isOnSamePath(path, field)))
    if (accepted === undefined) continue
    return other === release
      ? `Kubernetes ${other} accepts ${accepted} with its default feature gates`
      : `Kubernetes ${other} accepts ${accepted}, but the simulated version is ${release}`
  }
  return undefined
}

const isOnSamePath = (a: string, b: string): boolean => a.startsWith(b) || b.startsWith(a)
