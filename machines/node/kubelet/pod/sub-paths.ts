/** Resolves and checks the `subPath` of a mount (`makeMounts` in kubelet_pods.go). */
import { cleanPath } from '#base/clean-path'
import { getOwnProperty } from '#base/collections/own-property'
import type { core } from '#protocol/objects'
import { expandEnvReferences, listEnvReferences } from './environment.ts'

type Variables = Readonly<Record<string, string>>

/**
 * Returns the path within the volume, without empty and dot segments, or undefined if the whole volume is mounted.
 *
 * @param isProjected Whether the kubelet writes the files, which it keeps in `..data` and links to from the root. The
 * result for that directory itself is empty: the mount has all files, and misses their updates.
 */
export function cleanSubPath(subPath: string | undefined, isProjected: boolean): string | undefined {
  const path = cleanPath(subPath).slice(1)
  if (path === '') return undefined
  return isProjected ? path.replace(/^\.\.data(?:\/|$)/, '') : path
}

/**
 * Returns the message of a CreateContainerConfigError, if any (`ExpandContainerVolumeMounts`). The API server has
 * checked only the text before its expansion.
 *
 * @param mayBeDefined Whether the real container may have a variable that the simulator lacks.
 */
export function validateSubPathExpr(
  { subPathExpr }: core.VolumeMount,
  variables: Variables,
  mayBeDefined: (name: string) => boolean,
): string | undefined {
  if (!subPathExpr) return undefined
  const missing = listEnvReferences(subPathExpr).filter(
    (name) => !getOwnProperty(variables, name) && !mayBeDefined(name),
  )
  if (missing.length > 0) return `missing value for ${[...new Set(missing)].sort().join(', ')}`
  const path = expandEnvReferences(subPathExpr, variables)
  if (path.startsWith('/')) return `error SubPath \`${path}\` must not be an absolute path`
  if (path.split('/').includes('..')) return `unable to provision SubPath \`${path}\`: must not contain '..'`
  return undefined
}
