/** Tells the paths that `apply` is given from YAML text, and has the entry point for Node.js read them. */
import type { ApiProfile } from '#api/schema/schema'
import type { ManifestPath } from '#cluster-core/queries/resource-types'
import type { LocatedManifest } from '#manifests/problems'
import { UsageError } from '#runtime/base/options/usage-error'

/** @param namespace The namespace of objects that name none, and of a chart's release. */
export type ManifestReader = (
  paths: readonly ManifestPath[],
  profile: ApiProfile,
  namespace: string,
) => readonly LocatedManifest[]

let installedReader: ManifestReader | undefined

/** The simulation has no I/O, so the entry points that run on Node.js call this. */
export function setManifestReader(reader: ManifestReader | undefined): void {
  installedReader = reader
}

/** Even the shortest object has a line break or `: ` in YAML, and starts with `{` in JSON. Blank text names no file. */
const isYamlText = (text: string): boolean => /[\n\r]|: |^\s*(?:\{|$)/.test(text)

const isPath = (input: unknown): input is ManifestPath =>
  input instanceof URL || (typeof input === 'string' && !isYamlText(input))

/**
 * Returns the paths that `input` consists of, or undefined if it is YAML text or objects.
 *
 * @throws {UsageError} When a list has YAML text, or both paths and objects.
 */
export function findManifestPaths(input: unknown): readonly ManifestPath[] | undefined {
  if (!Array.isArray(input)) return isPath(input) ? [input] : undefined
  const items: readonly unknown[] = input.flat()
  if (items.some((item) => typeof item === 'string' && !isPath(item)))
    throw new UsageError(
      "a list of manifests cannot hold YAML text. Join the texts with .join('\\n---\\n'), or call apply for each one.",
    )
  const paths = items.filter(isPath)
  if (paths.length === 0) return undefined
  if (paths.length === items.length) return paths
  throw new UsageError(
    'a list of manifests holds either paths or objects, but this one has both. Call apply for each, or turn the paths into objects with await loadManifests(paths).',
  )
}

/** @throws {UsageError} In a browser. */
export const readManifestPaths: ManifestReader = (paths, profile, namespace) => {
  if (installedReader !== undefined) return installedReader(paths, profile, namespace)
  throw new UsageError(
    `"${paths[0]}" is a path, and only Node.js has files. In a browser, pass the manifests as YAML text or as objects.`,
  )
}
