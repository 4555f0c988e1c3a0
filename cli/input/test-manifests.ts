/** Reads the paths that a test passes to `apply`, to the cluster option `manifests` and to `loadManifests`. */

import { hash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { LRUCache } from 'lru-cache'
import { clearBetweenRuns } from '#actor-model/base/reruns'
import { tryCall } from '#actor-model/base/try-call'
import { LIMITS } from '#actor-model/options/limits'
import type { ApiProfile } from '#api/schema/schema'
import type { LocatedManifest } from '#manifests/problems'
import { InvalidManifestError } from '#runtime/cluster/install/invalid-manifest-error'
import type { ManifestReader } from '#runtime/cluster/install/manifest-paths'
import type { ManifestPath } from '#runtime/cluster-state/queries/resource-types'
import { redactUsageError } from '#runtime/inspection/redaction/redact-usage-error'
import { InvalidInputError } from '../common/errors.ts'
import { collectInputFiles, noteInputFiles } from '../common/input-files.ts'
import { listServedApis } from '../helm/capabilities.ts'
import type { HelmOptions } from '../helm/render.ts'
import { getOutputRedactor, registerManifestWithFilter } from '../output/filter.ts'
import { isStandardInput, loadManifestPaths } from './manifests.ts'

export const toFilePath = (path: ManifestPath): string => (path instanceof URL ? fileURLToPath(path) : path)

/** @throws {InvalidInputError} When a path is missing or a manifest is malformed. */
export function loadTestManifests(
  paths: readonly ManifestPath[],
  profile: ApiProfile,
  options: HelmOptions,
): readonly LocatedManifest[] {
  try {
    return loadManifestPaths(paths.map(toFilePath), profile, { ...options, needsWholeChart: true }).manifests
  } catch (error) {
    throw redactUsageError(error, getOutputRedactor)
  }
}

interface Reading {
  readonly manifests: readonly LocatedManifest[]
  /** The digest of each file and folder that was read, by its path. */
  readonly digests: ReadonlyMap<string, string | undefined>
}

/**
 * A search applies the same paths in hundreds of runs, and each reading may start Helm or kustomize. Its runs must also
 * agree on the random values of a chart.
 */
const readings = clearBetweenRuns(new LRUCache<string, Reading>({ max: 100 }))

/** Reads paths for `apply`. The result is reused for as long as the files have the same content. */
export const readManifestsOfPaths: ManifestReader = (paths, profile, namespace) => {
  const files = paths.map(toFilePath)
  if (files.some(isStandardInput))
    throw new InvalidManifestError(
      "every run applies its manifests again, but standard input can be read only once. Write await loadManifests('-') before the test.",
    )
  const key = JSON.stringify([process.cwd(), files, namespace, digestProfile(profile)])
  const earlier = readings.get(key)
  if (earlier !== undefined && isCurrent(earlier)) return reuse(earlier)
  const reading = read(files, profile, namespace)
  readings.set(key, reading)
  return reading.manifests
}

function read(files: readonly string[], profile: ApiProfile, namespace: string): Reading {
  const digests = new Map<string, string | undefined>()
  // A path is announced before it is read, so a file that changes meanwhile is read again next time.
  const noteDigest = (path: string): void => {
    if (!digests.has(path)) digests.set(path, digestPath(path))
  }
  try {
    return { manifests: collectInputFiles(noteDigest, () => loadTestManifests(files, profile, { namespace })), digests }
  } catch (error) {
    if (!(error instanceof InvalidInputError)) throw error
    const hint = files.every((file) => existsSync(file)) ? '' : '. A path is relative to the working directory.'
    throw new InvalidManifestError(error.message + hint)
  }
}

const isCurrent = ({ digests }: Reading): boolean => [...digests].every(([path, digest]) => digestPath(path) === digest)

/** Repeats the side effects of reading, because each test has its own list of input files and of values to redact. */
function reuse({ manifests, digests }: Reading): readonly LocatedManifest[] {
  noteInputFiles(...digests.keys())
  for (const { object } of manifests) registerManifestWithFilter(object)
  const secretValues = new Set(manifests.flatMap(({ source }) => source?.secretValues ?? []))
  for (const value of secretValues) getOutputRedactor().learnValue(value)
  return manifests
}

/** Returns undefined for a path that is missing or unreadable, and for a pipe, which can be read only once. */
function digestPath(path: string): string | undefined {
  return tryCall(() => {
    const stats = statSync(path)
    if (stats.isDirectory()) return hash('sha256', readdirSync(path).join('/'))
    // Such a file is refused or skipped, and reading it could fill the memory.
    if (stats.size > LIMITS.fileSize.max) return `${stats.size} ${stats.mtimeMs}`
    return stats.isFile() ? hash('sha256', readFileSync(path)) : undefined
  })
}

const profileDigests = new WeakMap<ApiProfile, string>()

/** Covers what a chart can ask about the cluster, and the schemas with which custom resources are checked. */
function digestProfile(profile: ApiProfile): string {
  let digest = profileDigests.get(profile)
  if (digest === undefined) {
    const custom = profile.resources.filter((resource) => resource.custom)
    const shapes = custom.map(({ name, namespaced, schema }) => [name, namespaced, schema])
    digest = hash('sha256', JSON.stringify([profile.features.release, listServedApis(profile), shapes]))
    profileDigests.set(profile, digest)
  }
  return digest
}
