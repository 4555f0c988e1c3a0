/**
 * Warnings for overlapping file paths in one volume (`warningsForOverlappingVirtualPaths` in pkg/api/pod/warnings.go).
 */
import type { core } from '#protocol/objects'

interface VolumePath {
  readonly path: string
  /** The projected volume source that defines the path; empty for other volume types. */
  readonly source: string
}
interface Items {
  readonly name?: string
  readonly items?: readonly { readonly path: string }[]
}

export function getOverlappingVolumePathWarnings({
  name,
  configMap,
  secret,
  downwardAPI,
  projected,
}: core.Volume): readonly string[] {
  const formatWarnings = (sourceName: string, paths: readonly VolumePath[]): readonly string[] =>
    findOverlaps(paths).map((overlap) => `volume "${name}" (${sourceName}): overlapping paths: ${overlap}`)
  return [
    ...formatWarnings(`ConfigMap "${configMap?.name}"`, listItemPaths(configMap, '')),
    ...formatWarnings(`Secret "${secret?.secretName}"`, listItemPaths(secret, '')),
    ...formatWarnings('DownwardAPI', listItemPaths(downwardAPI, '')),
    ...(projected?.sources ?? [])
      .filter((source) => Object.keys(source).length === 0)
      .map(() => `volume "${name}" (Projected) has no sources provided`),
    ...formatWarnings('Projected', listProjectedPaths(projected?.sources ?? [])),
  ]
}

const listItemPaths = (part: Items | undefined, source: string): readonly VolumePath[] =>
  (part?.items ?? []).map(({ path }) => ({ path: path.replace(/(?<!\/)\/+$/, ''), source }))

/**
 * A source without items repeats the previous source's paths, because upstream does not reset the list between sources.
 */
function listProjectedPaths(sources: readonly core.VolumeProjection[]): readonly VolumePath[] {
  let last: readonly VolumePath[] = []
  return sources
    .filter((source) => Object.keys(source).length > 0)
    .flatMap((source) => {
      last = listSourcePaths(source) ?? last
      return last
    })
}

function listSourcePaths(source: core.VolumeProjection): readonly VolumePath[] | undefined {
  const { configMap, secret, downwardAPI, serviceAccountToken: token, clusterTrustBundle: bundle } = source
  if (configMap?.items !== undefined) return listItemPaths(configMap, `ConfigMap "${configMap.name}"`)
  if (secret?.items !== undefined) return listItemPaths(secret, `Secret "${secret.name}"`)
  if (downwardAPI?.items !== undefined) return listItemPaths(downwardAPI, 'DownwardAPI')
  if (token !== undefined) return listItemPaths({ items: [token] }, 'ServiceAccountToken')
  if (bundle === undefined) return undefined
  return listItemPaths({ items: [bundle] }, `ClusterTrustBundle "${bundle.name ?? bundle.signerName}"`)
}

function findOverlaps(paths: readonly VolumePath[]): readonly string[] {
  const quote = ({ path, source }: VolumePath): string => (source === '' ? `"${path}"` : `"${path}" (${source})`)
  return paths.flatMap((volumePath, i) =>
    paths
      .slice(0, i)
      .filter((other) => isWithin(volumePath.path, other.path) || isWithin(other.path, volumePath.path))
      .map((other) => `${quote(volumePath)} with ${quote(other)}`),
  )
}
const isWithin = (path: string, other: string): boolean =>
  path !== '' && other !== '' && `${path}/`.startsWith(`${other}/`)
